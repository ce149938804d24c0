//! The walk over trees of modules whose packages have to be obtained. All commands take it, and
//! each decides what it does with a package.
//!
//! Works level by level: the modules that are on disk are read, then the packages of all modules
//! that they call are obtained at once, each only once, and so on until every call is done.

use std::collections::BTreeMap;

use futures_util::StreamExt;
use futures_util::stream;
use tracing::{Instrument, Span};

use crate::config::OpenCall;
use crate::document::{LockedModule, PackageIdentity};
use crate::failure::ExitCode;
use crate::ops::modules::binding::tells_package;
use crate::ops::modules::origins::ModulePackage;
use crate::ops::modules::releases::OfflineVersions;
use crate::ops::spans::module_span;
use crate::ops::{ModuleInstallError, ModuleOrigins};
use crate::source::Subdir;
use crate::version::ModuleVersion;

/// A call whose module is wanted.
pub(in crate::ops) struct Wanted {
    /// The number of the tree, for commands that follow several at once.
    pub(in crate::ops) tree: usize,
    pub(in crate::ops) call: OpenCall,
    /// The lock entry that the package has to match.
    pub(in crate::ops) locked: Option<LockedModule>,
    /// For modules from registries. `None` until it is selected.
    pub(in crate::ops) version: Option<ModuleVersion>,
    /// The version in the module lock, if another one may be selected. It may have any age.
    pub(in crate::ops) previous: Option<ModuleVersion>,
}

impl Wanted {
    /// A call that keeps the version of its lock entry.
    pub(in crate::ops) fn of(call: OpenCall, locked: Option<LockedModule>) -> Self {
        let version = locked.as_ref().and_then(|locked| locked.version.clone());
        Self { tree: 0, call, locked, version, previous: None }
    }

    /// The lock entry, if it identifies a package.
    pub(in crate::ops) fn locked_package(&self) -> Option<&LockedModule> {
        self.locked.as_ref().filter(|locked| tells_package(locked, &self.call.source))
    }
}

/// A call, and the package that it leads to.
pub(in crate::ops) struct Resolved {
    pub(in crate::ops) wanted: Wanted,
    pub(in crate::ops) package: ModulePackage,
    /// The module's directory in the package, as the call names it.
    pub(in crate::ops) subdir: Subdir,
}

/// A command that follows the calls of modules.
pub(in crate::ops) trait Follower {
    /// What is known of a module once its package is there.
    type Module;
    type Error: From<ModuleInstallError>;

    /// Reads the modules that are on disk, and returns the calls of others. `None` ends the walk.
    async fn advance(&mut self) -> Option<Vec<Wanted>>;

    /// Obtains a package for all calls of a level that need it.
    async fn obtain(
        &self,
        calls: Vec<Resolved>,
    ) -> Vec<(Wanted, Result<Self::Module, Self::Error>)>;

    /// Enters the result of a call into its tree.
    async fn enter(&mut self, wanted: Wanted, result: Result<Self::Module, Self::Error>);
}

/// Follows all calls, with up to `jobs` packages at once.
pub(in crate::ops) async fn follow(
    follower: &mut impl Follower,
    origins: &ModuleOrigins,
    offline: OfflineVersions<'_>,
    jobs: usize,
) {
    while let Some(wanted) = follower.advance().await {
        let resolving = stream::iter(wanted).map(|wanted| {
            let span = module_span(&wanted.call);
            origins.resolve(wanted, offline).instrument(span)
        });
        let resolved: Vec<_> = resolving.buffered(jobs).collect().await;
        let mut packages: BTreeMap<_, Vec<Resolved>> = BTreeMap::new();
        for resolved in resolved {
            match resolved {
                Ok(resolved) => packages.entry(resolved.key()).or_default().push(resolved),
                Err((wanted, error)) => follower.enter(wanted, Err(error.into())).await,
            }
        }
        let obtaining = stream::iter(packages.into_values()).map(|mut calls| {
            // What the user names may be fetched with the user's logins.
            calls.sort_by_key(|it| !it.wanted.call.is_named);
            let span = calls.first().map_or_else(Span::none, |it| module_span(&it.wanted.call));
            follower.obtain(calls).instrument(span)
        });
        let obtained: Vec<_> = obtaining.buffer_unordered(jobs).collect().await;
        for (wanted, result) in obtained.into_iter().flatten() {
            follower.enter(wanted, result).await;
        }
    }
}

impl Resolved {
    /// Equal for calls that need the same package. Locked packages come first, because the cache
    /// may have them even if the source fails.
    fn key(&self) -> (String, bool, Option<PackageIdentity>) {
        let locked = self.wanted.locked_package().map(|locked| locked.identity.clone());
        (self.package.name(), locked.is_none(), locked)
    }
}

/// Gets the modules of calls that need the same package: that of the first call, then all others at
/// once. If that fails, only the first call reports the reason.
pub(in crate::ops) async fn get_each<T>(
    calls: Vec<Resolved>,
    jobs: usize,
    get: impl AsyncFn(&Resolved) -> Result<T, ModuleInstallError>,
) -> Vec<(Wanted, Result<T, ModuleInstallError>)> {
    let mut calls = calls.into_iter();
    let Some(first) = calls.next() else {
        return Vec::new();
    };
    let module = get(&first).await;
    let lacks_package = module.as_ref().is_err_and(ModuleInstallError::is_about_package);
    let key = first.wanted.call.key.to_string();
    let mut done = vec![(first.wanted, module)];
    let others = stream::iter(calls).map(async |resolved| {
        let module = if lacks_package {
            let message = format!("its package could not be installed for module `{key}` either");
            Err(ModuleInstallError::Call(ExitCode::Local.error(message)))
        } else {
            get(&resolved).instrument(module_span(&resolved.wanted.call)).await
        };
        (resolved.wanted, module)
    });
    done.extend(others.buffer_unordered(jobs).collect::<Vec<_>>().await);
    done
}
