//! The `cache` commands and their reports. None of them creates a cache.

use std::path::{Path, PathBuf};

use serde::{Serialize, Serializer};

use crate::cache::contents::CacheContents;
use crate::cache::gc::{CacheGcOutcome, CacheGcRequest, collect_cache_garbage};
use crate::cache::modules::CachedModule;
use crate::cache::packages::PackageCache;
use crate::cache::verify::{CacheFinding, CacheVerification, verify_cache};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::report::{Action, Summary, WriteMode, pluralize};

/// The cache that a command works on.
pub(crate) struct CacheDir {
    pub(crate) dir: PathBuf,
    /// `None` if nothing has been cached yet.
    pub(crate) packages: Option<PackageCache>,
}

/// The location and the size of a cache.
#[derive(Debug, Serialize)]
pub(crate) struct CacheTotals {
    #[serde(serialize_with = "serialize_lossy")]
    pub(crate) directory: PathBuf,
    pub(crate) archives: usize,
    pub(crate) archive_bytes: u64,
    pub(crate) unpacked_bytes: u64,
    pub(crate) module_bytes: u64,
    pub(crate) modules: Vec<CachedModuleRow>,
}

#[derive(Debug, Serialize)]
pub(crate) struct CachedModuleRow {
    source: String,
    /// The commit or the digest.
    package: String,
    bytes: u64,
}

/// The result of `cache info`.
#[derive(Debug, Serialize)]
pub(crate) struct CacheListing {
    pub(crate) cache: CacheTotals,
    /// Every package, with the action `Kept`.
    #[serde(flatten)]
    summary: Summary,
    #[serde(skip)]
    pub(crate) contents: CacheContents,
}

/// The result of `cache verify`.
#[derive(Debug, Serialize)]
pub(crate) struct CacheVerifyReport {
    /// The entries that were checked.
    pub(crate) cache: CacheTotals,
    pub(crate) findings: Vec<CacheFinding>,
    #[serde(skip)]
    pub(crate) failure: Option<Diagnostic>,
}

/// The result of `cache gc`.
#[derive(Debug, Serialize)]
pub(crate) struct CacheGcReport {
    /// The entries that remain.
    pub(crate) cache: CacheTotals,
    /// The packages that were deleted, or would be.
    #[serde(flatten)]
    pub(crate) summary: Summary,
    #[serde(skip)]
    pub(crate) removed: CacheContents,
    #[serde(skip)]
    pub(crate) write_mode: WriteMode,
    #[serde(skip)]
    pub(crate) failure: Option<Diagnostic>,
}

impl CacheDir {
    pub(crate) fn list(&self) -> Result<CacheListing, Diagnostic> {
        let contents = match &self.packages {
            Some(packages) => packages.contents()?,
            None => CacheContents::default(),
        };

        let summary = contents.to_summary(Action::Kept);
        Ok(CacheListing { cache: self.totals(&contents), summary, contents })
    }

    /// Hashes `jobs` entries at once, and deletes the damaged ones.
    pub(crate) async fn verify(&self, jobs: usize) -> Result<CacheVerifyReport, Diagnostic> {
        let verified = match &self.packages {
            Some(packages) => verify_cache(packages, jobs).await?,
            None => CacheVerification { contents: CacheContents::default(), findings: Vec::new() },
        };

        Ok(CacheVerifyReport {
            cache: self.totals(&verified.contents),
            failure: verified.failure(),
            findings: verified.findings,
        })
    }

    pub(crate) async fn collect_garbage(
        &self,
        request: CacheGcRequest,
    ) -> Result<CacheGcReport, Diagnostic> {
        let outcome = match &self.packages {
            Some(packages) => collect_cache_garbage(packages, request).await?,
            None => CacheGcOutcome::default(),
        };

        Ok(CacheGcReport {
            cache: self.totals(&outcome.kept),
            summary: outcome.summary,
            removed: outcome.removed,
            write_mode: request.write_mode,
            failure: None,
        })
    }

    fn totals(&self, contents: &CacheContents) -> CacheTotals {
        let CacheContents { archives, modules } = contents;

        CacheTotals {
            directory: self.dir.clone(),
            archives: archives.len(),
            archive_bytes: archives.iter().map(|entry| entry.archive_bytes).sum(),
            unpacked_bytes: archives.iter().map(|entry| entry.unpacked_bytes).sum(),
            module_bytes: modules.iter().map(|module| module.bytes).sum(),
            modules: modules.iter().map(CachedModuleRow::new).collect(),
        }
    }
}

/// Serde itself refuses a path that is not UTF-8.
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
    pub(crate) fn checked(mut self) -> Self {
        let count = self.removed.archives.len() + self.removed.modules.len();

        if count > 0 {
            let message = format!("{} would be deleted", pluralize(count, "cached package"));
            self.failure = Some(ExitCode::Difference.error(message).hint("run without `--check`"));
        }
        self
    }
}
