//! The pages for users: `README.md`, `SECURITY.md`, `CONTRIBUTING.md` and `docs`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use clap::{Arg, Command};
use provender_test_support::tree::{self, repository_root};
use regex::Regex;

use super::inputs::{command, pages};

/// Options of other programs that the pages show.
const FOREIGN_OPTIONS: &[&str] = &[
    "--armor",
    "--auth-provider-cmd",
    "--autoplan-file-list",
    "--clean",
    "--delete",
    "--git",
    "--rev",
    "--error-unmatch",
    "--export",
    "--features",
    "--filter",
    "--no-default-features",
    "--no-run",
    "--now",
    "--retry",
    "--retry-connrefused",
    "--skip",
    "--skip-provider-lock",
    "--pace",
    "--storage",
    "--provider-cache",
    "--log-level",
    "--bin",
    "--add",
    "--replace-all",
    "--global",
    "--args",
    "--example",
    "--keep",
    "--format",
    "--hook-config",
    "--ignored",
    "--nocapture",
    "--mode",
    "--open",
    "--path",
    "--port",
    "--profile",
    "--parallel-plan",
    "--repo-config",
    "--download-dir",
    "--source",
    "--source-map",
    "--source-update",
    "--release",
    "--target",
    "--test",
    "--tf-path",
];

/// The pages whose output the tests in `guides` compare with that of the real commands.
const COMPARED_PAGES: &[&str] = &[
    "concepts/authentication.md",
    "concepts/cache.md",
    "concepts/lock-files.md",
    "concepts/mirror-contents.md",
    "concepts/mirror-storage.md",
    "concepts/projects.md",
    "concepts/release-rules.md",
    "concepts/security.md",
    "concepts/server.md",
    "concepts/shims.md",
    "concepts/sources.md",
    "concepts/units-and-stacks.md",
    "concepts/upgrades.md",
];

fn read(page: &Path) -> String {
    fs::read_to_string(page).unwrap()
}

/// The long options that users see.
fn visible_options(command: &Command) -> BTreeSet<String> {
    options(command, |arg| !arg.is_hide_set())
}

fn options(command: &Command, is_included: impl Fn(&Arg) -> bool + Copy) -> BTreeSet<String> {
    let own = command.get_arguments().filter(|arg| is_included(arg)).filter_map(Arg::get_long);
    let mut found: BTreeSet<String> = own.map(|long| format!("--{long}")).collect();
    for subcommand in command.get_subcommands() {
        found.extend(options(subcommand, is_included));
    }
    found
}

/// The words of `text` that look like long options.
fn options_in(text: &str) -> BTreeSet<String> {
    let is_part = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    text.split(|c| !is_part(c))
        .filter(|word| {
            word.strip_prefix("--")
                .is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
        })
        .map(str::to_owned)
        .collect()
}

#[test]
fn pages_name_only_options_that_exist() {
    let mut known = visible_options(&command());
    known.extend(FOREIGN_OPTIONS.iter().copied().map(str::to_owned));

    // The steps of a release run only `git`, `gh` and `cargo`.
    for page in pages().into_iter().filter(|page| !page.ends_with("contributing/release.md")) {
        let mentioned = options_in(&read(&page));
        let unknown: Vec<_> = mentioned.difference(&known).collect();
        assert!(unknown.is_empty(), "{} mentions {unknown:?}", page.display());
    }
}

/// A line of output without its names and numbers, which an example may choose freely.
fn shape(line: &str) -> String {
    let without_literals = line.split('`').step_by(2).collect::<Vec<_>>().join("0");

    let mut words = Vec::new();
    let mut previous = "";
    for text in without_literals.split_whitespace() {
        let word = text.trim_matches(['(', ')', ',', ';', ':']);
        let is_name = previous == "module"
            || ["B", "KiB", "MiB", "GiB", "s"].contains(&word)
            || !word.chars().all(|c| c.is_ascii_alphabetic() || "'+~>-".contains(c));

        words.push(if is_name { "*" } else { word.trim_end_matches('s') });
        previous = text;
    }

    words.dedup_by(|a, b| *a == "*" && *b == "*");
    words.join(" ")
}

#[test]
fn shown_output_comes_from_snapshots() {
    let tests = repository_root().join("tests/it");
    let sources: Vec<String> =
        tree::names(&tests).iter().map(|name| read(&tests.join(name))).collect();
    let known: BTreeSet<String> = sources.iter().flat_map(|text| text.lines()).map(shape).collect();

    let mut unknown = Vec::new();
    for page in pages() {
        if COMPARED_PAGES.iter().any(|name| page.ends_with(name)) {
            continue;
        }

        let text = read(&page).replace("\\\n", "");
        let blocks = text.split("```console\n").skip(1).filter_map(|rest| rest.split("```").next());
        let output = blocks.flat_map(str::lines).filter(|line| !line.starts_with("$ "));
        let changed = output.filter(|line| !known.contains(&shape(line)));
        unknown.extend(changed.map(|line| format!("{}: {line}", page.display())));
    }
    assert!(unknown.is_empty(), "no snapshot has such a line:\n{}", unknown.join("\n"));
}

#[test]
fn readme_has_at_most_800_words() {
    let words = read(&repository_root().join("README.md")).split_whitespace().count();
    assert!(words <= 800, "{words} words");
}

#[test]
fn security_policy_has_at_most_1000_words() {
    let words = read(&repository_root().join("SECURITY.md")).split_whitespace().count();
    assert!(words <= 1000, "{words} words");
}

#[test]
fn relative_links_lead_to_files_and_headings() {
    for page in pages() {
        let text = read(&page);
        let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for target in targets.filter(|target| !target.contains("://")) {
            let (file, heading) = target.split_once('#').unwrap_or((target, ""));
            let path =
                if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            let is_good = path.exists() && (heading.is_empty() || anchors(&path).contains(heading));
            assert!(is_good, "{} links to `{target}`", page.display());
        }
    }
}

/// Covers help texts, hints and comments. Test data, such as `"docs/a.md"`, does not match.
#[test]
fn pages_that_the_source_names_exist() {
    let mention = Regex::new(r"[` ](docs/[a-z/-]+\.md)").unwrap();

    for dir in ["src", "examples"].map(|dir| repository_root().join(dir)) {
        for name in tree::names(&dir) {
            let bytes = fs::read(dir.join(&name)).unwrap();
            for found in mention.captures_iter(&String::from_utf8_lossy(&bytes)) {
                let page = &found[1];
                assert!(repository_root().join(page).exists(), "{name} names `{page}`");
            }
        }
    }
}

#[test]
fn summary_links_to_every_page() {
    let docs = repository_root().join("docs");
    let mut names = tree::names(&docs);
    names.retain(|name| name.contains('/') && !name.starts_with("images/"));
    // Comments cite the facts; they are no part of the book.
    names.retain(|name| !name.starts_with("contributing/facts/"));

    let text = read(&docs.join("SUMMARY.md"));
    for name in &names {
        assert!(text.contains(&format!("]({name})")), "docs/SUMMARY.md lacks `{name}`");
    }
}

/// The names that GitHub gives to the headings of a page.
fn anchors(page: &Path) -> BTreeSet<String> {
    let text = read(page);
    let outside_code = text.split("```").step_by(2).flat_map(str::lines);
    let headings = outside_code.filter(|line| line.starts_with('#'));

    let is_kept = |c: &char| c.is_alphanumeric() || "-_ ".contains(*c);
    headings
        .map(|line| line.trim_start_matches('#').trim().to_lowercase())
        .map(|text| text.chars().filter(is_kept).collect::<String>().replace(' ', "-"))
        .collect()
}

#[test]
fn readme_starts_with_the_commands_to_run_test_and_install() {
    let readme = read(&repository_root().join("README.md"));
    let blocks: Vec<&str> = readme.split("```").skip(1).step_by(2).collect();

    assert_eq!(blocks[0], "sh\ncargo run --example demo\ncargo test\n");
    assert_eq!(blocks[1], "sh\ncargo install --locked --path .\n");
}

#[test]
fn the_recording_shows_commands_that_exist() {
    let recording = read(&repository_root().join("docs/demo.svg"));
    let (_, rest) = recording.split_once("<desc>\n").unwrap();
    let (commands, _) = rest.split_once("\n</desc>").unwrap();

    for line in commands.lines() {
        let parsed = command().try_get_matches_from(line.split(' '));
        assert!(parsed.is_ok(), "run `.ci/record-demo`: {}", parsed.unwrap_err());
    }
}

#[test]
fn hidden_options_stay_out_of_the_manual() {
    let hidden = &options(&command(), Arg::is_hide_set) - &visible_options(&command());
    let man = Path::new(env!("CARGO_MANIFEST_DIR")).join("man");

    for entry in fs::read_dir(man).unwrap() {
        let page = fs::read_to_string(entry.unwrap().path()).unwrap().replace("\\-", "-");
        let mentioned: Vec<_> = options_in(&page).intersection(&hidden).cloned().collect();
        assert_eq!(mentioned, Vec::<String>::new());
    }
}

#[test]
fn options_are_found_in_text() {
    let text = "`--to DEST`, --a-b=1 (`--all`) -- --- x--y \\fB--json\\fR";
    let expected = ["--a-b", "--all", "--json", "--to"].map(str::to_owned);
    assert_eq!(options_in(text), BTreeSet::from(expected));
}
