//! The manual lists every exit code and environment variable.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use provender_cli::{Section, sections};
use provender_foundation::diagnostic::ErrorKind;

fn section(title: &str) -> Section {
    sections(None).into_iter().find(|section| section.title == title).unwrap()
}

fn text_of(section: &Section) -> String {
    let entries = section.entries.iter().map(|(term, meaning)| format!("{term}: {meaning}"));
    entries.collect::<Vec<_>>().join("\n")
}

#[test]
fn every_exit_code_is_in_the_manual() {
    let section = section("EXIT STATUS");
    for code in ErrorKind::ALL {
        let entry = (
            provender_cli::exit_code(code).to_string(),
            provender_cli::exit_code_meaning(code).to_owned(),
        );
        assert!(section.entries.contains(&entry), "{code:?}");
    }
}

/// `environment.rs` has a constant for each variable that the program reads.
#[test]
fn every_variable_is_in_the_manual() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/settings/environment.rs");
    let source = fs::read_to_string(file).unwrap().replace("pub(crate) ", "pub ");
    let named: BTreeSet<&str> = source
        .split("pub const ")
        .skip(1)
        .map(|constant| constant.split('"').nth(1).unwrap())
        .collect();
    assert!(named.contains("PROVENDER_TOOL"), "the file has another form: {named:?}");

    let text = text_of(&section("ENVIRONMENT"));
    let missing: Vec<_> = named.into_iter().filter(|name| !text.contains(name)).collect();
    assert_eq!(missing, Vec::<&str>::new());
}
