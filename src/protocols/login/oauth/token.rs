//! The request to a token endpoint, and its response.

use serde::Deserialize;
use url::{Url, form_urlencoded};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use provender_foundation::json::{self, JsonError};
use provender_foundation::secret::{RedactedUrl, Secret, sanitize_server_text};

use crate::credentials::{NewLogin, RefreshGrant};
use crate::http::{Client, PostRequest, Response};
use crate::login::oauth::OAuthErrorResponse;
use crate::login::oauth::authorization::PkceVerifier;

/// The size limit for a token response, the same as in Terraform and OpenTofu.
const MAX_RESPONSE_SIZE: u64 = 1 << 20;

/// Posts `fields` to `endpoint`. An OAuth error is an authentication error; any other invalid
/// response is a remote error.
///
/// It follows no redirect, and limits the size of the response (facts/login 2.6, 2.7).
pub(crate) async fn request_token(
    http: &Client,
    endpoint: &Url,
    fields: &[(&str, &str)],
) -> Result<TokenResponse, Diagnostic> {
    let response = post(http, endpoint, fields).await?;
    parse_response(&response).map_err(|cause| no_token(endpoint, &cause))
}

/// Exchanges a refresh token (RFC 6749, 6). Returns `None` if the endpoint has ended the login.
///
/// An error quotes nothing of the response, which may repeat the refresh token (promise 5).
pub(crate) async fn renew_login(
    http: &Client,
    grant: &RefreshGrant,
) -> Result<Option<NewLogin>, Diagnostic> {
    let endpoint = Url::parse(&grant.endpoint).map_err(|error| {
        ErrorKind::Local.error("the stored token endpoint is not a URL").caused_by(&error)
    })?;
    let mut fields = client_id_field(&grant.client_id);
    fields.extend([("grant_type", "refresh_token"), ("refresh_token", &grant.refresh_token)]);
    // The scope is optional here, but Entra requires it.
    fields.extend(grant.scope.as_deref().map(|scope| ("scope", scope)));

    let response = post(http, &endpoint, &fields).await?;
    match parse_response(&response) {
        Ok(renewed) => Ok(Some(renewed.into_renewed_login(grant))),
        Err(
            TokenResponseError::Rejected(refusal)
            | TokenResponseError::Redirected { oauth_error: Some(refusal) },
        ) if ends_login(response.status, refusal.error()) => Ok(None),
        Err(_) => Err(ErrorKind::Remote.error(format!(
            "`{}` responded with status {}, and no usable token",
            RedactedUrl::new(&endpoint),
            response.status
        ))),
    }
}

/// Whether an OAuth `error` refuses a refresh token for good. RFC 6749 has `invalid_grant` for that,
/// but Dex says `invalid_request`. It also sends that code with status 500, which is transient.
fn ends_login(status: u16, error: &str) -> bool {
    let is_transient = matches!(error, "temporarily_unavailable" | "server_error" | "slow_down");
    error == "invalid_grant" || (matches!(status, 400 | 401) && !is_transient)
}

async fn post(
    http: &Client,
    endpoint: &Url,
    fields: &[(&str, &str)],
) -> Result<Response, Diagnostic> {
    let request = PostRequest {
        url: endpoint.clone(),
        fields,
        client_login: None,
        max_size: MAX_RESPONSE_SIZE,
    };
    http.post_form(&request).await.context("cannot reach the token endpoint")
}

fn parse_response(response: &Response) -> Result<TokenResponse, TokenResponseError> {
    let content_type = response.content_type.as_deref();
    TokenResponse::parse(response.status, content_type, response.header("location"), &response.body)
}

fn no_token(endpoint: &Url, cause: &TokenResponseError) -> Diagnostic {
    let error_kind = match cause {
        TokenResponseError::Rejected(_)
        | TokenResponseError::Redirected { oauth_error: Some(_) } => ErrorKind::Authentication,
        TokenResponseError::Redirected { oauth_error: None }
        | TokenResponseError::Status { .. }
        | TokenResponseError::Malformed { .. }
        | TokenResponseError::MissingToken
        | TokenResponseError::UnusableToken
        | TokenResponseError::InvalidExpiry => ErrorKind::Remote,
    };

    error_kind
        .error(format!("no token from `{}`", RedactedUrl::new(endpoint)))
        .caused_by(cause)
        .hint("try again; if it keeps failing, contact the operator of the host")
}

/// The fields to exchange a code. An empty client id is left out.
pub fn authorization_code_form<'a>(
    client_id: &'a str,
    code: &'a str,
    verifier: &'a PkceVerifier,
    redirect_uri: &'a str,
) -> Vec<(&'a str, &'a str)> {
    let mut fields = client_id_field(client_id);
    fields.extend([
        ("code", code),
        ("code_verifier", verifier.expose()),
        ("grant_type", "authorization_code"),
        ("redirect_uri", redirect_uri),
    ]);
    fields
}

/// The fields of the resource owner password grant. `scope` contains the scopes separated by
/// spaces.
pub fn password_form<'a>(
    client_id: &'a str,
    username: &'a str,
    password: &'a str,
    scope: &'a str,
) -> Vec<(&'a str, &'a str)> {
    let mut fields = client_id_field(client_id);
    fields.extend([("grant_type", "password"), ("password", password)]);
    if !scope.is_empty() {
        fields.push(("scope", scope));
    }
    fields.push(("username", username));
    fields
}

fn client_id_field(client_id: &str) -> Vec<(&str, &str)> {
    if client_id.is_empty() {
        return Vec::new();
    }
    vec![("client_id", client_id)]
}

/// The response of a token endpoint (facts/login 2.6, 2.7).
///
/// The endpoint may be hostile.
///
/// | attack | defence |
/// |---|---|
/// | a redirect, to have the code and verifier sent to another server | redirects are not followed; an error in their query is reported |
/// | a web page instead of a token, or an endless body | the body must be one JSON object or a form, and the caller limits its size |
/// | a token that breaks every later request or adds a header | tokens with control characters are refused |
/// | text that forges lines in the terminal | `sanitize_server_text` |
///
/// The body itself is never shown, because it may contain a token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenResponse {
    /// The token for the host. It is not empty and valid in a header.
    pub access_token: Secret,
    /// The lifetime of the token in seconds, if the server specifies it.
    expires_in: Option<u64>,
    refresh_token: Option<Secret>,
    /// The granted scopes, separated by spaces.
    scope: Option<String>,
}

/// Why a token endpoint returned no usable token. No variant contains the response body.
#[derive(Debug, thiserror::Error)]
pub enum TokenResponseError {
    #[error("the server refused the request: {0}")]
    Rejected(OAuthErrorResponse),
    /// The endpoint sent a redirect. Following it could send the authorization code to another
    /// server.
    #[error("the token endpoint sent a redirect instead of a token{}", oauth_error_suffix(oauth_error.as_ref()))]
    Redirected {
        /// The error in the query of the redirect's target.
        oauth_error: Option<OAuthErrorResponse>,
    },
    /// The response has an error status, but no OAuth error code.
    #[error("the token endpoint responded with status {status}")]
    Status { status: u16 },
    #[error("the token endpoint did not send a token response{}", content_type_suffix(content_type.as_deref()))]
    Malformed {
        /// The declared content type.
        content_type: Option<String>,
        /// The parser's error, which does not quote the body.
        source: JsonError,
    },
    #[error("the token endpoint sent no `access_token`")]
    MissingToken,
    /// The token cannot be sent in a header.
    #[error("the token endpoint sent an `access_token` with control characters")]
    UnusableToken,
    #[error("the token endpoint sent an `expires_in` that is not a number")]
    InvalidExpiry,
}

fn oauth_error_suffix(oauth_error: Option<&OAuthErrorResponse>) -> String {
    oauth_error.map_or_else(String::new, |oauth_error| format!(", with the error {oauth_error}"))
}

fn content_type_suffix(content_type: Option<&str>) -> String {
    content_type.map_or_else(String::new, |text| {
        format!(" (content type `{}`)", sanitize_server_text(text))
    })
}

impl TokenResponse {
    /// Parses a JSON or form-encoded response. `location` is its `Location` header.
    ///
    /// Fails if the status is not 2xx, or the body is malformed, reports an OAuth error, or has no
    /// usable token or an invalid expiry.
    pub fn parse(
        status: u16,
        content_type: Option<&str>,
        location: Option<&str>,
        body: &[u8],
    ) -> Result<Self, TokenResponseError> {
        if (300..400).contains(&status) {
            let oauth_error = location.and_then(parse_redirect_error);
            return Err(TokenResponseError::Redirected { oauth_error });
        }

        let fields = parse_fields(content_type, body);
        if !(200..300).contains(&status) {
            let oauth_error = fields.ok().and_then(|fields| fields.oauth_error());
            return Err(match oauth_error {
                Some(oauth_error) => TokenResponseError::Rejected(oauth_error),
                None => TokenResponseError::Status { status },
            });
        }

        fields?.token_response()
    }

    /// The login that `endpoint` has given to the client with this response.
    pub(crate) fn into_login(self, endpoint: &Url, client_id: &str) -> NewLogin {
        let grant = self.refresh_token.map(|token| RefreshGrant {
            endpoint: endpoint.to_string(),
            client_id: client_id.to_owned(),
            refresh_token: token.expose().to_owned(),
            scope: self.scope,
        });
        NewLogin { token: self.access_token, expires_in: self.expires_in, grant }
    }

    /// The login after this response has renewed the grant `old`. Without a new refresh token, the old
    /// one stays valid. A new one has the scope of the old one (RFC 6749, 6).
    fn into_renewed_login(self, old: &RefreshGrant) -> NewLogin {
        let mut grant = old.clone();
        if let Some(token) = self.refresh_token {
            token.expose().clone_into(&mut grant.refresh_token);
        }
        grant.scope = grant.scope.or(self.scope);

        NewLogin { token: self.access_token, expires_in: self.expires_in, grant: Some(grant) }
    }
}

/// The OAuth error in the query of a redirect's target. The OTF server reports errors with such a
/// redirect to the callback (facts/login 2.6).
fn parse_redirect_error(location: &str) -> Option<OAuthErrorResponse> {
    let base = Url::parse("http://localhost/").ok()?;
    let target = base.join(location).ok()?;
    TokenFields::from_form(target.query().unwrap_or_default().as_bytes()).oauth_error()
}

fn parse_fields(
    content_type: Option<&str>,
    body: &[u8],
) -> Result<TokenFields, TokenResponseError> {
    let media_type = content_type.and_then(|value| value.split(';').next());
    let media_type = media_type.unwrap_or_default().trim().to_ascii_lowercase();

    match media_type.as_str() {
        "application/x-www-form-urlencoded" | "text/plain" => Ok(TokenFields::from_form(body)),
        _ => json::from_slice(body).map_err(|source| TokenResponseError::Malformed {
            content_type: content_type.map(str::to_owned),
            source,
        }),
    }
}

/// The fields of a successful or failed response (RFC 6749, 5.1 and 5.2).
#[derive(Default, Deserialize)]
#[serde(default)]
struct TokenFields {
    #[serde(deserialize_with = "json::invalid_as_none")]
    access_token: Option<String>,
    expires_in: Option<Seconds>,
    #[serde(deserialize_with = "json::invalid_as_none")]
    refresh_token: Option<String>,
    #[serde(deserialize_with = "json::invalid_as_none")]
    scope: Option<String>,
    #[serde(deserialize_with = "json::invalid_as_none")]
    error: Option<String>,
    #[serde(deserialize_with = "json::invalid_as_none")]
    error_description: Option<String>,
}

#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a number of seconds")]
enum Seconds {
    Number(serde_json::Number),
    Text(String),
}

impl TokenFields {
    /// Parses a form-encoded body. If a field is repeated, its first value counts.
    fn from_form(body: &[u8]) -> Self {
        let field = |name: &str| {
            let pair = form_urlencoded::parse(body).find(|(key, _)| key == name);
            pair.map(|(_, text)| text.into_owned())
        };

        Self {
            access_token: field("access_token"),
            expires_in: field("expires_in").map(Seconds::Text),
            refresh_token: field("refresh_token"),
            scope: field("scope"),
            error: field("error"),
            error_description: field("error_description"),
        }
    }

    fn oauth_error(&self) -> Option<OAuthErrorResponse> {
        let error = self.error.as_deref().filter(|text| !text.is_empty())?;
        let description = self.error_description.as_deref().filter(|text| !text.is_empty());
        Some(OAuthErrorResponse::new(error, description))
    }

    /// Validates the token and its lifetime. An OAuth error fails the response even if it also has
    /// a token.
    fn token_response(&self) -> Result<TokenResponse, TokenResponseError> {
        if let Some(oauth_error) = self.oauth_error() {
            return Err(TokenResponseError::Rejected(oauth_error));
        }

        let token = self.access_token.as_deref().map(str::trim).filter(|token| !token.is_empty());
        let token = token.ok_or(TokenResponseError::MissingToken)?;
        if token.contains(char::is_control) {
            return Err(TokenResponseError::UnusableToken);
        }

        let refresh_token = self.refresh_token.as_deref().filter(|token| !token.is_empty());
        Ok(TokenResponse {
            access_token: Secret::new(token),
            expires_in: self.expires_in()?,
            refresh_token: refresh_token.map(Secret::new),
            scope: self.scope.clone().filter(|scope| !scope.is_empty()),
        })
    }

    /// The lifetime of the token in whole seconds; `None` if it is missing, zero or negative.
    fn expires_in(&self) -> Result<Option<u64>, TokenResponseError> {
        let text = match &self.expires_in {
            None => return Ok(None),
            Some(Seconds::Number(number)) => number.to_string(),
            Some(Seconds::Text(text)) => text.trim().to_owned(),
        };

        let seconds: f64 = text.parse().map_err(|_| TokenResponseError::InvalidExpiry)?;
        if !seconds.is_finite() {
            return Err(TokenResponseError::InvalidExpiry);
        }

        let integer = format!("{:.0}", seconds.trunc()).parse();
        Ok(integer.ok().filter(|&seconds: &u64| seconds > 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn json(body: &str) -> Result<TokenResponse, TokenResponseError> {
        TokenResponse::parse(200, Some("application/json"), None, body.as_bytes())
    }

    #[test]
    fn expiry_is_a_number_of_seconds() {
        for (expires_in, seconds) in [
            ("3600", Some(3600)),
            ("\"3600\"", Some(3600)),
            ("59.9", Some(59)),
            ("0", None),
            ("-5", None),
            ("1e99", None),
            ("null", None),
        ] {
            let body = format!(r#"{{"access_token":"a","expires_in":{expires_in}}}"#);
            let response = json(&body).unwrap();
            assert_eq!(response.expires_in, seconds, "{expires_in}");
        }
    }

    #[test]
    fn rejects_control_characters_in_tokens_and_html_responses() {
        assert!(matches!(
            json(r#"{"access_token":"a\nb"}"#),
            Err(TokenResponseError::UnusableToken)
        ));

        let page = TokenResponse::parse(200, Some("text/html"), None, b"<html>hunter2");
        let text = page.unwrap_err().to_string();
        assert!(text.contains("text/html") && !text.contains("hunter2"), "{text}");
        assert!(matches!(json("[]"), Err(TokenResponseError::Malformed { .. })));
    }

    #[test]
    fn redirect_is_not_followed_but_its_error_is_reported() {
        let location = "http://localhost:1/login?error=invalid_grant&error_description=used";
        let error = TokenResponse::parse(302, None, Some(location), b"").unwrap_err();
        let text = error.to_string();
        assert!(text.contains("`invalid_grant` (server message: used)"), "{text}");

        let error = TokenResponse::parse(307, None, Some("https://evil.example/"), b"");
        assert!(matches!(error, Err(TokenResponseError::Redirected { oauth_error: None })));
    }

    #[test]
    fn only_a_lasting_refusal_ends_a_login() {
        for (status, error, ends) in [
            (400, "invalid_grant", true),
            (200, "invalid_grant", true),
            (400, "invalid_request", true),
            (401, "invalid_client", true),
            (500, "invalid_request", false),
            (403, "access_denied", false),
            (400, "temporarily_unavailable", false),
            (400, "server_error", false),
            (401, "slow_down", false),
        ] {
            assert_eq!(ends_login(status, error), ends, "{status} {error}");
        }
    }
}
