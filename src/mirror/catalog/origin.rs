//! How an entry came into a mirror, which decides what may remove it.

use serde::{Deserialize, Serialize};

/// How an entry came into a mirror.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryOrigin {
    /// `mirror`, `mirror copy` or `mirror import` has added it. `mirror prune` may remove it.
    #[default]
    Added,
    /// Another program has stored it. Other teams may use it without our knowing.
    Adopted,
    /// A server has pulled it, and nobody has added it. A size limit may remove it, too.
    Pulled,
    /// It came from `publish`. It may be the only copy, so it stays and never changes (promise 9).
    Published,
}

impl EntryOrigin {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn is_added(&self) -> bool {
        *self == Self::Added
    }
}
