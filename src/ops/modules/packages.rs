//! Module packages on their way to where they are read. Each is fetched once per run or taken from
//! the package cache; further uses are copies (facts/modules 3.3).

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex as SyncMutex;
use tokio::sync::Mutex;

use crate::address::{ModuleAddr, PackageDir};
use crate::disk::{self, RootedPath, TempDir};
use crate::document::{LockedModule, PackageIdentity};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::modules::cache::CachedModules;
use crate::ops::modules::follow::Resolved;
use crate::ops::modules::mismatch::{Received, check_directory, check_package};
use crate::ops::modules::origins::ModulePackage;
use crate::ops::modules::put::{copy, put};
use crate::ops::modules::releases::{OfflineVersions, cached_release, note_release};
use crate::ops::{ModuleInstallError, ModuleOrigins};
use crate::package::check_placeable;
use crate::registry::{DirectArchive, NamedModule};
use crate::source::{GotModule, Subdir};
use crate::store::{ModuleKey, ModuleReleases, PackageCache};
use crate::version::ModuleVersion;

/// Where a package is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::ops) enum PackageOrigin {
    /// Fetched by a getter.
    Source(NamedModule),
    /// An archive that the registry itself serves.
    Direct(DirectArchive),
    /// The package cache, which had the package when it was checked: a locked package, or any
    /// package under `--offline`. `source` is the text for messages.
    Cached { key: ModuleKey, source: String },
}

impl PackageOrigin {
    /// Identifies uses of the same package by their exact text, as the tools do (facts 1.6).
    pub(in crate::ops) fn name(&self) -> String {
        match self {
            Self::Source(module) => module.module.package().to_owned(),
            Self::Direct(archive) => archive.url.to_string(),
            Self::Cached { key, .. } => format!("cached {}", key.digest()),
        }
    }
}

/// A package that was put somewhere in this run.
#[derive(Debug, Clone)]
struct Use {
    dir: RootedPath,
    received: Received,
    /// Whether the source points to this package now, as far as it was asked.
    is_current: bool,
}

/// The uses of a package. Locked while the package is fetched.
type Uses = Arc<Mutex<Vec<Use>>>;

/// A package that is only read.
pub(in crate::ops) struct Obtained {
    pub(in crate::ops) received: Received,
    /// The module's directory in it, according to its call and the registry.
    pub(in crate::ops) subdir: Subdir,
}

/// Obtains module packages for all commands that use them on this machine. A locked package comes
/// from an earlier use in this run or from the cache, without any request. Otherwise the source is
/// asked what it points to, and that package comes from an earlier use, from the cache, or from a
/// download, which is added to the cache.
pub(in crate::ops) struct ModulePackages<'g> {
    origins: &'g ModuleOrigins,
    releases: Option<ModuleReleases>,
    cached: CachedModules,
    /// The first use in each modules directory, by name.
    uses: SyncMutex<BTreeMap<String, Uses>>,
}

impl<'g> ModulePackages<'g> {
    pub(in crate::ops) fn new(origins: &'g ModuleOrigins, cache: Option<&PackageCache>) -> Self {
        Self {
            origins,
            releases: cache.map(PackageCache::module_releases),
            cached: CachedModules::new(cache),
            uses: SyncMutex::default(),
        }
    }

    pub(in crate::ops) fn origins(&self) -> &'g ModuleOrigins {
        self.origins
    }

    pub(in crate::ops) fn offline_versions(&self) -> OfflineVersions<'_> {
        OfflineVersions::Cache(self.releases.as_ref())
    }

    /// Puts the package of a call into the directory `target`, replacing what is there, and returns
    /// the module's directory in it. If it is not the locked package, `target` does not change.
    pub(in crate::ops) async fn place(
        &self,
        resolved: &Resolved,
        target: &RootedPath,
    ) -> Result<PackageDir, ModuleInstallError> {
        let locked = resolved.wanted.locked_package();
        let (origin, subdir) = self.locate(resolved).await?;
        if let (Subdir::Literal(directory), Some(locked)) = (&subdir, locked) {
            check_directory(locked, directory)?;
        }
        let uses = self.uses_of(&origin);
        let found = self.find(resolved, &origin, &uses, target, locked).await?;
        if found.dir != *target {
            check_package(&found.received, locked).await?;
            copy(found.dir.unchecked().to_owned(), target.to_owned()).await?;
            note_use(&mut *uses.lock().await, Use { dir: target.to_owned(), ..found });
        }
        let package = target.to_owned();
        let directory = on_blocking_pool(move || subdir.find(package.unchecked())).await?;
        locked.map_or(Ok(()), |locked| check_directory(locked, &directory))?;
        Ok(directory)
    }

    /// Returns the package of a call from an earlier use in this run, or puts it into the directory
    /// `target`. It may differ from the locked package; the caller has to compare them.
    pub(in crate::ops) async fn obtain(
        &self,
        resolved: &Resolved,
        target: &RootedPath,
    ) -> Result<Obtained, ModuleInstallError> {
        let (origin, subdir) = self.locate(resolved).await?;
        let uses = self.uses_of(&origin);
        let found = self.find(resolved, &origin, &uses, target, None).await?;
        Ok(Obtained { received: found.received, subdir })
    }

    /// Where the package is, and the module's directory in it. The registry is only asked if the
    /// cache is not enough.
    async fn locate(
        &self,
        Resolved { wanted, package, subdir }: &Resolved,
    ) -> Result<(PackageOrigin, Subdir), ModuleInstallError> {
        let (addr, version) = match package {
            ModulePackage::Release(addr, version) => (addr, version),
            ModulePackage::Remote(module) => {
                return Ok((PackageOrigin::Source(module.clone()), subdir.clone()));
            }
        };
        let (tool, is_offline) = (self.origins.tool(), self.origins.registry.is_none());
        let locked = wanted.locked_package();
        let cached = match &self.releases {
            Some(it) => cached_release(it, (addr, version), tool, locked, is_offline).await,
            None => None,
        };
        let (origin, inner) = match cached {
            Some(cached) => cached,
            None => self.ask_registry(addr, version).await?,
        };
        // The directory from the registry comes first, then that of the call (facts 2.3).
        Ok((origin, subdir.below(&inner)))
    }

    async fn ask_registry(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(PackageOrigin, PackageDir), ModuleInstallError> {
        let (origin, inner) = self.origins.locate(addr, version).await?;
        if let Some(releases) = &self.releases {
            let tool = self.origins.tool();
            note_release(releases, (addr, version), tool, &origin, &inner).await;
        }
        Ok((origin, inner))
    }

    fn uses_of(&self, origin: &PackageOrigin) -> Uses {
        let mut uses = self.uses.lock();
        Arc::clone(uses.entry(origin.name()).or_default())
    }

    /// An earlier use of the package, or a new one in `target` if the package is the `compared` one.
    async fn find(
        &self,
        resolved: &Resolved,
        origin: &PackageOrigin,
        uses: &Uses,
        target: &RootedPath,
        compared: Option<&LockedModule>,
    ) -> Result<Use, ModuleInstallError> {
        let mut uses = uses.lock().await;
        let expected = resolved.wanted.locked_package().map(|locked| &locked.identity);
        if let Some(earlier) = earlier_use(&uses, target, expected) {
            return Ok(earlier);
        }
        let place = target.to_owned();
        let staged = on_blocking_pool(move || TempDir::create_beside(&place)).await?;
        // Git and archives fill a subdirectory, so that the mode of the temporary directory does
        // not stay.
        let content = staged.path().join("package");
        let recalled = self.cached.recall(origin, expected, &content).await;
        let is_current = recalled.is_none();
        let got = match (recalled, earlier_use(&uses, target, None)) {
            (Some(identity), _) => GotModule::Files(identity),
            (None, Some(current)) => return Ok(current),
            (None, None) => self.current(resolved, origin, &content).await?,
        };
        let received = Received::new(got.identity(), target.unchecked().to_owned());
        if matches!(got, GotModule::Files(_)) {
            on_blocking_pool(move || check_placeable(content.unchecked())).await?;
        }
        put(got, staged, target, compared).await?;
        let placed = Use { dir: target.to_owned(), received, is_current };
        note_use(&mut uses, placed.clone());
        Ok(placed)
    }

    /// Puts the package that the source points to now into the new directory `content`.
    async fn current(
        &self,
        resolved: &Resolved,
        origin: &PackageOrigin,
        content: &RootedPath,
    ) -> Result<GotModule, ModuleInstallError> {
        let cached = if let Some(locked) = resolved.wanted.locked_package() {
            // The cache does not have the locked package, and no other package there is of use.
            self.packing(origin, locked, content).await?
        } else {
            let getter = &self.origins.getter;
            self.cached.take(origin, getter, content).await
        };
        if let Some(identity) = cached {
            return Ok(GotModule::Files(identity));
        }
        let located;
        let origin = if let (ModulePackage::Release(addr, version), PackageOrigin::Cached { .. }) =
            (&resolved.package, origin)
        {
            // The cache has lost the package.
            located = self.ask_registry(addr, version).await?.0;
            &located
        } else {
            origin
        };
        disk::create_dir_all(content)?;
        let got = self.origins.fetch(origin, content).await?;
        let identity = got.identity();
        // The user may set up git-lfs before the next run.
        let is_partial = matches!(identity, PackageIdentity::Commit(_))
            && self.origins.getter.git.lacks_large_files(content.unchecked()).await;
        if !is_partial {
            self.cached.keep(origin, &identity, content.unchecked()).await;
        }
        Ok(got)
    }

    /// For offline use behind a mirror: the cache has the mirror's archive of the locked files,
    /// whose digest differs from the locked one.
    async fn packing(
        &self,
        origin: &PackageOrigin,
        locked: &LockedModule,
        content: &RootedPath,
    ) -> Result<Option<PackageIdentity>, ModuleInstallError> {
        let getter = &self.origins.getter;
        if getter.http.is_some() || locked.version.is_none() {
            return Ok(None);
        }
        let Some(identity) = self.cached.take(origin, getter, content).await else {
            return Ok(None);
        };
        let received = Received::new(identity, content.unchecked().to_owned());
        let checked = check_package(&received, Some(locked)).await;
        if checked.is_err() {
            disk::remove_dir_all(content)?;
            return Ok(None);
        }
        Ok(Some(received.identity))
    }
}

/// An earlier use of the `expected` package, or else of the one that the source points to now.
/// Prefers a use beside `target`.
fn earlier_use(
    uses: &[Use],
    target: &RootedPath,
    expected: Option<&PackageIdentity>,
) -> Option<Use> {
    let is_wanted = |it: &&Use| match expected {
        Some(expected) => it.received.identity == *expected,
        None => it.is_current,
    };
    let wanted = || uses.iter().filter(is_wanted);
    let beside = wanted().find(|it| it.dir.unchecked().parent() == target.unchecked().parent());
    beside.or_else(|| wanted().next()).cloned()
}

fn note_use(uses: &mut Vec<Use>, new: Use) {
    let what = |it: &Use| (it.received.identity.clone(), it.is_current);
    let is_alike = |it: &Use| {
        it.dir.unchecked().parent() == new.dir.unchecked().parent() && what(it) == what(&new)
    };
    if !uses.iter().any(is_alike) {
        uses.push(new);
    }
}
