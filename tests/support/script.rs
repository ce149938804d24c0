//! One response as a list of steps on the socket. No HTTP library is used, because it would not let
//! the server violate its own `Content-Length`.

use std::time::Duration;

use bytes::Bytes;

use super::reply::{Framing, Reply};

/// One action of the server.
#[derive(Clone, Debug)]
pub enum ScriptStep {
    /// Send these bytes.
    Send(Bytes),
    /// Send these bytes again and again until the client goes away.
    Repeat(Bytes),
    /// Wait for this duration.
    Pause(Duration),
    /// Wait until `TestServer::resume_stalled`, or until the client goes away.
    Hold,
    /// Reset the connection.
    Reset,
    /// Close the connection without a TLS `close_notify`.
    Abort,
    /// Close the connection in an orderly way.
    Close,
}

/// The whole response. The connection stays open unless a step resets or closes it.
pub type Script = Vec<ScriptStep>;

/// Body length as the head announces it.
#[derive(Clone, Copy, Debug)]
pub enum BodyLength {
    /// `Content-Length`.
    Bytes(usize),
    /// Chunks.
    Chunked,
    /// Not at all: the body ends with the connection.
    Unspecified,
}

/// The head of `reply`, ready to send.
pub fn head(reply: &Reply, body_length: BodyLength) -> Bytes {
    let mut lines = vec![format!("HTTP/1.1 {} {}", reply.status, reason(reply.status))];
    lines.extend(reply.headers.iter().map(|(name, value)| format!("{name}: {value}")));
    match body_length {
        BodyLength::Bytes(_) if is_bodiless(reply.status) => {}
        BodyLength::Bytes(length) => lines.push(format!("Content-Length: {length}")),
        BodyLength::Unspecified => {}
        BodyLength::Chunked => lines.push("Transfer-Encoding: chunked".to_owned()),
    }

    Bytes::from(lines.join("\r\n") + "\r\n\r\n")
}

/// `bytes` as one chunk.
pub fn chunk(bytes: &[u8]) -> Bytes {
    let mut framed = format!("{:x}\r\n", bytes.len()).into_bytes();
    framed.extend_from_slice(bytes);
    framed.extend_from_slice(b"\r\n");
    Bytes::from(framed)
}

/// The script that sends `reply` without faults.
pub fn well_formed(reply: &Reply) -> Script {
    match reply.framing {
        Framing::Length if is_bodiless(reply.status) => head_only(reply),
        Framing::Length => {
            vec![
                ScriptStep::Send(head(reply, BodyLength::Bytes(reply.body.len()))),
                ScriptStep::Send(reply.body.clone()),
            ]
        }
        Framing::Chunked => {
            let mut script = vec![ScriptStep::Send(head(reply, BodyLength::Chunked))];
            script.extend(reply.body.chunks(16 * 1024).map(|piece| ScriptStep::Send(chunk(piece))));
            script.push(ScriptStep::Send(Bytes::from_static(b"0\r\n\r\n")));
            script
        }
    }
}

/// The script for `HEAD`: only the head.
pub fn head_only(reply: &Reply) -> Script {
    vec![ScriptStep::Send(head(reply, BodyLength::Bytes(reply.body.len())))]
}

/// Statuses whose responses have no body; one would be read as the next response.
fn is_bodiless(status: u16) -> bool {
    matches!(status, 204 | 304)
}

fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        206 => "Partial Content",
        301 => "Moved Permanently",
        302 => "Found",
        401 => "Unauthorized",
        404 => "Not Found",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        503 => "Service Unavailable",
        _ => "Status",
    }
}
