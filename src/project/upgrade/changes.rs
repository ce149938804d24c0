//! The versions that `upgrade` has changed, for people who review them.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use jiff::Timestamp;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Version;
use provender_protocols::signature::Verdict;

use crate::candidates::{DependencyAddr, Release, ResolvedReleases};
use crate::roots::ConfiguredRoot;

/// A package that an upgrade adds, drops or moves to another release.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionChange {
    pub package: DependencyAddr,
    /// `None` if a new module version adds the dependency.
    pub old: Option<Release>,
    /// `None` if a new module version drops it.
    pub new: Option<Release>,
}

/// The affected root modules, the release date and the signers of a change.
pub struct ChangeDetails {
    /// The index of an affected root module, whose package sources are asked for the details.
    index: usize,
    /// Empty if the run has only one root module.
    pub roots: BTreeSet<String>,
    pub released: Option<Timestamp>,
    /// The old and the new key id, if they differ. `None` is an unsigned release.
    pub signers: Option<[Option<String>; 2]>,
}

/// The changes in all root modules; each appears once.
#[derive(Default)]
pub struct VersionChanges(pub BTreeMap<VersionChange, ChangeDetails>);

impl VersionChanges {
    /// Adds the difference between two resolutions of `root`, which has this `index` in the run.
    pub(super) fn add(
        &mut self,
        index: usize,
        root: &ConfiguredRoot<'_>,
        before: ResolvedReleases,
        after: ResolvedReleases,
    ) {
        for change in difference(before, after) {
            let new =
                ChangeDetails { index, roots: BTreeSet::new(), released: None, signers: None };
            self.0.entry(change).or_insert(new).roots.extend(root.name.clone());
        }
    }

    /// Looks up release dates and signers. A failed lookup is only a warning.
    pub(super) async fn look_up_details(&mut self, roots: &[ConfiguredRoot<'_>], jobs: usize) {
        let lookups = stream::iter(&mut self.0).map(async |(change, details)| {
            let root = &roots[details.index];
            if let Err(error) = details.look_up(root, change).await {
                tracing::warn!("the summary lacks details of `{}`: {error}", change.package);
            }
        });
        lookups.buffer_unordered(jobs).collect::<()>().await;
    }
}

fn difference(mut before: ResolvedReleases, after: ResolvedReleases) -> Vec<VersionChange> {
    let mut changes = Vec::new();
    for (key, new) in after {
        let old = before.remove(&key).flatten();

        // A dependency that is left without a release keeps its lock entry.
        if new.is_some() {
            changes.push(VersionChange { package: key.1, old, new });
        }
    }
    for ((_, package), old) in before {
        changes.push(VersionChange { package, old, new: None });
    }

    changes.retain(|change| change.old != change.new);
    changes
}

impl ChangeDetails {
    async fn look_up(
        &mut self,
        root: &ConfiguredRoot<'_>,
        change: &VersionChange,
    ) -> Result<(), Diagnostic> {
        let Some(new) = &change.new else { return Ok(()) };

        if let DependencyAddr::Module(addr) = &change.package {
            self.released = root.module_resolver.release_date(addr, &new.version).await?;
        }

        if let (DependencyAddr::Provider(addr), Some(new)) =
            (&change.package, new.provider_version())
        {
            self.released = root.source.release_date(addr, new).await?;

            if let Some(old) = change.old.as_ref().and_then(Release::provider_version) {
                let signers =
                    [Self::signer(root, addr, old).await?, Self::signer(root, addr, new).await?];
                self.signers = (signers[0] != signers[1]).then_some(signers);
            }
        }

        Ok(())
    }

    /// The id of the key that has signed a release.
    async fn signer(
        root: &ConfiguredRoot<'_>,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Option<String>, Diagnostic> {
        let Some(platform) = root.platforms.first().cloned() else { return Ok(None) };
        let id = PackageId { addr: addr.clone(), version: version.clone(), platform };

        let meta = root.source.package_meta(&id).await?;
        Ok(match meta.shasums().map(|shasums| shasums.verified.verdict()) {
            Some(Verdict::Signed { key_id, .. }) => Some(key_id),
            Some(Verdict::Checksum | Verdict::Unauthenticated) | None => None,
        })
    }
}
