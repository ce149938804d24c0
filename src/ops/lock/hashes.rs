//! The hashes of a package for lock files, with as few downloads as the rules allow.

use std::path::Path;

use crate::address::Tool;
use crate::disk::{RootedPath, TempDir};
use crate::document::{PackageId, Published, Verdict};
use crate::hash::PackageHash;
use crate::ops::blocking::{on_blocking_pool, prove};
use crate::ops::packages::cached::usable;
use crate::ops::packages::obtain::{Obtained, Obtainer};
use crate::ops::packages::pipeline::Slot;
use crate::ops::packages::prior::Prior;
use crate::ops::{PackageFailure, Stage};
use crate::package::{Enforcement, Expectation, KnownContents, UnpackedPackage, VerifiedPackage};
use crate::source::{PackageLocation, PackageMeta};
use crate::store::CacheError;

/// Determines the hashes of packages.
#[derive(Clone, Copy)]
pub(in crate::ops) struct Hasher<'a> {
    pub(in crate::ops) obtainer: Obtainer<'a>,
    /// Directory for packages that no cache stores.
    pub(in crate::ops) temporary: &'a Path,
}

/// What a lock file may contain for a package.
pub(in crate::ops) struct HashedPackage {
    pub(in crate::ops) verdict: Verdict,
    /// The size of its archive, if known.
    pub(in crate::ops) size: Option<u64>,
    /// Hash of its directory.
    pub(in crate::ops) h1: PackageHash,
    /// The known hashes of its archive.
    pub(in crate::ops) archive: Vec<PackageHash>,
    /// The hashes that were published with it.
    pub(in crate::ops) published: Published,
}

impl HashedPackage {
    /// The hashes of its archive and of its directory.
    pub(in crate::ops) fn hashes(&self) -> impl Iterator<Item = &PackageHash> {
        self.archive.iter().chain([&self.h1])
    }
}

/// What is known about a package before it is downloaded.
pub(in crate::ops) enum LookedUp {
    /// Everything that a lock file needs.
    Known(HashedPackage),
    Unknown(PackageMeta),
}

impl Hasher<'_> {
    /// Takes the hashes from the cache, if a `locked` hash proves the cached package. Otherwise
    /// asks the source.
    pub(in crate::ops) async fn look_up(
        &self,
        tool: Tool,
        id: &PackageId,
        locked: &[PackageHash],
    ) -> Result<LookedUp, PackageFailure> {
        if let Some(hashed) = self.cached(id, locked).await? {
            return Ok(LookedUp::Known(hashed));
        }
        let meta = self.obtainer.source.package_meta(id).await?;
        match self.vouched(tool, &meta)? {
            Some(hashed) => self.if_old_enough(&meta, hashed).map(LookedUp::Known),
            None => Ok(LookedUp::Unknown(meta)),
        }
    }

    /// The hashes of the cached package that a `locked` hash matches. Makes no requests.
    pub(in crate::ops) async fn cached(
        &self,
        id: &PackageId,
        locked: &[PackageHash],
    ) -> Result<Option<HashedPackage>, PackageFailure> {
        match self.obtainer.recalled(id, Prior::Locked(locked)).await? {
            Some(obtained) => self.of_archive(obtained).await.map(Some),
            None => Ok(None),
        }
    }

    /// Like [`Self::hash_of_any_age`], but an archive must have the minimum age.
    pub(in crate::ops) async fn hash(
        &self,
        meta: PackageMeta,
        slot: &Slot,
    ) -> Result<HashedPackage, PackageFailure> {
        let hashed = self.hash_of_any_age(&meta, slot).await?;
        if hashed.archive.is_empty() { Ok(hashed) } else { self.if_old_enough(&meta, hashed) }
    }

    /// Hashes a package from the cache, or downloads it.
    pub(in crate::ops) async fn hash_of_any_age(
        &self,
        meta: &PackageMeta,
        slot: &Slot,
    ) -> Result<HashedPackage, PackageFailure> {
        if let PackageLocation::Directory(dir) = &meta.location {
            let (id, dir) = (meta.id.clone(), dir.clone());
            let package = on_blocking_pool(move || UnpackedPackage::examine(id, dir)).await;
            let package = package.map_err(PackageFailure::Unpacked)?;
            return Ok(HashedPackage {
                verdict: Verdict::Unauthenticated,
                size: None,
                h1: package.h1().clone(),
                archive: Vec::new(),
                published: meta.published(),
            });
        }
        // For packages that no cache stores. They may be private.
        let scratch = {
            let temporary = RootedPath::new(self.temporary);
            on_blocking_pool(move || TempDir::create_private_in(&temporary)).await?
        };
        let target = scratch.path().join(meta.id.platform.to_string());
        self.of_archive(self.obtainer.obtain(meta, &target, slot).await?).await
    }

    fn if_old_enough(
        &self,
        meta: &PackageMeta,
        hashed: HashedPackage,
    ) -> Result<HashedPackage, PackageFailure> {
        let contents: Vec<_> = hashed.hashes().cloned().collect();
        self.obtainer.source.policy().check_package(meta, &contents)?;
        Ok(hashed)
    }

    /// Hashes that OpenTofu locks without comparing them, so that no download is needed: those that
    /// its own registry reports (facts/providers 3.11), if they agree with the signed document.
    fn vouched(
        &self,
        tool: Tool,
        meta: &PackageMeta,
    ) -> Result<Option<HashedPackage>, PackageFailure> {
        let fetcher = self.obtainer.fetcher;
        let (Tool::Tofu, Enforcement::Usual, Some(h1), Expectation::Registry(registry)) =
            (tool, fetcher.enforcement, meta.vouched_h1(), meta.expectation())
        else {
            return Ok(None);
        };
        let verdict = registry.verdict()?;
        fetcher.require_verdict(&meta.id, &verdict)?;
        tracing::info!(
            "{} is not downloaded, because its registry vouches for its hashes",
            meta.id
        );
        Ok(Some(HashedPackage {
            verdict,
            size: meta.size,
            h1: h1.clone(),
            archive: vec![PackageHash::zh(registry.announced)],
            published: fetcher.lockable(&meta.id, meta.published()),
        }))
    }

    async fn of_archive(&self, obtained: Obtained) -> Result<HashedPackage, PackageFailure> {
        let fetcher = self.obtainer.fetcher;
        let reporter = fetcher.reporter;
        reporter.stage(obtained.package.id(), Stage::Proving);
        let published = obtained.published.clone();
        let (package, contents, trouble) = prove(move || contents(obtained)).await?;
        if let Some(trouble) = trouble {
            usable::<()>(Err(trouble))?;
        }
        Ok(HashedPackage {
            verdict: package.verdict().clone(),
            size: Some(package.size()),
            h1: contents.h1_directory,
            archive: package.hashes(),
            published: fetcher.lockable(package.id(), published),
        })
    }
}

/// The hashes of an archive's contents, which the cache stores. If the cache's disk fails, this
/// also returns that error.
fn contents(
    obtained: Obtained,
) -> Result<(VerifiedPackage, KnownContents, Option<CacheError>), PackageFailure> {
    let Obtained { package, published, mut file, entry, owner: _ } = obtained;
    let had_file = file.is_some();
    let kept = entry.map(|entry| entry.keep(&package, &published, &mut file));
    let (contents, trouble) = match kept {
        Some(Ok(contents)) => (contents, None),
        Some(Err(error)) if error.is_about_disk() && had_file == file.is_some() => {
            (package.known_or_inspected()?, Some(error))
        }
        Some(Err(error)) => return Err(error.into()),
        None => (package.known_or_inspected()?, None),
    };
    if let Some(file) = file {
        file.discard();
    }
    Ok((package, contents, trouble))
}
