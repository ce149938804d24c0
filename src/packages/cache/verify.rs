//! `cache verify`: compares everything in the package cache with its recorded hashes, and deletes
//! damaged entries.

use futures_util::{FutureExt, StreamExt, stream};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::run_blocking;

use crate::cache::contents::CacheContents;
use crate::cache::dir_hashes::DirHashCache;
use crate::cache::entry::CacheCorruption;
use crate::cache::error::CacheError;
use crate::cache::modules::{CachedModule, ModuleCache};
use crate::cache::packages::{CachedProvider, PackageCache};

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
        match self.corruption.actual {
            Some(_) => "mismatch",
            None => "missing",
        }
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

/// The result of `verify_cache`. The damaged entries are already deleted.
#[derive(Debug)]
pub(crate) struct CacheVerification {
    /// Everything that was in the cache.
    pub(crate) contents: CacheContents,
    /// The problems of archives, sorted by digest, then those of modules.
    pub(crate) findings: Vec<CacheFinding>,
}

impl CacheVerification {
    /// The error for the findings: a verification failure if any hash differs, a difference if
    /// files are only missing, and `None` without findings.
    pub(crate) fn failure(&self) -> Option<Diagnostic> {
        let has_mismatch = self.findings.iter().any(|finding| finding.corruption.actual.is_some());
        let error_kind = if has_mismatch { ErrorKind::Verification } else { ErrorKind::Difference };
        let problems = match self.findings.len() {
            0 => return None,
            1 => "1 problem".to_owned(),
            count => format!("{count} problems"),
        };

        let hint = "no action is needed: damaged entries were removed and will be restored when they are next needed";
        Some(error_kind.error(format!("the package cache has {problems}")).hint(hint))
    }
}

/// Reads everything in the cache, `jobs` entries at once, and deletes damaged entries.
pub(crate) async fn verify_cache(
    cache: &PackageCache,
    jobs: usize,
) -> Result<CacheVerification, Diagnostic> {
    let cache_handle = cache.clone();
    let contents = run_blocking(move || cache_handle.contents()).await?;

    let archives = contents.archives.iter().cloned().map(|archive| {
        let cache = cache.clone();
        run_blocking(move || verify_archive(&cache, archive)).boxed()
    });
    let modules = contents.modules.iter().cloned().map(|module| {
        let cache = cache.modules();
        run_blocking(move || verify_module(&cache, module)).boxed()
    });

    let checks = stream::iter(archives.chain(modules));
    let checked: Vec<_> = checks.buffered(jobs).collect().await;
    let findings = checked.into_iter().collect::<Result<Vec<_>, _>>()?;

    Ok(CacheVerification { contents, findings: findings.into_iter().flatten().collect() })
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
