//! Tables for the description of a pull request.
//!
//! Names and versions may come from an untrusted lock file. They appear only in code spans, and in
//! links only if they have no character with a meaning there (promise 1).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use jiff::Timestamp;
use regex::Regex;

use provender_foundation::address::{Hostname, RepositoryName, Tool, split_subdir};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::secret::redact;
use provender_packages::report::pluralize;
use provender_project::{
    ChangeDetails, ChangeKind, ContentChange, DependencyAddr, DependencyRelease, VersionChange,
    VersionChanges,
};
use provender_upgrade::{UpgradeBlocker, UpgradeCandidates, UpgradeTarget};

use crate::output::abbreviation::{abbreviate, is_verbose};
use crate::output::error_report::ErrorReport;
use crate::output::lines::{Lines, sanitize_line};
use crate::output::version_change::{change_mark, describe_content, new_hashes_sentence};

/// The maximum lengths of a name in characters, and of a list in bytes. Together they keep a row below
/// the length at which [`Lines`] would cut it, which could leave a code span open.
const MAX_NAME_CHARS: usize = 500;
const MAX_LIST_LEN: usize = 8000;

/// Up to this many root modules are named by their whole paths.
const MAX_PATHS: usize = 3;

/// More root modules than this in one of several directories are counted.
const MAX_SIBLINGS: usize = 8;

/// Whether a table has the age and the signer of each release, which only a registry knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReleaseDetails {
    Shown,
    Omitted,
}

/// A table of the changes, and a sentence for new platforms. Empty if there are no changes.
pub(super) fn changes_table(changes: &VersionChanges, release_details: ReleaseDetails) -> Lines {
    let mut header = vec!["Package", "Old", "New"];
    if release_details == ReleaseDetails::Shown {
        header.extend(["Age", "Signer"]);
    }
    header.push("Root modules");

    let mut rows = Vec::new();
    for (change, details) in changes.for_review() {
        if change.kind() != ChangeKind::Platforms {
            let mut cells = version_cells(change);
            if release_details == ReleaseDetails::Shown {
                cells.extend(release_cells(details));
            }
            cells.push(roots_cell(&details.roots));
            rows.push(cells);
        }
    }

    with_paragraphs(table(&header, rows), new_hashes_sentence(changes, code))
}

/// A table of the versions that `outdated` has found. Each group of rows has the same versions.
pub(super) fn candidates_table(groups: &[Vec<&UpgradeCandidates>]) -> Lines {
    let header = ["Package", "Current", "Allowed", "Compatible", "Newest", "Root modules"];

    let mut rows = Vec::new();
    for group in groups {
        let Some(row) = group.first() else { continue };
        let newest = match (&row.newest, &row.newer_prerelease, row.unchecked) {
            (None, None, Some(_)) => "not checked".to_owned(),
            (newest, prerelease, _) => {
                let releases: Vec<_> = newest.iter().chain(prerelease).map(release_code).collect();
                releases.join(", ")
            }
        };

        let versions = [&row.current, &row.allowed, &row.compatible];
        let mut cells = vec![code(&row.package.to_string())];
        cells
            .extend(versions.map(|release| release.as_ref().map(release_code).unwrap_or_default()));
        cells.push(newest);
        cells.push(roots_cell(&group.iter().filter_map(|row| row.root.clone()).collect()));
        rows.push(cells);
    }

    table(&header, rows)
}

/// A list of the releases that an upgrade has not taken, with a line for each reason. A reason
/// that may quote a registry or a module is a code span, too. A release that is too new is left out,
/// since the run has a note with its date.
pub(super) fn held_back_list(rows: &[&UpgradeCandidates]) -> Vec<String> {
    let mut groups = BTreeMap::<_, (String, BTreeSet<String>)>::new();
    for row in rows {
        let held = row.held_back.iter();
        let held = held.filter(|held| !matches!(held.blocker, UpgradeBlocker::TooNew { .. }));
        let held = held.map(|held| {
            (&held.release, held.blocker.cause(), code(&held.blocker.reason().replace('`', "")))
        });
        let beyond_target = if row.target == UpgradeTarget::Patch {
            (row.newest > row.compatible).then_some((&row.newest, "it is not a patch release"))
        } else {
            let is_major = row.major.is_some() && !row.target.is_explicit();
            is_major.then_some((&row.major, "it is a new major version"))
        };
        let beyond_target =
            beyond_target.map(|(release, reason)| (release, reason, reason.to_owned()));

        for (release, cause, reason) in beyond_target.into_iter().chain(held) {
            let group = groups.entry((&row.package, release, cause));
            group.or_insert((reason, BTreeSet::new())).1.extend(row.root.clone());
        }
    }

    let lines = groups.into_iter().map(|((package, release, _), (reason, roots))| {
        let mut words = vec![code(&package.to_string())];
        words.extend(release.as_ref().map(release_code));
        words.extend((!roots.is_empty()).then(|| format!("in {}", roots_cell(&roots))));
        format!("- {}: {reason}", words.join(" "))
    });
    lines.collect()
}

/// An item of a list with a message, which may quote a registry or a module.
pub(super) fn list_item(message: &str, roots: &BTreeSet<String>) -> String {
    /// The directories of an absolute path, which belong to the machine that runs the job.
    static DIRECTORIES: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(^|[ `(=])(?:[A-Za-z]:|/[^ `/]+)[/\\](?:[^ `/\\]+[/\\])*")
            .expect("it is valid")
    });

    let text = redact(&sanitize_line(message));
    let text = DIRECTORIES.replace_all(&text, "${1}…/").replace('`', "");
    let text = without_closing_references(&abbreviate(&text));
    if roots.is_empty() {
        format!("- `{text}`")
    } else {
        format!("- in {}: `{text}`", roots_cell(roots))
    }
}

/// A code block for every error with its hints.
pub(super) fn error_blocks(errors: &[Diagnostic]) -> Vec<String> {
    ErrorReport::deduplicate(errors)
        .iter()
        .flat_map(|error| code_block(error_lines(error)))
        .collect()
}

/// A blank line and `block` as code; nothing if it is empty.
pub(super) fn code_block(block: Vec<String>) -> Vec<String> {
    if block.is_empty() {
        return block;
    }

    let fence = fence_around(&block);
    [vec![String::new(), format!("{fence}text")], block, vec![fence]].concat()
}

fn error_lines(error: &ErrorReport) -> Vec<String> {
    let mut lines = vec![format!("error: {}", error.message)];
    lines.extend(error.causes.iter().map(|cause| format!("  caused by: {cause}")));
    lines.extend(error.problems.iter().map(|problem| format!("  {}", problem.message)));
    lines.extend(error.hints.iter().map(|hint| format!("hint: {hint}")));
    lines.iter().map(|line| without_closing_references(line)).collect()
}

/// A code fence that is longer than any run of backticks in `block`, so that no line can close it.
pub(super) fn fence_around(block: &[String]) -> String {
    let runs = block.iter().flat_map(|line| line.split(|c| c != '`'));
    let longest = runs.map(str::len).max().unwrap_or_default();
    "`".repeat(longest.max(2) + 1)
}

/// Appends `paragraphs`. Without a blank line, one would become a row of the table before it.
pub(super) fn with_paragraphs(
    mut lines: Lines,
    paragraphs: impl IntoIterator<Item = String>,
) -> Lines {
    for paragraph in paragraphs {
        if lines != Lines::default() {
            lines.push("");
        }
        lines.push(shorten_list(paragraph));
    }
    lines
}

/// Untrusted text as a code span that cannot end early or leave its cell. An address loses the
/// default registry's host.
pub(super) fn code(text: &str) -> String {
    // The start of a secret would not be recognised after the cut.
    let text = without_closing_references(&abbreviate(&redact(&text.replace(['`', '|'], "?"))));
    match text.char_indices().nth(MAX_NAME_CHARS) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}

/// Turns `Fixes #12` into `Fixes -> #12`. GitLab looks for such words in the raw description, also in
/// code, and would close the team's own issue at the merge.
pub(super) fn without_closing_references(text: &str) -> String {
    static CLOSING: LazyLock<Regex> = LazyLock::new(|| {
        let word = "(?i:(?:clos|fix|resolv|implement)(?:e|es|ed|s|ing)?):? +";
        let reference = r"(?:issues? +)?(?:[^ ]*#[0-9]|https?://|\[issue:|[A-Z][A-Z0-9_]+-[0-9])";
        Regex::new(&format!("({word})({reference})")).expect("it is valid")
    });
    CLOSING.replace_all(text, "${1}-> ${2}").into_owned()
}

/// Replaces the code spans that start after [`MAX_LIST_LEN`] by their number.
pub(super) fn shorten_list(text: String) -> String {
    let mut late = text.match_indices('`').step_by(2).filter(|(start, _)| *start > MAX_LIST_LEN);
    match late.next() {
        Some((end, _)) => {
            format!("{} and {} more", text[..end].trim_end_matches([',', ' ']), late.count() + 1)
        }
        None => text,
    }
}

/// Empty if there are no rows.
fn table(header: &[&str], rows: Vec<Vec<String>>) -> Lines {
    if rows.is_empty() {
        return Lines::default();
    }

    let mut lines = Lines::from(format!("| {} |", header.join(" | ")));
    lines.push(format!("|{}", "---|".repeat(header.len())));
    lines.extend(rows.into_iter().map(|cells| format!("| {} |", cells.join(" | "))));
    lines
}

/// The package, its old version, and its new one with the marks and the link.
fn version_cells(change: &VersionChange) -> Vec<String> {
    let mut new = Vec::from_iter(change.new.as_ref().map(release_code));
    if let Some(content) = &change.content {
        new.push(format!("**same version, but** {}", describe_content(content, code)));
    }
    new.extend(change_mark(change.kind()).map(|mark| format!("**{mark}**")));
    let new_release = if change.content.is_none() { change.new.as_ref() } else { None };
    let release = || Some(("release", release_url(&change.package, new_release?)?));
    let link = compare_url(change).map(|url| ("compare", url)).or_else(release);
    new.extend(link.map(|(label, url)| format!("([{label}]({url}))")));

    let old = change.old.as_ref().map(release_code).unwrap_or_default();
    vec![code(&change.package.to_string()), old, new.join(" ")]
}

/// The age of the new release, and its signer if that has changed.
fn release_cells(details: &ChangeDetails) -> [String; 2] {
    let days = details.released.and_then(|released| {
        let age = Timestamp::now().duration_since(released);
        usize::try_from(age.as_hours() / 24).ok()
    });
    let signer = |key: &Option<String>| key.as_deref().map_or("unsigned".to_owned(), code);
    let signers = details.signers.as_ref();

    let cells = [
        days.map(|days| pluralize(days, "day")),
        signers.map(|[old, new]| format!("**changed** from {} to {}", signer(old), signer(new))),
    ];
    cells.map(Option::unwrap_or_default)
}

/// Names root modules by their directories, so that a long list leaves out no stage.
fn roots_cell(roots: &BTreeSet<String>) -> String {
    let is_grouped = roots.len() > MAX_PATHS && !is_verbose();
    let mut dirs = BTreeMap::<_, Vec<_>>::new();
    for root in roots {
        let start = if is_grouped { root.rfind('/') } else { None };
        let (dir, name) = root.split_at(start.map_or(0, |slash| slash + 1));
        dirs.entry(dir).or_default().push(name);
    }

    let list = |names: &[&str]| names.iter().map(|name| code(name)).collect::<Vec<_>>().join(", ");
    let parts = dirs.iter().map(|(dir, names)| match names.as_slice() {
        _ if dir.is_empty() => list(names),
        [only] => code(&format!("{dir}{only}")),
        _ if names.len() > MAX_SIBLINGS && dirs.len() > 1 => {
            format!("{} ({})", code(dir), names.len())
        }
        _ => format!("{} ({})", code(dir), list(names)),
    });

    let cell = parts.collect::<Vec<_>>().join(", ");
    if roots.is_empty() { code(".") } else { shorten_list(cell) }
}

fn release_code(release: &DependencyRelease) -> String {
    code(&release.to_string())
}

/// The start of the URLs for the pages of a repository on GitHub or GitLab.
fn repository_url(package: &DependencyAddr) -> Option<String> {
    let DependencyAddr::Remote(source) = package else { return None };
    if !source.starts_with("git::") {
        return None;
    }

    let repository = RepositoryName::parse(&split_subdir(source).package)?.canonical()?;
    let path = Some(repository.path()).filter(|path| is_plain_path(path))?;
    match repository.host() {
        "github.com" => Some(format!("https://github.com/{path}")),
        "gitlab.com" => Some(format!("https://gitlab.com/{path}/-")),
        _ => None,
    }
}

/// The page of a release in a public registry or repository.
fn release_url(package: &DependencyAddr, release: &DependencyRelease) -> Option<String> {
    let version = Some(release.name.as_str()).filter(|name| is_plain_path(name))?;
    let (host, kind): (&Hostname, _) = match package {
        DependencyAddr::Provider(addr) => (addr.hostname(), "provider"),
        DependencyAddr::Module(addr) => (addr.hostname(), "module"),
        DependencyAddr::Remote(_) => {
            return Some(format!("{}/tree/{version}", repository_url(package)?));
        }
    };

    let address = package.address();
    let (_, path) = address.split_once('/').filter(|(_, path)| is_plain_path(path))?;
    let version = version.trim_start_matches('v');
    match Tool::ALL.into_iter().find(|tool| host.for_comparison() == tool.default_host())? {
        Tool::Terraform => Some(format!("https://{host}/{kind}s/{path}/{version}")),
        Tool::Tofu => Some(format!("https://search.opentofu.org/{kind}/{path}/v{version}")),
    }
}

/// The page that compares the old and the new ref of a git source.
fn compare_url(change: &VersionChange) -> Option<String> {
    let mut refs = match &change.content {
        Some(ContentChange::Replaced { field: "commit", old, new }) => [old.as_str(), new.as_str()],
        Some(_) => return None,
        None => [change.old.as_ref()?.name.as_str(), change.new.as_ref()?.name.as_str()],
    };
    // These pages show what the second ref adds to the first, which is nothing for an older one.
    if change.kind() == ChangeKind::Downgrade {
        refs.reverse();
    }

    let [old, new] = refs;
    let repository = repository_url(&change.package)?;
    refs.into_iter().all(is_plain_path).then(|| format!("{repository}/compare/{old}...{new}"))
}

/// Whether `text` can neither end a link nor lead it to another page.
fn is_plain_path(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.+".contains(c);
    text.len() <= MAX_NAME_CHARS
        && !text.contains("..")
        && text.split('/').all(|name| !matches!(name, "" | ".") && name.chars().all(is_plain))
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ModuleSource;

    use super::*;

    #[test]
    fn long_list_of_root_modules_names_each_stage() {
        let many = |dir: &str| (1..=9).map(|n| format!("{dir}/{n}")).collect::<Vec<_>>().join(" ");

        for (roots, expected) in [
            ("dev/a dev/b prod/a".to_owned(), "`dev/a`, `dev/b`, `prod/a`"),
            ("a b c d prod".to_owned(), "`a`, `b`, `c`, `d`, `prod`"),
            ("dev/a dev/b dev/c prod/a".to_owned(), "`dev/` (`a`, `b`, `c`), `prod/a`"),
            ("a/dev a/prod b/dev b/prod".to_owned(), "`a/` (`dev`, `prod`), `b/` (`dev`, `prod`)"),
            (format!("{} {}", many("dev"), many("prod")), "`dev/` (9), `prod/` (9)"),
        ] {
            assert_eq!(roots_cell(&roots.split(' ').map(str::to_owned).collect()), expected);
        }
    }

    #[test]
    fn no_closing_word_stands_before_a_reference() {
        for (text, expected) in [
            ("Fixes #12, closes: a/b#7", "Fixes -> #12, closes: -> a/b#7"),
            ("resolved issue #1", "resolved -> issue #1"),
            (
                "Implements https://gitlab.com/a/b/-/issues/3",
                "Implements -> https://gitlab.com/a/b/-/issues/3",
            ),
            ("closing OPS-4", "closing -> OPS-4"),
            ("fix: close s3 buckets (#12)", "fix: close s3 buckets (#12)"),
        ] {
            assert_eq!(without_closing_references(text), expected);
        }
    }

    #[test]
    fn list_item_has_no_directory_of_the_machine() {
        for (message, expected) in [
            ("cannot write `/home/ci/.cache/provender`", "- `cannot write …/provender`"),
            (r"in C:\Users\ci\a.hcl", "- `in …/a.hcl`"),
            ("`git::file:///srv/m` (../a/main.tf:1)", "- `git::file:///srv/m (../a/main.tf:1)`"),
        ] {
            assert_eq!(list_item(message, &BTreeSet::new()), expected);
        }
    }

    #[test]
    fn only_public_hosts_have_pages_for_releases() {
        let provider = |text: &str| DependencyAddr::Provider(text.parse().unwrap());
        let module = |text| {
            DependencyAddr::from_source(&ModuleSource::parse(text, Tool::Terraform).unwrap())
        };

        for (package, expected) in [
            (provider("registry.terraform.io/a/b"), "registry.terraform.io/providers/a/b/1.2.0"),
            (provider("registry.opentofu.org/a/b"), "search.opentofu.org/provider/a/b/v1.2.0"),
            (module("a/b/c//sub"), "registry.terraform.io/modules/a/b/c/1.2.0"),
            (module("registry.opentofu.org/a/b/c"), "search.opentofu.org/module/a/b/c/v1.2.0"),
            (module("github.com/a/b//sub"), "github.com/a/b/tree/1.2.0"),
            (module("git::https://gitlab.com/a/b.git"), "gitlab.com/a/b/-/tree/1.2.0"),
            (provider("registry.example.test/a/b"), ""),
            (module("app.terraform.io/a/b/c"), ""),
            (module("git::https://git.example.test/a/b.git"), ""),
        ] {
            let url = release_url(&package, &DependencyRelease::from_reference("1.2.0"));
            assert_eq!(url, (!expected.is_empty()).then(|| format!("https://{expected}")));
        }
    }
}
