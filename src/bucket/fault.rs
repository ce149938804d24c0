//! Turns errors of the `object_store` library, which quote whole answers, into sentences with advice.

use std::error::Error;
use std::io;
use std::path::Path;

use crate::bucket::place::BucketKind;
use crate::bucket::transfer::TransferError;
use crate::disk::{DiskError, RemoteFault};
use crate::failure::{Classification, Classify, ExitCode, with_causes};
use crate::http::HttpError;

/// Why a store refuses a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Refusal {
    Missing,
    /// The whole bucket is missing.
    NoBucket,
    Denied,
    /// The credentials are wrong or have expired.
    Unknown,
    /// The bucket is in another region than the request says.
    Region,
    Full,
    /// The server has a problem.
    Failing,
    /// An object has a name like `a//b` or `../a`.
    Name,
    Other,
}

impl Refusal {
    fn of(error: &object_store::Error) -> Self {
        if matches!(error, object_store::Error::InvalidPath { .. }) {
            return Self::Name;
        }
        let text = error.to_string();
        let is_missing = matches!(error, object_store::Error::NotFound { .. });
        let by_code = code(&text).and_then(Self::of_code);
        let by_status = || status(&text).map(Self::of_status);
        by_code
            .or_else(|| is_missing.then_some(Self::Missing))
            .or_else(by_status)
            .unwrap_or(Self::Other)
    }

    /// What the codes of S3, compatible stores, Google and Azure mean.
    fn of_code(code: &str) -> Option<Self> {
        Some(match code {
            "NoSuchBucket" | "ContainerNotFound" => Self::NoBucket,
            "AuthenticationFailed"
            | "ExpiredToken"
            | "InvalidAccessKeyId"
            | "InvalidToken"
            | "SignatureDoesNotMatch" => Self::Unknown,
            "AccessDenied" => Self::Denied,
            "AuthorizationHeaderMalformed" => Self::Region,
            "InsufficientStorage" | "QuotaExceeded" | "XMinioAdminBucketQuotaExceeded" => {
                Self::Full
            }
            _ => return code.parse().ok().map(Self::of_status),
        })
    }

    fn of_status(status: u16) -> Self {
        match status {
            401 => Self::Unknown,
            403 => Self::Denied,
            // For objects, the library has an error of its own.
            404 => Self::NoBucket,
            507 => Self::Full,
            500..=599 => Self::Failing,
            _ => Self::Other,
        }
    }

    fn message(self) -> &'static str {
        match self {
            Self::Missing => "it does not exist",
            Self::NoBucket => "the bucket does not exist",
            Self::Denied => "the server denies access",
            Self::Unknown => "the server does not accept the credentials",
            Self::Region => "the bucket is in another region",
            Self::Full => "the bucket is full",
            Self::Failing => "the server has a problem",
            Self::Name => "it has an object whose name is not a path, such as `a//b` or `../a`",
            Self::Other => "the request failed; `-v` prints why",
        }
    }

    fn classify(self, kind: BucketKind) -> Classification {
        match self {
            Self::Missing => ExitCode::NotFound.into(),
            Self::NoBucket => {
                ExitCode::NotFound.hint("create the bucket, or correct its name and region")
            }
            Self::Denied => ExitCode::Authentication.hint(
                "the credentials need permission to list the bucket and read its objects, and also to write and delete them for a mirror",
            ),
            Self::Unknown => ExitCode::Authentication.hint(kind.credentials_hint()),
            Self::Region => ExitCode::Remote
                .hint("use the region of the bucket, in `AWS_REGION` or in the module source"),
            Self::Full => ExitCode::Remote
                .hint("raise the quota of the bucket, or delete what is not needed in it"),
            Self::Failing => ExitCode::Remote.hint("try again later"),
            Self::Name => ExitCode::Verification.into(),
            Self::Other => ExitCode::Remote.into(),
        }
    }
}

/// The error for an `action` on the object or directory `place`.
pub(super) fn fault(
    kind: BucketKind,
    action: &'static str,
    place: &Path,
    error: &object_store::Error,
) -> DiskError {
    tracing::info!("{}", loggable(error));
    let of_system = match Refusal::of(error) {
        Refusal::Missing => io::ErrorKind::NotFound,
        Refusal::Denied | Refusal::Unknown => io::ErrorKind::PermissionDenied,
        Refusal::NoBucket
        | Refusal::Region
        | Refusal::Full
        | Refusal::Failing
        | Refusal::Name
        | Refusal::Other => io::ErrorKind::Other,
    };
    DiskError::on(action, place)(io::Error::new(of_system, described(kind, error)))
}

/// The error for an `action` that moves an object between `place` and the local `file`.
pub(super) fn transfer_fault(
    kind: BucketKind,
    action: &'static str,
    place: &Path,
    file: &Path,
    error: TransferError,
) -> DiskError {
    match error {
        TransferError::Store(error) => fault(kind, action, place, &error),
        TransferError::Disk(error) => DiskError::on(action, file)(error),
        TransferError::Silent | TransferError::Trickle => {
            DiskError::on(action, place)(io::Error::other(error))
        }
        TransferError::TooLarge { .. } => {
            let (message, advice) = (error.to_string(), ExitCode::Verification.into());
            DiskError::on(action, place)(io::Error::other(RemoteFault { message, advice }))
        }
    }
}

/// The error for settings in the environment that cannot be used.
pub(super) fn setup_fault(
    kind: BucketKind,
    place: &Path,
    error: &object_store::Error,
) -> DiskError {
    let cause = error.source().map_or_else(|| error.to_string(), ToString::to_string);
    let cause = without_quotation(&cause);
    let message = format!("its settings in the environment cannot be used: {cause}");
    let advice = ExitCode::Authentication.hint(kind.credentials_hint());
    DiskError::on("open", place)(io::Error::other(RemoteFault { message, advice }))
}

/// The connector has masked answers with an error status, but not those that the library cannot parse.
fn loggable(error: &object_store::Error) -> String {
    let text = error.to_string();
    let shown = without_quotation(&text);
    if status(&shown).is_some() { text } else { shown }
}

/// Errors quote a key file or an answer with credentials that they cannot parse. A variable for the path of
/// a key may contain the key itself.
fn without_quotation(text: &str) -> String {
    text.split_once(['{', '"']).map_or_else(|| text.to_owned(), |(start, _)| format!("{start}***"))
}

/// Whether only the object is missing, and not the whole bucket.
pub(super) fn is_absence(error: &object_store::Error) -> bool {
    Refusal::of(error) == Refusal::Missing
}

fn described(kind: BucketKind, error: &object_store::Error) -> RemoteFault {
    let mut causes = std::iter::successors(error.source(), |cause| (*cause).source());
    if let Some(cause) = causes.find_map(|cause| cause.downcast_ref::<HttpError>()) {
        let advice = match () {
            () if matches!(cause, HttpError::NoBucketCredentials) => {
                Refusal::Unknown.classify(kind)
            }
            () if matches!(cause, HttpError::BucketElsewhere { .. }) => {
                Refusal::Region.classify(kind)
            }
            () => cause.classify(),
        };
        return RemoteFault { message: with_causes(cause), advice };
    }
    let text = error.to_string();
    let refusal = Refusal::of(error);
    let message = match (code(&text), element(&text, "Message")) {
        (Some(code), Some(message)) => format!("the server responded with `{code}`: {message}"),
        (Some(code), None) => format!("the server responded with `{code}`"),
        (None, _) => refusal.message().to_owned(),
    };
    RemoteFault { message, advice: refusal.classify(kind) }
}

/// The code in the answer that an error quotes. The library has others for objects that cannot be
/// deleted.
fn code(text: &str) -> Option<&str> {
    let of_deletion = || Some(text.split_once("(code: ")?.1.split_once(')')?.0);
    element(text, "Code").or_else(of_deletion)
}

/// The status of the answer that an error quotes.
fn status(text: &str) -> Option<u16> {
    text.split_once("status code: ")?.1.get(..3)?.parse().ok()
}

/// The first line in the first XML element with this name in an error document. Azure adds others for
/// its support.
fn element<'t>(text: &'t str, name: &str) -> Option<&'t str> {
    let (_, rest) = text.split_once(&format!("<{name}>"))?;
    let (value, _) = rest.split_once(&format!("</{name}>"))?;
    let line = value.lines().next()?.trim();
    (line.len() < 300 && !line.contains(char::is_control)).then_some(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_in_place_of_its_path_is_not_printed() {
        let source = "cannot open {\"private_key\": \"hunter2\"}".into();
        let error = object_store::Error::Generic { store: "S3", source };
        let error = setup_fault(BucketKind::S3, Path::new("b"), &error);
        assert!(with_causes(&error).ends_with("cannot open ***"));
    }

    #[test]
    fn answer_that_cannot_be_parsed_is_not_logged() {
        for (source, expected) in [
            ("invalid type: string \"status code: 200 hunter2\"", "string ***"),
            ("status code: 400: {\"error\": 1}", "{\"error\": 1}"),
        ] {
            let error = object_store::Error::Generic { store: "S3", source: source.into() };
            assert!(loggable(&error).ends_with(expected), "{source}");
        }
    }
}
