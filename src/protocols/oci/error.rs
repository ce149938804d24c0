//! Errors from OCI registries.

use serde::Deserialize;
use url::Url;

use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Hint, hint, shell,
};
use provender_foundation::json;
use provender_foundation::secret::RedactedUrl;

use crate::http::{
    HttpError, RequestedResource, Response, ResponseDetails, SentAuthentication, refusal_reason,
};
use crate::oci::manifest::ArtifactType;

/// The action of a push that replaces the manifest of a tag.
pub(super) const MOVE_TAG: &str = "to move an existing tag";

/// The actions of a push whose format the registry refuses.
const STORE_INDEX: &str = "an index of OpenTofu's packages";
const STORE_ARTIFACT: &str = "a manifest with an `artifactType`";

const ARTIFACT_TYPES_HINT: &str = "a mirror needs a registry that accepts any artifact type, which gitlab.com does not; in a self-managed GitLab, set `REGISTRY_FF_DYNAMIC_MEDIA_TYPES=true` for the registry";

const MUTABLE_TAGS_HINT: &str = "a mirror needs mutable tags; turn off tag immutability for its repositories, and let your login overwrite tags";

/// Why a request to an OCI registry failed.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub enum OciError {
    Http(#[from] HttpError),
    /// The registry requires a login, or does not accept the one that was sent.
    Unauthorized(Diagnostic),
    /// The registry responded with an unexpected status.
    #[error("the registry refuses {action}: {reason}")]
    Rejected {
        /// The refused operation, such as "to list tags". It follows "the registry refuses" in the
        /// message.
        action: &'static str,
        reason: String,
        /// The code of the registry's first error, such as `DENIED`.
        code: String,
        status: u16,
        details: Box<ResponseDetails>,
    },
    Other(#[from] Diagnostic),
}

#[derive(Deserialize)]
struct ErrorResponse {
    #[serde(default)]
    errors: Vec<ErrorDetail>,
}

#[derive(Default, Deserialize)]
struct ErrorDetail {
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
    /// Any JSON. GitLab names the cause here, as text.
    #[serde(default)]
    detail: serde_json::Value,
}

impl OciError {
    /// The error that a response describes.
    pub(super) fn from_response(action: &'static str, response: &Response) -> Self {
        let body = json::from_slice::<ErrorResponse>(&response.body).ok();
        let first = body.and_then(|body| body.errors.into_iter().next()).unwrap_or_default();

        let status = response.status;
        let code = sanitize(&first.code);
        let reason = match (code.as_str(), first.message.as_str(), first.detail.as_str()) {
            // A proxy has its own format. The client has masked its secrets in the body.
            ("", _, _) => match refusal_reason(response, &response.final_url, &[]) {
                Some(reason) => format!("{reason} (status {status})"),
                None => format!("status {status}"),
            },
            (code, "", _) => code.to_owned(),
            (code, message, Some(detail)) if !detail.is_empty() => {
                format!("{message}: {detail} ({code})")
            }
            (code, message, _) => format!("{message} ({code})"),
        };

        Self::Rejected {
            action,
            reason: sanitize(&reason),
            code,
            status,
            details: Box::new(response.details.clone()),
        }
    }

    /// The error for a refused manifest. It names the type only if the registry objects to the format.
    pub(super) fn from_refused_manifest(artifact_type: ArtifactType, response: &Response) -> Self {
        let error = Self::from_response("to store a manifest", response);
        let Self::Rejected { code, status, .. } = &error else { return error };
        if *status != 415 && !["MANIFEST_INVALID", "UNSUPPORTED"].contains(&code.as_str()) {
            return error;
        }

        let action =
            if artifact_type == ArtifactType::Provider { STORE_INDEX } else { STORE_ARTIFACT };
        Self::from_response(action, response)
    }

    /// The error for content from `url` that does not have the requested digest.
    pub(super) fn mismatch(url: &Url) -> Self {
        let url = RedactedUrl::new(url);
        let hint = hint!(
            "the registry's copy is damaged or was replaced: delete its tag, let the registry collect its garbage, and run `provender mirror` again"
        );
        let message = format!("`{url}` sent content that differs from what was requested");
        ErrorKind::Verification.error(message).hint(hint).into()
    }
}

fn sanitize(text: &str) -> String {
    provender_foundation::secret::excerpt(text, 200).replace(char::is_control, "")
}

fn refusal_hints(details: &ResponseDetails) -> Vec<Hint> {
    if details.is_redirected {
        return ResponseDetails { sent: SentAuthentication::Nothing, ..details.clone() }
            .hints(RequestedResource::Document);
    }

    let login = shell::literal("docker login").value(&details.host);
    vec![match &details.sent {
        SentAuthentication::Login(source) => hint!(
            "the login from {source} needs permission to read the repository, and to write and delete for a mirror"
        ),
        SentAuthentication::Nothing | SentAuthentication::Token => {
            hint!("no login was sent; check the repository's name, and that you have run {login}")
        }
    }]
}

impl Classify for OciError {
    fn classify(&self) -> Classification {
        match self {
            Self::Http(error) => error.classify(),
            Self::Unauthorized(error) | Self::Other(error) => error.classify(),
            Self::Rejected { action: MOVE_TAG, status: 403, details, .. } => {
                let hints = refusal_hints(details).into_iter().chain([MUTABLE_TAGS_HINT.into()]);
                ErrorKind::Authentication.hints(hints)
            }
            Self::Rejected { action: MOVE_TAG, .. } => ErrorKind::Remote.hint(MUTABLE_TAGS_HINT),
            Self::Rejected { action: STORE_INDEX | STORE_ARTIFACT, status: 400 | 415, .. } => {
                ErrorKind::Remote.hint(ARTIFACT_TYPES_HINT)
            }
            Self::Rejected { status: 401 | 403, details, .. } => {
                ErrorKind::Authentication.hints(refusal_hints(details))
            }
            Self::Rejected { code, .. } if code == "NAME_UNKNOWN" => {
                ErrorKind::NotFound.hint("create the repository first, if the registry does not do that itself")
            }
            Self::Rejected { action: "to delete a manifest", .. } => ErrorKind::Remote
                .hint("allow deletions in the settings of the registry; Docker's needs `REGISTRY_STORAGE_DELETE_ENABLED=true`"),
            Self::Rejected { status: 413, .. } => ErrorKind::Remote
                .hint("raise the size limit for requests in the registry, or in the proxy in front of it"),
            Self::Rejected { status: 404, .. } => ErrorKind::NotFound.into(),
            Self::Rejected { details, .. } => {
                Classification::from(ErrorKind::Remote).with_request_failure(details.request_failure())
            }
        }
    }
}
