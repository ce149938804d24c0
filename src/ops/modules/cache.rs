//! Module packages in the package cache.
//!
//! The cache is only used if it is known which package is wanted: because the caller knows it,
//! because the source names it (a full commit, a checksum), because the server of a repository says
//! that the ref still points there, or because no server can be asked under `--offline`.

use std::path::Path;

use crate::address::{RemoteModule, query_pairs, split_query};
use crate::disk::{self, RootedPath};
use crate::document::PackageIdentity;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::modules::packages::PackageOrigin;
use crate::ops::packages::cached::usable;
use crate::package::ChecksumSource;
use crate::registry::NamedModule;
use crate::secret::{RedactedUrl, without_known_secrets};
use crate::source::{GitSource, ModuleFetchError, ModuleGetter};
use crate::store::{CacheError, ModuleCache, ModuleKey, PackageCache};

pub(in crate::ops) struct CachedModules {
    cache: Option<ModuleCache>,
}

impl CachedModules {
    pub(in crate::ops) fn new(cache: Option<&PackageCache>) -> Self {
        Self { cache: cache.map(PackageCache::modules) }
    }

    /// If the cache has the `expected` package, puts it into the new directory `dest` and returns
    /// its identity. Otherwise `dest` does not exist. Makes no requests.
    pub(in crate::ops) async fn recall(
        &self,
        origin: &PackageOrigin,
        expected: Option<&PackageIdentity>,
        dest: &RootedPath,
    ) -> Option<PackageIdentity> {
        let (cache, wanted) = (self.cache.clone()?, expected?.clone());
        let (key, dest) = (origin.key(), dest.to_owned());
        let placed = on_blocking_pool(move || {
            let placed = place(&cache, key, wanted, &dest)?;
            let Some(placed) = placed else {
                return Ok(None);
            };
            // Another package may be the latest, but any is better than none.
            cache.mend_latest(key, &placed).unwrap_or_else(log_it);
            Ok(Some(placed))
        });
        Self::usable(placed.await).flatten()
    }

    /// Like [`Self::recall`], but for the package that the source points to now, if that is known
    /// without fetching it.
    pub(in crate::ops) async fn take(
        &self,
        origin: &PackageOrigin,
        getter: &ModuleGetter,
        dest: &RootedPath,
    ) -> Option<PackageIdentity> {
        let cache = self.cache.clone()?;
        let key = origin.key();
        let asked = cache.clone();
        // A first run has nothing in the cache, so no request is needed.
        let latest = on_blocking_pool(move || asked.latest(key)).await?;
        let wanted = wanted(origin, latest, getter).await?;
        let dest = dest.to_owned();
        let placed = on_blocking_pool(move || {
            let placed = place(&cache, key, wanted, &dest)?;
            if let Some(placed) = &placed {
                cache.note_latest(key, placed).unwrap_or_else(log_it);
            }
            Ok(placed)
        });
        Self::usable(placed.await).flatten()
    }

    /// Adds a fetched package to the cache. Its files are in `tree`.
    pub(in crate::ops) async fn keep(
        &self,
        origin: &PackageOrigin,
        identity: &PackageIdentity,
        tree: &Path,
    ) {
        let Some(cache) = self.cache.clone().filter(|_| origin.is_worth_keeping()) else {
            return;
        };
        let (key, source) = (origin.key(), origin.redacted());
        let (identity, tree) = (identity.clone(), tree.to_owned());
        let kept = on_blocking_pool(move || cache.put(key, &source, &identity, &tree));
        Self::usable(kept.await);
    }

    fn usable<T>(result: Result<T, CacheError>) -> Option<T> {
        // All errors of this part of the cache are disk errors.
        usable(result).ok().flatten()
    }
}

/// Packages from a read-only cache are still used.
#[expect(clippy::needless_pass_by_value, reason = "`unwrap_or_else` passes it by value")]
fn log_it(error: CacheError) {
    tracing::info!("{error}");
}

/// The package that is wanted, if that is known without fetching it. `latest` is what the source
/// pointed to when it was last fetched.
async fn wanted(
    origin: &PackageOrigin,
    latest: PackageIdentity,
    getter: &ModuleGetter,
) -> Option<PackageIdentity> {
    let is_offline = getter.http.is_none();
    let module = match origin {
        PackageOrigin::Source(module) => module,
        PackageOrigin::Direct(_) => return is_offline.then_some(latest),
        PackageOrigin::Cached { .. } => return Some(latest),
    };
    let source = &module.module;
    if is_offline && !source.is_on_disk() {
        return Some(latest);
    }
    match source.getter().as_str() {
        "git" => git_commit(module, getter).await,
        "http" | "https" | "s3" | "gcs" => is_named_by_checksum(source).then_some(latest),
        "oci" => split_query(source.url()).1.starts_with("digest=").then_some(latest),
        _ => None,
    }
}

async fn git_commit(module: &NamedModule, getter: &ModuleGetter) -> Option<PackageIdentity> {
    let commit = async {
        let source = GitSource::of(module)?;
        match source.commit() {
            Some(commit) => Ok(Some(commit)),
            None => getter.git.current_commit(&source).await,
        }
    };
    let commit: Result<_, ModuleFetchError> = commit.await;
    match commit {
        Ok(commit) => commit.map(PackageIdentity::Commit),
        Err(error) => {
            // The clone that follows reports the problem.
            let source = module.module.redacted();
            tracing::info!("cannot find the current commit of `{source}`: {error}");
            None
        }
    }
}

/// Whether the source itself names the bytes of its archive. Then the cache can have no others for
/// it.
fn is_named_by_checksum(module: &RemoteModule) -> bool {
    let (_, query) = split_query(module.url());
    let pairs = query_pairs(query).unwrap_or_default();
    let checksum = pairs.iter().find(|(key, _)| key == "checksum");
    checksum.is_some_and(|(_, text)| {
        matches!(ChecksumSource::parse(text), Ok(ChecksumSource::Digest(_)))
    })
}

fn place(
    cache: &ModuleCache,
    key: ModuleKey,
    wanted: PackageIdentity,
    dest: &RootedPath,
) -> Result<Option<PackageIdentity>, CacheError> {
    disk::create_dir_all(dest)?;
    let placed = cache.place(key, &wanted, dest);
    if !matches!(placed, Ok(true)) {
        disk::remove_dir_all(dest)?;
        return placed.map(|_| None);
    }
    Ok(Some(wanted))
}

impl PackageOrigin {
    /// The key of its packages in the cache.
    pub(in crate::ops) fn key(&self) -> ModuleKey {
        match self {
            Self::Cached { key, .. } => *key,
            Self::Source(_) | Self::Direct(_) => ModuleKey::of(&self.name()),
        }
    }

    /// The source without secrets, for messages.
    pub(in crate::ops) fn redacted(&self) -> String {
        match self {
            Self::Source(module) => without_known_secrets(&module.module.redacted()),
            Self::Direct(archive) => RedactedUrl::of(&archive.url).to_string(),
            Self::Cached { source, .. } => source.clone(),
        }
    }

    /// What is on a local disk is not copied to the cache, except for git clones.
    fn is_worth_keeping(&self) -> bool {
        match self {
            Self::Source(module) => module.module.getter() != "file",
            Self::Direct(_) => true,
            Self::Cached { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::{ModuleSource, Tool};

    #[test]
    fn only_a_checksum_itself_names_the_bytes() {
        for (query, expected) in [
            ("", false),
            ("?archive=zip", false),
            ("?checksum=file:https://h/SUMS", false),
            ("?checksum=nonsense", false),
            ("?checksum=md5:d41d8cd98f00b204e9800998ecf8427e", true),
        ] {
            let text = format!("https://h/a.zip{query}");
            let source = ModuleSource::parse(&text, Tool::Terraform).unwrap();
            let ModuleSource::Remote(module) = source else { panic!("{text}") };
            assert_eq!(is_named_by_checksum(&module), expected, "{query}");
        }
    }
}
