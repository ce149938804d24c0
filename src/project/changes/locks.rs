//! Compares two states of a lock file, without any I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLock, ProviderLocks};
use provender_foundation::address::{
    CallKey, ModuleSource, ProviderAddr, Tool, query_pairs, split_query, split_subdir,
};
use provender_foundation::hash::{HashScheme, PackageHash, PackageIdentity};

use crate::changes::versions::{ContentChange, VersionChange};
use crate::changes::{DependencyAddr, DependencyRelease};

/// The query parameters that select a release of a source outside a registry.
const SELECTORS: [&str; 5] = ["ref", "rev", "tag", "digest", "version"];

/// The providers that are added or removed, or have another version or other hashes.
pub(crate) fn compare_providers(old: &ProviderLocks, new: &ProviderLocks) -> Vec<VersionChange> {
    let addrs: BTreeSet<_> = old.providers.keys().chain(new.providers.keys()).collect();

    let mut changes = Vec::new();
    for addr in addrs {
        let locks = [old, new].map(|locks| locks.providers.get(addr));
        let content = match locks {
            [Some(old), Some(new)] if old.version == new.version => {
                let Some(content) = compare_hashes(old, new) else { continue };
                Some(content)
            }
            _ => None,
        };

        // After a move to the other tool, the version in its registry is the old one.
        let mut twins = Tool::ALL.into_iter().filter_map(|tool| addr.with_default_registry(tool));
        let moved = twins.find(|twin| !new.providers.contains_key(twin));
        let moved = moved.and_then(|twin| old.providers.get(&twin));
        let moved = moved.filter(|old| locks[1].is_some_and(|new| new.version != old.version));

        let [old, new] = [locks[0].or(moved), locks[1]]
            .map(|lock| lock.map(|lock| DependencyRelease::from_provider(&lock.version)));
        let package = DependencyAddr::Provider(addr.clone());
        changes.push(VersionChange { package, old, new, content });
    }
    changes
}

fn compare_hashes(old: &ProviderLock, new: &ProviderLock) -> Option<ContentChange> {
    let [before, after] = [old, new].map(|lock| BTreeSet::from_iter(&lock.hashes));
    let added: Vec<_> = after.difference(&before).collect();
    let removed = before.difference(&after).count();

    // A new platform brings an `h1:`. A registry publishes all `zh:` of a release at once, so a
    // further one without an `h1:` lets in a package that the release did not have.
    let count = |scheme| added.iter().filter(|hash| hash.scheme() == scheme).count();
    let has_extra_checksum =
        old.count_hashes(HashScheme::Zh) > 0 && count(HashScheme::Zh) > count(HashScheme::H1);

    if removed > 0 || has_extra_checksum {
        return Some(ContentChange::Hashes { removed, added: added.len() });
    }
    (!added.is_empty()).then_some(ContentChange::MoreHashes)
}

/// The packages that are added or removed, or have another version or other content. A call that is
/// only renamed, or that uses a release which was already locked, is no change.
pub(crate) fn compare_modules(old: &ModuleLock, new: &ModuleLock) -> Vec<VersionChange> {
    let [old, new] = [old, new].map(|lock| -> BTreeMap<_, _> {
        lock.calls.iter().map(|(key, locked)| (key, Entry::new(locked))).collect()
    });
    let new_releases: BTreeSet<_> = new.values().map(|entry| &entry.id).collect();
    let is_gone = |(key, entry): &(&&CallKey, &Entry<'_>)| {
        !new_releases.contains(&entry.id)
            && new.get(*key).is_none_or(|other| other.id.package != entry.id.package)
    };
    let gone: Vec<_> = old.iter().filter(is_gone).map(|(_, entry)| entry).collect();

    // Of several entries with one key, a map keeps the last.
    let old_releases: BTreeMap<_, _> = old.values().rev().map(|entry| (&entry.id, entry)).collect();
    let gone_packages: BTreeMap<_, _> =
        gone.iter().rev().map(|entry| (&entry.id.package, *entry)).collect();

    let mut changes = Vec::new();
    let mut replaced = BTreeSet::new();
    for (key, entry) in &new {
        let previous = old.get(key).filter(|other| other.id.package == entry.id.package);

        // Also compare with other calls, so that a rename cannot hide a new hash.
        let twin = previous.filter(|other| other.id == entry.id);
        let twin = twin.or_else(|| old_releases.get(&entry.id).copied());
        if let Some(twin) = twin
            && let Some(content) = compare_content(twin.locked, entry.locked)
        {
            changes.push(VersionChange { content: Some(content), ..entry.change_from(Some(twin)) });
        }

        if let Some(previous) = previous {
            changes.extend((previous.id != entry.id).then(|| entry.change_from(Some(previous))));
        } else if twin.is_none() {
            let renamed = gone_packages.get(&entry.id.package).copied();
            let moved = old.get(key).filter(|other| {
                other.locked.source.is_counterpart_of(&entry.locked.source)
                    && other.id.version != entry.id.version
            });
            changes.push(entry.change_from(renamed.or(moved)));
            replaced.extend(renamed.map(|renamed| &renamed.id));
        }
    }

    for entry in gone.iter().filter(|entry| !replaced.contains(&entry.id)) {
        changes.push(VersionChange { new: None, ..entry.change_from(Some(entry)) });
    }
    changes
}

/// The entries of deleted lock files. A new lock file may be one of those under another
/// path, and a move must not hide a new hash.
#[derive(Default)]
pub(crate) struct DeletedLocks {
    providers: BTreeMap<ProviderAddr, Vec<Arc<ProviderLock>>>,
    /// By release, and then by commit or archive.
    modules: BTreeMap<ReleaseId, BTreeMap<PackageIdentity, Vec<LockedModule>>>,
}

impl DeletedLocks {
    pub(crate) fn add_providers(&mut self, locks: ProviderLocks) {
        for (addr, lock) in locks.providers {
            let known = self.providers.entry(addr).or_default();
            if !known.contains(&lock) {
                known.push(lock);
            }
        }
    }

    pub(crate) fn add_modules(&mut self, lock: ModuleLock) {
        for locked in lock.calls.into_values() {
            let twins = self.modules.entry(Entry::new(&locked).id).or_default();
            twins.entry(locked.identity.clone()).or_default().push(locked);
        }
    }

    /// The providers of a `new` file whose hashes contradict each deleted entry of their version.
    pub(crate) fn replaced_providers(&self, new: &ProviderLocks) -> Vec<VersionChange> {
        let replaced = new.providers.iter().filter_map(|(addr, lock)| {
            let twins = self.providers.get(addr)?.iter().filter(|old| old.version == lock.version);
            let content = Some(common_change(twins.map(|old| compare_hashes(old, lock)))?);

            let release = Some(DependencyRelease::from_provider(&lock.version));
            let package = DependencyAddr::Provider(addr.clone());
            Some(VersionChange { package, old: release.clone(), new: release, content })
        });
        replaced.collect()
    }

    /// The modules of a `new` file whose content contradicts each deleted entry of their release.
    pub(crate) fn replaced_modules(&self, new: &ModuleLock) -> Vec<VersionChange> {
        let replaced = new.calls.values().map(Entry::new).filter_map(|entry| {
            // Only an entry with the same commit or archive can be equal.
            let twins = self.modules.get(&entry.id)?;
            let twins = twins.get(&entry.locked.identity).or_else(|| twins.values().next())?;

            let changes = twins.iter().map(|old| compare_content(old, entry.locked));
            let content = Some(common_change(changes)?);
            let old = twins.first().map(Entry::new);
            Some(VersionChange { content, ..entry.change_from(old.as_ref()) })
        });
        replaced.collect()
    }
}

/// The first of `changes`, unless one of the comparisons has found the same packages.
fn common_change(changes: impl Iterator<Item = Option<ContentChange>>) -> Option<ContentChange> {
    let changes: Vec<_> = changes.collect::<Option<_>>()?;
    if changes.contains(&ContentChange::MoreHashes) {
        return None;
    }
    changes.into_iter().next()
}

/// What two entries for one release have in common, however their sources are spelled.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ReleaseId {
    pub(super) package: PackageKey,
    /// The version, or the `ref` of the source. `None` if the source takes whatever is current.
    pub(super) version: Option<DependencyRelease>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PackageKey {
    /// Any commit of a repository, which has many spellings.
    Repository(provender_foundation::address::Release),
    Other(DependencyAddr),
}

/// An entry of a module lock, with its source split into package and version.
pub(super) struct Entry<'l> {
    pub(super) locked: &'l LockedModule,
    /// The source without its subdirectory and query.
    pub(super) package: DependencyAddr,
    pub(super) id: ReleaseId,
}

impl<'l> Entry<'l> {
    pub(super) fn new(locked: &'l LockedModule) -> Self {
        let source = split_subdir(locked.source.as_str()).package;
        let (address, query) = split_query(&source);

        // The tool only supplies a default host, and a module lock spells out every host.
        let package = match ModuleSource::parse_versioned(&source, Tool::Terraform) {
            Ok(source) if locked.version.is_some() => DependencyAddr::from_source(&source),
            Ok(_) | Err(_) => DependencyAddr::Remote(address.to_owned()),
        };

        let version = locked.version.as_ref().map(DependencyRelease::from_module).or_else(|| {
            let mut pairs = query_pairs(query)?.into_iter();
            let (_, name) =
                pairs.find(|(key, name)| SELECTORS.contains(&key.as_str()) && !name.is_empty())?;
            Some(DependencyRelease::from_reference(&name))
        });

        let key = if address.starts_with("git::") {
            PackageKey::Repository(provender_foundation::address::Release::repository(address))
        } else {
            PackageKey::Other(package.clone())
        };
        Self { locked, package, id: ReleaseId { package: key, version } }
    }

    /// The version, or else what stands in for it: the commit, or a fixed word for an archive.
    fn release(&self) -> DependencyRelease {
        match (&self.id.version, self.locked.identity.commit()) {
            (Some(version), _) => version.clone(),
            (None, Some(commit)) => DependencyRelease::from_commit(commit),
            (None, None) => DependencyRelease::from_reference("unversioned"),
        }
    }

    pub(super) fn change_from(&self, old: Option<&Self>) -> VersionChange {
        VersionChange {
            package: self.package.clone(),
            old: old.map(Self::release),
            new: Some(self.release()),
            content: None,
        }
    }
}

/// The first field in which two entries for one release differ.
fn compare_content(old: &LockedModule, new: &LockedModule) -> Option<ContentChange> {
    let replaced =
        |field, old: String, new: String| Some(ContentChange::Replaced { field, old, new });
    let hashes =
        |old: &PackageHash, new: &PackageHash| replaced("hash", old.to_string(), new.to_string());

    if let Some((old, new)) = old.identity.commit().zip(new.identity.commit())
        && old != new
    {
        return replaced("commit", old.to_string(), new.to_string());
    }
    if old.hash != new.hash {
        let (old, new) = old.hash.differing_hashes(&new.hash);
        return hashes(old, new);
    }

    // An entry that gains an exact hash only accepts less than before.
    match (&old.exact_hash, &new.exact_hash) {
        (Some(old), Some(new)) if old != new => return hashes(old, new),
        (Some(old), None) => return replaced("hash", old.to_string(), "none".to_owned()),
        (Some(_) | None, _) => {}
    }

    if old.identity != new.identity {
        return replaced("origin", origin(&old.identity), origin(&new.identity));
    }

    // With another source, the configuration itself shows the new directory.
    if old.source == new.source && old.directory != new.directory {
        return replaced("directory", format!("/{}", old.directory), format!("/{}", new.directory));
    }
    None
}

fn origin(identity: &PackageIdentity) -> String {
    match identity {
        PackageIdentity::Commit(commit) => commit.to_string(),
        PackageIdentity::Archive(digest) => format!("sha256:{digest}"),
        PackageIdentity::Directory => "none".to_owned(),
    }
}
