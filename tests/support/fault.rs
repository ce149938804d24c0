//! The faults that the test server can inject, and the requests that they apply to.

use std::io::Write;
use std::time::Duration;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;

use super::reply::Reply;
use super::request::Request;
use super::script::{self, BodyLength, Script, ScriptStep};

/// Which requests to a route get the fault, counted from 1 since it was set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// Every request.
    Always,
    /// The first N requests.
    First(usize),
    /// Only the Nth request.
    Nth(usize),
    /// The Nth request and all later ones.
    From(usize),
}

impl When {
    /// Whether the request with that number gets the fault.
    pub fn applies_to(self, number: usize) -> bool {
        match self {
            Self::Always => true,
            Self::First(count) => number <= count,
            Self::Nth(only) => number == only,
            Self::From(first) => number >= first,
        }
    }
}

/// A change to the normal response of a route. Byte counts refer to the body of that response: if a
/// client resumes, they count within the remainder.
#[derive(Clone, Debug)]
pub enum Fault {
    /// Sends part of the body, then resets the connection. The client loses what it has not read
    /// yet, so use [`Fault::Truncate`] if a test depends on the count.
    Reset {
        /// Bytes sent before.
        after: usize,
    },
    /// Announces the full length, sends part of the body, and closes the connection cleanly.
    Truncate {
        /// Bytes sent before.
        after: usize,
    },
    /// Closes the connection without a response.
    HangUp,
    /// Sends the body without a length, and closes without a TLS `close_notify` after at most this
    /// many bytes.
    NoContentLength {
        /// Bytes sent before.
        after: usize,
    },
    /// A longer body, with a matching `Content-Length`.
    Longer {
        /// Bytes added.
        extra: usize,
    },
    /// The normal `Content-Length`, followed by more bytes than it announces.
    Overrun {
        /// Bytes added.
        extra: usize,
    },
    /// Sends part of the body, then stalls until [`TestServer::resume_stalled`] or until the client
    /// disconnects.
    ///
    /// [`TestServer::resume_stalled`]: super::server::TestServer::resume_stalled
    Stall {
        /// Bytes sent before.
        after: usize,
    },
    /// As [`Fault::Stall`], before even the status line.
    StallBeforeHead,
    /// The normal body in small pieces, with a pause before each.
    Slow {
        /// Size of a piece.
        chunk: usize,
        /// Time between them.
        pause: Duration,
    },
    /// Flips one bit of the body.
    WrongBytes,
    /// Another file under the same name: its own bytes, its own entity tag, ranges served.
    Changed(Bytes),
    /// Another status, with an optional `Retry-After`.
    Status {
        /// Status code.
        code: u16,
        /// Value of `Retry-After`.
        retry_after: Option<String>,
    },
    /// 302 to another URL; to itself makes a loop.
    Redirect(String),
    /// Responds to a range request with the whole file, like a server without range support.
    NoRanges,
    /// Responds to a range request with 206 and a range that starts one byte too early.
    WrongRange,
    /// `first`, then `then` for ever, in chunks.
    Endless {
        /// Sent once.
        first: Bytes,
        /// Sent again and again.
        then: Bytes,
    },
    /// A gzip-encoded body that inflates to zero bytes of the given size, whether the client
    /// accepts gzip or not.
    GzipBomb {
        /// Size after inflating.
        inflated: usize,
    },
    /// Another content type; `None` for none at all.
    ContentType(Option<String>),
    /// Any other response.
    Reply(Reply),
}

impl Fault {
    /// A status without `Retry-After`.
    pub fn status(code: u16) -> Self {
        Self::Status { code, retry_after: None }
    }

    /// A status with `Retry-After`: seconds or a date.
    pub fn retry_after(code: u16, value: &str) -> Self {
        Self::Status { code, retry_after: Some(value.to_owned()) }
    }

    /// A JSON document whose list of versions never ends.
    pub fn endless_json() -> Self {
        Self::Endless {
            first: Bytes::from_static(br#"{"versions":[{"version":"1.0.0"}"#),
            then: Bytes::from(r#",{"version":"1.0.1"}"#.repeat(512)),
        }
    }

    /// The faulty response to `request`, whose normal response is `reply`.
    pub(super) fn script(&self, reply: Reply, request: &Request) -> Script {
        match self {
            Self::Reset { after } => {
                truncated(&reply.for_request(request), *after, ScriptStep::Reset)
            }
            Self::Truncate { after } => {
                truncated(&reply.for_request(request), *after, ScriptStep::Close)
            }
            Self::HangUp => vec![ScriptStep::Close],
            Self::NoContentLength { after } => {
                without_content_length(&reply.for_request(request), *after)
            }
            Self::Stall { after } => stalled(reply.for_request(request), *after),
            Self::StallBeforeHead => {
                [vec![ScriptStep::Hold], script::well_formed(&reply.for_request(request))].concat()
            }
            Self::Slow { chunk, pause } => slow(&reply.for_request(request), *chunk, *pause),
            Self::Overrun { extra } => overrun(&reply.for_request(request), *extra),
            Self::Endless { first, then } => endless(&reply, first, then),
            Self::WrongRange => script::well_formed(&wrong_range(reply, request)),
            Self::Longer { .. }
            | Self::WrongBytes
            | Self::Changed(_)
            | Self::Status { .. }
            | Self::Redirect(_)
            | Self::NoRanges
            | Self::GzipBomb { .. }
            | Self::ContentType(_)
            | Self::Reply(_) => script::well_formed(&self.modify_reply(reply).for_request(request)),
        }
    }

    /// A different response that is still valid HTTP.
    fn modify_reply(&self, reply: Reply) -> Reply {
        match self {
            Self::Longer { extra } => Reply { body: append_bytes(&reply.body, *extra), ..reply },
            Self::WrongBytes => Reply { body: flip_bit(&reply.body), ..reply },
            Self::Changed(body) => Reply { body: body.clone(), ..reply.without_header("ETag") },
            Self::Status { code, retry_after: None } => Reply::status(*code),
            Self::Status { code, retry_after: Some(value) } => {
                Reply::status(*code).header("Retry-After", value)
            }
            Self::Redirect(target) => Reply::redirect(target),
            Self::NoRanges => reply.without_ranges(),
            Self::GzipBomb { inflated } => Reply {
                body: deflated_zeros(*inflated),
                ..reply.header("Content-Encoding", "gzip")
            },
            Self::ContentType(Some(value)) => reply.header("Content-Type", value),
            Self::ContentType(None) => reply.without_header("Content-Type"),
            Self::Reply(other) => other.clone(),
            Self::Reset { .. }
            | Self::Truncate { .. }
            | Self::HangUp
            | Self::NoContentLength { .. }
            | Self::Overrun { .. }
            | Self::Stall { .. }
            | Self::StallBeforeHead
            | Self::Slow { .. }
            | Self::WrongRange
            | Self::Endless { .. } => reply,
        }
    }
}

fn without_content_length(reply: &Reply, after: usize) -> Script {
    let body = reply.body.slice(..after.min(reply.body.len()));
    vec![
        ScriptStep::Send(script::head(reply, BodyLength::Unspecified)),
        ScriptStep::Send(body),
        ScriptStep::Abort,
    ]
}

/// `body` with one bit changed in the middle.
pub fn flip_bit(body: &[u8]) -> Bytes {
    let mut body = body.to_vec();
    let middle = body.len() / 2;
    if let Some(byte) = body.get_mut(middle) {
        *byte ^= 1;
    }
    Bytes::from(body)
}

fn append_bytes(body: &[u8], extra: usize) -> Bytes {
    let mut body = body.to_vec();
    body.resize(body.len() + extra, b'x');
    Bytes::from(body)
}

fn head_with_length(reply: &Reply) -> Bytes {
    script::head(reply, BodyLength::Bytes(reply.body.len()))
}

fn truncated(reply: &Reply, after: usize, end: ScriptStep) -> Script {
    let head = head_with_length(reply);
    vec![
        ScriptStep::Send(head),
        ScriptStep::Send(reply.body.slice(..after.min(reply.body.len()))),
        end,
    ]
}

fn stalled(reply: Reply, after: usize) -> Script {
    let head = head_with_length(&reply);
    let mut rest = reply.body;
    let before = rest.split_to(after.min(rest.len()));
    vec![ScriptStep::Send(head), ScriptStep::Send(before), ScriptStep::Hold, ScriptStep::Send(rest)]
}

fn slow(reply: &Reply, chunk: usize, pause: Duration) -> Script {
    let mut script = vec![ScriptStep::Send(head_with_length(reply))];
    for piece in reply.body.chunks(chunk.max(1)) {
        script.extend([ScriptStep::Pause(pause), ScriptStep::Send(Bytes::copy_from_slice(piece))]);
    }
    script
}

fn overrun(reply: &Reply, extra: usize) -> Script {
    let head = head_with_length(reply);
    vec![
        ScriptStep::Send(head),
        ScriptStep::Send(append_bytes(&reply.body, extra)),
        ScriptStep::Close,
    ]
}

fn endless(reply: &Reply, first: &[u8], then: &[u8]) -> Script {
    let head = script::head(reply, BodyLength::Chunked);
    vec![
        ScriptStep::Send(head),
        ScriptStep::Send(script::chunk(first)),
        ScriptStep::Repeat(script::chunk(then)),
        ScriptStep::Close,
    ]
}

/// The requested range, starting one byte too early, with a truthful `Content-Range`. A client that
/// ignores the header joins the wrong bytes.
fn wrong_range(reply: Reply, request: &Request) -> Reply {
    let size = reply.body.len();
    let whole = reply.body.clone();
    let part = reply.for_request(request);
    if part.status != 206 {
        return part;
    }

    let start = size.saturating_sub(part.body.len() + 1);
    let label = format!("bytes {start}-{}/{size}", size - 1);
    Reply { body: whole.slice(start..), ..part.header("Content-Range", &label) }
}

fn deflated_zeros(size: usize) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    let block = vec![0; 64 * 1024];
    let mut left = size;
    while left > 0 {
        let piece = left.min(block.len());
        encoder.write_all(&block[..piece]).expect("a vector takes any bytes");
        left -= piece;
    }

    Bytes::from(encoder.finish().expect("a vector takes any bytes"))
}
