//! The files below a module's directory that its package does not have.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::warning;
use provender_packages::context::RunContext;

/// How many names a message has. JSON output has all of them.
const MAX_NAMES: usize = 40;

/// Why `publish` leaves a file out of a module package. State files and the tools' local data are
/// left out without being reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ExclusionReason {
    /// Git does not track the file.
    Untracked,
    /// The file's name suggests that it holds secrets, which every client could read once it is
    /// published (promise 5).
    MayHaveSecrets,
    /// `.terraformignore` matches the file.
    Ignored,
}

/// Tells the user which files the package leaves out, and why, before anything is stored. The name
/// of a directory ends with `/`.
pub(super) fn report_left_out(context: &RunContext<'_>, files: &BTreeMap<String, ExclusionReason>) {
    let mut by_reason: BTreeMap<ExclusionReason, Vec<&str>> = BTreeMap::new();
    for (name, reason) in files {
        by_reason.entry(*reason).or_default().push(name);
    }

    for (reason, names) in by_reason {
        let names = name_list(&names);
        match reason {
            ExclusionReason::Untracked => warning!("leaving out what git does not track: {names}")
                .hint("to publish one, add `--include PATH`")
                .warn(),
            ExclusionReason::MayHaveSecrets => {
                tracing::warn!("leaving out what may have secrets: {names}");
            }
            ExclusionReason::Ignored => {
                context.note(&format!("leaving out what `.terraformignore` names: {names}"));
            }
        }
    }
}

/// Quotes and joins `names`, and counts those that are too many to read.
pub(super) fn name_list(names: &[impl AsRef<str>]) -> String {
    let quote = |name: &str| format!("`{}`", name.escape_debug());
    let (shown, rest) = names.split_at(names.len().min(MAX_NAMES));

    let shown = shown.iter().map(|name| quote(name.as_ref())).collect::<Vec<_>>().join(", ");
    if rest.is_empty() { shown } else { format!("{shown} and {} more", rest.len()) }
}
