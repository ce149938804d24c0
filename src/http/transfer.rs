//! Downloads one package in several attempts. Resumes an interrupted attempt if the server can
//! prove that the file is the same, and otherwise starts over.

use bytes::Bytes;
use futures_util::FutureExt;
use reqwest::header::HeaderMap;
use tokio::sync::OwnedSemaphorePermit;
use url::Url;

use crate::disk::TempFile;
use crate::http::answer::text;
use crate::http::disk_reservation::DiskReservation;
use crate::http::exchange::{AttemptError, Outgoing, Reply, exchange};
use crate::http::host_budget::Admission;
use crate::http::pieces::{Origin, Pieces};
use crate::http::resume::{ContentRange, Validator, ask_rest};
use crate::http::sink::Sink;
use crate::http::tries::Tries;
use crate::http::watch::Watch;
use crate::http::{Client, DownloadRequest, Downloaded, HttpError, Progress, TransportError};
use crate::secret::RedactedUrl;

/// An attempt that gets this many bytes further does not count as a retry. This way, a large
/// package arrives even over a bad connection, but a server that sends one byte at a time cannot
/// keep the program busy forever.
const STEP_FORWARD: u64 = 1 << 20;

pub(super) struct Transfer<'a> {
    client: &'a Client,
    request: &'a DownloadRequest,
    progress: &'a dyn Progress,
    sink: Sink,
    /// `None` if there are more downloads than shares.
    _share: Option<OwnedSemaphorePermit>,
    /// The disk space for the remaining bytes, once their number is known.
    reservation: Option<DiskReservation>,
    /// The number of bytes written since the last restart.
    offset: u64,
    /// The offset at which progress was last counted.
    milestone: u64,
    /// How often the download has started over. These attempts always count: otherwise a server
    /// could interrupt each attempt a little later than the last one, and have the same bytes
    /// downloaded forever.
    restarts: u32,
    /// Whether the existing bytes are from an earlier run. The digest will show whether they belong
    /// to the same file.
    is_inherited: bool,
    /// Whether the file may be fetched in pieces. The digest has to show whether they fit together.
    may_be_pieced: bool,
    /// Whether the file combines several responses.
    is_pieced: bool,
    /// Used to request the rest of the file.
    validator: Option<Validator>,
    /// The size announced by the server.
    total: Option<u64>,
    final_url: Url,
    content_type: Option<String>,
}

/// A complete file, which may still be the wrong one.
pub(super) struct Transferred {
    pub(super) downloaded: Downloaded,
    /// Whether the file combines several responses.
    pub(super) is_pieced: bool,
}

impl<'a> Transfer<'a> {
    pub(super) fn start(
        client: &'a Client,
        request: &'a DownloadRequest,
        target: &TempFile,
        progress: &'a dyn Progress,
    ) -> Result<Self, HttpError> {
        let sink = Sink::start(target)?;
        Ok(Self::new(client, request, progress, sink, 0))
    }

    /// Continues with the existing contents of the file.
    pub(super) fn go_on(
        client: &'a Client,
        request: &'a DownloadRequest,
        target: &TempFile,
        progress: &'a dyn Progress,
    ) -> Result<Self, HttpError> {
        let most = request.expected_size.unwrap_or(request.cap);
        let (sink, offset) = Sink::go_on(target, most)?;
        if offset > 0 {
            progress.resume(offset);
        }
        Ok(Self { may_be_pieced: true, ..Self::new(client, request, progress, sink, offset) })
    }

    fn new(
        client: &'a Client,
        request: &'a DownloadRequest,
        progress: &'a dyn Progress,
        sink: Sink,
        offset: u64,
    ) -> Self {
        Self {
            client,
            request,
            progress,
            sink,
            _share: client.shares(1),
            reservation: None,
            offset,
            milestone: offset,
            restarts: 0,
            is_inherited: offset > 0,
            may_be_pieced: false,
            is_pieced: false,
            validator: None,
            total: None,
            final_url: request.url.clone(),
            content_type: None,
        }
    }

    /// Tries until the package is complete or there are no retries left.
    pub(super) async fn run(mut self) -> Result<Transferred, HttpError> {
        if self.is_whole().await? {
            return self.finish().await;
        }
        let mut tries = Tries::of(self.client, &self.request.url, self.request.retry);
        loop {
            let admission = self.admission(&tries).await;
            let Err(error) = self.attempt().await else {
                tries.succeeded();
                return self.finish().await;
            };
            // Some servers send a wrong length, or do not end the body properly.
            if error.is_passing() && self.is_whole().await? {
                return self.finish().await;
            }
            if self.stepped_forward() {
                tries.forgive(self.restarts);
            }
            let Some(pause) = tries.pause_after(&error) else {
                // Another run may be able to use the partial file, so finish writing it.
                if let Err(error) = self.sink.finish().await {
                    tracing::info!("{error}");
                }
                return Err(error.into_error(tries.count));
            };
            drop(admission);
            self.progress.rest(tokio::time::sleep(pause).boxed()).await;
        }
    }

    /// Waits until the host may receive another request.
    async fn admission(&self, tries: &Tries<'_>) -> Admission {
        let mut admission = tries.admission().boxed();
        if let Some(admission) = (&mut admission).now_or_never() {
            return admission;
        }
        let mut admitted = None;
        self.progress.rest(async { admitted = Some(admission.await) }.boxed()).await;
        match admitted {
            Some(admission) => admission,
            None => tries.admission().await,
        }
    }

    /// Whether the file is already complete.
    async fn is_whole(&mut self) -> Result<bool, HttpError> {
        if self.offset == 0 {
            return Ok(false);
        }
        let so_far = self.sink.digest_so_far().await?;
        Ok(self.request.digest == Some(so_far))
    }

    /// Downloads the package or the rest of it, in pieces if one connection is slow.
    async fn attempt(&mut self) -> Result<(), AttemptError> {
        loop {
            let reply = self.ask().await?;
            if let Some(origin) = self.origin(&reply) {
                self.progress.divisible(origin, self.offset);
            }
            let Some(pieces) = self.pump(reply).await? else { break };
            if self.take_pieces(pieces).await? {
                break;
            }
        }
        self.check_complete()
    }

    /// Requests the package or the rest of it.
    async fn ask(&mut self) -> Result<Reply, AttemptError> {
        let mut headers = HeaderMap::new();
        match &self.validator {
            _ if self.offset == 0 => self.start_over().await?,
            Some(validator) => validator.ask_rest(&mut headers, self.offset),
            None if self.is_inherited => ask_rest(&mut headers, self.offset),
            None => self.start_over().await?,
        }
        let asked_rest = !headers.is_empty();
        let (url, max_redirects) = (&self.request.url, self.request.max_redirects);
        let outgoing = Outgoing::get(url, headers, self.request.bearer.as_ref(), max_redirects);
        let reply = exchange(self.client, self.client.packages(), &outgoing).await?;
        match reply.response.status().as_u16() {
            200 => self.begin(&reply).await?,
            206 if asked_rest => self.resume(&reply)?,
            416 if asked_rest => return Err(self.wrong_range(&reply.url)),
            status => {
                let retry_after = text(reply.response.headers(), "retry-after");
                return Err(AttemptError::of_status(&reply.url, status, retry_after));
            }
        }
        Ok(reply)
    }

    /// Discards everything received so far.
    async fn start_over(&mut self) -> Result<(), HttpError> {
        self.validator = None;
        self.is_inherited = false;
        self.is_pieced = false;
        self.total = None;
        if self.offset > 0 {
            tracing::info!("starting `{}` over", RedactedUrl::of(&self.request.url));
            self.offset = 0;
            self.restarts += 1;
            self.sink.restart().await?;
            self.progress.restart();
        }
        Ok(())
    }

    /// Processes the headers of a response with the whole package.
    async fn begin(&mut self, reply: &Reply) -> Result<(), AttemptError> {
        self.start_over().await?;
        let headers = reply.response.headers();
        self.total = reply.length();
        self.validator = Validator::of(headers).filter(|_| !reply.is_compressed());
        self.content_type = text(headers, "content-type").map(str::to_owned);
        self.final_url = reply.url.clone();
        if let Some(total) = self.total {
            self.check_size(total)?;
            if let Some(expected) = self.request.expected_size.filter(|size| *size != total) {
                return Err(self.size_mismatch(expected, total).into());
            }
            self.make_room(total)?;
            self.progress.announce(total);
        }
        Ok(())
    }

    /// Checks that the disk has enough space for this download and all others.
    fn make_room(&mut self, total: u64) -> Result<(), HttpError> {
        self.reservation = None;
        let rest = total.saturating_sub(self.offset);
        self.reservation = Some(self.client.reservations().reserve(self.sink.path(), rest)?);
        Ok(())
    }

    /// Processes the headers of a response with the rest of a package.
    fn resume(&mut self, reply: &Reply) -> Result<(), AttemptError> {
        let headers = reply.response.headers();
        let total = self.total.or(self.request.expected_size);
        let range = ContentRange::of(headers).filter(|range| range.continues(self.offset, total));
        let is_same = match &self.validator {
            Some(validator) => validator.fits(headers),
            None => self.is_inherited,
        };
        match range {
            Some(range) if is_same && !reply.is_compressed() => {
                tracing::info!(
                    "resuming `{}` at byte {}",
                    RedactedUrl::of(&reply.url),
                    self.offset
                );
                self.is_pieced = true;
                let total = range.last + 1;
                self.check_size(total)?;
                if self.is_inherited && self.validator.is_none() {
                    self.validator = Validator::of(headers);
                    self.progress.announce(total);
                }
                self.total = Some(total);
                Ok(self.make_room(total)?)
            }
            _ => Err(self.wrong_range(&reply.url)),
        }
    }

    /// Makes the next attempt request the whole package.
    fn wrong_range(&mut self, url: &Url) -> AttemptError {
        self.validator = None;
        self.is_inherited = false;
        AttemptError::Transport { url: RedactedUrl::of(url), source: TransportError::wrong_range() }
    }

    /// Writes the body to the sink, up to its end or to pieces that have already arrived.
    async fn pump(&mut self, mut reply: Reply) -> Result<Option<Pieces>, AttemptError> {
        let silence = self.client.limits().silence;
        let mut watch = Watch::start(self.offset);
        let mut ahead: Option<Pieces> = None;
        loop {
            let Some(mut bytes) = reply.chunk(silence).await? else { return Ok(None) };
            if let Some(pieces) = ahead.take_if(|it| it.distance(self.offset) <= bytes.len()) {
                if pieces.have_arrived() {
                    bytes.truncate(pieces.distance(self.offset));
                    self.take(bytes).await?;
                    return Ok(Some(pieces));
                }
                ahead = pieces.overtaken();
            }
            self.take(bytes).await?;
            self.check_pace(&mut watch)?;
            if ahead.is_none() {
                ahead = self.ask_ahead(&reply, &watch);
            }
        }
    }

    fn check_pace(&self, watch: &mut Watch) -> Result<(), AttemptError> {
        if !watch.is_trickle(self.offset, self.client.limits().silence) {
            return Ok(());
        }
        let url = RedactedUrl::of(&self.final_url);
        Err(AttemptError::Transport { url, source: TransportError::trickle() })
    }

    /// Requests the pieces that come next if the connection is slow.
    fn ask_ahead(&self, reply: &Reply, watch: &Watch) -> Option<Pieces> {
        if !watch.is_slow(self.offset, self.total?, self.client.slow_after()) {
            return None;
        }
        Pieces::request(self.origin(reply)?, self.offset)
    }

    /// Where to get other parts of the package, if they can be checked.
    fn origin(&self, reply: &Reply) -> Option<Origin> {
        let (validator, total) = (self.validator.as_ref()?, self.total?);
        let bearer = self.request.bearer.as_ref();
        self.may_be_pieced.then(|| Origin::of(self.client, reply, bearer, validator, total))
    }

    /// Writes `pieces` to the sink. Returns whether they were all there.
    async fn take_pieces(&mut self, mut pieces: Pieces) -> Result<bool, AttemptError> {
        self.is_pieced = true;
        let mut watch = Watch::start(self.offset);
        loop {
            match pieces.next().await {
                Ok(Some(bytes)) => self.take(bytes).await?,
                Ok(None) => return Ok(true),
                Err(error) => {
                    pieces.give_up(&error.reason());
                    // This does not count as a try, so it must not happen again, even if the next
                    // request leads to another host.
                    self.may_be_pieced = false;
                    return Ok(false);
                }
            }
            self.check_pace(&mut watch)?;
        }
    }

    async fn take(&mut self, bytes: Bytes) -> Result<(), HttpError> {
        let count = bytes.len() as u64;
        self.check_size(self.offset.saturating_add(count))?;
        self.sink.append(bytes).await?;
        self.offset += count;
        if let Some(reservation) = &mut self.reservation {
            reservation.release(count);
        }
        self.progress.add(count);
        Ok(())
    }

    /// Checks that a package of at least `size` bytes is allowed and expected.
    fn check_size(&self, size: u64) -> Result<(), HttpError> {
        let cap = self.request.cap;
        if let Some(expected) = self.whole_size().filter(|expected| size > *expected) {
            return Err(self.size_mismatch(expected, size));
        }
        if size > cap {
            return Err(HttpError::TooLarge { url: RedactedUrl::of(&self.final_url), cap });
        }
        Ok(())
    }

    /// If the length was not announced, a body can end early without an error.
    fn check_complete(&self) -> Result<(), AttemptError> {
        match self.whole_size() {
            Some(expected) if self.offset < expected => Err(AttemptError::Transport {
                url: RedactedUrl::of(&self.final_url),
                source: TransportError::cut(self.offset, expected),
            }),
            _ => Ok(()),
        }
    }

    fn whole_size(&self) -> Option<u64> {
        self.request.expected_size.or(self.total)
    }

    fn size_mismatch(&self, expected: u64, got: u64) -> HttpError {
        HttpError::SizeMismatch { url: RedactedUrl::of(&self.final_url), expected, got }
    }

    /// Whether there has been substantial progress since the last call that returned true.
    fn stepped_forward(&mut self) -> bool {
        let stepped = self.offset >= self.milestone.saturating_add(STEP_FORWARD);
        if stepped {
            self.milestone = self.offset;
        }
        stepped
    }

    async fn finish(self) -> Result<Transferred, HttpError> {
        let downloaded = Downloaded {
            digest: self.sink.finish().await?,
            size: self.offset,
            final_url: self.final_url,
            content_type: self.content_type,
        };
        Ok(Transferred { downloaded, is_pieced: self.is_pieced })
    }
}
