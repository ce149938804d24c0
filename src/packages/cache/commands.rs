//! The `cache` commands and their reports. None of them creates a cache.

use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::cache::error::CacheError;
use crate::cache::modules::CachedModule;
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::report::{Action, ModuleOutcome, PackageOutcome, Summary, WriteMode, pluralize};

/// The cache that a command works on.
#[derive(Clone)]
pub struct CacheDir {
    pub dir: PathBuf,
    /// The opened cache; `None` if nothing has been cached yet.
    pub packages: Option<PackageCache>,
}

/// The location and the size of a cache.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CacheTotals {
    #[serde(serialize_with = "serialize_lossy")]
    #[schemars(with = "String")]
    pub directory: PathBuf,
    /// The provider packages that have an archive, unpacked files, or both.
    #[serde(skip)]
    pub providers: usize,
    /// A number.
    pub archives: usize,
    pub archive_bytes: u64,
    pub unpacked_bytes: u64,
    pub module_bytes: u64,
    pub modules: Vec<CachedModuleRow>,
}

/// A cached module package in the output of the `cache` commands.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CachedModuleRow {
    source: String,
    /// The commit or the digest.
    package: String,
    bytes: u64,
}

/// The result of `cache dir`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CacheLocation {
    #[serde(serialize_with = "serialize_lossy")]
    #[schemars(with = "String")]
    pub directory: PathBuf,
}

/// The result of `cache info`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CacheListing {
    /// At the end of the command.
    pub cache: CacheTotals,
    /// Every package, with the action `Kept`.
    #[serde(flatten)]
    summary: Summary,
    #[serde(skip)]
    pub contents: CacheContents,
}

/// The result of `cache gc`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CacheGcReport {
    /// The entries that remain.
    pub cache: CacheTotals,
    /// The packages that were deleted, or would be.
    #[serde(flatten)]
    pub summary: Summary,
    /// The size of the deleted files that `packages` does not list.
    pub redundant_bytes: u64,
    #[serde(skip)]
    pub removed: CacheContents,
    #[serde(skip)]
    pub write_mode: WriteMode,
    #[serde(skip)]
    pub failure: Option<Diagnostic>,
}

impl CacheDir {
    /// Reports where the cache is, without reading it.
    pub fn location(self) -> CacheLocation {
        CacheLocation { directory: self.dir }
    }

    /// Lists the cached providers and modules with their sizes. Blocks the thread.
    ///
    /// Fails if the cache's directories cannot be read.
    pub fn list(&self) -> Result<CacheListing, Diagnostic> {
        let contents = self.contents()?;
        let summary = contents.to_summary(Action::Kept);
        Ok(CacheListing { cache: self.totals(&contents), summary, contents })
    }

    pub(super) fn contents(&self) -> Result<CacheContents, CacheError> {
        self.packages.as_ref().map_or_else(|| Ok(CacheContents::default()), PackageCache::contents)
    }

    pub(super) fn totals(&self, contents: &CacheContents) -> CacheTotals {
        let CacheContents { archives, modules } = contents;

        CacheTotals {
            directory: self.dir.clone(),
            providers: archives.iter().filter(|entry| entry.bytes() > 0).count(),
            archives: archives.iter().filter(|entry| entry.archive_bytes > 0).count(),
            archive_bytes: archives.iter().map(|entry| entry.archive_bytes).sum(),
            unpacked_bytes: archives.iter().map(|entry| entry.unpacked_bytes).sum(),
            module_bytes: modules.iter().map(|module| module.bytes).sum(),
            modules: modules.iter().map(CachedModuleRow::new).collect(),
        }
    }
}

/// Serializes a path with replacement characters, because Serde refuses one that is not UTF-8.
fn serialize_lossy<S: Serializer>(path: &Path, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&path.to_string_lossy())
}

impl CachedModuleRow {
    fn new(module: &CachedModule) -> Self {
        Self {
            source: module.source.clone(),
            package: module.identity.to_string(),
            bytes: module.bytes,
        }
    }
}

impl CacheGcReport {
    /// For `--check`: turns the deletions of a dry run into a failure.
    #[must_use]
    pub fn checked(mut self) -> Self {
        let count = self.removed.archives.len() + self.removed.modules.len();

        if count > 0 {
            let message = format!("{} would be deleted", pluralize(count, "cached package"));
            self.failure = Some(ErrorKind::Difference.error(message).hint("run without `--check`"));
        }
        self
    }
}

/// Entries of the cache, with their sizes and times of last use.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CacheContents {
    /// Provider archives and their files, by digest.
    pub archives: Vec<CachedProvider>,
    /// Module packages, by source and identity.
    pub modules: Vec<CachedModule>,
}

impl PackageCache {
    /// Lists all entries without reading their files. Blocks the thread.
    pub(crate) fn contents(&self) -> Result<CacheContents, CacheError> {
        Ok(CacheContents { archives: self.list_archives()?, modules: self.modules().list()? })
    }
}

impl CacheContents {
    /// Lists every package and module with the same `action`.
    pub(crate) fn to_summary(&self, action: Action) -> Summary {
        let packages = self.archives.iter().flat_map(|archive| {
            let packages = archive.packages.iter().cloned();
            packages.map(move |(id, verdict)| {
                PackageOutcome::new(id, action, Some(verdict), Some(archive.bytes()))
            })
        });
        let modules = self.modules.iter();
        let modules = modules.map(|module| ModuleOutcome::new("", &module.source, None, action));

        let mut summary = Summary {
            packages: packages.collect(),
            modules: modules.collect(),
            ..Summary::default()
        };
        summary.sort();
        summary
    }
}
