//! The parts of a request that handlers use, parsed once.

use std::cell::RefCell;
use std::net::IpAddr;
use std::num::NonZeroUsize;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use lru::LruCache;
use percent_encoding::percent_decode_str;
use url::form_urlencoded;

use provender_mirror::MirrorPath;

use crate::error::RequestError;
use crate::settings::BaseUrl;

/// The longest path segment. It leaves room for a suffix in the 255 bytes that file systems allow
/// for a name.
const MAX_SEGMENT_LEN: usize = 240;
const MAX_PATH_LEN: usize = 900;
/// The longest name in DNS, with a port.
const MAX_HOST_LEN: usize = 260;

/// The connection on which a request has arrived.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Connection {
    pub(crate) peer: IpAddr,
    pub(crate) is_encrypted: bool,
}

/// The latest successful results of a pure parser. Clients repeat the same few hosts and paths, and
/// parsing those is most of the work for a stored document. Each thread has its own, which needs no lock.
pub(super) struct RecentlyParsed<T>(RefCell<LruCache<String, T>>);

impl<T: Clone> RecentlyParsed<T> {
    const MAX_ENTRIES: NonZeroUsize = NonZeroUsize::new(256).unwrap();

    pub(super) fn new() -> Self {
        Self(RefCell::new(LruCache::sparse(Self::MAX_ENTRIES)))
    }

    /// The result of `parse`, which must depend only on `text`.
    pub(super) fn get<E>(&self, text: &str, parse: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
        if let Some(known) = self.0.borrow_mut().get(text) {
            return Ok(known.clone());
        }

        let parsed = parse()?;
        self.0.borrow_mut().put(text.to_owned(), parsed.clone());
        Ok(parsed)
    }
}

/// Decodes the path of a URL. A final `/` is ignored.
pub(crate) fn decode_path(path: &str) -> Result<MirrorPath, RequestError> {
    let invalid = || RequestError::bad_request("the path is invalid");
    let path = path.strip_prefix('/').ok_or_else(invalid)?;
    let path = path.strip_suffix('/').unwrap_or(path);
    let decoded = percent_decode_str(path).decode_utf8().map_err(|_| invalid())?;

    if decoded.len() > MAX_PATH_LEN
        || decoded.split('/').any(|segment| segment.len() > MAX_SEGMENT_LEN)
    {
        return Err(RequestError::new(StatusCode::URI_TOO_LONG, "the path is too long"));
    }

    let has_encoded_slash = decoded.matches('/').count() != path.matches('/').count();
    if has_encoded_slash || decoded.contains(char::is_control) {
        return Err(invalid());
    }

    MirrorPath::new(&decoded).ok_or_else(invalid)
}

/// Reads a whole body. Fails with 413 if it has more than `max_len` bytes, or ends too early.
pub(crate) async fn read_body(body: Body, max_len: usize) -> Result<Bytes, RequestError> {
    let reason = "the request is too large or incomplete";
    to_bytes(body, max_len)
        .await
        .map_err(|_| RequestError::new(StatusCode::PAYLOAD_TOO_LARGE, reason))
}

/// The value of a header, if it is text.
pub(crate) fn header_text(headers: &HeaderMap, name: impl header::AsHeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

/// Whether the client is a browser that will show the response.
pub(crate) fn accepts_html(request: &Parts) -> bool {
    header_text(&request.headers, header::ACCEPT).is_some_and(|types| types.contains("html"))
}

/// The first value of `name` in a form or a query.
pub(crate) fn form_field(form: &[u8], name: &str) -> Option<String> {
    form_urlencoded::parse(form).find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

pub(crate) fn query_parameter(request: &Parts, name: &str) -> Option<String> {
    form_field(request.uri.query()?.as_bytes(), name)
}

/// The address under which the client has reached the server: its public URL, if it has one.
pub(crate) fn base_url(request: &Parts) -> Result<BaseUrl, RequestError> {
    if let Some(url) = request.extensions.get::<BaseUrl>() {
        return Ok(url.clone());
    }
    requested_origin(request)
}

/// The scheme and host that the request names.
pub(crate) fn requested_origin(request: &Parts) -> Result<BaseUrl, RequestError> {
    thread_local! {
        static HTTP: RecentlyParsed<BaseUrl> = RecentlyParsed::new();
        static HTTPS: RecentlyParsed<BaseUrl> = RecentlyParsed::new();
    }

    let is_https =
        request.extensions.get::<Connection>().is_some_and(|connection| connection.is_encrypted)
            || header_text(&request.headers, "x-forwarded-proto") == Some("https");
    let (scheme, origins) = if is_https { ("https", &HTTPS) } else { ("http", &HTTP) };

    let host = header_text(&request.headers, header::HOST)
        .filter(|host| host.len() <= MAX_HOST_LEN && !host.contains(['/', '\\']));
    let url = host.and_then(|host| {
        origins.with(|origins| origins.get(host, || format!("{scheme}://{host}/").parse())).ok()
    });
    url.ok_or_else(|| RequestError::bad_request("the header `Host` is missing or invalid"))
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    #[test]
    fn remembered_origin_has_the_scheme_and_host_of_each_request() {
        for (host, scheme) in
            [("a.test", "http"), ("a.test", "https"), ("b.test", "http")].repeat(2)
        {
            let request =
                Request::builder().header("host", host).header("x-forwarded-proto", scheme);
            let (request, ()) = request.body(()).unwrap().into_parts();

            assert_eq!(
                requested_origin(&request).unwrap().to_string(),
                format!("{scheme}://{host}/")
            );
        }
    }

    #[test]
    fn only_plain_paths_are_decoded() {
        for (path, expected) in [
            ("/a/1.0.0+b.json", Some("a/1.0.0+b.json")),
            ("/a/1.0.0%2Bb.json", Some("a/1.0.0+b.json")),
            ("/b%C3%BCcher/x/", Some("bücher/x")),
            ("/a/../b", None),
            ("/a/%2e%2e/b", None),
            ("/a%2Fb", None),
            ("/a%5Cb", None),
            ("//a", None),
            ("/a%0A", None),
            ("/%ff", None),
            ("*", None),
        ] {
            let decoded = decode_path(path).ok();
            assert_eq!(decoded.as_ref().map(MirrorPath::as_str), expected, "{path}");
        }
    }
}
