//! How an entry came into a mirror, which decides what may remove it.

use serde::{Deserialize, Serialize};

/// How an entry came into a mirror.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryOrigin {
    /// `mirror`, `mirror copy` or `mirror import` has added the entry. `mirror prune` may remove
    /// it.
    #[default]
    Added,
    /// Another program has stored the entry's packages, so they may have users that the mirror does
    /// not know.
    Adopted,
    /// A pull-through server has fetched the entry, and no command has requested it. The server may
    /// evict it to meet its size limit.
    Pulled,
    /// The entry came from `publish`. It is never pruned or changed, because the mirror may have
    /// the only copy (promise 9).
    Published,
}

impl EntryOrigin {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn is_added(&self) -> bool {
        *self == Self::Added
    }
}
