//! Adds a checked release to a mirror: reserve the version, store the packages, add the entry.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::publish::CheckedRelease;
use crate::publish::delete::delete_files;
use crate::publish::error::invalid;
use crate::trust::{TrustError, TrustPolicy};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, Mirror, Overwrite, PackageFile, StagedFile, today,
};

/// The outcome of publishing one release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PublishAction {
    Published,
    /// The mirror already had this version with the same content.
    Kept,
    /// The same content has replaced files that were lost or damaged.
    Restored,
    WouldPublish,
}

/// Why a release was not stored: it contradicts the mirror, or the storage has failed.
pub enum StoreError {
    /// The release contradicts the mirror. Names no storage, so a client may see it.
    Conflict(Diagnostic),
    Storage(Diagnostic),
}

impl From<Diagnostic> for StoreError {
    fn from(error: Diagnostic) -> Self {
        Self::Storage(error)
    }
}

impl CheckedRelease {
    /// Stores the release in `mirror`, and lists it. Of several writers with different content,
    /// exactly one succeeds. After an interruption, storing the same content finishes the job, so a
    /// crash does not waste the version number (promise 10).
    ///
    /// Fails with [`StoreError::Conflict`] if the release contradicts the mirror or `trust`, and
    /// with [`StoreError::Storage`] if the mirror cannot be read or written.
    pub async fn store(
        &self,
        mirror: &Mirror,
        trust: &TrustPolicy,
    ) -> Result<PublishAction, StoreError> {
        let id = self.entry.id();
        let mut snapshot = mirror.read_for_update(&self.files.id.catalog()).await?;
        let was_published = snapshot.catalog.is_published(&id);
        if snapshot.revision.is_none() {
            self.check_spelling(mirror).await?;
        }

        if !was_published
            && let Some(reason) = mirror.recorded_rules().await?.own_denial(&snapshot.catalog, &id)
        {
            let hint = "publish another version, or ask the mirror's operator to allow this one";
            return Err(StoreError::Conflict(invalid(format!("it is {reason}")).hint(hint)));
        }

        mirror.adopt(&mut snapshot).await?;

        // Copy the archives before reserving the version, so that a full disk leaves no reservation
        // behind.
        let planned = self.added_to(&snapshot.catalog, trust).map_err(StoreError::Conflict)?;
        let entry = planned.get(&id).unwrap_or(&self.entry);
        let staged = self.stage_missing(mirror, &snapshot.catalog, &planned, entry).await?;
        let action = match (was_published, staged.is_empty()) {
            (false, _) => PublishAction::Published,
            (true, true) => PublishAction::Kept,
            (true, false) => PublishAction::Restored,
        };

        let reserve = |catalog: &mut Catalog| {
            // This is only a check. The key is pinned later, together with the packages.
            self.added_to(catalog, trust)?;
            catalog.reserve(&self.entry);
            Ok(())
        };
        update(mirror, &mut snapshot, &reserve).await?;

        for (file, staged) in staged {
            mirror.put(&file, staged.content, Overwrite::Replace).await?;
        }

        let add = |catalog: &mut Catalog| {
            *catalog = self.added_to(catalog, trust)?;
            Ok(())
        };
        let added = update(mirror, &mut snapshot, &add).await;
        if snapshot.catalog.is_deleted(&id) {
            delete_files(mirror, &snapshot.catalog.id, &self.entry).await?;
        }

        Box::pin(mirror.remove_leftovers()).await;
        added.map(|()| action)
    }

    /// A copy of `catalog` with this release, and with its key pinned.
    fn added_to(&self, catalog: &Catalog, trust: &TrustPolicy) -> Result<Catalog, Diagnostic> {
        let mut changed = catalog.clone();
        changed.add_published(&self.entry, self.key.as_slice())?;
        changed.request(&self.entry.id(), today(), &BTreeSet::new());

        if let Some(key) = &self.key
            && let CatalogId::Provider(addr) = &catalog.id
        {
            trust
                .for_adding_to(catalog)
                .check_signer(addr, Some(key.signer()))
                .map_err(untrusted)?;
        }

        Ok(changed)
    }

    /// Fails if the mirror has an address that differs only in case. Published modules are looked
    /// up case-insensitively, so the two would be ambiguous.
    async fn check_spelling(&self, mirror: &Mirror) -> Result<(), StoreError> {
        let Some(known) = mirror.other_spellings(&self.files.id.catalog()).await?.pop() else {
            return Ok(());
        };

        let known = Catalog::new(known).name();
        let error = invalid(format!("the address differs from `{known}` only in case"));
        Err(StoreError::Conflict(error.hint("use that spelling")))
    }

    /// Copies the archives of the planned `entry` that the mirror lacks, or has with other bytes.
    async fn stage_missing(
        &self,
        mirror: &Mirror,
        stored: &Catalog,
        planned: &Catalog,
        entry: &Entry,
    ) -> Result<Vec<(PackageFile, StagedFile)>, StoreError> {
        let files = self.entry.contents().files(&stored.id, entry.status());

        let mut missing = Vec::new();
        for (file, path) in files.into_iter().zip(&self.files.archives) {
            let file = planned.stored_file(&file);
            if let Some(found) = mirror.locate(&file).await? {
                if mirror.digest(&found).await? == file.sha256 {
                    continue;
                }

                // Do not overwrite a file that the catalog does not record as published. The
                // catalog may have been lost, and the file may be the only copy.
                if stored.immutable_entry(&file.entry).is_none() {
                    let error = invalid("the mirror has this version with other content");
                    return Err(StoreError::Conflict(error.hint("publish a new version")));
                }
            }

            let staged =
                StagedFile::copy(mirror, &stored.id, path).await.map_err(Diagnostic::from)?;
            if staged.sha256 != file.sha256 {
                return Err(ErrorKind::Local
                    .error("an archive has changed since its check")
                    .into());
            }
            missing.push((file, staged));
        }

        Ok(missing)
    }
}

/// Like [`Mirror::update`], but distinguishes the errors of `change` from storage errors.
async fn update(
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
    change: &(dyn Fn(&mut Catalog) -> Result<(), Diagnostic> + Sync),
) -> Result<(), StoreError> {
    let updated = mirror.update(snapshot, |catalog| Ok(change(catalog))).await?;
    updated.map_err(StoreError::Conflict)
}

/// Converts a trust error, with a hint on how the operator changes keys. An upload cannot add a
/// second key, or a stolen token would suffice to sign releases (promise 3).
fn untrusted(error: TrustError) -> Diagnostic {
    if !matches!(error, TrustError::NewKey { .. }) {
        return error.into();
    }

    invalid(error.to_string()).hint(
        "to change keys, the operator publishes this version with `--mirror MIRROR --accept-new-keys`",
    )
}
