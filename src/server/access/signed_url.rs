//! URLs that allow one download without a token, for a limited time.
//!
//! A signature covers the decoded path and the time of expiry. It does not cover the text of the
//! query, which the tools reorder.

use axum::http::Uri;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;

use provender_mirror::MirrorPath;

use crate::access::Identity;
use crate::routing::request::{decode_path, form_field};

/// How long a signed URL is valid. This can be short, because the tools ask for a URL right before
/// they download it.
const LIFETIME_SECS: i64 = 15 * 60;

fn message(path: &MirrorPath, expires: i64) -> String {
    format!("{expires} {path}")
}

/// The signature parameters of a URL, not yet verified.
pub(super) struct Signature {
    message: String,
    expires: i64,
    tag: Vec<u8>,
    /// The signed-in user, whose name selects the key.
    pub(super) user: Option<String>,
}

impl Signature {
    pub(super) fn from_uri(uri: &Uri) -> Option<Self> {
        let query = uri.query()?.as_bytes();
        let decode = |name| URL_SAFE_NO_PAD.decode(form_field(query, name)?).ok();
        let expires = form_field(query, "expires")?.parse().ok()?;

        Some(Self {
            message: message(&decode_path(uri.path()).ok()?, expires),
            expires,
            tag: decode("signature")?,
            user: decode("user").and_then(|name| String::from_utf8(name).ok()),
        })
    }

    pub(super) fn is_signed_by(&self, key: &hmac::Key) -> bool {
        hmac::verify(key, self.message.as_bytes(), &self.tag).is_ok()
    }

    pub(super) fn has_expired(&self, now: i64) -> bool {
        self.expires < now
    }
}

/// Signs the URLs in the response to one request.
#[derive(Clone)]
pub(crate) struct UrlSigner<'a> {
    identity: &'a Identity<'a>,
    expires: i64,
}

impl<'a> UrlSigner<'a> {
    /// Creates a signer whose URLs expire [`LIFETIME_SECS`] after `now`, which is in seconds since
    /// 1970.
    pub(crate) fn new(identity: &'a Identity<'a>, now: i64) -> Self {
        Self { identity, expires: now + LIFETIME_SECS }
    }

    /// The query parameters that allow the download of `path`.
    pub(crate) fn query(&self, path: &MirrorPath) -> String {
        let sign = |key: &hmac::Key| {
            let tag = hmac::sign(key, message(path, self.expires).as_bytes());
            format!("expires={}&signature={}", self.expires, URL_SAFE_NO_PAD.encode(tag))
        };

        match self.identity {
            Identity::Token(token) => sign(&token.url_key),
            Identity::User(user) => {
                format!("user={}&{}", URL_SAFE_NO_PAD.encode(user.name()), sign(&user.url_key()))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::{Token, TokenFile};

    #[test]
    fn signature_is_for_one_file_one_token_and_a_limited_time() {
        let lines = TokenFile::parse("0123456789abcdef\nfedcba9876543210").lines;
        let tokens: Vec<_> = lines.iter().map(|line| Token::new(line, b"")).collect();
        let path = MirrorPath::new("m/1.0.0+b/module.zip").unwrap();
        let query = UrlSigner::new(&Identity::Token(&tokens[0]), 1000).query(&path);
        let tag = query.strip_prefix("expires=1900&").unwrap();

        for (uri, token, now, expected) in [
            ("/m/1.0.0+b/module.zip?expires=1900", 0, 1900, true),
            ("/m/1.0.0%2Bb/module.zip?a=b&expires=1900", 0, 1000, true),
            ("/m/1.0.0+b/module.zip?expires=1900", 0, 1901, false),
            ("/m/1.0.0+b/module.zip?expires=1901", 0, 1000, false),
            ("/m/1.0.0+b/module.zip?expires=1900", 1, 1000, false),
            ("/m/2.0.0/module.zip?expires=1900", 0, 1000, false),
        ] {
            let signature = Signature::from_uri(&format!("{uri}&{tag}").parse().unwrap()).unwrap();
            let is_valid =
                signature.is_signed_by(&tokens[token].url_key) && !signature.has_expired(now);

            assert_eq!(is_valid, expected, "{uri} {token} {now}");
        }
    }
}
