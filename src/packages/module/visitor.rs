//! Follows the calls of module trees and fetches their packages. All commands share this loop, and
//! each handles the packages in its own `ModuleVisitor`.
//!
//! Works level by level: the modules that are on disk are read, then the packages of all modules
//! that they call are obtained at once, each only once, and so on until every call is done.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tracing::{Instrument, Span};

use provender_foundation::diagnostic::{ExitCode, Scope};
use provender_foundation::hash::PackageIdentity;

use crate::module::error::ModuleInstallError;
use crate::module::job::{ModuleJob, ResolvedModuleJob};
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::ModuleResolver;
use crate::report::module_span;

/// A command that follows the calls of modules.
#[expect(async_fn_in_trait, reason = "the walk is never sent to another thread")]
pub trait ModuleVisitor {
    /// The result of fetching one module.
    type Module;
    /// Why one call failed. Errors from resolving the call are converted to it.
    type Error: From<ModuleInstallError>;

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

/// Follows all calls, with up to `jobs` packages at once.
pub async fn visit_modules(
    visitor: &mut impl ModuleVisitor,
    resolver: &ModuleResolver,
    offline: OfflineVersions<'_>,
    jobs: usize,
) {
    while let Some(level) = visitor.next_calls().await {
        let resolving = stream::iter(level).map(|job| {
            let span = module_span(&job.call);
            resolver.resolve(job, offline).instrument(span)
        });
        let resolved: Vec<_> = resolving.buffered(jobs).collect().await;

        let mut packages: BTreeMap<_, Vec<ResolvedModuleJob>> = BTreeMap::new();
        for resolved in resolved {
            match resolved {
                Ok(resolved) => packages.entry(resolved.package_key()).or_default().push(resolved),
                Err((job, error)) => visitor.record(job, Err(error.into())).await,
            }
        }

        let fetching = stream::iter(packages.into_values()).map(|mut calls| {
            // Calls that the user names go first, since they may use the user's credentials.
            calls.sort_by_key(|resolved| resolved.job.call.origin);
            let span =
                calls.first().map_or_else(Span::none, |resolved| module_span(&resolved.job.call));
            visitor.fetch(calls).instrument(span)
        });
        let fetched: Vec<_> = fetching.buffer_unordered(jobs).collect().await;

        for (job, result) in fetched.into_iter().flatten() {
            visitor.record(job, result).await;
        }
    }
}

impl ResolvedModuleJob {
    /// Equal for calls that need the same package. Locked packages come first, because the cache
    /// may have them even if the source fails.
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
            Err(ModuleInstallError::Call(ExitCode::Local.error(message).with_scope(Scope::Package)))
        } else {
            fetch(&resolved).instrument(module_span(&resolved.job.call)).await
        };
        (resolved.job, module)
    });
    results.extend(others.buffer_unordered(jobs).collect::<Vec<_>>().await);

    results
}
