//! The packages of a tree of root modules. Each package is obtained once and then installed
//! wherever it is needed.
//!
//! A package is installed in one root module after another, so that no worker waits for another
//! one's download while it could process a different package. The first root module downloads the
//! package into the package cache, and the others take it from there. Without a package cache, a
//! temporary one is used, which is deleted at the end of the run.

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures_util::future::join_all;
use tokio::sync::{OnceCell, Semaphore};

use crate::address::Tool;
use crate::document::PackageId;
use crate::failure::Diagnostic;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::install::one::Order;
use crate::ops::install::site::{Done, Site, VERB};
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::results::outcome::package_error;
use crate::ops::spans::package_span;
use crate::ops::{Fetcher, PackageFailure};
use crate::store::PackageCache;

/// The packages, each with the root modules that need it, in their order.
pub(in crate::ops) type Needs<'a> = BTreeMap<PackageId, Vec<&'a Site<'a>>>;

/// Installs all packages in the root modules `sites`, `jobs` at a time.
pub(in crate::ops) async fn install_packages<'a>(
    sites: &[&'a Site<'a>],
    needs: Needs<'a>,
    fetcher: &Fetcher<'_>,
    jobs: usize,
) {
    fetcher.reporter.planned(needs.values().map(Vec::len).sum());
    let with_packages = sites.iter().filter(|site| site.account.expects_packages());
    let data_dirs =
        with_packages.map(|site| site.account.root.module.data_dir.unchecked().to_owned());
    let work = Work {
        fetcher,
        checks: Semaphore::new(jobs),
        own_cache: OnceCell::new(),
        own_cache_dirs: data_dirs.collect(),
    };
    let prepare = |(id, sites)| work.prepare(id, sites);
    let install = |needed, slot| work.install(needed, slot);
    heaviest_first(needs, jobs, |(id, _)| package_span(id), prepare, install).await;
}

/// A package that is missing in some root modules.
struct Needed<'a> {
    id: PackageId,
    missing: Vec<&'a Site<'a>>,
    /// What is known about the package, for the first of them.
    order: Result<Order, PackageFailure>,
}

/// Why a package could not be obtained, by tool. It may still succeed for a root module of another
/// tool.
#[derive(Default)]
struct Failures(BTreeMap<Tool, Diagnostic>);

impl Failures {
    /// Returns the error for a failure, and records it if the other root modules would fail, too.
    fn note(&mut self, tool: Tool, id: &PackageId, failure: PackageFailure) -> Diagnostic {
        let is_about_package = failure.is_about_package();
        let error = package_error(VERB, id, failure);
        if is_about_package {
            self.0.insert(tool, error.clone());
        }
        error
    }
}

/// What the work on all packages shares.
struct Work<'a> {
    fetcher: &'a Fetcher<'a>,
    /// Limits how many installed packages are checked at once.
    checks: Semaphore,
    /// A cache for this run only.
    own_cache: OnceCell<Option<PackageCache>>,
    /// Directories where it can be created.
    own_cache_dirs: Vec<PathBuf>,
}

impl Work<'_> {
    /// Checks where the package is already installed, and asks the source about it if it is missing
    /// anywhere.
    async fn prepare<'s>(
        &self,
        id: PackageId,
        sites: Vec<&'s Site<'s>>,
    ) -> Prepared<Needed<'s>, ()> {
        let checks = sites.into_iter().map(|site| self.at_hand(site, &id));
        let mut missing = Vec::new();
        for (site, found) in join_all(checks).await {
            match found.map_err(|failure| package_error(VERB, &id, failure)) {
                Ok(None) => missing.push(site),
                Ok(Some(done)) => site.enter(&id, Ok(done)).await,
                Err(error) => site.enter(&id, Err(error)).await,
            }
        }
        let Some(first) = missing.first() else {
            return Prepared::Done(());
        };
        let order = first.order(self.fetcher, &id).await;
        let meta = order.as_ref().ok().and_then(|order| order.meta.as_ref());
        Prepared::Work {
            weight: meta.map_or(0, |meta| self.fetcher.weight(meta)),
            work: Needed { id, missing, order },
        }
    }

    /// The root module, and the package if it is already installed or available without a download.
    async fn at_hand<'s>(
        &self,
        site: &'s Site<'s>,
        id: &PackageId,
    ) -> (&'s Site<'s>, Result<Option<Done>, PackageFailure>) {
        let _permit = self.checks.acquire().await;
        (site, site.at_hand(id, self.fetcher).await)
    }

    /// Obtains the package and installs it wherever it is missing.
    async fn install(&self, needed: Needed<'_>, slot: Slot) {
        let fetcher = Fetcher {
            cache: self.cache_for(needed.missing.len()).await,
            sizes: self.fetcher.sizes.clone(),
            signers: self.fetcher.signers.clone(),
            ..*self.fetcher
        };
        let id = needed.id;
        let mut order = Some(needed.order);
        let mut failures = Failures::default();
        for site in needed.missing {
            let result = if let Some(earlier) = failures.0.get(&site.tool()) {
                recall(site, &fetcher, &id, earlier).await
            } else {
                let installed = install(site, &fetcher, &id, order.take(), &slot).await;
                installed.map_err(|failure| failures.note(site.tool(), &id, failure))
            };
            site.enter(&id, result).await;
        }
    }

    /// The cache for a package that is missing in `places` root modules.
    async fn cache_for(&self, places: usize) -> Option<&PackageCache> {
        if self.fetcher.cache.is_some() || places < 2 {
            return self.fetcher.cache;
        }
        let dirs = self.own_cache_dirs.clone();
        let make = || on_blocking_pool(move || cache_in_one_of(&dirs));
        self.own_cache.get_or_init(make).await.as_ref()
    }
}

/// Creates a cache in the first directory where that is possible. From there, files can be linked
/// to their places. The next run looks for partial downloads in the same order.
fn cache_in_one_of(dirs: &[PathBuf]) -> Option<PackageCache> {
    dirs.iter().find_map(|dir| {
        let made = PackageCache::temporary_in(dir);
        made.inspect_err(|error| tracing::info!("cannot create a temporary package cache: {error}"))
            .ok()
    })
}

async fn install(
    site: &Site<'_>,
    fetcher: &Fetcher<'_>,
    id: &PackageId,
    order: Option<Result<Order, PackageFailure>>,
    slot: &Slot,
) -> Result<Done, PackageFailure> {
    let order = match order {
        Some(order) => order?,
        None => site.order(fetcher, id).await?,
    };
    site.install(fetcher, order, slot).await
}

/// Uses what the lock file and the cache prove, without repeating a request that failed before.
async fn recall(
    site: &Site<'_>,
    fetcher: &Fetcher<'_>,
    id: &PackageId,
    earlier: &Diagnostic,
) -> Result<Done, Diagnostic> {
    let recalled = site.install_recalled(fetcher, id).await;
    let recalled = recalled.map_err(|failure| package_error(VERB, id, failure))?;
    recalled.ok_or_else(|| earlier.clone())
}
