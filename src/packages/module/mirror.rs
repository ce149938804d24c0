//! The hook through which a mirror replaces the registries and servers of modules.

use std::collections::BTreeMap;
use std::fmt;

use async_trait::async_trait;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::{GitRelease, ModuleAddr, PackageSubdir, Release, RemoteModule};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::{GitSource, LockedCommit, Refs, TagDates};
use provender_protocols::registry::SpecifiedModule;
use provender_settings::{BlockReason, BlockedRelease};

use crate::gate::MirrorDenials;
use crate::module::download::{ModuleDownload, ModuleDownloadError, ModuleDownloader};

/// A version of a registry module in a mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MirroredRelease {
    pub addr: ModuleAddr,
    pub version: ModuleVersion,
    /// The digest of its archive in the mirror.
    pub sha256: Sha256Digest,
}

/// A module source, which has one catalog in a mirror for all its versions.
#[derive(Debug, Clone, Copy)]
pub enum CatalogSource<'a> {
    Registry(&'a ModuleAddr),
    Repository(&'a GitSource),
    /// Any other source.
    Archive(&'a RemoteModule),
}

/// What a resolver does with a module for which its mirror has no catalog.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UncatalogedModules {
    Fail,
    FetchFromOrigin,
}

/// What a mirror says about single tags of a repository, by their names without `refs/tags/`. If the
/// rules allow only some tags, the branches and `HEAD` are among the denied names, too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TagStatuses {
    /// Each with the explanation in the project file, if it has one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub denied: BTreeMap<String, Option<String>>,
    /// Each with its reason.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deprecated: BTreeMap<String, String>,
    /// For each moving tag that a block names, as `allow "…@v1"` does: what takes the place of `denied`
    /// for the releases that it may point to. Any other moving tag shares the status of its release.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub moving: BTreeMap<String, BTreeMap<String, Option<String>>>,
}

impl TagStatuses {
    pub fn is_empty(&self) -> bool {
        self.denied.is_empty() && self.deprecated.is_empty() && self.moving.is_empty()
    }

    /// Fails if one of the tags of `release` is denied. Without any, the ref has the status of its
    /// name, or else of `HEAD`.
    pub fn check(&self, release: &GitRelease) -> Result<(), Box<BlockedRelease>> {
        let name = release.git_ref().name();
        let Some((tag, reason)) = self.denial(name, release.tags.as_deref().unwrap_or_default())
        else {
            return Ok(());
        };

        let denied = Release::Git(release.with_tags(Some(vec![tag.to_owned()])));
        Err(BlockedRelease::new(denied, BlockReason::in_mirror(reason.as_ref())))
    }

    /// The denied tag among the `releases` that the ref `name` stands for, and the reason.
    pub fn denial<'s>(
        &'s self,
        name: &'s str,
        releases: &'s [String],
    ) -> Option<(&'s str, &'s Option<String>)> {
        if releases.is_empty() {
            return Some((name, self.denied.get(name).or(self.denied.get("HEAD"))?));
        }

        let denied = self.moving.get(name).unwrap_or(&self.denied);
        releases.iter().find_map(|tag| Some((&**tag, denied.get(tag)?)))
    }

    /// Adds what only `other` says.
    pub fn add(&mut self, other: &Self) {
        for (name, reason) in &other.denied {
            self.denied.entry(name.clone()).or_insert_with(|| reason.clone());
        }
        self.deprecated.extend(other.deprecated.clone());
    }
}

/// A version in a mirror, with the reason if it is not offered.
type OfferedVersion = (ModuleVersion, Option<Diagnostic>);

/// A mirror that has the packages of all remote module sources.
///
/// The `provender-mirror` crate implements this trait. A `ModuleResolver` with a mirror asks it in
/// place of registries, git servers and web servers. Local sources and those in the `direct`
/// setting bypass it; see also [`UncatalogedModules`].
#[async_trait]
pub trait ModuleMirror: fmt::Debug + Send + Sync {
    /// The location of the mirror, for messages.
    fn location(&self) -> &str;

    /// Whether the mirror has a catalog for `source`, or pulls it through. A catalog counts even if
    /// it denies all versions.
    ///
    /// Fails if the mirror cannot be read.
    async fn has_catalog(
        &self,
        source: CatalogSource<'_>,
        downloader: &ModuleDownloader,
    ) -> Result<bool, Diagnostic>;

    /// The versions of a registry module.
    ///
    /// Fails if the mirror cannot be read or does not have the module.
    async fn versions(&self, addr: &ModuleAddr) -> Result<Vec<OfferedVersion>, Diagnostic>;

    /// The reason for each deprecated version of a registry module, by normalized version.
    ///
    /// Fails if the mirror cannot be read.
    async fn deprecations(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, String>, Diagnostic>;

    /// The release dates that the mirror has stored, by normalized version.
    ///
    /// Fails if the mirror cannot be read.
    async fn stored_dates(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeMap<ModuleVersion, Timestamp>, Diagnostic>;

    /// What the gate needs to tell which releases of `source` the mirror denies, whether it has them or
    /// not. `version` is that of a registry module.
    ///
    /// Fails if the mirror cannot be read.
    async fn denials(
        &self,
        source: CatalogSource<'_>,
        version: Option<&ModuleVersion>,
    ) -> Result<MirrorDenials, Diagnostic>;

    /// Like [`Self::denials`], for a module whose address is unknown. It has no statuses.
    ///
    /// Fails if the mirror cannot be read.
    async fn rules(&self) -> Result<MirrorDenials, Diagnostic>;

    /// Whether the mirror can hand out the ref of `source`.
    async fn has_ref(&self, source: &GitSource, downloader: &ModuleDownloader) -> bool;

    /// When a version was released; `None` if the mirror does not know.
    ///
    /// Fails if the mirror cannot be read.
    async fn release_date(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Timestamp>, Diagnostic>;

    /// The branches and tags of a repository. Annotated tags are peeled only if `source` names
    /// a commit or a tag that may move, because that takes a copy of the repository.
    ///
    /// Fails if the mirror cannot be read or does not have the repository.
    async fn refs(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<Refs, Diagnostic>;

    /// The tags of a repository that the mirror denies or deprecates.
    ///
    /// Fails if the mirror cannot be read.
    async fn tag_statuses(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<TagStatuses, Diagnostic>;

    /// The dates of all tags of a repository.
    ///
    /// Fails if the mirror cannot be read or does not have the repository.
    async fn tag_dates(
        &self,
        source: &GitSource,
        downloader: &ModuleDownloader,
    ) -> Result<TagDates, Diagnostic>;

    /// The package of a version, and the module's directory in it.
    ///
    /// Fails if the mirror cannot be read or does not offer the version.
    async fn locate(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(MirroredRelease, PackageSubdir), ModuleDownloadError>;

    /// Writes the package of a version to the empty directory `dest`.
    ///
    /// Fails if the mirror does not offer the package, or the package cannot be read, verified or
    /// unpacked.
    async fn fetch_release(
        &self,
        release: &MirroredRelease,
        downloader: &ModuleDownloader,
        dest: &ConfinedPath,
    ) -> Result<PackageIdentity, ModuleDownloadError>;

    /// Writes the package of any other source to the empty directory `dest`.
    ///
    /// Fails if the mirror does not offer the package, or the package cannot be read, verified or
    /// unpacked.
    async fn fetch_source(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        downloader: &ModuleDownloader,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError>;
}
