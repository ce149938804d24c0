//! A fake OCI registry with the features that mirrors need. Like Docker's, it rejects a manifest
//! that refers to missing content.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::oci_lag::{LagState, OciLag, TagChange};
use super::oci_profile::{HostedService, OciProfile};
use super::reply::{Reply, hex};
use super::request::Request;
use super::server::TestServer;

/// The page size of tag lists; small, so that tests need not push thousands of tags.
const PAGE_SIZE: usize = 10;

/// A running registry.
pub struct TestOciRegistry {
    /// The HTTP server, for the request log and for injecting faults.
    pub server: TestServer,
    state: Arc<Mutex<OciState>>,
}

/// How clients log in, as `NAME:PASSWORD`.
#[derive(Clone, Debug, Default)]
pub enum OciAuth {
    /// Everybody may do everything.
    #[default]
    None,
    /// Clients send the login with each request.
    Basic(String),
    /// Clients exchange the login for a token at the registry's own token server.
    Token(String),
}

#[derive(Default)]
struct OciState {
    repositories: BTreeMap<String, OciRepository>,
    /// The bytes received so far, by upload id.
    uploads: BTreeMap<String, Vec<u8>>,
    auth: OciAuth,
    /// Takes the place of `auth`.
    hosted: Option<HostedService>,
    base: String,
    /// The status for the next upload of a package, of which only a part arrives.
    upload_failure: Option<u16>,
    /// Whether manifests cannot be deleted.
    forbids_delete: bool,
    /// The status and the error code for a push that would move a tag.
    tag_refusal: Option<(u16, &'static str)>,
    /// The repository and the tag whose next push is accepted, but has no effect.
    lost_push: Option<(String, String)>,
    /// The repository whose blobs get a server error.
    broken: Option<String>,
    lag: LagState,
}

#[derive(Clone, Default)]
struct OciRepository {
    blobs: BTreeMap<String, Bytes>,
    /// Media type and content.
    manifests: BTreeMap<String, (String, Bytes)>,
    tags: BTreeMap<String, String>,
}

impl TestOciRegistry {
    /// Starts an empty registry.
    pub fn start(auth: OciAuth) -> Self {
        let server = TestServer::empty();
        let state = OciState { auth, base: server.base_url(), ..OciState::default() };
        let state = Arc::new(Mutex::new(state));

        let shared = Arc::clone(&state);
        server.intercept(move |request| Some(lock_oci_state(&shared).respond(request)));
        Self { server, state }
    }

    /// Starts an empty registry that behaves like a hosted one.
    pub fn hosted(profile: OciProfile) -> Self {
        let registry = Self::start(OciAuth::None);
        let service = HostedService::new(profile, registry.server.url("/token"));
        lock_oci_state(&registry.state).hosted = Some(service);
        registry
    }

    /// The URL of the mirror at `prefix` in this registry.
    pub fn url(&self, prefix: &str) -> String {
        format!("oci://{}/{prefix}", self.server.host())
    }

    /// The tags of a repository.
    pub fn tags(&self, repository: &str) -> Vec<String> {
        let state = lock_oci_state(&self.state);
        state
            .repositories
            .get(repository)
            .map(|repository| repository.tags.keys().cloned().collect())
            .unwrap_or_default()
    }

    /// The names of all repositories.
    pub fn repositories(&self) -> Vec<String> {
        lock_oci_state(&self.state).repositories.keys().cloned().collect()
    }

    /// The manifest for a tag or digest.
    pub fn manifest(&self, repository: &str, reference: &str) -> Value {
        let state = lock_oci_state(&self.state);
        let (_, bytes) = state.repositories[repository].manifest(reference).expect(reference);
        serde_json::from_slice(bytes).expect("a manifest")
    }

    /// Changes the blobs of a repository, as somebody who owns the registry could.
    pub fn edit_blobs(&self, repository: &str, change: impl Fn(&mut Vec<u8>)) {
        let mut state = lock_oci_state(&self.state);
        for blob in state.repositories.get_mut(repository).expect(repository).blobs.values_mut() {
            let mut bytes = blob.to_vec();
            change(&mut bytes);
            *blob = bytes.into();
        }
    }

    /// Interrupts the next upload of a zip file, and responds with `status`.
    pub fn fail_next_package(&self, status: u16) {
        lock_oci_state(&self.state).upload_failure = Some(status);
    }

    /// Accepts the next push to a tag and forgets it, as if another writer had overwritten it.
    pub fn lose_next_push(&self, repository: &str, tag: &str) {
        lock_oci_state(&self.state).lost_push = Some((repository.to_owned(), tag.to_owned()));
    }

    /// Responds with 500 for the blobs of a repository, as after a full disk.
    pub fn break_blobs(&self, repository: &str) {
        lock_oci_state(&self.state).broken = Some(repository.to_owned());
    }

    /// Falls behind from now on.
    pub fn set_lag(&self, lag: OciLag) {
        lock_oci_state(&self.state).lag.kind = Some(lag);
    }

    /// Shows all changes, and stops falling behind.
    pub fn catch_up(&self) {
        let mut state = lock_oci_state(&self.state);
        state.lag.end();
        state.show_due_tags();
    }

    /// Refuses to delete manifests from now on.
    pub fn forbid_deleting(&self) {
        lock_oci_state(&self.state).forbids_delete = true;
    }

    /// Refuses to move a tag from now on, with this status and error code.
    pub fn make_tags_immutable(&self, status: u16, code: &'static str) {
        lock_oci_state(&self.state).tag_refusal = Some((status, code));
    }

    /// Deletes a blob, like a garbage collection at the wrong time.
    pub fn remove_blob(&self, repository: &str, digest: &str) {
        let mut state = lock_oci_state(&self.state);
        let blobs = &mut state.repositories.get_mut(repository).expect(repository).blobs;
        blobs.remove(digest).expect(digest);
    }

    /// Pushes a package like other tools do, with only what OpenTofu needs.
    pub fn push_package(
        &self,
        repository: &str,
        version: &str,
        (os, architecture): (&str, &str),
        package: Vec<u8>,
    ) {
        let mut state = lock_oci_state(&self.state);
        let target = state.repositories.entry(repository.to_owned()).or_default();
        let mut describe = |media_type: &str, bytes: Vec<u8>| {
            let digest = oci_digest(&bytes);
            let size = bytes.len();
            target.blobs.insert(digest.clone(), bytes.into());
            json!({ "mediaType": media_type, "digest": digest, "size": size })
        };

        let image = "application/vnd.oci.image.manifest.v1+json";
        let kind = "application/vnd.opentofu.provider-target";
        let manifest = json!({
            "schemaVersion": 2,
            "mediaType": image,
            "artifactType": kind,
            "config": describe("application/vnd.oci.empty.v1+json", b"{}".to_vec()),
            "layers": [describe("archive/zip", package)],
        });
        let mut entry = describe(image, manifest.to_string().into_bytes());
        entry["artifactType"] = json!(kind);
        entry["platform"] = json!({ "os": os, "architecture": architecture });

        let index = json!({
            "schemaVersion": 2,
            "mediaType": "application/vnd.oci.image.index.v1+json",
            "artifactType": "application/vnd.opentofu.provider",
            "manifests": [entry],
        });

        for (document, tag) in [(manifest, None), (index, Some(version))] {
            let bytes = document.to_string();
            let digest = oci_digest(bytes.as_bytes());
            let media_type = document["mediaType"].as_str().unwrap_or_default().to_owned();
            target.manifests.insert(digest.clone(), (media_type, bytes.into()));
            if let Some(tag) = tag {
                target.tags.insert(tag.to_owned(), digest);
            }
        }
    }

    /// Edits the manifest of a tag.
    pub fn edit_manifest(
        &self,
        repository: &str,
        tag: &str,
        edit_manifest: impl FnOnce(&mut Value),
    ) {
        let mut manifest = self.manifest(repository, tag);
        edit_manifest(&mut manifest);

        let bytes = manifest.to_string();
        let media_type = manifest["mediaType"].as_str().unwrap_or_default().to_owned();

        let mut state = lock_oci_state(&self.state);
        let target = state.repositories.get_mut(repository).expect(repository);
        target.tags.insert(tag.to_owned(), oci_digest(bytes.as_bytes()));
        target.manifests.insert(oci_digest(bytes.as_bytes()), (media_type, bytes.into()));
    }

    /// Points a tag to the manifest of another tag, or removes it.
    pub fn retag(&self, repository: &str, tag: &str, to: Option<&str>) {
        let mut state = lock_oci_state(&self.state);
        let tags = &mut state.repositories.get_mut(repository).expect(repository).tags;
        match to {
            Some(to) => _ = tags.insert(tag.to_owned(), tags[to].clone()),
            None => _ = tags.remove(tag),
        }
    }

    /// Puts an image of another kind under a tag.
    pub fn push_unrelated_image(&self, repository: &str, tag: &str) {
        let mut state = lock_oci_state(&self.state);
        let target = state.repositories.entry(repository.to_owned()).or_default();

        let image = "application/vnd.oci.image.manifest.v1+json";
        let bytes = json!({ "schemaVersion": 2, "mediaType": image, "layers": [] }).to_string();
        target.tags.insert(tag.to_owned(), oci_digest(bytes.as_bytes()));
        target.manifests.insert(oci_digest(bytes.as_bytes()), (image.to_owned(), bytes.into()));
    }

    /// Copies a tag with everything that it refers to, as `oras cp` does.
    pub fn copy(&self, repository: &str, tag: &str, to: &Self, name: &str) {
        let from = lock_oci_state(&self.state).repositories[repository].clone();
        let mut state = lock_oci_state(&to.state);
        let target = state.repositories.entry(name.to_owned()).or_default();

        let mut pending = vec![from.tags[tag].clone()];
        target.tags.insert(tag.to_owned(), pending[0].clone());
        while let Some(digest) = pending.pop() {
            if let Some(blob) = from.blobs.get(&digest) {
                target.blobs.insert(digest, blob.clone());
            } else if let Some(manifest) = from.manifests.get(&digest) {
                pending.extend(references(&manifest.1));
                target.manifests.insert(digest, manifest.clone());
            }
        }
    }
}

fn lock_oci_state(state: &Mutex<OciState>) -> MutexGuard<'_, OciState> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

impl OciRepository {
    fn manifest(&self, reference: &str) -> Option<&(String, Bytes)> {
        self.manifests.get(self.tags.get(reference).map_or(reference, String::as_str))
    }
}

impl OciState {
    fn respond(&mut self, request: &Request) -> Reply {
        let path = request.path().to_owned();
        if path == "/token" {
            return match &mut self.hosted {
                Some(hosted) => hosted.issue_token(request),
                None => self.token(request),
            };
        }
        if let Some(rejection) = self.check_auth(request) {
            return rejection;
        }

        let Some(rest) = path.strip_prefix("/v2/") else {
            return oci_error(404, "NOT_FOUND");
        };
        if rest.is_empty() {
            return Reply::json(&json!({}));
        }
        if rest == "_catalog" {
            let names: Vec<&String> = self.repositories.keys().collect();
            return Reply::json(&json!({ "repositories": names }));
        }

        for (route, handler) in [
            ("/blobs/uploads/", Self::upload as fn(&mut Self, &str, &str, &Request) -> Reply),
            ("/blobs/", Self::blob),
            ("/manifests/", Self::manifest),
            ("/tags/list", Self::list),
        ] {
            if let Some((name, reference)) = rest.split_once(route) {
                let refusal = self.hosted_refusal(name, reference, request);
                return refusal.unwrap_or_else(|| handler(self, name, reference, request));
            }
        }

        oci_error(404, "NOT_FOUND")
    }

    fn hosted_refusal(&mut self, name: &str, reference: &str, request: &Request) -> Option<Reply> {
        let mut digests = self.repositories.get(name).into_iter().flat_map(|own| own.tags.values());
        let is_tagged_digest = digests.any(|digest| digest == reference);
        self.hosted.as_mut()?.refusal(request, name, is_tagged_digest)
    }

    fn check_auth(&self, request: &Request) -> Option<Reply> {
        let sent = request.header("authorization").unwrap_or_default();
        let (expected, challenge) = match &self.auth {
            OciAuth::None => return None,
            OciAuth::Basic(login) => (basic(login), "Basic realm=\"test\"".to_owned()),
            OciAuth::Token(_) => {
                let rest = request.path().trim_start_matches("/v2/");
                let name = ["/blobs/", "/manifests/", "/tags/"]
                    .iter()
                    .find_map(|route| rest.split_once(route));
                let name = name.map(|(name, _)| name).unwrap_or_default();
                let actions =
                    if ["GET", "HEAD"].contains(&&*request.method) { "pull" } else { "pull,push" };
                let scope = format!("repository:{name}:{actions}");
                if sent == format!("Bearer repository:{name}:pull,push") {
                    return None;
                }

                let realm = format!("{}/token", self.base);
                (
                    format!("Bearer {scope}"),
                    format!("Bearer realm=\"{realm}\",service=\"test\",scope=\"{scope}\""),
                )
            }
        };

        if sent == expected {
            return None;
        }
        Some(oci_error(401, "UNAUTHORIZED").header("WWW-Authenticate", &challenge))
    }

    /// The token endpoint. It issues the requested scope as the token.
    fn token(&self, request: &Request) -> Reply {
        let OciAuth::Token(login) = &self.auth else {
            return oci_error(404, "NOT_FOUND");
        };
        if request.header("authorization") != Some(&basic(login)) {
            return oci_error(401, "UNAUTHORIZED");
        }

        Reply::json(&json!({ "token": query_value(request, "scope") }))
    }

    fn upload(&mut self, name: &str, id: &str, request: &Request) -> Reply {
        if self.broken.as_deref() == Some(name) {
            return oci_error(500, "UNKNOWN");
        }

        let upload_url = |id: &str| format!("/v2/{name}/blobs/uploads/{id}");
        if request.method == "POST" {
            let mounted = query_value(request, "from").and_then(|from| {
                let digest = query_value(request, "mount")?;
                Some((digest.clone(), self.repositories.get(&from)?.blobs.get(&digest)?.clone()))
            });
            if let Some((digest, blob)) = mounted {
                self.repositories.entry(name.to_owned()).or_default().blobs.insert(digest, blob);
                return Reply::status(201);
            }

            let id = format!("u{}", request.number);
            self.uploads.insert(id.clone(), Vec::new());
            return Reply::status(202).header("Location", &upload_url(&id));
        }

        let Some(upload) = self.uploads.get_mut(id) else {
            return oci_error(404, "BLOB_UPLOAD_UNKNOWN");
        };

        // Like some large registries, this one accepts no chunks.
        if request.method != "PUT" {
            return oci_error(405, "UNSUPPORTED");
        }
        if request.body.starts_with(b"PK")
            && let Some(status) = self.upload_failure.take()
        {
            upload.extend(&request.body[..request.body.len() / 2]);
            return oci_error(status, "UNAVAILABLE");
        }

        upload.extend(&request.body);
        let blob = self.uploads.remove(id).unwrap_or_default();
        let digest = oci_digest(&blob);
        if query_value(request, "digest") != Some(digest.clone()) {
            return oci_error(400, "DIGEST_INVALID");
        }

        self.repositories.entry(name.to_owned()).or_default().blobs.insert(digest, blob.into());
        Reply::status(201)
    }

    fn blob(&mut self, name: &str, digest: &str, _: &Request) -> Reply {
        if self.broken.as_deref() == Some(name) {
            return oci_error(500, "UNKNOWN");
        }

        match self.repositories.get(name).and_then(|repository| repository.blobs.get(digest)) {
            Some(blob) => Reply::file("application/octet-stream", blob.clone()),
            None => oci_error(404, "BLOB_UNKNOWN"),
        }
    }

    fn show_due_tags(&mut self) {
        while let Some(TagChange { repository, tag, digest }) = self.lag.next_due() {
            let tags = &mut self.repositories.entry(repository).or_default().tags;
            match digest {
                Some(digest) => _ = tags.insert(tag, digest),
                None => _ = tags.remove(&tag),
            }
        }
    }

    fn manifest(&mut self, name: &str, reference: &str, request: &Request) -> Reply {
        let reply = self.respond_for_manifest(name, reference, request);
        self.lag.count_request();
        self.show_due_tags();
        reply
    }

    fn respond_for_manifest(&mut self, name: &str, reference: &str, request: &Request) -> Reply {
        let change = |tag: &str, digest| TagChange {
            repository: name.to_owned(),
            tag: tag.to_owned(),
            digest,
        };
        let Some(repository) = self.repositories.get_mut(name) else {
            return oci_error(404, "NAME_UNKNOWN");
        };

        match request.method.as_str() {
            "PUT" => {
                let is_known = |digest: &String| {
                    repository.blobs.contains_key(digest)
                        || repository.manifests.contains_key(digest)
                };
                if !references(&request.body).iter().all(is_known) {
                    return oci_error(400, "MANIFEST_BLOB_UNKNOWN");
                }

                let digest = oci_digest(&request.body);
                if let Some((status, code)) = self.tag_refusal
                    && repository.tags.get(reference).is_some_and(|old| *old != digest)
                {
                    return oci_error(status, code);
                }

                let media_type = request.header("content-type").unwrap_or_default().to_owned();
                repository.manifests.insert(digest.clone(), (media_type, request.body.clone()));
                let lost = self.lost_push.take_if(|(lost, tag)| lost == name && tag == reference);
                if !reference.starts_with("sha256:") && lost.is_none() {
                    self.lag.add(change(reference, Some(digest)));
                }
                Reply::status(201)
            }
            "DELETE" if self.forbids_delete => oci_error(405, "UNSUPPORTED"),
            "DELETE" if self.lag.ignores_deletion(reference) => Reply::status(202),
            "DELETE" => {
                // A tag that is deleted late needs its manifest until then.
                if self.lag.kind != Some(OciLag::LateTags) {
                    repository.manifests.remove(reference);
                }
                for (tag, digest) in &repository.tags {
                    if tag == reference || digest == reference {
                        self.lag.add(change(tag, None));
                    }
                }
                self.lag.lists.remove(name);
                Reply::status(202)
            }
            _ => match repository.manifest(reference) {
                Some((media_type, bytes)) => Reply::body(bytes.clone())
                    .header("Content-Type", media_type)
                    .header("Docker-Content-Digest", &oci_digest(bytes)),
                None => oci_error(404, "MANIFEST_UNKNOWN"),
            },
        }
    }

    fn list(&mut self, name: &str, _: &str, request: &Request) -> Reply {
        let current = self.repositories.get(name).map(|own| own.tags.keys().cloned().collect());
        let all = if self.lag.kind == Some(OciLag::CachedList) {
            let cached = self.lag.lists.entry(name.to_owned());
            Some(cached.or_insert(current.unwrap_or_default()).clone())
        } else {
            current
        };
        let Some(all) = all else { return oci_error(404, "NAME_UNKNOWN") };

        let last = query_value(request, "last").unwrap_or_default();
        let mut rest = all.iter().filter(|tag| **tag > last);
        let tags: Vec<&String> = rest.by_ref().take(PAGE_SIZE).collect();

        let reply = Reply::json(&json!({ "name": name, "tags": tags }));
        match (rest.next(), tags.last()) {
            (Some(_), Some(last)) => reply.header(
                "Link",
                &format!("</v2/{name}/tags/list?n={PAGE_SIZE}&last={last}>; rel=\"next\""),
            ),
            _ => reply,
        }
    }
}

/// The content that a manifest refers to.
fn references(manifest: &[u8]) -> Vec<String> {
    let manifest: Value = serde_json::from_slice(manifest).expect("a manifest is JSON");
    let lists = ["layers", "manifests"].iter().filter_map(|name| manifest[*name].as_array());
    let all = lists.flatten().chain(manifest.get("config"));
    all.filter_map(|descriptor| Some(descriptor["digest"].as_str()?.to_owned())).collect()
}

fn oci_digest(bytes: &[u8]) -> String {
    format!("sha256:{}", hex(&Sha256::digest(bytes)))
}

pub(super) fn basic(login: &str) -> String {
    format!("Basic {}", STANDARD.encode(login))
}

pub(super) fn oci_error(status: u16, code: &str) -> Reply {
    Reply::json(&json!({ "errors": [{ "code": code, "message": "the test says so" }] }))
        .with_status(status)
}

pub(super) fn query_value(request: &Request, name: &str) -> Option<String> {
    let url = url::Url::parse(&format!("https://test{}", request.target)).ok()?;
    url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}
