//! Publishes the versions of one package in batches, because each change of a catalog takes time in
//! proportion to its size.

use std::cell::Cell;
use std::iter;

use futures_util::{StreamExt as _, stream};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::publish::migrate::{Migration, PreparedVersion};
use crate::publish::target::is_target_failure;
use crate::publish::{CheckedRelease, PublishAction, ReleaseId};
use crate::trust::NewKeyPolicy;

/// A batch takes no further version once it has this many archives. Each keeps files open.
const MAX_ARCHIVES: usize = 256;

/// A batch takes no further version once its archives have this size. They wait on the disk.
const MAX_BYTES: u64 = 64 << 20;

/// What has become of a version; `None` if the run has stopped before it.
type VersionResult = Option<Result<PublishAction, Diagnostic>>;

impl Migration<'_> {
    /// Runs `prepare` for each version, `jobs` at a time, and publishes the releases.
    pub(super) async fn publish_in_batches<V>(
        &self,
        versions: &[(String, V)],
        jobs: usize,
        prepare: impl AsyncFn(ReleaseId, &V) -> Result<PreparedVersion, Diagnostic>,
    ) -> Vec<VersionResult> {
        let mut results = Vec::new();
        while results.len() < versions.len() && !self.is_stopped.get() {
            // Batches start small and double, so that a failing target costs few downloads.
            let remaining = &versions[results.len()..];
            let len = results.len().max(jobs).min(remaining.len());

            let batch = self.prepare_batch(&remaining[..len], jobs, &prepare).await;
            results.extend(self.publish_batch(batch).await);
        }

        results.resize(versions.len(), None);
        results
    }

    /// Prepares the first of `versions`, until the batch is full.
    async fn prepare_batch<V>(
        &self,
        versions: &[(String, V)],
        jobs: usize,
        prepare: &impl AsyncFn(ReleaseId, &V) -> Result<PreparedVersion, Diagnostic>,
    ) -> Vec<Result<PreparedVersion, Diagnostic>> {
        let archives = Cell::new(0);
        let bytes = Cell::new(0);

        let attempt = async |(name, version): &(String, V)| {
            let _permit = self.run.permits.acquire().await;
            let id = format!("{}@{name}", self.to).parse();
            let id = id.map_err(|error| Diagnostic::with_kind(error, ErrorKind::Verification))?;

            let prepared = prepare(id, version).await?;
            if let PreparedVersion::Checked(release) = &prepared {
                let sizes = release.sizes();
                archives.set(archives.get() + sizes.len());
                bytes.set(bytes.get() + sizes.iter().sum::<u64>());
            }
            Ok(prepared)
        };

        let has_room = || archives.get() < MAX_ARCHIVES && bytes.get() < MAX_BYTES;
        let versions = versions.iter().take_while(|_| has_room());
        stream::iter(versions).map(attempt).buffered(jobs).collect().await
    }

    async fn publish_batch(
        &self,
        batch: Vec<Result<PreparedVersion, Diagnostic>>,
    ) -> Vec<VersionResult> {
        let mut results = Vec::new();
        let mut releases = Vec::new();
        for prepared in batch {
            match prepared {
                Ok(PreparedVersion::Stored) => results.push(Some(Ok(PublishAction::Kept))),
                Ok(PreparedVersion::Checked(release)) => {
                    results.push(None);
                    releases.push(*release);
                }
                Err(error) => results.push(Some(Err(error))),
            }
        }

        // The user has confirmed all keys before the first download.
        let _storing = self.storing.lock().await;
        let published =
            self.run.target.publish(self.run.context, &releases, NewKeyPolicy::Accept).await;
        if published.len() < releases.len() || published.iter().any(is_target_failure) {
            self.is_stopped.set(true);
        }

        let pending = results.iter_mut().filter(|result| result.is_none());
        for ((result, published), release) in iter::zip(pending, published).zip(&releases) {
            *result = Some(match published {
                Err(error) if error.kind() == ErrorKind::Verification => {
                    self.publish_normalized(release).await.ok_or(error)
                }
                published => published,
            });
        }
        results
    }

    /// Offers a refused module again with normalized modes. A published version never changes
    /// (promise 9), so that form is the only one that completes or restores it.
    async fn publish_normalized(&self, release: &CheckedRelease) -> Option<PublishAction> {
        let normalized = [self.with_normalized_modes(release).await.ok()??];
        let published =
            self.run.target.publish(self.run.context, &normalized, NewKeyPolicy::Accept);
        published.await.pop()?.ok()
    }
}
