//! The modules of the crates `mirror` and `exec` keep the order that `architecture.md` gives them, and only the
//! gate applies the rules for a package's user.

use std::collections::BTreeMap;
use std::fs;

use regex::Regex;

use provender_test_support::tree::repository_root;

use super::command_lines::rust_files;

#[test]
fn module_of_the_mirror_uses_only_those_before_it() {
    assert_order("mirror");
}

#[test]
fn module_of_exec_uses_only_those_before_it() {
    assert_order("exec");
}

/// The compiler keeps the project's rules private, but cannot offer them to only one other crate.
#[test]
fn only_the_code_that_maintains_a_mirror_gets_the_rules_of_the_project() {
    let allowed =
        ["src/mirror/", "src/packages/gate/", "src/packages/provider/select/resolution.rs"];

    for (path, text) in rust_files("src/") {
        let path = path.replace('\\', "/");
        let is_allowed = allowed.iter().any(|place| path.contains(place));
        assert!(is_allowed || !text.contains("operator_rules"), "`{path}` has to ask the gate");
    }
}

fn assert_order(name: &str) {
    let dir = format!("src/{name}/");
    let read = |path: &str| fs::read_to_string(repository_root().join(path)).unwrap();
    let word = Regex::new(r"\w+").unwrap();

    let page = read("docs/contributing/architecture.md");
    let rows = page.lines().skip_while(|line| *line != format!("| layer | modules of {name} |"));
    let rows = rows.take_while(|line| !line.is_empty());
    let order: Vec<_> = rows.flat_map(|row| row.split('`').skip(1).step_by(2)).collect();
    let rank = |module: &str| order.iter().position(|name| *name == module);

    // A name that `lib.rs` exports stands for its module.
    let root = read(&format!("{dir}lib.rs"));
    let mut ranks: BTreeMap<_, _> = order.iter().map(|name| (*name, rank(name))).collect();
    for export in Regex::new(r"use (\w+)::(?:\w+::)*([^;]+);").unwrap().captures_iter(&root) {
        for name in word.find_iter(export.get(2).unwrap().as_str()) {
            ranks.entry(name.as_str()).or_insert(rank(&export[1]));
        }
    }

    let import = Regex::new(r"(?m)^use crate::(\w+|\{[^}]+\})").unwrap();
    for (path, text) in rust_files(&dir) {
        let path = path.replace('\\', "/");
        let module = word.find(path.rsplit_once(&dir).unwrap().1).unwrap().as_str();
        if ["lib", "testing"].contains(&module) {
            continue;
        }

        assert!(rank(module).is_some(), "`architecture.md` lacks `{module}`");
        for names in import.captures_iter(&text) {
            for name in word.find_iter(&names[1]).map(|name| name.as_str()) {
                assert!(
                    ranks.get(name).copied().flatten() <= rank(module),
                    "`{path}` uses `{name}`"
                );
            }
        }
    }
}
