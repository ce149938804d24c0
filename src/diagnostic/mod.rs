//! Errors: [`Diagnostic`], its exit code and its hints.
//!
//! Floor 0. An error describes what is wrong. Hints are separate, so that they can be printed after
//! the message and its causes. An error has a type of its own only if a caller matches on it; that
//! type implements [`Classify`].

mod hint;
mod source_text;
mod value;

pub(crate) use hint::{CommandLine, Hint, RootOption, hint};
pub use source_text::Position;
pub(crate) use source_text::{Snippet, SourceText};
pub use value::Diagnostic;
pub(crate) use value::{Citation, Location, ResultExt, Scope};

use std::error::Error;
use std::fmt;
use std::sync::Arc;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ExitCode {
    /// 1: local error, such as I/O, unreadable configuration or lock file, or a bug.
    Local,
    /// 2: invalid command line or project file.
    Usage,
    /// 4: authentication required or refused.
    Authentication,
    /// 10: verification failed: wrong digest or signature, or a malicious archive.
    Verification,
    /// 11: a lock file does not match the configuration, or a check found other differences.
    Difference,
    /// 12: not found, no version matches, or all that match are denied.
    NotFound,
    /// 13: server unavailable after retries, or invalid response.
    Remote,
    Interrupted,
}

impl ExitCode {
    /// In ascending order.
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

    /// The description in the manual.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::Local => "local error: I/O, unreadable configuration or lock file, a bug",
            Self::Usage => "invalid command line or project file",
            Self::Authentication => "authentication required or refused",
            Self::Verification => {
                "verification failed: wrong digest or signature, or a malicious archive; nothing unverified was written"
            }
            Self::Difference => {
                "a lock file does not match the configuration, or a check found other differences"
            }
            Self::NotFound => {
                "not found: no such provider, no version that matches the constraints, version denied, \
                 platform not published, or not available with `--offline`"
            }
            Self::Remote => "server unavailable after retries, or its response is invalid",
            Self::Interrupted => "interrupted",
        }
    }

    pub fn number(self) -> u8 {
        match self {
            Self::Local => 1,
            Self::Usage => 2,
            Self::Authentication => 4,
            Self::Verification => 10,
            Self::Difference => 11,
            Self::NotFound => 12,
            Self::Remote => 13,
            Self::Interrupted => 130,
        }
    }

    pub fn kind(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Usage => "usage",
            Self::Authentication => "authentication",
            Self::Verification => "verification",
            Self::Difference => "difference",
            Self::NotFound => "not_found",
            Self::Remote => "remote",
            Self::Interrupted => "interrupted",
        }
    }

    /// The exit code of a run with several failures: 10, 4, 12, 13, 11, 1, in that order. An
    /// interruption comes first.
    pub fn gravest(codes: impl IntoIterator<Item = Self>) -> Option<Self> {
        const ORDER: [ExitCode; 8] = [
            ExitCode::Interrupted,
            ExitCode::Verification,
            ExitCode::Authentication,
            ExitCode::NotFound,
            ExitCode::Remote,
            ExitCode::Difference,
            ExitCode::Usage,
            ExitCode::Local,
        ];
        let seen: Vec<Self> = codes.into_iter().collect();
        ORDER.into_iter().find(|code| seen.contains(code))
    }
}

/// The exit code and the hints of a typed error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Classification {
    /// If this is the only failure.
    pub exit_code: ExitCode,
    pub hints: Vec<Hint>,
}

impl ExitCode {
    /// This exit code with one hint.
    pub fn hint(self, hint: impl Into<Hint>) -> Classification {
        self.hints([hint])
    }

    /// This exit code with any number of hints.
    pub fn hints(self, hints: impl IntoIterator<Item: Into<Hint>>) -> Classification {
        Classification { exit_code: self, hints: hints.into_iter().map(Into::into).collect() }
    }
}

/// Without hints.
impl From<ExitCode> for Classification {
    fn from(exit_code: ExitCode) -> Self {
        Self { exit_code, hints: Vec::new() }
    }
}

/// A typed error that `?` converts to a [`Diagnostic`].
pub trait Classify: Error {
    /// The exit code and the hints.
    fn classify(&self) -> Classification;

    /// The exit code if this is the only failure.
    fn exit_code(&self) -> ExitCode {
        self.classify().exit_code
    }

    /// What the user can do.
    fn hints(&self) -> Vec<Hint> {
        self.classify().hints
    }

    /// Copies message, causes, exit code and hints. Override it to add a location, or to keep that
    /// of a [`Diagnostic`] in a transparent variant.
    fn to_diagnostic(&self) -> Diagnostic {
        let Classification { exit_code, hints } = self.classify();
        Diagnostic::from_error(exit_code, &self).with_hints(hints)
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

impl<E: Classify> Classify for Arc<E> {
    fn classify(&self) -> Classification {
        E::classify(self)
    }

    fn to_diagnostic(&self) -> Diagnostic {
        E::to_diagnostic(self)
    }
}

/// All problems in one place, such as a file, as the cause of an error. In reports, each problem
/// gets its own line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problems(Vec<Problem>);

/// One of [`Problems`].
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Problem {
    pub message: String,
    /// The line to show below the message, if any.
    pub snippet: Option<Snippet>,
}

impl Problems {
    pub fn of(problems: &[impl ToString]) -> Self {
        problems.iter().map(|problem| (problem.to_string(), None)).collect()
    }
}

impl FromIterator<(String, Option<Snippet>)> for Problems {
    fn from_iter<I: IntoIterator<Item = (String, Option<Snippet>)>>(problems: I) -> Self {
        Self(problems.into_iter().map(|(message, snippet)| Problem { message, snippet }).collect())
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let messages: Vec<&str> = self.0.iter().map(|problem| &*problem.message).collect();
        f.write_str(&messages.join("; "))
    }
}

impl Error for Problems {}

/// The causes of an error, outermost first.
pub fn causes<'e>(error: &'e dyn Error) -> impl Iterator<Item = &'e (dyn Error + 'static)> {
    std::iter::successors(error.source(), |cause| (**cause).source())
}

/// The message of an error followed by its causes, for places with room for only one line. Leaves
/// out a cause that repeats the end of the previous message.
pub fn with_causes(error: &dyn Error) -> String {
    causes(error).fold(error.to_string(), |text, cause| {
        let cause = cause.to_string();
        if text.ends_with(&cause) { text } else { format!("{text}: {cause}") }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_codes_are_listed_once_in_order() {
        let numbers = ExitCode::ALL.map(ExitCode::number);
        assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
        // A code missing from the list would also be missing from the manual.
        assert_eq!(ExitCode::gravest(ExitCode::ALL), Some(ExitCode::Interrupted));
    }

    #[test]
    fn gravest_follows_the_documented_order() {
        use ExitCode::{Authentication, Difference, Local, NotFound, Remote, Verification};
        assert_eq!(ExitCode::gravest([]), None);
        assert_eq!(ExitCode::gravest([Local, Difference, Remote]), Some(Remote));
        assert_eq!(ExitCode::gravest([Remote, NotFound]), Some(NotFound));
        assert_eq!(ExitCode::gravest([NotFound, Authentication]), Some(Authentication));
        assert_eq!(ExitCode::gravest([Authentication, Verification]), Some(Verification));
    }
}
