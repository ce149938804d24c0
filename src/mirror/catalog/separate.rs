//! Releases whose publisher signs a separate SHA256SUMS for each platform. The registry protocol
//! allows that, because each platform has its own `shasums_url`.
//!
//! Such a document is stored with its package, so it arrives, is replaced and leaves with it. Either
//! all packages of a release have one, or none. Only signed documents that list one file count.

use std::collections::BTreeMap;
use std::mem;

use provender_protocols::signature::Shasums;

use crate::Overwrite;
use crate::catalog::merge::keep_reported;
use crate::catalog::{Checksums, ProviderRelease};

/// Limits the signatures that a reader verifies for one package (promise 8). Go supports about 50
/// platforms.
const MAX_PLATFORMS: usize = 256;

impl ProviderRelease {
    /// Whether each platform has its own SHA256SUMS.
    pub(crate) fn is_separate(&self) -> bool {
        !self.separate_platforms.is_empty()
    }

    /// Whether the mirror lacks a platform that has its own SHA256SUMS, and so lacks its digest.
    pub(crate) fn lacks_documents(&self) -> bool {
        self.separate_platforms.iter().any(|platform| !self.packages.contains_key(platform))
    }

    /// Moves the SHA256SUMS of the release into its packages.
    pub(crate) fn make_separate(&mut self) {
        let Some(checksums) = self.checksums.take() else { return };

        for (platform, package) in &mut self.packages {
            package.checksums = Some(Box::new(checksums.clone()));
            self.separate_platforms.insert(platform.clone());
        }
    }

    /// Undoes [`Self::make_separate`] for a release that exists for only one platform.
    pub(super) fn join_single_document(&mut self) {
        if self.separate_platforms.len() == 1 {
            let only = self.all_checksums().next().cloned();
            self.remove_checksums();
            self.checksums = only;
        }
    }

    /// Removes all SHA256SUMS documents, and the list of platforms that goes with separate ones.
    pub(super) fn remove_checksums(&mut self) {
        self.checksums = None;
        self.separate_platforms.clear();
        for package in self.packages.values_mut() {
            package.checksums = None;
        }
    }

    /// Fails if the release mixes separate documents with a joint one or with none, or has too many
    /// platforms.
    pub(super) fn validate_documents(&self) -> Result<(), &'static str> {
        if self.separate_platforms.len() > MAX_PLATFORMS {
            return Err("the release has too many platforms");
        }

        let is_consistent = self.packages.iter().all(|(platform, package)| {
            package.checksums.is_some() == self.is_separate()
                && self.separate_platforms.contains(platform) == self.is_separate()
        });
        if !is_consistent || (self.is_separate() && self.checksums.is_some()) {
            return Err("the release has a separate SHA256SUMS for only some of its platforms");
        }

        Ok(())
    }
}

/// Whether `old` and `new` together have separate documents. Two releases that each seem to exist for
/// one platform do, too, because a publisher may add a platform later.
pub(super) fn are_separate(old: &ProviderRelease, new: &ProviderRelease) -> bool {
    let may_be_separate = |checksums: &Checksums| {
        checksums.key.is_some() && Shasums::parse(&checksums.document).has_single_file()
    };
    let is_joint = match (&old.checksums, &new.checksums) {
        (Some(stored), Some(added)) => {
            stored.document == added.document || old.packages.keys().eq(new.packages.keys())
        }
        _ => false,
    };

    !is_joint
        && old.has_checksums()
        && new.has_checksums()
        && old.all_checksums().chain(new.all_checksums()).all(may_be_separate)
}

/// Prepares two releases that [`are_separate`] for merging their packages, each with its document.
pub(super) fn add_separate(
    old: &mut ProviderRelease,
    new: &mut ProviderRelease,
    overwrite: Overwrite,
) {
    old.make_separate();
    new.make_separate();
    keep_reports(old, new, overwrite);

    // Nobody has signed the list, and an invented platform turns off the check for forged hashes. So
    // the list grows only with a package, and shrinks only on request.
    let listed = mem::take(&mut new.separate_platforms);
    if overwrite == Overwrite::Replace {
        old.separate_platforms = listed.into_iter().chain(old.packages.keys().cloned()).collect();
    } else if new.packages.keys().any(|platform| !old.packages.contains_key(platform)) {
        old.separate_platforms.extend(listed);
    }
}

/// Applies the rule of [`keep_reported`] to separate documents. A further platform must not bring
/// other unsigned hashes than the stored ones. That includes its own, which the next could repeat.
fn keep_reports(old: &ProviderRelease, new: &mut ProviderRelease, overwrite: Overwrite) {
    let stored: BTreeMap<_, _> =
        old.all_checksums().flat_map(|checksums| &checksums.reported).collect();

    for (own, package) in &mut new.packages {
        let Some(added) = package.checksums.as_deref_mut() else { continue };

        if overwrite == Overwrite::Refuse && !stored.is_empty() {
            added.reported.retain(|platform, report| stored.get(platform) == Some(&&*report));
        }
        if let Some(kept) = old.checksums_for(own) {
            keep_reported(kept, added, overwrite);
        }
    }
}
