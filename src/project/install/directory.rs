//! `install` with addresses: unpacks providers into a filesystem mirror.

use provender_foundation::address::{PackageId, ProviderRequest};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::run_blocking;
use provender_foundation::version::Prereleases;
use provender_packages::cache::NeededContent;
use provender_packages::gate::Purpose;
use provender_packages::provider::{
    CachedProviderFetcher, LockedHashes, PackageError, PackageMeta, PlatformChoice, PreparedWork,
    ProviderRequirement, ProvidersDir, RequirementKind, VersionChoice, WorkerSlot, resolve,
    run_largest_first,
};
use provender_packages::report::{Action, PackageOutcome, Summary, package_span};
use provender_protocols::http::SpecifiedBy;

use crate::install::installer::ProviderInstaller;
use crate::roots::HashedPackage;

/// Installs the newest matching version of each provider for each platform. An installed package is
/// kept if the package cache knows its files. Anything else at its path is replaced, because the
/// directory is untrusted.
async fn install_providers(
    context: &RunContext<'_>,
    addresses: &[String],
    platforms: &[String],
    dir: &Path,
) -> Result<Summary, Diagnostic> {
    let requests = addresses.iter().map(|text| context.parse_provider(text));
    let requests: Vec<_> = requests.collect::<Result<_, _>>()?;
    let platforms = PlatformChoice::Listed(parse_platforms(platforms)?);

    let sources = SourceChoice::MirrorOrMethodsExcept(dir);
    let clients = context.clients(FetchRules { sources, ..FetchRules::INSTALL })?;
    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = &clients.downloader(&*reporter, cache.as_ref());
    let source = &*clients.source;
    let jobs = context.settings.jobs;

    let requirement = |request: &ProviderRequest| ProviderRequirement {
        addr: request.addr.clone(),
        constraints: request.constraints.clone(),
        choice: VersionChoice::Newest,
        previous: None,
        locked: Vec::new(),
        by: None,
        host_by: SpecifiedBy::User,
        kind: RequirementKind::Required,
    };
    let requirements: Vec<ProviderRequirement> = requests.iter().map(requirement).collect();
    let prereleases = Prereleases::ExactOnly;
    let resolution = resolve(source, &requirements, &platforms, prereleases, jobs).await;

    let providers_dir = ProvidersDir::for_mirror(ConfinedPath::new(dir));
    let installer = ProviderInstaller {
        cached_fetcher: CachedProviderFetcher { source, downloader },
        providers_dir: &providers_dir,
        // A mirror must not depend on a directory that its user can empty at any time.
        plugin_cache: None,
    };

    downloader.reporter.on_plan(resolution.packages.len());
    let finished = |outcome: PackageOutcome| {
        downloader.reporter.on_finish(&outcome);
        outcome
    };
    let failed = |id, failure| finished(PackageOutcome::failed("install", id, failure));

    let installer = &installer;
    let prepare = |id: PackageId| async move {
        match prepare(installer, &id).await {
            Ok(PreparedWork::Done(outcome)) => PreparedWork::Done(finished(outcome)),
            Ok(work) => work,
            Err(failure) => PreparedWork::Done(failed(id, failure)),
        }
    };
    let work = |(id, meta): (PackageId, PackageMeta), slot: WorkerSlot| async move {
        let installed = async {
            let admitted = installer.cached_fetcher.admit(&id, Purpose::Recheck).await?;
            installer.install(&admitted, &id, Some(meta), LockedHashes::Unlocked, &slot).await
        };
        match installed.await {
            Ok(package) => finished(installed_outcome(id, package)),
            Err(failure) => failed(id, failure),
        }
    };

    let packages = run_largest_first(resolution.packages, jobs, package_span, prepare, work).await;

    let mut summary = Summary { packages, failures: resolution.failures, ..Summary::default() };
    summary.failures.extend(resolution.refused.into_iter().map(Into::into));
    summary.sort();
    Ok(summary)
}

async fn prepare(
    installer: &ProviderInstaller<'_>,
    id: &PackageId,
) -> Result<PreparedWork<(PackageId, PackageMeta), PackageOutcome>, PackageError> {
    if is_verified(installer, id).await? {
        let kept = PackageOutcome::new(id.clone(), Action::Kept, None, None);
        return Ok(PreparedWork::Done(kept));
    }

    let CachedProviderFetcher { source, downloader } = installer.cached_fetcher;
    let meta = source.package_meta(id).await?;
    Ok(PreparedWork::Work { size: downloader.estimated_size(&meta), work: (id.clone(), meta) })
}

/// Whether the installed files match a verified archive of this package in the cache.
async fn is_verified(
    installer: &ProviderInstaller<'_>,
    id: &PackageId,
) -> Result<bool, PackageError> {
    let Some(cache) = installer.cached_fetcher.downloader.cache.cloned() else {
        return Ok(false);
    };

    let dir = installer.providers_dir.dir(id);
    let h1 = run_blocking(move || {
        // A mirror must not depend on the target of a link.
        let is_real_dir = dir.checked_exists().unwrap_or(false);
        if is_real_dir { cache.hash_installed_dir(dir.unchecked()) } else { None }
    });
    let Some(h1) = h1.await else {
        return Ok(false);
    };

    let locked_hashes = LockedHashes::Locked(std::slice::from_ref(&h1));
    let cached = installer.cached_fetcher.lookup(id, locked_hashes, NeededContent::Hashes).await?;
    Ok(cached.is_some())
}

fn installed_outcome(id: PackageId, package: HashedPackage) -> PackageOutcome {
    PackageOutcome::new(id, Action::Installed, Some(package.verdict), package.size)
}
