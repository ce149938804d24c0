//! Reports the provider packages that a run would download, and requests a sample of their sizes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::{StreamExt, stream};
use tracing::Instrument;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Classify, ErrorKind};
use provender_foundation::task::contain_panic;
use provender_packages::provider::{PackageSource, SourceError};
use provender_packages::report::{Action, PackageOutcome, package_span};

use crate::providers::run::{FileState, PackageJob, ProviderMirrorRun};

/// A dry run asks for the size of this many packages, or of one for each provider if that is more.
/// Each takes up to four requests.
const MAX_SIZE_REQUESTS: usize = 100;

impl ProviderMirrorRun<'_> {
    pub(super) async fn preview_jobs(&self, jobs: Vec<PackageJob>, unlisted: &BTreeSet<PackageId>) {
        let providers: BTreeSet<_> = jobs.iter().map(|job| &job.id.addr).collect();
        let sizes_left = &AtomicUsize::new(MAX_SIZE_REQUESTS.max(providers.len()));

        let mut requested = jobs;
        requested.retain(|job| job.is_requested);
        let ranks = sample_ranks(requested.iter().map(|job| &job.id), unlisted);
        requested.sort_by_cached_key(|job| ranks.get(&job.id).copied());

        let preview = |job: PackageJob| async move {
            if job.state == FileState::Stray || self.is_intact(&job).await {
                self.kept(&job.provider, job.id)
            } else if unlisted.contains(&job.id) {
                // The version list lacks this platform. Only a request shows whether it was never
                // published, or is just missing from a source mirror.
                self.preview_download(job).await
            } else {
                let take = |left: usize| left.checked_sub(1);
                let may_ask = sizes_left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take);
                if may_ask.is_ok() {
                    let outcome = self.preview_download(job).await;
                    // A package that needs no download does not use up a request. Otherwise
                    // unpublished packages beyond the limit would count as missing, and `--check`
                    // could never pass.
                    if matches!(outcome.action, Action::Skipped | Action::Kept) {
                        sizes_left.fetch_add(1, Ordering::Relaxed);
                    }
                    outcome
                } else {
                    PackageOutcome::new(job.id, Action::WouldFetch, None, None)
                }
            }
        };

        let report = |job: PackageJob| async move {
            let id = job.id.clone();
            let failed = |panic| PackageOutcome::failed("mirror", id, panic);
            self.report_or_defer(contain_panic(preview(job)).await.unwrap_or_else(failed));
        };

        stream::iter(requested).for_each_concurrent(self.writer.options.jobs, report).await;
    }

    async fn preview_download(&self, job: PackageJob) -> PackageOutcome {
        let id = job.id.clone();
        let meta = self.writer.source.package_meta(&id).instrument(package_span(&id)).await;
        if meta.as_ref().is_err_and(|error| error.kind() != ErrorKind::Verification)
            && let Some(kept) = Box::pin(self.keep_unindexed(&job)).await.transpose()
        {
            return kept.unwrap_or_else(|error| PackageOutcome::failed("mirror", id, error));
        }

        let size = match meta {
            Ok(meta) => self.writer.downloader.announced_size(&meta).await,
            Err(SourceError::Unsupported(error)) => {
                return PackageOutcome::failed("mirror", id, error);
            }
            Err(error) if error.is_unpublished(&id.platform) => return self.unpublished(id, error),
            Err(error) if error.is_missing_platform() => {
                return PackageOutcome::failed("mirror", id, error);
            }
            Err(error) => {
                tracing::info!("cannot find the size of {id}: {error}");
                None
            }
        };

        PackageOutcome::new(id, Action::WouldFetch, None, size)
    }
}

/// Ranks the packages of each provider for a dry run, which requests only the sizes of the lowest
/// ranks and estimates the rest. The lowest ranks are spread evenly over the versions.
fn sample_ranks<'i>(
    ids: impl Iterator<Item = &'i PackageId>,
    unlisted: &BTreeSet<PackageId>,
) -> BTreeMap<PackageId, usize> {
    let published: Vec<_> = ids.filter(|id| !unlisted.contains(id)).collect();

    let mut ranks = BTreeMap::new();
    for provider in published.chunk_by(|a, b| a.addr == b.addr) {
        // The packages of a release stay together, because they share its signed checksums.
        let releases: Vec<_> = provider.chunk_by(|a, b| a.version == b.version).collect();
        let mut ranges = VecDeque::from([releases.as_slice()]);
        let mut order = Vec::new();
        while let Some(range) = ranges.pop_front() {
            if let (older, [middle, newer @ ..]) = range.split_at(range.len() / 2) {
                order.extend(middle.iter().copied().cloned());
                ranges.extend([newer, older]);
            }
        }
        ranks.extend(order.into_iter().zip(0..));
    }

    ranks
}
