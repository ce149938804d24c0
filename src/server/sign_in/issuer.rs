//! [`Issuer`]: the client for an OIDC provider.

use std::sync::OnceLock;

use jsonwebtoken::dangerous::insecure_decode_claims;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt as _, with_causes};
use provender_foundation::secret::{RedactedUrl, Secret, sanitize_server_text};
use provender_protocols::http::{
    Client, DocumentRequest, PostRequest, Response, is_https_or_loopback,
};
use provender_protocols::login::PkceVerifier;
use provender_protocols::login::oauth::OAuthErrorResponse;

use crate::settings::BaseUrl;
use crate::sign_in::claims::{Account, Claims};
use crate::sign_in::{SignInError, SignInOptions};

const MAX_RESPONSE_SIZE: u64 = 1 << 20;
/// The scopes with the user's name.
const NAME_SCOPES: [&str; 2] = ["email", "profile"];

pub(crate) struct Issuer {
    pub(super) options: SignInOptions,
    http: Client,
    metadata: OnceLock<Metadata>,
}

/// The document at `.well-known/openid-configuration` (OIDC Discovery 3).
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: Endpoint,
    token_endpoint: Endpoint,
    userinfo_endpoint: Option<Endpoint>,
    scopes_supported: Option<Vec<String>>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

/// A URL of the issuer that uses https or loopback, so that no secret crosses the network
/// unencrypted (promise 5).
struct Endpoint(Url);

/// A successful or failed response of the token endpoint (OIDC Core 3.1.3.3 and 3.1.3.4).
#[derive(Default, Deserialize)]
struct Tokens {
    id_token: Option<String>,
    access_token: Option<String>,
    error: Option<String>,
    error_description: Option<String>,
}

/// An authorization code of the issuer, with the PKCE verifier and redirect URL that redeem it.
pub(super) struct Grant<'a> {
    pub(super) code: &'a str,
    pub(super) verifier: &'a PkceVerifier,
    /// The `redirect_uri` of the authorization request.
    pub(super) callback: &'a str,
}

impl Issuer {
    pub(crate) fn new(options: SignInOptions, http: Client) -> Self {
        Self { options, http, metadata: OnceLock::new() }
    }

    /// Warns if the issuer is unusable. The tokens of earlier logins still work then.
    pub(crate) async fn check(&self) {
        if let Err(error) = self.metadata().await {
            let cause = with_causes(&error);
            tracing::warn!("nobody can sign in until `--oidc-issuer` works: {cause}");
        }
    }

    /// The issuer's login page. The challenge is also the nonce, which binds the code to its
    /// verifier even if the issuer ignores PKCE.
    pub(super) async fn authorization_url(
        &self,
        callback: &str,
        challenge: &str,
        state: &Secret,
    ) -> Result<Url, Diagnostic> {
        let metadata = self.metadata().await?;
        let scope = self.scopes(metadata).join(" ");

        let mut url = metadata.authorization_endpoint.0.clone();
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", self.options.client_id.as_str()),
            ("redirect_uri", callback),
            ("scope", scope.as_str()),
            ("code_challenge", challenge),
            ("code_challenge_method", "S256"),
            ("nonce", challenge),
            ("state", state.expose()),
        ]);

        Ok(url)
    }

    /// Redeems an authorization code. The issuer rejects a code that was used before.
    pub(super) async fn redeem(
        &self,
        grant: &Grant<'_>,
        client_secret: &Secret,
    ) -> Result<Account, SignInError> {
        let metadata = self.metadata().await?;
        let tokens = self.request_tokens(metadata, grant, client_secret).await?;
        if let Some(error) = &tokens.error {
            let error = OAuthErrorResponse::new(error, tokens.error_description.as_deref());
            return Err(SignInError::from_issuer(&error));
        }

        // TLS has authenticated the issuer, which replaces the signature (OIDC Core 3.1.3.7).
        let id_token: Claims = insecure_decode_claims(tokens.id_token.unwrap_or_default())
            .map_err(|_| ErrorKind::Remote.error("the issuer sent no readable ID token"))?;
        let now = jsonwebtoken::get_current_timestamp();
        id_token
            .validate(&metadata.issuer, &self.options.client_id, &grant.verifier.challenge(), now)
            .map_err(|claim| SignInError(format!("the issuer's ID token has a wrong `{claim}`")))?;

        let mut account = Account { id_token, userinfo: None };
        if let Some(endpoint) = &metadata.userinfo_endpoint
            && let Some(token) = tokens.access_token
        {
            self.add_userinfo(&mut account, endpoint, &Secret::new(token)).await?;
        }

        Ok(account)
    }

    async fn request_tokens(
        &self,
        metadata: &Metadata,
        grant: &Grant<'_>,
        client_secret: &Secret,
    ) -> Result<Tokens, Diagnostic> {
        let client_id = self.options.client_id.as_str();
        let mut fields = vec![
            ("grant_type", "authorization_code"),
            ("code", grant.code),
            ("code_verifier", grant.verifier.expose()),
            ("redirect_uri", grant.callback),
        ];

        let client_login = metadata.supports_basic_auth().then_some((client_id, client_secret));
        if client_login.is_none() {
            fields.extend([("client_id", client_id), ("client_secret", client_secret.expose())]);
        }

        let url = metadata.token_endpoint.0.clone();
        let request =
            PostRequest { url, fields: &fields, client_login, max_size: MAX_RESPONSE_SIZE };
        let response = self.http.post_form(&request).await.context("cannot reach the issuer")?;

        // Mask the client secret, because the user sees an error's description, which may repeat
        // the request.
        let body = client_secret.redact_bytes(response.body.clone());
        let tokens: Tokens = serde_json::from_slice(&body).unwrap_or_default();
        if tokens.error.is_none() {
            require_success(&response)?;
        }

        Ok(tokens)
    }

    /// Adds the claims of the `userinfo` endpoint, the only place where some issuers send names and
    /// groups. A failed request is an error only if the ID token lacks a required claim.
    async fn add_userinfo(
        &self,
        account: &mut Account,
        endpoint: &Endpoint,
        token: &Secret,
    ) -> Result<(), Diagnostic> {
        let is_allowed = account.check(&self.options.claims).is_ok();
        if is_allowed && account.id_token.text("email").is_some() {
            return Ok(());
        }

        match self.get::<Claims>(endpoint.0.clone(), Some(token)).await {
            Ok(claims) if claims.text("sub") == account.id_token.text("sub") => {
                account.userinfo = Some(claims);
            }
            Ok(_) => return Err(ErrorKind::Remote.error("`userinfo` describes another user")),
            Err(error) if is_allowed => tracing::debug!("{}", with_causes(&error)),
            Err(error) => return Err(error),
        }

        Ok(())
    }

    /// The scopes to request. Issuers reject unknown scopes, so by default only advertised ones
    /// are used.
    fn scopes<'a>(&'a self, metadata: &'a Metadata) -> Vec<&'a str> {
        let is_useful = |scope: &&str| {
            NAME_SCOPES.contains(scope)
                || self.options.claims.iter().any(|claim| claim.name == *scope)
        };

        let mut scopes = vec!["openid"];
        if !self.options.scopes.is_empty() {
            let given = self.options.scopes.iter().map(String::as_str);
            scopes.extend(given.filter(|scope| *scope != "openid"));
        } else if let Some(supported) = &metadata.scopes_supported {
            scopes.extend(supported.iter().map(String::as_str).filter(is_useful));
        } else {
            scopes.extend(NAME_SCOPES);
        }

        scopes
    }

    /// The issuer's discovery document, which is cached after the first successful request.
    async fn metadata(&self) -> Result<&Metadata, Diagnostic> {
        if let Some(metadata) = self.metadata.get() {
            return Ok(metadata);
        }

        let expected = self.options.issuer.as_url();
        let url = expected.join(".well-known/openid-configuration").expect("it is a relative URL");
        let metadata: Metadata = self.get(url, None).await?;

        if !metadata.issuer.parse::<BaseUrl>().is_ok_and(|url| url == self.options.issuer) {
            let actual = sanitize_server_text(&metadata.issuer);
            return Err(ErrorKind::Remote.error(format!("`{expected}` calls itself `{actual}`")));
        }

        Ok(self.metadata.get_or_init(|| metadata))
    }

    async fn get<T: DeserializeOwned>(
        &self,
        url: Url,
        bearer: Option<&Secret>,
    ) -> Result<T, Diagnostic> {
        let accept = Some("application/json");
        let request =
            DocumentRequest { accept, bearer, ..DocumentRequest::new(url, MAX_RESPONSE_SIZE) };
        let response = self.http.get(&request).await.context("cannot reach the issuer")?;
        require_success(&response)?;

        let url = RedactedUrl::new(&response.final_url);
        if !is_https_or_loopback(&response.final_url) {
            return Err(ErrorKind::Remote.error(format!("`{url}` does not use https")));
        }

        serde_json::from_slice(&response.body).map_err(|cause| {
            ErrorKind::Remote.error(format!("invalid response from `{url}`")).caused_by(&cause)
        })
    }
}

impl Metadata {
    fn supports_basic_auth(&self) -> bool {
        let methods = self.token_endpoint_auth_methods_supported.as_ref();
        methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"))
    }
}

impl<'de> Deserialize<'de> for Endpoint {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Url::parse(&String::deserialize(deserializer)?) {
            Ok(url) if is_https_or_loopback(&url) => Ok(Self(url)),
            _ => Err(serde::de::Error::custom("an endpoint is not an https URL")),
        }
    }
}

fn require_success(response: &Response) -> Result<(), Diagnostic> {
    if response.is_success() {
        return Ok(());
    }

    let url = RedactedUrl::new(&response.final_url);
    Err(ErrorKind::Remote.error(format!("`{url}` responded with status {}", response.status)))
}
