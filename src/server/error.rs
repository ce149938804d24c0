//! Responses that are not a success, in the form in which the tools show them (facts/serving 6.3).

use axum::http::header::{ALLOW, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use hyper::ext::ReasonPhrase;

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_mirror::{Catalog, Entry, EntryId, Status, index};

/// An HTTP error status and its reason. The tools print either the reason phrase or the body, so
/// the reason is sent as both.
///
/// Handlers return this type for a failed request. The client sees the reason, so the reason must
/// not name the server's storage or a private URL. Converting a `Diagnostic` logs its details, and
/// yields a generic 500.
#[derive(Debug, Clone)]
pub(super) struct RequestError {
    pub(super) status: StatusCode,
    pub(super) reason: String,
}

impl RequestError {
    pub(super) fn new(status: StatusCode, reason: impl Into<String>) -> Self {
        Self { status, reason: reason.into() }
    }

    pub(super) fn not_found() -> Self {
        Self::new(StatusCode::NOT_FOUND, "not in this mirror")
    }

    /// The 404 for a stored provider that is unsigned, which the registry protocol cannot offer.
    pub(super) fn unsigned() -> Self {
        Self::new(StatusCode::NOT_FOUND, "unsigned, so it needs a `network_mirror` block")
    }

    pub(super) fn bad_request(reason: &str) -> Self {
        Self::new(StatusCode::BAD_REQUEST, reason)
    }

    pub(super) fn internal(reason: &str) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, reason)
    }

    pub(super) fn is_unknown_path(&self) -> bool {
        matches!(self.status, StatusCode::NOT_FOUND | StatusCode::BAD_REQUEST)
    }

    /// Fails unless `entry` is listed. The tools take 403 for a problem with credentials, so the
    /// status is 410.
    pub(super) fn unless_listed(catalog: &Catalog, entry: &Entry) -> Result<(), Self> {
        if entry.status().is_listed() {
            return Ok(());
        }

        let mut reason = format!("{} is {}", catalog.entry_name(entry), entry.status());
        if matches!(entry.status(), Status::Pruned { .. }) {
            reason.push_str(
                "; until the grace period ends, `provender mirror --offline` brings it back",
            );
        }

        Err(Self::new(StatusCode::GONE, reason))
    }

    /// Fails if a version with this status must not be pulled.
    pub(super) fn blocked(catalog: &Catalog, id: &EntryId, status: &Status) -> Result<(), Self> {
        match status {
            Status::Listed | Status::Pruned { .. } => Ok(()),
            Status::Denied { .. } | Status::HeldBack { .. } => {
                let name = catalog.name();
                let version = id.version().unwrap_or_default();
                Err(Self::new(StatusCode::GONE, format!("{name} {version} is {status}")))
            }
        }
    }

    /// Fails with 410 and the reasons if the rules block every version. An empty list would not do,
    /// because the tools do not print its warnings.
    pub(super) fn unless_any_listed(catalog: &Catalog) -> Result<(), Self> {
        if catalog.entries().any(|entry| entry.status().is_listed()) {
            return Ok(());
        }

        let reasons = index::status_warnings(catalog);
        if reasons.is_empty() {
            Ok(())
        } else {
            Err(Self::new(StatusCode::GONE, reasons.join("; ")))
        }
    }
}

/// Logs the error. The client does not get it, since it names the mirror's storage.
impl From<Diagnostic> for RequestError {
    fn from(error: Diagnostic) -> Self {
        tracing::warn!("{}", with_causes(&error));
        Self::internal("the server cannot read its mirror")
    }
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        let mut response = (self.status, format!("{}\n", self.reason)).into_response();
        if let Ok(phrase) = ReasonPhrase::try_from(self.reason) {
            response.extensions_mut().insert(phrase);
        }

        let headers = response.headers_mut();
        if self.status == StatusCode::UNAUTHORIZED {
            // The challenge makes git ask for a password.
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"provender\""));
        } else if self.status == StatusCode::METHOD_NOT_ALLOWED {
            headers.insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
        }

        response
    }
}
