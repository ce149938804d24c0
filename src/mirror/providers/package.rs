//! Decides whether a provider package that the mirror has can stay. Otherwise verifies and stores it.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, shell, with_causes};
use provender_foundation::fs::sha256_file;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::task::run_cpu_bound;
use provender_packages::provider::verify::{
    PackageExpectation, TrustSource, UnverifiedPackage, VerifiedPackage, authenticate,
};
use provender_packages::provider::{
    ExpectedChecksums, PackageLocation, PackageMeta, PackageSource, ReleaseChecksums, SourceError,
    UnpackMode, VerifiedDownload, WorkerSlot, claim_download_file, today,
};
use provender_packages::report::{Action, PackageOutcome, PackageStage, WriteMode};
use provender_protocols::signature::{GpgEnforcement, Verdict};

use crate::backend::LocalCopy;
use crate::catalog::{
    AdoptedArchivePath, Checksums, ProviderPackage, ProviderRelease, VerifiedKey,
};
use crate::layout::{provider_archive, stored_archive};
use crate::providers::batch::PendingPackage;
use crate::providers::run::{FileState, JobResult, PackageJob, ProviderMirrorRun, ProviderState};
use crate::providers::separate::with_separate_platforms;
use crate::providers::{ExistingPackageCheck, MirrorProviderWriter};
use crate::trust::{NewKeyPolicy, TrustError, TrustPolicy, verify_release};
use crate::{Catalog, EntryId, Overwrite, PackageFile};

impl ProviderMirrorRun<'_> {
    /// Stores the package that `meta` describes, unless the mirror has it. Writes no catalog.
    pub(super) async fn store_package(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> JobResult {
        let signer = meta.shasums().and_then(|sums| sums.verified.signer());
        job.provider.trust.check_signer(&job.id.addr, signer)?;
        if !matches!(meta.location, PackageLocation::Url(_)) {
            job.provider.trust.check_first_key(&job.provider.catalog, signer)?;
        }

        let timeout = self.writer.options.other_platforms_timeout;
        let meta =
            &Box::pin(with_separate_platforms(self.writer.source, meta.clone(), timeout)).await;
        let store = Box::pin(async {
            match self.authenticate_by_digest(job, meta)? {
                Some(addition) => Ok(finished(addition, Action::Kept)),
                None => self.keep_or_store(job, meta, slot).await,
            }
        });
        let (mirrored, released) = tokio::join!(store, self.release_date(meta));
        let (outcome, addition) = mirrored?;

        // Record the signer only if a registry has supplied the package, because another mirror is
        // no evidence that a key is the publisher's.
        if let (Some(signer), PackageLocation::Url(_)) = (signer, &meta.location) {
            self.signers.lock().add(&job.id.addr, [signer.fingerprint.clone()], &today());
        }

        Ok((outcome, addition.map(|addition| PendingPackage { released, ..addition })))
    }

    async fn release_date(&self, meta: &PackageMeta) -> Option<Timestamp> {
        let PackageId { addr, version, .. } = &meta.id;
        let date = self.writer.source.release_date(addr, version).await;

        match (date, meta.signed_at()) {
            (Err(error), Some(signed)) => {
                tracing::info!("{}", with_causes(&error));
                Some(signed)
            }
            (date, signed) => {
                self.writer.mirror.date_to_store(addr, date.map_err(Diagnostic::from)).max(signed)
            }
        }
    }

    /// Authenticates an archive that the catalog lists as `unauthenticated`, such as one that
    /// another program has stored. The catalog already has its digest, so if the registry announces
    /// the same one, the archive gets the registry's verdict without being read or downloaded.
    ///
    /// Returns `None` for any other package, and if the run has to check the bytes of files.
    fn authenticate_by_digest(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
    ) -> Result<Option<PendingPackage>, Diagnostic> {
        let MirrorProviderWriter { downloader, options, .. } = self.writer;
        let PackageExpectation::Registry(expected) = meta.expectation() else { return Ok(None) };
        let Some((_, stored)) = job.provider.catalog.package(&job.id) else {
            return Ok(None);
        };

        let is_digest_enough = job.state == FileState::Cataloged
            && options.check == ExistingPackageCheck::Size
            && stored.verdict == Verdict::Unauthenticated
            && stored.sha256 == expected.announced;
        if !is_digest_enough {
            return Ok(None);
        }

        let verdict = expected.verdict()?;
        downloader.enforce_verdict(&job.id, &verdict)?;

        let addition = addition(meta, stored.sha256, stored.size, stored.h1.clone(), verdict);
        self.check(job, meta, addition, stored.h1.clone()).map(Some)
    }

    async fn keep_or_store(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> JobResult {
        let MirrorProviderWriter { mirror, downloader, .. } = self.writer;

        let staging = mirror.backend().staging_path(&provider_archive(&job.id));
        // Waits while another process downloads the package, which may then be there.
        let partial = claim_download_file(meta, &staging, downloader.reporter).await?;

        Ok(if let Some(stored) = self.verify_stored(job, meta).await.transpose() {
            partial.discard();
            let is_known = job.state == FileState::Cataloged;
            finished(stored?, if is_known { Action::Kept } else { Action::Mirrored })
        } else {
            let unpack_mode =
                self.reported_h1(meta).map_or(UnpackMode::HashesOnly, |_| UnpackMode::Nothing);
            let download = downloader.fetch(meta, &staging, partial, slot, unpack_mode);
            finished(self.store_download(job, meta, download.await?).await?, Action::Mirrored)
        })
    }

    /// Handles a package whose source has failed with `error`. Keeps the mirror's copy if there is
    /// a usable one, even if the registry has withdrawn the package. Otherwise skips it or fails.
    pub(super) async fn without_source(&self, job: &PackageJob, error: SourceError) -> JobResult {
        // A source that fails verification may have been tampered with. A copy in the mirror must
        // not hide that error.
        let may_keep = error.kind() != ErrorKind::Verification;
        if may_keep && self.is_intact(job).await {
            return Ok((self.kept(&job.provider, job.id.clone()), None));
        }

        // The catalog has no usable entry, but the mirror may have files that it does not list.
        if may_keep && let Some(addition) = self.accept_unverified(job).await? {
            tracing::warn!(
                "some archives in the mirror could not be compared with their registry; they stay listed as `unauthenticated`"
            );
            return Ok(finished(addition, Action::Kept));
        }

        if may_keep && let Some(outcome) = self.keep_unindexed(job).await? {
            return Ok((outcome, None));
        }

        // Only a package that the mirror lacks is skipped as unpublished, so this check comes last.
        if error.is_unpublished(&job.id.platform) {
            return Ok((self.unpublished(job.id.clone(), error), None));
        }

        Err(error.into())
    }

    /// Whether the mirror has the package as its catalog describes it, as far as this run checks.
    pub(super) async fn is_intact(&self, job: &PackageJob) -> bool {
        let PackageJob { provider, id, state, .. } = job;
        let Some((release, package)) = provider.catalog.package(id) else { return false };
        if *state != FileState::Cataloged || !self.is_acceptable(provider, id) {
            return false;
        }
        if self.writer.options.check == ExistingPackageCheck::Size {
            return true;
        }

        let trust = self.writer.trust.with_pinned_keys(&provider.catalog);
        let file = package_file(job, package.sha256, package.size);
        verify_release(&provider.catalog, release, &trust).is_ok()
            && self.writer.mirror.digest(&file).await.is_ok_and(|digest| digest == package.sha256)
    }

    /// Verifies the archive that the mirror has; `None` if the package has to be downloaded.
    async fn verify_stored(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
    ) -> Result<Option<PendingPackage>, Diagnostic> {
        let Some(announced) = meta.announced_digest() else { return Ok(None) };
        let Some((fetched, _copy)) = self.read_stored(job, announced).await? else {
            return Ok(None);
        };
        if fetched.digest != announced {
            return Ok(None);
        }

        let package = authenticate(fetched, meta.expectation())?;
        self.writer.downloader.enforce_signature_policy(&package)?;
        self.inspect(job, meta, package).await.map(Some)
    }

    /// Accepts an archive that only another program verified, if unsigned packages are allowed.
    async fn accept_unverified(
        &self,
        job: &PackageJob,
    ) -> Result<Option<PendingPackage>, Diagnostic> {
        if job.state != FileState::Stray || !self.accepts_unsigned(job) {
            return Ok(None);
        }

        // A placeholder digest is enough, because directories and buckets find an archive by its
        // path.
        let unknown = Sha256Digest::compute(b"");
        let Some((fetched, _copy)) = self.read_stored(job, unknown).await? else {
            return Ok(None);
        };

        let location = PackageLocation::Archive(fetched.path.clone());
        let meta = PackageMeta::without_checksums(job.id.clone(), location);
        self.inspect(job, &meta, authenticate(fetched, meta.expectation())?).await.map(Some)
    }

    /// The archive in the mirror with its actual digest, and the guard of its local file.
    async fn read_stored(
        &self,
        job: &PackageJob,
        expected: Sha256Digest,
    ) -> Result<Option<(UnverifiedPackage, LocalCopy)>, Diagnostic> {
        let backend = self.writer.mirror.backend();
        let Some(size) = backend.size(&package_file(job, expected, 0)).await? else {
            return Ok(None);
        };

        let copy = backend.fetch(&package_file(job, expected, size)).await?;
        let (digest, copy) = run_cpu_bound(move || (sha256_file(&copy), copy)).await;
        let path = copy.to_path_buf();
        Ok(Some((UnverifiedPackage { id: job.id.clone(), path, digest: digest?, size }, copy)))
    }

    async fn store_download(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
        VerifiedDownload { package, file: content }: VerifiedDownload,
    ) -> Result<PendingPackage, Diagnostic> {
        let MirrorProviderWriter { mirror, downloader, options, .. } = self.writer;
        downloader.reporter.on_stage(&job.id, PackageStage::Verifying);

        let file = package_file(job, package.digest(), package.size());
        let addition = match self.inspect(job, meta, package).await {
            Ok(addition) => addition,
            Err(error) => {
                // Do not keep the download for resuming, because a later run would reject it too.
                content.discard();
                return Err(error);
            }
        };

        // The package agrees with the catalog, so a file with other bytes is damaged.
        let is_repair = job.provider.catalog.package(&job.id).is_some();
        let overwrite = if is_repair { Overwrite::Replace } else { options.overwrite };
        mirror.put(&file, content, overwrite).await?;

        Ok(addition)
    }

    /// Finds the `h1:` hashes of an archive, and checks that it contradicts neither the catalog nor the
    /// lock files.
    async fn inspect(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
        package: VerifiedPackage,
    ) -> Result<PendingPackage, Diagnostic> {
        let digest = package.digest();
        let size = package.size();
        let verdict = package.verdict().clone();

        let reported = self.reported_h1(meta);
        let (h1, h1_directory) = if let Some(h1) = reported {
            run_cpu_bound(move || package.check_records()).await?;
            (h1.clone(), h1.clone())
        } else {
            let contents = run_cpu_bound(move || package.content_hashes_or_inspect()).await?;
            (contents.h1_zip, contents.h1_directory)
        };

        let mut addition = addition(meta, digest, size, h1, verdict);
        addition.package.h1_reported = reported.is_some();
        let addition = self.check(job, meta, addition, h1_directory)?;

        let stored = job.provider.catalog.package(&job.id);
        if stored.is_none_or(|(_, stored)| stored.sha256 != digest) {
            self.locked.check_addition(&job.id).await?;
        }

        Ok(addition)
    }

    /// Checks a package against the project's rules and the catalog, and records its hashes for the
    /// comparison with lock files.
    fn check(
        &self,
        job: &PackageJob,
        meta: &PackageMeta,
        mut addition: PendingPackage,
        h1_directory: PackageHash,
    ) -> Result<PendingPackage, Diagnostic> {
        let MirrorProviderWriter { source, options, .. } = self.writer;

        let package = &addition.package;
        let hashes = [PackageHash::zh(package.sha256), package.h1.clone(), h1_directory];
        source.policy().check_package(meta, &hashes)?;
        self.locked.compare(&job.id, &hashes, addition.checksums.as_deref());

        addition.package.foreign_name = foreign_name(job).cloned();
        if self.stays_unsigned(job, meta)? {
            addition.remove_checksums();
        }

        addition.check(&job.provider.catalog, options.overwrite)?;
        Ok(addition)
    }

    /// Whether the version has unsigned archives that the SHA256SUMS of `meta` would remove, because
    /// the documents of an entry list all its packages. The version then stays unsigned, if it may.
    ///
    /// Fails if it may not, and `--replace` would delete archives that it could have signed.
    fn stays_unsigned(&self, job: &PackageJob, meta: &PackageMeta) -> Result<bool, Diagnostic> {
        let MirrorProviderWriter { downloader, options, trust, .. } = self.writer;
        let release = job.provider.catalog.release(&job.id.version);
        let (Some(release), Some(sums)) = (release, meta.shasums()) else { return Ok(false) };

        // An adopted archive may be for a platform that its publisher does not offer.
        let is_own_build = |(platform, package): (&Platform, &ProviderPackage)| {
            let id = PackageId { platform: platform.clone(), ..job.id.clone() };
            package.verdict == Verdict::Unauthenticated
                && id != job.id
                && sums.parsed.find_package_digest(&id).is_none()
        };

        // Separate documents arrive one by one, so they must replace all archives in the same run.
        let is_left_out = |platform: &Platform| {
            let id = PackageId { platform: platform.clone(), ..job.id.clone() };
            sums.separate_platforms.contains(platform) && !job.provider.requested.contains(&id)
        };

        let would_lose_archive = match options.overwrite {
            Overwrite::Refuse if sums.separate_platforms.is_empty() => {
                release.packages.iter().any(is_own_build)
            }
            Overwrite::Refuse => !release.packages.is_empty(),
            Overwrite::Replace => release.packages.keys().any(is_left_out),
        };

        if !would_lose_archive || release.has_checksums() {
            return Ok(false);
        }

        let may_stay = downloader.accepts(&Verdict::Unauthenticated)
            && trust.named.fingerprints(&job.id.addr).is_empty();
        if !may_stay && options.overwrite == Overwrite::Replace {
            let platforms: Vec<_> = release.packages.keys().map(Platform::to_string).collect();
            let option = shell::option("--platform", platforms.join(","));
            return Err(ErrorKind::Verification
                .error("the mirror's other platforms of this version would stay unsigned")
                .hint(format!("to sign them all, add {option}")));
        }

        Ok(may_stay)
    }

    /// The `h1:` that `tofu` would take from the registry, so that the package need not be
    /// unpacked.
    fn reported_h1<'m>(&self, meta: &'m PackageMeta) -> Option<&'m PackageHash> {
        if self.writer.downloader.enforcement == GpgEnforcement::Lenient
            && meta.is_from_registry()
            && !self.locked.needs_h1(&meta.id, meta.announced_digest()?)
        {
            meta.reported_h1()
        } else {
            None
        }
    }

    /// Whether a package in the catalog can be kept without asking its source.
    pub(super) fn is_sufficient(&self, provider: &ProviderState, id: &PackageId) -> bool {
        let MirrorProviderWriter { source, trust, options, .. } = self.writer;

        // The file of `--keys` takes keys only from the source, never from the catalog.
        let collects_key = options.collects_keys
            && (trust.new_keys == NewKeyPolicy::Accept
                || trust.named.fingerprints(&id.addr).is_empty());
        let stored = provider.catalog.package(id);
        let must_ask = options.check == ExistingPackageCheck::Bytes
            || options.overwrite == Overwrite::Replace
            || collects_key
            || stored.is_some_and(|(release, _)| self.locked.has_later_archives(id, release));

        let is_verified = stored.is_some_and(|(release, package)| {
            (release.has_checksums() && package.verdict != Verdict::Unauthenticated)
                || source.accepts_cached_verdict(id, &package.verdict, &TrustSource::Mirror)
        });
        !must_ask && is_verified && self.is_acceptable(provider, id)
    }

    /// Whether the catalog's hash, verdict and signer for a package meet the rules of this run.
    pub(super) fn is_acceptable(&self, provider: &ProviderState, id: &PackageId) -> bool {
        let Some((release, package)) = provider.catalog.package(id) else { return false };
        if package.h1_reported && self.locked.needs_h1(id, package.sha256) {
            return false;
        }

        let key = release
            .checksums_for(&id.platform)
            .and_then(|checksums| provider.catalog.keys().get(checksums.key?));
        let TrustPolicy { named, enforcement, .. } = self.writer.trust;
        let is_trusted = if let Some(key) = key {
            provider.trust.check_key(&id.addr, &key.fingerprint).is_ok()
        } else {
            named.fingerprints(&id.addr).is_empty() && !enforcement.applies_to(id.addr.hostname())
        };

        is_trusted && self.writer.downloader.accepts(&package.verdict)
    }

    /// The outcome for a package that is already stored. It counts as a change if clients did not
    /// see its version before.
    pub(super) fn kept(&self, provider: &ProviderState, id: PackageId) -> PackageOutcome {
        let stored = provider.catalog.package(&id);
        if let Some((release, package)) = stored {
            self.locked.compare(&id, &package.hashes(), release.checksums_for(&id.platform));
        }

        let entry = EntryId::Provider(id.version.clone());
        let action = match (provider.restored.contains(&entry), self.writer.options.mode) {
            (false, _) => Action::Kept,
            (true, WriteMode::Write) => Action::Mirrored,
            (true, WriteMode::DryRun) => Action::WouldFetch,
        };

        let (verdict, size) =
            stored.map(|(_, package)| (package.verdict.clone(), package.size)).unzip();
        PackageOutcome::new(id, action, verdict, size)
    }

    /// Accepts an unindexed package in the mirror in place of a download, as for an unpacked
    /// in-house provider without a registry. `None` if the mirror has no such package, or its
    /// provider needs a signature.
    pub(super) async fn keep_unindexed(
        &self,
        job: &PackageJob,
    ) -> Result<Option<PackageOutcome>, Diagnostic> {
        let Some(unindexed) = self.unindexed else { return Ok(None) };
        let is_signed = job.provider.catalog.releases().any(ProviderRelease::has_checksums);
        if is_signed || !self.accepts_unsigned(job) {
            return Ok(None);
        }

        let mirror = self.writer.mirror;
        let all = unindexed.found.get_or_init(|| mirror.unindexed_packages()).await;
        let Some(found) = all.iter().find(|package| package.id == job.id) else { return Ok(None) };

        let package = Box::pin(mirror.read_unindexed(found, unindexed.temp_dir)).await?;
        self.locked.compare(&job.id, &package.hashes(), None);
        unindexed.kept.lock().insert(job.id.clone());

        let verdict = Some(package.verdict);
        Ok(Some(PackageOutcome::new(job.id.clone(), Action::Kept, verdict, Some(package.size))))
    }

    pub(super) fn accepts_unsigned(&self, job: &PackageJob) -> bool {
        job.provider.trust.check_signer(&job.id.addr, None).is_ok()
            && self.writer.downloader.accepts(&Verdict::Unauthenticated)
    }
}

/// Makes the checks for adding a registry's package to `catalog` that need no download. Returns a
/// catalog with only this package, for its index files. It has no `h1:` hash and no verified size,
/// so it must not be stored.
///
/// Fails if the package does not come from a registry, its signature or signer is not accepted, or
/// it contradicts `catalog`.
pub fn preview_package(
    catalog: &Catalog,
    meta: &PackageMeta,
    trust: &TrustPolicy,
) -> Result<Catalog, Diagnostic> {
    let PackageExpectation::Registry(expected) = meta.expectation() else {
        return Err(TrustError::Unsigned.into());
    };
    trust.for_adding_to(catalog).check_signer(&meta.id.addr, expected.shasums.signer())?;

    let sha256 = expected.announced;
    let size = meta.size.unwrap_or(0);
    let addition = addition(meta, sha256, size, PackageHash::zh(sha256), expected.verdict()?);

    // A separate document cannot list the other archives of an unsigned version. Such a version stays
    // unsigned in the catalog, so only the digest has to agree.
    let stored = catalog.release(&meta.id.version);
    let mut checked = addition.clone();
    if stored.is_some_and(|release| !release.has_checksums())
        && meta.shasums().is_some_and(ReleaseChecksums::may_be_separate)
    {
        checked.remove_checksums();
    }
    checked.check(catalog, Overwrite::Refuse)?;

    let mut preview = Catalog::new(catalog.id.clone());
    addition.apply(&mut preview, Overwrite::Refuse)?;
    Ok(preview)
}

fn finished(addition: PendingPackage, action: Action) -> (PackageOutcome, Option<PendingPackage>) {
    let verdict = Some(addition.package.verdict.clone());
    let size = Some(addition.package.size);
    (PackageOutcome::new(addition.id.clone(), action, verdict, size), Some(addition))
}

fn foreign_name(job: &PackageJob) -> Option<&AdoptedArchivePath> {
    job.provider.catalog.package(&job.id)?.1.foreign_name.as_ref()
}

fn package_file(job: &PackageJob, sha256: Sha256Digest, size: u64) -> PackageFile {
    let path = stored_archive(&job.id, foreign_name(job));
    PackageFile { sha256, ..PackageFile::unread(&job.id, path, size) }
}

fn addition(
    meta: &PackageMeta,
    sha256: Sha256Digest,
    size: u64,
    h1: PackageHash,
    verdict: Verdict,
) -> PendingPackage {
    let id = meta.id.clone();
    let (filename, reported) =
        if let ExpectedChecksums::Registry { filename, packages, .. } = &meta.checksums {
            (filename.clone(), packages.clone())
        } else {
            (id.archive_name(), BTreeMap::new())
        };
    let package =
        ProviderPackage { filename, verdict, ..ProviderPackage::new(&id, sha256, size, h1) };

    let key = meta.shasums().and_then(VerifiedKey::from_checksums);
    let checksums = meta.shasums().map(|sums| Checksums {
        document: sums.verified.document().to_vec(),
        signature: sums.signature.clone(),
        key: key.as_ref().map(|key| key.record().digest()),
        signed_at: key.as_ref().and_then(VerifiedKey::signed_at),
        reported,
    });

    let separate_platforms = meta.shasums().map(|sums| sums.separate_platforms.clone());
    PendingPackage {
        id,
        package,
        released: None,
        protocols: meta.protocols.clone(),
        checksums: checksums.map(Arc::new),
        separate_platforms: separate_platforms.unwrap_or_default(),
        key,
    }
}
