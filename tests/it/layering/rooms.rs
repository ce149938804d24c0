//! The folders and files in `src/ops` use each other in one direction only.

use std::collections::{BTreeMap, BTreeSet};

use super::rules::{Source, depth_of_file, inline_depth, super_chains};
use super::words::{Token, is_word, names_after, text_at, tokens};

/// Errors contain those of all folders, and all folders return them.
const OPEN: &str = "error";

/// Code in one folder of `ops` that names another one.
struct Use {
    room: String,
    other: String,
    place: String,
}

/// The uses that form circles, each with its place.
pub(super) fn circles(sources: &[Source]) -> Vec<String> {
    let mut open = uses(sources);
    loop {
        let before = open.len();
        let rooms: BTreeSet<_> = open.iter().map(|it| it.room.clone()).collect();
        let others: BTreeSet<_> = open.iter().map(|it| it.other.clone()).collect();
        open.retain(|it| rooms.contains(&it.other) && others.contains(&it.room));
        if open.len() == before {
            let told = |it: &Use| format!("{}: `{}` uses `{}`", it.place, it.room, it.other);
            return open.iter().map(told).collect();
        }
    }
}

fn uses(sources: &[Source]) -> Vec<Use> {
    let ops = sources.iter().find(|source| source.path == "src/ops/mod.rs");
    let exported = ops.map(|ops| exports(&tokens(&ops.text))).unwrap_or_default();
    let mut found = Vec::new();
    for Source { path, text } in sources {
        let Some(inside) = path.strip_prefix("src/ops/").filter(|inside| *inside != "mod.rs")
        else {
            continue;
        };
        let room = inside.split(['/', '.']).next().unwrap_or_default();
        let tokens = tokens(text);
        for name in names_in_ops(path, &tokens) {
            let other = exported.get(&name.text).unwrap_or(&name.text);
            if other != room && ![room, other].contains(&OPEN) {
                let place = format!("{path}:{}", name.line);
                found.push(Use { room: room.to_owned(), other: other.clone(), place });
            }
        }
    }
    found
}

/// The folder of each name that `ops` exports.
fn exports(tokens: &[Token]) -> BTreeMap<String, String> {
    let mut exports = BTreeMap::new();
    for statement in tokens.split(|token| token.text == ";") {
        let Some(at) = statement.iter().position(|token| token.text == "use") else {
            continue;
        };
        let names = (at + 1..statement.len()).filter(|&at| text_at(statement, at + 1) != "::");
        for name in names.map(|at| &statement[at].text).filter(|name| is_word(name)) {
            exports.insert(name.clone(), text_at(statement, at + 1).to_owned());
        }
    }
    exports
}

/// The names directly below `ops`, by `ops::` or by a chain of `super::` that ends there.
fn names_in_ops<'t>(path: &str, tokens: &'t [Token]) -> Vec<&'t Token> {
    let is_ops = |at: &usize| text_at(tokens, *at) == "ops" && text_at(tokens, at + 1) == "::";
    let absolute = (0..tokens.len()).filter(is_ops).map(|at| at + 1);
    let ends_in_ops = |&(at, length): &(usize, usize)| {
        length + 1 == depth_of_file(path) + inline_depth(&tokens[..at])
    };
    let relative = super_chains(tokens).filter(ends_in_ops).map(|(at, length)| at + 2 * length - 1);
    absolute.chain(relative).flat_map(|colons| names_after(tokens, colons)).collect()
}

#[test]
fn circles_are_found_through_exports_and_ascents() {
    let source = |path: &str, text: &str| Source { path: path.to_owned(), text: text.to_owned() };
    let with = |path: &str, text: &str| {
        circles(&[
            source("src/ops/mod.rs", "mod a;\npub use a::x::{A, B};\npub use c::C;"),
            source("src/ops/b/one.rs", "use crate::ops::{A, OpError};\nuse crate::ops::error::E;"),
            source("src/ops/error.rs", "use crate::ops::b::one::F;"),
            source(path, text),
        ])
    };
    let second = "src/ops/b/one.rs:1: `b` uses `a`";
    for (path, text) in [
        ("src/ops/a/x.rs", "use crate::ops::b::one::D;"),
        ("src/ops/a/x.rs", "use crate::{ops::b::D, store};"),
        ("src/ops/a/x.rs", "use super::super::b::D;"),
        ("src/ops/a/mod.rs", "use super::b::D;"),
        ("src/ops/a.rs", "mod tests { use super::super::b::D; }"),
    ] {
        let first = format!("{path}:1: `a` uses `b`");
        assert_eq!(with(path, text), [second, &first], "{text}");
    }
    for (path, text) in [
        ("src/ops/a/x.rs", "use crate::ops::{B, C};\nuse super::b;"),
        ("src/ops/c.rs", "use crate::ops::b::D;"),
        ("src/store/a.rs", "use crate::ops::b::D;"),
    ] {
        assert_eq!(with(path, text), [""; 0], "{text}");
    }
}
