//! `mirror`: fills or updates a mirror directory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use futures_util::{StreamExt, stream};
use tokio::sync::{Semaphore, SemaphorePermit};
use tracing::Instrument;

use crate::address::{PackageId, ProviderAddr, Tool};
use crate::archive::ArchiveError;
use crate::diagnostic::{Classify, Diagnostic, ExitCode, hint, with_causes};
use crate::fs;
use crate::fs::{DiskError, TempFile, run_blocking, run_cpu_bound};
use crate::hash::{HashScheme, PackageHash};
use crate::mirror::format::{ChecksumsDocument, Retention};
use crate::mirror::providers::already_present::AlreadyPresent;
use crate::mirror::providers::key_trust::{KeyTrust, NewKeyPolicy, SignerFiles};
use crate::mirror::providers::lock::lock_mirror;
use crate::mirror::providers::pending_index::PendingIndexUpdates;
use crate::mirror::providers::prune::package_versions;
use crate::mirror::providers::requirements::MirrorStatus;
use crate::mirror::store::{
    KeptPackage, MirrorError, MirrorInventory, MirrorLock, MirrorStore, PresentCheck,
    ReleaseMetadata,
};
use crate::package::{ContentHashes, TrustSource, unix_seconds};
use crate::provider::{
    ExpectedChecksums, MissingPlatformPolicy, PackageError, PackageLocation, PackageMeta,
    PackageSource, PlatformChoice, Prepared, ProviderFetcher, ProviderRequirement,
    ReleaseChecksums, Resolution, UnpackMode, VerifiedDownload, VersionChoice, WorkerSlot,
    claim_download_file, resolve, run_largest_first,
};
use crate::report::{
    Action, PackageOutcome, Reporter, Stage, Summary, WriteMode, package_span, provider_span,
};
use crate::version::{Prereleases, Version};

#[derive(Debug, Clone)]
pub(crate) struct MirrorRequest {
    pub requirements: Vec<ProviderRequirement>,
    pub platforms: PlatformChoice,
    /// What the mirror's users have, or do not want.
    pub except: AlreadyPresent,
    /// What the mirror says from which this one is filled.
    pub notes: MirrorStatus,
    /// Whether constraints match prereleases.
    pub prereleases: Prereleases,
    pub missing_platform: MissingPlatformPolicy,
    /// How packages that are already in the mirror are checked.
    pub present: PresentCheck,
    /// How many packages are processed at once.
    pub jobs: usize,
    pub new_keys: NewKeyPolicy,
    /// The tool that the mirror is for; warnings mention it.
    pub tool: Tool,
    pub signers: SignerFiles,
}

/// A dry run asks for the size of this many packages. Each takes up to four requests.
const MAX_SIZE_REQUESTS: usize = 100;

/// Reports what [`mirror`] would do, without any package and without changes on disk.
pub(crate) async fn plan_mirror(
    source: &dyn PackageSource,
    fetcher: &ProviderFetcher<'_>,
    store: &MirrorStore,
    request: &MirrorRequest,
) -> Summary {
    let mut resolution = request.resolve(source, fetcher.reporter).await;
    let run = MirrorRun::new(source, fetcher, store, request, WriteMode::DryRun);
    resolution.packages.retain(|id| !request.except.contains(id));
    let mut providers = resolution.packages.iter().map(|id| id.addr.clone()).collect();
    let refused = run.apply_rules(&mut resolution, &mut providers).await;
    resolution.failures.extend(refused.all);
    let mut summary =
        Summary { packages: Vec::new(), failures: resolution.failures, ..Summary::default() };
    for id in resolution.packages {
        let outcome = match request.kept(store, &run.key_trust, &id).await {
            Err(error) => PackageOutcome::failed("mirror", id.clone(), error),
            Ok(Some(kept)) => kept_outcome(id, kept),
            Ok(None) if resolution.unlisted.contains(&id) => request.unlisted(id),
            Ok(None) => PackageOutcome::new(id, Action::WouldFetch, None, None),
        };
        summary.packages.push(outcome);
    }
    summary.sort();
    let open = summary.packages.iter_mut().filter(|it| it.action == Action::WouldFetch);
    let sizes = stream::iter(open.take(MAX_SIZE_REQUESTS));
    let requests = sizes.for_each_concurrent(request.jobs, |package| {
        let span = package_span(&package.id);
        add_size(package, source, fetcher).instrument(span)
    });
    requests.await;
    summary
}

async fn add_size(
    package: &mut PackageOutcome,
    source: &dyn PackageSource,
    fetcher: &ProviderFetcher<'_>,
) {
    match source.package_meta(&package.id).await {
        Ok(meta) => package.size = fetcher.announced_size(&meta).await,
        Err(error) => tracing::info!("cannot find the size of {}: {error}", package.id),
    }
}

/// Fetches the requested packages that are missing, `jobs` at a time. A failure does not stop the
/// others.
pub(crate) async fn mirror(
    source: &dyn PackageSource,
    fetcher: &ProviderFetcher<'_>,
    store: &MirrorStore,
    request: &MirrorRequest,
) -> Summary {
    let mut resolution = request.resolve(source, fetcher.reporter).await;
    let run = MirrorRun::new(source, fetcher, store, request, WriteMode::Write);
    let needed = needed(&resolution, request);
    if let Err(error) = run.record_retention(&needed).await {
        // The end of the run reports it if there is anything to keep.
        tracing::info!("{error}");
    }
    resolution.packages.retain(|id| !request.except.contains(id));
    let mut providers = resolution.packages.iter().map(|id| id.addr.clone()).collect();
    let refused = run.apply_rules(&mut resolution, &mut providers).await;
    resolution.failures.extend_from_slice(&refused.all);
    fetcher.reporter.on_plan(resolution.packages.len());
    let mut packages = run.keep_present(&mut resolution.packages).await;
    let prepare = |id| run.prepare(id);
    let work = |meta, slot| run.fetch(meta, slot);
    packages.extend(
        run_largest_first(resolution.packages, request.jobs, package_span, prepare, work).await,
    );
    let mut summary = Summary { packages, failures: resolution.failures, ..Summary::default() };
    if refused.take_postponed(&mut summary.failures) {
        summary
            .failures
            .extend(run.apply_rules(&mut Resolution::default(), &mut providers).await.all);
    }
    run.verify_unrecorded(&providers, &mut summary).await;
    summary.sort();
    let noted = run.record_held_back(&providers, &needed.providers).await;
    summary.failures.extend(noted.err().map(Diagnostic::from));
    run.complete_index_files(providers, &mut summary).await;
    let leftovers = store.clone();
    run_blocking(move || leftovers.remove_leftovers()).await;
    if request.present == PresentCheck::Bytes {
        reject_duplicate_paths(store, &mut summary).await;
    }
    if let Err(error) = run.record_retention(&needed).await
        && summary.packages.iter().any(|it| it.error.is_none())
    {
        tracing::warn!(
            "cannot note in the mirror what is wanted, so `provender prune` may remove it: {}",
            with_causes(&error)
        );
    }
    let remembered = run.key_trust.save(&request.signers, request.new_keys);
    summary.failures.extend(remembered.await.err());
    summary
}

/// What the mirror has to keep: what the run wants, and what the mirror is needed for from which it is
/// filled.
fn needed(resolution: &Resolution, request: &MirrorRequest) -> Retention {
    let mut needed =
        Retention { providers: package_versions(&resolution.packages), by: resolution.by.clone() };
    needed.merge(request.notes.wanted.clone());
    for resolution in needed.by.values_mut().chain([&mut needed.providers]) {
        resolution.retain(|addr, versions| {
            versions.retain(|version| !request.except.is_denied(addr, version));
            !versions.is_empty()
        });
    }
    needed
}

impl MirrorRequest {
    async fn resolve(&self, source: &dyn PackageSource, reporter: &dyn Reporter) -> Resolution {
        let (platforms, prereleases) = (&self.platforms, self.prereleases);
        let resolution = resolve(source, &self.requirements, platforms, prereleases, self.jobs);
        let mut resolution = resolution.await;
        self.except.remove_denied(&mut resolution.packages, reporter);
        resolution
    }

    /// The package, if the mirror has it and it passes the check.
    async fn kept(
        &self,
        store: &MirrorStore,
        key_trust: &KeyTrust,
        id: &PackageId,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let verifier = key_trust.verifier(store, &id.addr).await?;
        let (store, id, present) = (store.clone(), id.clone(), self.present);
        run_cpu_bound(move || match present {
            PresentCheck::Size => Ok(store.find_present(&id, &verifier)),
            PresentCheck::Bytes => store.find_verified(&id, &verifier),
        })
        .await
    }

    /// The outcome for a package that does not exist according to the registry's own list.
    fn unlisted(&self, id: PackageId) -> PackageOutcome {
        match self.missing_platform {
            MissingPlatformPolicy::Skip => PackageOutcome::new(id, Action::Skipped, None, None),
            MissingPlatformPolicy::Error => {
                let PackageId { addr, version, platform } = &id;
                let message = format!("`{addr}` {version} is not available for `{platform}`");
                let hint = hint!("run ", ["versions", addr], " to list the available versions")
                    .or("use `--missing-platform skip`");
                PackageOutcome::failed("mirror", id, ExitCode::NotFound.error(message).hint(hint))
            }
        }
    }
}

/// Held by a task while it changes documents.
type WriteGuard<'r> = Option<SemaphorePermit<'r>>;

pub(crate) struct MirrorRun<'a> {
    /// For tasks that change documents.
    write_mutex: Semaphore,
    /// The versions that the views do not list yet.
    unlisted: parking_lot::Mutex<PendingIndexUpdates>,
    pub(crate) key_trust: KeyTrust,
    /// Packages in the mirror that could not be verified.
    unverified: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Archives by other programs that are not those of their source.
    mismatched: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Packages in the mirror that are signed, but by keys that no registry has used in this run.
    pub(crate) doubted: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Providers whose registry did not respond.
    pub(crate) silent: parking_lot::Mutex<BTreeSet<ProviderAddr>>,
    pub(crate) source: &'a dyn PackageSource,
    pub(crate) fetcher: &'a ProviderFetcher<'a>,
    pub(crate) store: &'a MirrorStore,
    /// The hashes in lock files, by version. A package has to match each of these lists.
    locked: BTreeMap<(&'a ProviderAddr, &'a Version), Vec<&'a [PackageHash]>>,
    pub(crate) request: &'a MirrorRequest,
    pub(crate) effect: WriteMode,
}

fn locked_hashes(
    requirements: &[ProviderRequirement],
) -> BTreeMap<(&ProviderAddr, &Version), Vec<&[PackageHash]>> {
    let mut locked = BTreeMap::<_, Vec<_>>::new();
    for requirement in requirements.iter().filter(|requirement| !requirement.locked.is_empty()) {
        if let VersionChoice::Exactly(version) = &requirement.choice {
            let hashes = locked.entry((&requirement.addr, version)).or_default();
            hashes.push(requirement.locked.as_slice());
        }
    }
    locked
}

impl<'a> MirrorRun<'a> {
    fn new(
        source: &'a dyn PackageSource,
        fetcher: &'a ProviderFetcher<'a>,
        store: &'a MirrorStore,
        request: &'a MirrorRequest,
        effect: WriteMode,
    ) -> Self {
        Self {
            write_mutex: Semaphore::new(store.tree().max_writers()),
            unlisted: parking_lot::Mutex::default(),
            key_trust: KeyTrust::default(),
            unverified: parking_lot::Mutex::default(),
            mismatched: parking_lot::Mutex::default(),
            doubted: parking_lot::Mutex::default(),
            silent: parking_lot::Mutex::default(),
            source,
            fetcher,
            store,
            locked: locked_hashes(&request.requirements),
            request,
            effect,
        }
    }
}

impl MirrorRun<'_> {
    /// Notes what `prune` has to keep: before anything else, since this run may take long, and again at
    /// its end.
    async fn record_retention(&self, needed: &Retention) -> Result<(), MirrorError> {
        let (store, wants) = (self.store.clone(), needed.clone());
        let is_noted = move || wants.providers.is_empty() || store.is_retention_recorded(&wants);
        // A mirror that needs no changes may be read-only.
        if run_blocking(is_noted).await {
            return Ok(());
        }
        let (_guard, lock) = self.lock().await?;
        let (store, wants) = (self.store.clone(), needed.clone());
        run_blocking(move || store.record_retention(&lock, wants)).await
    }

    /// Keeps what the mirror has, and leaves the rest in `wanted`. A task looks for many packages, because
    /// the allocator keeps memory for each thread.
    async fn keep_present(&self, resolution: &mut BTreeSet<PackageId>) -> Vec<PackageOutcome> {
        const PACKAGES: usize = 250;
        const TASKS: usize = 4;
        if self.is_checked() {
            return Vec::new();
        }
        let all: Vec<PackageId> = std::mem::take(resolution).into_iter().collect();
        let parts = all.chunk_by(|a, b| a.addr == b.addr).flat_map(|it| it.chunks(PACKAGES));
        let look = async |part: &[PackageId]| {
            let ids = part.to_vec();
            let Ok(verifier) = self.key_trust.verifier(self.store, &ids[0].addr).await else {
                return ids.into_iter().map(|id| (id, None)).collect();
            };
            let store = self.store.clone();
            let present = move |id: PackageId| {
                let kept = package_span(&id).in_scope(|| store.find_present(&id, &verifier));
                (id, kept)
            };
            run_blocking(move || ids.into_iter().map(present).collect::<Vec<_>>()).await
        };
        let mut outcomes = Vec::with_capacity(all.len());
        let mut found = stream::iter(parts).map(look).buffered(TASKS).boxed_local();
        while let Some(part) = found.next().await {
            for (id, kept) in part {
                match self.accept(&id, kept).await {
                    Ok(Some(outcome)) => outcomes.push(self.finished(outcome)),
                    // Looked for again, with the right error.
                    Ok(None) | Err(_) => _ = resolution.insert(id),
                }
            }
        }
        outcomes
    }

    async fn prepare(&self, id: PackageId) -> Prepared<Box<PackageMeta>, PackageOutcome> {
        match self.keep_or_query(&id).await {
            Ok(Prepared::Done(outcome)) => Prepared::Done(self.finished(outcome)),
            Ok(work) => work,
            Err(failure) => Prepared::Done(self.failed(id, failure)),
        }
    }

    pub(crate) async fn keep_or_query(
        &self,
        id: &PackageId,
    ) -> Result<Prepared<Box<PackageMeta>, PackageOutcome>, PackageError> {
        if let Some(outcome) = self.keep(id).await? {
            return Ok(Prepared::Done(outcome));
        }
        if self.is_checked() && self.store.has_archive(id) {
            self.unverified().insert(id.clone());
        }
        match self.fetch_metadata(id).await {
            Ok(meta) => Ok(Prepared::Work {
                size: self.fetcher.estimated_size(&meta),
                work: Box::new(meta),
            }),
            Err(failure) => self.keep_unverified(id, failure).await.map(Prepared::Done),
        }
    }

    pub(crate) fn is_checked(&self) -> bool {
        self.request.present == PresentCheck::Bytes
    }

    /// The outcome for a package that the mirror has and that is good enough.
    async fn keep(&self, id: &PackageId) -> Result<Option<PackageOutcome>, PackageError> {
        let kept = self.request.kept(self.store, &self.key_trust, id).await?;
        self.accept(id, kept).await
    }

    async fn accept(
        &self,
        id: &PackageId,
        kept: Option<KeptPackage>,
    ) -> Result<Option<PackageOutcome>, PackageError> {
        let is_enough = |kept: &KeptPackage| {
            let is_verified = kept.has_release
                || self.source.accepts_cached_verdict(id, &kept.verdict, &TrustSource::Mirror);
            is_verified && self.fetcher.accepts(&kept.verdict)
        };
        let Some(kept) = kept.filter(is_enough) else {
            return Ok(None);
        };
        if !self.is_same_in_other_mirror(id, &kept).await? || !self.is_entry_current(id).await? {
            return Ok(None);
        }
        self.compare_kept_with_locks(id).await?;
        Ok(self.is_confirmed(id).await?.then(|| kept_outcome(id.clone(), kept)))
    }

    /// Checks again whether the mirror has the package, now that no other process is fetching it.
    /// If nothing has recorded the archive, because such a process was killed or another program
    /// put it there, the archive is copied to `part`.
    async fn keep_since(
        &self,
        meta: &PackageMeta,
        part: &TempFile,
    ) -> Result<Option<PackageOutcome>, PackageError> {
        if !self.store.has_archive(&meta.id) {
            return Ok(None);
        }
        // The record is written under the same lock as the archive.
        drop(self.lock().await?);
        if !self.is_checked() {
            let (store, id) = (self.store.clone(), meta.id.clone());
            let before = self.key_trust.verifier(self.store, &id.addr).await?;
            let kept = run_blocking(move || store.reload_present(&id, &before)).await?;
            if let Some(outcome) = self.accept(&meta.id, kept).await? {
                return Ok(Some(outcome));
            }
        }
        let Some(expected) = meta.announced_digest() else {
            return Ok(None);
        };
        let file = part.file().try_clone().map_err(DiskError::wrap("write", part.path()))?;
        let is_download = matches!(meta.location, PackageLocation::Url(_));
        let (store, id, is_checked) = (self.store.clone(), meta.id.clone(), self.is_checked());
        run_blocking(move || {
            let archive = store.fetch_archive(&id)?;
            match fs::sha256_file(&archive) {
                // Another directory has the same archive, which is copied anyway.
                Ok(digest) if digest == expected && !is_download => Ok(()),
                Ok(digest) if digest == expected => {
                    let emptied = file.set_len(0);
                    emptied.map_err(DiskError::wrap("write", &archive))?;
                    Ok(fs::copy_hashed(&archive, &file).map(drop)?)
                }
                Ok(got) if !is_checked && store.is_unverified(&id)? => {
                    store.remove_catalog_entry(&id, got)?;
                    let error = ExitCode::Verification.error(format!(
"the mirror has another archive for {id}: its SHA-256 is `{got}`, but the source announces `{expected}`"
));
let hint = "find out where it comes from; `--check` replaces it with the one of the source";
Err(PackageError::OtherArchive(error.hint(hint)))
                }
                Ok(_) | Err(_) => Ok(()),
            }
        })
        .await?;
        Ok(None)
    }

    pub(crate) async fn check_signer(&self, meta: &PackageMeta) -> Result<(), PackageError> {
        self.key_trust.check(self.store, meta, self.request.new_keys).await
    }

    /// The checks that need the `hashes` of a package, or what other processes have stored by now.
    async fn check_fetched(
        &self,
        lock: &MirrorLock,
        meta: &PackageMeta,
        hashes: &[PackageHash],
    ) -> Result<(), PackageError> {
        self.source.policy().check_package(meta, hashes)?;
        self.key_trust.recheck(lock, self.store, meta, self.request.new_keys).await
    }

    /// Records the signer of a package, unless only another mirror names it.
    pub(crate) fn record_signer(&self, meta: &PackageMeta) {
        if let Some(sums) = registry_sums(meta) {
            self.key_trust.record_signer(self.store, &meta.id.addr, sums);
        }
    }

    pub(crate) fn failed(&self, id: PackageId, failure: PackageError) -> PackageOutcome {
        let is_missing =
            matches!(&failure, PackageError::Source(error) if error.is_missing_platform());
        if matches!(&failure, PackageError::OtherArchive(_)) {
            self.mismatched().insert(id.clone());
        }
        let is_unverified = self.unverified().contains(&id);
        let outcome = if is_unverified {
            // The package could not be downloaded again either.
            let is_refused = failure.exit_code() == ExitCode::Verification;
            let message =
                "the package in the mirror could not be verified and was removed from the index";
            let error =
                Diagnostic::from(failure).context(message).with_exit_code(ExitCode::Verification);
            PackageOutcome { is_refused, ..PackageOutcome::failed("mirror", id, error) }
        } else if is_missing && self.request.missing_platform == MissingPlatformPolicy::Skip {
            PackageOutcome::new(id, Action::Skipped, None, None)
        } else {
            PackageOutcome::failed("mirror", id, failure)
        };
        self.finished(outcome)
    }

    fn unverified(&self) -> parking_lot::MutexGuard<'_, BTreeSet<PackageId>> {
        self.unverified.lock()
    }

    pub(crate) fn mismatched(&self) -> parking_lot::MutexGuard<'_, BTreeSet<PackageId>> {
        self.mismatched.lock()
    }

    fn finished(&self, outcome: PackageOutcome) -> PackageOutcome {
        self.fetcher.reporter.on_finish(&outcome);
        outcome
    }

    pub(crate) async fn fetch(&self, meta: Box<PackageMeta>, slot: WorkerSlot) -> PackageOutcome {
        let id = meta.id.clone();
        match self.fetch_and_put(*meta, &slot).await {
            Ok(outcome) => self.finished(outcome),
            Err(failure) => self.failed(id, failure),
        }
    }

    async fn fetch_and_put(
        &self,
        meta: PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<PackageOutcome, PackageError> {
        let id = meta.id.clone();
        self.check_signer(&meta).await?;
        let path = self.store.staging_path(&id);
        let part = claim_download_file(&meta, &path, self.fetcher.reporter).await?;
        if let Some(outcome) = self.keep_since(&meta, &part).await? {
            return Ok(outcome);
        }
        let fetched = self.fetcher.fetch(&meta, &path, part, slot, UnpackMode::HashesOnly).await?;
        self.fetcher.reporter.on_stage(&id, Stage::Verifying);
        let (store, offer) = (self.verifying_store(&id.addr), release_metadata(&meta));
        let verdict = fetched.package.verdict().clone();
        let size = fetched.package.size();
        let (fetched, contents) = run_cpu_bound(move || inspected(fetched)).await?;
        let (zh, h1_zip) = (PackageHash::zh(fetched.package.digest()), contents.h1_zip.clone());
        let hashes = [zh, h1_zip, contents.h1_directory.clone()];
        self.compare_with_locks(&id, &hashes);
        let (guard, lock) = self.lock().await?;
        if let Err(failure) = self.check_fetched(&lock, &meta, &hashes).await {
            fetched.file.discard();
            return Err(failure);
        }
        let lock = run_blocking(move || {
            let now = unix_seconds(SystemTime::now());
            let record = offer.catalog_entry(&fetched.package, contents.h1_zip, now);
            store.put(&lock, &fetched.package, fetched.file, (&offer, &record))?;
            store.clear_pruned(&lock, fetched.package.id()).map(|()| lock)
        })
        .await?;
        self.key_trust.record_stored(&id.addr, meta.shasums());
        self.record_signer(&meta);
        // Doubted packages would vanish from the views until the registry has confirmed them.
        if self.is_due(&id) && !self.key_trust.has_unconfirmed_signers(self.store, &id.addr).await?
        {
            match self.write_index_files(lock, &id.addr).await {
                // The end of the run decides.
                Ok(_) | Err(MirrorError::Undecided(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        drop(guard);
        Ok(PackageOutcome::new(id, Action::Mirrored, Some(verdict), Some(size)))
    }

    /// Whether clients should see a new package before the end of the run.
    fn is_due(&self, id: &PackageId) -> bool {
        // Several writers would write the same views again and again.
        self.store.tree().max_writers() == 1 && self.unlisted.lock().add(id)
    }

    /// Gets the metadata of a package, which has to be the release that the mirror knows.
    pub(crate) async fn fetch_metadata(&self, id: &PackageId) -> Result<PackageMeta, PackageError> {
        let meta = self.source.package_meta(id).await?;
        let (store, id) = (self.verifying_store(&meta.id.addr), meta.id.clone());
        let (offer, announced) = (release_metadata(&meta), meta.announced_digest());
        let known = self.key_trust.verifier(self.store, &id.addr).await?;
        run_blocking(move || store.compare(&id, &offer, announced, &known)).await?;
        Ok(meta)
    }

    /// Warns about a package with these `hashes`, if the lock file that it is mirrored for will
    /// reject it on the far side.
    fn compare_with_locks(&self, id: &PackageId, hashes: &[PackageHash]) {
        let known = |hash: &&PackageHash| hash.scheme() != HashScheme::Other;
        let of_version = self.locked.get(&(&id.addr, &id.version));
        for locked in of_version.into_iter().flatten() {
            let mut locked = locked.iter().filter(known).peekable();
            if locked.peek().is_some() && !locked.any(|hash| hashes.contains(hash)) {
                tracing::warn!(
                    "none of the hashes in the lock file matches {id}; `{} init` with that lock file will reject the package",
                    self.request.tool.name()
                );
            }
        }
    }

    async fn compare_kept_with_locks(&self, id: &PackageId) -> Result<(), PackageError> {
        if !self.locked.contains_key(&(&id.addr, &id.version)) {
            return Ok(());
        }
        let verifier = self.key_trust.verifier(self.store, &id.addr).await?;
        self.compare_with_locks(id, &MirrorStore::known_hashes(id, &verifier));
        Ok(())
    }

    /// Writes the views of all `providers` that need it, because an earlier run may have been killed
    /// before it wrote them, or somebody may have changed them.
    async fn complete_index_files(&self, providers: BTreeSet<ProviderAddr>, summary: &mut Summary) {
        let failed = summary.packages.iter().filter(|it| it.error.is_some()).map(|it| &it.id);
        let failed = failed.filter(|id| self.unverified().contains(id)).cloned();
        self.mismatched().extend(failed);
        let new = summary.packages.iter().filter(|it| it.action == Action::Mirrored);
        let new: BTreeSet<ProviderAddr> = new.map(|it| it.id.addr.clone()).collect();
        let mut outdated = Vec::new();
        for addr in providers {
            let host = addr.hostname();
            if host.port().is_some() {
                // Each warning is printed once, so this one names the host, not the provider.
                tracing::warn!(
                    "`{host}` has a port in its hostname, so the tools can use this mirror for it as a filesystem mirror or through `host` blocks, but not as a network mirror"
                );
            }
            let is_changed =
                new.contains(&addr) || self.mismatched().iter().any(|id| id.addr == addr);
            // A mirror that needs no changes may be read-only.
            let current = match self.key_trust.has_unconfirmed_signers(self.store, &addr).await {
                Ok(is_doubtful) if is_doubtful || is_changed => Ok(None),
                Ok(_) => self.current_index_files(&addr).await,
                Err(error) => Err(error),
            };
            match current {
                Ok(Some(left_out)) => Self::tell_left_out(&addr, left_out),
                Ok(None) => outdated.push(addr),
                Err(error) => summary.failures.push(error.into()),
            }
        }
        self.key_trust.drop_verifier();
        let complete = async |addr| {
            self.complete_provider_index_files(&addr).instrument(provider_span(&addr)).await
        };
        let mut completed =
            stream::iter(outdated).map(complete).buffered(self.store.tree().max_writers());
        while let Some(result) = completed.next().await {
            summary.failures.extend(result.err().map(Diagnostic::from));
        }
    }

    async fn current_index_files(&self, addr: &ProviderAddr) -> Result<Option<usize>, MirrorError> {
        let (store, verifier) =
            (self.store.clone(), self.key_trust.verifier(self.store, addr).await?);
        run_blocking(move || store.current_index_files(&verifier)).await
    }

    async fn complete_provider_index_files(&self, addr: &ProviderAddr) -> Result<(), MirrorError> {
        let (_guard, lock) = self.lock().await?;
        let left_out = self.write_index_files(lock, addr).await?;
        Self::tell_left_out(addr, left_out);
        Ok(())
    }

    fn tell_left_out(addr: &ProviderAddr, left_out: usize) {
        if left_out > 0 {
            tracing::warn!(
                "clients do not see all packages of `{addr}` in the mirror, because nothing proves {left_out} of them; see `provender verify --mirror`"
            );
        }
    }

    /// The mirror, judged by what was known of a provider before and by what this run has learned.
    fn verifying_store(&self, addr: &ProviderAddr) -> MirrorStore {
        let rules = self.key_trust.rules(self.store, addr);
        self.store.clone().with_trust_policy(Arc::new(rules))
    }

    pub(crate) async fn write_index_files(
        &self,
        lock: MirrorLock,
        addr: &ProviderAddr,
    ) -> Result<usize, MirrorError> {
        if self.key_trust.has_conflicting_signers(self.store, addr) {
            return Ok(0);
        }
        let store = self.verifying_store(addr);
        let (addr, mismatched) = (addr.clone(), self.mismatched().clone());
        run_blocking(move || {
            let written = store.write_index_files(&addr, &mismatched);
            drop(lock);
            written
        })
        .await
    }

    /// Waits for access to the mirror's documents: first among the tasks of this process, then among
    /// processes. In a directory, it is exclusive. Dropping the future stops the wait.
    pub(crate) async fn lock(&self) -> Result<(WriteGuard<'_>, MirrorLock), MirrorError> {
        // It is never closed.
        let guard = self.write_mutex.acquire().await.ok();
        let lock = lock_mirror(self.store, self.fetcher.reporter).await?;
        Ok((guard, lock))
    }
}

/// Reports packages that are in the mirror twice, under equivalent names. The tools may use either.
async fn reject_duplicate_paths(store: &MirrorStore, summary: &mut Summary) {
    let read = store.clone();
    let (inventory, failures) = match run_blocking(move || read.readable_inventory()).await {
        Ok(found) => found,
        Err(error) => (MirrorInventory::default(), vec![error]),
    };
    let unreadable = failures.into_iter().map(Diagnostic::from);
    let resolution: BTreeSet<&PackageId> = summary.packages.iter().map(|it| &it.id).collect();
    let odd = inventory
        .nonstandard_paths()
        .into_iter()
        .map(|(id, path)| (id, store.tree().display_path(&path)));
    let second = odd.filter(|(id, _)| resolution.contains(id));
    let second = second.map(|(id, path)| {
        let path = path.display();
        let message = format!(
            "{id} also exists in `{path}`, from which `terraform` and `tofu` may install it"
        );
        ExitCode::Verification.error(message).hint(format!("delete `{path}`"))
    });
    let found: Vec<Diagnostic> = unreadable.chain(second).collect();
    summary.failures.extend(found);
}

/// Inspects a fetched archive. An invalid one is deleted, because a later run cannot use it either.
fn inspected(fetched: VerifiedDownload) -> Result<(VerifiedDownload, ContentHashes), ArchiveError> {
    match fetched.package.content_hashes_or_inspect() {
        Ok(contents) => Ok((fetched, contents)),
        Err(error) => {
            fetched.file.discard();
            Err(error)
        }
    }
}

/// The signed document of a package, unless it is from another mirror.
pub(crate) fn registry_sums(meta: &PackageMeta) -> Option<&ReleaseChecksums> {
    let is_download = matches!(meta.location, PackageLocation::Url(_));
    meta.shasums().filter(|_| is_download)
}

pub(crate) fn release_metadata(meta: &PackageMeta) -> ReleaseMetadata {
    let download_url = match &meta.location {
        PackageLocation::Url(url) => Some(ChecksumsDocument::redact_url(url)),
        PackageLocation::Archive(_) | PackageLocation::Directory(_) => None,
    };
    let signer = meta.shasums().and_then(|shasums| shasums.verified.signer());
    let signed_at = signer.map(|signer| unix_seconds(signer.signed_at));
    let (filename, release) = match &meta.checksums {
        ExpectedChecksums::Registry { filename, shasums, .. } => {
            let signer = shasums.verified.signer();
            let release = ChecksumsDocument {
                shasums_url: shasums.url.clone(),
                signature_url: shasums.signature_url.clone(),
                shasums: shasums.verified.document().to_vec(),
                signature: shasums.signature.clone(),
                signing_keys: Arc::new(shasums.signing_keys.clone()),
                trusted_keys: signer.map(|it| it.fingerprint.clone()).into_iter().collect(),
            };
            (filename.clone(), Some(Arc::new(release)))
        }
        // Packages from another mirror have lost their signature.
        ExpectedChecksums::Mirror { .. }
        | ExpectedChecksums::Recorded(_)
        | ExpectedChecksums::Nothing => (meta.id.archive_name(), None),
    };
    ReleaseMetadata {
        filename,
        protocols: meta.protocols.clone(),
        download_url,
        signed_at,
        release,
    }
}

pub(crate) fn kept_outcome(id: PackageId, kept: KeptPackage) -> PackageOutcome {
    PackageOutcome::new(id, Action::Kept, Some(kept.verdict), Some(kept.size))
}

impl From<MirrorError> for PackageError {
    fn from(error: MirrorError) -> Self {
        if let MirrorError::Disk(error) = error { error.into() } else { Self::Other(error.into()) }
    }
}
