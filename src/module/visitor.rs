//! The walk over trees of modules whose packages have to be obtained. All commands take it, and
//! each decides what it does with a package.
//!
//! Works level by level: the modules that are on disk are read, then the packages of all modules
//! that they call are obtained at once, each only once, and so on until every call is done.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use tracing::{Instrument, Span};

use crate::configuration::UnresolvedCall;
use crate::diagnostic::ExitCode;
use crate::hash::PackageIdentity;
use crate::lockfile::LockedModule;
use crate::module::error::ModuleInstallError;
use crate::module::getter::Subdir;
use crate::module::lock_check::pins_package;
use crate::module::releases::OfflineVersions;
use crate::module::resolver::{ModulePackage, ModuleResolver};
use crate::report::module_span;
use crate::version::ModuleVersion;

/// A call whose module is wanted.
pub(crate) struct ModuleJob {
    /// The number of the tree, for commands that follow several at once.
    pub(crate) tree_index: usize,
    pub(crate) call: UnresolvedCall,
    /// The lock entry that the package has to match.
    pub(crate) locked: Option<LockedModule>,
    /// For modules from registries. `None` until it is selected.
    pub(crate) version: Option<ModuleVersion>,
    /// The version in the module lock, if another one may be selected. It may have any age.
    pub(crate) previous: Option<ModuleVersion>,
}

impl ModuleJob {
    /// A call that keeps the version of its lock entry.
    pub(crate) fn new(call: UnresolvedCall, locked: Option<LockedModule>) -> Self {
        let version = locked.as_ref().and_then(|locked| locked.version.clone());
        Self { tree_index: 0, call, locked, version, previous: None }
    }

    /// The lock entry, if it identifies a package.
    pub(crate) fn locked_package(&self) -> Option<&LockedModule> {
        self.locked.as_ref().filter(|locked| pins_package(locked, &self.call.source))
    }
}

/// A call, and the package that it leads to.
pub(crate) struct ResolvedModuleJob {
    pub(crate) job: ModuleJob,
    pub(crate) package: ModulePackage,
    /// The module's directory in the package, as the call names it.
    pub(crate) subdir: Subdir,
}

/// A command that follows the calls of modules.
pub(crate) trait ModuleVisitor {
    /// What is known of a module once its package is there.
    type Module;
    type Error: From<ModuleInstallError>;

    /// Reads the modules that are on disk, and returns the calls of others. `None` ends the walk.
    async fn next_calls(&mut self) -> Option<Vec<ModuleJob>>;

    /// Obtains a package for all calls of a level that need it.
    async fn fetch(
        &self,
        calls: Vec<ResolvedModuleJob>,
    ) -> Vec<(ModuleJob, Result<Self::Module, Self::Error>)>;

    /// Enters the result of a call into its tree.
    async fn record(&mut self, job: ModuleJob, result: Result<Self::Module, Self::Error>);
}

/// Follows all calls, with up to `jobs` packages at once.
pub(crate) async fn visit_modules(
    visitor: &mut impl ModuleVisitor,
    resolver: &ModuleResolver,
    offline: OfflineVersions<'_>,
    jobs: usize,
) {
    while let Some(job) = visitor.next_calls().await {
        let resolving = stream::iter(job).map(|job| {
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
            // What the user names may be fetched with the user's logins.
            calls.sort_by_key(|it| !it.job.call.is_user_named);
            let span = calls.first().map_or_else(Span::none, |it| module_span(&it.job.call));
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

/// Gets the modules of calls that need the same package: that of the first call, then all others at
/// once. If that fails, only the first call reports the reason.
pub(crate) async fn fetch_each<T>(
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
            Err(ModuleInstallError::Call(ExitCode::Local.error(message)))
        } else {
            fetch(&resolved).instrument(module_span(&resolved.job.call)).await
        };
        (resolved.job, module)
    });
    results.extend(others.buffer_unordered(jobs).collect::<Vec<_>>().await);
    results
}
