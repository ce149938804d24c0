//! The errors for a provider or a module that would go back to an older version.

use std::fmt::Display;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, LockSuggestion, ReasonKind, hint};

use crate::resolve::providers::lock_again;

/// A source that lacks a locked version, and has only older ones.
#[derive(Clone, Copy)]
pub(super) enum LackingSource {
    Registry,
    Mirror,
    /// The registry or mirror of the tool to which the lock files move.
    NewTool(Tool),
}

/// The error for the package `name`, whose `locked` version is still allowed but not available.
pub(super) fn unavailable_error(
    name: &impl Display,
    locked: &impl Display,
    selected: &impl Display,
    source: LackingSource,
) -> Diagnostic {
    let error = |location: &str| {
        ErrorKind::NotFound.error(format!(
            "`{name}` {locked} is not available{location}, and {selected} would be a downgrade"
        ))
    };
    let downgrade =
        |lock: LockSuggestion| hint!("if your state works with the older version, run ", lock);

    match source {
        LackingSource::Registry => {
            error("").hint(downgrade(lock_again(true).upgrade(name.to_string(), None)))
        }
        // A mirror that is behind is no reason to go back.
        LackingSource::Mirror => error(" from the mirror")
            .hint("add that version to the mirror, or pass `--no-mirror` to ask its registry"),
        LackingSource::NewTool(tool) => error(&format!(" for `{tool}`"))
            .hint("if a mirror lacks that version, fill the mirror with `--tool both`")
            .hint(downgrade(lock_again(true))),
    }
}

/// Marks the error for an outdated lock entry as one that only a downgrade resolves.
pub(crate) fn as_downgrade(error: Diagnostic) -> Diagnostic {
    let reason = error.reason().map(|reason| ReasonKind::Downgrade.with(reason.facts.clone()));
    error.with_reason(reason)
}
