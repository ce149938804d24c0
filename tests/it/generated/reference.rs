//! The pages in `docs/reference`: the definition of the command line and the manual, as Markdown.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use clap::{Arg, Command};
use provender_cli::{Section, sections, visible_subcommands as verbs};

use super::directory::Directory;
use super::inputs::command;

/// Each page, and its headings with the sections of the manual that they show.
const PAGES: [(&str, &[(&str, &str)]); 4] = [
    ("environment.md", &[("# Environment variables", "ENVIRONMENT")]),
    ("exit-codes.md", &[("# Exit codes", "EXIT STATUS"), ("## Problems", "PROBLEMS")]),
    ("files.md", &[("# Files", "FILES"), ("## Mirror layout", "MIRROR LAYOUT")]),
    ("json.md", &[("# JSON document", "JSON DOCUMENT")]),
];

/// The pages that are not generated.
const HAND_WRITTEN: [&str; 6] = [
    "benchmarks.md",
    "glossary.md",
    "output.md",
    "settings.md",
    "support.md",
    "troubleshooting.md",
];

/// An option is described only once if this many commands have it with the same help.
const MIN_SHARING_COMMANDS: usize = 7;

/// A help text with more words than this is not repeated, but linked.
const MAX_REPEATED_WORDS: usize = 25;

/// The term and the meaning of an option.
type OptionEntry = (String, String);

/// The options that the page of commands does not describe again.
struct KnownOptions {
    /// Those at the end of the page.
    shared: BTreeSet<OptionEntry>,
    /// Those with a long help text, and the command that has described each.
    described: BTreeMap<OptionEntry, String>,
}

#[test]
fn reference_is_current() {
    let mut directory = Directory::new("docs/reference");
    directory.add("commands.md", commands());

    for name in HAND_WRITTEN {
        let text = fs::read_to_string(directory.path.join(name)).unwrap();
        directory.add(name, text.replace("\r\n", "\n"));
    }

    let manual = [sections(None), sections(Some("verify"))].concat();
    let part = |(heading, title): &(&str, &str)| {
        let section = manual.iter().find(|section| section.title == *title).unwrap();
        format!("{heading}\n{}", markdown(section))
    };
    for (file, parts) in PAGES {
        directory.add(file, parts.iter().map(part).collect::<Vec<_>>().join("\n"));
    }

    directory.write_or_compare();
}

fn markdown(section: &Section) -> String {
    let entry = |(term, meaning): &(String, String)| {
        // A backslash ends a line in Markdown.
        let entry = format!("- `{term}`: {meaning}").replace(": \n", ":\n");
        entry.replace('\n', "\\\n  ")
    };
    let entries: Vec<String> = section.entries.iter().map(entry).collect();
    let parts = [section.introduction.clone(), entries.join("\n")].into_iter();
    let parts: Vec<String> =
        parts.filter(|part| !part.is_empty()).map(|part| format!("\n{part}\n")).collect();
    parts.concat()
}

/// All commands, with the options that they share at the end.
fn commands() -> String {
    let command = command();
    let addresses = sections(None).into_iter().find(|section| section.title == "ADDRESSES");
    let addresses = addresses.unwrap().introduction;
    let mut page = format!("# Commands\n\n{addresses}\n");

    let mut known = KnownOptions { shared: shared_options(&command), described: BTreeMap::new() };
    for verb in verbs(&command) {
        page += &with_options(verb, "##", &mut known);
        page.extend(verbs(verb).map(|part| with_options(part, "###", &mut known)));
    }

    page += "\n## Shared options\n";
    page += &markdown(&Section {
        title: "",
        introduction: "Each command above names those that it takes.".to_owned(),
        entries: known.shared.into_iter().collect(),
    });

    let global = options(&command, Arg::is_global_set);
    page + "\n## Global options\n" + &markdown(&global)
}

fn shared_options(command: &Command) -> BTreeSet<OptionEntry> {
    let mut counts: BTreeMap<OptionEntry, usize> = BTreeMap::new();
    for verb in verbs(command) {
        for part in verbs(verb).chain([verb]) {
            for entry in options(part, |arg| !arg.is_global_set() && !arg.is_positional()).entries {
                *counts.entry(entry).or_default() += 1;
            }
        }
    }

    counts.retain(|_, count| *count >= MIN_SHARING_COMMANDS);
    counts.into_keys().collect()
}

/// Describes the command's own options, and only names its shared ones.
fn option_list(command: &Command, known: &mut KnownOptions) -> String {
    let KnownOptions { shared, described } = known;
    let mut section = options(command, |arg| !arg.is_global_set());
    let taken = section.entries.iter().filter(|entry| shared.contains(*entry));
    let terms: Vec<String> = taken.map(|(term, _)| format!("`{term}`")).collect();

    section.entries.retain(|entry| !shared.contains(entry));
    for entry in &mut section.entries {
        if let Some(first) = described.get(entry) {
            entry.1 = format!("As for [`{first}`](#{}).", first.replace(' ', "-"));
        } else if entry.1.split(' ').count() > MAX_REPEATED_WORDS {
            described.insert(entry.clone(), command.get_bin_name().unwrap().to_owned());
        }
    }

    let own = markdown(&section);
    if terms.is_empty() {
        return own;
    }
    format!("{own}\n[Shared options](#shared-options): {}.\n", terms.join(", "))
}

fn with_options(command: &Command, level: &str, known: &mut KnownOptions) -> String {
    let about = command.get_long_about().or(command.get_about()).unwrap().to_string();
    let usage = command.clone().render_usage().to_string();
    let usage = usage.trim_start_matches("Usage: ");
    let name = command.get_bin_name().unwrap();
    let options = option_list(command, known);

    format!("\n{level} {name}\n\n{about}\n\n```text\n{usage}\n```\n{options}")
}

fn options(command: &Command, is_included: impl Fn(&Arg) -> bool) -> Section {
    let is_shown = |arg: &&Arg| {
        !arg.is_hide_set()
            && !["help", "version"].contains(&arg.get_id().as_str())
            && is_included(arg)
    };

    let entries = command.get_arguments().filter(is_shown).map(|arg| (term(arg), meaning(arg)));
    Section { title: "", introduction: String::new(), entries: entries.collect() }
}

/// For example `-C, --chdir DIR`.
fn term(arg: &Arg) -> String {
    let short = arg.get_short().map(|short| format!("-{short}"));
    let long = arg.get_long().map(|long| format!("--{long}"));
    let names: Vec<String> = short.into_iter().chain(long).collect();

    let mut parts = Vec::new();
    if !names.is_empty() {
        parts.push(names.join(", "));
    }
    if arg.get_action().takes_values() {
        let values = arg.get_value_names().unwrap_or_default();
        parts.extend(values.iter().map(ToString::to_string));
    }

    parts.join(" ")
}

/// The long help in one paragraph, and the values to choose from.
fn meaning(arg: &Arg) -> String {
    let help = arg.get_long_help().or(arg.get_help()).unwrap().to_string();
    let mut sentences: Vec<String> = help.split("\n\n").map(sentence).collect();

    if arg.get_action().takes_values() {
        let values = arg.get_possible_values();
        sentences.extend(values.iter().map(|value| {
            let help = value.get_help().map(|help| format!(": {help}")).unwrap_or_default();
            sentence(&format!("`{}`{help}", value.get_name()))
        }));
        let defaults = arg.get_default_values().iter();
        sentences.extend(defaults.map(|value| format!("Default: `{}`.", value.display())));
    }

    sentences.join(" ")
}

fn sentence(text: &str) -> String {
    format!("{}.", text.trim_end_matches('.'))
}
