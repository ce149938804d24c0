//! Requests for tags, manifests and blobs, with the login that the registry asks for.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex as SyncMutex;
use serde::Deserialize;
use tokio::sync::Mutex;
use url::Url;

use super::challenge::Challenge;
use super::error::OciError;
use crate::address::OciRepository;
use crate::auth::{OciLogin, OciLogins};
use crate::document::{ArtifactType, LARGEST_MANIFEST, OciManifest, json};
use crate::failure::ExitCode;
use crate::hash::Sha256Digest;
use crate::http::{
    Answer, Client, Content, GetRequest, Method, PostRequest, RetryPolicy, SpecifiedBy, allow_hint,
    is_same_realm, set_login,
};
use crate::secret::{RedactedUrl, Secret};

/// A tag has at most 128 characters.
const TAGS_CAP: u64 = 8 << 20;
/// Far more than any repository has.
const MOST_NAMES: usize = 500_000;
const LONGEST_TAG: usize = 128;
/// No name of a repository is longer.
const LONGEST_NAME: usize = 255;
const TOKEN_CAP: u64 = 1 << 20;
const CLIENT_ID: &str = "provender";
/// How often a manifest is sent that collides with another one.
const MOST_TRIES: u32 = 5;

/// One registry. Clones share its tokens.
#[derive(Debug, Clone)]
pub struct OciRegistry {
    pub(super) http: Client,
    retry: RetryPolicy,
    logins: Arc<OciLogins>,
    keys: Arc<SyncMutex<BTreeMap<OciRepository, Slot>>>,
}

/// What a registry has asked for, for one repository. Locked while it is asked for anew.
type Slot = Arc<Mutex<Option<Key>>>;

/// Proves to a registry who asks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Key {
    Password { username: String, password: Secret },
    Token(Secret),
}

/// A manifest as the registry sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PulledManifest {
    pub digest: Sha256Digest,
    pub size: u64,
    /// `None` for images of other kinds.
    pub manifest: Option<OciManifest>,
    /// Whether it is not valid. Other programs may read something in it.
    pub is_broken: bool,
}

impl PulledManifest {
    /// The approximate memory that it needs.
    pub fn memory(&self) -> u64 {
        const ENTRY: usize = 512;
        let entries = self.manifest.as_ref().map_or(0, |it| it.content.len());
        self.size + (ENTRY * entries) as u64
    }
}

/// A request to a registry.
#[derive(Debug, Clone)]
pub(super) struct Call<'a> {
    pub(super) method: Method,
    pub(super) repository: &'a OciRepository,
    pub(super) url: Url,
    pub(super) headers: Vec<(&'static str, String)>,
    pub(super) content: Content,
    pub(super) cap: u64,
    pub(super) retry: RetryPolicy,
}

impl OciRegistry {
    pub fn new(http: Client, retry: RetryPolicy, logins: Arc<OciLogins>) -> Self {
        Self { http, retry, logins, keys: Arc::default() }
    }

    /// The same registry for repositories chosen by `by`.
    #[must_use]
    pub fn specified_by(&self, by: SpecifiedBy) -> Self {
        let keys = if by == self.http.by() { Arc::clone(&self.keys) } else { Arc::default() };
        Self { http: self.http.specified_by(by), keys, ..self.clone() }
    }

    /// The tags of a repository; `None` if it does not exist.
    pub async fn tags(&self, repository: &OciRepository) -> Result<Option<Vec<String>>, OciError> {
        let mut tags = Vec::new();
        let mut next = Some(url_of(repository, "tags/list?n=1000"));
        while tags.len() < MOST_NAMES {
            let Some(url) = next else {
                return Ok(Some(tags));
            };
            let before = tags.len();
            let answer = self.get(repository, url.clone(), TAGS_CAP).await?;
            match answer.status {
                200 => {}
                404 => return Ok(None),
                _ => return Err(OciError::of_answer("to list tags", &answer)),
            }
            let page = read::<Tags>(&answer)?.tags.unwrap_or_default();
            tags.extend(page.into_iter().filter(|tag| tag.len() <= LONGEST_TAG));
            next = next_page(&answer).filter(|_| tags.len() > before);
        }
        Err(OciError::too_large(repository))
    }

    /// The names of all repositories; `None` if the registry does not list them.
    pub async fn catalog(
        &self,
        repository: &OciRepository,
    ) -> Result<Option<Vec<String>>, OciError> {
        let mut names = Vec::new();
        let mut next = url_of(repository, "").join("/v2/_catalog?n=1000").ok();
        while let Some(url) = next.filter(|_| names.len() < MOST_NAMES) {
            let before = names.len();
            let answer = match self.get(repository, url, TAGS_CAP).await {
                Err(OciError::Unauthorized(_) | OciError::Refused { .. }) => return Ok(None),
                answer => answer?,
            };
            if answer.status != 200 {
                return Ok(None);
            }
            let page = read::<Catalog>(&answer)?.repositories.unwrap_or_default();
            names.extend(page.into_iter().filter(|name| name.len() <= LONGEST_NAME));
            next = next_page(&answer).filter(|_| names.len() > before);
        }
        Ok(Some(names))
    }

    /// The manifest with this digest; `None` if it does not exist.
    pub async fn by_digest(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<Option<PulledManifest>, OciError> {
        let reference = format!("sha256:{digest}");
        let found = self.tagged(repository, &reference).await?;
        match found {
            Some(found) if found.digest != digest => {
                Err(OciError::mismatch(&url_of(repository, &format!("manifests/{reference}"))))
            }
            found => Ok(found),
        }
    }

    /// The manifest with this tag or digest; `None` if it does not exist.
    pub async fn tagged(
        &self,
        repository: &OciRepository,
        reference: &str,
    ) -> Result<Option<PulledManifest>, OciError> {
        let accept = [ArtifactType::Provider, ArtifactType::Target].map(ArtifactType::media_type);
        let call = Call {
            headers: vec![("accept", accept.join(", "))],
            ..self.call(Method::GET, repository, &format!("manifests/{reference}"))
        };
        let answer = self.ask(Call { cap: LARGEST_MANIFEST, ..call }).await?;
        match answer.status {
            200 => {}
            404 => return Ok(None),
            _ => return Err(OciError::of_answer("to send a manifest", &answer)),
        }
        let manifest = OciManifest::parse(&answer.body);
        if let Err(error) = &manifest {
            tracing::info!(
                "`{}` is not a valid manifest: {error}",
                RedactedUrl::of(&answer.final_url)
            );
        }
        let (digest, size) = (Sha256Digest::of(&answer.body), answer.body.len() as u64);
        let is_broken = manifest.is_err();
        Ok(Some(PulledManifest { digest, size, manifest: manifest.ok().flatten(), is_broken }))
    }

    /// Stores a manifest, under a tag if there is one. What it leads to has to be there.
    pub async fn push_manifest(
        &self,
        repository: &OciRepository,
        tag: Option<&str>,
        manifest: &OciManifest,
    ) -> Result<PulledManifest, OciError> {
        let bytes = manifest.render();
        let (digest, size) = (Sha256Digest::of(&bytes), bytes.len() as u64);
        let reference = tag.map_or_else(|| format!("sha256:{digest}"), str::to_owned);
        let media_type = manifest.artifact_type.media_type();
        let call = Call {
            headers: vec![("content-type", media_type.to_owned())],
            content: Content::Bytes(bytes.into()),
            ..self.call(Method::PUT, repository, &format!("manifests/{reference}"))
        };
        let mut tries = 0;
        loop {
            let answer = self.ask(call.clone()).await?;
            if answer.is_success() {
                break;
            }
            let what = if manifest.artifact_type == ArtifactType::Provider {
                "an index of OpenTofu's packages"
            } else {
                "a manifest with an `artifactType`"
            };
            tries += 1;
            // Docker's registry says so if another process stores the same manifest at this moment.
            let error = OciError::of_answer(what, &answer);
            let is_collision =
                matches!(&error, OciError::Refused { code, .. } if code == "DIGEST_INVALID");
            if !is_collision || tries == MOST_TRIES {
                return Err(error);
            }
        }
        let manifest = Some(manifest.clone());
        Ok(PulledManifest { digest, size, manifest, is_broken: false })
    }

    /// Deletes a manifest with all its tags.
    pub async fn delete_manifest(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<(), OciError> {
        let call = self.call(Method::DELETE, repository, &format!("manifests/sha256:{digest}"));
        let answer = self.ask(call).await?;
        if answer.is_success() || answer.status == 404 {
            return Ok(());
        }
        Err(OciError::of_answer("to delete a manifest", &answer))
    }

    pub(super) fn call<'a>(
        &self,
        method: Method,
        repository: &'a OciRepository,
        path: &str,
    ) -> Call<'a> {
        Call {
            method,
            repository,
            url: url_of(repository, path),
            headers: Vec::new(),
            content: Content::Nothing,
            cap: 1 << 20,
            retry: self.retry,
        }
    }

    async fn get(
        &self,
        repository: &OciRepository,
        url: Url,
        cap: u64,
    ) -> Result<Answer, OciError> {
        self.ask(Call { url, cap, ..self.call(Method::GET, repository, "") }).await
    }

    /// Sends a request, and sends it again with a login if the registry asks for one.
    pub(super) async fn ask(&self, call: Call<'_>) -> Result<Answer, OciError> {
        let key = self.key(call.repository).await;
        let answer = self.send(&call, key.as_ref()).await?;
        // Other servers, to which the registry leads, get no login.
        let is_home = is_same_realm(&url_of(call.repository, ""), &answer.final_url);
        if answer.status != 401 || !is_home {
            return Ok(answer);
        }
        let key = self.new_key(call.repository, &answer, key).await?;
        let answer = self.send(&call, Some(&key)).await?;
        if answer.status == 401 {
            return Err(self.refusal(call.repository).await);
        }
        Ok(answer)
    }

    async fn send(&self, call: &Call<'_>, key: Option<&Key>) -> Result<Answer, OciError> {
        // Uploads may go to another server, which gets no login and no certificate.
        let is_home = is_same_realm(&url_of(call.repository, ""), &call.url);
        let by = if is_home { self.http.by() } else { SpecifiedBy::Others };
        let key = key.filter(|_| is_home);
        let (url, bearer) = with_key(call.url.clone(), key);
        let request = GetRequest {
            bearer,
            headers: call.headers.clone(),
            retry: call.retry,
            ..GetRequest::new(url, call.cap)
        };
        let http = self.http.specified_by(by);
        let mut answer = http.send(call.method.clone(), call.content.clone(), &request).await?;
        if key.is_some() && !answer.is_success() {
            // The registry may also know what its token server got.
            if let Some(
                OciLogin::Password { password: secret, .. }
                | OciLogin::Token { refresh: Some(secret), .. },
            ) = self.login(call.repository).await?
            {
                answer.body = secret.masked_in(answer.body);
            }
        }
        Ok(answer)
    }

    /// What the registry has asked for so far.
    pub(super) async fn key(&self, repository: &OciRepository) -> Option<Key> {
        self.slot(repository).lock().await.clone()
    }

    fn slot(&self, repository: &OciRepository) -> Slot {
        let mut slots = self.keys.lock();
        Arc::clone(slots.entry(repository.clone()).or_default())
    }

    /// What the registry asks for in an answer to a request with the `old` key.
    async fn new_key(
        &self,
        repository: &OciRepository,
        answer: &Answer,
        old: Option<Key>,
    ) -> Result<Key, OciError> {
        // Others wait, because they need the same.
        let slot = self.slot(repository);
        let mut known = slot.lock().await;
        if let Some(known) = known.as_ref().filter(|known| Some(*known) != old.as_ref()) {
            return Ok(known.clone());
        }
        let challenges = answer.headers.iter().filter(|(name, _)| name == "www-authenticate");
        let mut challenges = challenges.filter_map(|(_, value)| Challenge::parse(value));
        let key = match (challenges.next(), self.login(repository).await?) {
            (Some(Challenge::Bearer { .. }), Some(OciLogin::Token { access: Some(token), .. })) => {
                Some(Key::Token(token))
            }
            (Some(challenge @ Challenge::Bearer { .. }), login) => {
                self.token(repository, challenge, login).await?.map(Key::Token)
            }
            (_, Some(OciLogin::Password { username, password })) => {
                Some(Key::Password { username, password })
            }
            (_, _) => None,
        };
        let Some(key) = key.filter(|key| old.as_ref() != Some(key)) else {
            return Err(self.refusal(repository).await);
        };
        *known = Some(key.clone());
        Ok(key)
    }

    /// The user's login, unless somebody else has named the registry.
    async fn login(&self, repository: &OciRepository) -> Result<Option<OciLogin>, OciError> {
        if self.http.withholds_login(&url_of(repository, "")) {
            return Ok(None);
        }
        Ok(self.logins.find(repository.registry(), repository.name()).await?)
    }

    /// The error for a registry that wants another login.
    async fn refusal(&self, repository: &OciRepository) -> OciError {
        let registry = repository.registry();
        let log_in =
            || format!("log in with `docker login {registry}` or `podman login {registry}`");
        let (problem, hint) = if self.http.withholds_login(&url_of(repository, "")) {
            (
                "requires a login, which is sent only to registries that you specified",
                allow_hint(registry),
            )
        } else if matches!(self.login(repository).await, Ok(Some(_))) {
            ("does not accept the login", log_in())
        } else {
            ("requires a login", log_in())
        };
        let error = ExitCode::Authentication.error(format!("`{registry}` {problem}"));
        OciError::Unauthorized(error.hint(hint))
    }

    /// A token from the server that the registry names; `None` if the server refuses.
    async fn token(
        &self,
        repository: &OciRepository,
        challenge: Challenge,
        login: Option<OciLogin>,
    ) -> Result<Option<Secret>, OciError> {
        let Challenge::Bearer { realm, service, scope } = challenge else {
            return Ok(None);
        };
        let Some(mut url) = Url::parse(&realm).ok().filter(|url| url.scheme() == "https") else {
            let url = RedactedUrl::of(&url_of(repository, ""));
            let message = format!("the token server of `{url}` does not have an https address");
            let hint = "logins are only sent over TLS; ask the operator of the registry to change its `realm`";
            return Err(ExitCode::Authentication.error(message).hint(hint).into());
        };
        let http = self.http.on_behalf_of(url_of(repository, ""));
        let scope = scope.unwrap_or_else(|| format!("repository:{}:pull", repository.name()));
        let service = service.unwrap_or_default();
        let answer = if let Some(OciLogin::Token { refresh: Some(refresh), .. }) = &login {
            let fields = [
                ("grant_type", "refresh_token"),
                ("service", &service),
                ("client_id", CLIENT_ID),
                ("scope", &scope),
                ("refresh_token", refresh.expose()),
            ];
            let answer =
                http.post_form(&PostRequest { url, fields: &fields, cap: TOKEN_CAP }).await?;
            if answer.is_success() {
                answer
            } else {
                Answer { body: refresh.masked_in(answer.body), ..answer }
            }
        } else {
            url.query_pairs_mut().append_pair("service", &service).append_pair("scope", &scope);
            if let Some(OciLogin::Password { username, password }) = login {
                (url, _) = with_key(url, Some(&Key::Password { username, password }));
            }
            let request = GetRequest { retry: self.retry, ..GetRequest::new(url, TOKEN_CAP) };
            http.get(&request).await?
        };
        match answer.status {
            200 => {
                // An error about its text could contain the token.
                let found = json::from_slice::<TokenResponse>(&answer.body);
                let found = found.map_err(|_| OciError::of_answer("to give a token", &answer))?;
                let token = found.token.or(found.access_token);
                Ok(token.filter(|token| !token.is_empty()).map(Secret::new))
            }
            400..=403 => Ok(None),
            _ => Err(OciError::of_answer("to give a token", &answer)),
        }
    }
}

pub(super) fn with_key(mut url: Url, key: Option<&Key>) -> (Url, Option<&Secret>) {
    match key {
        Some(Key::Token(token)) => (url, Some(token)),
        Some(Key::Password { username, password }) => {
            set_login(&mut url, username, password);
            (url, None)
        }
        None => (url, None),
    }
}

pub(super) fn url_of(repository: &OciRepository, path: &str) -> Url {
    let text = format!("https://{}/v2/{}/{path}", repository.registry(), repository.name());
    text.parse().expect("a repository has a valid registry and name")
}

#[derive(Deserialize)]
struct Tags {
    tags: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Catalog {
    repositories: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct TokenResponse {
    token: Option<String>,
    access_token: Option<String>,
}

fn read<'a, T: Deserialize<'a>>(answer: &'a Answer) -> Result<T, OciError> {
    json::from_slice(&answer.body).map_err(|cause| {
        let url = RedactedUrl::of(&answer.final_url);
        let message = format!("the registry's answer from `{url}` is not valid");
        ExitCode::Remote.error(message).caused_by(&cause).into()
    })
}

/// The next page of a list: `Link: </v2/…>; rel="next"`. It has to be on the same server.
fn next_page(answer: &Answer) -> Option<Url> {
    let (url, rest) = answer.header("link")?.trim().strip_prefix('<')?.split_once('>')?;
    let next = answer.final_url.join(url).ok()?;
    (rest.contains("next") && is_same_realm(&next, &answer.final_url)).then_some(next)
}
