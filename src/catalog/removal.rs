//! How packages leave a catalog. It keeps a *record* of their digests and tags, because it would
//! otherwise accept a replaced release when they are mirrored again (promise 3).
//!
//! A version leaves in up to two steps. A *pruned* one is no longer listed, but its files are still stored.
//! A *removed* one has lost its files, whether a command has deleted them or a server has evicted them.
//!
//! A package is packed as it was before, so the same files always come back with the same digest.

use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::address::Platform;

use crate::{
    Catalog, ChecksumsLayout, Entry, EntryContents, EntryId, EntryOrigin, MovingTags, Overwrite,
    PackageFile, ProviderRelease, Status,
};

/// Whether the files of removed packages still exist.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Removal {
    /// A server deletes the files next. If they turn up, it was interrupted.
    Evicted,
    /// The files are gone. If they turn up, another program has stored them again.
    Deleted,
}

impl Catalog {
    /// Removes the package of an entry for `platform`, or else all its packages, and records their
    /// digests. [`Self::merge`] then refuses other contents for them.
    ///
    /// An entry that has no package left is dropped, unless it is a denial.
    pub fn remove(&mut self, id: &EntryId, platform: Option<&Platform>, removal: Removal) {
        if self.has_packages(id) {
            self.record_digests(id, removal);
        }

        let Some(entry) = self.get_mut(id) else { return };
        if let (Some(platform), Some(release)) = (platform, entry.release_mut()) {
            release.remove_package(platform);
            if release.has_archives() {
                return;
            }
        }

        if entry.status.is_denied() {
            *entry = entry.to_denial();
        } else {
            self.forget(id);
        }
    }

    /// The recorded contents of an entry, accumulated over all its removals. Some of their packages may
    /// be in the mirror again.
    pub fn removed(&self, id: &EntryId) -> Option<&EntryContents> {
        self.records.get(id).map(|record| &record.contents)
    }

    /// The records of [`Removal::Evicted`], whose files are to be deleted if they exist.
    pub fn evicted_entries(&self) -> impl Iterator<Item = &Entry> {
        self.records.values().map(Arc::as_ref).filter(|record| record.status.is_listed())
    }

    /// Like [`Self::removed`], for one of [`Self::evicted_entries`].
    pub fn evicted(&self, id: &EntryId) -> Option<&EntryContents> {
        self.records
            .get(id)
            .filter(|record| record.status.is_listed())
            .map(|record| &record.contents)
    }

    /// Whether this very mirror has had the package in `file`, and has removed it. A record that a
    /// transfer has brought does not show that.
    pub fn has_removed(&self, file: &PackageFile) -> bool {
        let record = self.records.get(&file.entry);
        record.is_some_and(|record| {
            record.origin != EntryOrigin::Adopted
                && record.files(&self.id).iter().any(|removed| removed.is_same_package(file))
        })
    }

    /// The packages of an `earlier` catalog that others have replaced, or that now have another path.
    pub fn replaced_since(&self, earlier: &Self) -> Vec<PackageFile> {
        let mut replaced = Vec::new();
        for id in self.changed_since(earlier) {
            let (Some(old), Some(new)) = (earlier.get(&id), self.get(&id)) else { continue };
            if self.is_deleted(&id) {
                continue;
            }

            let kept = new.files(&self.id);
            let mut files = old.files(&self.id);
            files.retain(|file| !kept.iter().any(|other| other.is_at(&file.path)));
            if self.removed(&id) != earlier.removed(&id) || kept.is_empty() {
                files.retain(|file| !self.has_removed(file));
            }
            replaced.append(&mut files);
        }

        replaced
    }

    /// Describes how `new` contradicts the record of its version, if it does.
    pub(crate) fn conflict_with_removed(&self, new: &Entry) -> Option<String> {
        let removed = self.removed(&new.id())?;

        // A merge skips a tag that looks outdated. But `new` may be stored without a merge, so its
        // tags are compared directly.
        if let EntryContents::Repository(old) = removed
            && let EntryContents::Repository(new) = &new.contents
        {
            let mut refs = new.refs.iter();
            let tag =
                refs.find_map(|(name, object)| old.moved_tag(name, object, &new.moving_tags))?;
            return Some(format!("its tag `{tag}` has moved"));
        }

        // The two must also be valid together, as if the removed packages were still stored.
        let mut merged = removed.clone();
        let conflict = merged.add(new.contents.clone(), Overwrite::Refuse);
        conflict.or_else(|| merged.check_readable(&self.id).err().map(str::to_owned))
    }

    /// Takes the tags that have `moved` out of the record, which would otherwise hold them back.
    pub(crate) fn forget_moving_tags(&mut self, moved: &MovingTags) {
        if let Some(record) = self.records.get_mut(&EntryId::Source)
            && let EntryContents::Repository(old) = &mut Arc::make_mut(record).contents
        {
            old.refs.retain(|name, object| moved.get(name) != Some(object));
        }
    }

    fn record_digests(&mut self, id: &EntryId, removal: Removal) {
        let Some(entry) = self.get(id) else { return };

        let mut contents = self.removed(id).unwrap_or(&entry.contents).clone();
        // Each pull of a repository makes new bundles, so the earlier ones identify nothing.
        if let EntryContents::Repository(repository) = &mut contents {
            repository.bundles.clear();
        }
        contents.add(entry.contents.clone(), Overwrite::Refuse);

        if let EntryContents::Provider(release) = &mut contents
            && let Some(EntryContents::Provider(earlier)) = self.removed(id)
        {
            restore_packages(release, earlier);
        }

        let status = match removal {
            Removal::Evicted => Status::Listed,
            Removal::Deleted => Status::Pruned { at: Timestamp::now() },
        };
        self.records.insert(id.clone(), Arc::new(Entry { status, ..Entry::new(contents) }));
    }
}

impl Entry {
    /// This denied entry as if it had been denied before it was mirrored. A repository or an archive
    /// keeps its contents, which have its name.
    pub(crate) fn to_denial(&self) -> Self {
        let contents = match &self.contents {
            EntryContents::Provider(_) | EntryContents::Module(_) => {
                self.contents.without_packages()
            }
            EntryContents::Repository(_) | EntryContents::Archive(_) => self.contents.clone(),
        };

        Self { contents, origin: EntryOrigin::Added, provenance: None, ..self.clone() }
    }
}

/// Adds the packages of an `earlier` record that `release` has lost, because its newer SHA256SUMS
/// does not list them.
fn restore_packages(release: &mut ProviderRelease, earlier: &ProviderRelease) {
    for (platform, package) in &earlier.packages {
        if release.packages.contains_key(platform) {
            continue;
        }

        // A joint document stays, because the record also says which index files to delete.
        release.packages.insert(platform.clone(), package.clone());
        if release.is_separate() {
            release.checksums = ChecksumsLayout::None;
        }
    }
}
