//! The rule that a published version never changes, since clients would otherwise get other code
//! under the same version (promise 9).
//!
//! Not every store can create a large file conditionally. So a publisher first reserves its version
//! in the catalog, then stores the packages, and then adds the entry. Clients see no reservation.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};

use crate::twins::are_twins;
use crate::{
    Catalog, Entry, EntryContents, EntryId, EntryOrigin, Overwrite, Provenance, ProviderRelease,
    ReservationState, UpstreamChanges, VerifiedKey, VersionReservation,
};

impl Catalog {
    /// Whether any version was ever published.
    pub fn has_own_releases(&self) -> bool {
        self.immutable_entries().next().is_some()
    }

    /// Whether the entry `id` exists and came from `publish`.
    pub fn is_published(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(Entry::is_published)
    }

    pub fn is_deleted(&self, id: &EntryId) -> bool {
        self.reserved.get(id).is_some_and(|reserved| reserved.state == ReservationState::Deleted)
    }

    pub fn reserved_entries(&self, state: ReservationState) -> impl Iterator<Item = &Entry> {
        let matching = self.reserved.values().filter(move |reserved| reserved.state == state);
        matching.map(|reserved| &reserved.entry)
    }

    pub fn reservations(&self) -> impl Iterator<Item = &VersionReservation> {
        self.reserved.values()
    }

    /// Keeps the reservations that `select` accepts. It may change their state.
    pub fn retain_reservations(&mut self, mut select: impl FnMut(&mut VersionReservation) -> bool) {
        self.reserved.retain(|_, reservation| select(reservation));
    }

    /// The contents of a version that is published, pending or deleted.
    pub fn immutable_entry(&self, id: &EntryId) -> Option<&Entry> {
        let published = self.get(id).filter(|entry| entry.is_published());
        published.or_else(|| self.reserved.get(id).map(|reserved| &reserved.entry))
    }

    fn immutable_entries(&self) -> impl Iterator<Item = &Entry> {
        let reserved = self.reserved.values().map(|reserved| &reserved.entry);
        self.entries().filter(|entry| entry.is_published()).chain(reserved)
    }

    /// Reserves the version of `entry`, so that it cannot be published with other content. The
    /// caller must have checked that [`Self::add_published`] accepts `entry`.
    pub fn reserve(&mut self, entry: &Entry) {
        if self.immutable_entry(&entry.id()).is_none() {
            let state = ReservationState::Pending;
            self.reserved
                .insert(entry.id(), VersionReservation { state, entry: entry.to_record() });
        }
    }

    /// Reserves a version number that another mirror has reserved. Returns whether the catalog has
    /// changed.
    ///
    /// A version that has packages here is never marked as deleted, since that would delete them.
    pub fn add_reservation(&mut self, reservation: &VersionReservation) -> bool {
        let VersionReservation { state, entry } = reservation;
        let id = entry.id();

        let state = if self.has_packages(&id) { ReservationState::Pending } else { *state };
        let is_new = match state {
            ReservationState::Pending => self.immutable_entry(&id).is_none(),
            ReservationState::Deleted => !self.is_deleted(&id) && !self.is_published(&id),
        };

        if is_new {
            self.reserved.insert(id, VersionReservation { state, entry: entry.to_record() });
        }
        is_new
    }

    /// Adds `entry`, which comes from [`Entry::published`], and pins the key that has signed a
    /// provider. Fails, and changes nothing, if its version has other content or a twin.
    pub fn add_published(
        &mut self,
        entry: &Entry,
        signers: &[VerifiedKey],
    ) -> Result<(), Diagnostic> {
        // The merge repeats this check, but its errors lose their hints below.
        self.unchanged_contents(entry)?;

        // Replace the hint of `merge`, because `--replace` does not apply to published versions.
        self.merge_signed(entry.clone(), signers, Overwrite::Refuse).map_err(|error| {
            ErrorKind::Verification.error(error.to_string()).hint("publish a new version")
        })
    }

    /// Marks an entry as published, and removes its reservation. An existing provenance is not
    /// overwritten. Only the merge calls this, after [`Self::unchanged_contents`].
    pub(crate) fn mark_published(&mut self, id: &EntryId, provenance: Option<Box<Provenance>>) {
        let Some(entry) = self.get_mut(id) else { return };

        if entry.provenance.is_none() {
            entry.provenance = provenance;
        }
        entry.origin = EntryOrigin::Published;
        entry.upstream = UpstreamChanges::default();
        self.reserved.remove(id);
    }

    /// Removes a published or pending version. Its reservation keeps the digests for ever, and a
    /// denial stays.
    pub fn delete_published(&mut self, id: &EntryId) {
        let Some(published) = self.immutable_entry(id) else { return };
        let entry = published.to_record();

        self.reserved
            .insert(id.clone(), VersionReservation { state: ReservationState::Deleted, entry });
        match self.get(id).filter(|entry| entry.status.is_denied()) {
            Some(denied) => self.insert(denied.to_denial()),
            None => self.forget(id),
        }
    }

    /// Checks `new` against the published version with its number, and returns the contents to
    /// merge in its place. `None` if that version was never published.
    ///
    /// Fails with kind `Verification` if `new` would change what clients get for a published
    /// version, also as its twin.
    pub(crate) fn unchanged_contents(
        &self,
        new: &Entry,
    ) -> Result<Option<EntryContents>, Diagnostic> {
        let id = new.id();
        let refuse = |problem: &str| self.immutable_error(new, problem);

        if self.is_deleted(&id) {
            return Err(refuse("was deleted, and its number cannot be used again"));
        }
        self.check_twins(new)?;

        let Some(published) = self.immutable_entry(&id) else { return Ok(None) };
        let contents = same_contents(&published.contents, &new.contents);
        if self.is_published(&id) {
            return contents
                .map(Some)
                .ok_or_else(|| refuse("is already published with other content"));
        }

        // A reservation from another mirror is unverified, so only its digests count.
        match contents {
            Some(_) => Ok(Some(new.contents.clone())),
            None => Err(refuse("is reserved by an unfinished upload of other content")),
        }
    }

    /// Fails if a published version would have a twin with files after merging `new`, whichever of
    /// the two `new` is. Clients would get the twin's files once the published version is denied.
    ///
    /// Not even `--replace` allows that. `twins` has the rule for versions that are merely mirrored.
    fn check_twins(&self, new: &Entry) -> Result<(), Diagnostic> {
        let id = new.id();
        let is_twin = |other: &&Entry| are_twins(&other.id(), &id);

        // A version that has no packages here yet must not arrive beside a published, pending or
        // deleted twin (promise 9).
        if !self.has_packages(&id)
            && let Some(published) = self.immutable_entries().find(is_twin)
        {
            let version = published.id().version().unwrap_or_default();
            let problem = format!("would be taken for the published version {version}");
            return Err(self.immutable_error(new, &problem));
        }

        // In the opposite order, the twin is there first. A reservation counts, because the merge
        // turns it into a published version. A twin without files gives clients nothing.
        let becomes_published =
            !self.is_published(&id) && (new.is_published() || self.reserved.contains_key(&id));
        if becomes_published
            && let Some(twin) =
                self.entries().filter(is_twin).find(|twin| self.has_packages(&twin.id()))
        {
            return Err(self.twin_error(new, twin));
        }

        Ok(())
    }

    /// Whether the entry `id` exists, and names at least one file.
    pub fn has_packages(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| !entry.files(&self.id).is_empty())
    }

    fn immutable_error(&self, new: &Entry, problem: &str) -> Diagnostic {
        ErrorKind::Verification
            .error(format!("{} {problem}", self.entry_name(new)))
            .hint("a published version never changes; publish a new version")
    }

    /// The error for a version that cannot become published, because the mirror has its `twin`.
    fn twin_error(&self, new: &Entry, twin: &Entry) -> Diagnostic {
        let version = twin.id().version().unwrap_or_default();
        let release = format!("{}@{version}", self.name());
        let delete = shell::literal("provender mirror delete")
            .value(&release)
            .literal("--config FILE --mirror MIRROR");

        ErrorKind::Verification
            .error(format!(
                "the mirror has version {version}, which would be taken for the published {}",
                self.entry_name(new)
            ))
            .hint("publish a new version")
            .hint(format!(
                "or remove the other one: write `deny \"{release}\" {{}}` to a temporary file, and run {delete}"
            ))
    }
}

/// Returns the contents to store if `new` has the same packages as `published`, and otherwise
/// `None`. The published checksums and signature are kept.
fn same_contents(published: &EntryContents, new: &EntryContents) -> Option<EntryContents> {
    match (published, new) {
        (EntryContents::Provider(old), EntryContents::Provider(new)) => {
            same_release(old, new).map(EntryContents::Provider)
        }
        (EntryContents::Module(old), EntryContents::Module(new)) => {
            let (old, new) = old.package.as_ref().zip(new.package.as_ref())?;
            (old.sha256 == new.sha256 && old.subdir == new.subdir).then(|| published.clone())
        }
        _ => None,
    }
}

/// Like [`same_contents`]. A partial copy may gain platforms from the same SHA256SUMS document.
fn same_release(old: &ProviderRelease, new: &ProviderRelease) -> Option<ProviderRelease> {
    let joint = new.checksums_for(None);
    if let Some(checksums) = joint
        && old.checksums_for(None)?.document != checksums.document
    {
        return None;
    }

    let mut packages = new.packages.clone();
    for (platform, package) in &mut packages {
        match old.packages.get(platform) {
            Some(stored) if stored.sha256 == package.sha256 => package.clone_from(stored),
            None if joint.is_some() => {}
            Some(_) | None => return None,
        }
    }

    let mut release = old.clone();
    for platform in old.packages.keys().filter(|platform| !packages.contains_key(platform)) {
        release.remove_package(platform);
    }
    Some(ProviderRelease { packages, ..release })
}
