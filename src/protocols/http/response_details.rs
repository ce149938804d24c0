//! [`ResponseDetails`]: the facts that explain an error response, and the hints that follow from
//! them.
//!
//! On a company's network, a proxy or a firewall answers as often as the server does. So the
//! status alone does not say what to do.

use std::time::{Duration, SystemTime};

use reqwest::StatusCode;
use reqwest::header::{CONTENT_TYPE, HeaderMap, PROXY_AUTHENTICATE, WWW_AUTHENTICATE};
use serde_json::Value;
use url::Url;

use provender_foundation::diagnostic::{Hint, RequestFailure, hint};
use provender_foundation::secret::{Secret, sanitize_server_text, sent_path_tokens};
use provender_foundation::text;

use crate::http::access::host_and_port;
use crate::http::basic_auth::url_secrets;
use crate::http::challenge::{Challenges, Scheme};
use crate::http::error::allow_host_hint;
use crate::http::proxy::ProxyUrl;
use crate::http::response::{Response, header_str};
use crate::http::retry::{is_transient_status, parse_retry_after};

/// The facts about a response and its request that decide the hints of an error: who responded,
/// through which proxy, and which credentials were sent.
#[derive(Debug, Clone, Default)]
pub struct ResponseDetails {
    pub(crate) status: u16,
    /// Whether the content type is that of a web page.
    pub(crate) is_html: bool,
    /// The authentication schemes that the server offers, or with status 407 the proxy.
    pub(crate) challenges: Challenges,
    /// The host that has responded, with its port.
    pub(crate) host: String,
    /// Whether the response comes from another origin than the requested one, after a redirect.
    pub(crate) is_redirected: bool,
    /// Whether a redirect within the requested origin has led to a path that `--allow-host` does not
    /// cover, so that this machine's login stayed behind.
    pub(crate) has_left_allowed_paths: bool,
    /// The proxy that the request went through.
    pub(crate) proxy: Option<ProxyUrl>,
    pub(crate) sent: SentAuthentication,
    /// The name of the `.netrc` file for hints; `None` if its logins would not be sent to this URL.
    pub(crate) netrc: Option<String>,
    /// The reason in the body of an error response. It is safe to print.
    pub(crate) reason: Option<String>,
    /// The wait that the server requests before a retry.
    pub(crate) retry_after: Option<Duration>,
}

/// The credentials that a request had for the server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum SentAuthentication {
    #[default]
    Nothing,
    Token,
    /// A user's login. The text names its source, and follows "the login from" in hints.
    Login(String),
}

/// The kind of file that a request asked for. It decides which credentials a hint can suggest.
#[derive(Debug, Clone)]
pub enum RequestedResource {
    /// A document of a registry or a mirror. The hint says what to do about the host's token.
    Api(Hint),
    /// A package, which gets the logins in `.netrc`.
    Package,
    /// A file that gets no credentials, such as a signature.
    Document,
}

impl ResponseDetails {
    /// Collects the details of a response from `url`. The caller fills in the redirect, the proxy
    /// and the credentials.
    pub(crate) fn new(status: u16, headers: &HeaderMap, url: &Url) -> Self {
        let media_type = header_str(headers, CONTENT_TYPE.as_str()).unwrap_or_default();
        let media_type = media_type.split(';').next().unwrap_or_default().trim();

        let header = if status == 407 { PROXY_AUTHENTICATE } else { WWW_AUTHENTICATE };

        Self {
            status,
            is_html: media_type.eq_ignore_ascii_case("text/html"),
            challenges: Challenges::parse(headers.get_all(header)),
            host: host_and_port(url).unwrap_or_default(),
            retry_after: parse_retry_after(
                status,
                header_str(headers, "retry-after"),
                SystemTime::now(),
            ),
            ..Self::default()
        }
    }

    /// The server and the status, by which the errors of several packages are grouped.
    pub fn request_failure(&self) -> RequestFailure {
        RequestFailure {
            server: self.host.clone(),
            status: Some(self.status),
            is_transient: is_transient_status(self.status),
        }
    }

    /// Whether the request for the final URL had a token or a login.
    pub(crate) fn had_credentials(&self) -> bool {
        self.sent != SentAuthentication::Nothing
    }

    /// The hints for an error response about a package, with the most likely cause first.
    pub fn hints(&self, resource: RequestedResource) -> Vec<Hint> {
        let mut hints = self.host_hints(resource);
        if self.status == 403 && self.reason.is_none() {
            hints.push("the server may also block this package; ask its operator".into());
        }
        hints
    }

    /// Like [`Self::hints`], for a request that is not about one package.
    pub(crate) fn host_hints(&self, resource: RequestedResource) -> Vec<Hint> {
        self.reason_hint().into_iter().chain(self.status_hints(resource)).collect()
    }

    /// Quotes the reason in the response, if it has one.
    pub fn reason_hint(&self) -> Option<Hint> {
        self.reason.as_ref().map(|reason| hint!("the response says: {reason}"))
    }

    fn status_hints(&self, resource: RequestedResource) -> Vec<Hint> {
        let host = &self.host;

        let hint = match (self.status, resource) {
            (401 | 403, resource) => return self.refusal_hints(resource),
            (407, _) => match &self.proxy {
                Some(proxy) => proxy.login_hint(&self.challenges).into(),
                None => hint!(
                    "a proxy before `{host}` needs a login; ask the operator of your network for its URL, and set `HTTPS_PROXY`"
                ),
            },
            (451 | 511, _) => self.web_page_hint(),
            (429 | 503, _) if let Some(wait) = self.retry_after.filter(|wait| !wait.is_zero()) => {
                hint!("`{host}` asks to wait {wait:.0?}; try again then, or use fewer `--jobs`")
            }
            (429, _) => hint!("`{host}` limits requests; try again later, or use fewer `--jobs`"),
            (408 | 500.., _) => match &self.proxy {
                Some(proxy) => {
                    hint!("`{host}` or the proxy `{proxy}` has a problem; try again later")
                }
                None => hint!("`{host}` has a problem; try again later"),
            },
            (_, RequestedResource::Api(_)) => {
                hint!("check the URL of `{host}`, and that the address exists there")
            }
            (404 | 410, RequestedResource::Package | RequestedResource::Document) => {
                hint!(
                    "the source refers to a file that its server does not have; contact their operators"
                )
            }
            (_, RequestedResource::Package | RequestedResource::Document) => {
                hint!(
                    "the server refuses a file that the source refers to; contact their operators"
                )
            }
        };
        vec![hint]
    }

    /// The hint for a response that has a web page in place of the requested file.
    pub fn web_page_hint(&self) -> Hint {
        let host = &self.host;

        match (&self.proxy, self.is_redirected) {
            (Some(proxy), _) => {
                hint!("the proxy `{proxy}` may block `{host}`; ask its operator to allow that host")
            }
            (None, true) => hint!(
                "a redirect leads to a web page of `{host}`, such as a sign-in or a block page; open the address in a browser to read it"
            ),
            (None, false) => hint!(
                "a proxy or a firewall may block `{host}`; open the address in a browser to read why"
            ),
        }
    }

    /// The hints for status 401 and 403. A 403 without a challenge may come from a firewall, so it
    /// is not taken as a request for credentials.
    fn refusal_hints(&self, resource: RequestedResource) -> Vec<Hint> {
        let host = &self.host;
        let asks_for_login = self.status == 401 || !self.challenges.is_empty();
        let blocked = (self.is_html && !asks_for_login).then(|| self.web_page_hint());

        let hint = match (resource, &self.sent) {
            _ if self.challenges.are_unsupported() => self.unsupported_login_hint(),
            (_, SentAuthentication::Nothing) if self.has_left_allowed_paths => {
                hint!("a redirect leads to a path that you have not allowed, and gets no login")
                    .and(allow_host_hint(host))
            }
            (RequestedResource::Api(token), SentAuthentication::Login(source)) => {
                return vec![self.refused_login_hint(source), token];
            }
            (RequestedResource::Api(_), _) if self.is_redirected => hint!(
                "the request was redirected to `{host}`, which gets no token; contact the operator of the registry"
            ),
            // The web page may be the proxy's block page, or a refusal of the token by the
            // registry's web server. Give both hints.
            (RequestedResource::Api(token), _) if self.proxy.is_some() => {
                return blocked.into_iter().chain([token]).collect();
            }
            (RequestedResource::Api(token), _) => {
                return [token].into_iter().chain(blocked).collect();
            }
            (RequestedResource::Package | RequestedResource::Document, _) if blocked.is_some() => {
                return Vec::from_iter(blocked);
            }
            (_, SentAuthentication::Login(source)) if self.challenges.allow(Scheme::Basic) => {
                self.refused_login_hint(source)
            }
            (_, SentAuthentication::Token) => hint!(
                "`{host}` refuses the token for this file; run `provender auth status` to see where it comes from"
            ),
            (resource, _) if asks_for_login => self.missing_login_hint(&resource),
            (RequestedResource::Package | RequestedResource::Document, _) => hint!(
                "the address may have expired, or `{host}` may refuse your network; if it keeps failing, contact its operator"
            ),
        };
        vec![hint]
    }

    pub(crate) fn unsupported_login_hint(&self) -> Hint {
        let host = &self.host;
        hint!(
            "`{host}` asks for a kind of login that `terraform` and `tofu` cannot give either; contact its operator"
        )
    }

    fn refused_login_hint(&self, source: &str) -> Hint {
        let host = &self.host;
        hint!("`{host}` refuses the user name and password from {source}; correct them there")
    }

    fn missing_login_hint(&self, resource: &RequestedResource) -> Hint {
        let host = &self.host;
        let takes_password = self.challenges.allow(Scheme::Basic);

        if let (RequestedResource::Package, Some(file), true) =
            (resource, &self.netrc, takes_password)
        {
            return hint!(
                "the server requires a user name and password: add `machine {host} login NAME password WORD` to `{file}`"
            );
        }

        let missing = if self.challenges.allow(Scheme::Bearer) { "token" } else { "password" };
        hint!(
            "no {missing} is sent for such a file; ask the operator of the source for signed download addresses"
        )
    }
}

/// Whether a body starts with `<`, like HTML. No archive, checksum file, signature or JSON document
/// does.
pub(crate) fn starts_like_web_page(body: &[u8]) -> bool {
    const MAX_PREFIX_BYTES: usize = 4096;

    let prefix = body.get(..MAX_PREFIX_BYTES).unwrap_or(body);
    text::decode(prefix).trim_ascii_start().starts_with('<')
}

/// The members of a JSON error that have its text, at any depth.
const TEXT_MEMBERS: [&str; 5] = ["errors", "error", "detail", "message", "title"];

/// A shorter value in a query is no signature.
const MIN_SIGNATURE_LEN: usize = 8;

/// The secrets that a request for `url` has sent to the server or to the proxy of `response`.
pub(super) fn sent_secrets(response: &Response, url: &Url, bearer: Option<&Secret>) -> Vec<Secret> {
    let proxy_login = response.details.proxy.iter().flat_map(ProxyUrl::secrets);
    let in_url = sent_path_tokens(url).into_iter().chain(url_secrets(url));
    proxy_login.chain(in_url).chain(bearer.cloned()).collect()
}

/// The reason in a plain text or in JSON, as one short line without the `secrets` of the request for
/// `url`. `None` if it only repeats the status.
///
/// The body is untrusted, and may repeat a secret of the request in any form (promise 5).
pub(crate) fn refusal_reason(response: &Response, url: &Url, secrets: &[Secret]) -> Option<String> {
    // Any value in the query of a signed URL may be its signature.
    let query = [url, &response.final_url].into_iter().flat_map(Url::query_pairs);
    let signatures = query.filter(|(_, value)| value.len() >= MIN_SIGNATURE_LEN);
    let signatures = signatures.map(|(_, value)| Secret::new(value));
    let secrets: Vec<_> = secrets.iter().cloned().chain(signatures).collect();

    let mask = |body, secret: &Secret| secret.redact_bytes(body);
    let body = secrets.iter().fold(response.body.clone(), mask);
    let body = text::decode(&body);

    let media_type = response.content_type.as_deref()?.to_ascii_lowercase();
    let reason = if media_type.starts_with("text/plain") {
        body.into_owned()
    } else if media_type.contains("json") {
        find_text(&serde_json::from_str(&body).ok()?)?.to_owned()
    } else {
        return None;
    };

    // An escape or a line break may have hidden a secret from the mask above.
    let words: Vec<_> = reason.split(|c: char| c.is_whitespace() || c.is_control()).collect();
    let joined = words.concat();
    if joined.is_empty() || secrets.iter().any(|secret| !secret.find_ranges(&joined).is_empty()) {
        return None;
    }

    let words: Vec<_> = words.into_iter().filter(|word| !word.is_empty()).collect();
    let reason = sanitize_server_text(&words.join(" ").replace('`', "'"));
    (!repeats_status(&reason, response.status)).then_some(reason)
}

/// Whether `text` is no more than `404`, `Not Found` or both.
fn repeats_status(text: &str, status: u16) -> bool {
    let name = StatusCode::from_u16(status).ok().and_then(|status| status.canonical_reason());
    let rest = text.trim_start_matches(&status.to_string()).trim();
    rest.is_empty() || name.is_some_and(|name| rest.eq_ignore_ascii_case(name))
}

fn find_text(error: &Value) -> Option<&str> {
    match error {
        Value::String(text) => Some(text),
        Value::Array(errors) => errors.iter().find_map(find_text),
        Value::Object(members) => {
            TEXT_MEMBERS.iter().find_map(|name| find_text(members.get(*name)?))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hint_follows_the_evidence() {
        let status = |status| ResponseDetails {
            status,
            host: "h".to_owned(),
            netrc: Some(".netrc".to_owned()),
            ..ResponseDetails::default()
        };
        let page = |code| ResponseDetails { is_html: true, ..status(code) };
        let asks =
            |header: &str| ResponseDetails { challenges: Challenges::parse([header]), ..page(403) };
        let via_proxy = |details| ResponseDetails {
            proxy: ProxyUrl::parse("HTTPS_PROXY", "p:3128"),
            ..details
        };
        let api = || RequestedResource::Api("about the token".into());

        for (details, resource, expected) in [
            (status(401), RequestedResource::Package, "`machine h login"),
            (asks("Bearer, Basic"), RequestedResource::Package, "`machine h login"),
            (
                ResponseDetails {
                    sent: SentAuthentication::Login("the address".to_owned()),
                    ..status(401)
                },
                RequestedResource::Package,
                "refuses the user name",
            ),
            (asks("Bearer"), RequestedResource::Package, "no token is sent"),
            (status(401), RequestedResource::Document, "no token is sent"),
            (asks("NTLM"), api(), "a kind of login"),
            (asks("Negotiate, Bearer"), api(), "about the token"),
            (
                ResponseDetails { sent: SentAuthentication::Token, ..asks("Bearer") },
                RequestedResource::Package,
                "refuses the token",
            ),
            (
                ResponseDetails { netrc: None, ..asks("Basic") },
                RequestedResource::Package,
                "no password is sent",
            ),
            (status(403), RequestedResource::Package, "may have expired"),
            (page(403), RequestedResource::Package, "a proxy or a firewall"),
            (via_proxy(page(403)), RequestedResource::Document, "the proxy `p:3128` may block"),
            (via_proxy(page(403)), api(), "the proxy `p:3128` may block"),
            (via_proxy(page(401)), api(), "about the token"),
            (page(403), api(), "about the token"),
            (ResponseDetails { is_redirected: true, ..status(401) }, api(), "gets no token"),
            (via_proxy(status(502)), api(), "or the proxy `p:3128`"),
            (status(407), api(), "`HTTPS_PROXY`"),
        ] {
            let hint = details.hints(resource)[0].plain_text().unwrap();
            assert!(hint.contains(expected), "{details:?}: {hint}");
        }
    }

    #[test]
    fn only_status_403_may_mean_a_blocked_package() {
        for status in [401, 403, 404] {
            for resource in [RequestedResource::Package, RequestedResource::Api("token".into())] {
                let hints =
                    ResponseDetails { status, ..ResponseDetails::default() }.hints(resource);
                assert_eq!(format!("{hints:?}").contains("block this package"), status == 403);
            }
        }
    }
}
