//! The versions that `upgrade` and `lock --upgrade` have changed, for people who review them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;

use crate::address::{ModuleAddr, ModuleSource, PackageId, Platform, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::module::read_module_lock;
use crate::project::roots::{RootContext, read_locks};
use crate::signature::Verdict;

/// Something that has versions.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Package {
    Provider(ProviderAddr),
    Module(ModuleAddr),
    /// The source of any other module, without secrets.
    Remote(String),
}

impl fmt::Display for Package {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Provider(addr) => addr.fmt(f),
            Self::Module(addr) => addr.fmt(f),
            Self::Remote(source) => f.write_str(source),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct VersionChange {
    pub(crate) package: Package,
    /// `None` if no version was locked or written.
    pub(crate) old: Option<String>,
    pub(crate) new: String,
}

/// What else is known about a change.
pub(crate) struct ChangeDetails<'s> {
    /// One of the root modules, for its sources.
    root: RootContext<'s>,
    /// Empty if the run has only one root module.
    pub(crate) roots: BTreeSet<String>,
    pub(crate) released: Option<Timestamp>,
    /// The old and the new key id, if they differ. `None` is an unsigned release.
    pub(crate) signers: Option<[Option<String>; 2]>,
}

/// The changes in all root modules; each appears once.
#[derive(Default)]
pub(crate) struct VersionChanges<'s>(pub(crate) BTreeMap<VersionChange, ChangeDetails<'s>>);

impl<'s> VersionChanges<'s> {
    pub(crate) fn add(&mut self, root: &RootContext<'s>, changes: Vec<VersionChange>) {
        for change in changes {
            let (roots, released, signers) = (BTreeSet::new(), None, None);
            let new = || ChangeDetails { root: root.clone(), roots, released, signers };
            self.0.entry(change).or_insert_with(new).roots.extend(root.name.clone());
        }
    }

    /// Asks the sources for release dates and signers. What they cannot tell stays unknown.
    pub(crate) async fn look_up_details(&mut self, platform: &Platform, jobs: usize) {
        let lookups = stream::iter(&mut self.0).map(async |(change, details)| {
            if let Err(error) = details.look_up(change, platform).await {
                tracing::warn!("the summary lacks details of `{}`: {error}", change.package);
            }
        });
        lookups.buffer_unordered(jobs).collect::<()>().await;
    }
}

impl ChangeDetails<'_> {
    async fn look_up(
        &mut self,
        change: &VersionChange,
        platform: &Platform,
    ) -> Result<(), Diagnostic> {
        let (source, resolver) = (self.root.source, self.root.module_resolver);
        let registry = resolver.registry.as_ref().filter(|_| resolver.mirror.is_none());
        if let (Package::Module(addr), Some(registry)) = (&change.package, registry) {
            self.released = registry.published_at(addr, &change.new.parse()?).await?;
        }
        let Package::Provider(addr) = &change.package else { return Ok(()) };
        self.released = source.release_date(addr, &change.new.parse()?).await?;
        let signer = async |version: &str| {
            let (addr, version, platform) = (addr.clone(), version.parse()?, platform.clone());
            let meta = source.package_meta(&PackageId { addr, version, platform }).await?;
            Ok::<_, Diagnostic>(match meta.shasums().map(|it| it.verified.verdict()) {
                Some(Verdict::Signed { key_id, .. }) => Some(key_id),
                Some(Verdict::Checksum | Verdict::Unauthenticated) | None => None,
            })
        };
        if let Some(old) = &change.old {
            let signers = [signer(old).await?, signer(&change.new).await?];
            self.signers = (signers[0] != signers[1]).then_some(signers);
        }
        Ok(())
    }
}

/// The versions in the lock files of a root module, by package and the key of its call. A module
/// that is not from a registry has its commit or digest as its version.
pub(crate) struct LockedVersions(BTreeMap<(Package, String), String>);

impl LockedVersions {
    /// A lock file that cannot be read counts as empty; `lock` reports it.
    pub(crate) fn read(root: &RootContext<'_>) -> Self {
        let providers = read_locks(&root.module).unwrap_or_default().providers.into_iter();
        let providers = providers.map(|(addr, lock)| {
            ((Package::Provider(addr), String::new()), lock.version.to_string())
        });
        let calls = read_module_lock(&root.module).unwrap_or_default().unwrap_or_default().calls;
        let modules = calls.into_iter().map(|(key, locked)| {
            let source = ModuleSource::parse(&locked.source, root.module.tool);
            if let (Ok(ModuleSource::Registry(module)), Some(version)) = (source, locked.version) {
                return ((Package::Module(module.addr), key.to_string()), version.to_string());
            }
            ((Package::Remote(locked.source), key.to_string()), locked.identity.to_string())
        });
        Self(providers.chain(modules).collect())
    }

    pub(crate) fn changes_since(self, old: &Self) -> Vec<VersionChange> {
        let changed = self.0.into_iter().filter(|(key, new)| old.0.get(key) != Some(new));
        let change = |(key, new): ((Package, String), String)| VersionChange {
            old: old.0.get(&key).cloned(),
            package: key.0,
            new,
        };
        changed.map(change).collect()
    }
}
