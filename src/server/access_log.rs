//! One line for each request. It has no header and no query, which may be secret (promise 5).

use std::net::IpAddr;
use std::time::Instant;

use axum::extract::Request;
use axum::http::StatusCode;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

use crate::server::metrics::CacheResult;
use crate::server::request::{Connection, header_text};
use crate::server::settings::BaseUrl;

/// The `tracing` target of the lines. They are ASCII, and safe to print as they are.
pub(crate) const ACCESS_LOG_TARGET: &str = "provender::access_log";

const MAX_FIELD_LEN: usize = 1000;
const ESCAPED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_').remove(b'+').remove(b'%');

/// The format of the access log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogFormat {
    Text,
    Json,
}

/// A request whose line is not written yet.
pub(super) struct LogEntry {
    format: LogFormat,
    began: Instant,
    client: Option<IpAddr>,
    method: String,
    path: String,
}

impl LogEntry {
    pub(super) fn new(format: LogFormat, request: &Request) -> Self {
        let escape = |text| utf8_percent_encode(text, ESCAPED).flat_map(str::chars);
        let field = |text| escape(text).take(MAX_FIELD_LEN).collect();
        let (method, path) = (field(request.method().as_str()), field(request.uri().path()));
        Self { format, began: Instant::now(), client: client_address(request), method, path }
    }

    pub(super) fn write(&self, status: StatusCode, cache: Option<CacheResult>, bytes: u64) {
        let Self { format, began, client, method, path } = self;
        let (time, status) = (format!("{:.3}", Timestamp::now()), status.as_u16());
        let millis = began.elapsed().as_millis();
        let line = match format {
            LogFormat::Json => json!({
                "time": time, "client": client, "method": method, "path": path, "status": status,
                "bytes": bytes, "duration_ms": millis, "cache": cache,
            })
            .to_string(),
            LogFormat::Text => {
                let client = client.map_or_else(|| "-".to_owned(), |it| it.to_string());
                let cache = match cache {
                    Some(CacheResult::Hit) => "hit",
                    Some(CacheResult::Miss) => "miss",
                    None => "-",
                };
                format!("{time} {client} {method} {path} {status} {bytes} {millis}ms {cache}")
            }
        };
        tracing::info!(target: ACCESS_LOG_TARGET, "{line}");
    }
}

/// With a public URL, a proxy is in front, and appends its client to `X-Forwarded-For`.
fn client_address(request: &Request) -> Option<IpAddr> {
    let has_proxy = request.extensions().get::<BaseUrl>().is_some();
    let forwarded = header_text(request.headers(), "x-forwarded-for").filter(|_| has_proxy);
    let forwarded = forwarded.and_then(|list| list.rsplit(',').next()?.trim().parse().ok());
    forwarded.or_else(|| Some(request.extensions().get::<Connection>()?.peer))
}
