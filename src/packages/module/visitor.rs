//! Follows the calls of module trees and fetches their packages. All commands share this loop, and
//! each handles the packages in its own `ModuleVisitor`.
//!
//! Works level by level: the modules that are on disk are read, then the packages of all modules
//! that they call are obtained at once, each only once, and so on until every call is done.
//! Only the requests overlap. Calls are read and recorded in a fixed order.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};
use tracing::Instrument;

use provender_configuration::ModuleWalk;
use provender_foundation::diagnostic::{ErrorKind, ErrorScope};
use provender_foundation::hash::PackageIdentity;

use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::CachedModuleFetcher;
use crate::module::job::{ModuleJob, ResolvedModuleJob};
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::ModuleResolver;
use crate::report::module_span;

/// The steps in which commands differ when they follow module calls.
///
/// Installing, resolving and mirroring each implement this trait. For each level of the module
/// tree, [`visit_modules`] calls `next_calls`, then `fetch` for each package, then `record` for
/// each call. Only `fetch` runs concurrently, so results are recorded in a fixed order.
#[expect(async_fn_in_trait, reason = "the walk is never sent to another thread")]
pub trait ModuleVisitor {
    /// The result of fetching one module.
    type Module;
    /// Why one call failed. Errors from resolving the call are converted to it.
    type Error: From<ModuleInstallError>;

    /// The fetcher that `fetch` uses, if that checks out the commits of repositories.
    fn fetcher(&self) -> Option<&CachedModuleFetcher<'_>> {
        None
    }

    /// The walks that `next_calls` advances, so that those of all visitors are read at once.
    fn walks(&mut self) -> Vec<&mut ModuleWalk> {
        Vec::new()
    }

    /// Reads the modules that are on disk, and returns the calls that need a package. `None` ends
    /// the walk.
    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>>;

    /// Obtains a package for all calls of a level that need it. Each call has its own result.
    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<Self::Module, Self::Error>)>;

    /// Records the result of a call in its tree.
    async fn record(&mut self, job: ModuleJob, result: Result<Self::Module, Self::Error>);
}

/// A visitor, and the sources of its packages.
pub struct VisitDriver<'v, V> {
    pub visitor: &'v mut V,
    pub resolver: &'v ModuleResolver,
    pub offline: OfflineVersions<'v>,
}

/// The calls of a level that need the same package, by the index of their visit.
type PackageCalls = BTreeMap<usize, Vec<ResolvedModuleJob>>;

/// Follows the calls of all `visits` together, with up to `jobs` packages at once.
pub async fn visit_modules<V: ModuleVisitor>(mut visits: Vec<VisitDriver<'_, V>>, jobs: usize) {
    while !visits.is_empty() {
        let level = next_level(&mut visits).await;
        let packages = resolve_level(&mut visits, level, jobs).await;
        announce_refs(&visits, &packages);

        // Unlike `buffered`, this starts further downloads while the first one is still running.
        let fetching = stream::iter(packages.into_iter().enumerate())
            .map(async |(position, calls)| (position, fetch_package(&visits, calls).await));
        let fetched: BTreeMap<_, _> = fetching.buffer_unordered(jobs).collect().await;

        for (index, job, result) in fetched.into_values().flatten() {
            visits[index].visitor.record(job, result).await;
        }
    }
}

/// Removes the visits that have ended. Returns the calls of the others, each with its visit's
/// index.
async fn next_level<V: ModuleVisitor>(
    visits: &mut Vec<VisitDriver<'_, V>>,
) -> Vec<(usize, ModuleJob)> {
    ModuleWalk::read_together(visits.iter_mut().flat_map(|visit| visit.visitor.walks()));

    let mut level = Vec::new();
    for visit in std::mem::take(visits) {
        if let Some(calls) = visit.visitor.next_calls().await {
            level.extend(calls.into_iter().map(|job| (visits.len(), job)));
            visits.push(visit);
        }
    }

    level
}

/// Selects the versions of a level, and groups its calls by package. Records the failures.
async fn resolve_level<V: ModuleVisitor>(
    visits: &mut [VisitDriver<'_, V>],
    level: Vec<(usize, ModuleJob)>,
    jobs: usize,
) -> Vec<PackageCalls> {
    // Register all hosts before the first request. Otherwise timing would decide whether a request
    // may use the user's logins or private network (promise 6).
    for (index, job) in &level {
        visits[*index].resolver.register_call_host(&job.call);
    }

    let resolving = stream::iter(level).map(|(index, job)| {
        let VisitDriver { resolver, offline, .. } = visits[index];
        let span = module_span(&job.call);
        async move { (index, resolver.resolve(job, offline).instrument(span).await) }
    });
    let resolved: Vec<_> = resolving.buffered(jobs).collect().await;

    let mut packages: BTreeMap<_, PackageCalls> = BTreeMap::new();
    for (index, resolved) in resolved {
        match resolved {
            Ok(resolved) => {
                let calls = packages.entry(resolved.package_key()).or_default();
                calls.entry(index).or_default().push(resolved);
            }
            Err((job, error)) => visits[index].visitor.record(job, Err(error.into())).await,
        }
    }

    packages.into_values().collect()
}

/// Lets git fetch the refs that a level needs from one repository together.
fn announce_refs<V: ModuleVisitor>(visits: &[VisitDriver<'_, V>], packages: &[PackageCalls]) {
    let mut by_url = BTreeMap::new();
    for (index, calls) in packages.iter().filter_map(PackageCalls::first_key_value) {
        if let Some(fetcher) = visits[*index].visitor.fetcher()
            && let Some(source) = fetcher.git_download(&calls[0])
        {
            let reference = source.reference.clone();
            let first = (fetcher.resolver(), source.clone(), BTreeSet::new());
            by_url.entry(source.url).or_insert(first).2.extend(reference);
        }
    }

    for (resolver, source, refs) in by_url.into_values().filter(|(.., refs)| refs.len() > 1) {
        resolver.downloader.git.expected_tags.add(&source, refs.into_iter().collect());
    }
}

/// Passes one package to one visitor after another. The later ones reuse the download, and do not
/// fail because of an earlier one's directory or lock entry.
async fn fetch_package<V: ModuleVisitor>(
    visits: &[VisitDriver<'_, V>],
    calls: PackageCalls,
) -> Vec<(usize, ModuleJob, Result<V::Module, V::Error>)> {
    // Calls that the user names go first, since they may use the user's credentials.
    let mut groups = Vec::from_iter(calls);
    for (_, calls) in &mut groups {
        calls.sort_by_key(|resolved| resolved.job.call.origin);
    }
    groups.sort_by_key(|(_, calls)| calls[0].job.call.origin);

    let mut results = Vec::new();
    for (index, calls) in groups {
        let span = module_span(&calls[0].job.call);
        let fetched = Box::pin(visits[index].visitor.fetch(calls)).instrument(span).await;
        results.extend(fetched.into_iter().map(|(job, result)| (index, job, result)));
    }

    results
}

impl ResolvedModuleJob {
    /// A sort key that is equal for calls that need the same package. Locked packages come first,
    /// because the cache may have them even if the source fails.
    fn package_key(&self) -> (String, bool, Option<PackageIdentity>) {
        let locked = self.job.locked_package().map(|locked| locked.identity.clone());
        (self.package.key(), locked.is_none(), locked)
    }
}

/// Fetches the modules of calls that need the same package. The first call runs alone, then all
/// others run at once. If the package cannot be fetched, only the first call reports the reason.
pub async fn fetch_each<T>(
    calls: Vec<ResolvedModuleJob>,
    jobs: usize,
    fetch: impl AsyncFn(&ResolvedModuleJob) -> Result<T, ModuleInstallError>,
) -> Vec<(ModuleJob, Result<T, ModuleInstallError>)> {
    let mut calls = calls.into_iter();
    let Some(first) = calls.next() else {
        return Vec::new();
    };

    let module = fetch(&first).await;
    let is_package_error = module.as_ref().is_err_and(ModuleInstallError::is_package_error);
    let key = first.job.call.key.to_string();
    let mut results = vec![(first.job, module)];

    let others = stream::iter(calls).map(async |resolved| {
        let module = if is_package_error {
            let message = format!("its package could not be installed for module `{key}` either");
            Err(ModuleInstallError::Call(
                ErrorKind::Local.error(message).with_scope(ErrorScope::Package),
            ))
        } else {
            fetch(&resolved).instrument(module_span(&resolved.job.call)).await
        };
        (resolved.job, module)
    });
    results.extend(others.buffered(jobs).collect::<Vec<_>>().await);

    results
}
