//! URLs that allow one download without a token, for a limited time.
//!
//! A signature covers the decoded path and the time of expiry. It does not cover the text of the
//! query, which the tools reorder.

use axum::body::{Body, to_bytes};
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, ETAG};
use axum::http::{HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde_json::Value;
use url::{Url, form_urlencoded};

use crate::mirror::MirrorPath;
use crate::server::access::Token;
use crate::server::request::{decode_path, header_text};

/// The tools ask for a URL right before they download it.
const LIFETIME_SECS: i64 = 15 * 60;

const MODULE_LOCATION: &str = "x-terraform-get";
/// The fields with URLs in the responses of the two registry protocols.
const URL_FIELDS: [&str; 4] = ["download_url", "shasums_url", "shasums_signature_url", "location"];
/// The JSON files without URLs of downloads. They can be large, so they are not parsed.
const LISTS: [&str; 3] = ["/versions", "/index.json", "/catalog.json"];

fn message(path: &MirrorPath, expires: i64) -> String {
    format!("{expires} {path}")
}

/// What a URL claims, not yet verified.
pub(super) struct Signature {
    message: String,
    expires: i64,
    tag: Vec<u8>,
}

impl Signature {
    pub(super) fn from_uri(uri: &Uri) -> Option<Self> {
        let pairs = form_urlencoded::parse(uri.query()?.as_bytes());
        let value = |name| pairs.into_iter().find(|it| it.0 == name).map(|it| it.1);
        let expires = value("expires")?.parse().ok()?;
        let tag = URL_SAFE_NO_PAD.decode(&*value("signature")?).ok()?;
        Some(Self { message: message(&decode_path(uri.path()).ok()?, expires), expires, tag })
    }

    pub(super) fn is_by(&self, token: &Token) -> bool {
        hmac::verify(token.url_key(), self.message.as_bytes(), &self.tag).is_ok()
    }

    pub(super) fn has_expired(&self, now: i64) -> bool {
        self.expires < now
    }
}

/// Signs the relative URLs in the response to one request.
pub(super) struct Signer<'a> {
    token: &'a Token,
    request_path: &'a str,
    expires: i64,
}

impl<'a> Signer<'a> {
    /// `now` is in seconds since 1970.
    pub(super) fn new(token: &'a Token, request_path: &'a str, now: i64) -> Self {
        Self { token, request_path, expires: now + LIFETIME_SECS }
    }

    pub(super) async fn sign_response(&self, mut response: Response) -> Response {
        let location = response.headers().get(MODULE_LOCATION);
        let location = location.and_then(|it| self.sign(str::from_utf8(it.as_bytes()).ok()?));
        if let Some(Ok(location)) = location.map(HeaderValue::try_from) {
            response.headers_mut().insert(MODULE_LOCATION, location);
        }
        let is_json = header_text(response.headers(), CONTENT_TYPE) == Some("application/json");
        if !is_json || LISTS.iter().any(|name| self.request_path.ends_with(name)) {
            return response;
        }
        let (mut head, body) = response.into_parts();
        let Ok(body) = to_bytes(body, usize::MAX).await else {
            return StatusCode::INTERNAL_SERVER_ERROR.into_response();
        };
        head.headers.remove(CONTENT_LENGTH);
        head.headers.remove(ETAG);
        head.headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        Response::from_parts(head, self.sign_json(&body).map_or_else(|| body.into(), Body::from))
    }

    fn sign_json(&self, body: &[u8]) -> Option<String> {
        let mut document: Value = serde_json::from_slice(body).ok()?;
        for name in URL_FIELDS {
            self.sign_field(&mut document, name);
        }
        if let Some(Value::Object(archives)) = document.get_mut("archives") {
            archives.values_mut().for_each(|archive| self.sign_field(archive, "url"));
        }
        Some(document.to_string())
    }

    fn sign_field(&self, object: &mut Value, name: &str) {
        if let Some(Value::String(url)) = object.get_mut(name)
            && let Some(signed) = self.sign(url)
        {
            *url = signed;
        }
    }

    /// `None` unless `reference` is relative. Clients do not request a module's `//SUBDIR`.
    fn sign(&self, reference: &str) -> Option<String> {
        let file = reference.split("//").next().filter(|_| Url::parse(reference).is_err())?;
        let base = Url::parse(&format!("https://mirror.invalid{}", self.request_path)).ok()?;
        let path = decode_path(base.join(file).ok()?.path()).ok()?;
        let tag = hmac::sign(self.token.url_key(), message(&path, self.expires).as_bytes());
        let (expires, tag) = (self.expires, URL_SAFE_NO_PAD.encode(tag));
        let separator = if reference.contains('?') { '&' } else { '?' };
        Some(format!("{reference}{separator}expires={expires}&signature={tag}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::access::parse_token_file;

    #[test]
    fn signature_is_for_one_file_one_token_and_a_limited_time() {
        let tokens = parse_token_file("0123456789abcdef\nfedcba9876543210", b"").unwrap();
        let signer = Signer::new(&tokens[0], "/m/1.0.0+b/download", 1000);
        assert_eq!(signer.sign("https://example.com/module.zip"), None);
        let signed = signer.sign("./module.zip//sub").unwrap();
        let tag = signed.strip_prefix("./module.zip//sub?expires=1900&").unwrap();
        for (uri, token, now, expected) in [
            ("/m/1.0.0+b/module.zip?expires=1900", 0, 1900, true),
            ("/m/1.0.0%2Bb/module.zip?a=b&expires=1900", 0, 1000, true),
            ("/m/1.0.0+b/module.zip?expires=1900", 0, 1901, false),
            ("/m/1.0.0+b/module.zip?expires=1901", 0, 1000, false),
            ("/m/1.0.0+b/module.zip?expires=1900", 1, 1000, false),
            ("/m/2.0.0/module.zip?expires=1900", 0, 1000, false),
        ] {
            let signature = Signature::from_uri(&format!("{uri}&{tag}").parse().unwrap()).unwrap();
            let is_valid = signature.is_by(&tokens[token]) && !signature.has_expired(now);
            assert_eq!(is_valid, expected, "{uri} {token} {now}");
        }
    }
}
