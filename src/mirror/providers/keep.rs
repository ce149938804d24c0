//! Decides whether a provider package that the mirror has can stay as it is. Nothing here writes to
//! the mirror.

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::verify::TrustSource;
use provender_packages::report::{Action, PackageOutcome, WriteMode};
use provender_protocols::signature::Verdict;

use crate::catalog::ProviderRelease;
use crate::providers::run::{PackageJob, ProviderMirrorRun, ProviderState};
use crate::providers::{ExistingPackageCheck, MirrorProviderWriter, find_package};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{Entry, EntryId, Overwrite};

impl ProviderMirrorRun<'_> {
    /// Whether a package in the catalog can be kept without asking its source.
    pub(super) fn is_sufficient(&self, provider: &ProviderState, id: &PackageId) -> bool {
        let MirrorProviderWriter { source, trust, options, .. } = self.writer;

        // The file of `--keys` takes keys only from the source, never from the catalog.
        let collects_key = options.collects_keys
            && (trust.new_keys == NewKeyPolicy::Accept
                || trust.named.fingerprints(&id.addr).is_empty());
        let stored = find_package(&provider.catalog, id);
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
        let Some((release, package)) = find_package(&provider.catalog, id) else { return false };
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
        let stored = find_package(&provider.catalog, &id);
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
        let is_signed = |entry: &Entry| entry.release().is_some_and(ProviderRelease::has_checksums);
        if !self.accepts_unsigned(job) || job.provider.catalog.entries().any(is_signed) {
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
