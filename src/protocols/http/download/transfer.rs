//! Downloads one package in several attempts. Resumes an interrupted attempt if a validator shows
//! that the file is the same, and otherwise starts over.

use bytes::Bytes;
use futures_util::FutureExt;
use reqwest::header::HeaderMap;
use tokio::sync::OwnedSemaphorePermit;
use url::Url;

use provender_foundation::fs::TempFile;
use provender_foundation::secret::{RedactedUrl, Secret};

use crate::http::attempt::{OutgoingRequest, ResponseStream, send_following_redirects};
use crate::http::client::{Client, Pool};
use crate::http::download::hashing_writer::HashingWriter;
use crate::http::download::ranges::{RangeDownload, RangeSource};
use crate::http::download::resume::{ContentRange, Validator, request_from_offset};
use crate::http::download::speed_monitor::SpeedMonitor;
use crate::http::download::{DownloadProgress, DownloadRequest, DownloadedFile};
use crate::http::error::HttpError;
use crate::http::get::{MAX_ERROR_BODY_SIZE, OverflowPolicy, ends_with_connection, read_response};
use crate::http::response_details::{SentAuthentication, refusal_reason, sent_secrets};
use crate::http::retry::Attempts;
use crate::http::retry::rate_limiter::Permit;
use crate::http::transport_error::TransportError;

/// An attempt that gets this many bytes further does not count as a retry. So a large package
/// arrives even over a bad connection, but a server that sends one byte at a time cannot keep the
/// program busy forever.
const MIN_PROGRESS_BYTES: u64 = 1 << 20;

pub(crate) struct Transfer<'a> {
    client: &'a Client,
    request: &'a DownloadRequest,
    progress: &'a dyn DownloadProgress,
    /// The URL of the request, or its latest renewal.
    url: Url,
    /// The `progress_offset` at the latest renewal of the URL.
    renewed_at: Option<u64>,
    sink: HashingWriter,
    /// This download's share of the memory limit. `None` if no permit was free; the download runs
    /// anyway.
    _memory_permit: Option<OwnedSemaphorePermit>,
    /// The number of bytes written since the last restart.
    offset: u64,
    /// The offset at which progress was last counted.
    progress_offset: u64,
    /// How often the download has started over. These attempts always count: otherwise a server
    /// could interrupt each attempt a little later than the last one, and have the same bytes
    /// downloaded forever.
    restarts: u32,
    /// Whether the existing bytes are from an earlier run. The digest will show whether they belong
    /// to the same file.
    is_from_earlier_run: bool,
    /// Whether the file may be fetched in parallel ranges. That needs a known digest, which shows
    /// whether the ranges belong to one file.
    allows_ranges: bool,
    /// Whether the file combines several responses.
    is_multipart: bool,
    /// The `ETag` or date of the file, sent in `If-Range` to resume the download.
    validator: Option<Validator>,
    /// The size announced by the server.
    total: Option<u64>,
    final_url: Url,
}

impl<'a> Transfer<'a> {
    /// With `is_verified`, the caller compares the result with a known digest. Only then does the
    /// transfer continue the existing contents of `target`, and use ranges.
    pub(crate) fn new(
        client: &'a Client,
        request: &'a DownloadRequest,
        target: &TempFile,
        progress: &'a dyn DownloadProgress,
        is_verified: bool,
    ) -> Result<Self, HttpError> {
        let max_size = request.expected_size.unwrap_or(request.max_size);
        let (sink, offset) = HashingWriter::resume(target, if is_verified { max_size } else { 0 })?;
        if offset > 0 {
            progress.resume(offset);
        }

        Ok(Self {
            client,
            request,
            progress,
            url: request.url.clone(),
            renewed_at: None,
            sink,
            _memory_permit: client.try_acquire_memory(1),
            offset,
            progress_offset: offset,
            restarts: 0,
            is_from_earlier_run: offset > 0,
            allows_ranges: is_verified,
            is_multipart: false,
            validator: None,
            total: None,
            final_url: request.url.clone(),
        })
    }

    /// Tries until the package is complete or there are no retries left.
    pub(crate) async fn run(mut self) -> Result<DownloadedFile, HttpError> {
        if self.is_complete().await? {
            return self.finish().await;
        }

        while let Err(error) = self.fetch_with_retries().await {
            if let Err(error) = self.renew_url(error).await {
                // Another run may be able to use the partial file, so finish writing it.
                if let Err(error) = self.sink.finish().await {
                    tracing::info!("{error}");
                }
                return Err(error);
            }
        }

        self.finish().await
    }

    /// Fetches the rest of the package from the current URL.
    async fn fetch_with_retries(&mut self) -> Result<(), HttpError> {
        let url = self.url.clone();
        let mut attempts = Attempts::new(self.client, &url, self.request.retry);
        loop {
            let permit = self.acquire_permit(&attempts).await;
            let Err(error) = self.attempt(&permit).await else {
                attempts.record_success();
                return Ok(());
            };

            // The file may be complete despite the error: some servers send a wrong length, or do
            // not end the body properly.
            if error.is_transient() && self.is_complete().await? {
                return Ok(());
            }

            if self.record_progress() {
                attempts.reset_failures(self.restarts);
            }
            let Some(delay) = attempts.record_failure(&permit, &error) else {
                return Err(error.after_attempts(attempts.count));
            };

            drop(permit);
            self.progress.while_waiting(tokio::time::sleep(delay).boxed()).await;
        }
    }

    /// Replaces the URL if `error` may mean that it has expired. Otherwise fails with `error`.
    async fn renew_url(&mut self, error: HttpError) -> Result<(), HttpError> {
        // If a renewed URL is refused before any progress, expiry is not the cause, and another
        // renewal would loop.
        let is_new = self.renewed_at == Some(self.progress_offset);
        let renewal = match &self.request.renewal {
            Some(renewal) if error.may_be_expired() && !is_new => renewal,
            Some(_) | None => return Err(error),
        };

        tracing::info!("{error}; asking its source for a new URL");
        let url = renewal.renew().await.map_err(|cause| {
            HttpError::Renewal(cause.context(format!("{error}, and cannot be renewed")))
        })?;
        self.url = self.client.url_with_credentials(&url);
        self.renewed_at = Some(self.progress_offset);

        // A validator belongs to one URL. Only a digest shows that parts from two URLs fit
        // together.
        if self.request.digest.is_none() {
            self.validator = None;
        }

        Ok(())
    }

    /// The token to send. A renewed URL gets none, since it may be on another host.
    fn bearer(&self) -> Option<&Secret> {
        if self.renewed_at.is_some() { None } else { self.request.bearer.as_ref() }
    }

    /// Waits until the host may receive another request.
    async fn acquire_permit(&self, attempts: &Attempts<'_>) -> Permit {
        let mut acquiring = attempts.acquire_permit().boxed();
        if let Some(permit) = (&mut acquiring).now_or_never() {
            return permit;
        }

        let mut acquired = None;
        self.progress.while_waiting(async { acquired = Some(acquiring.await) }.boxed()).await;
        match acquired {
            Some(permit) => permit,
            None => attempts.acquire_permit().await,
        }
    }

    /// Whether the file is already complete.
    async fn is_complete(&mut self) -> Result<bool, HttpError> {
        if self.offset == 0 {
            return Ok(false);
        }
        let digest = self.sink.current_digest().await?;
        Ok(self.request.digest == Some(digest))
    }

    /// Downloads the package or the rest of it, in ranges if one connection is slow.
    async fn attempt(&mut self, permit: &Permit) -> Result<(), HttpError> {
        loop {
            let stream = self.send_request().await?;
            let _download = permit.start_download();
            if let Some(source) = self.range_source(&stream) {
                self.progress.on_ranges_available(source, self.offset);
            }

            let Some(ranges) = self.write_body(stream).await? else { break };
            if self.write_ranges(ranges).await? {
                break;
            }
        }

        self.check_complete()
    }

    /// Requests the package or the rest of it.
    async fn send_request(&mut self) -> Result<ResponseStream, HttpError> {
        let mut headers = HeaderMap::new();
        match &self.validator {
            _ if self.offset == 0 => self.restart().await?,
            Some(validator) => validator.request_from_offset(&mut headers, self.offset),
            None if self.is_from_earlier_run => request_from_offset(&mut headers, self.offset),
            None => self.restart().await?,
        }
        let is_range_request = !headers.is_empty();

        let outgoing =
            OutgoingRequest::get(&self.url, headers, self.bearer(), self.request.max_redirects);
        let mut stream = send_following_redirects(self.client, Pool::Packages, &outgoing).await?;

        match stream.response.status().as_u16() {
            200 => {
                stream.reject_web_page().await?;
                self.accept_full_response(&stream).await?;
            }
            206 if is_range_request => self.accept_partial_response(&stream)?,
            416 if is_range_request => return Err(self.reject_range(&stream.url)),
            400.. => return Err(Box::pin(self.read_refusal(stream)).await),
            _ => return Err(HttpError::from_status(&stream.url, &stream.details)),
        }

        Ok(stream)
    }

    /// The error for a response with an error status, with the reason in its body.
    async fn read_refusal(&self, stream: ResponseStream) -> HttpError {
        let read = read_response(stream, MAX_ERROR_BODY_SIZE, OverflowPolicy::Truncate);
        let mut response = match read.await {
            Ok(response) => response,
            Err(error) => return error,
        };

        let secrets = sent_secrets(&response, &self.url, self.bearer());
        response.details.reason = refusal_reason(&response, &self.url, &secrets);
        HttpError::from_status(&response.final_url, &response.details)
    }

    /// Discards everything received so far.
    async fn restart(&mut self) -> Result<(), HttpError> {
        self.validator = None;
        self.is_from_earlier_run = false;
        self.is_multipart = false;
        self.total = None;

        if self.offset > 0 {
            tracing::info!("starting `{}` over", RedactedUrl::new(&self.url));
            self.offset = 0;
            self.restarts += 1;
            self.sink.restart().await?;
            self.progress.restart();
        }
        Ok(())
    }

    /// Processes the headers of a response with the whole package.
    async fn accept_full_response(&mut self, stream: &ResponseStream) -> Result<(), HttpError> {
        self.restart().await?;

        let headers = stream.response.headers();
        self.total = stream.content_length();
        self.validator =
            if stream.is_compressed() { None } else { Validator::from_headers(headers) };
        self.final_url = stream.url.clone();

        if let Some(total) = self.total {
            self.check_size(total)?;
            if let Some(expected) = self.request.expected_size.filter(|size| *size != total) {
                return Err(self.size_mismatch(expected, total));
            }
            self.progress.set_total(total);
        }

        Ok(())
    }

    /// Processes the headers of a response with the rest of a package.
    fn accept_partial_response(&mut self, stream: &ResponseStream) -> Result<(), HttpError> {
        let headers = stream.response.headers();
        let total = self.total.or(self.request.expected_size);
        let range = ContentRange::from_headers(headers)
            .filter(|range| range.is_remainder(self.offset, total));
        let is_same = match &self.validator {
            Some(validator) => validator.matches(headers),
            None => self.is_from_earlier_run,
        };

        match range {
            Some(range) if is_same && !stream.is_compressed() => {
                let url = RedactedUrl::new(&stream.url);
                tracing::info!("resuming `{url}` at byte {}", self.offset);

                self.is_multipart = true;
                let total = range.last + 1;
                self.check_size(total)?;
                if self.is_from_earlier_run && self.validator.is_none() {
                    self.validator = Validator::from_headers(headers);
                    self.progress.set_total(total);
                }
                self.total = Some(total);
                Ok(())
            }
            _ => Err(self.reject_range(&stream.url)),
        }
    }

    /// Makes the next attempt request the whole package.
    fn reject_range(&mut self, url: &Url) -> HttpError {
        self.validator = None;
        self.is_from_earlier_run = false;
        HttpError::transport(url, TransportError::wrong_range())
    }

    /// Writes the body to the sink, up to its end or to ranges that have already arrived.
    async fn write_body(
        &mut self,
        mut stream: ResponseStream,
    ) -> Result<Option<RangeDownload>, HttpError> {
        let mut monitor = SpeedMonitor::start(self.offset);
        let mut prefetched: Option<RangeDownload> = None;

        // Without a digest or a size, only unpacking shows whether such a body is complete. All
        // formats of packages mark their end.
        let may_end_abruptly = ends_with_connection(&stream.response)
            && self.request.digest.is_none()
            && self.request.expected_size.is_none();

        loop {
            let mut bytes = match stream.chunk().await {
                Ok(Some(bytes)) => bytes,
                Ok(None) => return Ok(None),
                Err(error) if may_end_abruptly && error.is_unexpected_eof() => return Ok(None),
                Err(error) => return Err(error),
            };

            if let Some(ranges) =
                prefetched.take_if(|ranges| ranges.bytes_until_start(self.offset) <= bytes.len())
            {
                if ranges.is_ready() {
                    bytes.truncate(ranges.bytes_until_start(self.offset));
                    self.write_chunk(bytes).await?;
                    return Ok(Some(ranges));
                }
                prefetched = ranges.skip_first();
            }

            self.write_chunk(bytes).await?;
            if monitor.is_too_slow(self.offset, self.client.stall_timeout()) {
                return Err(HttpError::transport(&self.final_url, TransportError::too_slow()));
            }
            if prefetched.is_none() {
                prefetched = self.start_ranges_if_slow(&stream, &monitor);
            }
        }
    }

    /// Requests the ranges that come next if the connection is slow.
    fn start_ranges_if_slow(
        &self,
        stream: &ResponseStream,
        monitor: &SpeedMonitor,
    ) -> Option<RangeDownload> {
        let threshold = self.client.options().parallel_threshold;
        if !monitor.would_take_longer_than(self.offset, self.total?, threshold) {
            return None;
        }

        RangeDownload::try_start(self.range_source(stream)?, self.offset)
    }

    /// The source for range requests; `None` if ranges are off, or the validator or the total size
    /// is unknown.
    fn range_source(&self, stream: &ResponseStream) -> Option<RangeSource> {
        if !self.allows_ranges {
            return None;
        }

        // The ranges come from the URL that sent `stream`, with the token only if that URL got it.
        let is_token_sent = stream.details.sent == SentAuthentication::Token;
        Some(RangeSource {
            validator: self.validator.clone()?,
            total: self.total?,
            client: self.client.with_specified_by(stream.specified_by),
            url: stream.url.clone(),
            bearer: if is_token_sent { self.bearer().cloned() } else { None },
        })
    }

    /// Writes the ranges to the sink. Returns whether all of them arrived. Each range has checked its
    /// own speed.
    async fn write_ranges(&mut self, mut ranges: RangeDownload) -> Result<bool, HttpError> {
        self.is_multipart = true;
        loop {
            match ranges.next_chunk().await {
                Ok(Some(bytes)) => self.write_chunk(bytes).await?,
                Ok(None) => return Ok(true),
                Err(error) => {
                    ranges.abandon(&error.reason());
                    // A failed range does not count as a retry, so ranges must stay off to avoid a
                    // loop, even if the next request is redirected to another host.
                    self.allows_ranges = false;
                    return Ok(false);
                }
            }
        }
    }

    async fn write_chunk(&mut self, bytes: Bytes) -> Result<(), HttpError> {
        let count = bytes.len() as u64;
        self.check_size(self.offset.saturating_add(count))?;

        self.sink.append(bytes).await?;
        self.offset += count;
        self.progress.advance(count);
        Ok(())
    }

    /// Checks that a package of at least `size` bytes is allowed and expected.
    fn check_size(&self, size: u64) -> Result<(), HttpError> {
        let max_size = self.request.max_size;
        if let Some(expected) = self.expected_total().filter(|expected| size > *expected) {
            return Err(self.size_mismatch(expected, size));
        }
        if size > max_size {
            return Err(HttpError::too_large(&self.final_url, max_size));
        }
        Ok(())
    }

    /// Fails if fewer bytes have arrived than expected. A body without an announced length can end
    /// early without a network error.
    fn check_complete(&self) -> Result<(), HttpError> {
        let expected = self.expected_total().unwrap_or_default();
        if self.offset >= expected {
            return Ok(());
        }
        Err(HttpError::transport(&self.final_url, TransportError::truncated(self.offset, expected)))
    }

    fn expected_total(&self) -> Option<u64> {
        self.request.expected_size.or(self.total)
    }

    fn size_mismatch(&self, expected: u64, got: u64) -> HttpError {
        HttpError::SizeMismatch { url: RedactedUrl::new(&self.final_url), expected, got }
    }

    /// Whether there has been substantial progress since the last call that returned true.
    fn record_progress(&mut self) -> bool {
        let has_progressed = self.offset >= self.progress_offset.saturating_add(MIN_PROGRESS_BYTES);
        if has_progressed {
            self.progress_offset = self.offset;
        }
        has_progressed
    }

    async fn finish(self) -> Result<DownloadedFile, HttpError> {
        Ok(DownloadedFile {
            digest: self.sink.finish().await?,
            size: self.offset,
            final_url: self.final_url,
            is_multipart: self.is_multipart,
        })
    }
}
