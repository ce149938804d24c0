//! A filesystem mirror as a source: a directory of archives and unpacked packages (facts/providers
//! 6), or a bucket with such archives.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::future::{BoxFuture, FutureExt};

use crate::address::ProviderAddr;
use crate::disk::{Boundary, Clients, FileTree, RootedPath, TreeFile, on_blocking_pool};
use crate::document::{
    ArchiveEntry, AvailableVersions, OfferedVersion, PackageId, Verdict, VersionDocument, Voucher,
    packed_name,
};
use crate::failure::{ExitCode, hint};
use crate::source::contract::only_digest;
use crate::source::filesystem_search::{LocalForm, LocalPackage, search};
use crate::source::{HashTrust, Owner, PackageLocation, PackageMeta, Proof, Source, SourceError};

/// For the list of a version's packages.
const DOCUMENT_CAP: u64 = 8 << 20;

/// Which layouts the caller can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LayoutUse {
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
    layouts: LayoutUse,
}

impl FilesystemMirrorSource {
    /// Creates a source for the mirror in directory `root`. A missing directory is reported by the
    /// first query.
    pub fn new(root: impl Into<PathBuf>, layouts: LayoutUse) -> Self {
        Self::in_tree(Arc::new(RootedPath::new(root)), layouts)
    }

    pub fn in_tree(tree: Arc<dyn FileTree>, layouts: LayoutUse) -> Self {
        Self { tree, layouts }
    }

    /// The name of the mirror in messages.
    fn root(&self) -> PathBuf {
        self.tree.place(Path::new(""))
    }

    /// Whether the directory has any package of `addr`. Returns `false` if it cannot be searched.
    pub async fn holds(&self, addr: &ProviderAddr) -> bool {
        let packages = self.packages(addr).await;
        packages.is_ok_and(|packages| !packages.is_empty())
    }

    async fn packages(&self, addr: &ProviderAddr) -> Result<Vec<LocalPackage>, SourceError> {
        let (tree, addr) = (Arc::clone(&self.tree), addr.clone());
        Ok(on_blocking_pool(move || search(&tree, &addr)).await?)
    }

    async fn versions(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, SourceError> {
        let mut versions: BTreeMap<_, OfferedVersion> = BTreeMap::new();
        for package in self.packages(addr).await? {
            let offer = versions.entry(package.version.clone()).or_insert_with(|| OfferedVersion {
                discovered: None,
                version: package.version,
                protocols: Vec::new(),
                platforms: Vec::new(),
            });
            if !offer.platforms.contains(&package.platform) {
                offer.platforms.push(package.platform);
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
        let wanted = |package: &&LocalPackage| {
            package.version == id.version && package.platform == id.platform
        };
        let forms: Vec<LocalForm> =
            packages.iter().filter(wanted).map(|package| package.form.clone()).collect();
        let Some(first) = forms.first() else {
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
            LayoutUse::Any if self.tree.directory().is_some() => location(first),
            LayoutUse::Any | LayoutUse::Archives => {
                let archive = forms.iter().find_map(|form| archive(form, id));
                let archive =
                    archive.ok_or_else(|| SourceError::only_unpacked(id, &self.root()))?;
                PackageLocation::Archive(self.inside(id, archive)?)
            }
        };
        Ok(PackageMeta {
            id: id.clone(),
            size: None,
            location,
            protocols: Vec::new(),
            proof: self.listed(id).await?,
            owner: Owner::Chosen,
        })
    }

    /// An OCI registry knows the digests of its packages, and `tofu` locks them.
    async fn listed(&self, id: &PackageId) -> Result<Proof, SourceError> {
        if self.tree.clients() == Clients::Web {
            return Ok(Proof::Nothing);
        }
        let host = id.addr.hostname().for_comparison();
        let dir = Path::new(host).join(id.addr.namespace()).join(id.addr.ty());
        let (tree, path) = (Arc::clone(&self.tree), dir.join(format!("{}.json", id.version)));
        let document = on_blocking_pool(move || tree.read(&path, DOCUMENT_CAP)).await?;
        let document = document.and_then(|it| VersionDocument::parse(&it).ok());
        let entry = document.and_then(|mut it| it.archives.remove(&id.platform));
        Ok(entry.map_or(Proof::Nothing, |ArchiveEntry { hashes, .. }| Proof::Mirror {
            digest: only_digest(&hashes),
            hashes,
            trust: HashTrust::Matching,
        }))
    }

    /// The archive without links. An untrusted mirror may contain some to files that only this machine
    /// can read.
    fn inside(&self, id: &PackageId, archive: TreeFile) -> Result<TreeFile, SourceError> {
        let Some(path) = archive.on_disk() else {
            return Ok(archive);
        };
        let found = Boundary::of(&self.root()).resolve(&path);
        found.map(TreeFile::from).map_err(|error| SourceError::unproved(id, error))
    }
}

fn location(form: &LocalForm) -> PackageLocation {
    match form {
        LocalForm::Packed(file) => PackageLocation::Archive(file.clone()),
        LocalForm::Unpacked(path) => PackageLocation::Directory(path.clone()),
    }
}

/// The archive of a package, possibly next to its unpacked form: our own mirrors keep archives
/// there whose names `terraform` and `tofu` would change.
fn archive(form: &LocalForm, id: &PackageId) -> Option<TreeFile> {
    let unpacked = match form {
        LocalForm::Packed(file) => return Some(file.clone()),
        LocalForm::Unpacked(path) => path,
    };
    let dir = unpacked.parent()?;
    let name = id.archive_name();
    let path = dir.join(&name);
    debug_assert!(packed_name(&name, id.addr.ty()).is_some(), "a name of ours");
    path.is_file().then(|| path.into())
}

impl Source for FilesystemMirrorSource {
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

    /// A filesystem mirror makes no claims, so any earlier proof is at least as good.
    fn could_prove(&self, _id: &PackageId, _verdict: &Verdict, _voucher: &Voucher) -> bool {
        true
    }
}
