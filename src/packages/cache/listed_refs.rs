//! Remembers the branches and tags of a repository, so that the rules can judge a commit or a moving
//! tag while the repository is out of reach.

use std::collections::BTreeMap;

use provender_foundation::fs::{self, DiskError};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::git::Refs;

use crate::cache::layout::{read_json, write_json};
use crate::cache::packages::PackageCache;

impl PackageCache {
    /// The refs that were last listed for `key`; `None` in an untrusted cache. Blocks the thread.
    pub(crate) fn listed_refs(&self, key: Sha256Digest) -> Option<Refs> {
        if self.is_untrusted() {
            return None;
        }

        Some(Refs::new(&read_json(&self.layout.listed_refs(key))?, None))
    }

    /// Removes all listings. Blocks the thread.
    pub(crate) fn forget_refs(&self) -> Result<(), DiskError> {
        fs::remove_dir_all(&self.layout.refs())
    }

    /// Stores the commit of each of `refs`. Blocks the thread.
    pub(crate) fn remember_refs(&self, key: Sha256Digest, refs: &Refs) {
        let commits: BTreeMap<_, _> = refs
            .objects()
            .map(|(name, object)| (name, refs.tag_commit(name).unwrap_or_else(|| object.clone())))
            .collect();

        if let Err(error) = write_json(&self.layout.listed_refs(key), &commits) {
            tracing::debug!("{error}");
        }
    }
}
