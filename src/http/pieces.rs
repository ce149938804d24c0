//! Fetches the rest of a large package over several connections if one is slow.
//!
//! The first connection delivers the beginning as always. Meanwhile, others fetch the pieces that
//! come a little later. The first connection ends only when it reaches pieces that have all arrived,
//! so a server that ignores ranges, answers them wrongly or allows fewer connections costs no time.
//! After a failure, one connection fetches the rest, and no other package from this host is fetched
//! in pieces.
//!
//! A piece waits in memory for its turn. The file therefore grows from the front, and a later run
//! can continue it.
//!
//! | attack | answer |
//! |---|---|
//! | pieces of different files | each piece needs the exact range and the validator of the beginning; only packages with a known digest are fetched in pieces, and downloaded again over one connection if the result does not match it |
//! | pieces lead to another server | they come from the server that sent the beginning, with what it was allowed to get; redirects are refused |
//! | pieces that fill the memory or never end | their size and number are limited, and so is the time, as for a single response |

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

use crate::http::exchange::{AttemptError, Outgoing, Reply, exchange};
use crate::http::host_budget::HostBudget;
use crate::http::resume::{ContentRange, Validator};
use crate::http::watch::Watch;
use crate::http::{Client, TransportError};
use crate::secret::{RedactedUrl, Secret};

/// Large enough that the time between two requests hardly counts.
pub(super) const PIECE: u64 = 2 << 20;

const CONNECTIONS: usize = 4;

/// The memory for downloads is divided into shares: one for each download, and several more for one
/// in pieces. While many packages are on their way, none is fetched in pieces.
pub(super) const SHARES: usize = 16;
const SHARES_FOR_PIECES: u32 = 8;

/// Bytes are passed on in parts of this size, because their receiver limits their number.
const PART: usize = 256 << 10;

/// The server that sends a package, and what identifies the file there.
pub struct Origin {
    pub(super) client: Client,
    pub(super) url: Url,
    pub(super) bearer: Option<Secret>,
    pub(super) validator: Validator,
    /// The size of the whole package.
    pub(super) total: u64,
}

impl Origin {
    /// The server that sent `reply`, and nothing that it was not allowed to get.
    pub(super) fn of(
        client: &Client,
        reply: &Reply,
        bearer: Option<&Secret>,
        validator: &Validator,
        total: u64,
    ) -> Self {
        Self {
            client: client.specified_by(reply.by),
            url: reply.url.clone(),
            bearer: bearer.filter(|_| reply.token_sent).cloned(),
            validator: validator.clone(),
            total,
        }
    }

    /// The size of the whole package.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// The last `count` bytes of the package; `None` if the server does not send them.
    pub async fn end(&self, count: u64) -> Option<Bytes> {
        if !self.budget().serves_pieces() {
            return None;
        }
        let end = self.fetch(self.total.saturating_sub(count)..self.total).await;
        let end = end.inspect_err(|error| {
            tracing::info!("no end of `{}`: {}", RedactedUrl::of(&self.url), error.reason());
            self.budget().refuse_pieces();
        });
        end.ok()
    }

    fn budget(&self) -> Arc<HostBudget> {
        self.client.budget(&self.url)
    }

    async fn fetch(&self, range: Range<u64>) -> Result<Bytes, AttemptError> {
        // A host that limits requests gets no additional ones.
        let _admission = self.budget().admission().now_or_never().ok_or_else(|| self.refused())?;
        let mut headers = HeaderMap::new();
        self.validator.ask_piece(&mut headers, &range);
        let bearer = self.bearer.as_ref();
        let outgoing = Outgoing::get(&self.url, headers, bearer, 0);
        let reply = exchange(&self.client, self.client.packages(), &outgoing).await?;
        let headers = reply.response.headers();
        let (first, last, total) = (range.start, range.end - 1, Some(self.total));
        let is_piece = reply.response.status() == 206
            && !reply.is_compressed()
            && ContentRange::of(headers) == Some(ContentRange { first, last, total })
            && self.validator.fits(headers);
        if is_piece { self.read(reply, range.end - range.start).await } else { Err(self.refused()) }
    }

    async fn read(&self, mut reply: Reply, size: u64) -> Result<Bytes, AttemptError> {
        let silence = self.client.limits().silence;
        let mut watch = Watch::start(0);
        let mut piece = BytesMut::with_capacity(usize::try_from(size).unwrap_or_default());
        loop {
            let part = reply.chunk(silence).await?;
            piece.extend_from_slice(part.as_deref().unwrap_or_default());
            let come = piece.len() as u64;
            if come > size || watch.is_trickle(come, silence) || part.is_none() && come < size {
                return Err(self.refused());
            }
            if part.is_none() {
                return Ok(piece.freeze());
            }
        }
    }

    fn refused(&self) -> AttemptError {
        AttemptError::Transport {
            url: RedactedUrl::of(&self.url),
            source: TransportError::wrong_range(),
        }
    }
}

/// A request for a piece. Dropping it ends the request.
struct Piece {
    request: JoinHandle<Result<Bytes, AttemptError>>,
    has_arrived: Arc<AtomicBool>,
}

impl Piece {
    fn request(origin: &Arc<Origin>, range: Range<u64>) -> Self {
        let (origin, has_arrived) = (Arc::clone(origin), Arc::new(AtomicBool::new(false)));
        let arrived = Arc::clone(&has_arrived);
        let request = async move {
            let piece = origin.fetch(range).await?;
            arrived.store(true, Ordering::Relaxed);
            Ok(piece)
        };
        Self { request: tokio::spawn(request.in_current_span()), has_arrived }
    }
}

impl Drop for Piece {
    fn drop(&mut self) {
        self.request.abort();
    }
}

/// The pieces of a package from a certain offset on.
pub(super) struct Pieces {
    origin: Arc<Origin>,
    start: u64,
    /// Where the next piece to request starts.
    end: u64,
    queue: VecDeque<Piece>,
    /// The rest of the piece whose turn it is.
    current: Bytes,
    _shares: OwnedSemaphorePermit,
}

impl Pieces {
    /// Requests the first pieces, while another connection continues at `offset`. Returns `None` if
    /// the rest is short, the host has failed to send pieces, or many other downloads are running.
    pub(super) fn request(origin: Origin, offset: u64) -> Option<Self> {
        let start = offset + 2 * PIECE;
        if start + CONNECTIONS as u64 * PIECE > origin.total || !origin.budget().serves_pieces() {
            return None;
        }
        let shares = origin.client.shares(SHARES_FOR_PIECES)?;
        tracing::info!(
            "fetching `{}` over {CONNECTIONS} connections",
            RedactedUrl::of(&origin.url)
        );
        let mut pieces = Self {
            origin: Arc::new(origin),
            start,
            end: start,
            queue: VecDeque::new(),
            current: Bytes::new(),
            _shares: shares,
        };
        pieces.fill(CONNECTIONS - 1);
        Some(pieces)
    }

    /// How many bytes the first connection still has to deliver when it is at `offset`.
    pub(super) fn distance(&self, offset: u64) -> usize {
        usize::try_from(self.start.saturating_sub(offset)).unwrap_or(usize::MAX)
    }

    /// Whether all requested pieces have arrived.
    pub(super) fn have_arrived(&self) -> bool {
        self.queue.iter().all(|piece| piece.has_arrived.load(Ordering::Relaxed))
    }

    /// Leaves the first piece to the first connection, which was faster.
    pub(super) fn overtaken(mut self) -> Option<Self> {
        self.queue.pop_front();
        self.start += PIECE;
        if self.queue.is_empty() {
            self.give_up("the others are not faster");
            return None;
        }
        Some(self)
    }

    /// The next bytes, or `None` at the end of the package.
    pub(super) async fn next(&mut self) -> Result<Option<Bytes>, AttemptError> {
        if self.current.is_empty() {
            self.fill(CONNECTIONS);
            let Some(mut piece) = self.queue.pop_front() else { return Ok(None) };
            self.current =
                (&mut piece.request).await.unwrap_or_else(|_| Err(self.origin.refused()))?;
        }
        Ok(Some(self.current.split_to(PART.min(self.current.len()))))
    }

    /// Fetches no more pieces from this host.
    pub(super) fn give_up(self, reason: &str) {
        let url = RedactedUrl::of(&self.origin.url);
        tracing::info!("continuing `{url}` over one connection: {reason}");
        self.origin.budget().refuse_pieces();
    }

    fn fill(&mut self, most: usize) {
        while self.queue.len() < most && self.end < self.origin.total {
            let range = self.end..self.origin.total.min(self.end + PIECE);
            self.end = range.end;
            self.queue.push_back(Piece::request(&self.origin, range));
        }
    }
}
