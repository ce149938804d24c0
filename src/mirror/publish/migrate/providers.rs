//! Downloads the versions of a provider from its former registry, with their signatures.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use tokio::sync::Semaphore;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt as _, warning};
use provender_foundation::fs::{ConfinedPath, Durability, TempDir, TempFile};
use provender_packages::provider::{
    PackageMeta, PackageSource, SkipReason, SourceError, UnpackMode, WorkerSlot, versions_error,
};
use provender_packages::report::pluralize;
use provender_protocols::registry::AvailableVersion;

use crate::catalog::VerifiedKey;
use crate::providers::separate_platforms;
use crate::publish::ReleaseId;
use crate::publish::id::invalid;
use crate::publish::migrate::{MigratedPackage, Migration, PreparedVersion, SourceRegistryKey};
use crate::publish::provider_check::{ProviderManifest, listed_archives};
use crate::publish::release::{ReleaseFiles, ReleaseManifest};
use crate::publish::target::PublishTarget;
use crate::{Catalog, Confirmation, Entry, OmissionReason};

/// A version with its verified SHA256SUMS. Nothing of it is downloaded yet.
struct SignedRelease {
    id: PackageId,
    manifest: ProviderManifest,
    key: VerifiedKey,
    /// The platforms in SHA256SUMS.
    platforms: BTreeSet<Platform>,
}

type SignedReleaseResult = Result<SignedRelease, Diagnostic>;

/// The releases and signing keys of a provider in the former registry, before any package is
/// downloaded.
pub(super) struct SourceRegistryProvider {
    /// The releases by version, newest first, because a server pins the first key that it gets.
    releases: Vec<(String, SignedReleaseResult)>,
    unparsable: Vec<String>,
    /// The provider's catalog at the destination; empty unless the destination is a mirror.
    catalog: Arc<Catalog>,
}

impl Migration<'_> {
    pub(super) async fn read_provider(
        &self,
        addr: &ProviderAddr,
    ) -> Result<SourceRegistryProvider, Diagnostic> {
        let source = &self.run.clients.source;
        let rules = source.policy().operator_rules();
        let omission =
            |error: &SourceError| SkipReason::from_error(error, addr, rules).map(Into::into);
        let listed = match source.available_versions(addr).await {
            Err(error) if self.skip(None, omission(&error)) => Arc::default(),
            listed => listed.map_err(|error| versions_error(addr, error))?,
        };

        let named = listed.versions.iter().rev().map(|entry| (entry.version.to_string(), entry));
        let reason = |entry: &&AvailableVersion| match rules.check_provider(addr, &entry.version) {
            Ok(()) => entry.is_unsupported().then_some(OmissionReason::Unrunnable),
            Err(_) => Some(OmissionReason::Denied),
        };
        let selected = self.select(named.collect(), reason)?;

        let describe = async |(name, entry)| match self.describe(addr, entry).await {
            Err(SourceError::Unsupported(_))
                if self.skip(Some(&name), Some(OmissionReason::Unrunnable)) =>
            {
                None
            }
            described => Some((name, described.map_err(Diagnostic::from))),
        };
        let releases: Vec<_> =
            stream::iter(selected).map(describe).buffered(self.run.jobs).collect().await;

        Ok(SourceRegistryProvider {
            releases: releases.into_iter().flatten().collect(),
            unparsable: listed.unparsable.clone(),
            catalog: self.stored_catalog().await?,
        })
    }

    /// The keys that the target has not pinned. A dry run needs no consent.
    pub(super) fn unconfirmed_keys(
        &self,
        former: &SourceRegistryProvider,
    ) -> Vec<SourceRegistryKey> {
        let mut keys = former_keys(&former.releases);
        match self.run.target {
            PublishTarget::Nowhere => return Vec::new(),
            PublishTarget::Server(_) if keys.len() > 1 => {
                warning!("a server takes only one new key from a token")
                    .hint("to add several, pass `--mirror LOCATION`")
                    .warn();
            }
            PublishTarget::Server(_) | PublishTarget::Mirror(..) => {}
        }

        let pinned = former.catalog.keys();
        keys.retain(|key| !pinned.iter().any(|pinned| pinned.fingerprint == key.fingerprint));
        keys
    }

    /// Publishes all releases of `former`. The user must already have confirmed their signing keys.
    pub(super) async fn move_provider(&self, former: SourceRegistryProvider) -> MigratedPackage {
        let SourceRegistryProvider { releases, unparsable, catalog } = former;

        let prepare = async |id, release: &SignedReleaseResult| match release {
            Ok(release) => self.prepare_provider(id, release, &catalog).await,
            Err(error) => Err(error.clone()),
        };
        let mut report = self.publish_all(&releases, 1, prepare).await;

        self.add_unparsable(&mut report, &unparsable);
        MigratedPackage { keys: former_keys(&releases), ..report }
    }

    /// Reads the destination's catalog for the new address. It is empty for an upload or a dry run.
    async fn stored_catalog(&self) -> Result<Arc<Catalog>, Diagnostic> {
        match &self.run.target {
            PublishTarget::Mirror(mirror, _) => Ok(mirror.read(&self.to.catalog()).await?.catalog),
            PublishTarget::Server(_) | PublishTarget::Nowhere => {
                Ok(Arc::new(Catalog::new(self.to.catalog())))
            }
        }
    }

    async fn describe(
        &self,
        addr: &ProviderAddr,
        entry: &AvailableVersion,
    ) -> Result<SignedRelease, SourceError> {
        let _permit = self.run.permits.acquire().await;

        let platform = entry.platforms.first().cloned().unwrap_or_else(Platform::current);
        let id = PackageId { addr: addr.clone(), version: entry.version.clone(), platform };
        let meta = self.run.clients.source.package_meta(&id).await?;

        let signed =
            meta.shasums().and_then(|sums| Some((sums, VerifiedKey::from_checksums(sums)?)));
        let Some((sums, key)) = signed else {
            return Err(invalid("it is not signed, and the tools refuse that for your host")
                .hint("sign its archives, and publish them from a directory")
                .into());
        };

        // A published version has one SHA256SUMS and never changes, so it would lack the other
        // platforms for good.
        if !separate_platforms(&*self.run.clients.source, &meta, None).await.all.is_empty() {
            return Err(invalid("it has a separate SHA256SUMS for each platform")
                .hint("sign one SHA256SUMS for all its archives, and publish them from a directory")
                .into());
        }

        let shasums = sums.verified.document().to_vec();
        let platforms = listed_archives(addr, &id.version, &shasums).into_keys().collect();
        let manifest = ProviderManifest {
            shasums,
            signature: sums.signature.clone(),
            key: key.record().ascii_armor.clone(),
            protocols: meta.protocols.clone(),
            absent: BTreeSet::new(),
        };
        Ok(SignedRelease { id, manifest, key, platforms })
    }

    async fn prepare_provider(
        &self,
        id: ReleaseId,
        release: &SignedRelease,
        catalog: &Catalog,
    ) -> Result<PreparedVersion, Diagnostic> {
        let mut manifest = release.manifest.clone();
        let mut packages = Vec::new();
        for platform in &release.platforms {
            let package = PackageId { platform: platform.clone(), ..release.id.clone() };
            match self.run.clients.source.package_meta(&package).await {
                Err(error) if error.is_missing_platform() => {
                    manifest.absent.insert(package.platform);
                }
                meta => packages.push(meta?),
            }
        }

        if self.is_stored(&id, &packages, catalog).await? {
            return Ok(PreparedVersion::Stored);
        }
        if !manifest.absent.is_empty() {
            let absent: Vec<_> = manifest.absent.iter().map(ToString::to_string).collect();
            let absent = absent.join(", ");
            tracing::warn!("{id} is signed for {absent}, but the registry has no such package");
        }

        let scratch = TempDir::create_scratch_in(&self.run.context.temp_dir())?;
        let downloads = stream::iter(&packages).map(|meta| self.download(meta, scratch.path()));
        let downloads: Vec<TempFile> =
            downloads.buffered(self.run.context.settings.jobs).try_collect().await?;

        // The archives wait for their batch, and go when `scratch` does.
        let mut archives = Vec::new();
        for (file, meta) in downloads.into_iter().zip(&packages) {
            let archive = scratch.path().join(format!("{}.zip", meta.id.platform));
            file.persist(&archive, Durability::Unsynced)?;
            archives.push(archive.unchecked().to_owned());
        }

        let files = ReleaseFiles::new(ReleaseManifest::Provider(manifest), archives, Vec::new());
        self.check(id, files, scratch).await
    }

    /// Whether an earlier run has published these packages, so that they need no download.
    async fn is_stored(
        &self,
        id: &ReleaseId,
        packages: &[PackageMeta],
        catalog: &Catalog,
    ) -> Result<bool, Diagnostic> {
        let entry = catalog.get(&id.entry()).filter(|entry| Entry::is_published(entry));
        let (PublishTarget::Mirror(mirror, _), Some(entry)) = (&self.run.target, entry) else {
            return Ok(false);
        };

        let files = entry.files(&catalog.id);
        for meta in packages {
            let file = files.iter().find(|file| {
                file.platform.as_ref() == Some(&meta.id.platform)
                    && Some(file.sha256) == meta.announced_digest()
            });
            let Some(file) = file else { return Ok(false) };
            if mirror.locate(file).await?.is_none() {
                return Ok(false);
            }
        }

        Ok(!packages.is_empty())
    }

    async fn download(
        &self,
        meta: &PackageMeta,
        dir: &ConfinedPath,
    ) -> Result<TempFile, Diagnostic> {
        let target = dir.join(format!("{}.zip", meta.id.platform));
        let file = TempFile::create_beside(&target)?;
        let slot = WorkerSlot::acquire(&Arc::new(Semaphore::new(1))).await;

        let reporter = self.run.context.reporter();
        let downloader = self.run.clients.downloader(&*reporter, None);
        let download =
            Box::pin(downloader.fetch(meta, &target, file, &slot, UnpackMode::Nothing)).await;
        reporter.on_download_end(&meta.id);

        Ok(download.with_context(|| format!("cannot download {}", meta.id))?.file)
    }
}

/// The keys in the order of their newest releases.
fn former_keys(releases: &[(String, SignedReleaseResult)]) -> Vec<SourceRegistryKey> {
    let mut keys: Vec<SourceRegistryKey> = Vec::new();
    for (version, release) in releases {
        let Ok(release) = release else { continue };
        let fingerprint = &release.key.signer().fingerprint;

        match keys.iter_mut().find(|key| key.fingerprint == *fingerprint) {
            Some(key) => key.versions.push(version.clone()),
            None => keys.push(SourceRegistryKey {
                fingerprint: fingerprint.clone(),
                versions: vec![version.clone()],
                providers: Vec::new(),
            }),
        }
    }

    keys
}

/// Gets the user's consent to the `new` keys. A pinned key may also sign later versions, so an
/// unchecked key could let an attacker release them (promise 3).
pub(super) async fn confirm_keys(
    new: &[SourceRegistryKey],
    confirmation: &Confirmation<'_, SourceRegistryKey>,
) -> Result<(), Diagnostic> {
    if new.is_empty() {
        return Ok(());
    }

    match confirmation {
        Confirmation::Given => Ok(()),
        Confirmation::Ask(ask) if ask(new).await => Ok(()),
        Confirmation::Ask(_) => Err(ErrorKind::Local.error("cancelled; nothing was published")),
        Confirmation::Unavailable => {
            let descriptions: Vec<_> = new.iter().map(ToString::to_string).collect();
            let count = pluralize(new.len(), "key");
            Err(ErrorKind::Usage
                .error(format!("the releases are signed by {count} that you have to confirm: {}", descriptions.join("; ")))
                .hint("compare the fingerprints with those of your publishers, then add `--accept-new-keys`; the keys can then sign later versions, too"))
        }
    }
}
