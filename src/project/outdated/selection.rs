//! The parts of a version selection that `outdated` shows for providers and modules alike.

use jiff::Timestamp;

use crate::provider::VersionSelection;
use crate::report::Warnings;

/// A version that the minimum age or `not_after` excludes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HeldBack {
    pub version: String,
    /// When it becomes old enough; `None` if it was released after `not_after`.
    pub until: Option<Timestamp>,
}

impl HeldBack {
    pub(crate) fn from_selection<V>(selection: &VersionSelection<V>) -> Option<Self> {
        let rejected = selection.held_back()?;
        Some(Self { version: rejected.version.clone(), until: rejected.until() })
    }
}

/// The chosen version. Warns if the rules allow none.
pub(crate) fn selected_version<V>(selection: VersionSelection<V>) -> Option<V> {
    let versions = selection.into_versions(Warnings::Show).unwrap_or_else(|rejected| {
        tracing::warn!("{rejected}");
        Vec::new()
    });
    versions.into_iter().next()
}
