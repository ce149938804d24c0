//! Lists the tags of a repository, and pulls, pushes and deletes its manifests.

use serde::Deserialize;
use url::Url;

use provender_foundation::address::OciRepository;
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json;
use provender_foundation::secret::RedactedUrl;

use crate::http::{Method, RequestBody, Response, is_same_origin};
use crate::oci::client::{OciClient, OciRequest, Operation, repository_url};
use crate::oci::error::{MOVE_TAG, OciError};
use crate::oci::manifest::{ArtifactType, MAX_MANIFEST_BYTES, OciManifest};

/// The size limit for one page of tags or repositories.
const MAX_PAGE_SIZE: u64 = 8 << 20;

/// The limit on the tags of one repository, far above any real number.
const MAX_LIST_ENTRIES: usize = 500_000;

const MAX_TAG_LEN: usize = 128;

/// The number of attempts to push a manifest that another process pushes at the same time.
const MAX_ATTEMPTS: u32 = 5;

/// A manifest as the registry sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PulledManifest {
    pub digest: Sha256Digest,
    /// The parsed manifest; `None` if it is invalid or of another kind, such as a container image.
    pub manifest: Option<OciManifest>,
}

impl OciClient {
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

        Err(ErrorKind::Remote.error(format!("`{repository}` has too many tags")).into())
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
            max_size: MAX_MANIFEST_BYTES,
            ..self.request(Method::GET, repository, &format!("manifests/{reference}"))
        };

        let response = self.send_authenticated(oci_request).await?;
        match response.status {
            200 => {}
            404 => return Ok(None),
            _ => return Err(OciError::from_response("to send a manifest", &response)),
        }

        let manifest = OciManifest::parse(&response.body);
        if let Err(error) = &manifest {
            let url = RedactedUrl::new(&response.final_url);
            tracing::info!("`{url}` is not a valid manifest: {error}");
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
