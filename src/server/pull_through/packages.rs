//! One download for all clients of a provider package. Each client reads the file while it grows.
//!
//! A client gets the end of the file only once the package is verified and stored. If that fails,
//! or the download starts over, the connection is cut, so no client can install an unverified
//! package (promise 3).

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::response::{AppendHeaders, IntoResponse as _, Response};
use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use tokio::sync::watch;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_mirror::layout::provider_archive;
use provender_mirror::providers::{MirrorProviderWriter, ProviderOptions};
use provender_mirror::{CatalogId, EntryId, PackageFile};
use provender_packages::provider::PackageSource;
use provender_packages::report::Reporter;
use provender_protocols::http::MAX_BUFFERED_BYTES;

use crate::capacity::Pull;
use crate::error::RequestError;
use crate::monitoring::metrics::mark_miss;
use crate::protocol::files::send_listed;
use crate::pull_through::git;
use crate::pull_through::modules::UpstreamModule;
use crate::pull_through::providers::Provider;
use crate::pull_through::tasks::wait_for;
use crate::state::ServerState;

/// How long a client waits while the server finds out whether other platforms have their own
/// SHA256SUMS. The package is verified without them.
const OTHER_PLATFORMS_TIMEOUT: Duration = Duration::from_secs(1);

/// How many bytes at the end of a package clients get only after its verification. A zip file is
/// unreadable without its end.
const HELD_BACK_BYTES: u64 = 64 << 10;
/// How much is read for a client at once, and how much has to arrive before clients are woken.
const CHUNK_BYTES: u64 = 64 << 10;
/// How often a client looks for bytes that are received, but not yet written.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The state of a download.
#[derive(Debug, Clone, Default)]
pub(super) struct PullProgress {
    /// The download's file. The handle stays readable after the file is moved or removed.
    file: Option<Arc<Mutex<File>>>,
    /// How often the download has started over with an empty file.
    restarts: u32,
    /// The bytes kept from an interrupted download. They count once the origin resumes it.
    resumed: u64,
    /// The bytes received in this attempt. The last of them may not be in the file yet.
    received: u64,
    /// The size that the origin announces.
    total: Option<u64>,
    /// The size of the stored package, once the download has ended.
    result: Option<Result<u64, RequestError>>,
}

type Download = watch::Receiver<Option<PullProgress>>;

/// The response to `HEAD`, which starts no download (facts/serving 2.4).
pub(super) fn head(size: Option<u64>) -> Response {
    // An empty body of a known length would announce an empty package.
    response(size, Body::from_stream(stream::empty::<io::Result<Bytes>>()))
}

/// Responds with a package that the mirror lacks.
pub(super) async fn send(
    provider: &Provider<'_>,
    id: &PackageId,
    request: &Parts,
) -> Result<Response, RequestError> {
    let ServerState { capacity, activity, .. } = &**provider.state;
    let entry = EntryId::Provider(id.version.clone());
    let in_use = capacity.protect(&provider.catalog.id, &entry);

    // The mirror may already have this version for other platforms.
    if let Some(stored) = provider.catalog.get(&entry).filter(|stored| stored.status().is_listed())
    {
        activity.record_request(&provider.catalog.id, stored);
    }

    let mut download = join_download(provider, id)?;
    let can_respond = |progress: &PullProgress| {
        progress.result.is_some() || progress.file.is_some() && progress.readable() > 0
    };
    let PullProgress { result, restarts, total, .. } = wait_for(&mut download, can_respond).await?;

    let response = if result.transpose()?.is_some() {
        let stored = provider.state.catalogs.get(&provider.catalog.id).await?;
        send_listed(provider.state, &stored.catalog, &entry, &provider_archive(id), request).await?
    } else {
        let reader = DownloadReader { download, restarts, offset: 0 };
        let chunks = stream::try_unfold(reader, DownloadReader::next_chunk);
        response(total, Body::from_stream(in_use.attach(chunks)))
    };

    Ok(mark_miss(response))
}

/// Waits until a package is in the mirror.
pub(super) async fn store(provider: &Provider<'_>, id: &PackageId) -> Result<(), RequestError> {
    let ended =
        wait_for(&mut join_download(provider, id)?, |progress| progress.result.is_some()).await?;
    ended.result.transpose().map(drop)
}

fn response(size: Option<u64>, body: Body) -> Response {
    let length = AppendHeaders(size.map(|size| (CONTENT_LENGTH, size.to_string())));
    (StatusCode::OK, [(CONTENT_TYPE, "application/zip")], length, body).into_response()
}

fn join_download(provider: &Provider<'_>, id: &PackageId) -> Result<Download, RequestError> {
    let Provider { state, pull, .. } = provider;

    // The rules may have changed since a running download began.
    provider.check_status(&id.version, None)?;

    let state = Arc::clone(state);
    let key = id.clone();
    pull.provider_downloads.join(id.clone(), |sender| async move {
        sender.send_replace(Some(PullProgress::default()));
        let reporter = ProgressSender(sender);
        let result = Some(download(&state, &key, &reporter).await);
        let last = reporter.0.borrow().clone().unwrap_or_default();
        PullProgress { result, ..last }
    })
}

/// Downloads, verifies and stores one package as `provender mirror` does, and returns its size. The
/// URLs in cached metadata may have expired, so the registry is asked again.
async fn download(
    state: &Arc<ServerState>,
    id: &PackageId,
    reporter: &dyn Reporter,
) -> Result<u64, RequestError> {
    let provider = Provider::find(state, &id.addr).await?;
    let entry = EntryId::Provider(id.version.clone());
    let report = |error: Diagnostic| provider.monitor().pull_failed(&entry, &error);

    provider.check_version(&id.version).await?;

    let origins = provider.pull.origins(id.addr.hostname());
    let rules = state.policy.current();
    if provider.catalog.package(id).is_none() {
        // The source caches this metadata, so the run below does not request it again.
        let meta = origins.source.package_meta(id).await.map_err(|error| report(error.into()))?;
        provider.verify(&meta)?;
    }

    let pull = Pull::begin(state, provider.catalog.id.clone(), entry.clone()).await?;
    let writer = MirrorProviderWriter {
        mirror: &pull.mirror(),
        source: &origins.source,
        downloader: &origins.downloader(reporter),
        trust: &rules.trust,
        options: ProviderOptions {
            tool: origins.tool,
            other_platforms_timeout: Some(OTHER_PLATFORMS_TIMEOUT),
            ..ProviderOptions::default()
        },
    };
    let summary = Box::pin(writer.store_packages([id.clone()].into())).await;

    let outcome = summary.packages.into_iter().find(|outcome| outcome.id == *id);
    let (error, size) = outcome.map(|outcome| (outcome.error, outcome.size)).unwrap_or_default();
    let error = error.into_iter().chain(summary.failures).next();
    pull.finish(error.as_ref()).await?;

    match error {
        Some(error) => Err(report(error)),
        None => size.ok_or_else(RequestError::not_found),
    }
}

impl PullProgress {
    /// How many bytes clients may get.
    fn readable(&self) -> u64 {
        match &self.result {
            Some(Ok(size)) => *size,
            Some(Err(_)) => 0,
            None if self.received == 0 => 0,
            None => (self.resumed + self.received).saturating_sub(HELD_BACK_BYTES),
        }
    }
}

/// The position of one client in a download.
struct DownloadReader {
    download: Download,
    /// The value of `PullProgress::restarts` when the client began to read.
    restarts: u32,
    offset: u64,
}

impl DownloadReader {
    async fn next_chunk(mut self) -> io::Result<Option<(Bytes, Self)>> {
        loop {
            let progress = self.download.borrow_and_update().clone();
            self.check(progress.as_ref())?;
            let progress = progress.unwrap_or_default();
            let len = progress.readable().saturating_sub(self.offset).min(CHUNK_BYTES);
            let (Some(file), 1..) = (progress.file.clone(), len) else {
                if progress.result.is_some() {
                    return Ok(None);
                }
                self.download.changed().await.map_err(io::Error::other)?;
                continue;
            };

            let offset = self.offset;
            let chunk = run_blocking(move || read_at(&file, offset, len)).await?;

            // Check again after the read. A restart is announced before it writes to the file, so
            // this rejects a chunk from a later attempt.
            self.check(self.download.borrow().as_ref())?;
            if !chunk.is_empty() {
                self.offset += chunk.len() as u64;
                return Ok(Some((chunk.into(), self)));
            }

            self.wait_for_write(&progress).await?;
        }
    }

    /// Waits until the file may have grown. After the end of the download, fails instead.
    async fn wait_for_write(&mut self, progress: &PullProgress) -> io::Result<()> {
        let unwritten = (progress.resumed + progress.received).saturating_sub(self.offset);
        let is_writer_behind = unwritten > MAX_BUFFERED_BYTES;

        // Events report received bytes, not written ones, so poll while the writer is behind.
        tokio::select! {
            changed = self.download.changed() => changed.map_err(io::Error::other),
            () = tokio::time::sleep(POLL_INTERVAL), if is_writer_behind => Ok(()),
        }
    }

    fn check(&self, progress: Option<&PullProgress>) -> io::Result<()> {
        let is_intact = progress.is_some_and(|progress| {
            progress.restarts == self.restarts && !matches!(progress.result, Some(Err(_)))
        });
        if is_intact {
            return Ok(());
        }
        Err(io::Error::other("the download from the upstream has failed"))
    }
}

fn read_at(file: &Mutex<File>, offset: u64, len: u64) -> io::Result<Vec<u8>> {
    let mut chunk = Vec::with_capacity(usize::try_from(len).unwrap_or_default());
    let mut file = file.lock();
    file.seek(SeekFrom::Start(offset))?;
    file.by_ref().take(len).read_to_end(&mut chunk)?;
    Ok(chunk)
}

/// Passes the events of a download on to its clients.
struct ProgressSender(watch::Sender<Option<PullProgress>>);

impl ProgressSender {
    fn update(&self, change: impl FnOnce(&mut PullProgress)) {
        self.0.send_modify(|progress| change(progress.get_or_insert_default()));
    }
}

impl Reporter for ProgressSender {
    /// Opens the download's file for streaming. If that fails, clients wait for the stored package.
    fn on_download_start(&self, _: &PackageId, path: &Path) {
        let file = File::open(path).inspect_err(|error| tracing::debug!("{error}"));
        self.update(|progress| progress.file = file.ok().map(|file| Arc::new(Mutex::new(file))));
    }

    fn on_download_size(&self, _: &PackageId, bytes: u64) {
        self.update(|progress| progress.total = Some(bytes));
    }

    fn on_download_progress(&self, _: &PackageId, bytes: u64) {
        self.0.send_if_modified(|progress| {
            let received = &mut progress.get_or_insert_default().received;
            let chunks = *received / CHUNK_BYTES;
            *received += bytes;
            *received / CHUNK_BYTES > chunks
        });
    }

    fn on_download_resume(&self, _: &PackageId, bytes: u64) {
        self.update(|progress| progress.resumed = bytes);
    }

    fn on_download_restart(&self, _: &PackageId) {
        self.update(|progress| {
            *progress = PullProgress {
                file: progress.file.take(),
                restarts: progress.restarts + 1,
                ..PullProgress::default()
            };
        });
    }

    fn note(&self, text: &str) {
        tracing::info!("{text}");
    }
}

/// Pulls a missing package, which has to match its catalog. Does nothing unless its host is an
/// upstream, so that clients cannot make the server contact other hosts (promise 9). A repository
/// gets a new bundle, which may have another name.
pub(crate) async fn pull_again(
    state: &Arc<ServerState>,
    file: &PackageFile,
) -> Result<(), RequestError> {
    let catalog = state.catalog_or_empty(&file.catalog).await?;
    if catalog.get(&file.entry).is_some() {
        tracing::warn!("`{}` is missing from the mirror", file.path);
    }

    if let Some(id) = file.package_id()
        && let Some(provider) = Provider::new(state, &id.addr, &catalog).await
    {
        return store(&provider, &id).await;
    }

    if let (CatalogId::Module(addr), EntryId::Module(version)) = (&file.catalog, &file.entry)
        && let Some(module) = UpstreamModule::new(state, addr, &catalog).await
    {
        return module.download(version.clone()).await;
    }

    if matches!(file.catalog, CatalogId::Repository(_)) {
        git::update(state, &catalog.name(), None).await?;
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn client_gets_bytes_that_are_written_after_the_last_event() {
        let target = tempfile::NamedTempFile::new().unwrap();
        let file = Some(Arc::new(Mutex::new(target.reopen().unwrap())));
        let progress = PullProgress { file, received: 1 << 20, ..PullProgress::default() };
        let (_sender, download) = watch::channel(Some(progress));
        let reader = DownloadReader { download, restarts: 0, offset: 0 };

        // With one blocking thread, the write comes after the client has found the file empty.
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.max_blocking_threads(1).enable_time().build().unwrap();
        let next = runtime.block_on(async {
            let mut next = pin!(reader.next_chunk());
            assert!(next.as_mut().now_or_never().is_none());

            let path = target.path().to_owned();
            run_blocking(move || std::fs::write(path, "late")).await.unwrap();
            tokio::time::timeout(Duration::from_mins(1), next).await
        });

        let (chunk, _) = next.expect("the client wakes up").unwrap().unwrap();
        assert_eq!(chunk, "late");
    }
}
