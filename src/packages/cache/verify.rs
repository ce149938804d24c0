//! `cache verify`: compares everything in the package cache with its recorded hashes, and deletes
//! damaged entries.

use futures_util::{FutureExt, StreamExt, stream};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::run_blocking;

use crate::cache::commands::{CacheDir, CacheTotals};
use crate::cache::dir_hashes::DirHashCache;
use crate::cache::entry::CacheCorruption;
use crate::cache::error::CacheError;
use crate::cache::modules::{CachedModule, ModuleCache};
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::report::pluralize;

/// A problem in the cache, and the packages that it affects.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "CacheFindingRow")]
pub struct CacheFinding {
    /// Provider packages; empty if nothing is recorded about the archive.
    pub packages: Vec<PackageId>,
    /// The source of a module package, without secrets.
    pub module: Option<String>,
    pub corruption: CacheCorruption,
}

impl CacheFinding {
    /// `mismatch` or `missing`, as in reports.
    pub fn kind(&self) -> &'static str {
        if self.corruption.actual.is_some() { "mismatch" } else { "missing" }
    }
}

#[derive(Serialize, JsonSchema)]
struct CacheFindingRow {
    /// `mismatch` or `missing`.
    kind: &'static str,
    /// Each as `ADDRESS VERSION PLATFORM`.
    packages: Vec<String>,
    /// The source of a module package.
    module: Option<String>,
    path: String,
    /// A hash.
    got: Option<String>,
    expected: String,
}

impl Serialize for CacheFinding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let describe = |id: &PackageId| format!("{} {} {}", id.addr, id.version, id.platform);
        let packages: Vec<String> = self.packages.iter().map(describe).collect();

        let row = CacheFindingRow {
            kind: self.kind(),
            packages,
            module: self.module.clone(),
            path: self.corruption.path.to_string_lossy().into_owned(),
            got: self.corruption.actual.clone(),
            expected: self.corruption.expected.clone(),
        };
        row.serialize(serializer)
    }
}

impl CacheDir {
    /// Hashes `jobs` entries at once, and deletes the damaged ones.
    ///
    /// Fails if the cache cannot be read. Damaged entries are findings in the report, not errors.
    pub async fn verify(&self, jobs: usize) -> Result<CacheVerifyReport, Diagnostic> {
        let dir = self.clone();
        let contents = run_blocking(move || dir.contents()).await?;

        let mut findings = Vec::new();
        if let Some(cache) = &self.packages {
            let archives = contents.archives.iter().cloned().map(|archive| {
                let cache = cache.clone();
                run_blocking(move || verify_archive(&cache, archive)).boxed()
            });
            let modules = contents.modules.iter().cloned().map(|module| {
                let cache = cache.modules();
                run_blocking(move || verify_module(&cache, module)).boxed()
            });

            let checked: Vec<_> =
                stream::iter(archives.chain(modules)).buffered(jobs).collect().await;
            for found in checked {
                findings.extend(found?);
            }
        }

        let failure = failure(&findings);
        Ok(CacheVerifyReport { cache: self.totals(&contents), findings, failure })
    }
}

/// The error for `findings`: a verification failure if any hash differs, and a difference if files
/// are only missing.
fn failure(findings: &[CacheFinding]) -> Option<Diagnostic> {
    let has_mismatch = findings.iter().any(|finding| finding.corruption.actual.is_some());
    let error_kind = if has_mismatch { ErrorKind::Verification } else { ErrorKind::Difference };

    let message = format!("the package cache has {}", pluralize(findings.len(), "problem"));
    let hint = "no action is needed: damaged entries were removed and will be restored when they are next needed";
    (!findings.is_empty()).then(|| error_kind.error(message).hint(hint))
}

/// Deletes the damaged cache files of `packages`, whose installed files were found damaged. The
/// installed files may be hard links to the cache, with unchanged fingerprints. Returns the packages
/// that were damaged in the cache, too. Blocks the thread.
///
/// Fails if the cache cannot be read, or an entry cannot be locked or deleted.
pub fn remove_damaged_packages(
    cache: &PackageCache,
    packages: &[PackageId],
) -> Result<Vec<PackageId>, CacheError> {
    let mut damaged = Vec::new();
    for archive in cache.contents()?.archives {
        if archive.packages.iter().any(|(id, _)| packages.contains(id)) {
            let findings = verify_archive(cache, archive)?;
            damaged.extend(findings.into_iter().flat_map(|finding| finding.packages));
        }
    }

    cache.dir_hashes().map_or(Ok(()), DirHashCache::clear)?;
    Ok(damaged)
}

fn verify_module(
    cache: &ModuleCache,
    module: CachedModule,
) -> Result<Vec<CacheFinding>, CacheError> {
    let corruption = cache.remove_if_corrupted(module.digest)?;
    let finding =
        |corruption| CacheFinding { packages: Vec::new(), module: Some(module.source), corruption };
    Ok(corruption.map(finding).into_iter().collect())
}

fn verify_archive(
    cache: &PackageCache,
    archive: CachedProvider,
) -> Result<Vec<CacheFinding>, CacheError> {
    let entry = cache.lock_entry(archive.digest)?;
    let corruptions = entry.find_corruptions()?;
    entry.remove_corrupted(&corruptions)?;

    let packages: Vec<PackageId> = archive.packages.into_iter().map(|(id, _)| id).collect();
    let finding =
        |corruption| CacheFinding { packages: packages.clone(), module: None, corruption };
    Ok(corruptions.into_iter().map(finding).collect())
}

/// The result of `cache verify`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CacheVerifyReport {
    /// The entries that were checked.
    pub cache: CacheTotals,
    pub findings: Vec<CacheFinding>,
    #[serde(skip)]
    pub failure: Option<Diagnostic>,
}
