//! The lists of what runs of `mirror` wanted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use crate::address::ProviderAddr;
use crate::json::JsonError;
use crate::mirror::format::{Retention, RetentionList};
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::mirror_store::{MirrorLock, MirrorStore};
use crate::provider::RetainedVersions;
use crate::version::Version;

/// In the mirror's root.
pub(crate) const RETENTION_DIR: &str = "wanted";

/// An unchanged list is dated anew at most this often.
const RENEWAL: SignedDuration = SignedDuration::from_hours(24);

/// Enough for hundreds of thousands of versions.
pub(crate) const MAX_LIST_BYTES: u64 = 8 << 20;
/// Each repository leaves a few in the time for which they count.
const MAX_LISTS: usize = 10_000;
/// For all lists together. Most are much smaller than 3 KiB.
const LISTS_CAP: u64 = 32 << 20;
/// For what another mirror wants, so that it leaves room for what this run wants.
const TAKEN_OVER_CAP: usize = 4 << 20;

/// For one list. Thousands of repositories may want the same.
const MAX_NAMES: usize = 100;

/// The last run that wanted a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastRequest {
    pub date: Timestamp,
    /// What needs the version, according to all lists.
    pub by: BTreeSet<Arc<str>>,
}

pub(crate) type LastRequests = BTreeMap<(ProviderAddr, Version), LastRequest>;

impl MirrorStore {
    /// Whether a recent list has exactly these versions, and names what needs them. Blocks.
    pub fn is_retention_recorded(&self, wants: &Retention) -> bool {
        let list = RetentionList { date: Timestamp::now(), wants: wants.clone() };
        let is_named =
            |known: &Retention| wants.by.iter().all(|(name, it)| known.by.get(name) == Some(it));
        self.same_list(&list).is_some_and(|known| is_named(&known.wants))
    }

    /// The recent list with the same versions.
    fn same_list(&self, list: &RetentionList) -> Option<RetentionList> {
        let known = self.tree.read(&Path::new(RETENTION_DIR).join(list.name()), MAX_LIST_BYTES);
        let known = known.ok().flatten().and_then(|it| RetentionList::parse(&it).ok())?;
        let is_same = known.wants.providers == list.wants.providers;
        (is_same && !is_older(&known, list.date, RENEWAL)).then_some(known)
    }

    /// Notes what a run wants. Blocks.
    pub fn record_retention(
        &self,
        _lock: &MirrorLock,
        wants: Retention,
    ) -> Result<(), MirrorError> {
        let mut list = RetentionList { date: Timestamp::now(), wants };
        if let Some(known) = self.same_list(&list).filter(|it| it.wants.by.len() < MAX_NAMES) {
            list.wants.merge(known.wants);
        }
        let (path, document) = (Path::new(RETENTION_DIR).join(list.name()), list.render());
        // What cannot be read again would stop every later run.
        let mut others = self.documents()?;
        others.retain(|(other, _)| *other != path);
        let size = document.len() as u64;
        if size > MAX_LIST_BYTES || size + size_of(&others) > LISTS_CAP || others.len() >= MAX_LISTS
        {
            return Err(self.retention_limit_error());
        }
        Ok(self.tree.write(&path, document.as_bytes())?)
    }

    /// What runs wanted within the last `age` that filled this mirror, for the notes of another one. Blocks.
    pub fn retention_for_export(&self, age: SignedDuration) -> Result<Retention, MirrorError> {
        let list = RetentionList { date: Timestamp::now(), wants: self.retention_within(age)? };
        if list.render().len() > TAKEN_OVER_CAP {
            return Err(self.retention_limit_error());
        }
        Ok(list.wants)
    }

    /// What runs wanted within the last `age`. Blocks.
    pub fn retention_within(&self, age: SignedDuration) -> Result<Retention, MirrorError> {
        let (now, mut wanted) = (Timestamp::now(), Retention::default());
        self.each_list(|_, list| {
            if !is_outdated(&list, now, age) {
                wanted.merge(list.wants);
            }
            Ok(())
        })?;
        Ok(wanted)
    }

    /// When a run last wanted each version, and what for. Blocks.
    pub fn last_requests(&self) -> Result<LastRequests, MirrorError> {
        let mut wanted = LastRequests::new();
        self.each_list(|_, RetentionList { date, wants: Retention { providers, by } }| {
            for key in keys(providers) {
                let last = wanted.entry(key).or_insert(LastRequest { date, by: BTreeSet::new() });
                last.date = last.date.max(date);
            }
            for (name, versions) in by {
                // Thousands of versions can have the same.
                let name: Arc<str> = name.into();
                for key in keys(versions) {
                    if let Some(last) = wanted.get_mut(&key) {
                        last.by.insert(Arc::clone(&name));
                    }
                }
            }
            Ok(())
        })?;
        Ok(wanted)
    }

    /// Deletes the lists that no longer count after `age`. Blocks.
    pub fn delete_expired_retention_lists(
        &self,
        _lock: &MirrorLock,
        age: SignedDuration,
    ) -> Result<(), MirrorError> {
        let now = Timestamp::now();
        self.each_list(|path, list| {
            if is_outdated(&list, now, age) { Ok(self.tree.remove(path)?) } else { Ok(()) }
        })
    }

    /// Parses one list after the other, since there may be thousands.
    fn each_list(
        &self,
        mut each: impl FnMut(&Path, RetentionList) -> Result<(), MirrorError>,
    ) -> Result<(), MirrorError> {
        for (path, document) in self.documents()? {
            let list = RetentionList::parse(&document);
            let display_path = || self.tree.display_path(&path);
            let list =
                list.map_err(|source| MirrorError::Document { path: display_path(), source })?;
            each(&path, list)?;
        }
        Ok(())
    }

    /// The documents of all lists. One file can have thousands of names, so their sum is limited.
    fn documents(&self) -> Result<Vec<(PathBuf, Vec<u8>)>, MirrorError> {
        let files = self.tree.files(Path::new(RETENTION_DIR))?;
        if files.len() > MAX_LISTS {
            return Err(self.retention_limit_error());
        }
        let mut documents = Vec::new();
        for path in files {
            let document = self.tree.read(&path, MAX_LIST_BYTES)?;
            documents.extend(document.map(|it| (path, it)));
            if size_of(&documents) > LISTS_CAP {
                return Err(self.retention_limit_error());
            }
        }
        Ok(documents)
    }

    fn retention_limit_error(&self) -> MirrorError {
        let path = self.tree.display_path(Path::new(RETENTION_DIR));
        MirrorError::Document { path, source: JsonError::TooManyValues }
    }
}

fn keys(wanted: RetainedVersions) -> impl Iterator<Item = (ProviderAddr, Version)> {
    wanted.into_iter().flat_map(|(addr, versions)| {
        versions.into_iter().map(move |version| (addr.clone(), version))
    })
}

fn size_of(documents: &[(PathBuf, Vec<u8>)]) -> u64 {
    documents.iter().map(|(_, document)| document.len() as u64).sum()
}

/// Whether a list no longer counts. It may be as old as its last renewal; with an `age` of zero, none
/// counts.
fn is_outdated(list: &RetentionList, now: Timestamp, age: SignedDuration) -> bool {
    let renewal = if age.is_zero() { SignedDuration::ZERO } else { RENEWAL };
    is_older(list, now, age.saturating_add(renewal))
}

fn is_older(list: &RetentionList, now: Timestamp, age: SignedDuration) -> bool {
    now.duration_since(list.date) > age
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_list_under_many_names_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let (store, dir) = (MirrorStore::new(root.path()), root.path().join(RETENTION_DIR));
        let lock = store.try_lock().unwrap().unwrap();
        store.record_retention(&lock, Retention::default()).unwrap();
        let list = RetentionList { date: Timestamp::now(), wants: Retention::default() }.render();
        let first = dir.join("0.json");
        std::fs::write(&first, list.clone() + &" ".repeat(7_000_000)).unwrap();
        for name in 1..4 {
            std::fs::hard_link(&first, dir.join(format!("{name}.json"))).unwrap();
        }
        store.last_requests().unwrap();
        // The largest that fits would stop the next run.
        std::fs::write(dir.join("4.json"), list + &" ".repeat(5_500_000)).unwrap();
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let versions = (0..10_000).map(|minor| Version::new(1, minor, 0)).collect();
        let wants = Retention { providers: [(addr, versions)].into(), ..Retention::default() };
        store.record_retention(&lock, wants).unwrap_err();
        store.last_requests().unwrap();
        std::fs::hard_link(&first, dir.join("5.json")).unwrap();
        store.last_requests().unwrap_err();
    }
}
