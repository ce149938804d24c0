//! Errors from OCI registries.

use serde::Deserialize;

use crate::address::{OciNameError, OciRepository};
use crate::auth::OciLoginError;
use crate::document::{JsonError, json};
use crate::failure::{Classification, Classify, ExitCode};
use crate::http::{Answer, HttpError, allow_hint};
use crate::secret::RedactedUrl;

/// Why a registry gave no usable answer.
#[derive(Debug, thiserror::Error)]
pub enum OciError {
    #[error(transparent)]
    Http(#[from] HttpError),
    #[error(transparent)]
    Login(#[from] OciLoginError),
    #[error(transparent)]
    Name(#[from] OciNameError),
    #[error("`{registry}` {}", if *has_login { "does not accept the login" } else { "requires a login" })]
    Unauthorized {
        registry: String,
        /// Whether a login was sent.
        has_login: bool,
    },
    /// Somebody else has named the registry.
    #[error("`{registry}` requires a login, which is sent only to registries that you specified")]
    Withheld { registry: String },
    /// The registry gives a reason, or at least a status.
    #[error("the registry refuses {what}: {reason}")]
    Refused {
        /// Completes "the registry refuses …".
        what: &'static str,
        reason: String,
        /// The code of the registry's first error, such as `DENIED`.
        code: String,
        status: u16,
    },
    #[error("the registry's answer from `{url}` is not valid")]
    Malformed { url: RedactedUrl, source: JsonError },
    #[error("`{url}` sends other content than the requested one")]
    Mismatch { url: RedactedUrl },
    #[error("the manifests of `{repository}` need too much memory")]
    TooLarge { repository: OciRepository },
    #[error("the token server of `{url}` does not have an https address")]
    UnsafeTokenServer { url: RedactedUrl },
}

#[derive(Deserialize)]
struct Report {
    #[serde(default)]
    errors: Vec<Reason>,
}

#[derive(Default, Deserialize)]
struct Reason {
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
}

impl OciError {
    /// The error that an answer describes.
    pub(super) fn of_answer(what: &'static str, answer: &Answer) -> Self {
        let report = json::from_slice::<Report>(&answer.body).ok();
        let first = report.and_then(|it| it.errors.into_iter().next()).unwrap_or_default();
        let (status, code, message) = (answer.status, short(&first.code), first.message);
        let reason = match (code.as_str(), message.as_str()) {
            ("", _) => format!("status {status}"),
            (code, "") => code.to_owned(),
            (code, message) => format!("{message} ({code})"),
        };
        Self::Refused { what, reason: short(&reason), code, status }
    }
}

impl OciError {
    /// Whether the registry does not have what it was asked for.
    pub fn is_absence(&self) -> bool {
        matches!(self, Self::Http(HttpError::UnexpectedStatus { status: 404, .. }))
    }
}

fn short(text: &str) -> String {
    crate::secret::excerpt(text, 200).replace(char::is_control, "")
}

impl Classify for OciError {
    fn classify(&self) -> Classification {
        match self {
            Self::Http(error) => error.classify(),
            Self::Login(error) => error.classify(),
            Self::Name(error) => error.classify(),
            Self::Unauthorized { registry, .. } => ExitCode::Authentication
                .hint(format!("log in with `docker login {registry}` or `podman login {registry}`")),
            Self::Withheld { registry } => ExitCode::Authentication.hint(allow_hint(registry)),
            Self::Refused { status: 401 | 403, .. } => ExitCode::Authentication
                .hint("the login needs permission to read the repository, and to write and delete for a mirror"),
            Self::Refused { code, .. } if code == "NAME_UNKNOWN" => {
                ExitCode::NotFound.hint("create the repository first, if the registry does not do that itself")
            }
            Self::Refused { what: "to delete a manifest", .. } => ExitCode::Remote
                .hint("allow deletions in the settings of the registry; Docker's needs `REGISTRY_STORAGE_DELETE_ENABLED=true`"),
            Self::Refused { status: 404, .. } => ExitCode::NotFound.into(),
            Self::Refused { .. } | Self::Malformed { .. } | Self::TooLarge { .. } => {
                ExitCode::Remote.into()
            }
            Self::Mismatch { .. } => ExitCode::Verification
                .hint("the registry's copy is damaged or exchanged: delete its tag, let the registry collect its garbage, and run `provender mirror` again"),
            Self::UnsafeTokenServer { .. } => ExitCode::Authentication
                .hint("logins are only sent over TLS; ask the operator of the registry to change its `realm`"),
        }
    }
}
