//! The parts of the manual that follow the options: exit status, environment, files, JSON document.
//!
//! Their texts are the Markdown files beside this one. The tests in `tests/it/generated` write the pages, and check that they match the code.

use provender_foundation::diagnostic::ErrorKind;
use provender_packages::report::{FindingKind, Fixability};

use crate::exit_codes::{exit_code, exit_code_meaning};
use crate::json_reference::{JSON_INTRODUCTION, json_entries};

/// The forms of an address, for `--help` and the main manual page.
pub(super) const ADDRESS_HELP: &str = "A provider address is `TYPE`, `NAMESPACE/TYPE` or `HOST/NAMESPACE/TYPE`, optionally \
     followed by `@` and a version constraint as in Terraform: \
     `hashicorp/aws@~>5.0`, `'acme/net@>= 2.1, != 2.3.0'`, `random@3.6.0`. A module address is \
     `NAMESPACE/NAME/SYSTEM` or `HOST/NAMESPACE/NAME/SYSTEM`.";

/// A section of a manual page. Literals in the texts are in backticks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Section {
    /// The heading in upper case, e.g. `JSON DOCUMENT`.
    pub title: &'static str,
    /// The text before the entries; may be empty.
    pub introduction: String,
    /// Terms with their explanations, which may have several lines.
    pub entries: Vec<(String, String)>,
}

/// The sections after the options, for the page of `command` (e.g. `cache-gc`), or for the main
/// page if `command` is `None`. Sections that apply to all commands are only on the main page.
pub fn sections(command: Option<&str>) -> Vec<Section> {
    match command {
        None => vec![
            section("ADDRESSES", ADDRESS_HELP),
            exit_status(),
            section("ENVIRONMENT", include_str!("environment.md")),
            section("FILES", include_str!("files.md")),
            mirror_layout(),
            Section { entries: json_entries(), ..section("JSON DOCUMENT", JSON_INTRODUCTION) },
        ],
        Some("mirror") => vec![mirror_layout()],
        Some("mirror-verify") => vec![mirror_layout(), problems()],
        Some("verify") => vec![section("FILES", include_str!("verify-files.md")), problems()],
        Some(_) => Vec::new(),
    }
}

fn exit_status() -> Section {
    let entry = |kind| (exit_code(kind).to_string(), exit_code_meaning(kind).to_owned());
    let mut entries = vec![("0".to_owned(), "done".to_owned())];
    entries.extend(ErrorKind::ALL.map(entry));

    let introduction = "If several packages fail, the most serious failure decides, in the order 10, 4, 12, 13, 11, 1.";
    Section { entries, ..section("EXIT STATUS", introduction) }
}

fn mirror_layout() -> Section {
    section("MIRROR LAYOUT", include_str!("mirror-layout.md"))
}

fn problems() -> Section {
    let entry = |kind: FindingKind| {
        let (first, rest) = kind.description().split_at(1);
        let code = exit_code(kind.error_kind());
        let fix_note = match kind.fixability() {
            Fixability::Automatic => ", `--fix` may repair it",
            Fixability::Manual => "",
        };

        let meaning = format!("{}{rest} (exit code {code}{fix_note}).", first.to_uppercase());
        (kind.name().to_owned(), meaning)
    };

    let introduction = "Every problem is listed, with the actual and the expected value where two values differ. The \
        most serious problem decides the exit code.";
    Section { entries: FindingKind::ALL.map(entry).to_vec(), ..section("PROBLEMS", introduction) }
}

/// Reads a section from Markdown: an introduction, and a list whose items are each on one line, and
/// start with their term as a literal and a colon.
pub(super) fn section(title: &'static str, text: &str) -> Section {
    let mut section = Section { title, introduction: String::new(), entries: Vec::new() };
    let mut introduction = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty()) {
        match line.strip_prefix("- `").and_then(|item| item.split_once("`: ")) {
            Some((term, meaning)) => section.entries.push((term.to_owned(), meaning.to_owned())),
            None => introduction.push(line),
        }
    }
    Section { introduction: introduction.join("\n"), ..section }
}
