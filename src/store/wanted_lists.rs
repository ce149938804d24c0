//! The lists of what runs of `mirror` wanted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use crate::address::ProviderAddr;
use crate::document::{JsonError, WantedList, WantedVersions, Wants};
use crate::store::{MirrorError, MirrorLock, MirrorStore};
use crate::version::Version;

/// In the mirror's root.
pub(super) const WANTED_DIR: &str = "wanted";

/// An unchanged list is dated anew at most this often.
const RENEWAL: SignedDuration = SignedDuration::from_hours(24);

/// Enough for hundreds of thousands of versions.
pub(super) const LIST_CAP: u64 = 8 << 20;
/// Each repository leaves a few in the time for which they count.
const MOST_LISTS: usize = 10_000;
/// For all lists together. Most are much smaller than 3 KiB.
const LISTS_CAP: u64 = 32 << 20;
/// For what another mirror wants, so that it leaves room for what this run wants.
const TAKEN_OVER_CAP: usize = 4 << 20;

/// For one list. Thousands of repositories may want the same.
const MOST_NAMES: usize = 100;

/// The last run that wanted a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastWanted {
    pub date: Timestamp,
    /// What needs the version, according to all lists.
    pub by: BTreeSet<Arc<str>>,
}

pub type WantedDates = BTreeMap<(ProviderAddr, Version), LastWanted>;

impl MirrorStore {
    /// Whether a recent list has exactly these versions, and names what needs them. Blocks.
    pub fn is_wanted_noted(&self, wants: &Wants) -> bool {
        let list = WantedList { date: Timestamp::now(), wants: wants.clone() };
        let is_named =
            |known: &Wants| wants.by.iter().all(|(name, it)| known.by.get(name) == Some(it));
        self.same_list(&list).is_some_and(|known| is_named(&known.wants))
    }

    /// The recent list with the same versions.
    fn same_list(&self, list: &WantedList) -> Option<WantedList> {
        let known = self.tree.read(&Path::new(WANTED_DIR).join(list.name()), LIST_CAP);
        let known = known.ok().flatten().and_then(|it| WantedList::parse(&it).ok())?;
        let is_same = known.wants.providers == list.wants.providers;
        (is_same && !is_older(&known, list.date, RENEWAL)).then_some(known)
    }

    /// Notes what a run wants. Blocks.
    pub fn note_wanted(&self, _lock: &MirrorLock, wants: Wants) -> Result<(), MirrorError> {
        let mut list = WantedList { date: Timestamp::now(), wants };
        if let Some(known) = self.same_list(&list).filter(|it| it.wants.by.len() < MOST_NAMES) {
            list.wants.absorb(known.wants);
        }
        let (path, document) = (Path::new(WANTED_DIR).join(list.name()), list.render());
        // What cannot be read again would stop every later run.
        let mut others = self.documents()?;
        others.retain(|(other, _)| *other != path);
        let size = document.len() as u64;
        if size > LIST_CAP || size + size_of(&others) > LISTS_CAP || others.len() >= MOST_LISTS {
            return Err(self.too_much_wanted());
        }
        Ok(self.tree.write(&path, document.as_bytes())?)
    }

    /// What runs wanted within the last `age` that filled this mirror, for the notes of another one. Blocks.
    pub fn wanted_for_others(&self, age: SignedDuration) -> Result<Wants, MirrorError> {
        let list = WantedList { date: Timestamp::now(), wants: self.wanted_within(age)? };
        if list.render().len() > TAKEN_OVER_CAP {
            return Err(self.too_much_wanted());
        }
        Ok(list.wants)
    }

    /// What runs wanted within the last `age`. Blocks.
    pub fn wanted_within(&self, age: SignedDuration) -> Result<Wants, MirrorError> {
        let (now, mut wanted) = (Timestamp::now(), Wants::default());
        self.each_list(|_, list| {
            if !is_outdated(&list, now, age) {
                wanted.absorb(list.wants);
            }
            Ok(())
        })?;
        Ok(wanted)
    }

    /// When a run last wanted each version, and what for. Blocks.
    pub fn last_wanted(&self) -> Result<WantedDates, MirrorError> {
        let mut wanted = WantedDates::new();
        self.each_list(|_, WantedList { date, wants: Wants { providers, by } }| {
            for key in keys(providers) {
                let last = wanted.entry(key).or_insert(LastWanted { date, by: BTreeSet::new() });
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
    pub fn forget_wanted(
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
        mut each: impl FnMut(&Path, WantedList) -> Result<(), MirrorError>,
    ) -> Result<(), MirrorError> {
        for (path, document) in self.documents()? {
            let list = WantedList::parse(&document);
            let place = || self.tree.place(&path);
            let list = list.map_err(|source| MirrorError::Document { path: place(), source })?;
            each(&path, list)?;
        }
        Ok(())
    }

    /// The documents of all lists. One file can have thousands of names, so their sum is limited.
    fn documents(&self) -> Result<Vec<(PathBuf, Vec<u8>)>, MirrorError> {
        let files = self.tree.files(Path::new(WANTED_DIR))?;
        if files.len() > MOST_LISTS {
            return Err(self.too_much_wanted());
        }
        let mut documents = Vec::new();
        for path in files {
            let document = self.tree.read(&path, LIST_CAP)?;
            documents.extend(document.map(|it| (path, it)));
            if size_of(&documents) > LISTS_CAP {
                return Err(self.too_much_wanted());
            }
        }
        Ok(documents)
    }

    fn too_much_wanted(&self) -> MirrorError {
        let path = self.tree.place(Path::new(WANTED_DIR));
        MirrorError::Document { path, source: JsonError::TooManyValues }
    }
}

fn keys(wanted: WantedVersions) -> impl Iterator<Item = (ProviderAddr, Version)> {
    wanted.into_iter().flat_map(|(addr, versions)| {
        versions.into_iter().map(move |version| (addr.clone(), version))
    })
}

fn size_of(documents: &[(PathBuf, Vec<u8>)]) -> u64 {
    documents.iter().map(|(_, document)| document.len() as u64).sum()
}

/// Whether a list no longer counts. It may be as old as its last renewal; with an `age` of zero, none
/// counts.
fn is_outdated(list: &WantedList, now: Timestamp, age: SignedDuration) -> bool {
    let renewal = if age.is_zero() { SignedDuration::ZERO } else { RENEWAL };
    is_older(list, now, age.saturating_add(renewal))
}

fn is_older(list: &WantedList, now: Timestamp, age: SignedDuration) -> bool {
    now.duration_since(list.date) > age
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_list_under_many_names_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let (store, dir) = (MirrorStore::new(root.path()), root.path().join(WANTED_DIR));
        let lock = store.try_lock().unwrap().unwrap();
        store.note_wanted(&lock, Wants::default()).unwrap();
        let list = WantedList { date: Timestamp::now(), wants: Wants::default() }.render();
        let first = dir.join("0.json");
        std::fs::write(&first, list.clone() + &" ".repeat(7_000_000)).unwrap();
        for name in 1..4 {
            std::fs::hard_link(&first, dir.join(format!("{name}.json"))).unwrap();
        }
        store.last_wanted().unwrap();
        // The largest that fits would stop the next run.
        std::fs::write(dir.join("4.json"), list + &" ".repeat(5_500_000)).unwrap();
        let addr = ProviderAddr::parse_canonical("example.com/acme/net").unwrap();
        let versions = (0..10_000).map(|minor| Version::new(1, minor, 0)).collect();
        let wants = Wants { providers: [(addr, versions)].into(), ..Wants::default() };
        store.note_wanted(&lock, wants).unwrap_err();
        store.last_wanted().unwrap();
        std::fs::hard_link(&first, dir.join("5.json")).unwrap();
        store.last_wanted().unwrap_err();
    }
}
