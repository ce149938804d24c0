//! Shortens text for people: relative paths, addresses without the default host, and short lists.
//!
//! Messages are written with absolute paths and full addresses, because their code knows neither
//! the working directory nor the tool. JSON and the details of `-v` keep that form.

use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use parking_lot::RwLock;

use crate::address::{Tool, short_source};
use crate::fs::normalize_path;
use crate::report::pluralize;

/// How many names a list shows without `-v`.
const MAX_LIST_ITEMS: usize = 3;

/// The length of a list of root modules that fits into a summary or a table of 80 columns.
const MAX_ROOT_LIST_LEN: usize = 30;

/// The characters that end a path or an address in a message.
const DELIMITERS: [char; 6] = ['`', ' ', ',', ')', ':', ';'];

/// The abbreviations of this process.
static CURRENT: RwLock<Abbreviations> = RwLock::new(Abbreviations {
    working_dir: None,
    search_dir: None,
    tool: None,
    is_verbose: false,
});

/// What the output leaves out.
#[derive(Debug)]
pub(crate) struct Abbreviations {
    /// Paths that start with it are shown relative to it.
    pub(crate) working_dir: Option<PathBuf>,
    /// The directory that the names of root modules are relative to.
    pub(crate) search_dir: Option<PathBuf>,
    /// Its default host is left out; `None` if the run has several tools.
    pub(crate) tool: Option<Tool>,
    /// Whether lists are complete.
    pub(crate) is_verbose: bool,
}

impl Abbreviations {
    /// Applies them to all further output.
    pub(crate) fn install(self) {
        *CURRENT.write() = self;
    }

    /// Changes the tool, once those of the root modules are known.
    pub(crate) fn set_tool(tool: Option<Tool>) {
        CURRENT.write().tool = tool;
    }

    fn apply(&self, text: &str) -> String {
        let text = self.tool.map_or_else(|| text.to_owned(), |tool| strip_host(text, tool));
        // Every path starts with the root directory.
        let dir = self.working_dir.as_deref().filter(|dir| dir.parent().is_some());
        match dir.and_then(Path::to_str) {
            Some(dir) => relativize_paths(&text, dir),
            None => text,
        }
    }
}

/// The text with short paths and addresses. Mask its secrets before, and escape it afterwards.
pub(super) fn abbreviate(text: &str) -> String {
    CURRENT.read().apply(text)
}

/// The text with the short spelling of the git sources in its literals. This is for results. Errors
/// and warnings quote a source in full, because its protocol or spelling may be the problem.
pub(super) fn shorten_sources(text: &str) -> String {
    text.split('`').map(short_source).collect::<Vec<_>>().join("`")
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
    let shown = if is_verbose() { texts.len() } else { texts.len().min(MAX_LIST_ITEMS) };
    let (first, rest) = texts.split_at(shown);
    let first = first.join(", ");
    if rest.is_empty() { first } else { format!("{first} and {} more", rest.len()) }
}

/// The names of root modules if they are few and short, or with `-v`; otherwise their number.
pub(crate) fn format_roots(names: &[String]) -> String {
    let list = names.join(", ");
    if is_verbose() || (names.len() <= MAX_LIST_ITEMS && list.len() <= MAX_ROOT_LIST_LEN) {
        return list;
    }
    pluralize(names.len(), "root module")
}

/// Removes the default host from the addresses that start a literal or the text. Commands and
/// configuration in a message keep it, and so does a message that compares the two registries.
fn strip_host(text: &str, tool: Tool) -> String {
    if Tool::ALL.iter().all(|it| text.contains(it.default_host())) {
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

/// Makes the paths that start with `dir` relative to it.
fn relativize_paths(text: &str, dir: &str) -> String {
    let (mut output, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once(dir) {
        output.push_str(before);
        let (tail, next) = after.split_at(after.find(DELIMITERS).unwrap_or(after.len()));
        // After a space, the name of another directory may continue.
        let is_inside =
            tail.starts_with(MAIN_SEPARATOR) || (tail.is_empty() && !next.starts_with(' '));
        if is_inside && precedes_path(&output) {
            let relative = normalize_path(Path::new(tail.trim_start_matches(MAIN_SEPARATOR)));
            output.push_str(&relative.to_string_lossy());
        } else {
            output.extend([dir, tail]);
        }
        rest = next;
    }
    output + rest
}

/// Whether a path after `text` stands by itself. In a URL, a command or a setting, it has to stay
/// absolute.
fn precedes_path(text: &str) -> bool {
    let is_in_literal = text.matches('`').count() % 2 == 1;
    text.is_empty()
        || text.ends_with(['`', '('])
        || text.ends_with(", ")
        || (text.ends_with(' ') && !is_in_literal)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply(text: &str) -> String {
        let (working_dir, tool) = (Some("/w".into()), Some(Tool::Terraform));
        Abbreviations { working_dir, search_dir: None, tool, is_verbose: false }.apply(text)
    }

    #[cfg(unix)]
    #[test]
    fn paths_become_relative_and_addresses_lose_the_default_host() {
        for (text, expected) in [
            ("/w/a/main.tf:1:3: error", "a/main.tf:1:3: error"),
            ("in `/w` (/w/./a/../b/x.tf:1, /w/../c/x.tf:2)", "in `.` (b/x.tf:1, ../c/x.tf:2)"),
            ("path: /w/registry.terraform.io/a/b", "path: registry.terraform.io/a/b"),
            ("no `registry.terraform.io/a/b` 1.0.0", "no `a/b` 1.0.0"),
            ("registry.terraform.io/a/b/c//modules/x.y", "a/b/c//modules/x.y"),
        ] {
            assert_eq!(apply(text), expected);
        }
    }

    #[test]
    fn text_whose_meaning_would_change_stays() {
        for text in [
            "`/web/a`, `/w 2/a`, `/x/w/a`, `file:///w/a`",
            "run `git config --add safe.directory /w/a`, or set `path = \"/w/a\"`",
            "`registry.opentofu.org/a/b`",
            "`registry.terraform.io/a/b` is also used for `registry.opentofu.org/a/b`",
            "`registry.terraform.io/a/b/index.json`, `registry.terraform.io/evil.test/a/b`",
            "`https://registry.terraform.io/a/b`, `provender versions registry.terraform.io/a/b`",
        ] {
            assert_eq!(apply(text), text);
        }
    }

    #[test]
    fn lists_show_at_most_three_names() {
        let names = ["a", "b", "c", "d", "e"].map(str::to_owned);
        assert_eq!(format_list(&names[..3]), "a, b, c");
        assert_eq!(format_list(&names), "a, b, c and 2 more");
        assert_eq!(format_roots(&names[..3]), "a, b, c");
        assert_eq!(format_roots(&names), "5 root modules");
        assert_eq!(format_roots(&["x".repeat(31)]), "1 root module");
    }
}
