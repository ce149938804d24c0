//! A filesystem mirror as a source: a directory of archives and unpacked packages (facts/providers
//! 6).
//!
//! Hostile input: the mirror may be shared with others. Names are normalised before they are
//! compared, and only names that parse as a version and a platform count. Links are not followed,
//! so that a search cannot leave the mirror or loop. As in `terraform` and `tofu`, the mirror's
//! root and the packages themselves may be links.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;

use provender_foundation::address::{
    Hostname, PackageId, Platform, ProviderAddr, parse_packed_name,
};
use provender_foundation::diagnostic::{ErrorKind, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath, DiskError, ReadRoot};
use provender_foundation::task::run_blocking;
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_protocols::signature::Verdict;

use crate::provider::attribute_to_mirror;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::{PackageLocation, PackageMeta};
use crate::provider::source::package_source::PackageSource;
use crate::provider::tree_entry::{TreeEntry, dir_entries};
use crate::provider::verify::TrustSource;

/// Which layouts the caller can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AcceptedLayouts {
    /// Archives and unpacked directories. If a package exists in both layouts, the first one found
    /// is used, as in `terraform` and `tofu`.
    Any,
    /// Only archives, for filling a mirror.
    Archives,
}

/// A source that reads a mirror's files.
#[derive(Debug)]
pub struct FilesystemMirrorSource {
    root: PathBuf,
    layouts: AcceptedLayouts,
}

impl FilesystemMirrorSource {
    /// Creates a source for the mirror in directory `root`. A missing directory is reported by the
    /// first query.
    pub fn new(root: impl Into<PathBuf>, layouts: AcceptedLayouts) -> Self {
        Self { root: root.into(), layouts }
    }

    /// Whether the directory has any package of `addr`. Returns `false` if it cannot be searched.
    pub(crate) async fn has_provider(&self, addr: &ProviderAddr) -> bool {
        let packages = self.packages(addr).await;
        packages.is_ok_and(|packages| !packages.is_empty())
    }

    /// The versions of `addr` in the directory, which may be none. Blocks the thread.
    ///
    /// Fails if the mirror's directory is missing or unreadable.
    pub fn read_versions(&self, addr: &ProviderAddr) -> Result<AvailableVersions, SourceError> {
        let packages = find_packages(&self.root, addr)?;
        Ok(packages.into_iter().map(|package| (package.version, package.platform)).collect())
    }

    async fn packages(&self, addr: &ProviderAddr) -> Result<Vec<LocalPackage>, SourceError> {
        let root = self.root.clone();
        let addr = addr.clone();
        Ok(run_blocking(move || find_packages(&root, &addr)).await?)
    }

    /// Resolves symlinks in the archive's path, and fails if they leave the mirror. An untrusted
    /// mirror could otherwise expose local files.
    fn resolve_within_root(&self, id: &PackageId, archive: &Path) -> Result<PathBuf, SourceError> {
        ReadRoot::new(&self.root).resolve(archive).map_err(|error| {
            let error =
                ErrorKind::Verification.error(format!("cannot read {id} from the mirror: {error}"));
            error.hint("replace the link with a copy of the archive").into()
        })
    }
}

/// The archive of a package, possibly next to its unpacked form. Our own mirrors keep an archive
/// there if `terraform` and `tofu` would misread its name.
fn find_archive(package: &LocalPackage, id: &PackageId) -> Option<PathBuf> {
    if !package.is_unpacked {
        return Some(package.path.clone());
    }
    let path = package.path.parent()?.join(id.archive_name());
    path.is_file().then_some(path)
}

#[async_trait]
impl PackageSource for FilesystemMirrorSource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        let packages = self.packages(addr).await?;
        if packages.is_empty() {
            let message =
                format!("the directory `{}` does not have `{addr}`", self.root.user_display());
            let layout = "packages are expected at `HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip` or `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/`";

            let error = ErrorKind::NotFound.error(message);
            let error = attribute_to_mirror(error, &self.root.user_display(), addr, "");
            return Err(SourceError::NotFound(error.hint(layout)));
        }

        Ok(Arc::new(
            packages.into_iter().map(|package| (package.version, package.platform)).collect(),
        ))
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let packages = self.packages(&id.addr).await?;
        let is_requested = |package: &&LocalPackage| {
            package.version == id.version && package.platform == id.platform
        };
        let mut requested = packages.iter().filter(is_requested).peekable();
        let Some(&first) = requested.peek() else {
            let has_version = packages.iter().any(|package| package.version == id.version);
            return Err(SourceError::not_mirrored(id, &self.root.user_display(), has_version));
        };

        let location = match self.layouts {
            AcceptedLayouts::Any if first.is_unpacked => {
                PackageLocation::Directory(first.path.clone())
            }
            AcceptedLayouts::Any => PackageLocation::Archive(first.path.clone()),
            AcceptedLayouts::Archives => {
                let archive = requested.find_map(|package| find_archive(package, id));
                let archive = archive.ok_or_else(|| SourceError::only_unpacked(id, &self.root))?;
                PackageLocation::Archive(self.resolve_within_root(id, &archive)?)
            }
        };

        Ok(PackageMeta::without_checksums(id.clone(), location))
    }

    /// A filesystem mirror publishes no checksums, so any cached verdict is at least as good.
    fn accepts_cached_verdict(&self, _: &PackageId, _: &Verdict, _: &TrustSource) -> bool {
        true
    }
}

/// An archive or an unpacked directory of a provider in a filesystem mirror.
struct LocalPackage {
    version: Version,
    platform: Platform,
    path: PathBuf,
    is_unpacked: bool,
}

/// All packages of `addr` in a mirror, in the order in which `terraform` and `tofu` find them.
/// Blocks the thread.
fn find_packages(root: &Path, addr: &ProviderAddr) -> Result<Vec<LocalPackage>, DiskError> {
    let root =
        fs::canonicalize(root).map_err(DiskError::wrap("search the filesystem mirror", root))?;
    let root = &ConfinedPath::new(root);

    let is_host = |name: &str| name.parse::<Hostname>().is_ok_and(|host| host == *addr.hostname());
    let is_namespace = |host: &str, name: &str| {
        ProviderAddr::from_parts(host, name, addr.ty()).is_ok_and(|parsed| parsed == *addr)
    };

    let mut packages = Vec::new();
    for host in matching_dirs(root, Path::new(""), is_host)? {
        for dir in matching_dirs(root, &host.path, |name| is_namespace(&host.name, name))? {
            let is_type = |name: &str| {
                ProviderAddr::from_parts(&host.name, &dir.name, name)
                    .is_ok_and(|parsed| parsed == *addr)
            };
            for dir in matching_dirs(root, &dir.path, is_type)? {
                packages.extend(list_provider_packages(root, &dir.path, addr.ty())?);
            }
        }
    }

    Ok(packages)
}

/// The packages in a provider's directory, in both layouts.
fn list_provider_packages(
    root: &ConfinedPath,
    dir: &Path,
    ty: &str,
) -> Result<Vec<LocalPackage>, DiskError> {
    let mut packages = Vec::new();
    for entry in dir_entries(root, dir)? {
        let path = root.unchecked().join(&entry.path);
        if entry.file_type.is_dir() {
            if let Ok(version) = entry.name.parse::<Version>() {
                packages.extend(list_version_packages(root, &entry.path, &version)?);
            }
        } else if let Some((version, platform)) = parse_packed_name(&entry.name, ty)
            && path.is_file()
        {
            packages.push(LocalPackage { version, platform, path, is_unpacked: false });
        }
    }

    Ok(packages)
}

/// The `OS_ARCH` directories of a version. Links to directories count, too.
fn list_version_packages(
    root: &ConfinedPath,
    dir: &Path,
    version: &Version,
) -> Result<Vec<LocalPackage>, DiskError> {
    let package = |entry: TreeEntry| {
        let platform = entry.name.parse().ok()?;
        let path = root.unchecked().join(&entry.path);
        path.is_dir().then(|| LocalPackage {
            version: version.clone(),
            platform,
            path,
            is_unpacked: true,
        })
    };

    Ok(dir_entries(root, dir)?.into_iter().filter_map(package).collect())
}

/// The real directories in `dir` whose names match.
fn matching_dirs(
    root: &ConfinedPath,
    dir: &Path,
    is_match: impl Fn(&str) -> bool,
) -> Result<Vec<TreeEntry>, DiskError> {
    let mut entries = dir_entries(root, dir)?;
    entries.retain(|entry| is_match(&entry.name) && entry.file_type.is_dir());
    Ok(entries)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use provender_foundation::diagnostic::Diagnostic;

    use super::*;

    const NET: &str = "registry.example.test/acme/net";

    /// Looks up a package in `mirror` whose archive is a symlink to the file `target`.
    async fn find_linked_archive(target: &str) -> Result<PackageMeta, SourceError> {
        let id = PackageId {
            addr: ProviderAddr::parse_canonical(NET).unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };

        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("mirror");
        let target = dir.path().join(target);
        fs::create_dir_all(root.join(NET)).unwrap();
        fs::write(&target, "").unwrap();
        symlink(target, root.join(NET).join(id.archive_name())).unwrap();

        FilesystemMirrorSource::new(root, AcceptedLayouts::Archives).package_meta(&id).await
    }

    #[tokio::test]
    async fn symlink_to_an_archive_must_stay_in_the_mirror() {
        find_linked_archive("mirror/shared.zip").await.unwrap();

        let error = Diagnostic::from(find_linked_archive("private.zip").await.unwrap_err());
        assert_eq!(error.kind(), ErrorKind::Verification);
        assert!(error.to_string().contains("private.zip`, outside `"), "{error}");
    }
}
