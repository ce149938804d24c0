//! The hook through which a mirror replaces the registries and servers of modules.

use std::fmt;

use async_trait::async_trait;

use crate::address::{ModuleAddr, PackageDir};
use crate::diagnostic::Diagnostic;
use crate::fs::RootedPath;
use crate::git::GitSource;
use crate::hash::{PackageIdentity, Sha256Digest};
use crate::module::getter::{ModuleFetchError, ModuleFetcher};
use crate::registry::SpecifiedModule;
use crate::version::ModuleVersion;

/// A version of a registry module in a mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirroredRelease {
    pub addr: ModuleAddr,
    pub version: ModuleVersion,
    /// Of its archive in the mirror.
    pub sha256: Sha256Digest,
}

/// A mirror that has the packages of all remote module sources.
#[async_trait]
pub trait ModuleMirror: fmt::Debug + Send + Sync {
    /// The versions of a registry module. Those that are not offered come with the reason.
    async fn versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Vec<(ModuleVersion, Option<Diagnostic>)>, Diagnostic>;

    /// The full names of the branches and tags of a repository.
    async fn ref_names(
        &self,
        source: &GitSource,
        getter: &ModuleFetcher,
    ) -> Result<Vec<String>, Diagnostic>;

    /// The package of a version, and the module's directory in it.
    async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(MirroredRelease, PackageDir), ModuleFetchError>;

    /// Writes the package of a version to the empty directory `dest`.
    async fn fetch_release(
        &self,
        release: &MirroredRelease,
        getter: &ModuleFetcher,
        dest: &RootedPath,
    ) -> Result<PackageIdentity, ModuleFetchError>;

    /// Writes the package of any other source to the empty directory `dest`.
    async fn fetch_source(
        &self,
        module: &SpecifiedModule,
        getter: &ModuleFetcher,
        dest: &RootedPath,
    ) -> Result<PackageIdentity, ModuleFetchError>;
}
