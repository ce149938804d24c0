//! The client for OCI registries, which authenticates its requests. `tags` and `blobs` have the
//! requests themselves.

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
    Challenge, Client, DocumentRequest, Method, PostRequest, RequestBody, Response,
    ResponseDetails, RetryPolicy, Scheme, SentAuthentication, SpecifiedBy, allow_host_hint,
    is_same_origin, set_userinfo,
};
use crate::oci::credentials::{OciCredential, OciCredentialStore, OciLogin};
use crate::oci::error::OciError;

/// A client for OCI registries. It authenticates when a registry responds with 401, and caches the
/// result for each repository and operation. Clones share the cache.
///
/// The caller creates it with the store of the user's logins. A login is sent only over TLS, and
/// only to its registry and that registry's token server. Blobs, and manifests that are requested
/// by digest, are verified before they are returned.
#[derive(Debug, Clone)]
pub struct OciClient {
    pub(super) http: Client,
    retry: RetryPolicy,
    credentials: Arc<OciCredentialStore>,
    auth_cache: Arc<AuthCache>,
    /// Whether the client may ask for permission to push in order to read.
    is_writer: bool,
}

/// A request to a registry.
#[derive(Debug, Clone)]
pub(super) struct OciRequest<'a> {
    pub(super) method: Method,
    pub(super) operation: Operation,
    pub(super) repository: &'a OciRepository,
    pub(super) url: Url,
    pub(super) headers: Vec<(&'static str, String)>,
    pub(super) content: RequestBody,
    pub(super) max_size: u64,
    pub(super) retry: RetryPolicy,
}

impl OciClient {
    /// Creates a client with no cached authorizations. Makes no request.
    pub fn new(http: &Client, retry: RetryPolicy, credentials: Arc<OciCredentialStore>) -> Self {
        Self {
            http: http.with_machine_logins(),
            retry,
            credentials,
            auth_cache: Arc::default(),
            is_writer: false,
        }
    }

    /// Sets whether the caller is going to write. Quay refuses to read a repository that does not
    /// exist, until a request for permission to push has created it.
    #[must_use]
    pub fn with_writing(&self, is_writer: bool) -> Self {
        Self { is_writer, ..self.clone() }
    }

    /// A client for repositories that `specified_by` chose. It shares cached authorizations only if
    /// `specified_by` is unchanged.
    #[must_use]
    pub fn specified_by(&self, specified_by: SpecifiedBy) -> Self {
        let auth_cache = if specified_by == self.http.specified_by() {
            Arc::clone(&self.auth_cache)
        } else {
            Arc::default()
        };
        Self { http: self.http.with_specified_by(specified_by), auth_cache, ..self.clone() }
    }

    pub(super) fn request<'a>(
        &self,
        method: Method,
        repository: &'a OciRepository,
        path: &str,
    ) -> OciRequest<'a> {
        OciRequest {
            operation: Operation::from_method(&method),
            method,
            repository,
            url: repository_url(repository, path),
            headers: Vec::new(),
            content: RequestBody::Empty,
            max_size: 1 << 20,
            retry: self.retry,
        }
    }

    /// Sends a request, and sends it again with a login if the registry asks for one.
    pub(super) async fn send_authenticated(
        &self,
        oci_request: OciRequest<'_>,
    ) -> Result<Response, OciError> {
        let registry_url = repository_url(oci_request.repository, "");
        let mut auth = AuthAttempts::new(self, oci_request.repository, oci_request.operation).await;
        loop {
            let response = self.send(&oci_request, &auth).await?;

            // Servers that the registry redirects to get no credentials.
            if response.status != 401 || !is_same_origin(&registry_url, &response.final_url) {
                return Ok(response);
            }
            Box::pin(auth.renew(&response.details)).await?;
        }
    }

    async fn send(
        &self,
        oci_request: &OciRequest<'_>,
        auth: &AuthAttempts<'_>,
    ) -> Result<Response, OciError> {
        // Uploads may go to another server, which gets no login and no certificate.
        let is_registry_origin =
            is_same_origin(&repository_url(oci_request.repository, ""), &oci_request.url);
        let specified_by =
            if is_registry_origin { self.http.specified_by() } else { SpecifiedBy::ThirdParty };

        let url = oci_request.url.clone();
        let (url, bearer) = if is_registry_origin { auth.apply(url) } else { (url, None) };
        let request = DocumentRequest {
            bearer,
            headers: oci_request.headers.clone(),
            retry: oci_request.retry,
            ..DocumentRequest::new(url, oci_request.max_size)
        };

        let http = self.http.with_specified_by(specified_by);
        let mut response =
            http.send(oci_request.method.clone(), oci_request.content.clone(), &request).await?;

        if is_registry_origin && !response.is_success() {
            auth.record_logins(&mut response).await?;
        }

        Ok(response)
    }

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

        let response =
            if let Some(OciCredential::Token { refresh: Some(refresh), .. }) = &credential {
                let fields = [
                    ("grant_type", "refresh_token"),
                    ("service", service),
                    ("client_id", CLIENT_ID),
                    ("scope", scope),
                    ("refresh_token", refresh.expose()),
                ];
                let max_size = MAX_TOKEN_RESPONSE_SIZE;
                let request = PostRequest { url, fields: &fields, client_login: None, max_size };
                let response = http.post_form(&request).await?;
                if response.is_success() {
                    response
                } else {
                    Response { body: refresh.redact_bytes(response.body), ..response }
                }
            } else {
                url.query_pairs_mut().append_pair("service", service).append_pair("scope", scope);
                if let Some(OciCredential::Password { username, password }) = credential {
                    set_userinfo(&mut url, &username, &password);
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

/// The server of a repository. `docker.io` is only the name of Docker Hub, and leads to a web site.
fn registry_host(repository: &OciRepository) -> &str {
    match repository.registry() {
        "docker.io" => "registry-1.docker.io",
        host => host,
    }
}

pub(super) fn repository_url(repository: &OciRepository, path: &str) -> Url {
    let text = format!("https://{}/v2/{}/{path}", registry_host(repository), repository.name());
    text.parse().expect("a repository has a valid registry and name")
}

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
    fn from_method(method: &Method) -> Self {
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
struct AuthCache(SyncMutex<BTreeMap<(OciRepository, Operation), GrantSlot>>);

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
    pub(super) fn apply(&self, mut url: Url) -> (Url, Option<&Secret>) {
        match self.current.as_ref().map(|grant| &grant.authorization) {
            Some(Authorization::Token(token)) => return (url, Some(token)),
            Some(Authorization::Password { username, password }) => {
                set_userinfo(&mut url, username, password);
            }
            None => {}
        }
        (url, None)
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
    async fn record_logins(&self, response: &mut Response) -> Result<(), OciError> {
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

/// The challenge that names a token server. It also works without a password, unlike `Basic`.
fn token_challenge(refusal: &ResponseDetails) -> Option<&Challenge> {
    let mut challenges = refusal.challenges.iter();
    challenges.find(|offer| offer.scheme == Scheme::Bearer && offer.parameter("realm").is_some())
}

#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_docker_hub_has_another_server_than_its_name() {
        for (repository, expected) in [
            ("docker.io/acme/net", "https://registry-1.docker.io/v2/acme/net/"),
            ("quay.io/acme/net", "https://quay.io/v2/acme/net/"),
        ] {
            assert_eq!(repository_url(&repository.parse().unwrap(), "").as_str(), expected);
        }
    }
}
