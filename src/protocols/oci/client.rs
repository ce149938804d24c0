//! The client for OCI registries: tags and manifests. Its methods for blobs are in `blobs`, and
//! `auth` logs in.

use std::sync::Arc;

use serde::Deserialize;
use url::Url;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json;
use provender_foundation::secret::RedactedUrl;

use crate::http::{
    Client, DocumentRequest, Method, RequestBody, Response, RetryPolicy, SpecifiedBy,
    is_same_origin,
};
use crate::oci::auth::{AuthAttempts, AuthCache, Operation};
use crate::oci::credentials::OciCredentialStore;
use crate::oci::error::{MOVE_TAG, OciError};
use crate::oci::manifest::{ArtifactType, MAX_MANIFEST_BYTES, OciManifest};

/// The size limit for one page of tags or repositories.
const MAX_PAGE_SIZE: u64 = 8 << 20;
/// The limit on the tags of one repository, far above any real number.
const MAX_LIST_ENTRIES: usize = 500_000;
const MAX_TAG_LEN: usize = 128;
/// The number of attempts to push a manifest that another process pushes at the same time.
const MAX_ATTEMPTS: u32 = 5;

/// A client for OCI registries. It authenticates when a registry responds with 401, and caches the
/// result for each repository and operation. Clones share the cache.
///
/// The caller creates it with the store of the user's logins. A login is sent only over TLS, and
/// only to its registry and that registry's token server. Blobs, and manifests that are requested
/// by digest, are verified before they are returned.
#[derive(Debug, Clone)]
pub struct OciClient {
    pub(super) http: Client,
    pub(super) retry: RetryPolicy,
    pub(super) credentials: Arc<OciCredentialStore>,
    pub(super) auth_cache: Arc<AuthCache>,
    /// Whether the client may ask for permission to push in order to read.
    pub(super) is_writer: bool,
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
            let request = OciRequest {
                url,
                operation: Operation::ListTags,
                max_size: MAX_PAGE_SIZE,
                ..request
            };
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

    /// Deletes a tag, or the manifest with a digest and all its tags. Most registries accept only one
    /// kind of `reference`. A missing manifest is not an error.
    ///
    /// Fails if the request fails, or the registry refuses the login or the deletion.
    pub async fn delete_manifest(
        &self,
        repository: &OciRepository,
        reference: &str,
    ) -> Result<(), OciError> {
        let oci_request =
            self.request(Method::DELETE, repository, &format!("manifests/{reference}"));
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
}

/// The server of a repository. `docker.io` is only the name of Docker Hub, and leads to a web site.
pub(super) fn registry_host(repository: &OciRepository) -> &str {
    match repository.registry() {
        "docker.io" => "registry-1.docker.io",
        host => host,
    }
}

pub(super) fn repository_url(repository: &OciRepository, path: &str) -> Url {
    let text = format!("https://{}/v2/{}/{path}", registry_host(repository), repository.name());
    text.parse().expect("a repository has a valid registry and name")
}

#[derive(Deserialize)]
struct TagsResponse {
    tags: Option<Vec<String>>,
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
