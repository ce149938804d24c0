//! One run over many providers: update each catalog, keep what is there, and store the rest.
//! [`ProviderMirrorRun::store_resolved`] has the steps.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use tracing::Instrument;

use provender_foundation::address::{PackageId, Platform, ProviderAddr, parse_packed_name};
use provender_foundation::diagnostic::{Diagnostic, notice};
use provender_foundation::task::{boxed, contain_panic, run_blocking};
use provender_foundation::version::Prereleases;
use provender_packages::provider::{
    CachedProviderFetcher, PackageSource, PlatformChoice, PreparedWork, ProviderRequirement,
    Resolution, RetainedVersions, SourceError, VersionChoice, resolve, run_largest_first,
};
use provender_packages::report::{
    Action, MatchedReleases, PackageOutcome, Summary, WriteMode, package_span, provider_span,
};
use provender_project::PackageHasher;
use provender_protocols::signature::KnownSigners;
use provender_settings::{BlockedRelease, KnownProviders, ReleaseRules, Rule};

use crate::layout::provider_archive;
use crate::policy::{check_addition, refused_releases};
use crate::providers::batch::{CatalogBatch, PendingPackage, RequestedEntries, record_requests};
use crate::providers::locks::HashesByVersion;
use crate::providers::{ExistingPackageCheck, MirrorProviderWriter, ProviderOptions};
use crate::store::adopt::UnindexedPackage;
use crate::trust::{TrustPolicy, check_consistency};
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Entry, EntryId, IndexScope, Mirror, MirrorPath,
    MirrorPlan, OmissionReason, OmittedPackages, Overwrite, PackageFile, PackageName,
};

/// The provider packages that a run has selected, and the outcome for each.
pub(crate) struct MirroredProviders {
    pub(crate) summary: Summary,
    pub(crate) selected: BTreeSet<PackageId>,
    /// The providers and releases that version selection has skipped, apart from the releases that
    /// the rules block.
    pub(crate) omitted: OmittedPackages,
    /// The required releases that the rules or the mirror refuse. `summary` lacks their errors.
    pub(crate) refused: Vec<BlockedRelease>,
}

/// The state that the packages of a run share.
pub(super) struct ProviderMirrorRun<'a> {
    pub(crate) writer: &'a MirrorProviderWriter<'a>,
    pub(crate) locked: &'a HashesByVersion<'a>,
    /// The mirror's unindexed packages, which may satisfy a requirement that the source cannot.
    /// `None` if every package has to end up in the catalog.
    pub(super) unindexed: Option<&'a UnindexedPackages<'a>>,
    /// The keys with which registries have signed the packages that were accepted.
    pub(crate) signers: Mutex<KnownSigners>,
    matched: MatchedReleases,
    /// Whether to skip a platform for which the publisher has built no package, instead of failing.
    skips_unpublished: bool,
    /// The unpublished packages, which are reported last.
    skipped: Mutex<Vec<PackageOutcome>>,
    refused: Mutex<Vec<BlockedRelease>>,
    summary: Mutex<Summary>,
}

/// The unindexed packages of a mirror, which is searched at most once.
pub(super) struct UnindexedPackages<'a> {
    pub(super) temp_dir: &'a Path,
    pub(super) found: OnceCell<Vec<UnindexedPackage>>,
    /// The packages that the run has accepted as they are.
    pub(super) kept: Mutex<BTreeSet<PackageId>>,
}

/// The state that the jobs of one provider share. It is dropped after the last job.
pub(super) struct ProviderState {
    /// The catalog as it was before the run.
    pub(crate) catalog: Arc<Catalog>,
    pub(crate) trust: TrustPolicy,
    /// The packages that the run requires.
    pub(crate) requested: BTreeSet<PackageId>,
    /// The required versions that clients did not see before the run.
    pub(crate) restored: BTreeSet<EntryId>,
    batch: tokio::sync::Mutex<CatalogBatch>,
    open_jobs: AtomicUsize,
}

/// A package whose metadata has to be requested from the source.
pub(super) struct PackageJob {
    pub(crate) provider: Arc<ProviderState>,
    pub(crate) id: PackageId,
    pub(crate) state: FileState,
    /// Whether the run requires the package. `false` for an uncataloged archive that was only found
    /// in the mirror, which is reported only if verification refuses it.
    pub(crate) is_requested: bool,
}

/// The outcome for a package, and the addition to its catalog, if any.
pub(super) type JobResult = Result<(PackageOutcome, Option<PendingPackage>), Diagnostic>;

/// Whether a package's file exists in the mirror, and whether the catalog records it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileState {
    /// No file, or one with the wrong size.
    Missing,
    /// A file with the size in the catalog.
    Cataloged,
    /// A file that the catalog lacks, and that no index lists. A killed run leaves such files.
    Stray,
}

impl MirrorProviderWriter<'_> {
    /// Resolves `requirements`, and stores the packages that are missing. A failure does not stop
    /// the others. Also returns the keys with which registries have signed them.
    ///
    /// `all_in_run` has the requirements of all targets of the command, whose lock files a new package
    /// must not contradict.
    pub(crate) async fn store_required(
        &self,
        requirements: &[ProviderRequirement],
        all_in_run: &[&ProviderRequirement],
        platforms: &PlatformChoice,
        prereleases: Prereleases,
        temp_dir: &Path,
    ) -> (MirroredProviders, KnownSigners) {
        self.skip_refused_versions(requirements).await;

        let jobs = self.options.jobs;
        let mut resolution = resolve(self.source, requirements, platforms, prereleases, jobs).await;

        let rules = self.source.policy().operator_rules();
        let warned = warn_about_typos(self.mirror, rules, &resolution.offered).await;
        resolution.failures.extend(warned.err());

        let hasher = PackageHasher::new(self.source, self.downloader, temp_dir);
        let may_download = self.options.mode == WriteMode::Write;
        let locked = HashesByVersion::new(requirements, all_in_run, may_download.then_some(hasher));

        let mut omitted = passed_over(&resolution);
        self.skip_later_twins(&mut resolution, &mut omitted).await;

        let mut selected = resolution.packages.clone();
        let matched = std::mem::take(&mut resolution.matched);
        let optional = std::mem::take(&mut resolution.optional);

        let unindexed =
            UnindexedPackages { temp_dir, found: OnceCell::new(), kept: Mutex::default() };
        let run = ProviderMirrorRun {
            unindexed: Some(&unindexed),
            matched,
            skips_unpublished: true,
            ..ProviderMirrorRun::new(self, &locked)
        };
        let source = CachedProviderFetcher { source: self.source, downloader: self.downloader };
        let summary = tokio::select! {
            summary = Box::pin(run.store_resolved(resolution)) => summary,
            never = Box::pin(locked.decide_additions(source)) => match never {},
        };
        selected.retain(|id| !unindexed.kept.lock().contains(id));

        let mut summary = Summary { optional, matched: run.matched, ..summary };
        summary.suggest_denials();

        summary.failures.extend(locked.find_errors(source, self.options.tool).await);

        let refused = run.refused.into_inner();
        (MirroredProviders { summary, selected, omitted, refused }, run.signers.into_inner())
    }

    /// Makes version selection skip the versions that are denied or deleted in the mirror, as the
    /// mirror's clients do. Exact versions are not affected.
    async fn skip_refused_versions(&self, requirements: &[ProviderRequirement]) {
        let open = requirements
            .iter()
            .filter(|requirement| !matches!(requirement.choice, VersionChoice::Exactly(_)));
        let ids: BTreeSet<_> =
            open.map(|requirement| CatalogId::Provider(requirement.addr.clone())).collect();

        let policy = self.source.policy();
        let refuse = |id| async move {
            // `update_catalog_and_list_jobs` reports a catalog that cannot be read.
            if let Ok(snapshot) = self.mirror.read(&id).await {
                policy.refuse(refused_releases(&snapshot.catalog, policy.operator_rules()));
            }
        };
        stream::iter(ids).for_each_concurrent(self.options.jobs, refuse).await;
    }

    /// Leaves out the releases that the run can do without, if clients would take them for stored ones.
    async fn skip_later_twins(&self, resolution: &mut Resolution, omitted: &mut OmittedPackages) {
        if self.options.overwrite == Overwrite::Replace {
            return;
        }

        let providers: BTreeSet<_> = resolution.optional.iter().map(|(addr, _)| addr).collect();
        for addr in providers {
            // `update_catalog_and_list_jobs` reports a catalog that cannot be read.
            let Ok(stored) = self.mirror.read(&CatalogId::Provider(addr.clone())).await else {
                continue;
            };

            resolution.packages.retain(|id| {
                let entry = EntryId::Provider(id.version.clone());
                let is_skipped = id.addr == *addr
                    && stored.catalog.is_later_twin(&entry)
                    && resolution.optional.contains(&(id.addr.clone(), id.version.clone()));
                if is_skipped {
                    let name = PackageName::for_entry(&stored.catalog, &entry);
                    omitted.omit(name, OmissionReason::Twin);
                }
                !is_skipped
            });
        }
    }

    /// Stores exactly these packages, unless the mirror has them.
    pub async fn store_packages(&self, packages: BTreeSet<PackageId>) -> Summary {
        let resolution = Resolution { packages, ..Resolution::default() };
        let locked = HashesByVersion::default();
        let run = ProviderMirrorRun::new(self, &locked);

        let mut summary = run.store_resolved(resolution).await;
        summary.failures.extend(run.refused.into_inner().into_iter().map(Diagnostic::from));
        summary
    }
}

impl<'a> ProviderMirrorRun<'a> {
    fn new(writer: &'a MirrorProviderWriter<'a>, locked: &'a HashesByVersion<'a>) -> Self {
        Self {
            writer,
            locked,
            unindexed: None,
            signers: Mutex::default(),
            matched: MatchedReleases::new(),
            skips_unpublished: false,
            skipped: Mutex::default(),
            refused: Mutex::default(),
            summary: Mutex::default(),
        }
    }

    /// Stores the packages of `resolution` that the mirror lacks, and lists them in their catalogs.
    #[boxed]
    async fn store_resolved(&self, mut resolution: Resolution) -> Summary {
        let ProviderOptions { mode, jobs: limit, .. } = self.writer.options;
        self.refused.lock().append(&mut resolution.refused);
        self.summary.lock().failures.append(&mut resolution.failures);
        if mode == WriteMode::Write {
            self.writer.downloader.reporter.on_plan(resolution.packages.len());
        }

        // List the jobs of all providers first, so that they share one schedule.
        let unlisted = std::mem::take(&mut resolution.unlisted);
        let providers = stream::iter(group_by_provider(resolution));
        let planned = providers.map(|(addr, (ids, requests))| async move {
            let jobs = self.update_catalog_and_list_jobs(&addr, ids, requests);
            jobs.instrument(provider_span(&addr)).await.unwrap_or_else(|error| {
                self.summary.lock().failures.push(error.context(format!("cannot mirror `{addr}`")));
                Vec::new()
            })
        });
        let jobs: Vec<PackageJob> = planned.buffered(limit).concat().await;

        match mode {
            WriteMode::Write => self.store_jobs(jobs).await,
            WriteMode::DryRun => self.preview_jobs(jobs, &unlisted).await,
        }
        self.report_unpublished();

        let mut summary = std::mem::take(&mut *self.summary.lock());

        // A package that the catalog rejected has two outcomes, and the failure is the later one.
        summary.packages.reverse();
        summary.sort();
        summary.packages.dedup_by(|a, b| a.id == b.id);

        summary
    }

    /// Makes the catalog and the index files of one provider agree with the packages that the
    /// mirror has. Reports the packages that are kept, and returns a job for each of the others.
    async fn update_catalog_and_list_jobs(
        &self,
        addr: &ProviderAddr,
        mut ids: Vec<PackageId>,
        mut requests: RequestedEntries,
    ) -> Result<Vec<PackageJob>, Diagnostic> {
        let MirrorProviderWriter { mirror, trust, options, .. } = self.writer;
        let may_write = options.mode == WriteMode::Write;
        warn_about_port(addr);

        let mut snapshot = mirror.read_for_update(&CatalogId::Provider(addr.clone())).await?;
        self.remove_refused(&snapshot.catalog, &mut requests);
        ids.retain(|id| requests.contains_key(&EntryId::Provider(id.version.clone())));

        // Restore pruned versions first, because the plan reports missing files only for versions
        // that are listed.
        let restored =
            requests.keys().filter(|id| snapshot.catalog.is_unlisted(id)).cloned().collect();
        if may_write && snapshot.revision.is_some() {
            write_restored_versions(mirror, &mut snapshot, &requests).await?;
        }

        let compared = match options.check {
            ExistingPackageCheck::Size => BTreeSet::new(),
            ExistingPackageCheck::Bytes => requests.keys().cloned().collect(),
        };
        let scope = IndexScope::Entries(compared.clone());
        let mut plan = mirror.backend().plan(&snapshot.catalog, &scope).await?;

        // Adopt before writing the index, which would drop what only another program has listed.
        if !plan.is_empty() {
            self.adopt(&mut snapshot, &scope, &mut plan).await?;
        }

        // A killed run may have written the catalog but not the index files. Leave them alone if
        // an entry is damaged, because they may have its only intact copy.
        let mut damaged = Vec::new();
        if may_write && snapshot.revision.is_some() && !plan.is_index_current() {
            let catalog = Arc::clone(&snapshot.catalog);
            damaged = run_blocking(move || damaged_entries(&catalog)).await;
            if damaged.is_empty() {
                plan = mirror.write_index(&mut snapshot, compared).await?;
            }
        }

        let needs_update = !damaged.is_empty() || !are_recorded(&snapshot.catalog, &requests);
        let provider = Arc::new(ProviderState {
            catalog: Arc::clone(&snapshot.catalog),
            trust: trust.for_adding_to(&snapshot.catalog),
            requested: ids.iter().cloned().collect(),
            restored,
            batch: CatalogBatch::new(snapshot, requests, damaged, options.overwrite).into(),
            open_jobs: AtomicUsize::new(0),
        });

        let jobs = self.list_jobs(&provider, addr, ids, &plan);
        provider.open_jobs.store(jobs.len(), Ordering::Relaxed);

        // The last job writes the catalog. Without jobs, write it here, but only if it has changes,
        // so that the run succeeds on a read-only mirror that is up to date.
        if may_write && jobs.is_empty() && needs_update {
            self.write_last_batch(&provider).await;
        }

        Ok(jobs)
    }

    fn remove_refused(&self, catalog: &Catalog, requests: &mut RequestedEntries) {
        let policy = self.writer.source.policy();
        requests.retain(|id, required_by| {
            let Err(mut denied) = check_addition(catalog, id, policy) else { return true };
            denied.needed_by.clone_from(required_by);
            self.refused.lock().push(*denied);
            false
        });
    }

    /// Adopts the packages that another program has listed, and updates `plan`. A dry run treats
    /// these packages as uncataloged archives, which need no download either.
    async fn adopt(
        &self,
        snapshot: &mut CatalogSnapshot,
        scope: &IndexScope,
        plan: &mut MirrorPlan,
    ) -> Result<(), Diagnostic> {
        let MirrorProviderWriter { mirror, options, .. } = self.writer;

        if options.mode == WriteMode::DryRun {
            if let Some(scan) = mirror.scan(snapshot.clone()).await? {
                plan.strays.extend(scan.stored_packages().map(provider_archive));
            }
        } else if mirror.adopt(snapshot).await? {
            *plan = mirror.backend().plan(&snapshot.catalog, scope).await?;
        }

        Ok(())
    }

    fn list_jobs(
        &self,
        provider: &Arc<ProviderState>,
        addr: &ProviderAddr,
        ids: Vec<PackageId>,
        plan: &MirrorPlan,
    ) -> Vec<PackageJob> {
        let broken: BTreeSet<_> = plan.broken().filter_map(PackageFile::package_id).collect();
        let mut strays: BTreeSet<PackageId> =
            plan.strays.iter().filter_map(|path| archive_at(addr, path)).collect();
        strays.retain(|id| provider.catalog.package(id).is_none());

        let job = |id, state, is_requested| PackageJob {
            provider: Arc::clone(provider),
            id,
            state,
            is_requested,
        };

        let mut jobs = Vec::new();
        for id in ids {
            if strays.remove(&id) {
                jobs.push(job(id, FileState::Stray, true));
            } else if broken.contains(&id) || provider.catalog.package(&id).is_none() {
                jobs.push(job(id, FileState::Missing, true));
            } else if self.is_sufficient(provider, &id) {
                self.report(self.kept(provider, id));
            } else {
                jobs.push(job(id, FileState::Cataloged, true));
            }
        }

        // Skip the archives of evicted versions, because a server is about to delete them.
        strays.retain(|id| {
            provider.catalog.evicted(&EntryId::Provider(id.version.clone())).is_none()
        });
        strays.retain(|id| provider.catalog.external(id).is_none());

        let policy = self.writer.source.policy();
        let denied =
            strays.iter().map(|id| policy.operator_rules().check_provider(addr, &id.version));
        policy.record_denied(denied.filter_map(Result::err));

        jobs.extend(strays.into_iter().map(|id| job(id, FileState::Stray, false)));
        jobs
    }

    /// Downloads and stores the packages, the largest first. A panic fails only its own package,
    /// unless it occurs while a catalog is written.
    async fn store_jobs(&self, jobs: Vec<PackageJob>) {
        let prepare = |job: PackageJob| async move {
            let result = match contain_panic(self.writer.source.package_meta(&job.id)).await {
                Ok(Ok(meta)) => {
                    let size = self.writer.downloader.estimated_size(&meta);
                    return PreparedWork::Work { size, work: (job, Box::new(meta)) };
                }
                Ok(Err(error)) => {
                    contain_panic(Box::pin(self.without_source(&job, error))).await.flatten()
                }
                // The panic may have cut a check short, so do not fall back to the mirror's copy.
                Err(panic) => Err(panic),
            };

            self.finish_job(&job, result).await;
            PreparedWork::Done(())
        };

        let work = |(job, meta): (PackageJob, Box<_>), slot| async move {
            let result = contain_panic(self.store_package(&job, &meta, &slot)).await.flatten();
            self.finish_job(&job, result).await;
        };

        let span = |job: &PackageJob| package_span(&job.id);
        run_largest_first(jobs, self.writer.options.jobs, span, prepare, work).await;
    }

    /// Reports the outcome of a job. Writes the catalog and its index files after each full batch and after
    /// the provider's last job, so that a killed run keeps its progress.
    async fn finish_job(&self, job: &PackageJob, result: JobResult) {
        let failed = |error| (PackageOutcome::failed("mirror", job.id.clone(), error), None);
        let (outcome, addition) = result.unwrap_or_else(failed);

        // Do not fail for an unrequested archive that is denied, so that a `deny` block can silence
        // a broken release.
        let rules = self.writer.source.policy().operator_rules();
        let is_denied = rules.check_provider(&outcome.id.addr, &outcome.id.version).is_err();

        if job.is_requested || (outcome.is_refused && !is_denied) {
            self.report_or_defer(outcome);
        } else if let Some(error) = &outcome.error {
            let reason = provender_foundation::diagnostic::with_causes(error);
            tracing::warn!("an archive in the mirror is not listed: {reason}");
        }

        let provider = &job.provider;
        if let Some(new) = addition {
            let mut batch = provider.batch.lock().await;
            batch.push(new);
            Box::pin(batch.write_if_full(self.writer)).await;
        }

        if provider.open_jobs.fetch_sub(1, Ordering::Relaxed) == 1 {
            Box::pin(self.write_last_batch(provider)).await;
        }
    }

    /// Writes the catalog and its index files, and reports the packages that it has rejected.
    async fn write_last_batch(&self, provider: &ProviderState) {
        let written =
            provider.batch.lock().await.write_and_clean_up(self.writer, &provider.catalog).await;

        match written {
            Ok(rejected) => {
                for (id, error) in rejected {
                    self.signers.lock().remove(&id.addr);
                    self.report(PackageOutcome::failed("mirror", id, error));
                }
            }
            Err(error) => {
                let error = error.context(format!("cannot mirror `{}`", provider.catalog.name()));
                self.summary.lock().failures.push(error);
            }
        }
    }

    /// The outcome for a package that its publisher has not built. A skipped package keeps its
    /// error until [`Self::report_unpublished`] has seen the other platforms.
    pub(super) fn unpublished(&self, id: PackageId, error: SourceError) -> PackageOutcome {
        let action = if self.skips_unpublished { Action::Skipped } else { Action::Failed };
        PackageOutcome { action, ..PackageOutcome::failed("mirror", id, error) }
    }

    /// Reports the skipped packages. They fail if their version has none of the platforms, unless
    /// only patterns lead to it.
    fn report_unpublished(&self) {
        let release = |row: &PackageOutcome| (row.id.addr.clone(), row.id.version.clone());
        let published: BTreeSet<_> = self.summary.lock().packages.iter().map(release).collect();

        let skipped = std::mem::take(&mut *self.skipped.lock());
        for outcome in skipped {
            let key = release(&outcome);
            if published.contains(&key) || self.matched.contains_key(&key) {
                self.report(PackageOutcome { error: None, ..outcome });
            } else {
                self.report(PackageOutcome { action: Action::Failed, ..outcome });
            }
        }
    }

    pub(super) fn report_or_defer(&self, outcome: PackageOutcome) {
        if outcome.action == Action::Skipped {
            self.skipped.lock().push(outcome);
        } else {
            self.report(outcome);
        }
    }

    fn report(&self, outcome: PackageOutcome) {
        if self.writer.options.mode == WriteMode::Write {
            self.writer.downloader.reporter.on_finish(&outcome);
        }
        self.summary.lock().packages.push(outcome);
    }
}

/// The platforms of all provider packages in a mirror.
pub(crate) async fn mirrored_platforms(mirror: &Mirror) -> Result<BTreeSet<Platform>, Diagnostic> {
    let mut platforms = BTreeSet::new();
    let mut snapshots = pin!(mirror.read_all().await?);
    while let Some(snapshot) = snapshots.try_next().await? {
        for release in snapshot.catalog.releases() {
            platforms.extend(release.stored_platforms());
        }
    }

    Ok(platforms)
}

/// The releases that neither tool can run, and the providers that a pattern has matched but of
/// which no version is mirrored.
fn passed_over(resolution: &Resolution) -> OmittedPackages {
    let mut omitted = OmittedPackages::default();

    for (addr, version) in &resolution.unsupported {
        let version = Some(version.to_string());
        let name = PackageName { version, ..PackageName::new(addr.to_string()) };
        omitted.omit(name, OmissionReason::Unrunnable);
    }
    for (addr, reason) in &resolution.skipped {
        omitted.omit(PackageName::new(addr.to_string()), OmissionReason::from(*reason));
    }

    omitted
}

fn group_by_provider(
    resolution: Resolution,
) -> BTreeMap<ProviderAddr, (Vec<PackageId>, RequestedEntries)> {
    let mut providers = BTreeMap::<_, (Vec<_>, RequestedEntries)>::new();
    for id in resolution.packages {
        let (ids, requests) = providers.entry(id.addr.clone()).or_default();
        requests.entry(EntryId::Provider(id.version.clone())).or_default();
        ids.push(id);
    }

    for (name, needed) in resolution.by {
        for (addr, versions) in needed {
            let Some((_, requests)) = providers.get_mut(&addr) else { continue };
            for version in versions {
                requests.entry(EntryId::Provider(version)).or_default().insert(name.clone());
            }
        }
    }

    providers
}

/// Lists the requested versions that were pruned again, in the catalog and the index files.
async fn write_restored_versions(
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
    requests: &RequestedEntries,
) -> Result<(), Diagnostic> {
    let is_pruned = |id| snapshot.catalog.get(id).is_some_and(|entry| entry.status().is_pruned());
    if !requests.keys().any(is_pruned) {
        return Ok(());
    }

    let restore = |catalog: &mut Catalog| {
        record_requests(catalog, requests);
        Ok(())
    };
    mirror.update(snapshot, restore).await
}

/// The entries that contradict their signatures. Blocks the thread.
fn damaged_entries(catalog: &Catalog) -> Vec<EntryId> {
    let is_damaged = |entry: &&Entry| check_consistency(catalog, [*entry]).is_err();
    catalog.entries().filter(is_damaged).map(Entry::id).collect()
}

fn are_recorded(catalog: &Catalog, requests: &RequestedEntries) -> bool {
    let mut recorded = catalog.clone();
    record_requests(&mut recorded, requests);
    recorded == *catalog
}

/// The package whose archive belongs at `path`.
fn archive_at(addr: &ProviderAddr, path: &MirrorPath) -> Option<PackageId> {
    let (version, platform) = parse_packed_name(path.as_str().rsplit('/').next()?, addr.ty())?;
    let id = PackageId { addr: addr.clone(), version, platform };
    (provider_archive(&id) == *path).then_some(id)
}

/// Warns that a host with a port cannot be used through a network mirror. The text names no
/// provider, so that it is printed once for each host.
fn warn_about_port(addr: &ProviderAddr) {
    let host = addr.hostname();
    if host.port().is_some() {
        notice!(
            "`{host}` has a port in its hostname, so the tools can use this mirror for it as a filesystem mirror or through `host` blocks, but not as a network mirror"
        );
    }
}

/// Warns about `allow` and `deny` blocks that match nothing. `offered` has all versions of the
/// providers whose registry was queried.
async fn warn_about_typos(
    mirror: &Mirror,
    rules: &ReleaseRules,
    offered: &RetainedVersions,
) -> Result<(), Diagnostic> {
    if rules.blocks().next().is_none() {
        return Ok(());
    }

    let mut known = KnownProviders::new();
    for id in mirror.backend().catalog_ids().await? {
        let CatalogId::Provider(addr) = &id else { continue };

        // The denial of a misspelled address creates a catalog, which must not hide the typo.
        let is_named =
            |rule: &Rule| rule.versions().is_some() && rule.releases.names_provider(addr);
        let has_only_denials = |snapshot: CatalogSnapshot| snapshot.catalog.has_only_denials();
        if !rules.blocks().any(is_named)
            || !mirror.read_intact(&id).await?.is_some_and(has_only_denials)
        {
            known.insert(addr.clone(), None);
        }
    }

    for (addr, versions) in offered {
        // Include the stored versions, because the registry may have withdrawn some.
        let catalog = mirror.read(&CatalogId::Provider(addr.clone())).await?.catalog;
        let stored = catalog.releases().filter(|release| !release.packages.is_empty());
        let stored = stored.map(|release| release.version.clone());
        known.insert(addr.clone(), Some(stored.chain(versions.iter().cloned()).collect()));
    }

    for typo in rules.likely_typos(&known) {
        tracing::warn!("{typo}");
    }

    Ok(())
}
