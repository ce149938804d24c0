//! Finds the calls whose lock entries have changed, without any I/O.
//!
//! A call keeps its identity when it is renamed, or moves to another root module, or with its own. No
//! file records that, so each new entry is paired with the likeliest one that is gone. A wrong pair
//! only costs a comparison, since every finding is a fact about the new version.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{CallKey, PackageSubdir};
use provender_foundation::hash::PackageHash;

use crate::changes::locks::{Entry, PackageKey, ReleaseId};
use crate::changes::{DependencyAddr, VersionChange};

/// The module lock of one directory in both revisions; `None` where the file does not exist.
pub(crate) struct LockStates<'l> {
    pub(crate) dir: &'l str,
    pub(crate) old: Option<&'l ModuleLock>,
    pub(crate) new: Option<&'l ModuleLock>,
}

/// What has happened to the entries of one module lock.
#[derive(Default)]
pub(crate) struct ChangedEntries {
    /// By their new keys.
    pub(crate) moved: BTreeMap<CallKey, MovedEntry>,
    /// The new entries without an earlier one.
    pub(crate) added: BTreeSet<CallKey>,
    /// The keys that the file has lost, with their packages.
    pub(crate) removed: BTreeMap<CallKey, DependencyAddr>,
}

/// A call whose lock entry has another source, version or commit than before.
pub(crate) struct MovedEntry {
    /// The old and the new release. The package is the new one.
    pub(crate) change: VersionChange,
    pub(crate) old: LockedModule,
    pub(crate) new: LockedModule,
}

/// An entry whose key only one state of its file has.
struct Unpaired<'l> {
    dir: &'l str,
    key: &'l CallKey,
    entry: Entry<'l>,
    /// Whether the file itself exists only in that state.
    is_whole_file: bool,
}

/// What an entry that is gone has in common with a new one.
#[derive(Clone, Copy)]
enum Likeness {
    /// The lock file and the package, as for a renamed call.
    File,
    /// The name of the directory, the key and the package, as for a moved root module.
    DirName,
    /// The key and the package, as for a renamed root module.
    Key,
    Package,
    /// The key, in a deleted and a new lock file.
    KeyInNewFile,
}

type Pin<'e> = (&'e ReleaseId, &'e PackageSubdir, &'e PackageHash);

type Group<'e> = (Option<&'e str>, Option<&'e CallKey>, Option<&'e PackageKey>);

/// The changed entries of each of `locks`, by its directory.
pub(crate) fn changed_entries(locks: &[LockStates<'_>]) -> BTreeMap<String, ChangedEntries> {
    let mut all = BTreeMap::<String, ChangedEntries>::new();
    let mut gone = Vec::new();
    let mut arrived = Vec::new();

    for &LockStates { dir, old, new } in locks {
        let changed = all.entry(dir.to_owned()).or_default();

        for (key, locked) in new.iter().flat_map(|lock| &lock.calls) {
            match old.and_then(|lock| lock.calls.get(key)) {
                Some(previous) if previous == locked => {}
                Some(previous) => changed.add_pair(key, &Entry::new(previous), &Entry::new(locked)),
                None => {
                    let entry = Entry::new(locked);
                    arrived.push(Unpaired { dir, key, entry, is_whole_file: old.is_none() });
                }
            }
        }
        for (key, locked) in old.iter().flat_map(|lock| &lock.calls) {
            if new.is_none_or(|lock| !lock.calls.contains_key(key)) {
                let entry = Entry::new(locked);
                changed.removed.insert(key.clone(), entry.package.clone());
                gone.push(Unpaired { dir, key, entry, is_whole_file: new.is_none() });
            }
        }
    }

    let mut gone = Vec::from_iter(&gone);
    let mut arrived = Vec::from_iter(&arrived);
    for likeness in Likeness::BEST_FIRST {
        likeness.drop_equal_pairs(&mut gone, &mut arrived);
        for (old, new) in likeness.take_pairs(&gone, &mut arrived) {
            all.entry(new.dir.to_owned()).or_default().add_pair(new.key, &old.entry, &new.entry);
        }
    }

    for new in arrived {
        all.entry(new.dir.to_owned()).or_default().added.insert(new.key.clone());
    }
    all
}

impl ChangedEntries {
    fn add_pair(&mut self, key: &CallKey, old: &Entry<'_>, new: &Entry<'_>) {
        if !is_same_module(old, new) {
            let change = new.change_from(Some(old));
            let entry = MovedEntry { change, old: old.locked.clone(), new: new.locked.clone() };
            self.moved.insert(key.clone(), entry);
        }
    }
}

/// Whether both entries pin one module, in any spelling and on any host.
fn is_same_module(old: &Entry<'_>, new: &Entry<'_>) -> bool {
    let commits = old.locked.identity.commit().zip(new.locked.identity.commit());
    let is_pinned = commits.is_some() || new.locked.version.is_some();

    old.id.version == new.id.version
        && old.locked.directory == new.locked.directory
        && commits.is_none_or(|(old, new)| old == new)
        && (old.locked.hash == new.locked.hash || (is_pinned && old.id.package == new.id.package))
}

impl Likeness {
    const BEST_FIRST: [Self; 5] =
        [Self::File, Self::DirName, Self::Key, Self::Package, Self::KeyInNewFile];

    /// A value that is equal for entries with this likeness; `None` if `call` can have none.
    fn group<'e>(self, call: &'e Unpaired<'_>) -> Option<Group<'e>> {
        let key = Some(call.key);
        let package = Some(&call.entry.id.package);

        match self {
            Self::File => Some((Some(call.dir), None, package)),
            Self::DirName => Some((call.dir.rsplit('/').next(), key, package)),
            Self::Key => Some((None, key, package)),
            Self::Package => Some((None, None, package)),
            Self::KeyInNewFile => call.is_whole_file.then_some((None, key, None)),
        }
    }

    /// Removes the calls that have only moved. Each entry that is gone accounts for one new entry, so
    /// that it cannot hide the upgrade of another call to its version.
    fn drop_equal_pairs<'e>(
        self,
        gone: &mut Vec<&'e Unpaired<'_>>,
        arrived: &mut Vec<&'e Unpaired<'_>>,
    ) {
        let mut unused = BTreeMap::<_, Vec<usize>>::new();
        for (index, old) in gone.iter().enumerate() {
            if let Some(group) = self.group(old) {
                unused.entry((group, old.pin())).or_default().push(index);
            }
        }

        let mut used = BTreeSet::new();
        arrived.retain(|new| {
            let equal =
                self.group(new).and_then(|group| unused.get_mut(&(group, new.pin()))?.pop());
            used.extend(equal);
            equal.is_none()
        });

        let kept = gone.iter().enumerate().filter(|(index, _)| !used.contains(index));
        *gone = kept.map(|(_, old)| *old).collect();
    }

    /// Pairs the entries of each group in their order. The last old one also stands for the further new
    /// ones, since a call may have been split.
    fn take_pairs<'e, 'l>(
        self,
        gone: &[&'e Unpaired<'l>],
        arrived: &mut Vec<&'e Unpaired<'l>>,
    ) -> Vec<(&'e Unpaired<'l>, &'e Unpaired<'l>)> {
        let mut groups = BTreeMap::<_, VecDeque<_>>::new();
        for &old in gone {
            if let Some(group) = self.group(old) {
                groups.entry(group).or_default().push_back(old);
            }
        }

        let mut pairs = Vec::new();
        arrived.retain(|&new| {
            let Some(group) = self.group(new).and_then(|group| groups.get_mut(&group)) else {
                return true;
            };
            let old = if group.len() > 1 { group.pop_front() } else { group.front().copied() };
            pairs.extend(old.map(|old| (old, new)));
            false
        });
        pairs
    }
}

impl Unpaired<'_> {
    fn pin(&self) -> Pin<'_> {
        let Entry { id, locked, .. } = &self.entry;
        (id, &locked.directory, &locked.hash.all)
    }
}
