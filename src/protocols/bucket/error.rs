//! Converts errors of the `object_store` library, which quote whole responses, to short messages
//! with hints and error kinds.

use std::error::Error;
use std::io;
use std::path::Path;

use ErrorKind::{Authentication, NotFound, Remote, Verification};

use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs::{DiskError, RemoteIoError};

use crate::bucket::connector::{ErrorResponse, split_element};
use crate::bucket::location::BucketKind;
use crate::bucket::transfer::TransferError;
use crate::http::HttpError;

const BUCKET_HINT: &str = "create the bucket, or correct its name and region";
const ACCESS_HINT: &str = "the credentials need permission to list the bucket and read its objects, and also to write and delete them for a mirror";
const REGION_HINT: &str = "use the region of the bucket, in `AWS_REGION` or in the module source";
const QUOTA_HINT: &str = "raise the quota of the bucket, or delete what is not needed in it";

/// Why a store refuses a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StoreErrorKind {
    NoSuchObject,
    /// The whole bucket is missing.
    NoSuchBucket,
    AccessDenied,
    /// The credentials are wrong or have expired.
    InvalidCredentials,
    /// The bucket is in another region than the request says.
    WrongRegion,
    QuotaExceeded,
    /// The server has a problem.
    ServerError,
    /// An object has a name like `a//b` or `../a`.
    InvalidKey,
    Other,
}

impl StoreErrorKind {
    fn from_error(error: &object_store::Error) -> Self {
        if matches!(error, object_store::Error::InvalidPath { .. }) {
            return Self::InvalidKey;
        }

        let text = error.to_string();
        let is_missing = matches!(error, object_store::Error::NotFound { .. });
        parse_error_code(&text)
            .and_then(Self::from_code)
            .or_else(|| is_missing.then_some(Self::NoSuchObject))
            .or_else(|| response_status(error).map(Self::from_status))
            .unwrap_or(Self::Other)
    }

    /// Classifies an error code of S3, a compatible store, Google or Azure; `None` for an unknown
    /// code.
    fn from_code(code: &str) -> Option<Self> {
        Some(match code {
            "NoSuchBucket" | "ContainerNotFound" => Self::NoSuchBucket,
            "AuthenticationFailed"
            | "ExpiredToken"
            | "InvalidAccessKeyId"
            | "InvalidToken"
            | "SignatureDoesNotMatch" => Self::InvalidCredentials,
            "AccessDenied" => Self::AccessDenied,
            "AuthorizationHeaderMalformed" => Self::WrongRegion,
            "InsufficientStorage" | "QuotaExceeded" | "XMinioAdminBucketQuotaExceeded" => {
                Self::QuotaExceeded
            }
            _ => return code.parse().ok().map(Self::from_status),
        })
    }

    fn from_status(status: u16) -> Self {
        match status {
            401 => Self::InvalidCredentials,
            403 => Self::AccessDenied,
            // The library reports a missing object as `NotFound`, so this 404 is about the bucket.
            404 => Self::NoSuchBucket,
            507 => Self::QuotaExceeded,
            500..=599 => Self::ServerError,
            _ => Self::Other,
        }
    }

    /// The error for a response that has no explanation of its own.
    fn describe(self, kind: BucketKind) -> RemoteIoError {
        let (message, error_kind, hint) = match self {
            Self::NoSuchObject => ("it does not exist", NotFound, None),
            Self::NoSuchBucket => ("the bucket does not exist", NotFound, Some(BUCKET_HINT)),
            Self::AccessDenied => ("the server denies access", Authentication, Some(ACCESS_HINT)),
            Self::InvalidCredentials => {
                let hint = kind.credentials_hint();
                ("the server does not accept the credentials", Authentication, Some(hint))
            }
            Self::WrongRegion => ("the bucket is in another region", Remote, Some(REGION_HINT)),
            Self::QuotaExceeded => ("the bucket is full", Remote, Some(QUOTA_HINT)),
            Self::ServerError => ("the server has a problem", Remote, Some("try again later")),
            Self::InvalidKey => (
                "it has an object whose name is not a path, such as `a//b` or `../a`",
                Verification,
                None,
            ),
            Self::Other => ("the request failed; `-v` prints why", Remote, None),
        };
        RemoteIoError { message: message.to_owned(), classification: error_kind.hints(hint) }
    }
}

/// The error for an `action`, such as `read`, on the object or directory at `location`. Its I/O
/// kind is `NotFound` only if the object is missing, not if the bucket is.
pub fn store_error(
    kind: BucketKind,
    action: &'static str,
    location: &Path,
    error: &object_store::Error,
) -> DiskError {
    tracing::info!("{}", redact_for_log(error));

    let io_kind = match StoreErrorKind::from_error(error) {
        StoreErrorKind::NoSuchObject => io::ErrorKind::NotFound,
        StoreErrorKind::AccessDenied | StoreErrorKind::InvalidCredentials => {
            io::ErrorKind::PermissionDenied
        }
        StoreErrorKind::NoSuchBucket
        | StoreErrorKind::WrongRegion
        | StoreErrorKind::QuotaExceeded
        | StoreErrorKind::ServerError
        | StoreErrorKind::InvalidKey
        | StoreErrorKind::Other => io::ErrorKind::Other,
    };

    DiskError::wrap(action, location)(io::Error::new(io_kind, describe(kind, error)))
}

/// The error for an `action` that moves an object between `location` and the local `file`.
pub fn transfer_error(
    kind: BucketKind,
    action: &'static str,
    location: &Path,
    file: &Path,
    error: TransferError,
) -> DiskError {
    let remote_error = |error: &TransferError, classification| {
        let cause = RemoteIoError { message: error.to_string(), classification };
        DiskError::wrap(action, location)(io::Error::other(cause))
    };

    match error {
        TransferError::Store(error) => store_error(kind, action, location, &error),
        TransferError::Disk(error) => DiskError::wrap(action, file)(error),
        TransferError::Stalled | TransferError::TooSlow => {
            remote_error(&error, ErrorKind::Remote.hint("try again later"))
        }
        TransferError::TooLarge { .. } => remote_error(&error, ErrorKind::Verification.into()),
    }
}

/// The error for settings in the environment that cannot be used.
pub fn config_error(kind: BucketKind, location: &Path, error: &object_store::Error) -> DiskError {
    if let Some(cause) = describe_own_error(error) {
        return DiskError::wrap("open", location)(io::Error::other(cause));
    }

    let cause = error.source().map_or_else(|| error.to_string(), ToString::to_string);
    let cause = redact_quoted(&cause);
    let message = format!("its settings in the environment cannot be used: {cause}");
    let classification = ErrorKind::Authentication.hint(kind.credentials_hint());
    DiskError::wrap("open", location)(io::Error::other(RemoteIoError { message, classification }))
}

/// The text of `error` without secrets. The connector has masked them in error responses, but
/// `object_store` also quotes successful responses that it cannot parse.
fn redact_for_log(error: &object_store::Error) -> String {
    let text = error.to_string();
    if response_status(error).is_some() { text } else { redact_quoted(&text) }
}

/// Masks everything from the first `{` or `"` on. The library's errors quote key files and token
/// responses that it cannot parse, and paths, which contain the key if a variable is set wrongly.
fn redact_quoted(text: &str) -> String {
    text.split_once(['{', '"']).map_or_else(|| text.to_owned(), |(start, _)| format!("{start}***"))
}

/// Whether only the object is missing, and not the whole bucket.
pub fn is_not_found(error: &object_store::Error) -> bool {
    StoreErrorKind::from_error(error) == StoreErrorKind::NoSuchObject
}

/// Whether the bucket or its disk has no room left.
pub fn is_full(error: &object_store::Error) -> bool {
    StoreErrorKind::from_error(error) == StoreErrorKind::QuotaExceeded
}

/// Whether the store has failed to delete one of several keys for a reason that passes. It reports
/// that in a successful response.
pub fn is_transient_for_key(error: &object_store::Error) -> bool {
    let text = error.to_string();
    let is_transient = |code| ["InternalError", "ServiceUnavailable", "SlowDown"].contains(&code);

    response_status(error).is_none() && parse_error_code(&text).is_some_and(is_transient)
}

/// Whether the store lacks a feature that the request needs.
pub fn is_not_implemented(error: &object_store::Error) -> bool {
    matches!(error, object_store::Error::NotImplemented { .. })
        || response_status(error) == Some(501)
}

/// Recovers a [`Diagnostic`] of ours that `object_store` has wrapped, with its message, error kind
/// and hints.
fn describe_own_error(error: &object_store::Error) -> Option<RemoteIoError> {
    let cause = find_cause::<Diagnostic>(error)?;
    Some(RemoteIoError { message: with_causes(cause), classification: cause.classify() })
}

fn describe(kind: BucketKind, error: &object_store::Error) -> RemoteIoError {
    if let Some(own) = describe_own_error(error) {
        return own;
    }

    if let Some(cause) = find_cause::<HttpError>(error) {
        let classification = if matches!(cause, HttpError::NoBucketCredentials) {
            StoreErrorKind::InvalidCredentials.describe(kind).classification
        } else if matches!(cause, HttpError::BucketRedirect { .. }) {
            StoreErrorKind::WrongRegion.describe(kind).classification
        } else {
            cause.classify()
        };
        return RemoteIoError { message: with_causes(cause), classification };
    }

    let text = error.to_string();
    let plain = StoreErrorKind::from_error(error).describe(kind);
    let message = match (parse_error_code(&text), xml_element(&text, "Message")) {
        (Some(code), Some(message)) => format!("the server responded with `{code}`: {message}"),
        (Some(code), None) => format!("the server responded with `{code}`"),
        (None, _) => return plain,
    };
    RemoteIoError { message, ..plain }
}

/// The code in the response that an error quotes. A failed deletion has it as `(code: …)`.
fn parse_error_code(text: &str) -> Option<&str> {
    if let Some(code) = xml_element(text, "Code") {
        return Some(code);
    }

    let (_, rest) = text.split_once("(code: ")?;
    let (code, _) = rest.split_once(')')?;
    Some(code)
}

/// The HTTP status behind `error`. `None` without an error response, and for statuses that
/// `object_store` handles itself, such as 412.
fn response_status(error: &object_store::Error) -> Option<u16> {
    find_cause::<ErrorResponse>(error).map(|response| response.status)
}

fn find_cause<E: Error + 'static>(error: &object_store::Error) -> Option<&E> {
    let mut causes = std::iter::successors(error.source(), |cause| (*cause).source());
    causes.find_map(|cause| cause.downcast_ref())
}

/// The first line in the first XML element with this name in an error document. Azure appends lines
/// with a request id.
fn xml_element<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    let (_, value, _) = split_element(text, name)?;
    let line = value.lines().next()?.trim();
    (line.len() < 300 && !line.contains(char::is_control)).then_some(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_given_instead_of_its_path_is_not_printed() {
        let source = "cannot open {\"private_key\": \"hunter2\"}".into();
        let error = object_store::Error::Generic { store: "S3", source };

        let error = config_error(BucketKind::S3, Path::new("b"), &error);

        assert!(with_causes(&error).ends_with("cannot open ***"));
    }

    #[test]
    fn unparsable_response_is_not_logged() {
        let source = "invalid type: string \"hunter2\"".into();
        let error = object_store::Error::Generic { store: "S3", source };
        assert!(redact_for_log(&error).ends_with("string ***"));
    }

    #[test]
    fn status_comes_from_the_response_and_not_from_its_text() {
        let body = "\"status code: 501\"".to_owned();
        let source = ErrorResponse { status: 403, body }.into();
        let error = object_store::Error::Generic { store: "S3", source };

        assert_eq!(StoreErrorKind::from_error(&error), StoreErrorKind::AccessDenied);
        assert!(!is_not_implemented(&error));
        assert!(redact_for_log(&error).ends_with("501\""));
    }
}
