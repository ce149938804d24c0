//! What the package cache knows about modules from registries: locked packages, which need no
//! request, and the versions that are available under `--offline`, which a mirror lists as well.

use crate::address::{ModuleAddr, PackageDir, Tool};
use crate::document::LockedModule;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::modules::packages::PackageOrigin;
use crate::store::{ModuleMirror, ModuleRelease, ModuleReleases};
use crate::version::ModuleVersion;

/// The package of a version, and the module's directory in it, if the cache is enough to get it:
/// because it has the locked package, or because no registry can be asked.
pub(in crate::ops) async fn cached_release(
    releases: &ModuleReleases,
    (addr, version): (&ModuleAddr, &ModuleVersion),
    tool: Tool,
    locked: Option<&LockedModule>,
    is_offline: bool,
) -> Option<(PackageOrigin, PackageDir)> {
    let (releases, addr, version) = (releases.clone(), addr.clone(), version.clone());
    let identity = locked.map(|locked| locked.identity.clone());
    let release = on_blocking_pool(move || {
        let release = releases.find(&addr, tool, &version)?;
        let holds = identity.is_some_and(|identity| releases.holds(&release, &identity));
        (holds || is_offline).then_some(release)
    });
    let ModuleRelease { key, source, subdir } = release.await?;
    Some((PackageOrigin::Cached { key, source }, subdir))
}

/// What lists the versions of modules under `--offline`.
#[derive(Clone, Copy)]
pub(in crate::ops) enum OfflineVersions<'r> {
    /// The package cache, if it is in use.
    Cache(Option<&'r ModuleReleases>),
    Mirror(&'r ModuleMirror),
}

impl OfflineVersions<'_> {
    pub(in crate::ops) async fn of(self, addr: &ModuleAddr, tool: Tool) -> Vec<ModuleVersion> {
        let addr = addr.clone();
        let versions = match self {
            Self::Cache(None) => Ok(Vec::new()),
            Self::Cache(Some(releases)) => {
                let releases = releases.clone();
                let versions = on_blocking_pool(move || releases.versions(&addr, tool)).await;
                versions.map_err(|error| format!("the package cache cannot be read: {error}"))
            }
            Self::Mirror(mirror) => {
                let mirror = mirror.clone();
                let versions = on_blocking_pool(move || mirror.listed(&addr)).await;
                versions.map_err(|error| error.to_string())
            }
        };
        versions.unwrap_or_else(|error| {
            tracing::warn!("{error}");
            Vec::new()
        })
    }
}

/// Records the registry's answer for later runs with `--offline`. A failure to write it is only
/// logged.
pub(in crate::ops) async fn note_release(
    releases: &ModuleReleases,
    (addr, version): (&ModuleAddr, &ModuleVersion),
    tool: Tool,
    origin: &PackageOrigin,
    subdir: &PackageDir,
) {
    let release =
        ModuleRelease { key: origin.key(), source: origin.redacted(), subdir: subdir.clone() };
    let (releases, addr, version) = (releases.clone(), addr.clone(), version.clone());
    let noted = on_blocking_pool(move || releases.note(&addr, tool, &version, &release)).await;
    if let Err(error) = noted {
        tracing::info!("{error}");
    }
}
