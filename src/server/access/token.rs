//! [`Token`]: a client's access token, what it may read and publish, and the file that lists the
//! valid tokens.

use axum::http::{HeaderMap, header};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jiff::Timestamp;
use ring::hmac;
use sha2::{Digest as _, Sha256};
use subtle::ConstantTimeEq as _;

use provender_foundation::address::Hostname;
use provender_foundation::secret::Secret;
use provender_foundation::text;

use crate::access::AccessControl;
use crate::routing::request::header_text;

/// Tokens must be long, because a signed URL lets an attacker guess its token offline.
const MIN_TOKEN_LEN: usize = 16;

/// A token in the syntax of RFC 6750, which needs no escaping in a header or in HCL.
pub(crate) struct Token {
    /// The name of the token in the access log.
    pub(crate) name: String,
    pub(super) secret: Secret,
    digest: [u8; 32],
    pub(super) url_key: hmac::Key,
    /// The namespaces to which the token may publish, in lower case.
    pub(super) namespaces: Vec<String>,
}

/// A valid line of the token file.
pub(crate) struct TokenLine {
    name: String,
    secret: Secret,
    namespaces: Vec<String>,
}

/// The lines of a token file, each like `TOKEN [publish=NAMESPACE,…] [# COMMENT]`.
pub(crate) struct TokenFile {
    pub(crate) lines: Vec<TokenLine>,
    /// The error of the first invalid line. Invalid lines are not in `lines`.
    pub(crate) error: Option<TokenFileError>,
}

/// Why a line of the token file is invalid. The messages never quote the file, which would put
/// tokens into the log (promise 5).
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TokenFileError {
    #[error("line {0} is not a token of {MIN_TOKEN_LEN} or more letters, digits or `-._~+/=`")]
    InvalidLine(usize),
    #[error("in line {0}, only `publish=NAMESPACE,NAMESPACE` and a comment may follow the token")]
    InvalidGrant(usize),
}

impl Token {
    /// Creates the token for a line of the token file. `signing_secret` goes into the key that
    /// signs URLs, and may be empty.
    pub(super) fn new(line: &TokenLine, signing_secret: &[u8]) -> Self {
        let text = line.secret.expose();
        let signing_key = hmac::Key::new(hmac::HMAC_SHA256, signing_secret);
        let derived = hmac::sign(&signing_key, text.as_ref());

        Self {
            name: line.name.clone(),
            secret: line.secret.clone(),
            digest: Sha256::digest(text).into(),
            url_key: hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()),
            namespaces: line.namespaces.clone(),
        }
    }

    /// The cookie of a browser that has signed in with this token. It does not reveal the token,
    /// since a browser also sends cookies to the other ports of a host (promise 5).
    pub(crate) fn session(&self, expires: Timestamp) -> String {
        let expires = expires.as_second();
        let tag = hmac::sign(&self.url_key, format!("session {expires}").as_bytes());
        format!("{expires}.{}", URL_SAFE_NO_PAD.encode(tag))
    }

    /// Whether `cookie` comes from [`Self::session`], and has not expired.
    pub(super) fn has_session(&self, cookie: &str, now: Timestamp) -> bool {
        let expires = cookie.split('.').next().and_then(|seconds| seconds.parse().ok());
        let expires = expires.and_then(|seconds| Timestamp::from_second(seconds).ok());

        expires.is_some_and(|expires| {
            now < expires && self.session(expires).as_bytes().ct_eq(cookie.as_bytes()).into()
        })
    }

    /// Compares digests in constant time, so that timing reveals neither the token nor its length.
    pub(super) fn has_digest(&self, digest: &[u8; 32]) -> bool {
        self.digest.ct_eq(digest).into()
    }

    pub(crate) fn may_publish(&self, namespace: &str) -> bool {
        self.namespaces.contains(&namespace.to_lowercase())
    }

    /// Derives the token that a client stores for the registry `host`. The result grants access only to
    /// that registry's packages. A client may send it to the real registry, which must not learn this token
    /// (promise 5).
    ///
    /// The server stores no derived tokens. Every replica accepts them until this token is removed.
    pub(crate) fn for_host(&self, host: &Hostname) -> Secret {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.secret.expose().as_bytes());
        let tag = hmac::sign(&key, format!("packages of {}", host.for_comparison()).as_bytes());

        Secret::new(format!("provender-{}", URL_SAFE_NO_PAD.encode(tag)))
    }
}

impl TokenFile {
    pub(crate) fn parse(text: &str) -> Self {
        let mut file = Self { lines: Vec::new(), error: None };
        for (line, number) in text::lines(text).zip(1..) {
            match parse_line(line, number) {
                Ok(line) => file.lines.extend(line),
                Err(error) => file.error = file.error.or(Some(error)),
            }
        }

        file
    }
}

/// Parses one line of the token file. Returns `None` for an empty line or a comment.
fn parse_line(line: &str, number: usize) -> Result<Option<TokenLine>, TokenFileError> {
    let (text, comment) = line.split_once('#').unwrap_or((line, ""));
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }

    let (secret, grant) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~+/=".contains(c);
    if secret.len() < MIN_TOKEN_LEN || !secret.chars().all(is_plain) {
        return Err(TokenFileError::InvalidLine(number));
    }

    Ok(Some(TokenLine {
        name: token_name(comment, number),
        secret: Secret::new(secret),
        namespaces: parse_grant(grant.trim()).ok_or(TokenFileError::InvalidGrant(number))?,
    }))
}

/// The name of a token in the log: the words of its comment joined by `-`, or else `line-NUMBER`. A
/// word that may be another token is left out, so that it cannot leak into the log (promise 5).
fn token_name(comment: &str, line_number: usize) -> String {
    let is_random = |word: &str| {
        let mut parts = word.split(['-', '_', '.', '@']);
        parts.any(|part| part.len() >= MIN_TOKEN_LEN)
    };
    let words: Vec<_> = comment.split_whitespace().filter(|word| !is_random(word)).collect();

    if words.is_empty() { format!("line-{line_number}") } else { words.join("-") }
}

/// The bearer tokens and passwords in a request. A client that has this server as its `HTTP_PROXY`
/// sends them in `Proxy-Authorization`.
pub(super) fn offered_tokens(headers: &HeaderMap) -> impl Iterator<Item = Secret> {
    let names = [header::AUTHORIZATION, header::PROXY_AUTHORIZATION];
    names.into_iter().filter_map(|name| offered_token(header_text(headers, name)?))
}

fn offered_token(header: &str) -> Option<Secret> {
    let (scheme, value) = header.split_once(' ')?;
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some(Secret::new(value.trim()));
    }
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }

    let login = STANDARD.decode(value.trim()).ok()?;
    String::from_utf8_lossy(&login).split_once(':').map(|(_, password)| Secret::new(password))
}

/// Parses the text after a token in the token file: nothing, or `publish=NAMESPACE,…`. Returns the
/// namespaces to which the token may publish, or `None` if the text is invalid.
///
/// A token without a grant can only read, so an ordinary client cannot plant a release (promise 9).
fn parse_grant(text: &str) -> Option<Vec<String>> {
    if text.is_empty() {
        return Some(Vec::new());
    }

    let names = text.strip_prefix("publish=")?.split(',');
    names.map(str::trim).map(parse_namespace).collect()
}

fn parse_namespace(name: &str) -> Option<String> {
    let is_plain = name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    (is_plain && !name.is_empty()).then(|| name.to_lowercase())
}

impl AccessControl {
    /// Finds the token that equals `offered`, or from which `offered` was derived for `registry`.
    pub(crate) fn find_token(
        &self,
        offered: &Secret,
        registry: Option<&Hostname>,
    ) -> Option<&Token> {
        let offered: [u8; 32] = Sha256::digest(offered.expose()).into();
        if let Some(token) = self.tokens.iter().find(|token| token.has_digest(&offered)) {
            return Some(token);
        }

        let registry = registry?;
        self.tokens.iter().find(|token| {
            let expected: [u8; 32] = Sha256::digest(token.for_host(registry).expose()).into();
            expected.ct_eq(&offered).into()
        })
    }

    pub(crate) fn accepts_uploads(&self) -> bool {
        self.tokens.iter().any(|token| !token.namespaces.is_empty())
    }

    /// Whether any token may publish to `namespace`.
    pub(crate) fn grants(&self, namespace: &str) -> bool {
        self.tokens.iter().any(|token| token.may_publish(namespace))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_is_the_comment_without_secrets() {
        for (comment, expected) in [
            (" team a ", "team-a"),
            ("github-actions-production", "github-actions-production"),
            ("ci was 0123456789abcdef", "ci-was"),
            ("", "line-3"),
        ] {
            assert_eq!(token_name(comment, 3), expected);
        }
    }

    #[test]
    fn file_has_one_long_token_per_line() {
        for (text, tokens, invalid_line) in [
            ("# ci\r\n0123456789abcdef\r\n\n  0123456789+/abc= # ada", 2, None),
            ("# nobody\n", 0, None),
            ("\nshort\n0123456789abcdef\nshort", 1, Some(2)),
            ("ada 0123456789abcdef", 0, Some(1)),
            ("0123456789abcdef\"", 0, Some(1)),
        ] {
            let file = TokenFile::parse(text);

            assert_eq!(file.lines.len(), tokens, "{text}");
            assert_eq!(file.error, invalid_line.map(TokenFileError::InvalidLine), "{text}");
        }
    }

    #[test]
    fn grant_lists_plain_namespaces() {
        for (text, expected) in [
            ("", Some("")),
            ("publish=Acme, team_b", Some("acme team_b")),
            ("publish=", None),
            ("publish=*", None),
            ("publish=acme/vpc", None),
            ("acme", None),
        ] {
            assert_eq!(
                parse_grant(text).map(|names| names.join(" ")).as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
