//! [`ErrorKind`], the category of an error, and [`Classify`], which gives a typed error its kind and
//! hints.

use std::error::Error;

use crate::diagnostic::causes::{Reason, RequestFailure};
use crate::diagnostic::hint::Hint;
use crate::diagnostic::value::Diagnostic;

/// The error kind and the hints of a typed error.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Classification {
    /// The error kind.
    pub(crate) kind: ErrorKind,
    pub hints: Vec<Hint>,
    pub(super) reason: Option<Reason>,
    pub(super) denied_package: Option<String>,
    pub(super) request_failure: Option<RequestFailure>,
    pub(super) is_permanent: bool,
}

impl Classification {
    /// Sets whether a later run will fail in the same way; see [`Diagnostic::with_permanence`].
    #[must_use]
    pub fn with_permanence(self, is_permanent: bool) -> Self {
        Self { is_permanent, ..self }
    }

    /// See [`Diagnostic::with_reason`].
    #[must_use]
    pub fn with_reason(self, reason: Option<Reason>) -> Self {
        Self { reason, ..self }
    }

    /// See [`Diagnostic::with_denied_package`].
    #[must_use]
    pub fn with_denied_package(self, denied_package: Option<String>) -> Self {
        Self { denied_package, ..self }
    }

    /// See [`Diagnostic::with_request_failure`].
    #[must_use]
    pub fn with_request_failure(self, failure: impl Into<Option<RequestFailure>>) -> Self {
        Self { request_failure: failure.into(), ..self }
    }
}

/// Classifies an error by its kind alone, without hints.
impl From<ErrorKind> for Classification {
    fn from(kind: ErrorKind) -> Self {
        Self {
            kind,
            hints: Vec::new(),
            reason: None,
            denied_package: None,
            request_failure: None,
            is_permanent: false,
        }
    }
}

/// A typed error that `?` converts to a [`Diagnostic`].
///
/// Errors that callers match on are enums or structs that implement this trait. `Display` and
/// `source` supply the message and its causes; [`Self::classify`] adds the [`ErrorKind`] and the
/// hints. Advice belongs in the hints, never in the message.
pub trait Classify: Error {
    /// The error kind and the hints.
    fn classify(&self) -> Classification;

    /// The error kind.
    fn kind(&self) -> ErrorKind {
        self.classify().kind
    }

    /// The hints, which tell the user how to fix the error.
    fn hints(&self) -> Vec<Hint> {
        self.classify().hints
    }

    /// Copies message, causes, error kind and hints. Override it to add a location, or to keep the
    /// location of a [`Diagnostic`] in a transparent variant.
    fn to_diagnostic(&self) -> Diagnostic {
        self.classify().into_diagnostic(&self)
    }
}

impl<E: Classify> Classify for Box<E> {
    fn classify(&self) -> Classification {
        E::classify(self)
    }

    fn to_diagnostic(&self) -> Diagnostic {
        E::to_diagnostic(self)
    }
}

impl<E: Classify> From<E> for Diagnostic {
    fn from(error: E) -> Self {
        error.to_diagnostic()
    }
}

/// The kind of a failure. Callers use it to decide whether to go on, and `cli` maps it to an exit
/// code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ErrorKind {
    /// Local error, such as I/O, unreadable configuration or lock file, or a bug.
    Local,
    /// Invalid command line or project file.
    Usage,
    /// Authentication required or refused.
    Authentication,
    /// Verification failed: wrong digest or signature, or a malicious archive.
    Verification,
    /// A lock file does not match the configuration, or a check found other differences.
    Difference,
    /// Not found, or no version matches.
    NotFound,
    /// A rule denies the release, or may deny it. Programs see the name and the exit code of
    /// `NotFound`.
    Denied,
    /// Server unavailable after retries, or invalid response.
    Remote,
    /// The run was interrupted.
    Interrupted,
}

impl ErrorKind {
    /// One kind for each exit code, in the order of the manual.
    pub const ALL: [Self; 8] = [
        Self::Local,
        Self::Usage,
        Self::Authentication,
        Self::Verification,
        Self::Difference,
        Self::NotFound,
        Self::Remote,
        Self::Interrupted,
    ];

    /// This error kind with one hint.
    pub fn hint(self, hint: impl Into<Hint>) -> Classification {
        self.hints([hint])
    }

    /// This error kind with any number of hints.
    pub fn hints(self, hints: impl IntoIterator<Item: Into<Hint>>) -> Classification {
        Classification { hints: hints.into_iter().map(Into::into).collect(), ..self.into() }
    }

    /// The name in JSON reports, e.g. `not_found`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Usage => "usage",
            Self::Authentication => "authentication",
            Self::Verification => "verification",
            Self::Difference => "difference",
            Self::NotFound | Self::Denied => "not_found",
            Self::Remote => "remote",
            Self::Interrupted => "interrupted",
        }
    }

    /// Whether the package is not to be had: it does not exist, or is denied.
    pub fn is_unavailable(self) -> bool {
        matches!(self, Self::NotFound | Self::Denied)
    }

    /// The kind that represents a run with several failures; `None` if there are none.
    pub fn most_severe(kinds: impl IntoIterator<Item = Self>) -> Option<Self> {
        const ORDER: [ErrorKind; 9] = [
            ErrorKind::Interrupted,
            ErrorKind::Verification,
            ErrorKind::Authentication,
            ErrorKind::Denied,
            ErrorKind::NotFound,
            ErrorKind::Remote,
            ErrorKind::Difference,
            ErrorKind::Usage,
            ErrorKind::Local,
        ];

        let seen: Vec<Self> = kinds.into_iter().collect();
        ORDER.into_iter().find(|kind| seen.contains(kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_severe_follows_the_documented_order() {
        use ErrorKind::{Authentication, Difference, Local, NotFound, Remote, Verification};

        assert_eq!(ErrorKind::most_severe([]), None);
        assert_eq!(ErrorKind::most_severe(ErrorKind::ALL), Some(ErrorKind::Interrupted));
        assert_eq!(ErrorKind::most_severe([Local, Difference, Remote]), Some(Remote));
        assert_eq!(ErrorKind::most_severe([Remote, NotFound]), Some(NotFound));
        assert_eq!(ErrorKind::most_severe([NotFound, Authentication]), Some(Authentication));
        assert_eq!(ErrorKind::most_severe([Authentication, Verification]), Some(Verification));
    }
}
