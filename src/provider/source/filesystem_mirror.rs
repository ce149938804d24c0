//! A filesystem mirror as a source: a directory of archives and unpacked packages (facts/providers
//! 6), or a bucket with such archives.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};

use crate::address::{PackageId, ProviderAddr, parse_packed_name};
use crate::diagnostic::{ExitCode, hint};
use crate::fs::{FileTree, MirrorProtocol, ReadRoot, RootedPath, TreeFile, run_blocking};
use crate::package::TrustSource;
use crate::provider::source::error::SourceError;
use crate::provider::source::filesystem_search::{LocalLayout, LocalPackage, find_packages};
use crate::provider::source::package_meta::{
    ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, SourceTrust, single_zh_digest,
};
use crate::provider::source::package_source::PackageSource;
use crate::registry::{ArchiveEntry, AvailableVersion, AvailableVersions, VersionDocument};
use crate::signature::Verdict;

/// The size limit for `VERSION.json`, which lists a version's packages.
const MAX_VERSION_DOCUMENT_BYTES: u64 = 8 << 20;

/// Which layouts the caller can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AcceptedLayouts {
    /// Both. If a package exists in both layouts, the first one found is used, as in `terraform`
    /// and `tofu`.
    Any,
    /// Only archives, for filling a mirror.
    Archives,
}

/// A source that reads a mirror's files.
#[derive(Debug)]
pub struct FilesystemMirrorSource {
    tree: Arc<dyn FileTree>,
    layouts: AcceptedLayouts,
}

impl FilesystemMirrorSource {
    /// Creates a source for the mirror in directory `root`. A missing directory is reported by the
    /// first query.
    pub fn new(root: impl Into<PathBuf>, layouts: AcceptedLayouts) -> Self {
        Self::from_tree(Arc::new(RootedPath::new(root)), layouts)
    }

    pub fn from_tree(tree: Arc<dyn FileTree>, layouts: AcceptedLayouts) -> Self {
        Self { tree, layouts }
    }

    /// The name of the mirror in messages.
    fn root(&self) -> PathBuf {
        self.tree.display_path(Path::new(""))
    }

    /// Whether the directory has any package of `addr`. Returns `false` if it cannot be searched.
    pub async fn has_provider(&self, addr: &ProviderAddr) -> bool {
        let packages = self.packages(addr).await;
        packages.is_ok_and(|packages| !packages.is_empty())
    }

    async fn packages(&self, addr: &ProviderAddr) -> Result<Vec<LocalPackage>, SourceError> {
        let (tree, addr) = (Arc::clone(&self.tree), addr.clone());
        Ok(run_blocking(move || find_packages(&tree, &addr)).await?)
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let mut versions: BTreeMap<_, AvailableVersion> = BTreeMap::new();
        for package in self.packages(addr).await? {
            let entry =
                versions.entry(package.version.clone()).or_insert_with(|| AvailableVersion {
                    discovered: None,
                    version: package.version,
                    protocols: Vec::new(),
                    platforms: Vec::new(),
                });
            if !entry.platforms.contains(&package.platform) {
                entry.platforms.push(package.platform);
            }
        }
        if versions.is_empty() {
            let message =
                format!("the directory `{}` does not have `{addr}`", self.root().display());
            return Err(SourceError::NotFound(ExitCode::NotFound.error(message).hint(
                "packages are expected at `HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_OS_ARCH.zip` or `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH/`",
            )));
        }
        Ok(Arc::new(AvailableVersions {
            versions: versions.into_values().collect(),
            ..AvailableVersions::default()
        }))
    }

    async fn meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let packages = self.packages(&id.addr).await?;
        let is_requested = |package: &&LocalPackage| {
            package.version == id.version && package.platform == id.platform
        };
        let layouts: Vec<LocalLayout> =
            packages.iter().filter(is_requested).map(|package| package.layout.clone()).collect();
        let Some(first) = layouts.first() else {
            let error = ExitCode::NotFound
                .error(format!("the directory `{}` does not have {id}", self.root().display()))
                .hint(hint!("list the available versions with ", ["versions", id.addr]));
            if packages.iter().any(|package| package.version == id.version) {
                return Err(SourceError::NoPlatform(error));
            }
            return Err(SourceError::NotFound(error));
        };
        let location = match self.layouts {
            // Only a disk can have unpacked packages.
            AcceptedLayouts::Any if self.tree.local_dir().is_some() => package_location(first),
            AcceptedLayouts::Any | AcceptedLayouts::Archives => {
                let archive = layouts.iter().find_map(|layout| find_archive(layout, id));
                let archive =
                    archive.ok_or_else(|| SourceError::only_unpacked(id, &self.root()))?;
                PackageLocation::Archive(self.resolve_within_root(id, archive)?)
            }
        };
        Ok(PackageMeta {
            id: id.clone(),
            size: None,
            location,
            protocols: Vec::new(),
            checksums: self.expected_checksums(id).await?,
            trust: SourceTrust::Trusted,
        })
    }

    /// An OCI registry knows the digests of its packages, and `tofu` locks them.
    async fn expected_checksums(&self, id: &PackageId) -> Result<ExpectedChecksums, SourceError> {
        if self.tree.protocol() == MirrorProtocol::Http {
            return Ok(ExpectedChecksums::Nothing);
        }
        let host = id.addr.hostname().for_comparison();
        let dir = Path::new(host).join(id.addr.namespace()).join(id.addr.ty());
        let (tree, path) = (Arc::clone(&self.tree), dir.join(format!("{}.json", id.version)));
        let document = run_blocking(move || tree.read(&path, MAX_VERSION_DOCUMENT_BYTES)).await?;
        let document = document.and_then(|it| VersionDocument::parse(&it).ok());
        let entry = document.and_then(|mut it| it.archives.remove(&id.platform));
        Ok(entry.map_or(ExpectedChecksums::Nothing, |ArchiveEntry { hashes, .. }| {
            ExpectedChecksums::Mirror {
                digest: single_zh_digest(&hashes),
                hashes,
                trust: HashTrust::Matching,
            }
        }))
    }

    /// Resolves symlinks in the archive's path, and fails if they leave the mirror. An untrusted
    /// mirror could otherwise expose local files.
    fn resolve_within_root(
        &self,
        id: &PackageId,
        archive: TreeFile,
    ) -> Result<TreeFile, SourceError> {
        let Some(path) = archive.local_path() else {
            return Ok(archive);
        };
        let resolved = ReadRoot::new(&self.root()).resolve(&path);
        resolved.map(TreeFile::from).map_err(|error| SourceError::no_valid_record(id, error))
    }
}

fn package_location(layout: &LocalLayout) -> PackageLocation {
    match layout {
        LocalLayout::Packed(file) => PackageLocation::Archive(file.clone()),
        LocalLayout::Unpacked(path) => PackageLocation::Directory(path.clone()),
    }
}

/// The archive of a package, possibly next to its unpacked form: our own mirrors keep archives
/// there whose names `terraform` and `tofu` would change.
fn find_archive(layout: &LocalLayout, id: &PackageId) -> Option<TreeFile> {
    let unpacked = match layout {
        LocalLayout::Packed(file) => return Some(file.clone()),
        LocalLayout::Unpacked(path) => path,
    };
    let dir = unpacked.parent()?;
    let name = id.archive_name();
    let path = dir.join(&name);
    debug_assert!(parse_packed_name(&name, id.addr.ty()).is_some(), "a name of ours");
    path.is_file().then(|| path.into())
}

impl PackageSource for FilesystemMirrorSource {
    fn available_versions<'a>(
        &'a self,
        addr: &'a ProviderAddr,
    ) -> BoxFuture<'a, Result<Arc<AvailableVersions>, SourceError>> {
        self.versions(addr).boxed()
    }

    fn package_meta<'a>(
        &'a self,
        id: &'a PackageId,
    ) -> BoxFuture<'a, Result<PackageMeta, SourceError>> {
        self.meta(id).boxed()
    }

    /// A filesystem mirror publishes no checksums, so any cached verdict is at least as good.
    fn accepts_cached_verdict(
        &self,
        _id: &PackageId,
        _verdict: &Verdict,
        _trust_source: &TrustSource,
    ) -> bool {
        true
    }
}
