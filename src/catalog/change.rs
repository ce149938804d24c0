//! The changes to an entry, apart from merging and removing packages. Each is named by what it means,
//! and does nothing for an entry to which it does not apply.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::PackageHash;
use provender_packages::module::TagStatuses;
use provender_settings::Requester;

use crate::{
    Bundle, Catalog, Entry, EntryContents, EntryId, EntryOrigin, ExternalArchive, ModuleRelease,
    Overwrite, PackageFile, ProviderPackage, ProviderRelease, Status, UpstreamChanges,
};

impl Catalog {
    /// Hides an entry from all clients. A version that the catalog lacks gets an entry without
    /// packages.
    pub fn deny(&mut self, id: &EntryId, reason: Option<String>) {
        self.apply_status(id, Status::Denied { reason });
    }

    /// Offers an entry to clients again. An entry without packages is dropped, because it exists only
    /// to say why its version is not offered.
    pub fn allow(&mut self, id: &EntryId) {
        if !self.has_packages(id) && !self.get(id).is_some_and(Entry::has_external) {
            self.forget(id);
        } else if let Some(entry) = self.get_mut(id) {
            entry.status = Status::Listed;
        }
    }

    /// Hides a listed entry that nothing needs. Its grace period begins `at` that time.
    pub fn prune(&mut self, id: &EntryId, at: Timestamp) {
        if let Some(entry) = self.get_mut(id).filter(|entry| entry.status.is_listed()) {
            entry.status = Status::Pruned { at };
        }
    }

    /// Allows, denies, holds back or prunes an entry, as the release rules have decided.
    pub fn apply_status(&mut self, id: &EntryId, status: Status) {
        match status {
            Status::Listed => self.allow(id),
            Status::Denied { .. } | Status::HeldBack { .. } => {
                if let Some(entry) = self.entry_or_new(id) {
                    entry.status = status;
                }
            }
            Status::Pruned { at } => self.prune(id, at),
        }
    }

    /// Sets or removes the reason why a version is deprecated. A version that the catalog lacks gets
    /// an entry without packages.
    pub fn deprecate(&mut self, id: &EntryId, reason: Option<String>) {
        let entry = if reason.is_some() { self.entry_or_new(id) } else { self.get_mut(id) };
        if let Some(entry) = entry {
            entry.deprecation = reason;
        }
    }

    /// Replaces the denials and deprecations of the tags of a repository.
    pub fn set_tag_statuses(&mut self, tags: TagStatuses) {
        if self.get(&EntryId::Source).is_some_and(|entry| entry.tags != tags)
            && let Some(entry) = self.get_mut(&EntryId::Source)
        {
            entry.tags = tags;
        }
    }

    /// Sets when a version was released.
    pub fn set_release_date(&mut self, id: &EntryId, date: Timestamp) {
        match self.get_mut(id).map(|entry| &mut entry.contents) {
            Some(EntryContents::Provider(release)) => release.released = Some(date),
            Some(EntryContents::Module(release)) => release.released = Some(date),
            Some(EntryContents::Repository(_) | EntryContents::Archive(_)) | None => {}
        }
    }

    /// Records that the entry `id`, if it exists, was requested on `day`. A pruned entry is listed
    /// again, and a pulled entry becomes [`EntryOrigin::Added`]. An adopted entry stays adopted,
    /// because it may still have unknown users.
    pub fn request(&mut self, id: &EntryId, day: Date, required_by: &BTreeSet<String>) {
        self.record_day(id, day, required_by);

        if self.get(id).is_some_and(|entry| entry.origin == EntryOrigin::Pulled)
            && let Some(entry) = self.get_mut(id)
        {
            entry.origin = EntryOrigin::Added;
        }
    }

    /// Records that a client of a server has used an entry, if it exists and was not pruned since.
    pub fn record_use(&mut self, id: &EntryId, time: Timestamp) {
        if self
            .get(id)
            .is_none_or(|entry| matches!(entry.status, Status::Pruned { at } if at > time))
        {
            return;
        }

        self.record_day(id, Offset::UTC.to_datetime(time).date(), &BTreeSet::new());

        if let Some(entry) = self.get_mut(id) {
            entry.used = entry.used.max(Some(time));
        }
    }

    fn record_day(&mut self, id: &EntryId, day: Date, required_by: &BTreeSet<String>) {
        let is_recorded = |entry: &Entry| {
            entry.requested >= Some(day) && entry.required_by.is_superset(required_by)
        };
        if self.get(id).is_none_or(|entry| is_recorded(entry) && !entry.status.is_pruned()) {
            return;
        }

        let Some(entry) = self.get_mut(id) else { return };
        if entry.status.is_pruned() {
            entry.status = Status::Listed;
        }

        entry.requested = entry.requested.max(Some(day));
        entry.required_by = join_requesters(&entry.required_by, required_by);
    }

    /// Takes the names of root modules and files that no longer need an entry off it.
    pub fn withdraw_requests(&mut self, id: &EntryId, names: &BTreeSet<String>) {
        if let Some(entry) = self.get_mut(id) {
            entry.required_by.retain(|name| !names.contains(name));
        }
    }

    /// Records what a server has found changed at the origin of an entry.
    pub fn record_upstream(&mut self, id: &EntryId, update: impl FnOnce(&mut UpstreamChanges)) {
        if let Some(entry) = self.get_mut(id) {
            update(&mut entry.upstream);
        }
    }

    /// Marks an entry as fetched by a pull-through server, which may then evict it.
    pub fn mark_pulled(&mut self, id: &EntryId, now: Timestamp) {
        if let Some(entry) = self.get_mut(id).filter(|entry| !entry.is_published()) {
            entry.origin = EntryOrigin::Pulled;
            entry.used.get_or_insert(now);
        }
    }

    /// Marks an entry as adopted, and lists it unless it is denied. Unknown clients may depend on the
    /// entry, even if a run has also requested it. A published entry is not changed.
    pub fn adopt(&mut self, id: &EntryId) {
        let Some(entry) = self.get_mut(id).filter(|entry| !entry.is_published()) else { return };

        entry.origin = EntryOrigin::Adopted;
        if !entry.status.is_denied() {
            entry.status = Status::Listed;
        }
    }

    /// Adds a package that another program has stored.
    ///
    /// Fails if it contradicts the catalog.
    pub fn adopt_package(
        &mut self,
        id: &PackageId,
        package: &ProviderPackage,
    ) -> Result<(), Diagnostic> {
        let entry_id = EntryId::Provider(id.version.clone());
        let is_new = self.package(id).is_none();

        let mut release = ProviderRelease::new(id.version.clone());
        release.packages.insert(id.platform.clone(), package.clone());
        self.merge(EntryContents::Provider(release), Overwrite::Refuse)?;

        if is_new {
            self.adopt(&entry_id);
        } else if let Some(release) = self.get_mut(&entry_id).and_then(Entry::release_mut)
            && let Some(stored) = release.packages.get_mut(&id.platform)
        {
            // The other program may have moved the archive.
            stored.foreign_name.clone_from(&package.foreign_name);
        }

        Ok(())
    }

    /// Shows a package that nobody has read as adopted. The catalog must not be stored afterwards.
    pub fn preview_adoption(&mut self, id: &PackageId, package: ProviderPackage) {
        let entry_id = EntryId::Provider(id.version.clone());
        if let Some(release) = self.entry_or_new(&entry_id).and_then(Entry::release_mut) {
            release.packages.insert(id.platform.clone(), package);
        }
        self.adopt(&entry_id);
    }

    /// Goes on listing an archive that another program's index names, but the mirror does not hold.
    pub fn adopt_external(&mut self, id: &PackageId, archive: &ExternalArchive) {
        let entry_id = EntryId::Provider(id.version.clone());
        if self.immutable_entry(&entry_id).is_some() {
            return;
        }

        if let Some(release) = self.entry_or_new(&entry_id).and_then(Entry::release_mut)
            && !release.packages.contains_key(&id.platform)
        {
            release.external.insert(id.platform.clone(), archive.clone());
            self.adopt(&entry_id);
        }
    }

    /// Replaces the `h1:` hash of the package in `file` by the one that was computed from it.
    pub fn correct_h1(&mut self, file: &PackageFile, h1: &PackageHash) {
        if let Some(release) = self.get_mut(&file.entry).and_then(Entry::release_mut)
            && let Some(platform) = &file.platform
            && let Some(package) = release.packages.get_mut(platform)
            && package.sha256 == file.sha256
        {
            package.h1.clone_from(h1);
            package.h1_reported = false;
        }
    }

    /// Puts one bundle in place of the `old` ones of a repository. It has all their objects, and the
    /// refs named in `dangling` never had theirs.
    pub fn repack_repository(&mut self, old: &[Bundle], new: Bundle, dangling: &[String]) {
        if let Some(Entry { contents: EntryContents::Repository(repository), .. }) =
            self.get_mut(&EntryId::Source)
        {
            repository.bundles.retain(|other| *other != new && !old.contains(other));
            repository.bundles.insert(0, new);
            repository.refs.retain(|name, _| !dangling.contains(name));
        }
    }

    /// The entry `id`, which is created without packages if necessary. `None` for a missing source,
    /// whose name only its entry has, and for a version that a catalog cannot hold.
    fn entry_or_new(&mut self, id: &EntryId) -> Option<&mut Entry> {
        if self.get(id).is_none() {
            let contents = match id.clone() {
                EntryId::Provider(version) => {
                    EntryContents::Provider(ProviderRelease::new(version))
                }
                EntryId::Module(version) => EntryContents::Module(ModuleRelease::new(version)),
                EntryId::Source => return None,
            };
            contents.check_readable(&self.id).ok()?;
            self.insert(Entry::new(contents));
        }

        self.get_mut(id)
    }
}

/// The names of both sets. Several names with one label are replaced by that label, which no run of
/// `mirror prune` takes for its own. Otherwise each CI job without a git remote would add a name.
fn join_requesters(recorded: &BTreeSet<String>, new: &BTreeSet<String>) -> BTreeSet<String> {
    let mut by_label = BTreeMap::new();
    for name in recorded.union(new) {
        let label = Requester::label(name);
        let kept = if by_label.contains_key(&label) { label.clone() } else { name.clone() };
        by_label.insert(label, kept);
    }

    by_label.into_values().collect()
}
