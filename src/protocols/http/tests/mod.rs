//! Tests the client against small servers on loopback with scripted responses.

mod download;
mod get;
mod http2;
mod range_download;
mod redirect;
mod resume;
mod retry;
pub(super) mod server;
mod specified_by;
mod tls;
