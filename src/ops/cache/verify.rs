//! `cache verify`: compares everything in the package cache with its recorded hashes, and deletes
//! what is damaged.

use futures_util::stream;
use futures_util::{FutureExt, StreamExt};

use crate::document::PackageId;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::blocking::on_blocking_pool;
use crate::store::{
    CacheContents, CacheDamage, CacheError, CachedFacts, CachedModule, ModuleCache, PackageCache,
};

/// A problem in the cache, and the packages that it affects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CacheFinding {
    /// Provider packages; empty if nothing is recorded about the archive.
    pub packages: Vec<PackageId>,
    /// The source of a module package, without secrets.
    pub module: Option<String>,
    pub damage: CacheDamage,
}

impl CacheFinding {
    /// The name of the problem's kind in reports.
    pub fn kind(&self) -> &'static str {
        match self.damage.got {
            Some(_) => "mismatch",
            None => "missing",
        }
    }
}

#[derive(Debug)]
pub struct VerifiedCache {
    /// Everything that was in the cache.
    pub contents: CacheContents,
    /// The problems of archives, sorted by digest, then those of modules.
    pub findings: Vec<CacheFinding>,
}

impl VerifiedCache {
    /// The error that the findings lead to; `None` if there are none.
    pub fn failure(&self) -> Option<Diagnostic> {
        let differs = self.findings.iter().any(|it| it.damage.got.is_some());
        let exit_code = if differs { ExitCode::Verification } else { ExitCode::Difference };
        let places = match self.findings.len() {
            0 => return None,
            1 => "1 place".to_owned(),
            count => format!("{count} places"),
        };
        let hint = "no action is needed: damaged entries were removed and will be restored when they are next needed";
        Some(exit_code.error(format!("the package cache is damaged in {places}")).hint(hint))
    }
}

/// Reads everything in the cache, `jobs` entries at once, and deletes what is damaged.
pub async fn verify_cache(cache: &PackageCache, jobs: usize) -> Result<VerifiedCache, Diagnostic> {
    let ask = cache.clone();
    let contents = on_blocking_pool(move || ask.contents()).await?;
    let archives = contents.archives.iter().cloned().map(|facts| {
        let cache = cache.clone();
        on_blocking_pool(move || findings(&cache, facts)).boxed()
    });
    let modules = contents.modules.iter().cloned().map(|module| {
        let cache = cache.modules();
        on_blocking_pool(move || module_findings(&cache, module)).boxed()
    });
    let checks = stream::iter(archives.chain(modules));
    let checked: Vec<_> = checks.buffered(jobs).collect().await;
    let findings = checked.into_iter().collect::<Result<Vec<_>, _>>()?;
    let modules = cache.modules();
    let notes = on_blocking_pool(move || modules.drop_damaged_notes()).await?;
    let notes =
        notes.into_iter().map(|damage| CacheFinding { packages: Vec::new(), module: None, damage });
    Ok(VerifiedCache { contents, findings: findings.into_iter().flatten().chain(notes).collect() })
}

fn module_findings(
    cache: &ModuleCache,
    module: CachedModule,
) -> Result<Vec<CacheFinding>, CacheError> {
    let damage = cache.drop_damaged(module.key, &module.identity)?;
    let finding =
        |damage| CacheFinding { packages: Vec::new(), module: Some(module.source), damage };
    Ok(damage.map(finding).into_iter().collect())
}

fn findings(cache: &PackageCache, facts: CachedFacts) -> Result<Vec<CacheFinding>, CacheError> {
    let entry = cache.entry(facts.digest)?;
    let damages = entry.damages()?;
    entry.drop_damaged(&damages)?;
    let packages: Vec<PackageId> = facts.packages.into_iter().map(|(id, _)| id).collect();
    let finding = |damage| CacheFinding { packages: packages.clone(), module: None, damage };
    Ok(damages.into_iter().map(finding).collect())
}
