//! A top-level module of `src` uses only the modules that come before it in [`LAYERS`].

use std::fs;
use std::path::Path;

use walkdir::WalkDir;

/// The layers of `docs/architecture.md`, lowest first. Within a layer the order counts, too, so that
/// no two modules can use each other.
const LAYERS: [&str; 6] = [
    "secret diagnostic process version hash address json fs hcl archive http",
    "lockfile settings configuration",
    "signature credentials registry login oci bucket git",
    "package report cache provider module",
    "context project mirror",
    "server cli",
];

fn rank(module: &str) -> Option<usize> {
    LAYERS.iter().flat_map(|layer| layer.split(' ')).position(|name| name == module)
}

fn may_use(module: &str, other: &str) -> bool {
    rank(other).is_some() && rank(other) <= rank(module)
}

/// The identifier at the start of `text`, or else its first character.
fn first_token(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    text.get(..end.max(1)).unwrap_or_default()
}

/// The forbidden paths in the file at `path`, which is relative to `src`.
///
/// `crate::{…}` and `crate::*` are forbidden as well, because they would hide the modules that they name.
fn violations(path: &str, text: &str) -> Vec<String> {
    let module = first_token(path);
    let depth = path.trim_end_matches("/mod.rs").split('/').count();
    let to_root = "super::".repeat(depth);

    let mut found = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        if line.trim_start().starts_with("//") {
            continue;
        }

        let absolute = line.split("crate::").skip(1).map(first_token);
        // In an inline module, the same chain ends below the root.
        let relative = line.split(&to_root).skip(1).map(|rest| rest.trim_start_matches("super::"));
        let relative = relative.map(first_token).filter(|other| rank(other).is_some());
        for other in absolute.chain(relative).filter(|other| !may_use(module, other)) {
            found.push(format!("src/{path}:{number}: `{module}` must not use `crate::{other}`"));
        }
    }

    found
}

#[test]
fn modules_use_only_lower_layers() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut found = Vec::new();
    for entry in WalkDir::new(&src).sort_by_file_name() {
        let entry = entry.unwrap();
        let path = entry.path().strip_prefix(&src).unwrap().to_str().unwrap().replace('\\', "/");
        let is_rust = entry.path().extension().is_some_and(|extension| extension == "rs");
        if is_rust && !["lib.rs", "main.rs"].contains(&path.as_str()) {
            assert!(rank(first_token(&path)).is_some(), "src/{path} is in no layer");
            found.extend(violations(&path, &fs::read_to_string(entry.path()).unwrap()));
        }
    }

    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn violations_are_found() {
    for (path, line, is_allowed) in [
        ("lockfile/a.rs", "use crate::address::Tool;", true),
        ("address/a.rs", "use crate::version::Version;", true),
        ("project/a.rs", "use crate::project::b;", true),
        ("project/a.rs", "use super::cli;", true),
        ("project/a.rs", "/// [`Printer`](crate::cli::Printer)", true),
        ("version/a.rs", "use crate::address::Tool;", false),
        ("http/a.rs", "fn f(x: crate::credentials::Credentials) {}", false),
        ("project/a.rs", "use crate::{cli, fs};", false),
        ("project/a.rs", "use crate::*;", false),
        ("project/a.rs", "use super::super::cli;", false),
        ("project/mod.rs", "use super::cli;", false),
        ("process.rs", "use super::version;", false),
    ] {
        assert_eq!(violations(path, line).is_empty(), is_allowed, "{path}: {line}");
    }
}
