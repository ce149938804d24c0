//! The authorization request: the URL for the browser (facts/login 2.3).

use url::Url;
use url::form_urlencoded::Serializer;

/// The path of the callback. Identity providers have registered exactly this path.
pub(crate) const CALLBACK_PATH: &str = "/login";

/// The redirect URI for a port. Servers compare it as text, so it must not be written differently.
pub fn redirect_uri(port: u16) -> String {
    format!("http://localhost:{port}{CALLBACK_PATH}")
}

/// The parameters of the authorization request.
#[derive(Debug, Clone, Copy)]
pub struct AuthorizationRequest<'a> {
    /// The authorization endpoint. Its query is kept.
    pub authz: &'a Url,
    /// The `client` of the host's `login.v1` service (RFC 6749, section 2.2).
    pub client_id: &'a str,
    /// The OAuth scopes to request. If empty, no `scope` is sent.
    pub scopes: &'a [String],
    /// The port of the callback.
    pub port: u16,
    /// The state that the callback must return.
    pub state: &'a str,
    /// The PKCE challenge.
    pub challenge: &'a str,
}

impl AuthorizationRequest<'_> {
    /// The URL, with the parameters in the same order as in the tools.
    pub fn url(&self) -> Url {
        let mut parameters = Serializer::new(String::new());
        parameters
            .append_pair("client_id", self.client_id)
            .append_pair("code_challenge", self.challenge)
            .append_pair("code_challenge_method", "S256")
            .append_pair("redirect_uri", &redirect_uri(self.port))
            .append_pair("response_type", "code");
        if !self.scopes.is_empty() {
            parameters.append_pair("scope", &self.scopes.join(" "));
        }
        parameters.append_pair("state", self.state);
        let request_query = parameters.finish();

        let mut url = self.authz.clone();
        let query = match url.query() {
            Some(endpoint_query) if !endpoint_query.is_empty() => {
                format!("{endpoint_query}&{request_query}")
            }
            Some(_) | None => request_query,
        };
        url.set_query(Some(&query));
        url
    }
}
