//! Shortens text for people: addresses without the default host, and short lists.
//!
//! Messages are written with full addresses, because their code does not know the tools of the
//! other root modules. JSON and the details of `-v` keep that form. For paths, see
//! [`UserDisplay`](provender_foundation::diagnostic::UserDisplay).

use std::path::PathBuf;

use parking_lot::{RwLock, RwLockWriteGuard};

use provender_foundation::address::{Tool, short_source, split_query};
use provender_packages::report::pluralize;

/// How many names a list shows without `-v`.
const MAX_LIST_ITEMS: usize = 3;
const MAX_LONG_LIST_ITEMS: usize = 10;

/// The length of a list of root modules that fits into a summary or a table of 80 columns.
const MAX_ROOT_LIST_LEN: usize = 30;

/// The characters that end an address in a message.
const DELIMITERS: [char; 6] = ['`', ' ', ',', ')', ':', ';'];

/// The abbreviations of this process.
static CURRENT: RwLock<Abbreviations> =
    RwLock::new(Abbreviations { search_dir: None, tool: None, is_verbose: false });

/// The settings that decide how addresses, paths and lists are shortened in text output.
pub(crate) struct Abbreviations {
    /// The directory that the names of root modules are relative to.
    pub(crate) search_dir: Option<PathBuf>,
    /// The tool whose default host is left out; `None` if the run has several tools.
    pub(crate) tool: Option<Tool>,
    /// Whether `-v` is given, so that lists are printed in full.
    pub(crate) is_verbose: bool,
}

impl Abbreviations {
    /// The abbreviations of all further output. Nothing can be printed while the guard lives.
    pub(crate) fn edit() -> RwLockWriteGuard<'static, Self> {
        CURRENT.write()
    }
}

/// Removes the tool's default registry host from the addresses in `text`. The caller must mask
/// secrets before this call, and escape the result.
pub(super) fn abbreviate(text: &str) -> String {
    CURRENT.read().tool.map_or_else(|| text.to_owned(), |tool| strip_host(text, tool))
}

/// Shortens the git sources that `text` has in backticks. Use this only for results: errors and
/// warnings quote a source in full, because its protocol or spelling may be the problem.
pub(super) fn shorten_sources(text: &str) -> String {
    text.split('`').map(short_source).collect::<Vec<_>>().join("`")
}

/// Formats a module source for output that shows the version separately. A git source is shortened,
/// and loses its query with the `ref`.
pub(super) fn unversioned_source(source: &str) -> String {
    if source.starts_with("git::") {
        short_source(split_query(source).0)
    } else {
        source.to_owned()
    }
}

/// The directory of the root module with this name.
pub(super) fn root_module_dir(name: &str) -> Option<PathBuf> {
    CURRENT.read().search_dir.as_ref().map(|dir| dir.join(name))
}

/// Whether `-v` is given.
pub(super) fn is_verbose() -> bool {
    CURRENT.read().is_verbose
}

/// Joins up to three texts with commas, and counts the rest. With `-v`, joins all.
pub(crate) fn format_list(texts: &[String]) -> String {
    join_at_most(texts, MAX_LIST_ITEMS)
}

/// Like [`format_list`], but shows up to ten texts, for a line that consists mainly of the list.
pub(crate) fn format_long_list(texts: &[String]) -> String {
    join_at_most(texts, MAX_LONG_LIST_ITEMS)
}

pub(super) fn join_at_most(texts: &[String], limit: usize) -> String {
    let shown = if is_verbose() { texts.len() } else { texts.len().min(limit) };
    let (first, rest) = texts.split_at(shown);

    let first = first.join(", ");
    if rest.is_empty() { first } else { format!("{first} and {} more", rest.len()) }
}

/// The names of root modules if they are few, or with `-v`; otherwise their number.
pub(super) fn name_or_count_roots(names: &[String]) -> String {
    if is_shortened(names.len()) { pluralize(names.len(), "root module") } else { names.join(", ") }
}

/// Like [`name_or_count_roots`], but also counts names that are too long for a summary or a table.
pub(crate) fn format_roots(names: &[String]) -> String {
    let text = name_or_count_roots(names);
    if is_verbose() || text.len() <= MAX_ROOT_LIST_LEN {
        return text;
    }

    pluralize(names.len(), "root module")
}

/// The end of an error's message that tells how to see the names of all `count` root modules. Empty
/// if the message has them.
pub(super) fn omitted_roots_note(count: usize) -> &'static str {
    if is_shortened(count) { " (`-v` lists them)" } else { "" }
}

/// Whether a list of `count` root modules is replaced by its length.
pub(super) fn is_shortened(count: usize) -> bool {
    count > MAX_LIST_ITEMS && !is_verbose()
}

/// Removes the default host from the addresses that start a literal or the text. Commands and
/// configuration in a message keep it, and so does a message that compares the two registries.
fn strip_host(text: &str, tool: Tool) -> String {
    if Tool::ALL.iter().all(|other| text.contains(other.default_host())) {
        return text.to_owned();
    }

    let strip = |part| strip_host_prefix(part, tool).unwrap_or(part);
    text.split('`').map(strip).collect::<Vec<_>>().join("`")
}

fn strip_host_prefix(text: &str, tool: Tool) -> Option<&str> {
    let rest = text.strip_prefix(tool.default_host())?.strip_prefix('/')?;
    let address = rest.split(DELIMITERS).next()?.split("//").next()?;

    let is_name_character = |c: char| c.is_alphanumeric() || "-_".contains(c);
    let is_name = |name: &str| !name.is_empty() && name.chars().all(is_name_character);
    let is_address = matches!(address.split('/').count(), 2 | 3) && address.split('/').all(is_name);
    is_address.then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_lose_the_default_host() {
        for (text, expected) in [
            ("no `registry.terraform.io/a/b` 1.0.0", "no `a/b` 1.0.0"),
            ("registry.terraform.io/a/b/c//modules/x.y", "a/b/c//modules/x.y"),
        ] {
            assert_eq!(strip_host(text, Tool::Terraform), expected);
        }
    }

    #[test]
    fn host_is_kept_where_it_matters() {
        for text in [
            "`registry.opentofu.org/a/b`",
            "`registry.terraform.io/a/b` is also used for `registry.opentofu.org/a/b`",
            "`registry.terraform.io/a/b/index.json`, `registry.terraform.io/evil.test/a/b`",
            "`https://registry.terraform.io/a/b`, `provender versions registry.terraform.io/a/b`",
        ] {
            assert_eq!(strip_host(text, Tool::Terraform), text);
        }
    }

    #[test]
    fn lists_show_at_most_three_names() {
        let names = ["a", "b", "c", "d", "e"].map(str::to_owned);
        assert_eq!(format_list(&names[..3]), "a, b, c");
        assert_eq!(format_list(&names), "a, b, c and 2 more");
        assert_eq!(format_roots(&names[..3]), "a, b, c");
        assert_eq!(format_roots(&names), "5 root modules");
        assert_eq!(name_or_count_roots(&["x".repeat(31)]), "x".repeat(31));
        assert_eq!(format_roots(&["x".repeat(31)]), "1 root module");
    }
}
