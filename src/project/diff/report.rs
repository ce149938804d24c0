//! The result of `diff`, and its serialized form.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;

use crate::changes::Release;
use crate::changes::{ChangeKind, ContentChange, VersionChanges};

/// What differs between the lock files of two revisions. Root modules are named by their paths from
/// `--chdir`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DiffReport {
    /// `None` in a repository without commits.
    #[schemars(with = "Option<String>")]
    pub(super) old_commit: Option<CommitId>,
    /// `None` for the working tree.
    #[schemars(with = "Option<String>")]
    pub(super) new_commit: Option<CommitId>,
    #[serde(serialize_with = "serialize_changes")]
    #[schemars(with = "Vec<ChangeRow<'static>>")]
    pub changes: VersionChanges,
    /// The root modules of the new revision that have remote modules, but no module lock.
    pub without_module_lock: Vec<String>,
    /// The root modules without a module lock whose sources are unknown.
    pub unknown_sources: Vec<String>,
    /// The errors of the lock files that cannot be compared.
    #[serde(skip)]
    pub failures: Vec<Diagnostic>,
}

#[derive(Serialize, JsonSchema)]
struct ChangeRow<'r> {
    address: String,
    change: ChangeKind,
    #[schemars(with = "Option<String>")]
    old: Option<&'r Release>,
    #[schemars(with = "Option<String>")]
    new: Option<&'r Release>,
    /// The numbers of hashes that a provider has lost and gained, or the field of a module with
    /// both values.
    content: Option<&'r ContentChange>,
    roots: &'r BTreeSet<String>,
}

fn serialize_changes<S: Serializer>(
    changes: &VersionChanges,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(changes.for_review().into_iter().map(|(change, details)| ChangeRow {
        address: change.package.address(),
        change: change.kind(),
        old: change.old.as_ref(),
        new: change.new.as_ref(),
        content: change.content.as_ref(),
        roots: &details.roots,
    }))
}
