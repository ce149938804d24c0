//! The records of entries that a server has evicted to stay within its size limit. A catalog keeps
//! their digests and tags, because it would otherwise accept a replaced release on the next pull
//! (promise 3).

use std::sync::Arc;

use crate::Overwrite;
use crate::catalog::{
    Catalog, Entry, EntryContents, EntryId, ModuleRelease, ProviderPackage, ProviderRelease,
};

impl Catalog {
    /// The evicted entries. Some of their packages may be in the mirror again.
    pub(crate) fn evicted_entries(&self) -> impl Iterator<Item = &Entry> {
        self.evicted.values().map(Arc::as_ref)
    }

    /// The contents of an evicted entry, accumulated over all its evictions.
    pub fn evicted(&self, id: &EntryId) -> Option<&EntryContents> {
        self.evicted.get(id).map(|entry| &entry.contents)
    }

    /// Makes [`Self::merge`] refuse other contents for an entry, even after it is removed.
    pub(crate) fn keep_digests(&mut self, id: &EntryId) {
        let Some(entry) = self.get(id) else { return };

        let mut contents = self.evicted(id).unwrap_or(&entry.contents).clone();
        // Each pull of a repository makes new bundles, so the earlier ones identify nothing.
        if let EntryContents::Repository(repository) = &mut contents {
            repository.bundles.clear();
        }
        contents.add(entry.contents.clone(), Overwrite::Refuse);

        if let EntryContents::Provider(release) = &mut contents
            && let Some(EntryContents::Provider(earlier)) = self.evicted(id)
        {
            restore_packages(release, earlier);
        }

        let record = Entry { contents, ..entry.to_record() };
        self.evicted.insert(id.clone(), Arc::new(record));
    }

    /// Lets [`Self::merge`] accept other bytes for an evicted module, if `new` was packed from the
    /// same commit or archive. A later version of this program may pack them differently.
    ///
    /// The caller must have downloaded `new` from its registry. Another mirror merely states the
    /// commit or archive, and could state the recorded one for any files.
    pub(crate) fn allow_repacking(&mut self, new: &EntryContents) {
        let EntryContents::Module(ModuleRelease { version, package: Some(new), .. }) = new else {
            return;
        };

        let id = EntryId::Module(version.normalized());
        if let Some(EntryContents::Module(evicted)) = self.evicted(&id)
            && let Some(old) = &evicted.package
            && old.identity() == new.identity()
            && old.subdir == new.subdir
        {
            self.evicted.remove(&id);
        }
    }

    /// Drops all evicted entries, for an export.
    pub(crate) fn forget_evicted(&mut self) {
        self.evicted.clear();
    }

    /// A copy of this catalog that is reduced to the entry `id`, and has no keys.
    pub(crate) fn only(&self, id: &EntryId) -> Self {
        let pair = |entry: &Arc<Entry>| (id.clone(), Arc::clone(entry));

        let mut catalog = Self::new(self.id.clone());
        catalog.entries.extend(self.entries.get(id).map(pair));
        catalog.evicted.extend(self.evicted.get(id).map(pair));
        catalog.reserved.extend(self.reserved.get(id).map(|found| (id.clone(), found.clone())));
        catalog
    }

    /// Describes how `new` contradicts the evicted entry of its version, if it does.
    pub(super) fn conflict_with_evicted(&self, new: &Entry) -> Option<String> {
        let evicted = self.evicted(&new.id())?;

        // A merge skips a tag that looks outdated. But `new` may be stored without a merge, so its
        // tags are compared directly.
        if let EntryContents::Repository(old) = evicted
            && let EntryContents::Repository(new) = &new.contents
        {
            return old.displacing_tag(new).map(|tag| format!("its tag `{tag}` has moved"));
        }

        // The two must also be valid together, as if the evicted packages were still stored.
        let mut merged = evicted.clone();
        let conflict = merged.add(new.contents.clone(), Overwrite::Refuse);
        conflict.or_else(|| merged.validate(&self.id).err().map(str::to_owned))
    }
}

/// Adds the packages of an `earlier` record that `release` has lost, because its newer SHA256SUMS
/// does not list them.
fn restore_packages(release: &mut ProviderRelease, earlier: &ProviderRelease) {
    for (platform, package) in &earlier.packages {
        let restored = || ProviderPackage { checksums: None, ..package.clone() };
        release.packages.entry(platform.clone()).or_insert_with(restored);
    }

    // The documents stay if they can, because the record also says which index files to delete. But
    // a catalog with an invalid record could not be read again.
    if release.validate_documents().is_err() {
        release.remove_checksums();
    }
}
