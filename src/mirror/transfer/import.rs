//! Verifies an export or another mirror, and adds its contents to a mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use tokio::sync::Semaphore;

use provender_foundation::archive::hash_zip;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{ConfinedPath, TempFile, copy_hashed_to};
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::provider::{PackageError, SignaturePolicy};
use provender_packages::report::{
    Action, ModuleOutcome, PackageOutcome, PolicyDecision, PolicyOutcome, Reporter, Summary,
    WriteMode,
};
use provender_settings::{ReleaseRules, RuleAction};

use crate::add::update::MirrorUpdate;
use crate::adopt::SourceMirror;
use crate::catalog::{
    ProviderPackage, ProviderRelease, ReservationState, VerifiedKey, VersionReservation,
};
use crate::policy::{apply_rules, find_rule, outcome};
use crate::transfer::diff::TransferDiff;
use crate::transfer::export_file::ExportFile;
use crate::transfer::filter::CopyFilter;
use crate::transfer::rules::{add_entry, deletion_advice, outgoing, transferred_files};
use crate::transfer::stored::StoredPackages;
use crate::transfer::unpacked::keep_archives;
use crate::trust::{NewKeyPolicy, TrustError, TrustPolicy, verify_release};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryContents, EntryId, Mirror, OmissionReason,
    OmittedPackages, Overwrite, PackageFile, Status,
};

const DAMAGED_SOURCE_HINT: &str = "the other mirror is damaged or was changed; after finding the cause, its operator can run `provender mirror verify --mirror MIRROR --fix`";

const UNSIGNED_HINT: &str = "to get its signature, run `provender mirror ADDRESS@VERSION` for the other mirror; or take it as it is with `--accept-new-keys`, or leave it out with a `deny` block and `--config`";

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
    pub(crate) reporter: &'a dyn Reporter,
    pub(crate) overwrite: Overwrite,
    pub(crate) mode: WriteMode,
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
    /// The packages that the destination had before the import.
    inventory: StoredPackages,
    failed: BTreeSet<EntryId>,
    summary: Summary,
}

/// A release of the source with its verdicts and dates taken from its signature.
struct VerifiedRelease {
    release: ProviderRelease,
    signers: Vec<VerifiedKey>,
}

impl Importer<'_> {
    /// Adds an export, but only if it passes verification. `temporary` is a private directory.
    pub(crate) async fn import(
        &self,
        export: ExportFile,
        temporary: &ConfinedPath,
    ) -> MirrorUpdate {
        let export = Arc::new(export);
        let read = |index| {
            let export = Arc::clone(&export);
            run_blocking(move || export.catalog(index))
        };
        let catalogs = || (0..export.count_catalogs()).map(read);

        let verified = self.run(ImportPass::Verify(&export, temporary), catalogs()).await.summary;
        if verified.error_kind().is_some() {
            let failures = verified.errors().cloned().collect();
            return MirrorUpdate::from_transfer(
                Summary { failures, ..Summary::default() },
                OmittedPackages::default(),
            );
        }

        drop(verified);
        self.run(ImportPass::Store(&export), catalogs()).await
    }

    /// Adds the catalogs of `source`. An entry that fails does not stop the others.
    pub(crate) async fn copy(&self, source: &SourceMirror) -> MirrorUpdate {
        let read =
            |id| async move { source.read_for_transfer(&id).await.map(Arc::unwrap_or_clone) };

        let mut update =
            self.run(ImportPass::Copy(source), source.ids().into_iter().map(read)).await;
        update.omitted.merge(source.take_omitted());
        update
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
            return Ok((Summary::default(), TransferDiff::filtered(&incoming)));
        }
        incoming.check_understood()?;

        let mut addition = self.plan(pass, incoming).await?;

        self.reject_unsigned(pass, &mut addition);
        // An import verifies in both passes, because the mirror may change between them.
        self.verify_signatures(&mut addition).await;
        if self.mode == WriteMode::DryRun {
            return Ok(self.finish(pass, addition, Action::WouldFetch));
        }

        // Take the writers' lock. Otherwise `mirror verify --fix` could delete a new bundle that
        // its catalog does not list yet.
        let mut _lock = None;
        let is_repository = matches!(addition.incoming.id, CatalogId::Repository(_));
        if is_repository && !addition.needed.is_empty() && !matches!(pass, ImportPass::Verify(..)) {
            _lock = self.mirror.backend().lock_for_writing().await?;
        }
        self.add_packages(pass, &mut addition, permits).await;
        if !matches!(pass, ImportPass::Verify(..)) {
            self.update_catalog(&mut addition).await?;
        }

        let (summary, omitted) = self.finish(pass, addition, Action::Mirrored);
        summary.packages.iter().for_each(|outcome| self.reporter.on_finish(outcome));
        for module in summary.modules.iter().filter(|module| module.action == Action::Mirrored) {
            self.reporter.on_module_change(module);
        }

        Ok((summary, omitted))
    }

    /// Returns the changes to one catalog, and the packages that the source serves but the
    /// destination does not.
    fn finish(
        &self,
        pass: ImportPass<'_>,
        addition: CatalogImport,
        action: Action,
    ) -> (Summary, OmittedPackages) {
        if matches!(pass, ImportPass::Verify(..)) {
            return (addition.summary, OmittedPackages::default());
        }

        self.warn_about_new_keys(&addition);
        self.warn_about_allow_blocks(&addition.incoming);

        let CatalogImport { original, merged, inventory, failed, .. } = &addition;
        let omission = |file: &PackageFile| {
            if inventory.has(file) {
                return None;
            }
            if self.filter.excludes(file) {
                return Some(OmissionReason::Filtered);
            }
            pass.omits(file).then_some(OmissionReason::NotExported)
        };
        let diff =
            TransferDiff { source: original, destination: merged, failed, omission: &omission };

        let omitted = diff.omitted();
        (addition.into_summary(pass, action), omitted)
    }

    /// Warns about each new key of a provider that the mirror already knew. An import accepts such
    /// keys, so a change of signer would otherwise go unnoticed (promise 7).
    fn warn_about_new_keys(&self, addition: &CatalogImport) {
        let stored = &addition.snapshot.catalog;
        let CatalogId::Provider(addr) = &stored.id else { return };

        let mut known = self.trust.for_adding_to(stored).allowed_signers(addr);
        let is_first_contact = known.is_empty() && stored.has_only_denials();
        if is_first_contact || self.trust.new_keys == NewKeyPolicy::Refuse {
            return;
        }

        for key in addition.signers.values().flatten().map(VerifiedKey::record) {
            if stored.keys().get(key.digest()).is_none() && known.insert(key.fingerprint.clone()) {
                tracing::warn!("accepting the new key `{}` for `{addr}`", key.fingerprint);
            }
        }
    }

    /// Warns about the versions that the source denies and the project file allows.
    fn warn_about_allow_blocks(&self, incoming: &Catalog) {
        for entry in incoming.entries().filter(|entry| entry.status.is_denied()) {
            let rule = find_rule(incoming, &entry.id(), self.rules);
            if rule.is_some_and(|rule| rule.action == RuleAction::Allow) {
                let name = incoming.entry_name(entry);
                tracing::warn!("the source denies {name}, but the project file allows it");
            }
        }
    }

    async fn plan(
        &self,
        pass: ImportPass<'_>,
        mut original: Catalog,
    ) -> Result<CatalogImport, Diagnostic> {
        let mut snapshot = self.mirror.read_for_update(&original.id).await?;
        if self.mode == WriteMode::Write {
            self.mirror.adopt(&mut snapshot).await?;
        }
        let inventory = StoredPackages::observe(self.mirror, &snapshot.catalog).await?;

        // Report conflicts with stored archives only in the storing pass, so that they do not abort
        // the whole import.
        let mut summary = Summary::default();
        let conflicts = keep_archives(&mut original, &snapshot.catalog);
        if !matches!(pass, ImportPass::Verify(..)) {
            summary.failures = conflicts;
        }

        // Drop the source's file names and external URLs. A hostile source could otherwise choose
        // which files are written here (promise 2).
        let incoming = &original.without_external().with_standard_names();
        let incoming =
            &self.filter.select(incoming, |file| !pass.omits(file) || inventory.has(file));

        let now = Timestamp::now();
        let mut failed = BTreeSet::new();
        let mut merged = Catalog::clone(&snapshot.catalog);

        // Apply the rules twice: `allow` blocks must act before the entries are added, and `deny`
        // blocks afterwards.
        apply_rules(&mut merged, self.rules);
        let incoming = outgoing(incoming, now, |entry| {
            // A deleted version never changes the catalog, so nothing would verify its packages.
            if merged.is_deleted(&entry.id()) {
                return false;
            }

            let added = add_entry(&mut merged, incoming, entry, &[], self.overwrite, now);
            let Err(error) = added else { return true };

            summary.failures.push(error);
            failed.insert(entry.id());
            false
        });
        apply_rules(&mut merged, self.rules);

        // A version that the rules deny is recorded without its packages, unless it came from
        // `provender publish`.
        let incoming = outgoing(&incoming, now, |entry| {
            if let Some(planned) =
                merged.get(&entry.id()).filter(|planned| planned.status.is_denied())
            {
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
        let files = incoming
            .entries()
            .filter(is_stored)
            .flat_map(|entry| transferred_files(&incoming.id, entry));
        let needed = files.filter(|file| !inventory.has(file)).collect();

        Ok(CatalogImport {
            snapshot,
            incoming,
            original,
            merged,
            signers: BTreeMap::new(),
            needed,
            inventory,
            failed,
            summary,
        })
    }

    /// Finds the versions that the source has deleted and this mirror still has, even if only as
    /// files. Their numbers are only reserved, because a deleted version loses its files.
    async fn keep_stored_releases(
        &self,
        pass: ImportPass<'_>,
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

        // An import plans once to verify and once to store. Warn only the second time.
        if !matches!(pass, ImportPass::Verify(..)) {
            let location = self.mirror.backend().location();
            for id in &kept {
                tracing::warn!("{}", deletion_advice(stored, id, &location));
            }
        }
        Ok(())
    }

    async fn has_release(&self, stored: &Catalog, entry: &Entry) -> Result<bool, Diagnostic> {
        if stored.has_packages(&entry.id()) {
            return Ok(true);
        }

        for file in entry.files(&stored.id) {
            if self.mirror.locate(&file).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Leaves out the unsigned versions of a provider whose key the mirror had pinned, since
    /// stripping a signature would otherwise bypass the key (promise 3). An import reports them
    /// while it stores the rest.
    fn reject_unsigned(&self, pass: ImportPass<'_>, addition: &mut CatalogImport) {
        let CatalogImport { snapshot, incoming, merged, .. } = &*addition;
        if self.unsigned == NewKeyPolicy::Accept || snapshot.catalog.keys().is_empty() {
            return;
        }

        let is_rejected =
            |entry: &&Entry| is_unsigned(entry) && !is_unchanged(entry, &snapshot.catalog, merged);
        let rejected: Vec<_> = incoming.entries().filter(is_rejected).map(Entry::id).collect();

        if matches!(pass, ImportPass::Verify(..)) {
            return rejected.iter().for_each(|id| addition.leave_out(id));
        }

        let error =
            ErrorKind::Verification.error(TrustError::Unsigned.to_string()).hint(UNSIGNED_HINT);
        addition.fail(rejected.into_iter().map(|id| (id, error.clone())).collect());
    }

    /// Verifies the signatures of new or changed releases, or of all releases if signatures are
    /// required. Otherwise a tampered source could add packages that the publisher never signed
    /// (promise 3).
    async fn verify_signatures(&self, addition: &mut CatalogImport) {
        let stored = Arc::clone(&addition.snapshot.catalog);
        let merged = addition.merged.clone();
        let incoming = addition.incoming.clone();
        let trust = self.trust.for_adding_to(&stored);
        let unpinned = self.trust.with_pinned_keys(&stored);
        let signatures = self.signatures;

        let verify = move |entry: &Entry, incoming: &Catalog| {
            let EntryContents::Provider(release) = &entry.contents else { return None };
            if signatures == SignaturePolicy::SourceDefault && is_unchanged(entry, &stored, &merged)
            {
                return None;
            }

            // Pinned keys do not demand a signature here, because `reject_unsigned` has already
            // applied that rule.
            let trust = if is_unsigned(entry) { &unpinned } else { &trust };

            Some((entry.id(), verify_incoming(incoming, release, &stored, trust, signatures)))
        };

        let results: Vec<_> = run_cpu_bound(move || {
            incoming.entries().filter_map(|entry| verify(entry, &incoming)).collect()
        })
        .await;

        let mut failures = Vec::new();
        for (id, result) in results {
            match result {
                Ok(verified) => addition.accept(id, verified),
                Err(error) => failures.push((id, error)),
            }
        }
        addition.fail(failures);
    }

    async fn add_packages(
        &self,
        pass: ImportPass<'_>,
        addition: &mut CatalogImport,
        permits: &Semaphore,
    ) {
        let planned = &*addition;
        let add = |file| async move {
            // Acquiring cannot fail, because the semaphore is never closed.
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
        pass: ImportPass<'_>,
        addition: &CatalogImport,
        file: &PackageFile,
    ) -> Result<(), Diagnostic> {
        let staging = self.mirror.backend().staging_path(&file.path);
        let claimed = addition.incoming.provider_package(file);

        let content = match pass {
            ImportPass::Verify(export, temporary) => {
                let content = extract(export, file, temporary.join("package")).await?;
                return verify_h1(content, claimed).await.map(drop);
            }
            ImportPass::Store(export) => extract(export, file, staging).await?,
            ImportPass::Copy(source) => {
                let original = addition.original.stored_file(file);
                verify_h1(download(source, &original, staging).await?, claimed).await?
            }
        };

        let file = &addition.merged.stored_file(file);

        // Replace a package that the catalog already has: it is damaged, or `merge` has accepted
        // the change.
        let stored =
            addition.snapshot.catalog.get(&file.entry).map(|entry| entry.files(&file.catalog));
        if stored.iter().flatten().any(|old| old.path == file.path || old.path == file.other_path())
        {
            return self.mirror.put(file, content, Overwrite::Replace).await;
        }

        self.mirror.put(file, content, self.overwrite).await
    }

    /// Changes the catalog and the index files, and deletes the packages that were replaced.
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

            apply_rules(catalog, self.rules);
            for entry in incoming.entries() {
                let signers = signers.get(&entry.id()).map_or(&[][..], Vec::as_slice);
                add_entry(catalog, incoming, entry, signers, self.overwrite, now)?;
            }
            for reservation in incoming.reservations() {
                catalog.add_reservation(reservation);
            }
            apply_rules(catalog, self.rules);
            Ok(())
        };
        self.mirror.update(&mut current, change).await?;
        merged.clone_from(&current.catalog);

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

    /// Fails unless all `signers` may add packages to `catalog`.
    fn check_signers<'k>(
        &self,
        catalog: &Catalog,
        mut signers: impl Iterator<Item = &'k VerifiedKey>,
    ) -> Result<(), Diagnostic> {
        let CatalogId::Provider(addr) = &catalog.id else { return Ok(()) };

        let trust = self.trust.for_adding_to(catalog);
        let checked = signers.try_for_each(|key| trust.check_signer(addr, Some(key.signer())));
        checked.map_err(|error| Diagnostic::from(error).context(format!("cannot mirror `{addr}`")))
    }
}

impl CatalogImport {
    /// The denied entries that the project file has allowed. `merged` lacks those without packages.
    fn lifted_denials(&self) -> impl Iterator<Item = &Entry> {
        self.snapshot.catalog.entries().filter(|stored| {
            stored.status.is_denied()
                && self.merged.get(&stored.id()).is_none_or(|merged| !merged.status.is_denied())
        })
    }

    /// Replaces the source's claims about the entry `id` with what the verification has found.
    fn accept(&mut self, id: EntryId, VerifiedRelease { release, signers }: VerifiedRelease) {
        // An entry that stays the same goes on sharing its memory with the source's catalog.
        if self.incoming.get(&id).and_then(Entry::release) != Some(&release)
            && let Some(entry) = self.incoming.get_mut(&id)
        {
            entry.contents = EntryContents::Provider(release);
        }
        self.signers.insert(id, signers);
    }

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
        self.incoming.remove(id);
        self.signers.remove(id);
        self.needed.retain(|file| file.entry != *id);
        self.failed.insert(id.clone());
    }

    /// Reports the new statuses, and the transferred packages: with `action` if the mirror lacked
    /// them or had pruned them, and otherwise as kept.
    fn into_summary(mut self, pass: ImportPass<'_>, action: Action) -> Summary {
        let needed: BTreeSet<_> = self.needed.iter().map(|file| &file.path).collect();
        let action = |file: &PackageFile| {
            let stored = self.snapshot.catalog.get(&file.entry);
            let was_pruned = stored.is_some_and(|stored| stored.status.is_pruned());
            if was_pruned || needed.contains(&file.path) { action } else { Action::Kept }
        };

        let allowed = |entry: &Entry| {
            let entry = Entry { status: Status::Listed, deprecation: None, ..entry.clone() };
            outcome(&self.snapshot.catalog, &entry)
        };
        let lifted: Vec<_> = self.lifted_denials().map(allowed).collect();
        self.summary.policy.extend(lifted);

        for entry in self.incoming.entries() {
            let Some(merged) = self.merged.get(&entry.id()) else { continue };
            let earlier = self.snapshot.catalog.get(&entry.id()).map(|stored| &stored.status);
            if !merged.status.is_listed() {
                let is_new = earlier != Some(&merged.status);
                self.summary.policy.extend(is_new.then(|| outcome(&self.merged, merged)));
                if !merged.is_published() {
                    continue;
                }
            }

            let was_listed = earlier.is_some_and(Status::is_listed);
            let mut files = transferred_files(&self.incoming.id, entry);
            files.retain(|file| !(was_listed && pass.omits(file)));

            for file in &files {
                let verdict =
                    self.incoming.provider_package(file).map(|package| package.verdict.clone());
                let outcome = |id| PackageOutcome::new(id, action(file), verdict, Some(file.size));
                self.summary.packages.extend(file.package_id().map(outcome));
            }

            let modules = files.iter().filter(|file| file.platform.is_none());
            if let Some(action) = modules.map(action).min_by_key(|action| *action == Action::Kept) {
                let outcome = ModuleOutcome::new("", self.incoming.name(), None, action);
                self.summary.modules.push(ModuleOutcome {
                    version: entry.id().version(),
                    revision: entry.contents.revision_summary(),
                    ..outcome
                });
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
) -> Result<VerifiedRelease, Diagnostic> {
    let documents = verify_release(incoming, release, trust)?;

    let mut release = release.clone();
    let mut signers = Vec::new();
    for (platform, checksums) in documents {
        let key = VerifiedKey::from_checksums(&checksums);
        trust.check_first_key(stored, key.as_ref().map(VerifiedKey::signer))?;

        if let Some(claimed) = release.checksums_for_mut(&platform) {
            claimed.signed_at = key.as_ref().and_then(VerifiedKey::signed_at);
        }
        if let Some(package) = release.packages.get_mut(&platform) {
            package.verdict = checksums.verified.verdict();
        }
        signers.extend(key);
    }
    signers.dedup_by(|one, other| one.record() == other.record());

    // A version that is denied or held back has no packages to sign.
    if signatures == SignaturePolicy::Required && signers.is_empty() && !release.packages.is_empty()
    {
        return Err(PackageError::Unsigned.into());
    }

    Ok(VerifiedRelease { release, signers })
}

fn is_unsigned(entry: &Entry) -> bool {
    entry.release().is_some_and(|release| !release.packages.is_empty())
        && entry.signing_keys().is_empty()
}

/// Whether `entry` adds neither contents nor a key to `stored`. `merged` is the planned result.
fn is_unchanged(entry: &Entry, stored: &Catalog, merged: &Catalog) -> bool {
    let id = entry.id();

    entry.signing_keys().into_iter().all(|key| stored.keys().get(key).is_some())
        && stored.get(&id).map(|old| &old.contents) == merged.get(&id).map(|new| &new.contents)
}

fn reservation_outcome(catalog: &Catalog, reservation: &VersionReservation) -> PolicyOutcome {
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

async fn extract(
    export: &Arc<ExportFile>,
    file: &PackageFile,
    beside: ConfinedPath,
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

/// Copies a package from the source mirror to a temporary file. Verifies the copy, because somebody
/// else may change the original meanwhile.
async fn download(
    source: &SourceMirror,
    file: &PackageFile,
    beside: ConfinedPath,
) -> Result<TempFile, Diagnostic> {
    let path = source.backend().display_path(&file.path);
    let error = |problem: &str| {
        ErrorKind::Verification.error(format!("`{path}` {problem}")).hint(DAMAGED_SOURCE_HINT)
    };

    let original = if let Some(archive) = source.unindexed_archive(file).await? {
        archive
    } else {
        let found = source.locate(file).await?.ok_or_else(|| error("is missing"))?;
        source.backend().fetch(&found).await?
    };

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
    Err(ErrorKind::Verification.error(message).hint(DAMAGED_SOURCE_HINT))
}
