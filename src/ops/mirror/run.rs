//! `mirror`: fills or updates a mirror directory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use futures_util::StreamExt;
use futures_util::stream;
use tokio::sync::{Semaphore, SemaphorePermit};
use tracing::Instrument;

use crate::address::{ProviderAddr, Tool};
use crate::disk::{self, DiskError, TempFile};
use crate::document::{PackageId, Release, Voucher, Wants};
use crate::failure::{Classify, Diagnostic, ExitCode, hint, with_causes};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::blocking::{on_blocking_pool, prove};
use crate::ops::mirror::key_trust::KeyTrust;
use crate::ops::mirror::lock::lock_mirror;
use crate::ops::mirror::plan::{Wanted, wanted};
use crate::ops::mirror::prune::versions_of;
use crate::ops::mirror::unlisted::Unlisted;
use crate::ops::mirror::wishes::MirrorNotes;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::fetch::{Fetched, new_file_alone};
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::spans::{package_span, provider_span};
use crate::ops::{
    Action, Choice, Effect, Exceptions, Fetcher, MissingPlatformPolicy, NewKeys, PackageFailure,
    PackageOutcome, PlatformChoice, Reporter, SignerFiles, Stage, Summary, Wish,
};
use crate::package::{ArchiveError, KnownContents, seconds_since_1970};
use crate::source::{PackageLocation, PackageMeta, Proof, ShasumsProof, Source};
use crate::store::{
    KeptPackage, MirrorError, MirrorInventory, MirrorLock, MirrorStore, Offer, PresentCheck,
};
use crate::version::{Prereleases, Version};

#[derive(Debug, Clone)]
pub struct MirrorRequest {
    pub wishes: Vec<Wish>,
    pub platforms: PlatformChoice,
    /// What the mirror's users have, or do not want.
    pub except: Exceptions,
    /// What the mirror says from which this one is filled.
    pub notes: MirrorNotes,
    /// Whether constraints match prereleases.
    pub prereleases: Prereleases,
    pub missing_platform: MissingPlatformPolicy,
    /// How packages that are already in the mirror are checked.
    pub present: PresentCheck,
    /// How many packages are processed at once.
    pub jobs: usize,
    pub new_keys: NewKeys,
    /// The tool that the mirror is for; warnings mention it.
    pub tool: Tool,
    pub signers: SignerFiles,
}

/// A dry run asks for the size of this many packages. Each takes up to four requests.
const MOST_SIZES: usize = 100;

/// Reports what [`mirror`] would do, without any package and without changes on disk.
pub async fn plan_mirror(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    store: &MirrorStore,
    request: &MirrorRequest,
) -> Summary {
    let mut wanted = request.wanted(source, fetcher.reporter).await;
    let run = Run::new(source, fetcher, store, request, Effect::Preview);
    wanted.packages.retain(|id| !request.except.has(id));
    let mut providers = wanted.packages.iter().map(|id| id.addr.clone()).collect();
    let refused = run.apply_rules(&mut wanted, &mut providers).await;
    wanted.failures.extend(refused.all);
    let mut summary =
        Summary { packages: Vec::new(), failures: wanted.failures, ..Summary::default() };
    for id in wanted.packages {
        let outcome = match request.kept(store, &run.key_trust, &id).await {
            Err(error) => PackageOutcome::failed("mirror", id.clone(), error),
            Ok(Some(kept)) => kept_outcome(id, kept),
            Ok(None) if wanted.unlisted.contains(&id) => request.unlisted(id),
            Ok(None) => PackageOutcome::done(id, Action::WouldFetch, None, None),
        };
        summary.packages.push(outcome);
    }
    summary.sort();
    let open = summary.packages.iter_mut().filter(|it| it.action == Action::WouldFetch);
    let sizes = stream::iter(open.take(MOST_SIZES));
    let requests = sizes.for_each_concurrent(request.jobs, |package| {
        let span = package_span(&package.id);
        add_size(package, source, fetcher).instrument(span)
    });
    requests.await;
    summary
}

async fn add_size(package: &mut PackageOutcome, source: &dyn Source, fetcher: &Fetcher<'_>) {
    match source.package_meta(&package.id).await {
        Ok(meta) => package.size = fetcher.size(&meta).await,
        Err(error) => tracing::info!("cannot find the size of {}: {error}", package.id),
    }
}

/// Fetches the requested packages that are missing, `jobs` at a time. A failure does not stop the
/// others.
pub async fn mirror(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    store: &MirrorStore,
    request: &MirrorRequest,
) -> Summary {
    let mut wanted = request.wanted(source, fetcher.reporter).await;
    let run = Run::new(source, fetcher, store, request, Effect::Write);
    let needed = needed(&wanted, request);
    if let Err(error) = run.note_wanted(&needed).await {
        // The end of the run reports it if there is anything to keep.
        tracing::info!("{error}");
    }
    wanted.packages.retain(|id| !request.except.has(id));
    let mut providers = wanted.packages.iter().map(|id| id.addr.clone()).collect();
    let refused = run.apply_rules(&mut wanted, &mut providers).await;
    wanted.failures.extend_from_slice(&refused.all);
    fetcher.reporter.planned(wanted.packages.len());
    let mut packages = run.keep_present(&mut wanted.packages).await;
    let prepare = |id| run.prepare(id);
    let work = |meta, slot| run.fetch(meta, slot);
    packages
        .extend(heaviest_first(wanted.packages, request.jobs, package_span, prepare, work).await);
    let mut summary = Summary { packages, failures: wanted.failures, ..Summary::default() };
    if refused.take_postponed(&mut summary.failures) {
        summary.failures.extend(run.apply_rules(&mut Wanted::default(), &mut providers).await.all);
    }
    run.prove_unrecorded(&providers, &mut summary).await;
    summary.sort();
    let noted = run.note_held_back(&providers, &needed.providers).await;
    summary.failures.extend(noted.err().map(Diagnostic::from));
    run.complete_views(providers, &mut summary).await;
    let leftovers = store.clone();
    on_blocking_pool(move || leftovers.remove_leftovers()).await;
    if request.present == PresentCheck::Bytes {
        refuse_second_places(store, &mut summary).await;
    }
    if let Err(error) = run.note_wanted(&needed).await
        && summary.packages.iter().any(|it| it.error.is_none())
    {
        tracing::warn!(
            "cannot note in the mirror what is wanted, so `provender prune` may remove it: {}",
            with_causes(&error)
        );
    }
    let remembered = run.key_trust.remember(&request.signers, request.new_keys);
    summary.failures.extend(remembered.await.err());
    summary
}

/// What the mirror has to keep: what the run wants, and what the mirror is needed for from which it is
/// filled.
fn needed(wanted: &Wanted, request: &MirrorRequest) -> Wants {
    let mut needed = Wants { providers: versions_of(&wanted.packages), by: wanted.by.clone() };
    needed.absorb(request.notes.wanted.clone());
    for wanted in needed.by.values_mut().chain([&mut needed.providers]) {
        wanted.retain(|addr, versions| {
            versions.retain(|version| !request.except.is_unwanted(addr, version));
            !versions.is_empty()
        });
    }
    needed
}

impl MirrorRequest {
    async fn wanted(&self, source: &dyn Source, reporter: &dyn Reporter) -> Wanted {
        let (platforms, prereleases) = (&self.platforms, self.prereleases);
        let wanted = wanted(source, &self.wishes, platforms, prereleases, self.jobs);
        let mut wanted = wanted.await;
        self.except.leave_out_unwanted(&mut wanted.packages, reporter);
        wanted
    }

    /// The package, if the mirror has it and it passes the check.
    async fn kept(
        &self,
        store: &MirrorStore,
        key_trust: &KeyTrust,
        id: &PackageId,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let proofs = key_trust.proofs(store, &id.addr).await?;
        let (store, id, present) = (store.clone(), id.clone(), self.present);
        prove(move || match present {
            PresentCheck::Size => Ok(store.present(&id, &proofs)),
            PresentCheck::Bytes => store.proved(&id, &proofs),
        })
        .await
    }

    /// The outcome for a package that does not exist according to the registry's own list.
    fn unlisted(&self, id: PackageId) -> PackageOutcome {
        match self.missing_platform {
            MissingPlatformPolicy::Skip => PackageOutcome::done(id, Action::Skipped, None, None),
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
type Turn<'r> = Option<SemaphorePermit<'r>>;

pub(super) struct Run<'a> {
    /// For tasks that change documents.
    turns: Semaphore,
    /// The versions that the views do not list yet.
    unlisted: parking_lot::Mutex<Unlisted>,
    pub(super) key_trust: KeyTrust,
    /// Packages in the mirror that could not be verified.
    unproved: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Archives by other programs that are not those of their source.
    disproved: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Packages in the mirror that are signed, but by keys that no registry has used in this run.
    pub(super) doubted: parking_lot::Mutex<BTreeSet<PackageId>>,
    /// Providers whose registry did not respond.
    pub(super) silent: parking_lot::Mutex<BTreeSet<ProviderAddr>>,
    pub(super) source: &'a dyn Source,
    pub(super) fetcher: &'a Fetcher<'a>,
    pub(super) store: &'a MirrorStore,
    /// The hashes in lock files, by version. A package has to match each of these lists.
    locked: BTreeMap<(&'a ProviderAddr, &'a Version), Vec<&'a [PackageHash]>>,
    pub(super) request: &'a MirrorRequest,
    pub(super) effect: Effect,
}

fn locked_hashes(wishes: &[Wish]) -> BTreeMap<(&ProviderAddr, &Version), Vec<&[PackageHash]>> {
    let mut locked = BTreeMap::<_, Vec<_>>::new();
    for wish in wishes.iter().filter(|wish| !wish.locked.is_empty()) {
        if let Choice::Exactly(version) = &wish.choice {
            let hashes = locked.entry((&wish.addr, version)).or_default();
            hashes.push(wish.locked.as_slice());
        }
    }
    locked
}

impl<'a> Run<'a> {
    fn new(
        source: &'a dyn Source,
        fetcher: &'a Fetcher<'a>,
        store: &'a MirrorStore,
        request: &'a MirrorRequest,
        effect: Effect,
    ) -> Self {
        Self {
            turns: Semaphore::new(store.tree().writers()),
            unlisted: parking_lot::Mutex::default(),
            key_trust: KeyTrust::default(),
            unproved: parking_lot::Mutex::default(),
            disproved: parking_lot::Mutex::default(),
            doubted: parking_lot::Mutex::default(),
            silent: parking_lot::Mutex::default(),
            source,
            fetcher,
            store,
            locked: locked_hashes(&request.wishes),
            request,
            effect,
        }
    }
}

impl Run<'_> {
    /// Notes what `prune` has to keep: before anything else, since this run may take long, and again at
    /// its end.
    async fn note_wanted(&self, needed: &Wants) -> Result<(), MirrorError> {
        let (store, wants) = (self.store.clone(), needed.clone());
        let is_noted = move || wants.providers.is_empty() || store.is_wanted_noted(&wants);
        // A mirror that needs no changes may be read-only.
        if on_blocking_pool(is_noted).await {
            return Ok(());
        }
        let (_turn, lock) = self.lock().await?;
        let (store, wants) = (self.store.clone(), needed.clone());
        on_blocking_pool(move || store.note_wanted(&lock, wants)).await
    }

    /// Keeps what the mirror has, and leaves the rest in `wanted`. A task looks for many packages, because
    /// the allocator keeps memory for each thread.
    async fn keep_present(&self, wanted: &mut BTreeSet<PackageId>) -> Vec<PackageOutcome> {
        const PACKAGES: usize = 250;
        const TASKS: usize = 4;
        if self.is_checked() {
            return Vec::new();
        }
        let all: Vec<PackageId> = std::mem::take(wanted).into_iter().collect();
        let parts = all.chunk_by(|a, b| a.addr == b.addr).flat_map(|it| it.chunks(PACKAGES));
        let look = async |part: &[PackageId]| {
            let ids = part.to_vec();
            let Ok(proofs) = self.key_trust.proofs(self.store, &ids[0].addr).await else {
                return ids.into_iter().map(|id| (id, None)).collect();
            };
            let store = self.store.clone();
            let present = move |id: PackageId| {
                let kept = package_span(&id).in_scope(|| store.present(&id, &proofs));
                (id, kept)
            };
            on_blocking_pool(move || ids.into_iter().map(present).collect::<Vec<_>>()).await
        };
        let mut outcomes = Vec::with_capacity(all.len());
        let mut found = stream::iter(parts).map(look).buffered(TASKS).boxed_local();
        while let Some(part) = found.next().await {
            for (id, kept) in part {
                match self.accept(&id, kept).await {
                    Ok(Some(outcome)) => outcomes.push(self.finished(outcome)),
                    // Looked for again, with the right error.
                    Ok(None) | Err(_) => _ = wanted.insert(id),
                }
            }
        }
        outcomes
    }

    async fn prepare(&self, id: PackageId) -> Prepared<Box<PackageMeta>, PackageOutcome> {
        match self.keep_or_ask(&id).await {
            Ok(Prepared::Done(outcome)) => Prepared::Done(self.finished(outcome)),
            Ok(work) => work,
            Err(failure) => Prepared::Done(self.failed(id, failure)),
        }
    }

    pub(super) async fn keep_or_ask(
        &self,
        id: &PackageId,
    ) -> Result<Prepared<Box<PackageMeta>, PackageOutcome>, PackageFailure> {
        if let Some(outcome) = self.keep(id).await? {
            return Ok(Prepared::Done(outcome));
        }
        if self.is_checked() && self.store.has_archive(id) {
            self.unproved().insert(id.clone());
        }
        match self.offered(id).await {
            Ok(meta) => {
                Ok(Prepared::Work { weight: self.fetcher.weight(&meta), work: Box::new(meta) })
            }
            Err(failure) => self.keep_unproved(id, failure).await.map(Prepared::Done),
        }
    }

    pub(super) fn is_checked(&self) -> bool {
        self.request.present == PresentCheck::Bytes
    }

    /// The outcome for a package that the mirror has and that is good enough.
    async fn keep(&self, id: &PackageId) -> Result<Option<PackageOutcome>, PackageFailure> {
        let kept = self.request.kept(self.store, &self.key_trust, id).await?;
        self.accept(id, kept).await
    }

    async fn accept(
        &self,
        id: &PackageId,
        kept: Option<KeptPackage>,
    ) -> Result<Option<PackageOutcome>, PackageFailure> {
        let is_enough = |kept: &KeptPackage| {
            let is_proved =
                kept.has_release || self.source.could_prove(id, &kept.verdict, &Voucher::Mirror);
            is_proved && self.fetcher.accepts(&kept.verdict)
        };
        let Some(kept) = kept.filter(is_enough) else {
            return Ok(None);
        };
        if !self.is_same_in_other_mirror(id, &kept).await? || !self.is_record_current(id).await? {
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
    ) -> Result<Option<PackageOutcome>, PackageFailure> {
        if !self.store.has_archive(&meta.id) {
            return Ok(None);
        }
        // The record is written under the same lock as the archive.
        drop(self.lock().await?);
        if !self.is_checked() {
            let (store, id) = (self.store.clone(), meta.id.clone());
            let before = self.key_trust.proofs(self.store, &id.addr).await?;
            let kept = on_blocking_pool(move || store.present_now(&id, &before)).await?;
            if let Some(outcome) = self.accept(&meta.id, kept).await? {
                return Ok(Some(outcome));
            }
        }
        let Some(expected) = meta.announced() else {
            return Ok(None);
        };
        let file = part.file().try_clone().map_err(DiskError::on("write", part.path()))?;
        let is_download = matches!(meta.location, PackageLocation::Url(_));
        let (store, id, is_checked) = (self.store.clone(), meta.id.clone(), self.is_checked());
        on_blocking_pool(move || {
            let archive = store.fetch_archive(&id)?;
            match disk::sha256(&archive) {
                // Another directory has the same archive, which is copied anyway.
                Ok(digest) if digest == expected && !is_download => Ok(()),
                Ok(digest) if digest == expected => {
                    let emptied = file.set_len(0);
                    emptied.map_err(DiskError::on("write", &archive))?;
                    Ok(disk::copy_hashed(&archive, &file).map(drop)?)
                }
                Ok(got) if !is_checked && store.is_unproved(&id)? => {
                    store.forget(&id, got)?;
                    let error = ExitCode::Verification.error(format!(
"the mirror has another archive for {id}: its SHA-256 is `{got}`, but the source announces `{expected}`"
));
let hint = "find out where it comes from; `--check` replaces it with the one of the source";
Err(PackageFailure::OtherArchive(error.hint(hint)))
                }
                Ok(_) | Err(_) => Ok(()),
            }
        })
        .await?;
        Ok(None)
    }

    pub(super) async fn check_signer(&self, meta: &PackageMeta) -> Result<(), PackageFailure> {
        self.key_trust.check(self.store, meta, self.request.new_keys).await
    }

    /// The checks that need the `hashes` of a package, or what other processes have stored by now.
    async fn check_fetched(
        &self,
        lock: &MirrorLock,
        meta: &PackageMeta,
        hashes: &[PackageHash],
    ) -> Result<(), PackageFailure> {
        self.source.policy().check_package(meta, hashes)?;
        self.key_trust.check_again(lock, self.store, meta, self.request.new_keys).await
    }

    /// Records the signer of a package, unless only another mirror names it.
    pub(super) fn learn(&self, meta: &PackageMeta) {
        if let Some(sums) = registry_sums(meta) {
            self.key_trust.learn(self.store, &meta.id.addr, sums);
        }
    }

    pub(super) fn failed(&self, id: PackageId, failure: PackageFailure) -> PackageOutcome {
        let is_missing =
            matches!(&failure, PackageFailure::Source(error) if error.is_missing_platform());
        if matches!(&failure, PackageFailure::OtherArchive(_)) {
            self.disproved().insert(id.clone());
        }
        let is_unproved = self.unproved().contains(&id);
        let outcome = if is_unproved {
            // The package could not be downloaded again either.
            let is_refused = failure.exit_code() == ExitCode::Verification;
            let message =
                "the package in the mirror could not be verified and was removed from the index";
            let error =
                Diagnostic::from(failure).context(message).with_exit_code(ExitCode::Verification);
            PackageOutcome { is_refused, ..PackageOutcome::failed("mirror", id, error) }
        } else if is_missing && self.request.missing_platform == MissingPlatformPolicy::Skip {
            PackageOutcome::done(id, Action::Skipped, None, None)
        } else {
            PackageOutcome::failed("mirror", id, failure)
        };
        self.finished(outcome)
    }

    fn unproved(&self) -> parking_lot::MutexGuard<'_, BTreeSet<PackageId>> {
        self.unproved.lock()
    }

    pub(super) fn disproved(&self) -> parking_lot::MutexGuard<'_, BTreeSet<PackageId>> {
        self.disproved.lock()
    }

    fn finished(&self, outcome: PackageOutcome) -> PackageOutcome {
        self.fetcher.reporter.finished(&outcome);
        outcome
    }

    pub(super) async fn fetch(&self, meta: Box<PackageMeta>, slot: Slot) -> PackageOutcome {
        let id = meta.id.clone();
        match self.fetch_and_put(*meta, &slot).await {
            Ok(outcome) => self.finished(outcome),
            Err(failure) => self.failed(id, failure),
        }
    }

    async fn fetch_and_put(
        &self,
        meta: PackageMeta,
        slot: &Slot,
    ) -> Result<PackageOutcome, PackageFailure> {
        let id = meta.id.clone();
        self.check_signer(&meta).await?;
        let place = self.store.staging(&id);
        let part = new_file_alone(&meta, &place, self.fetcher.reporter).await?;
        if let Some(outcome) = self.keep_since(&meta, &part).await? {
            return Ok(outcome);
        }
        let fetched = self.fetcher.fetch(&meta, &place, part, slot, Contents::Hashes).await?;
        self.fetcher.reporter.stage(&id, Stage::Proving);
        let (store, offer) = (self.judged_store(&id.addr), offer(&meta));
        let verdict = fetched.package.verdict().clone();
        let size = fetched.package.size();
        let (fetched, contents) = prove(move || inspected(fetched)).await?;
        let (zh, h1_zip) = (PackageHash::zh(fetched.package.digest()), contents.h1_zip.clone());
        let hashes = [zh, h1_zip, contents.h1_directory.clone()];
        self.compare_with_locks(&id, &hashes);
        let (turn, lock) = self.lock().await?;
        if let Err(failure) = self.check_fetched(&lock, &meta, &hashes).await {
            fetched.file.discard();
            return Err(failure);
        }
        let lock = on_blocking_pool(move || {
            let now = seconds_since_1970(SystemTime::now());
            let record = offer.record(&fetched.package, contents.h1_zip, now);
            store.put(&lock, &fetched.package, fetched.file, (&offer, &record))?;
            store.end_pruning(&lock, fetched.package.id()).map(|()| lock)
        })
        .await?;
        self.key_trust.note_stored(&id.addr, meta.shasums());
        self.learn(&meta);
        // Doubted packages would vanish from the views until the registry has confirmed them.
        if self.is_due(&id) && !self.key_trust.is_doubtful(self.store, &id.addr).await? {
            match self.write_views(lock, &id.addr).await {
                // The end of the run decides.
                Ok(_) | Err(MirrorError::Undecided(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        drop(turn);
        Ok(PackageOutcome::done(id, Action::Mirrored, Some(verdict), Some(size)))
    }

    /// Whether clients should see a new package before the end of the run.
    fn is_due(&self, id: &PackageId) -> bool {
        // Several writers would write the same views again and again.
        self.store.tree().writers() == 1 && self.unlisted.lock().note(id)
    }

    /// Gets the metadata of a package, which has to be the release that the mirror knows.
    pub(super) async fn offered(&self, id: &PackageId) -> Result<PackageMeta, PackageFailure> {
        let meta = self.source.package_meta(id).await?;
        let (store, id) = (self.judged_store(&meta.id.addr), meta.id.clone());
        let (offer, announced) = (offer(&meta), meta.announced());
        let known = self.key_trust.proofs(self.store, &id.addr).await?;
        on_blocking_pool(move || store.compare(&id, &offer, announced, &known)).await?;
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

    async fn compare_kept_with_locks(&self, id: &PackageId) -> Result<(), PackageFailure> {
        if !self.locked.contains_key(&(&id.addr, &id.version)) {
            return Ok(());
        }
        let proofs = self.key_trust.proofs(self.store, &id.addr).await?;
        self.compare_with_locks(id, &MirrorStore::known_hashes(id, &proofs));
        Ok(())
    }

    /// Writes the views of all `providers` that need it, because an earlier run may have been killed
    /// before it wrote them, or somebody may have changed them.
    async fn complete_views(&self, providers: BTreeSet<ProviderAddr>, summary: &mut Summary) {
        let failed = summary.packages.iter().filter(|it| it.error.is_some()).map(|it| &it.id);
        let failed = failed.filter(|id| self.unproved().contains(id)).cloned();
        self.disproved().extend(failed);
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
                new.contains(&addr) || self.disproved().iter().any(|id| id.addr == addr);
            // A mirror that needs no changes may be read-only.
            let current = match self.key_trust.is_doubtful(self.store, &addr).await {
                Ok(is_doubtful) if is_doubtful || is_changed => Ok(None),
                Ok(_) => self.current_views(&addr).await,
                Err(error) => Err(error),
            };
            match current {
                Ok(Some(left_out)) => Self::tell_left_out(&addr, left_out),
                Ok(None) => outdated.push(addr),
                Err(error) => summary.failures.push(error.into()),
            }
        }
        self.key_trust.forget_proofs();
        let complete =
            async |addr| self.complete_views_of(&addr).instrument(provider_span(&addr)).await;
        let mut completed =
            stream::iter(outdated).map(complete).buffered(self.store.tree().writers());
        while let Some(result) = completed.next().await {
            summary.failures.extend(result.err().map(Diagnostic::from));
        }
    }

    async fn current_views(&self, addr: &ProviderAddr) -> Result<Option<usize>, MirrorError> {
        let (store, proofs) = (self.store.clone(), self.key_trust.proofs(self.store, addr).await?);
        on_blocking_pool(move || store.current_views(&proofs)).await
    }

    async fn complete_views_of(&self, addr: &ProviderAddr) -> Result<(), MirrorError> {
        let (_turn, lock) = self.lock().await?;
        let left_out = self.write_views(lock, addr).await?;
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
    fn judged_store(&self, addr: &ProviderAddr) -> MirrorStore {
        let rules = self.key_trust.rules(self.store, addr);
        self.store.clone().judged_by(Arc::new(rules))
    }

    pub(super) async fn write_views(
        &self,
        lock: MirrorLock,
        addr: &ProviderAddr,
    ) -> Result<usize, MirrorError> {
        if self.key_trust.is_disputed(self.store, addr) {
            return Ok(0);
        }
        let store = self.judged_store(addr);
        let (addr, disproved) = (addr.clone(), self.disproved().clone());
        on_blocking_pool(move || {
            let written = store.write_views(&addr, &disproved);
            drop(lock);
            written
        })
        .await
    }

    /// Waits for access to the mirror's documents: first among the tasks of this process, then among
    /// processes. In a directory, it is exclusive. Dropping the future stops the wait.
    pub(super) async fn lock(&self) -> Result<(Turn<'_>, MirrorLock), MirrorError> {
        // It is never closed.
        let turn = self.turns.acquire().await.ok();
        let lock = lock_mirror(self.store, self.fetcher.reporter).await?;
        Ok((turn, lock))
    }
}

/// Reports packages that are in the mirror twice, under equivalent names. The tools may use either.
async fn refuse_second_places(store: &MirrorStore, summary: &mut Summary) {
    let read = store.clone();
    let (inventory, failures) = match on_blocking_pool(move || read.readable_inventory()).await {
        Ok(found) => found,
        Err(error) => (MirrorInventory::default(), vec![error]),
    };
    let unreadable = failures.into_iter().map(Diagnostic::from);
    let wanted: BTreeSet<&PackageId> = summary.packages.iter().map(|it| &it.id).collect();
    let odd = inventory.odd_places().into_iter().map(|(id, path)| (id, store.tree().place(&path)));
    let second = odd.filter(|(id, _)| wanted.contains(id));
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
fn inspected(fetched: Fetched) -> Result<(Fetched, KnownContents), ArchiveError> {
    match fetched.package.known_or_inspected() {
        Ok(contents) => Ok((fetched, contents)),
        Err(error) => {
            fetched.file.discard();
            Err(error)
        }
    }
}

/// The signed document of a package, unless it is from another mirror.
pub(super) fn registry_sums(meta: &PackageMeta) -> Option<&ShasumsProof> {
    let is_download = matches!(meta.location, PackageLocation::Url(_));
    meta.shasums().filter(|_| is_download)
}

pub(super) fn offer(meta: &PackageMeta) -> Offer {
    let download_url = match &meta.location {
        PackageLocation::Url(url) => Some(Release::masked(url)),
        PackageLocation::Archive(_) | PackageLocation::Directory(_) => None,
    };
    let signer = meta.shasums().and_then(|shasums| shasums.sealed.signer());
    let signed_at = signer.map(|signer| seconds_since_1970(signer.signed));
    let (filename, release) = match &meta.proof {
        Proof::Registry { filename, shasums, .. } => {
            let signer = shasums.sealed.signer();
            let release = Release {
                shasums_url: shasums.url.clone(),
                signature_url: shasums.signature_url.clone(),
                shasums: shasums.sealed.document().to_vec(),
                signature: shasums.signature.clone(),
                signing_keys: Arc::new(shasums.signing_keys.clone()),
                trusted_keys: signer.map(|it| it.fingerprint.clone()).into_iter().collect(),
            };
            (filename.clone(), Some(Arc::new(release)))
        }
        // Packages from another mirror have lost their signature.
        Proof::Mirror { .. } | Proof::Kept(_) | Proof::Nothing => (meta.id.archive_name(), None),
    };
    Offer { filename, protocols: meta.protocols.clone(), download_url, signed_at, release }
}

pub(super) fn kept_outcome(id: PackageId, kept: KeptPackage) -> PackageOutcome {
    PackageOutcome::done(id, Action::Kept, Some(kept.verdict), Some(kept.size))
}

impl From<MirrorError> for PackageFailure {
    fn from(error: MirrorError) -> Self {
        if let MirrorError::Disk(error) = error { error.into() } else { Self::Other(error.into()) }
    }
}
