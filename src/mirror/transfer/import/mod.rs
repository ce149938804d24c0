//! Verifies an export or another mirror, and adds its contents to a mirror.
//!
//! [`Importer::add_catalog`] has the steps: `plan` decides what changes, `signatures` verifies the
//! releases, `packages` stores their files, and `summary` reports the result. `repacked` helps the plan
//! with modules that the two mirrors have packed differently.

mod packages;
mod plan;
mod repacked;
mod signatures;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::run_blocking;
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::{Action, Reporter, Summary, WriteMode};
use provender_protocols::git::GitClient;
use provender_settings::ReleaseRules;

use crate::add::update::MirrorUpdate;
use crate::catalog::transfer::{add_entry, add_records};
use crate::catalog::{REPLACE_HINT, VerifiedKey};
use crate::policy::MirrorRules;
use crate::transfer::export_file::ExportFile;
use crate::transfer::receipt::StoredPackages;
use crate::transfer::source::{CopyFilter, SourceMirror};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryId, Mirror, OmissionReason, OmittedPackages,
    Overwrite, PackageFile, PackageName, RecordedRules, Status,
};

const TRANSFER_REPLACE_HINT: &str =
    "after finding the cause, run this command again with `--replace`";

/// Adds the entries of other mirrors to `mirror`.
pub(crate) struct Importer<'a> {
    pub(crate) mirror: &'a Mirror,
    pub(crate) trust: &'a TrustPolicy,
    /// Whether a provider with pinned keys may get an unsigned version.
    pub(crate) unsigned: NewKeyPolicy,
    pub(crate) filter: &'a CopyFilter,
    pub(crate) signatures: SignaturePolicy,
    /// The `deny` and `allow` blocks. They count only if the user has named their file.
    pub(crate) rules: &'a ReleaseRules,
    /// The mirror's recorded rules, with those of the source.
    pub(crate) recorded: &'a RecordedRules,
    pub(crate) reporter: &'a dyn Reporter,
    pub(crate) overwrite: Overwrite,
    pub(crate) mode: WriteMode,
    /// Opens changed repositories; `None` without `git`.
    pub(crate) git: Option<GitClient>,
    pub(crate) spellings: Spellings,
    pub(crate) temp_dir: PathBuf,
    pub(crate) jobs: usize,
}

/// What one pass over the incoming catalogs does.
#[derive(Clone, Copy)]
enum ImportPass<'p> {
    /// Verifies an export without writing to the mirror, with temporary files in this directory.
    Verify(&'p Arc<ExportFile>, &'p ConfinedPath),
    /// Stores an export that was verified.
    Store(&'p Arc<ExportFile>),
    /// Verifies and stores each package of a mirror, so that it is downloaded only once.
    Copy(&'p SourceMirror),
}

impl ImportPass<'_> {
    /// Whether the export leaves out this package, because a receipt says that the destination has
    /// it.
    fn omits(self, file: &PackageFile) -> bool {
        match self {
            Self::Verify(export, _) | Self::Store(export) => export.omits(file),
            Self::Copy(_) => false,
        }
    }
}

/// The state of importing one catalog into the destination mirror.
struct CatalogImport {
    snapshot: CatalogSnapshot,
    /// The entries that have not failed so far.
    incoming: Catalog,
    /// The source's catalog before filtering. It has the non-standard names under which the source
    /// stores adopted archives.
    original: Catalog,
    /// The stored catalog after adding `incoming`. It gains keys only when it is written.
    merged: Catalog,
    /// The keys that have signed the new and changed entries of `incoming`.
    signers: BTreeMap<EntryId, Vec<VerifiedKey>>,
    /// The packages that the mirror lacks.
    needed: Vec<PackageFile>,
    /// The source's files for the modules that have the destination's digests in `original`.
    repacked: BTreeMap<EntryId, PackageFile>,
    /// The packages that the destination had before the import.
    inventory: StoredPackages,
    failed: BTreeSet<EntryId>,
    summary: Summary,
}

impl Importer<'_> {
    /// Verifies an export without adding anything. `temporary` is a private directory. Returns the
    /// report of the import if that must not take place.
    pub(crate) async fn verify(
        &self,
        export: &Arc<ExportFile>,
        temporary: &ConfinedPath,
    ) -> Option<MirrorUpdate> {
        let pass = ImportPass::Verify(export, temporary);
        let verified = self.run(pass, catalogs_of(export)).await.summary;
        verified.error_kind()?;

        let mut refused = MirrorUpdate::default();
        refused.summary.failures.extend(verified.errors().cloned());
        Some(refused)
    }

    /// Adds an export that has passed [`Self::verify`].
    pub(crate) async fn import(&self, export: &Arc<ExportFile>) -> MirrorUpdate {
        self.run(ImportPass::Store(export), catalogs_of(export)).await
    }

    /// Adds the catalogs of `source`. An entry that fails does not stop the others.
    pub(crate) async fn copy(&self, source: &SourceMirror) -> MirrorUpdate {
        let read =
            |id| async move { source.read_for_transfer(&id).await.map(Arc::unwrap_or_clone) };

        let mut update =
            self.run(ImportPass::Copy(source), source.ids().into_iter().map(read)).await;
        update.omitted.merge(source.take_omitted());

        for (id, error) in source.take_external() {
            // `run` has reported a catalog that cannot be read.
            let Ok(stored) = self.mirror.read(&CatalogId::Provider(id.addr.clone())).await else {
                continue;
            };

            match stored.catalog.get(&EntryId::Provider(id.version.clone())).map(Entry::status) {
                Some(denied @ Status::Denied { .. }) => update.omitted.omit_for_status(&id, denied),
                _ if stored.catalog.package(&id).is_some() => {}
                Some(_) | None => update.omitted.fail(&id, error),
            }
        }
        update
    }

    fn mirror_rules(&self) -> MirrorRules<'_> {
        MirrorRules::recording(self.recorded, self.rules)
    }

    async fn run(
        &self,
        pass: ImportPass<'_>,
        catalogs: impl Iterator<Item = impl Future<Output = Result<Catalog, Diagnostic>>>,
    ) -> MirrorUpdate {
        let permits = &Semaphore::new(self.jobs);
        let add = |catalog| async move { self.add_catalog(pass, catalog.await?, permits).await };
        let mut results = stream::iter(catalogs.map(add)).buffered(self.jobs);

        let mut summary = Summary::default();
        let mut omitted = OmittedPackages::default();
        while let Some(result) = results.next().await {
            match result {
                Ok((Summary { packages, modules, policy, failures, .. }, left_out)) => {
                    omitted.merge(left_out);
                    summary.packages.extend(packages);
                    summary.modules.extend(modules);
                    summary.policy.extend(policy);
                    summary.failures.extend(failures);
                }
                Err(error) => summary.failures.push(error),
            }
        }

        // The other side of an air gap cannot run `provender mirror`.
        let adapt =
            |hint: Hint| if hint == REPLACE_HINT { TRANSFER_REPLACE_HINT.into() } else { hint };
        summary.failures =
            summary.failures.into_iter().map(|error| error.map_hints(adapt)).collect();

        summary.sort();
        MirrorUpdate::from_transfer(summary, omitted)
    }

    async fn add_catalog(
        &self,
        pass: ImportPass<'_>,
        incoming: Catalog,
        permits: &Semaphore,
    ) -> Result<(Summary, OmittedPackages), Diagnostic> {
        if self.filter.excludes_catalog(&incoming.id) && !incoming.id.may_have_own_releases() {
            let mut omitted = OmittedPackages::default();
            for entry in incoming.entries().filter(|entry| entry.status().is_listed()) {
                let name = PackageName::for_entry(&incoming, &entry.id());
                omitted.omit(name, OmissionReason::Filtered);
            }
            return Ok((Summary::default(), omitted));
        }
        incoming.check_understood()?;

        let snapshot = match self.mirror.read_for_update(&incoming.id).await {
            // A damaged catalog costs only its own package, so the storing pass reports it.
            Err(error)
                if error.kind() == ErrorKind::Verification
                    && matches!(pass, ImportPass::Verify(..))
                    && incoming.id.check_dirs().is_ok() =>
            {
                return Ok((Summary::default(), OmittedPackages::default()));
            }
            snapshot => snapshot?,
        };
        let mut addition = self.plan(pass, snapshot, incoming).await?;

        self.reject_unsigned(pass, &mut addition);
        // An import verifies in both passes, because the mirror may change between them.
        self.verify_signatures(&mut addition).await;
        if self.mode == WriteMode::DryRun {
            return Ok(self.finish(pass, addition, Action::WouldFetch));
        }

        self.add_packages(pass, &mut addition, permits).await;
        if !matches!(pass, ImportPass::Verify(..)) {
            Box::pin(self.check_repository(&mut addition)).await;
            self.update_catalog(&mut addition).await?;
        }

        let (summary, omitted) = self.finish(pass, addition, Action::Mirrored);
        summary.packages.iter().for_each(|outcome| self.reporter.on_finish(outcome));
        for module in summary.modules.iter().filter(|module| module.action == Action::Mirrored) {
            self.reporter.on_module_change(module);
        }

        Ok((summary, omitted))
    }

    /// Changes the catalog and the index files.
    async fn update_catalog(&self, addition: &mut CatalogImport) -> Result<(), Diagnostic> {
        let CatalogImport { snapshot, incoming, merged, signers, .. } = addition;
        let mut current = snapshot.clone();
        let now = Timestamp::now();

        // Frees the planned entries before they are built again.
        *merged = Catalog::new(incoming.id.clone());

        let change = |catalog: &mut Catalog| {
            // Another writer may have pinned a key since the signers were checked.
            if catalog.keys() != snapshot.catalog.keys() {
                self.check_signers(catalog, signers.values().flatten())?;
            }

            self.mirror_rules().apply(catalog);
            for entry in incoming.entries_in_list_order() {
                let signers = signers.get(&entry.id()).map_or(&[][..], Vec::as_slice);
                add_entry(catalog, incoming, entry, signers, self.overwrite, now)?;
            }
            for reservation in incoming.reservations() {
                catalog.add_reservation(reservation);
            }
            add_records(catalog, incoming, now);
            self.mirror_rules().apply(catalog);
            Ok(())
        };
        self.mirror.update(&mut current, change).await?;
        merged.clone_from(&current.catalog);
        Ok(())
    }
}

impl CatalogImport {
    /// Reports the failures, and leaves their entries out.
    fn fail(&mut self, failures: Vec<(EntryId, Diagnostic)>) {
        for (id, error) in failures {
            let Some(entry) = self.incoming.get(&id) else { continue };
            let name = self.incoming.entry_name(entry);
            self.summary.failures.push(error.context(format!("cannot mirror {name}")));
            self.leave_out(&id);
        }
    }

    fn leave_out(&mut self, id: &EntryId) {
        self.incoming.leave_out(id);
        self.signers.remove(id);
        self.needed.retain(|file| file.entry != *id);
        self.failed.insert(id.clone());
    }
}

fn catalogs_of(
    export: &Arc<ExportFile>,
) -> impl Iterator<Item = impl Future<Output = Result<Catalog, Diagnostic>>> {
    (0..export.count_catalogs()).map(|index| {
        let export = Arc::clone(export);
        run_blocking(move || export.catalog(index))
    })
}

/// Registries ignore case, so the module addresses that differ only in case count together.
pub(crate) struct Spellings {
    /// The destination's module catalogs before the transfer, by their folded names.
    stored: BTreeMap<String, Vec<CatalogId>>,
    /// The first spelling under which the transfer has brought own releases.
    published: Mutex<BTreeMap<String, CatalogId>>,
}

impl Spellings {
    /// Fails if the catalogs of `mirror` cannot be listed.
    pub(crate) async fn list(mirror: &Mirror) -> Result<Self, Diagnostic> {
        let mut stored = BTreeMap::<_, Vec<_>>::new();
        for id in mirror.backend().catalog_ids().await? {
            if matches!(id, CatalogId::Module(_)) {
                stored.entry(id.folded_name()).or_default().push(id);
            }
        }

        Ok(Self { stored, published: Mutex::default() })
    }

    /// Reads the destination's catalogs for the other spellings of `incoming`.
    ///
    /// Fails with kind `Verification` if own releases would be ambiguous. `publish` refuses a second
    /// spelling, so no honest source has one.
    async fn read_others(
        &self,
        mirror: &Mirror,
        incoming: &Catalog,
    ) -> Result<Vec<Arc<Catalog>>, Diagnostic> {
        let id = &incoming.id;
        let name = id.folded_name();
        let stored = self.stored.get(&name).map_or(&[][..], Vec::as_slice);

        let mut others = Vec::new();
        for other in stored.iter().filter(|other| *other != id) {
            others.extend(mirror.read_intact(other).await?.map(|snapshot| snapshot.catalog));
        }
        if stored.contains(id) || !id.may_have_own_releases() || !matches!(id, CatalogId::Module(_))
        {
            return Ok(others);
        }

        let mut first =
            others.iter().find(|other| other.has_own_releases()).map(|other| other.id.clone());
        if first.is_none() && incoming.has_own_releases() {
            first = Some(self.published.lock().entry(name).or_insert_with(|| id.clone()).clone());
        }

        match first {
            Some(first) if first != *id && !incoming.has_only_denials() => Err(ErrorKind::Verification
                .error(format!(
                    "cannot mirror `{}`, because it differs from the published `{}` only in case",
                    incoming.name(),
                    first.name()
                ))
                .hint("ask the operator of the other mirror to remove one of them")),
            Some(_) | None => Ok(others),
        }
    }
}
