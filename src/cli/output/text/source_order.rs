//! The order of packages in tables and trees.

use provender_foundation::address::{short_source, split_query};
use provender_foundation::version::VersionSortKey;
use provender_packages::report::git_ref;

/// Sorts addresses and module sources by their short spelling, and then by the version in `ref`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SourceSortKey {
    address: String,
    version: VersionSortKey,
}

impl SourceSortKey {
    pub(super) fn new(source: &str) -> Self {
        let short = short_source(source);
        let (address, _) = split_query(&short);
        let version = VersionSortKey::new(&git_ref(source).unwrap_or_default());

        Self { address: address.to_owned(), version }
    }
}
