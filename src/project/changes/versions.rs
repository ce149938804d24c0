//! The versions that a run or a branch has changed, for people who review them.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Version;
use provender_packages::provider::PackageSource;
use provender_protocols::signature::Verdict;

use crate::changes::{DependencyAddr, DependencyRelease};
use crate::roots::ConfiguredRoot;

/// A package that is added, dropped or moved to another release, or whose release has changed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionChange {
    pub package: DependencyAddr,
    /// `None` if the package is added.
    pub old: Option<DependencyRelease>,
    /// `None` if it is dropped.
    pub new: Option<DependencyRelease>,
    /// Set if the version stays, but its lock entry accepts other files.
    pub content: Option<ContentChange>,
}

/// How a lock entry has changed under the same version.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(untagged)]
pub enum ContentChange {
    /// A provider has only gained hashes, as it does for a new platform.
    MoreHashes,
    /// The number of hashes that a provider has lost and gained in any other way.
    Hashes { removed: usize, added: usize },
    /// A module has another `commit`, `hash`, `origin` or `directory`.
    Replaced { field: &'static str, old: String, new: String },
}

/// What a reviewer needs to know about a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// A hash or a commit has changed under the same version.
    Content,
    Added,
    Removed,
    Downgrade,
    /// A newer major version, or below 1.0, a newer minor version.
    Major,
    /// Any other move, also between refs that have no order.
    Version,
    /// Hashes are only added. They may be those of further platforms.
    Platforms,
}

impl VersionChange {
    pub fn kind(&self) -> ChangeKind {
        match (&self.content, &self.old, &self.new) {
            (Some(ContentChange::MoreHashes), ..) => ChangeKind::Platforms,
            (Some(_), ..) => ChangeKind::Content,
            (None, None, _) => ChangeKind::Added,
            (None, _, None) => ChangeKind::Removed,
            (None, Some(old), Some(new)) => ChangeKind::of_move(old, new),
        }
    }
}

impl ChangeKind {
    pub fn of_move(old: &DependencyRelease, new: &DependencyRelease) -> Self {
        if !old.has_version() || !new.has_version() {
            Self::Version
        } else if new.version.total_cmp(&old.version).is_lt() {
            Self::Downgrade
        } else if new.version.is_compatible_with(&old.version) {
            Self::Version
        } else {
            Self::Major
        }
    }
}

/// The affected root modules, the release date and the signers of a change.
#[derive(Debug, Clone)]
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
#[derive(Debug, Default)]
pub struct VersionChanges(pub BTreeMap<VersionChange, ChangeDetails>);

impl VersionChanges {
    /// Adds the `changes` of the root module that has this `index` in the run, and this `name`.
    pub fn extend(&mut self, index: usize, name: Option<&str>, changes: Vec<VersionChange>) {
        for change in changes {
            let new =
                ChangeDetails { index, roots: BTreeSet::new(), released: None, signers: None };
            self.0.entry(change).or_insert(new).roots.extend(name.map(str::to_owned));
        }
    }

    /// The changes by address, except that changed content comes first, since only that is a sign
    /// of tampering.
    pub fn for_review(&self) -> Vec<(&VersionChange, &ChangeDetails)> {
        let mut changes = Vec::from_iter(&self.0);
        changes.sort_by_key(|(change, _)| change.kind() != ChangeKind::Content);
        changes
    }

    /// The changes without those that only move a package to the other tool's registry, and the
    /// packages that have moved. A move to another version stays as one change.
    pub fn without_registry_moves(&self) -> (Self, BTreeSet<&DependencyAddr>) {
        let mut rest = self.0.clone();
        let mut moved = BTreeSet::new();

        for (arrival, details) in &self.0 {
            let (Some(new), Some(package)) = (&arrival.new, arrival.package.counterpart()) else {
                continue;
            };
            let old = arrival.old.as_ref().unwrap_or(new).clone();
            let removal = VersionChange { package, old: Some(old), new: None, content: None };
            let Some(removed) = self.0.get(&removal) else { continue };

            let roots: BTreeSet<_> = details.roots.intersection(&removed.roots).collect();
            moved.extend((!roots.is_empty()).then_some(&arrival.package));
            for change in [&removal].into_iter().chain(arrival.old.is_none().then_some(arrival)) {
                if let Some(details) = rest.get_mut(change) {
                    details.roots.retain(|root| !roots.contains(root));
                }
            }
        }

        rest.retain(|_, details| !details.roots.is_empty());
        (Self(rest), moved)
    }

    /// Looks up release dates and signers. A failed lookup is only a warning.
    pub async fn look_up_details(&mut self, roots: &[ConfiguredRoot<'_>], jobs: usize) {
        let lookups = stream::iter(&mut self.0).map(async |(change, details)| {
            let root = &roots[details.index];
            if let Err(error) = details.look_up(root, change).await {
                tracing::warn!("the summary lacks details of `{}`: {error}", change.package);
            }
        });
        lookups.buffer_unordered(jobs).collect::<()>().await;
    }
}

impl ChangeDetails {
    async fn look_up(
        &mut self,
        root: &ConfiguredRoot<'_>,
        change: &VersionChange,
    ) -> Result<(), Diagnostic> {
        let (Some(new), None) = (&change.new, &change.content) else { return Ok(()) };

        if let DependencyAddr::Module(addr) = &change.package {
            self.released = root.module_resolver.release_date(addr, &new.version).await?;
        }

        if let (DependencyAddr::Provider(addr), Some(new)) =
            (&change.package, new.provider_version())
        {
            self.released = root.source.release_date(addr, new).await?;

            if let Some(old) = change.old.as_ref().and_then(DependencyRelease::provider_version) {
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
