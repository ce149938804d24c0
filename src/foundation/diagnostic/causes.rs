//! The causes of an error: their chain, several problems as one cause, and the causes that errors can
//! share, so that one cause is printed as one error.

use std::error::Error;
use std::fmt;

use crate::diagnostic::source_text::Snippet;
use crate::diagnostic::value::Diagnostic;

/// The causes of an error, outermost first.
pub(crate) fn causes<'e>(error: &'e dyn Error) -> impl Iterator<Item = &'e (dyn Error + 'static)> {
    std::iter::successors(error.source(), |cause| (**cause).source())
}

/// The message of an error followed by its causes, on one line. Leaves out a cause that repeats the
/// end of the previous message.
pub fn with_causes(error: &dyn Error) -> String {
    causes(error).fold(error.to_string(), |text, cause| {
        let cause = cause.to_string();
        if text.ends_with(&cause) { text } else { format!("{text}: {cause}") }
    })
}

/// All problems of one input, such as a file, as the cause of an error. In reports, each problem
/// gets its own line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problems(pub(super) Vec<Problem>);

/// One of [`Problems`].
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Problem {
    pub message: String,
    /// The line to show below the message, if any.
    pub snippet: Option<Snippet>,
}

impl Problems {
    /// Problems without snippets.
    pub fn from_messages(problems: &[impl ToString]) -> Self {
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

/// The cause of an error, used to print errors with the same cause as one. It leaves out the root
/// module and the module call in which the error occurred.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Reason {
    /// Errors of the same kind are printed as one.
    pub kind: ReasonKind,
    pub facts: Vec<ReasonDetail>,
}

/// A cause that many packages and root modules can share.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ReasonKind {
    /// `lock` would change a lock file.
    OutdatedLocks,
    /// `lock` needs `--allow-downgrade`.
    Downgrade,
    /// `install` would change a root module.
    NotInstalled,
    /// A module source now serves a package that differs from the locked package.
    ChangedModule,
    /// A project file denies a release.
    Denied,
    /// A release has no package for a platform.
    MissingPlatform,
    /// The mirror at this location lacks a package.
    NotMirrored(String),
    /// The constraints on this provider exclude each other.
    Contradiction(String),
    /// This host is unreachable, or refuses the credentials.
    Host(String),
    /// A call of the module `package` has failed with `error`.
    Module { package: String, error: Diagnostic },
}

/// How a request has failed. Errors with the reason [`ReasonKind::Host`] are printed as one only if
/// their requests have failed in the same way.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct RequestFailure {
    /// The host and port of the server, which may be a download host of the registry. Empty if
    /// git has made the request.
    pub server: String,
    /// The HTTP status; `None` if no complete response has arrived.
    pub status: Option<u16>,
    /// Whether the same request may succeed a moment later.
    pub is_transient: bool,
}

/// A statement about a package or a file, e.g. `` `acme/net` 1.0.0 does not match `~> 2.0` ``.
/// Statements with a single value are printed on one line if they differ only in that value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct ReasonDetail {
    pub subject: String,
    /// The value before the predicate, usually a version.
    pub version: Option<String>,
    pub predicate: String,
    /// The value after the predicate.
    pub object: Option<String>,
}

impl ReasonDetail {
    /// A statement without a version or an object.
    pub fn new(subject: impl Into<String>, predicate: impl Into<String>) -> Self {
        Self { subject: subject.into(), predicate: predicate.into(), ..Self::default() }
    }

    /// Sets the value before the predicate.
    #[must_use]
    pub fn version(self, version: &(impl ToString + ?Sized)) -> Self {
        Self { version: Some(version.to_string()), ..self }
    }

    /// Sets the value after the predicate.
    #[must_use]
    pub fn object(self, object: impl Into<String>) -> Self {
        Self { object: Some(object.into()), ..self }
    }
}

impl fmt::Display for ReasonDetail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.subject)?;

        let words = self.version.iter().chain([&self.predicate]).chain(&self.object);
        words.filter(|word| !word.is_empty()).try_for_each(|word| write!(f, " {word}"))
    }
}

impl ReasonKind {
    /// A reason of this kind.
    pub fn with(self, facts: impl IntoIterator<Item = ReasonDetail>) -> Reason {
        Reason { kind: self, facts: facts.into_iter().collect() }
    }
}
