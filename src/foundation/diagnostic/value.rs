//! [`Diagnostic`], the error type of everything that no caller matches on.

use std::collections::BTreeSet;
use std::error::Error;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use crate::diagnostic::causes::{Problem, Problems, Reason, ReasonKind, RequestFailure};
use crate::diagnostic::classify::{Classification, ErrorKind};
use crate::diagnostic::hint::Hint;
use crate::diagnostic::source_text::Snippet;
use crate::diagnostic::suggestion::Suggestion;
use crate::diagnostic::user_path::UserDisplay;

/// An error as the user sees it: error kind, message, causes, hints and location.
///
/// Create it where the error arises, with `ErrorKind::error`. A typed error that implements
/// `Classify` converts with `?`. `Display` prints only the message; the causes are the `source`
/// chain.
///
/// This is the error type of all code whose callers do not match on the failure. Only `cli` prints
/// it, and turns its [`ErrorKind`] into an exit code.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Diagnostic(Box<DiagnosticData>);

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct DiagnosticData {
    /// The error kind and the hints are ignored if this error is the cause of another.
    class: Classification,
    /// The message without its location.
    message: String,
    cause: Option<Diagnostic>,
    /// The individual problems, if this error was made from [`Problems`]; otherwise empty.
    problems: Vec<Problem>,
    snippet: Option<Snippet>,
    location: Option<Location>,
    citation: Option<LocationStyle>,
    scope: Option<ErrorScope>,
}

/// A position in a file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Location {
    /// The path as it is shown to the user.
    pub file: Arc<Path>,
    /// The line number, counted from 1.
    pub line: usize,
    /// The column in characters, counted from 1.
    pub column: Option<usize>,
    /// Whether the file is outside the repository, and reached through a symlink.
    pub is_external: bool,
    /// The line itself; `None` if the file must not be quoted.
    pub snippet: Option<Snippet>,
}

impl Location {
    /// The location of `line` in `file`, without a column or a snippet.
    pub fn new(file: impl AsRef<Path>, line: usize) -> Self {
        Self { file: file.as_ref().into(), line, column: None, is_external: false, snippet: None }
    }
}

/// How a message ends with its location.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum LocationStyle {
    /// `message (main.tf:3)`
    Parentheses,
    /// ``message in `main.tf:3` ``
    In,
}

/// The part of a run that an error affects. The printer groups errors and completes hints by it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ErrorScope {
    /// One of several root modules.
    Root {
        /// The action that failed, e.g. `lock`.
        verb: &'static str,
        /// Relative to the directory that was searched for root modules.
        dir: String,
    },
    /// Some of several root modules, by their directories.
    Roots(Vec<String>),
    /// All requests to a host, because its service discovery failed. The outer error names the
    /// host.
    Host,
    /// The error repeats the failure of a module package for a further call of it. The error of the
    /// first call has the cause.
    Package,
}

impl ErrorKind {
    /// A diagnostic of this kind. The message is lower case and has no final period.
    pub fn error(self, message: impl Into<String>) -> Diagnostic {
        Diagnostic(Box::new(DiagnosticData {
            class: self.into(),
            message: message.into(),
            cause: None,
            problems: Vec::new(),
            snippet: None,
            location: None,
            citation: None,
            scope: None,
        }))
    }
}

impl Classification {
    /// A diagnostic with the message and the causes of `error`.
    pub fn into_diagnostic(self, error: &dyn Error) -> Diagnostic {
        let mut diagnostic = Diagnostic::from_error(self.kind, error);
        diagnostic.0.class = self;
        diagnostic
    }
}

impl Diagnostic {
    /// Copies the message and the causes of any error.
    pub fn from_error(kind: ErrorKind, error: &dyn Error) -> Self {
        let diagnostic = kind.error(error.to_string());
        match error.source() {
            Some(cause) => diagnostic.caused_by(cause),
            None => diagnostic,
        }
    }

    /// Sets the cause. Its error kind and hints are ignored; [`Self::context`] keeps them.
    #[must_use]
    pub fn caused_by(mut self, cause: &(dyn Error + 'static)) -> Self {
        let known = cause.downcast_ref::<Self>().cloned();
        let mut copy = known.unwrap_or_else(|| Self::from_error(self.0.class.kind, cause));
        if let Some(problems) = cause.downcast_ref::<Problems>() {
            copy.0.problems.clone_from(&problems.0);
        }

        self.0.cause = Some(copy);
        self
    }

    /// Wraps this error in a new error with `message` and the same error kind, reason and hints.
    #[must_use]
    pub fn context(mut self, message: impl Into<String>) -> Self {
        let mut outer = self.0.class.kind.error(message);
        outer.0.class.hints = std::mem::take(&mut self.0.class.hints);
        outer.0.class.reason = self.0.class.reason.take();
        outer.0.class.denied_package = self.0.class.denied_package.take();
        outer.0.class.is_permanent = self.0.class.is_permanent;
        outer.0.cause = Some(self);
        outer
    }

    /// Wraps this error in one that names the root module `dir`. Does nothing for `None`, which
    /// callers pass if the run has only one root module.
    #[must_use]
    pub fn in_root(self, verb: &'static str, dir: Option<&str>) -> Self {
        let Some(dir) = dir else { return self };
        let scope = ErrorScope::Root { verb, dir: dir.to_owned() };
        self.context(format!("cannot {verb} the root module `{dir}`")).with_scope(scope)
    }

    /// Says which root modules a summary is about, if the run has several.
    #[must_use]
    pub fn about_roots<'d>(self, dirs: impl IntoIterator<Item = &'d String>) -> Self {
        let dirs: BTreeSet<_> = dirs.into_iter().cloned().collect();
        if dirs.is_empty() {
            return self;
        }
        self.with_scope(ErrorScope::Roots(Vec::from_iter(dirs)))
    }

    /// Adds a hint after the others.
    #[must_use]
    pub fn hint(self, hint: impl Into<Hint>) -> Self {
        self.with_hints([hint])
    }

    /// Adds hints after the others. Takes an `Option`, too.
    #[must_use]
    pub fn with_hints(mut self, hints: impl IntoIterator<Item: Into<Hint>>) -> Self {
        self.0.class.hints.extend(hints.into_iter().map(Into::into));
        self
    }

    /// Adds a hint before the others.
    #[must_use]
    pub fn hint_first(mut self, hint: impl Into<Hint>) -> Self {
        self.0.class.hints.insert(0, hint.into());
        self
    }

    /// Replaces all hints with `hint`.
    #[must_use]
    pub fn with_only_hint(mut self, hint: impl Into<Hint>) -> Self {
        self.0.class.hints = vec![hint.into()];
        self.with_denied_package(None)
    }

    /// Removes the hints that suggest `command`.
    #[must_use]
    pub fn without_suggestion(mut self, command: &Suggestion) -> Self {
        self.0.class.hints.retain(|hint| hint.suggestions().all(|other| other != command));
        self
    }

    /// Replaces each hint.
    #[must_use]
    pub fn map_hints(mut self, change: impl FnMut(Hint) -> Hint) -> Self {
        self.0.class.hints = self.0.class.hints.drain(..).map(change).collect();
        self
    }

    /// Sets the reason for this error, by which errors with the same cause are printed as one.
    /// Takes an `Option`, too.
    #[must_use]
    pub fn with_reason(mut self, reason: impl Into<Option<Reason>>) -> Self {
        self.0.class.reason = reason.into();
        self
    }

    /// The reason for this error. Errors whose reasons have the same kind are printed as one.
    pub fn reason(&self) -> Option<&Reason> {
        self.0.class.reason.as_ref()
    }

    /// Records that the error is the denial of a release of the package with this address, and that
    /// another release may replace it. `cli` then looks for one, and adds the first hint.
    #[must_use]
    pub fn with_denied_package(mut self, address: Option<String>) -> Self {
        self.0.class.denied_package = address;
        self
    }

    /// See [`Self::with_denied_package`].
    pub fn denied_package(&self) -> Option<&str> {
        self.0.class.denied_package.as_deref()
    }

    /// Records the failed request that has caused this error. Takes an `Option`, too.
    #[must_use]
    pub fn with_request_failure(mut self, failure: impl Into<Option<RequestFailure>>) -> Self {
        self.0.class.request_failure = failure.into();
        self
    }

    /// The failed request that has caused this error or one of its causes.
    pub fn request_failure(&self) -> Option<&RequestFailure> {
        self.chain().find_map(|error| error.0.class.request_failure.as_ref())
    }

    /// Whether the only problem is that `lock` has to run.
    pub fn is_outdated_lock(&self) -> bool {
        self.reason().is_some_and(|reason| {
            matches!(reason.kind, ReasonKind::OutdatedLocks | ReasonKind::Downgrade)
        })
    }

    /// Changes the error kind.
    #[must_use]
    pub fn with_kind(mut self, kind: ErrorKind) -> Self {
        self.0.class.kind = kind;
        self
    }

    /// Sets whether a server will respond in the same way later, as with status 404 but not 503.
    #[must_use]
    pub fn with_permanence(mut self, is_permanent: bool) -> Self {
        self.0.class.is_permanent = is_permanent;
        self
    }

    /// Sets the location, and ends the message with it.
    #[must_use]
    pub fn citing(mut self, location: &Location, citation: LocationStyle) -> Self {
        self.0.citation = Some(citation);
        self.0.location = Some(location.clone());
        self
    }

    /// Sets the line of a file to show below the message and its causes.
    #[must_use]
    pub fn with_snippet(mut self, snippet: Option<Snippet>) -> Self {
        self.0.snippet = snippet;
        self
    }

    /// Sets the part of the run that the error affects.
    #[must_use]
    pub fn with_scope(mut self, scope: ErrorScope) -> Self {
        self.0.scope = Some(scope);
        self
    }

    /// The error kind.
    pub fn kind(&self) -> ErrorKind {
        self.0.class.kind
    }

    /// Whether retrying later is pointless: verification has failed, something was not found, or
    /// the error is marked as permanent.
    pub fn is_permanent(&self) -> bool {
        self.0.class.is_permanent
            || self.kind() == ErrorKind::Verification
            || self.kind().is_unavailable()
    }

    /// Whether the network or a server has failed, and nothing shows that it will fail again.
    pub fn may_be_transient(&self) -> bool {
        self.0.class.kind == ErrorKind::Remote
            && !self.0.class.is_permanent
            && self.request_failure().is_none_or(|failure| failure.is_transient)
    }

    /// Error kind and hints, for a typed error that wraps this one.
    pub fn classify(&self) -> Classification {
        self.0.class.clone().with_request_failure(self.request_failure().cloned())
    }

    /// The hints as they were written; the printer completes their commands.
    pub fn hints(&self) -> Vec<Hint> {
        self.0.class.hints.clone()
    }

    /// The location of this message; a cause may have its own.
    pub fn location(&self) -> Option<&Location> {
        self.0.location.as_ref()
    }

    /// The line of a file that this message is about; a cause may have its own.
    pub fn snippet(&self) -> Option<&Snippet> {
        self.0.snippet.as_ref()
    }

    /// Whether this is the error of a further call to a module package that has already failed.
    pub fn is_repeated(&self) -> bool {
        self.chain().any(|cause| cause.scope() == Some(&ErrorScope::Package))
    }

    /// The scope of this message; a cause may have its own.
    pub fn scope(&self) -> Option<&ErrorScope> {
        self.0.scope.as_ref()
    }

    /// The individual problems, if this cause was made from [`Problems`].
    pub fn problems(&self) -> &[Problem] {
        &self.0.problems
    }

    /// This error, then its causes from the outermost to the innermost.
    pub fn chain(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |error| error.0.cause.as_ref())
    }

    /// The message with `locations` instead of its own location, if it cites one.
    pub fn message_citing(&self, locations: &str) -> String {
        let message = &self.0.message;
        match self.0.citation {
            Some(LocationStyle::Parentheses) => format!("{message} ({locations})"),
            Some(LocationStyle::In) => format!("{message} in `{locations}`"),
            None => message.clone(),
        }
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0.location {
            Some(location) => f.write_str(&self.message_citing(&location.to_string())),
            None => f.write_str(&self.0.message),
        }
    }
}

impl Error for Diagnostic {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.0.cause.as_ref().map(|cause| cause as &dyn Error)
    }
}

/// `file:line`, or `file:line:column`.
impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file.user_display(), self.line)?;
        self.column.map_or(Ok(()), |column| write!(f, ":{column}"))
    }
}

/// [`Diagnostic::context`] for results.
pub trait ResultExt<T>: Sized {
    /// Wraps the error in a new error with `message`.
    fn context(self, message: &str) -> Result<T, Diagnostic> {
        self.with_context(|| message.to_owned())
    }

    /// Like [`Self::context`], but builds the message only for an error.
    fn with_context(self, message: impl FnOnce() -> String) -> Result<T, Diagnostic>;
}

impl<T, E: Into<Diagnostic>> ResultExt<T> for Result<T, E> {
    fn with_context(self, message: impl FnOnce() -> String) -> Result<T, Diagnostic> {
        self.map_err(|error| error.into().context(message()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::with_causes;

    #[test]
    fn context_keeps_the_kind_and_the_hints() {
        let cause = std::io::Error::other("reset");
        let error = ErrorKind::Remote.error("no response").caused_by(&cause).hint("try again");
        let location = Location::new("main.tf", 3);

        let error = error.context("cannot install").citing(&location, LocationStyle::Parentheses);

        assert_eq!(with_causes(&error), "cannot install (main.tf:3): no response: reset");
        assert_eq!(error.classify(), ErrorKind::Remote.hint("try again"));
    }
}
