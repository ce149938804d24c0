//! Decides whether a lock file of either kind is rewritten, and with which text.
//!
//! Only the entries and the tool matter. Teams add a licence to every file, and other programs lay
//! the entries out differently. The exception is the comment on each call, which `lock` adds.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::hcl::{find_conflict_marker, leading_comments};

use crate::lockfile::file::LockFileText;
use crate::lockfile::modules::{MODULE_LOCK_NAME, ModuleLock};
use crate::lockfile::providers::{ProviderLocks, is_header, parse_header_tool};

/// The text that gives the lock file at `path` the entries of `rendered`, below the comments that
/// it has at its top. `None` if it has these entries already. Blocks the thread.
pub fn updated_lock_text(path: &Path, rendered: &str) -> Option<String> {
    let Ok(Some(LockFileText { text: old, .. })) = LockFileText::read(path, None) else {
        return Some(rendered.to_owned());
    };
    if old == rendered {
        return None;
    }

    let is_same_tool =
        parse_header_tool(&old).is_none_or(|tool| parse_header_tool(rendered) == Some(tool));
    let is_current = is_same_tool && has_same_entries(path, &old, rendered);
    (!is_current).then(|| replace_entries(path, &old, rendered))
}

/// The new text for a module lock that has the entries of `rendered`, but not the comment on each
/// call. `None` for format 1, whose calls share no block, and for a symlink. Blocks the thread.
pub fn commented_lock_text(path: &Path, rendered: &str) -> Option<String> {
    let old = LockFileText::read(path, None).ok()??.text;
    let has_packages = old.lines().any(|line| line.trim_start().starts_with("package"));

    let lacks_comments = has_packages && !call_comments(rendered).is_subset(&call_comments(&old));
    (lacks_comments && !path.is_symlink()).then(|| replace_entries(path, &old, rendered))
}

/// The calls that have a comment, with its text. The parser drops comments, and git goes by lines.
fn call_comments(text: &str) -> BTreeSet<(&str, &str)> {
    let calls = text.lines().filter_map(|line| line.trim_start().strip_prefix("module"));
    calls
        .filter_map(|line| line.split('"').nth(1).zip(line.trim_end().rsplit('#').next()))
        .collect()
}

fn replace_entries(path: &Path, old: &str, rendered: &str) -> String {
    let before_conflict = &old[..find_conflict_marker(old).unwrap_or(old.len())];
    let comments = with_header_of(leading_comments(before_conflict), rendered);
    // A symlink must not bring the text of another file into the repository (promise 5).
    if comments.trim().is_empty() || path.is_symlink() {
        return rendered.to_owned();
    }

    let entries = &rendered[leading_comments(rendered).len()..];
    let separator = if entries.is_empty() { "\n" } else { "\n\n" };
    [comments.trim_end(), separator, entries].concat()
}

/// Replaces the line of `comments` that names a tool with that line of `rendered`.
fn with_header_of(comments: &str, rendered: &str) -> String {
    let old = comments.lines().find(|line| is_header(line));
    let new = rendered.lines().find(|line| is_header(line));

    match (old, new) {
        (Some(old), Some(new)) => comments.replace(old, new),
        _ => comments.to_owned(),
    }
}

/// Hashes that are unsorted or repeated make a difference, because `init` rewrites such a file.
fn has_same_entries(path: &Path, old: &str, rendered: &str) -> bool {
    if path.ends_with(MODULE_LOCK_NAME) {
        return ModuleLock::parse(old).is_ok_and(|old| ModuleLock::parse(rendered) == Ok(old));
    }

    let tool = parse_header_tool(rendered).unwrap_or_default();
    let entries = |text| ProviderLocks::parse(text, tool).map(|locks| locks.providers);
    entries(old).is_ok_and(|old| entries(rendered) == Ok(old))
}
