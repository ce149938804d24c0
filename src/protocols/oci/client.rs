//! The client for OCI registries: tags, manifests, and authentication with a password or bearer
//! token. Its methods for blobs are in `blobs`.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::FutureExt as _;
use parking_lot::Mutex as SyncMutex;
use serde::Deserialize;
use tokio::sync::Mutex;
use url::Url;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json;
use provender_foundation::secret::{RedactedUrl, Secret};

use crate::http::{
    Challenge, Client, DocumentRequest, Method, PostRequest, RequestBody, Response, RetryPolicy,
    Scheme, SentAuthentication, SpecifiedBy, allow_host_hint, is_same_origin, set_userinfo,
};
use crate::oci::credentials::{OciCredential, OciCredentialStore, OciLogin};
use crate::oci::error::{MOVE_TAG, OciError};
use crate::oci::manifest::{ArtifactType, MAX_MANIFEST_BYTES, OciManifest};

/// The size limit for one page of tags or repositories.
const MAX_PAGE_SIZE: u64 = 8 << 20;
/// The limit on the tags of one repository, far above any real number.
const MAX_LIST_ENTRIES: usize = 500_000;
const MAX_TAG_LEN: usize = 128;
const MAX_TOKEN_RESPONSE_SIZE: u64 = 1 << 20;
const CLIENT_ID: &str = "provender";
/// The number of attempts to push a manifest that another process pushes at the same time.
const MAX_ATTEMPTS: u32 = 5;

/// A client for OCI registries. It authenticates when a registry responds with 401, and caches the
/// result for each repository. Clones share the cache.
///
/// The caller creates it with the store of the user's logins. A login is sent only over TLS, and
/// only to its registry and that registry's token server. Blobs, and manifests that are requested
/// by digest, are verified before they are returned.
#[derive(Debug, Clone)]
pub struct OciClient {
    pub(super) http: Client,
    retry: RetryPolicy,
    credentials: Arc<OciCredentialStore>,
    auth_cache: Arc<SyncMutex<BTreeMap<OciRepository, AuthSlot>>>,
}

/// The cached authorization for one repository. It is locked during authentication. The number
/// counts the logins that were tried for it.
type AuthSlot = Arc<Mutex<Option<(usize, Authorization)>>>;

/// The content of an `Authorization` header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Authorization {
    Password { username: String, password: Secret },
    Token(Secret),
}

/// A manifest as the registry sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PulledManifest {
    pub digest: Sha256Digest,
    /// The parsed manifest; `None` if it is invalid or of another kind, such as a container image.
    pub manifest: Option<OciManifest>,
}

/// A request to a registry.
#[derive(Debug, Clone)]
pub(super) struct OciRequest<'a> {
    pub(super) method: Method,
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
        Self { http: http.with_machine_logins(), retry, credentials, auth_cache: Arc::default() }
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

    /// The tags of a repository; `None` if it does not exist.
    ///
    /// Fails if a request fails or is refused, a page is malformed, or there are too many tags.
    pub async fn list_tags(
        &self,
        repository: &OciRepository,
    ) -> Result<Option<Vec<String>>, OciError> {
        let mut tags = Vec::new();
        let mut next = Some(repository_url(repository, "tags/list?n=1000"));
        while tags.len() < MAX_LIST_ENTRIES {
            let Some(url) = next else {
                return Ok(Some(tags));
            };

            let before = tags.len();
            let request = self.request(Method::GET, repository, "");
            let request = OciRequest { url, max_size: MAX_PAGE_SIZE, ..request };
            let response = self.send_authenticated(request).await?;
            match response.status {
                200 => {}
                404 => return Ok(None),
                _ => return Err(OciError::from_response("to list tags", &response)),
            }

            let page = parse_json::<TagsResponse>(&response)?.tags.unwrap_or_default();
            tags.extend(page.into_iter().filter(|tag| tag.len() <= MAX_TAG_LEN));
            // Stop at a page that adds nothing, or a registry could send empty pages forever.
            next = if tags.len() > before { next_page(&response) } else { None };
        }

        Err(OciError::too_many_tags(repository))
    }

    /// The manifest with this digest; `None` if it does not exist.
    ///
    /// Fails like [`Self::pull_manifest`], and if the content has another digest.
    pub async fn pull_manifest_by_digest(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<Option<PulledManifest>, OciError> {
        let reference = format!("sha256:{digest}");
        let manifest = self.pull_manifest(repository, &reference).await?;

        match manifest {
            Some(manifest) if manifest.digest != digest => Err(OciError::mismatch(
                &repository_url(repository, &format!("manifests/{reference}")),
            )),
            manifest => Ok(manifest),
        }
    }

    /// The manifest with this tag or digest; `None` if it does not exist. The digest is not
    /// verified.
    ///
    /// Fails if the request fails or is refused, or the manifest is too large. An invalid manifest
    /// is not an error; the result then has only its digest.
    pub async fn pull_manifest(
        &self,
        repository: &OciRepository,
        reference: &str,
    ) -> Result<Option<PulledManifest>, OciError> {
        let accept = [ArtifactType::Provider, ArtifactType::Target].map(ArtifactType::media_type);
        let oci_request = OciRequest {
            headers: vec![("accept", accept.join(", "))],
            ..self.request(Method::GET, repository, &format!("manifests/{reference}"))
        };

        let response = self
            .send_authenticated(OciRequest { max_size: MAX_MANIFEST_BYTES, ..oci_request })
            .await?;
        match response.status {
            200 => {}
            404 => return Ok(None),
            _ => return Err(OciError::from_response("to send a manifest", &response)),
        }

        let manifest = OciManifest::parse(&response.body);
        if let Err(error) = &manifest {
            tracing::info!(
                "`{}` is not a valid manifest: {error}",
                RedactedUrl::new(&response.final_url)
            );
        }

        let digest = Sha256Digest::compute(&response.body);
        Ok(Some(PulledManifest { digest, manifest: manifest.ok().flatten() }))
    }

    /// Stores a manifest, under a tag if there is one. The blobs and manifests that it refers to
    /// must exist already.
    ///
    /// Fails if the request fails, or the registry refuses the login or the manifest.
    pub async fn push_manifest(
        &self,
        repository: &OciRepository,
        tag: Option<&str>,
        manifest: &OciManifest,
    ) -> Result<PulledManifest, OciError> {
        let bytes = manifest.render();
        let digest = Sha256Digest::compute(&bytes);

        let reference = tag.map_or_else(|| format!("sha256:{digest}"), str::to_owned);
        let media_type = manifest.artifact_type.media_type();
        let oci_request = OciRequest {
            headers: vec![("content-type", media_type.to_owned())],
            content: RequestBody::Bytes(bytes.into()),
            ..self.request(Method::PUT, repository, &format!("manifests/{reference}"))
        };

        let mut attempts = 0;
        loop {
            let response = self.send_authenticated(oci_request.clone()).await?;
            if response.is_success() {
                break;
            }

            attempts += 1;
            // Docker's registry returns this code if another process stores the same manifest at
            // this moment.
            let error = OciError::from_refused_manifest(manifest.artifact_type, &response);
            let is_collision =
                matches!(&error, OciError::Rejected { code, .. } if code == "DIGEST_INVALID");
            if is_collision && attempts < MAX_ATTEMPTS {
                continue;
            }

            // Registries have no common code for an immutable tag, so look whether the tag exists.
            let may_be_immutable =
                !is_collision && matches!(response.status, 400 | 403 | 405 | 409 | 412);
            if may_be_immutable
                && let Ok(Some(old)) = Box::pin(self.pull_manifest(repository, &reference)).await
                && old.digest != digest
            {
                return Err(OciError::from_response(MOVE_TAG, &response));
            }
            return Err(error);
        }

        let manifest = Some(manifest.clone());
        Ok(PulledManifest { digest, manifest })
    }

    /// Deletes a manifest with all its tags. A missing manifest is not an error.
    ///
    /// Fails if the request fails, or the registry refuses the login or the deletion.
    pub async fn delete_manifest(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<(), OciError> {
        let oci_request =
            self.request(Method::DELETE, repository, &format!("manifests/sha256:{digest}"));
        let response = self.send_authenticated(oci_request).await?;

        if response.is_success() || response.status == 404 {
            return Ok(());
        }
        Err(OciError::from_response("to delete a manifest", &response))
    }

    pub(super) fn request<'a>(
        &self,
        method: Method,
        repository: &'a OciRepository,
        path: &str,
    ) -> OciRequest<'a> {
        OciRequest {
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
        let repository = oci_request.repository;
        let mut auth = self.cached_auth(repository).await;
        let mut response = self.send(&oci_request, auth.as_ref()).await?;

        // Servers that the registry redirects to get no credentials.
        let registry_url = repository_url(repository, "");
        let mut attempts = 0;
        while response.status == 401 && is_same_origin(&registry_url, &response.final_url) {
            attempts += 1;
            let logins = self.find_logins(repository, attempts).await?;

            // Without a login, there is one attempt to get an anonymous token.
            if attempts > logins.len().max(1) {
                return Err(self.unauthorized_error(repository, &response, &logins));
            }

            let renewed = self.authenticate(repository, &response, auth.as_ref(), &logins).await?;
            if renewed.is_some() {
                auth = renewed;
                response = self.send(&oci_request, auth.as_ref()).await?;
            }
        }

        Ok(response)
    }

    async fn send(
        &self,
        oci_request: &OciRequest<'_>,
        auth: Option<&Authorization>,
    ) -> Result<Response, OciError> {
        // Uploads may go to another server, which gets no login and no certificate.
        let is_registry_origin =
            is_same_origin(&repository_url(oci_request.repository, ""), &oci_request.url);
        let specified_by =
            if is_registry_origin { self.http.specified_by() } else { SpecifiedBy::ThirdParty };
        let auth = if is_registry_origin { auth } else { None };

        let (url, bearer) = apply_auth(oci_request.url.clone(), auth);
        let request = DocumentRequest {
            bearer,
            headers: oci_request.headers.clone(),
            retry: oci_request.retry,
            ..DocumentRequest::new(url, oci_request.max_size)
        };

        let http = self.http.with_specified_by(specified_by);
        let mut response =
            http.send(oci_request.method.clone(), oci_request.content.clone(), &request).await?;

        if auth.is_some() && !response.is_success() {
            self.record_logins(oci_request.repository, &mut response).await?;
        }

        Ok(response)
    }

    /// Records the source of the login in `response.details` for hints, and masks the login's
    /// secret in the body. An error response may repeat the secret that was sent to the token
    /// server.
    async fn record_logins(
        &self,
        repository: &OciRepository,
        response: &mut Response,
    ) -> Result<(), OciError> {
        let count = self.auth_slot(repository).lock().await.as_ref().map_or(0, |(count, _)| *count);

        response.details.sent = SentAuthentication::Nothing;
        for OciLogin { credential, source } in self.find_logins(repository, count).await? {
            response.details.sent = SentAuthentication::Login(source);
            if let OciCredential::Password { password: secret, .. }
            | OciCredential::Token { refresh: Some(secret), .. } = credential
            {
                response.body = secret.redact_bytes(std::mem::take(&mut response.body));
            }
        }
        Ok(())
    }

    /// The authorization from earlier requests to this repository, if any.
    pub(super) async fn cached_auth(&self, repository: &OciRepository) -> Option<Authorization> {
        self.auth_slot(repository).lock().await.clone().map(|(_, auth)| auth)
    }

    fn auth_slot(&self, repository: &OciRepository) -> AuthSlot {
        let mut slots = self.auth_cache.lock();
        Arc::clone(slots.entry(repository.clone()).or_default())
    }

    /// Answers the challenge in `response` with the last of `logins`, after the registry has
    /// rejected the authorization `old`. `None` if that gives no new authorization.
    async fn authenticate(
        &self,
        repository: &OciRepository,
        response: &Response,
        old: Option<&Authorization>,
        logins: &[OciLogin],
    ) -> Result<Option<Authorization>, OciError> {
        // Concurrent requests wait for the lock and reuse the result.
        let slot = self.auth_slot(repository);
        let mut cached = slot.lock().await;
        if let Some((count, auth)) = &*cached
            && *count >= logins.len()
            && Some(auth) != old
        {
            return Ok(Some(auth.clone()));
        }

        let credential = logins.last().map(|login| login.credential.clone());
        let auth = match (token_challenge(response), credential) {
            (Some(_), Some(OciCredential::Token { access: Some(token), .. })) => {
                Some(Authorization::Token(token))
            }
            (Some(challenge), credential) => {
                self.fetch_token(repository, challenge, credential).await?.map(Authorization::Token)
            }
            (_, Some(OciCredential::Password { username, password })) => {
                Some(Authorization::Password { username, password })
            }
            (_, _) => None,
        };

        let auth = auth.filter(|auth| old != Some(auth));
        if let Some(auth) = &auth {
            *cached = Some((logins.len(), auth.clone()));
        }
        Ok(auth)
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
        response: &Response,
        logins: &[OciLogin],
    ) -> OciError {
        let registry = repository.registry();
        let error = |problem| ErrorKind::Authentication.error(format!("`{registry}` {problem}"));
        let log_in = self.credentials.login_hint(registry, repository.name());

        OciError::Unauthorized(if self.http.denies_credentials(&repository_url(repository, "")) {
            error("requires a login, which is sent only to registries that you specified")
                .hint(allow_host_hint(registry))
        } else if response.details.challenges.are_unsupported() {
            error("accepts neither passwords nor tokens")
                .hint(response.details.unsupported_login_hint())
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
        let pull = format!("repository:{}:pull", repository.name());
        let scope = challenge.parameter("scope").unwrap_or(&pull);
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
fn token_challenge(response: &Response) -> Option<&Challenge> {
    let mut challenges = response.details.challenges.iter();
    challenges.find(|offer| offer.scheme == Scheme::Bearer && offer.parameter("realm").is_some())
}

pub(super) fn apply_auth(mut url: Url, auth: Option<&Authorization>) -> (Url, Option<&Secret>) {
    match auth {
        Some(Authorization::Token(token)) => (url, Some(token)),
        Some(Authorization::Password { username, password }) => {
            set_userinfo(&mut url, username, password);
            (url, None)
        }
        None => (url, None),
    }
}

pub(super) fn repository_url(repository: &OciRepository, path: &str) -> Url {
    let text = format!("https://{}/v2/{}/{path}", repository.registry(), repository.name());
    text.parse().expect("a repository has a valid registry and name")
}

#[derive(Deserialize)]
struct TagsResponse {
    tags: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}

fn parse_json<'a, T: Deserialize<'a>>(response: &'a Response) -> Result<T, OciError> {
    json::from_slice(&response.body).map_err(|cause| {
        let url = RedactedUrl::new(&response.final_url);
        let message = format!("the registry's response from `{url}` is not valid");
        ErrorKind::Remote.error(message).caused_by(&cause).into()
    })
}

/// The next page of a list: `Link: </v2/…>; rel="next"`. It has to be on the same server.
fn next_page(response: &Response) -> Option<Url> {
    let (url, rest) = response.header("link")?.trim().strip_prefix('<')?.split_once('>')?;
    let next = response.final_url.join(url).ok()?;
    (rest.contains("next") && is_same_origin(&next, &response.final_url)).then_some(next)
}
