//! Downloads the rest of a large package with parallel range requests if one connection is slow.
//!
//! The first connection delivers the beginning as always. Meanwhile, others fetch the ranges that
//! come a little later. The first connection ends only when it reaches ranges that have all
//! arrived, so a server that ignores ranges, serves them wrongly or allows fewer connections costs
//! no time. After a failure, one connection fetches the rest, and no other package from this host
//! is fetched in ranges.
//!
//! A range stays in memory until those before it are written. The file therefore grows from the
//! front, and a later run can continue it.
//!
//! | attack | defence |
//! |---|---|
//! | ranges of different files | each response needs the exact `Content-Range` and the validator of the beginning; only packages with a known digest are fetched in ranges, and downloaded again over one connection if the result does not match it |
//! | ranges lead to another server | they come from the server that sent the beginning, with the same credentials; redirects are refused |
//! | ranges that fill the memory or never end | their size and number are limited, and so is the time, as for a single response |

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::{Bytes, BytesMut};
use futures_util::FutureExt;
use reqwest::header::HeaderMap;
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::JoinHandle;
use tracing::Instrument;
use url::Url;

use provender_foundation::secret::{RedactedUrl, Secret};

use crate::http::attempt::{OutgoingRequest, ResponseStream, send_following_redirects};
use crate::http::client::{Client, Pool};
use crate::http::download::resume::{ContentRange, Validator};
use crate::http::download::speed_monitor::SpeedMonitor;
use crate::http::error::HttpError;
use crate::http::retry::rate_limiter::RateLimiter;
use crate::http::transport_error::TransportError;

/// The size of one range request. It is large enough that the pause between two requests hardly
/// matters.
pub(crate) const RANGE_SIZE: u64 = 2 << 20;

const CONNECTIONS: usize = 4;

/// Every download takes one permit of the client's memory semaphore. A download in ranges takes this
/// many more, because it buffers the ranges that arrive early.
const RANGE_DOWNLOAD_PERMITS: u32 = 8;

/// A range is passed on in chunks of this size, because the writer's queue limits the number of
/// chunks, not their size.
const CHUNK_SIZE: usize = 256 << 10;

/// Everything needed to request byte ranges of a package that is being downloaded: its URL, its
/// token, and the validator that identifies the file.
pub struct RangeSource {
    pub(crate) client: Client,
    pub(crate) url: Url,
    pub(crate) bearer: Option<Secret>,
    pub(crate) validator: Validator,
    /// The size of the whole package.
    pub(crate) total: u64,
}

impl RangeSource {
    /// The size of the whole package.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// The last `count` bytes of the package; `None` if the server does not send them.
    pub async fn fetch_tail(&self, count: u64) -> Option<Bytes> {
        if !self.rate_limiter().supports_ranges() {
            return None;
        }

        let tail = self.fetch(self.total.saturating_sub(count)..self.total).await;
        let tail = tail.inspect_err(|error| {
            let url = RedactedUrl::new(&self.url);
            tracing::info!("cannot fetch the end of `{url}`: {}", error.reason());
            self.rate_limiter().disable_ranges();
        });
        tail.ok()
    }

    fn rate_limiter(&self) -> Arc<RateLimiter> {
        self.client.rate_limiter(&self.url)
    }

    async fn fetch(&self, range: Range<u64>) -> Result<Bytes, HttpError> {
        // Fail instead of waiting for a permit, so that a rate-limited host gets no extra range
        // requests.
        let _permit =
            self.rate_limiter().acquire().now_or_never().ok_or_else(|| self.wrong_range_error())?;

        let mut headers = HeaderMap::new();
        self.validator.request_range(&mut headers, &range);
        let bearer = self.bearer.as_ref();
        let outgoing = OutgoingRequest::get(&self.url, headers, bearer, 0);
        let stream = send_following_redirects(&self.client, Pool::Packages, &outgoing).await?;

        let headers = stream.response.headers();
        let requested =
            ContentRange { first: range.start, last: range.end - 1, total: Some(self.total) };
        let is_requested_range = stream.response.status() == 206
            && !stream.is_compressed()
            && ContentRange::from_headers(headers) == Some(requested)
            && self.validator.matches(headers);

        if is_requested_range {
            self.read(stream, range.end - range.start).await
        } else {
            Err(self.wrong_range_error())
        }
    }

    async fn read(&self, mut stream: ResponseStream, size: u64) -> Result<Bytes, HttpError> {
        let stall_timeout = self.client.stall_timeout();
        let mut monitor = SpeedMonitor::start(0);
        let mut buffer = BytesMut::with_capacity(usize::try_from(size).unwrap_or_default());

        loop {
            let chunk = stream.chunk().await?;
            buffer.extend_from_slice(chunk.as_deref().unwrap_or_default());

            let received = buffer.len() as u64;
            if received > size
                || monitor.is_too_slow(received, stall_timeout)
                || chunk.is_none() && received < size
            {
                return Err(self.wrong_range_error());
            }
            if chunk.is_none() {
                return Ok(buffer.freeze());
            }
        }
    }

    fn wrong_range_error(&self) -> HttpError {
        HttpError::transport(&self.url, TransportError::wrong_range())
    }
}

/// A request for a range. Dropping it ends the request.
struct RangeRequest {
    task: JoinHandle<Result<Bytes, HttpError>>,
    is_complete: Arc<AtomicBool>,
}

impl RangeRequest {
    fn spawn(source: &Arc<RangeSource>, range: Range<u64>) -> Self {
        let source = Arc::clone(source);
        let is_complete = Arc::new(AtomicBool::new(false));
        let completed = Arc::clone(&is_complete);
        let task = async move {
            let bytes = source.fetch(range).await?;
            completed.store(true, Ordering::Relaxed);
            Ok(bytes)
        };

        Self { task: tokio::spawn(task.in_current_span()), is_complete }
    }
}

impl Drop for RangeRequest {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The parallel range requests that fetch a package from the offset `start` to its end. Their bytes
/// are returned in order.
pub(crate) struct RangeDownload {
    source: Arc<RangeSource>,
    start: u64,
    /// Where the next range to request starts.
    end: u64,
    queue: VecDeque<RangeRequest>,
    /// The unread rest of the current range.
    current: Bytes,
    _memory_permit: OwnedSemaphorePermit,
}

impl RangeDownload {
    /// Requests the first ranges, while another connection continues at `offset`. Returns `None` if
    /// the rest is short, the host has failed to send ranges, or many other downloads are running.
    pub(crate) fn try_start(source: RangeSource, offset: u64) -> Option<Self> {
        let start = offset + 2 * RANGE_SIZE;
        if start + CONNECTIONS as u64 * RANGE_SIZE > source.total
            || !source.rate_limiter().supports_ranges()
        {
            return None;
        }
        let permit = source.client.try_acquire_memory(RANGE_DOWNLOAD_PERMITS)?;

        let url = RedactedUrl::new(&source.url);
        tracing::info!("fetching `{url}` over {CONNECTIONS} connections");
        let mut download = Self {
            source: Arc::new(source),
            start,
            end: start,
            queue: VecDeque::new(),
            current: Bytes::new(),
            _memory_permit: permit,
        };
        download.fill_queue(CONNECTIONS - 1);
        Some(download)
    }

    /// How many bytes the first connection still has to deliver when it is at `offset`.
    pub(crate) fn bytes_until_start(&self, offset: u64) -> usize {
        usize::try_from(self.start.saturating_sub(offset)).unwrap_or(usize::MAX)
    }

    /// Whether all requested ranges have arrived.
    pub(crate) fn is_ready(&self) -> bool {
        self.queue.iter().all(|request| request.is_complete.load(Ordering::Relaxed))
    }

    /// Cancels the first range request, because the original connection has reached that range
    /// first. `None` if no requests remain.
    pub(crate) fn skip_first(mut self) -> Option<Self> {
        self.queue.pop_front();
        self.start += RANGE_SIZE;
        if self.queue.is_empty() {
            self.abandon("more connections are not faster");
            return None;
        }
        Some(self)
    }

    /// The next bytes, or `None` at the end of the package.
    pub(crate) async fn next_chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        if self.current.is_empty() {
            self.fill_queue(CONNECTIONS);
            let Some(mut request) = self.queue.pop_front() else { return Ok(None) };
            self.current = (&mut request.task)
                .await
                .unwrap_or_else(|_| Err(self.source.wrong_range_error()))?;
        }

        Ok(Some(self.current.split_to(CHUNK_SIZE.min(self.current.len()))))
    }

    /// Fetches no more ranges from this host.
    pub(crate) fn abandon(self, reason: &str) {
        let url = RedactedUrl::new(&self.source.url);
        tracing::info!("continuing `{url}` over one connection: {reason}");
        self.source.rate_limiter().disable_ranges();
    }

    fn fill_queue(&mut self, max_len: usize) {
        while self.queue.len() < max_len && self.end < self.source.total {
            let range = self.end..self.source.total.min(self.end + RANGE_SIZE);
            self.end = range.end;
            self.queue.push_back(RangeRequest::spawn(&self.source, range));
        }
    }
}
