//! The access log: one line for each request. Headers and queries are left out, because they may
//! contain secrets (promise 5).

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::request::Parts;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

use crate::access::Token;
use crate::monitoring::metrics::CacheResult;
use crate::routing::request::Connection;
use crate::settings::BaseUrl;

/// The `tracing` target of access log lines. The lines are ASCII, and need no further escaping.
pub const ACCESS_LOG_TARGET: &str = concat!(module_path!(), "::line");

const MAX_FIELD_LEN: usize = 1000;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'.')
    .remove(b'-')
    .remove(b'_')
    .remove(b'+')
    .remove(b'%')
    .remove(b'@');

/// The format of the access log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    Text,
    Json,
}

/// The fields of an access log line that are known before the response is sent.
pub(crate) struct LogEntry {
    format: LogFormat,
    client: Option<IpAddr>,
    method: String,
    path: String,
    token: TokenName,
}

/// A request extension in which the access check stores the token's name for the log.
#[derive(Clone, Default)]
struct TokenName(Arc<OnceLock<String>>);

/// Adds the name of `token` to the line of `request`, if there is an access log.
pub(crate) fn record_token(request: &Parts, token: &Token) {
    if let Some(TokenName(name)) = request.extensions.get() {
        name.get_or_init(|| escape_field(&token.name));
    }
}

/// Adds `user:NAME` to the access log line of `request`. A token's name cannot imitate that,
/// because its `:` would be escaped.
pub(crate) fn record_user(request: &Parts, user: &str) {
    if let Some(TokenName(name)) = request.extensions.get() {
        name.get_or_init(|| format!("user:{}", escape_field(user)));
    }
}

impl LogEntry {
    pub(crate) fn new(format: LogFormat, request: &mut Request) -> Self {
        let token = TokenName::default();
        request.extensions_mut().insert(token.clone());

        Self {
            format,
            client: client_address(request),
            method: escape_field(request.method().as_str()),
            path: escape_field(request.uri().path()),
            token,
        }
    }

    pub(crate) fn write(
        &self,
        status: StatusCode,
        cache: Option<CacheResult>,
        bytes: u64,
        duration: Duration,
    ) {
        let Self { format, client, method, path, token } = self;
        let time = format!("{:.3}", Timestamp::now());
        let token = token.0.get();
        let status = status.as_u16();
        let millis = duration.as_millis();

        let line = match format {
            LogFormat::Json => json!({
                "time": time, "client": client, "token": token, "method": method, "path": path,
                "status": status, "bytes": bytes, "duration_ms": millis, "cache": cache,
            })
            .to_string(),
            LogFormat::Text => {
                let client = client.map_or_else(|| "-".to_owned(), |address| address.to_string());
                let token = token.map_or("-", String::as_str);
                let cache = match cache {
                    Some(CacheResult::Hit) => "hit",
                    Some(CacheResult::Miss) => "miss",
                    None => "-",
                };
                format!(
                    "{time} {client} {token} {method} {path} {status} {bytes} {millis}ms {cache}"
                )
            }
        };

        tracing::info!(target: ACCESS_LOG_TARGET, "{line}");
    }
}

fn escape_field(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).flat_map(str::chars).take(MAX_FIELD_LEN).collect()
}

/// The client's IP address. `X-Forwarded-For` is trusted only if the server has a public URL, which
/// means that a proxy is in front of it.
fn client_address(request: &Request) -> Option<IpAddr> {
    let has_proxy = request.extensions().get::<BaseUrl>().is_some();
    if has_proxy && let Some(address) = forwarded_address(request) {
        return Some(address);
    }

    Some(request.extensions().get::<Connection>()?.peer)
}

/// The address that the nearest proxy has appended to `X-Forwarded-For`.
fn forwarded_address(request: &Request) -> Option<IpAddr> {
    let last_line = request.headers().get_all("x-forwarded-for").into_iter().next_back()?;
    last_line.to_str().ok()?.rsplit(',').next()?.trim().parse().ok()
}
