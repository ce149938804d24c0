//! Adds checked releases to a mirror: reserve the versions, store the packages, add the entries.

use std::collections::BTreeSet;
use std::{mem, slice};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::boxed;
use provender_settings::BlockReason;

use crate::policy::Subject;
use crate::publish::CheckedRelease;
use crate::publish::delete::delete_files;
use crate::publish::id::invalid;
use crate::trust::{TrustError, TrustPolicy};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, Mirror, Overwrite, PackageFile, StagedFile, today,
};

/// The outcome of publishing one release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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

/// A release whose missing archives are copied to the mirror's staging location.
struct StagedRelease<'r> {
    release: &'r CheckedRelease,
    files: Vec<(PackageFile, StagedFile)>,
    action: PublishAction,
}

/// The releases of one batch, each with the conflict that has ruled it out, if any.
type Batch<'r> = Vec<Result<StagedRelease<'r>, Diagnostic>>;

/// Like [`CheckedRelease::store`], for several versions of one address, with two writes of their
/// catalog. Returns the action or the conflict of each release.
///
/// Fails if the mirror cannot be read or written.
#[boxed]
pub(super) async fn store_all(
    releases: &[CheckedRelease],
    mirror: &Mirror,
    trust: &TrustPolicy,
) -> Result<Vec<Result<PublishAction, Diagnostic>>, Diagnostic> {
    let Some(first) = releases.first() else { return Ok(Vec::new()) };

    let mut snapshot = mirror.read_for_update(&first.files.id.catalog()).await?;
    if snapshot.revision.is_none()
        && let Some(conflict) = spelling_conflict(mirror, &snapshot.catalog.id).await?
    {
        return Ok(vec![Err(conflict); releases.len()]);
    }
    mirror.adopt(&mut snapshot).await?;

    // Copy the archives before reserving the versions, so that a full disk leaves no reservation
    // behind.
    let mut batch = stage_all(releases, mirror, &snapshot.catalog, trust).await?;

    let reserve = |release: &CheckedRelease, catalog: &mut Catalog| {
        // This is only a check. The key is pinned later, together with the packages.
        release.added_to(catalog, trust)?;
        catalog.reserve(&release.entry);
        Ok(())
    };
    update(mirror, &mut snapshot, &mut batch, &reserve).await?;

    let mut reserved = Vec::new();
    for staged in batch.iter_mut().flatten() {
        for (file, copy) in mem::take(&mut staged.files) {
            mirror.put(&file, copy.content, Overwrite::Replace).await?;
        }
        reserved.push(&staged.release.entry);
    }

    let add = |release: &CheckedRelease, catalog: &mut Catalog| {
        *catalog = release.added_to(catalog, trust)?;
        Ok(())
    };
    let added = update(mirror, &mut snapshot, &mut batch, &add).await;
    for entry in reserved {
        if snapshot.catalog.is_deleted(&entry.id()) {
            delete_files(mirror, &snapshot.catalog.id, entry).await?;
        }
    }

    Box::pin(mirror.remove_leftovers()).await;
    added?;
    Ok(batch.into_iter().map(|staged| staged.map(|staged| staged.action)).collect())
}

/// Stages each release that contradicts neither the `stored` catalog nor a release before it.
async fn stage_all<'r>(
    releases: &'r [CheckedRelease],
    mirror: &Mirror,
    stored: &Catalog,
    trust: &TrustPolicy,
) -> Result<Batch<'r>, Diagnostic> {
    let rules = mirror.recorded_rules().await?;
    let mut planned = stored.clone();

    let mut batch = Vec::new();
    for release in releases {
        let id = release.entry.id();
        if !stored.is_published(&id)
            && let Some(rule) = rules.own_denial(&Subject::entry(stored, &id))
        {
            let reason = BlockReason::in_mirror(rule.reason.as_ref());
            let hint = "publish another version, or ask the mirror's operator to allow this one";
            batch.push(Err(invalid(format!("it is {reason}")).hint(hint)));
            continue;
        }

        match release.stage(mirror, stored, &mut planned, trust).await {
            Ok(staged) => batch.push(Ok(staged)),
            Err(StoreError::Conflict(conflict)) => batch.push(Err(conflict)),
            Err(StoreError::Storage(error)) => return Err(error),
        }
    }

    Ok(batch)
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
        let mut results = store_all(slice::from_ref(self), mirror, trust).await?;
        results.remove(0).map_err(StoreError::Conflict)
    }

    /// Copies the archives that the mirror lacks, and adds the release to `planned`.
    async fn stage(
        &self,
        mirror: &Mirror,
        stored: &Catalog,
        planned: &mut Catalog,
        trust: &TrustPolicy,
    ) -> Result<StagedRelease<'_>, StoreError> {
        let id = self.entry.id();
        let changed = self.added_to(planned, trust).map_err(StoreError::Conflict)?;
        let entry = changed.get(&id).unwrap_or(&self.entry);
        let files = self.stage_missing(mirror, stored, &changed, entry).await?;
        *planned = changed;

        let action = match (stored.is_published(&id), files.is_empty()) {
            (false, _) => PublishAction::Published,
            (true, true) => PublishAction::Kept,
            (true, false) => PublishAction::Restored,
        };
        Ok(StagedRelease { release: self, files, action })
    }

    /// A copy of `catalog` with this release, and with its key pinned.
    fn added_to(&self, catalog: &Catalog, trust: &TrustPolicy) -> Result<Catalog, Diagnostic> {
        let mut changed = catalog.clone();
        changed.add_published(&self.entry, self.key.as_slice())?;
        changed.request(&self.entry.id(), today(), &BTreeSet::new());

        if let Some(key) = &self.key
            && let CatalogId::Provider(addr) = &catalog.id
        {
            let trust = trust.for_adding_to(catalog);
            trust.check_signer(addr, Some(key.signer())).map_err(untrusted)?;
        }

        Ok(changed)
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
                let error = ErrorKind::Local.error("an archive has changed since its check");
                return Err(StoreError::Storage(error));
            }
            missing.push((file, staged));
        }

        Ok(missing)
    }
}

/// The error for a mirror with an address that differs from `id` only in case. Published modules are
/// looked up case-insensitively, so the two would be ambiguous.
async fn spelling_conflict(
    mirror: &Mirror,
    id: &CatalogId,
) -> Result<Option<Diagnostic>, Diagnostic> {
    let Some(known) = mirror.other_spellings(id).await?.pop() else { return Ok(None) };

    let known = known.name();
    let error = invalid(format!("the address differs from `{known}` only in case"));
    Ok(Some(error.hint("use that spelling")))
}

/// Applies `change` for each remaining release of `batch`, in one [`Mirror::update`]. A release for
/// which it fails is ruled out.
async fn update(
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
    batch: &mut Batch<'_>,
    change: &(impl Fn(&CheckedRelease, &mut Catalog) -> Result<(), Diagnostic> + Sync),
) -> Result<(), Diagnostic> {
    if batch.iter().all(Result::is_err) {
        return Ok(());
    }

    let change_all = |catalog: &mut Catalog| {
        let mut conflicts = Vec::new();
        for (index, staged) in batch.iter().enumerate() {
            if let Ok(staged) = staged
                && let Err(conflict) = change(staged.release, catalog)
            {
                conflicts.push((index, conflict));
            }
        }
        Ok(conflicts)
    };

    for (index, conflict) in mirror.update(snapshot, change_all).await? {
        batch[index] = Err(conflict);
    }
    Ok(())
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
