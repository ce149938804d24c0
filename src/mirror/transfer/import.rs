//! Verifies an export or another mirror, and adds its contents to a mirror.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use tokio::sync::Semaphore;

use provender_foundation::address::Platform;
use provender_foundation::archive::hash_zip;
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::fs::{RootedPath, TempFile, copy_hashed_to};
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::provider::{PackageError, SignaturePolicy};
use provender_packages::report::{
    Action, ModuleOutcome, PackageOutcome, PolicyDecision, PolicyOutcome, Reporter, Summary,
    WriteMode,
};
use provender_settings::ReleaseRules;

use crate::catalog::{ProviderPackage, ProviderRelease, Reservation, ReservationState};
use crate::policy::{apply_rules, outcome};
use crate::transfer::export_file::ExportFile;
use crate::transfer::receipt::CatalogReceipt;
use crate::transfer::rules::{add_entry, deletion_advice, lift_denials, outgoing};
use crate::trust::{NewKeyPolicy, TrustPolicy, verify_release};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Contents, Entry, EntryId, EntryOrigin, Mirror, Overwrite,
    PackageFile, Status,
};

const DAMAGED_SOURCE_HINT: &str = "the other mirror is damaged or was changed; after finding the cause, its operator can run `provender mirror verify --mirror MIRROR --fix`";

const ADOPTED_HINT: &str = "the other mirror has adopted this version; to get its signature, run `provender mirror ADDRESS@VERSION` there, or copy it as it is with `--accept-new-keys`";

/// Adds the entries of other mirrors to `mirror`.
pub(crate) struct Importer<'a> {
    pub(crate) mirror: &'a Mirror,
    pub(crate) trust: &'a TrustPolicy,
    pub(crate) signatures: SignaturePolicy,
    /// The `deny` and `allow` blocks of the project file.
    pub(crate) rules: &'a ReleaseRules,
    pub(crate) reporter: &'a dyn Reporter,
    pub(crate) overwrite: Overwrite,
    pub(crate) mode: WriteMode,
    pub(crate) jobs: usize,
}

/// Limits what is copied from another mirror.
#[derive(Debug, Default)]
pub(crate) struct CopyFilter {
    /// `None` for all platforms.
    pub(crate) platforms: Option<BTreeSet<Platform>>,
    pub(crate) providers_only: bool,
}

/// What one pass over the incoming catalogs does.
#[derive(Clone, Copy)]
enum Pass<'p> {
    /// Verifies an export without writing to the mirror, with temporary files in this directory.
    Verify(&'p Arc<ExportFile>, &'p RootedPath),
    /// Stores an export that was verified.
    Store(&'p Arc<ExportFile>),
    /// Verifies and stores each package of a mirror, so that it is downloaded only once.
    Copy(&'p Mirror),
}

impl Pass<'_> {
    fn receipt_time(self) -> Option<Timestamp> {
        match self {
            Self::Verify(export, _) | Self::Store(export) => export.receipt_time(),
            Self::Copy(_) => None,
        }
    }
}

/// The change of one catalog.
struct Addition {
    snapshot: CatalogSnapshot,
    /// The entries that have not failed so far.
    incoming: Catalog,
    /// The catalog as it came. Only its own storage has archives under its foreign names.
    original: Catalog,
    /// The stored catalog after adding `incoming`.
    merged: Catalog,
    /// The packages that the mirror lacks.
    needed: Vec<PackageFile>,
    summary: Summary,
}

impl Importer<'_> {
    /// Adds an export, but only if all of it passes verification. `temporary` is a private directory.
    pub(crate) async fn import(&self, export: ExportFile, temporary: &RootedPath) -> Summary {
        let export = Arc::new(export);
        let read = |index| {
            let export = Arc::clone(&export);
            run_blocking(move || export.catalog(index))
        };
        let catalogs = || (0..export.count_catalogs()).map(read);

        let verified = self.run(Pass::Verify(&export, temporary), catalogs()).await;
        if verified.exit_code().is_some() {
            return Summary {
                failures: verified.errors().cloned().collect(),
                ..Summary::default()
            };
        }

        drop(verified);
        self.run(Pass::Store(&export), catalogs()).await
    }

    /// Adds the catalogs of `source`. An entry that fails does not stop the others.
    pub(crate) async fn copy(
        &self,
        source: &Mirror,
        filter: &CopyFilter,
    ) -> Result<Summary, Diagnostic> {
        let mut ids = source.all_ids().await?;
        if filter.providers_only {
            // The others may have numbers to reserve.
            ids.retain(|id| matches!(id, CatalogId::Provider(_)) || id.may_have_own_releases());
        }

        // `mirror copy` finds the other archives of a directory itself.
        let is_directory = source.backend().local_dir().is_some();
        let read = |id| async move {
            let catalog = source.read_for_transfer(&id, is_directory).await?;
            Ok(filter.select(&catalog))
        };
        Ok(self.run(Pass::Copy(source), ids.into_iter().map(read)).await)
    }

    async fn run(
        &self,
        pass: Pass<'_>,
        catalogs: impl Iterator<Item = impl Future<Output = Result<Catalog, Diagnostic>>>,
    ) -> Summary {
        let permits = &Semaphore::new(self.jobs);
        let add = |catalog| async move { self.add_catalog(pass, catalog.await?, permits).await };
        let mut results = stream::iter(catalogs.map(add)).buffered(self.jobs);

        let mut summary = Summary::default();
        while let Some(result) = results.next().await {
            match result {
                Ok(Summary { packages, modules, policy, failures, .. }) => {
                    summary.packages.extend(packages);
                    summary.modules.extend(modules);
                    summary.policy.extend(policy);
                    summary.failures.extend(failures);
                }
                Err(error) => summary.failures.push(error),
            }
        }

        summary.sort();
        summary
    }

    async fn add_catalog(
        &self,
        pass: Pass<'_>,
        incoming: Catalog,
        permits: &Semaphore,
    ) -> Result<Summary, Diagnostic> {
        incoming.check_understood()?;

        let mut addition = self.plan(pass, incoming).await?;

        if !matches!(pass, Pass::Store(_)) {
            self.verify_signatures(&mut addition).await;
        }
        if self.mode == WriteMode::DryRun {
            return Ok(addition.into_summary(Action::WouldFetch));
        }

        // Until its catalog has it, a bundle looks like a leftover to `verify --fix`.
        let mut _lock = None;
        let is_repository = matches!(addition.incoming.id, CatalogId::Repository(_));
        if is_repository && !addition.needed.is_empty() && !matches!(pass, Pass::Verify(..)) {
            _lock = self.mirror.backend().lock_for_writing().await?;
        }
        self.add_packages(pass, &mut addition, permits).await;
        if matches!(pass, Pass::Verify(..)) {
            return Ok(addition.summary);
        }

        self.publish(pass, &mut addition).await?;
        let summary = addition.into_summary(Action::Mirrored);
        summary.packages.iter().for_each(|outcome| self.reporter.on_finish(outcome));
        Ok(summary)
    }

    async fn plan(&self, pass: Pass<'_>, original: Catalog) -> Result<Addition, Diagnostic> {
        // Another mirror does not choose the paths and addresses in this one (promise 2).
        let incoming = &original.without_external().with_standard_names();

        let mut snapshot = self.mirror.read_for_update(&incoming.id).await?;
        if self.mode == WriteMode::Write {
            self.mirror.adopt(&mut snapshot).await?;
        }
        let inventory = CatalogReceipt::observe(self.mirror, &snapshot.catalog).await?;

        let now = Timestamp::now();
        let mut summary = Summary::default();
        let mut merged = Catalog::clone(&snapshot.catalog);

        // Apply the rules twice: `allow` blocks must act before the entries are added, and `deny` blocks
        // afterwards.
        apply_rules(&mut merged, self.rules);
        lift_denials(&mut merged, incoming, pass.receipt_time());
        let incoming = outgoing(incoming, now, |entry| {
            let added = add_entry(&mut merged, incoming, entry, self.overwrite, now);
            added.map_err(|error| summary.failures.push(error)).is_ok()
        });
        apply_rules(&mut merged, self.rules);

        // A version that the rules deny is recorded without its packages, unless it is an own release.
        let incoming = outgoing(&incoming, now, |entry| {
            if let Some(planned) = merged.get(&entry.id()).filter(|planned| is_denied(planned)) {
                entry.status = planned.status.clone();
            }
            true
        });
        let mut incoming = outgoing(&incoming, now, |_| true);

        self.keep_stored_releases(pass, &snapshot.catalog, &mut incoming).await?;
        for reservation in incoming.reservations() {
            if merged.add_reservation(reservation) {
                summary.policy.insert(reservation_outcome(&merged, reservation));
            }
        }

        let is_stored = |entry: &&Entry| {
            merged
                .get(&entry.id())
                .is_some_and(|planned| planned.status.is_listed() || planned.is_published())
        };
        let files =
            incoming.entries().filter(is_stored).flat_map(|entry| entry.files(&incoming.id));
        let needed = files.filter(|file| !inventory.has(file)).collect();

        Ok(Addition { snapshot, incoming, original, merged, needed, summary })
    }

    /// Finds the versions that the source has deleted and this mirror still has, even if only as
    /// files. Their numbers are only reserved, because a deleted version loses its files.
    async fn keep_stored_releases(
        &self,
        pass: Pass<'_>,
        stored: &Catalog,
        incoming: &mut Catalog,
    ) -> Result<(), Diagnostic> {
        let mut kept = BTreeSet::new();
        for entry in incoming.reserved_entries(ReservationState::Deleted) {
            if !stored.is_deleted(&entry.id()) && self.has_release(stored, entry).await? {
                kept.insert(entry.id());
            }
        }

        incoming.retain_reservations(|reservation| {
            if kept.contains(&reservation.entry.id()) {
                reservation.state = ReservationState::Pending;
            }
            true
        });

        // An import plans twice.
        if !matches!(pass, Pass::Verify(..)) {
            let location = self.mirror.backend().location();
            for id in &kept {
                tracing::warn!("{}", deletion_advice(stored, id, &location));
            }
        }
        Ok(())
    }

    async fn has_release(&self, stored: &Catalog, entry: &Entry) -> Result<bool, Diagnostic> {
        if stored
            .get(&entry.id())
            .is_some_and(|stored_entry| !stored_entry.files(&stored.id).is_empty())
        {
            return Ok(true);
        }

        for file in entry.files(&stored.id) {
            if self.mirror.locate(&file).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Verifies the releases that change the mirror, or all if signatures are required (promise 3).
    async fn verify_signatures(&self, addition: &mut Addition) {
        let stored = Arc::clone(&addition.snapshot.catalog);
        let merged = addition.merged.clone();
        let incoming = addition.incoming.clone();
        let trust = self.trust.for_adding_to(&stored);
        let unpinned = self.trust.with_pinned_keys(&stored);
        let signatures = self.signatures;

        let verify = move |entry: &Entry, incoming: &Catalog| {
            let Contents::Provider(release) = &entry.contents else { return None };
            let is_unchanged = stored.keys.keys().eq(merged.keys.keys())
                && stored.get(&entry.id()).map(|old| &old.contents)
                    == merged.get(&entry.id()).map(|new| &new.contents);
            if is_unchanged && signatures == SignaturePolicy::SourceDefault {
                return None;
            }

            // An adopted version has no signature. That is no worse than one by any key.
            let is_adopted = entry.origin == EntryOrigin::Adopted && release.checksums.is_none();
            let accepts_any_key = trust.new_keys == NewKeyPolicy::Accept;
            let trust = if is_adopted && accepts_any_key { &unpinned } else { &trust };

            let mut error = verify_incoming(incoming, release, &stored, trust, signatures).err()?;
            if is_adopted {
                error = error.hint_first(ADOPTED_HINT);
            }
            Some((entry.id(), error))
        };

        let failures: Vec<_> = run_cpu_bound(move || {
            incoming.entries().filter_map(|entry| verify(entry, &incoming)).collect()
        })
        .await;
        addition.fail(failures);
    }

    async fn add_packages(&self, pass: Pass<'_>, addition: &mut Addition, permits: &Semaphore) {
        let planned = &*addition;
        let add = |file| async move {
            // The semaphore is never closed.
            let _permit = permits.acquire().await;
            let error = self.add_package(pass, planned, file).await.err()?;
            Some((PackageFile::clone(file).entry, error))
        };

        let results = stream::iter(planned.needed.iter().map(add)).buffer_unordered(self.jobs);
        let failures = results.filter_map(std::future::ready).collect().await;
        addition.fail(failures);
    }

    async fn add_package(
        &self,
        pass: Pass<'_>,
        addition: &Addition,
        file: &PackageFile,
    ) -> Result<(), Diagnostic> {
        let staging = self.mirror.backend().staging_path(&file.path);
        let claimed = provider_package(&addition.incoming, file);

        let content = match pass {
            Pass::Verify(export, temporary) => {
                let content = extract(export, file, temporary.join("package")).await?;
                return verify_h1(content, claimed).await.map(drop);
            }
            Pass::Store(export) => extract(export, file, staging).await?,
            Pass::Copy(source) => {
                let original = addition.original.stored_file(file);
                verify_h1(download(source, &original, staging).await?, claimed).await?
            }
        };

        let file = &addition.merged.stored_file(file);

        // Replace a package that the catalog already has: it is damaged, or `merge` has accepted the change.
        let stored =
            addition.snapshot.catalog.get(&file.entry).map(|entry| entry.files(&file.catalog));
        if stored.iter().flatten().any(|old| old.path == file.path || old.path == file.other_path())
        {
            return self.mirror.put(file, content, Overwrite::Replace).await;
        }

        self.mirror.put(file, content, self.overwrite).await
    }

    /// Changes the catalog and the index files, and deletes the packages that were replaced.
    async fn publish(&self, pass: Pass<'_>, addition: &mut Addition) -> Result<(), Diagnostic> {
        let Addition { snapshot, incoming, merged, .. } = addition;
        let mut current = snapshot.clone();
        let now = Timestamp::now();

        // Frees the planned entries before they are built again.
        *merged = Catalog::new(incoming.id.clone());

        let change = |catalog: &mut Catalog| {
            apply_rules(catalog, self.rules);
            lift_denials(catalog, incoming, pass.receipt_time());
            for entry in incoming.entries() {
                add_entry(catalog, incoming, entry, self.overwrite, now)?;
            }
            for reservation in incoming.reservations() {
                catalog.add_reservation(reservation);
            }
            apply_rules(catalog, self.rules);
            Ok(catalog.clone())
        };
        *merged = self.mirror.update(&mut current, change).await?;

        if self.overwrite == Overwrite::Refuse {
            return Ok(());
        }

        let paths = |catalog: &Catalog| -> BTreeSet<_> {
            let files = catalog.entries().flat_map(|entry| entry.files(&catalog.id));
            files.flat_map(|file| [file.other_path(), file.path]).collect()
        };
        let replaced = Vec::from_iter(&paths(&snapshot.catalog) - &paths(&current.catalog));
        self.mirror.backend().delete(&incoming.id, &replaced).await
    }
}

impl CopyFilter {
    /// The part of `catalog` to copy. An own release that is left out keeps its number reserved.
    fn select(&self, catalog: &Catalog) -> Catalog {
        let mut selected = outgoing(catalog, Timestamp::now(), |entry| self.apply(entry));
        for entry in catalog.entries().filter(|entry| entry.is_own_release(&catalog.id)) {
            selected.reserve(entry);
        }

        selected
    }

    /// Removes other platforms from an entry. Returns whether anything is left to copy.
    fn apply(&self, entry: &mut Entry) -> bool {
        let Contents::Provider(release) = &mut entry.contents else { return !self.providers_only };
        let Some(platforms) = &self.platforms else { return true };

        let is_placeholder = release.packages.is_empty() && !entry.status.is_listed();
        release.packages.retain(|platform, _| platforms.contains(platform));
        is_placeholder || !release.packages.is_empty()
    }
}

impl Addition {
    /// Reports the failures, and leaves their entries out.
    fn fail(&mut self, failures: Vec<(EntryId, Diagnostic)>) {
        for (id, error) in failures {
            let Some(entry) = self.incoming.get(&id) else { continue };
            let name = self.incoming.entry_name(entry);
            self.summary.failures.push(error.context(format!("cannot mirror {name}")));
            self.incoming.remove(&id);
        }

        self.needed.retain(|file| self.incoming.get(&file.entry).is_some());
    }

    /// Reports the needed packages with `action`, the others as kept, and new statuses.
    fn into_summary(mut self, action: Action) -> Summary {
        let needed: BTreeSet<_> = self.needed.iter().map(|file| &file.path).collect();
        let action =
            |file: &PackageFile| if needed.contains(&file.path) { action } else { Action::Kept };

        for entry in self.incoming.entries() {
            let Some(merged) = self.merged.get(&entry.id()) else { continue };
            let earlier = self.snapshot.catalog.get(&entry.id()).map(|stored| &stored.status);
            if !merged.status.is_listed() {
                let is_new = earlier != Some(&merged.status);
                self.summary.policy.extend(is_new.then(|| outcome(&self.merged, merged)));
                if !merged.is_published() {
                    continue;
                }
            } else if matches!(earlier, Some(Status::Denied { .. })) {
                self.summary.policy.insert(outcome(&self.merged, merged));
            }

            let files = entry.files(&self.incoming.id);
            for file in &files {
                let verdict =
                    provider_package(&self.incoming, file).map(|package| package.verdict.clone());
                let outcome = |id| PackageOutcome::new(id, action(file), verdict, Some(file.size));
                self.summary.packages.extend(file.package_id().map(outcome));
            }

            let modules = files.iter().filter(|file| file.platform.is_none());
            if let Some(action) = modules.map(action).min_by_key(|action| *action == Action::Kept) {
                let outcome = ModuleOutcome::new("", self.incoming.name(), None, action);
                self.summary
                    .modules
                    .push(ModuleOutcome { version: entry.id().version(), ..outcome });
            }
        }

        self.summary
    }
}

/// Verifies a `release` of the catalog `incoming`, which is to be added to `stored`.
fn verify_incoming(
    incoming: &Catalog,
    release: &ProviderRelease,
    stored: &Catalog,
    trust: &TrustPolicy,
    signatures: SignaturePolicy,
) -> Result<(), Diagnostic> {
    let checksums = verify_release(incoming, release, trust)?;
    let signer = checksums.as_ref().and_then(|checksums| checksums.verified.signer());

    // A version that is denied or held back has no packages to sign.
    if signatures == SignaturePolicy::Required && signer.is_none() && !release.packages.is_empty() {
        return Err(PackageError::Unsigned.into());
    }

    Ok(trust.check_first_key(stored, signer)?)
}

fn reservation_outcome(catalog: &Catalog, reservation: &Reservation) -> PolicyOutcome {
    let description = match reservation.state {
        ReservationState::Pending => "reserved",
        ReservationState::Deleted => "reserved, and cannot be published again",
    };

    PolicyOutcome {
        address: catalog.name(),
        decision: PolicyDecision::Reserved,
        description: description.to_owned(),
        version: reservation.entry.id().version().unwrap_or_default(),
    }
}

fn is_denied(entry: &Entry) -> bool {
    matches!(entry.status, Status::Denied { .. })
}

fn provider_package<'c>(catalog: &'c Catalog, file: &PackageFile) -> Option<&'c ProviderPackage> {
    let Contents::Provider(release) = &catalog.get(&file.entry)?.contents else { return None };
    release.packages.get(file.platform.as_ref()?)
}

async fn extract(
    export: &Arc<ExportFile>,
    file: &PackageFile,
    beside: RootedPath,
) -> Result<TempFile, Diagnostic> {
    let export = Arc::clone(export);
    let sha256 = file.sha256;
    let size = file.size;

    run_cpu_bound(move || {
        let content = TempFile::create_beside(&beside)?;
        export.copy_package(sha256, size, content.file()).map(|()| content)
    })
    .await
}

/// Hashes the copy, because somebody else may change the original meanwhile.
async fn download(
    source: &Mirror,
    file: &PackageFile,
    beside: RootedPath,
) -> Result<TempFile, Diagnostic> {
    let path = source.backend().display_path(&file.path);
    let error = |problem: &str| {
        ExitCode::Verification.error(format!("`{path}` {problem}")).hint(DAMAGED_SOURCE_HINT)
    };

    let found = source.locate(file).await?.ok_or_else(|| error("is missing"))?;
    let original = source.backend().fetch(&found).await?;

    let content = run_blocking(move || TempFile::create_beside(&beside)).await?;
    if copy_hashed_to(&original, &content).await? != (file.sha256, file.size) {
        return Err(error("differs from its catalog"));
    }

    Ok(content)
}

/// Compares the claimed `h1:` hash with the archive. No signature covers that hash, and clients
/// write it to their lock files.
async fn verify_h1(
    content: TempFile,
    claimed: Option<&ProviderPackage>,
) -> Result<TempFile, Diagnostic> {
    let Some(ProviderPackage { h1: claimed, .. }) = claimed else { return Ok(content) };

    let (h1, content) = run_cpu_bound(move || (hash_zip(content.path()), content)).await;
    let h1 = h1?;
    if h1 == *claimed {
        return Ok(content);
    }

    let message = format!("its package has the hash `{h1}`, but its catalog has `{claimed}`");
    Err(ExitCode::Verification.error(message).hint(DAMAGED_SOURCE_HINT))
}
