//! `verify --fix` for a mirror: fetches packages from their origins again, and applies the plan.
//!
//! A repair loses nothing (promise 10). A package that differs from its catalog, and that its origin
//! cannot supply now, is moved aside, so that the next receipt asks for it. The catalog may be the
//! damaged one. If the origin or the signature contradicts the catalog, the file stays. A published
//! version has no origin, and is left as it is.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::run_blocking;
use provender_packages::module::ModuleResolver;
use provender_packages::report::WriteMode;

use crate::modules::repair_module;
use crate::providers::MirrorProviderWriter;
use crate::store::uploads::cataloged_paths;
use crate::verify::catalog::{Repair, signers};
use crate::{Catalog, CatalogId, IndexScope, MirrorPath};

const AIR_GAP_HINT: &str = "in an air gap, import an export that has this package: one made without `--since`, or with a new receipt of this mirror";

/// Repairs a mirror for `mirror verify --fix`, by fetching packages from their origins again.
pub(crate) struct MirrorRepairer<'a> {
    /// Has the mirror and the trust policy, and fetches providers again. Its options must make it hash
    /// the packages that are present.
    pub(crate) providers: MirrorProviderWriter<'a>,
    pub(crate) modules: &'a ModuleResolver,
}

impl MirrorRepairer<'_> {
    /// Applies `repairs`, and returns their errors. The caller must verify again to learn which
    /// problems are fixed.
    pub(crate) async fn apply(&self, repairs: Repairs) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        failures.extend(self.clear_leftovers(&repairs).await.err());
        // Damaged rules have their own error, and must not replace a copy that may be intact.
        let mirror = self.providers.mirror;
        if mirror.recorded_rules().await.is_ok() {
            failures.extend(mirror.backend().update_public_rules(WriteMode::Write).await.err());
        }
        for (id, repair) in &repairs.catalogs {
            let result = self.repair(id, repair, &mut failures).await;
            failures.extend(result.err());
        }

        failures.extend(Box::pin(mirror.finish_writing()).await.err());
        failures
    }

    /// Clears away the leftovers without a marker. Such a package is only moved aside, because it may
    /// be all that is left of a lost catalog.
    async fn clear_leftovers(&self, repairs: &Repairs) -> Result<(), Diagnostic> {
        let backend = self.providers.mirror.backend();
        backend.delete_files(&repairs.partial_downloads).await?;

        for (id, path) in &repairs.unexplained {
            // A writer may have listed it since the verification, or be about to.
            let _lock = backend.exclude_writers().await;
            let catalog = self.providers.mirror.read_for_update(id).await?.catalog;
            if !cataloged_paths(&catalog).contains(path) {
                let location = backend.quarantine(id, path).await?;
                let path = backend.display_path(path);
                tracing::warn!("moved `{path}`, which no catalog lists, to `{location}`");
            }
        }

        Ok(())
    }

    async fn repair(
        &self,
        id: &CatalogId,
        repair: &Repair,
        failures: &mut Vec<Diagnostic>,
    ) -> Result<(), Diagnostic> {
        let mirror = self.providers.mirror;
        let backend = mirror.backend();
        let mut snapshot = mirror.read_for_update(id).await?;
        failures.extend(errors_for_published(repair, &snapshot.catalog));

        let errors = self.refetch(&snapshot.catalog, repair).await;
        let is_unavailable = !errors.is_empty()
            && errors.iter().all(|error| error.kind() != ErrorKind::Verification);
        if is_unavailable {
            failures.extend(errors.into_iter().map(|error| error.hint_first(AIR_GAP_HINT)));
            self.quarantine_damaged(&snapshot.catalog, repair).await?;
        } else {
            failures.extend(errors);
        }

        mirror.refresh(&mut snapshot).await?;
        let catalog = snapshot.catalog.clone();
        let trust = self.providers.trust.with_pinned_keys(&snapshot.catalog);
        // Stop if a signature is still invalid, because the index files may have its only intact
        // copy.
        if run_blocking(move || signers(&catalog, &trust).iter().any(|(_, signer)| signer.is_err()))
            .await
        {
            return Ok(());
        }

        let correct = |catalog: &mut Catalog| {
            repair.hashes.iter().for_each(|(file, h1)| catalog.correct_h1(file, h1));
            Ok(())
        };
        mirror.update(&mut snapshot, correct).await?;

        let plan = backend.plan(&snapshot.catalog, &IndexScope::All).await?;
        let changed = plan.writes.into_iter().filter_map(|change| change.entry).collect();
        mirror.write_index(&mut snapshot, changed).await.map(drop)
    }

    async fn refetch(&self, catalog: &Catalog, repair: &Repair) -> Vec<Diagnostic> {
        let untrusted: Vec<_> =
            repair.untrusted.iter().flat_map(|id| catalog.files_of(id)).collect();

        let mut packages = BTreeSet::new();
        let mut errors = Vec::new();
        for file in repair.missing.iter().chain(&repair.damaged).chain(&untrusted) {
            if catalog.is_published(&file.entry) {
                continue;
            }

            if let Some(id) = file.package_id() {
                packages.insert(id);
            } else {
                let repaired = repair_module(self.modules, self.providers.mirror, file);
                errors.extend(repaired.await.err());
            }
        }

        if !packages.is_empty() {
            let summary = self.providers.store_packages(packages).await;
            errors.extend(summary.packages.into_iter().filter_map(|outcome| outcome.error));
            errors.extend(summary.failures);
        }

        errors
    }

    async fn quarantine_damaged(
        &self,
        catalog: &Catalog,
        repair: &Repair,
    ) -> Result<(), Diagnostic> {
        let mirror = self.providers.mirror;
        for file in &repair.damaged {
            if repair.untrusted.contains(&file.entry) || catalog.is_published(&file.entry) {
                continue;
            }

            let Some(file) = mirror.locate(file).await? else { continue };
            if mirror.digest(&file).await? != file.sha256 {
                let backend = mirror.backend();
                let location = backend.quarantine(&file.catalog, &file.path).await?;
                tracing::warn!(
                    "moved `{}`, which differs from its catalog, to `{location}`; the next `mirror` or `mirror import` adds it again",
                    backend.display_path(&file.path)
                );
            }
        }

        Ok(())
    }
}

/// The problems in a mirror that `mirror verify --fix` will try to repair.
#[derive(Debug, Default)]
pub struct Repairs {
    pub(super) catalogs: BTreeMap<CatalogId, Repair>,
    /// The partial downloads that an interrupted `providers mirror` of the tools has left.
    pub(super) partial_downloads: Vec<MirrorPath>,
    /// The packages at our own paths that no catalog, index file or marker explains.
    pub(super) unexplained: Vec<(CatalogId, MirrorPath)>,
}

/// Says how to restore each published version that lacks an intact package.
fn errors_for_published(repair: &Repair, catalog: &Catalog) -> Vec<Diagnostic> {
    let broken: BTreeSet<_> =
        repair.missing.iter().chain(&repair.damaged).map(|file| &file.entry).collect();
    let entries = broken.into_iter().filter_map(|id| catalog.get(id));

    let errors = entries.filter(|entry| entry.is_published()).map(|entry| {
        ErrorKind::Verification
            .error(format!("{} is published, so no registry has a copy", catalog.entry_name(entry)))
            .hint("publish the same content again")
            .hint("or move a damaged file out of the mirror, and import or copy it from another")
    });
    errors.collect()
}
