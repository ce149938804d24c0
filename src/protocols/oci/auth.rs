//! Authenticates to an OCI registry, with a password or with a token from its token server.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::FutureExt as _;
use parking_lot::Mutex as SyncMutex;
use serde::Deserialize;
use tokio::sync::Mutex;
use url::Url;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::json;
use provender_foundation::secret::{RedactedUrl, Secret};

use crate::http::{
    Challenge, DocumentRequest, Method, PostRequest, Response, ResponseDetails, Scheme,
    SentAuthentication, allow_host_hint, set_userinfo,
};
use crate::oci::client::{OciClient, registry_host, repository_url};
use crate::oci::credentials::{OciCredential, OciLogin};
use crate::oci::error::OciError;

const MAX_TOKEN_RESPONSE_SIZE: u64 = 1 << 20;
const CLIENT_ID: &str = "provender";

/// What a request does. A token server may grant a separate scope for each, so a token for one must
/// not displace that for another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    Pull,
    ListTags,
    Push,
    Delete,
}

impl Operation {
    pub(super) fn from_method(method: &Method) -> Self {
        match *method {
            Method::GET | Method::HEAD => Self::Pull,
            Method::DELETE => Self::Delete,
            _ => Self::Push,
        }
    }
}

/// The content of an `Authorization` header.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Authorization {
    Password { username: String, password: Secret },
    Token(Secret),
}

/// An authorization, and the login that it comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Grant {
    authorization: Authorization,
    /// The position of that login among the user's logins, from 1; 0 for an anonymous token.
    login_number: usize,
}

/// The latest grant for one repository and operation. It is locked during authentication.
type GrantSlot = Arc<Mutex<Option<Grant>>>;

/// The grants of a client.
#[derive(Debug, Default)]
pub(super) struct AuthCache(SyncMutex<BTreeMap<(OciRepository, Operation), GrantSlot>>);

impl AuthCache {
    fn slot(&self, repository: &OciRepository, operation: Operation) -> GrantSlot {
        Arc::clone(self.0.lock().entry((repository.clone(), operation)).or_default())
    }

    /// The grant for `operation`, or else another one of the repository, which often covers it.
    async fn find(&self, repository: &OciRepository, operation: Operation) -> Option<Grant> {
        for operation in [operation, Operation::Push, Operation::Pull, Operation::ListTags] {
            if let Some(grant) = self.slot(repository, operation).lock().await.clone() {
                return Some(grant);
            }
        }
        None
    }
}

/// The authentication state of one request. Each 401 leads to a new token, or to the next login.
pub(super) struct AuthAttempts<'a> {
    client: &'a OciClient,
    repository: &'a OciRepository,
    operation: Operation,
    current: Option<Grant>,
    /// How many logins this request has tried itself.
    attempts: usize,
    /// Whether a read asks for permission to push; see [`OciClient::with_writing`].
    asks_to_push: bool,
}

impl<'a> AuthAttempts<'a> {
    /// Starts with the grant of an earlier request, if there is one.
    pub(super) async fn new(
        client: &'a OciClient,
        repository: &'a OciRepository,
        operation: Operation,
    ) -> Self {
        let current = client.auth_cache.find(repository, operation).await;
        Self { client, repository, operation, current, attempts: 0, asks_to_push: false }
    }

    /// The URL and the bearer token for the next attempt.
    pub(super) fn apply(&self, url: Url) -> (Url, Option<&Secret>) {
        apply_auth(url, self.current.as_ref().map(|grant| &grant.authorization))
    }

    /// Prepares the next attempt, after the registry has responded with the 401 `refusal`.
    ///
    /// Fails if all logins have been tried, or the token server fails.
    pub(super) async fn renew(&mut self, refusal: &ResponseDetails) -> Result<(), OciError> {
        // Concurrent requests wait for the lock and reuse the result. That counts as no attempt,
        // because another request's token may expire before this one uses it.
        let slot = self.client.auth_cache.slot(self.repository, self.operation);
        let mut cached = slot.lock().await;
        if cached.is_some() && *cached != self.current && self.attempts == 0 {
            self.current.clone_from(&cached);
            return Ok(());
        }

        loop {
            let logins = self.next_logins(refusal).await?;
            let authorization = self.authenticate(refusal, logins.last()).await?;

            let refused = self.current.as_ref().map(|grant| &grant.authorization);
            if let Some(authorization) = authorization.filter(|new| Some(new) != refused) {
                self.current = Some(Grant { authorization, login_number: logins.len() });
                cached.clone_from(&self.current);
                return Ok(());
            }
        }
    }

    /// Counts an attempt. Returns the logins that were tried before, and last the one to try now.
    async fn next_logins(&mut self, refusal: &ResponseDetails) -> Result<Vec<OciLogin>, OciError> {
        self.attempts += 1;
        let mut logins = self.client.find_logins(self.repository, self.attempts).await?;

        // Without a login, there is one attempt to get an anonymous token.
        if self.attempts <= logins.len().max(1) {
            return Ok(logins);
        }

        let is_read = matches!(self.operation, Operation::Pull | Operation::ListTags);
        let may_create = self.client.is_writer && is_read && !logins.is_empty();
        if !may_create || self.asks_to_push {
            return Err(self.client.unauthorized_error(self.repository, refusal, &logins));
        }

        self.asks_to_push = true;
        self.attempts = 1;
        logins.truncate(1);
        Ok(logins)
    }

    /// Responds to the challenge in `refusal`. `None` if `login` gives no authorization.
    async fn authenticate(
        &self,
        refusal: &ResponseDetails,
        login: Option<&OciLogin>,
    ) -> Result<Option<Authorization>, OciError> {
        let credential = login.map(|login| login.credential.clone());

        Ok(match (token_challenge(refusal), credential) {
            (Some(_), Some(OciCredential::Token { access: Some(token), .. })) => {
                Some(Authorization::Token(token))
            }
            (Some(challenge), credential) => {
                let scope = self.scope(challenge);
                let token = self.client.fetch_token(self.repository, challenge, &scope, credential);
                token.await?.map(Authorization::Token)
            }
            (_, Some(OciCredential::Password { username, password })) => {
                Some(Authorization::Password { username, password })
            }
            (_, _) => None,
        })
    }

    fn scope(&self, challenge: &Challenge) -> String {
        let name = self.repository.name();
        if self.asks_to_push {
            return format!("repository:{name}:pull,push");
        }
        challenge
            .parameter("scope")
            .map_or_else(|| format!("repository:{name}:pull"), str::to_owned)
    }

    /// Records the source of the login in `response.details` for hints, and masks the login's
    /// secret in the body. An error response may repeat the secret that was sent to the token
    /// server.
    pub(super) async fn record_logins(&self, response: &mut Response) -> Result<(), OciError> {
        let Some(grant) = &self.current else { return Ok(()) };
        let logins = self.client.find_logins(self.repository, grant.login_number).await?;

        response.details.sent = SentAuthentication::Nothing;
        for OciLogin { credential, source } in logins {
            response.details.sent = SentAuthentication::Login(source);
            if let OciCredential::Password { password: secret, .. }
            | OciCredential::Token { refresh: Some(secret), .. } = credential
            {
                response.body = secret.redact_bytes(std::mem::take(&mut response.body));
            }
        }
        Ok(())
    }
}

impl OciClient {
    /// The user's first `count` logins for `repository`. Empty if the access rules deny them, since
    /// a third party could otherwise get a private package mirrored (promise 6).
    async fn find_logins(
        &self,
        repository: &OciRepository,
        count: usize,
    ) -> Result<Vec<OciLogin>, OciError> {
        if self.http.denies_credentials(&repository_url(repository, "")) {
            return Ok(Vec::new());
        }
        Ok(self.credentials.find(repository.registry(), repository.name(), count).boxed().await?)
    }

    /// The error for a registry that rejects all `logins`, or requires a missing one.
    fn unauthorized_error(
        &self,
        repository: &OciRepository,
        refusal: &ResponseDetails,
        logins: &[OciLogin],
    ) -> OciError {
        let registry = repository.registry();
        let error = |problem| ErrorKind::Authentication.error(format!("`{registry}` {problem}"));
        let log_in = self.credentials.login_hint(registry, repository.name());

        OciError::Unauthorized(if self.http.denies_credentials(&repository_url(repository, "")) {
            error("requires a login, which is sent only to registries that you specified")
                .hint(allow_host_hint(registry_host(repository)))
        } else if refusal.challenges.are_unsupported() {
            error("accepts neither passwords nor tokens").hint(refusal.unsupported_login_hint())
        } else if logins.is_empty() {
            error("requires a login").hint(log_in)
        } else {
            let sources: Vec<_> = logins.iter().map(|login| login.source.as_str()).collect();
            let sources = sources.join(" and ");
            error("does not accept the login")
                .hint(format!("the login from {sources} may have expired or lack access; {log_in}"))
        })
    }

    /// A token from the server that the registry names; `None` if the server refuses.
    async fn fetch_token(
        &self,
        repository: &OciRepository,
        challenge: &Challenge,
        scope: &str,
        credential: Option<OciCredential>,
    ) -> Result<Option<Secret>, OciError> {
        let realm = challenge.parameter("realm").unwrap_or_default();
        let Some(mut url) = Url::parse(realm).ok().filter(|url| url.scheme() == "https") else {
            let url = RedactedUrl::new(&repository_url(repository, ""));
            let message = format!("the token server of `{url}` does not have an https address");
            let hint = "logins are only sent over TLS; ask the operator of the registry to change its `realm`";
            return Err(ErrorKind::Authentication.error(message).hint(hint).into());
        };

        let http = self.http.on_behalf_of(repository_url(repository, ""));
        let service = challenge.parameter("service").unwrap_or_default();

        let response = if let Some(OciCredential::Token { refresh: Some(refresh), .. }) =
            &credential
        {
            let fields = [
                ("grant_type", "refresh_token"),
                ("service", service),
                ("client_id", CLIENT_ID),
                ("scope", scope),
                ("refresh_token", refresh.expose()),
            ];
            let response = http
                .post_form(&PostRequest {
                    url,
                    fields: &fields,
                    client_login: None,
                    max_size: MAX_TOKEN_RESPONSE_SIZE,
                })
                .await?;
            if response.is_success() {
                response
            } else {
                Response { body: refresh.redact_bytes(response.body), ..response }
            }
        } else {
            url.query_pairs_mut().append_pair("service", service).append_pair("scope", scope);
            if let Some(OciCredential::Password { username, password }) = credential {
                (url, _) = apply_auth(url, Some(&Authorization::Password { username, password }));
            }
            let request = DocumentRequest {
                retry: self.retry,
                ..DocumentRequest::new(url, MAX_TOKEN_RESPONSE_SIZE)
            };
            http.get(&request).await?
        };

        match response.status {
            200 => {
                // The parser's error is dropped, because it could quote the token.
                let parsed = json::from_slice::<TokenResponse>(&response.body);
                let parsed =
                    parsed.map_err(|_| OciError::from_response("to issue a token", &response))?;
                let token = parsed.token.or(parsed.access_token);
                Ok(token.filter(|token| !token.is_empty()).map(Secret::new))
            }
            400..=403 => Ok(None),
            _ => Err(OciError::from_response("to issue a token", &response)),
        }
    }
}

/// The challenge that names a token server. It also works without a password, unlike `Basic`.
fn token_challenge(refusal: &ResponseDetails) -> Option<&Challenge> {
    let mut challenges = refusal.challenges.iter();
    challenges.find(|offer| offer.scheme == Scheme::Bearer && offer.parameter("realm").is_some())
}

fn apply_auth(mut url: Url, auth: Option<&Authorization>) -> (Url, Option<&Secret>) {
    match auth {
        Some(Authorization::Token(token)) => (url, Some(token)),
        Some(Authorization::Password { username, password }) => {
            set_userinfo(&mut url, username, password);
            (url, None)
        }
        None => (url, None),
    }
}

#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}
