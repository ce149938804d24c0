//! The parts of a configuration that may name packages, but that this program cannot read.
//!
//! New releases of the tools add syntax. Unknown syntax is therefore *unresolved*, and not invalid:
//! commands report it, rely on the lock files, and remove nothing.

use provender_foundation::address::{ProviderAddr, RemoteModule, Tool};
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Location, LocationStyle,
};

use crate::eval::EvalError;
use crate::scan::escape_for_message;

/// Syntax that this program does not know, and that may belong to a newer release of the tools.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnsupportedSyntax(String);

impl UnsupportedSyntax {
    /// `subject` names the syntax, such as "the function `convert`".
    pub fn new(subject: impl Into<String>) -> Self {
        let subject: String = subject.into();
        let known = Tool::NEWEST_KNOWN;
        Self(format!(
            "{subject} is not understood; `provender` knows the stable features of {known}"
        ))
    }

    /// Describes a module source that only the tool can download: it has an unknown getter. `None`
    /// for other sources.
    pub(crate) fn from_source(module: &RemoteModule, tool: Tool) -> Option<Self> {
        if module.has_getter(tool) {
            return None;
        }

        let kind = escape_for_message(module.getter().name());
        if kind == "cas" {
            // Users never write this source, so name the argument that they can find in the catalog.
            let subject = "a `cas::` source from Terragrunt's `update_source_with_cas`";

            // It is a stable feature, so do not claim that this program knows those.
            return Some(Self(format!("{subject} is not understood")));
        }
        Some(Self::new(format!("the kind of source `{kind}`")))
    }

    /// Describes the unknown function that has caused `error`; `None` for all other evaluation
    /// errors.
    pub(crate) fn from_evaluation(error: &EvalError) -> Option<Self> {
        let EvalError::UnsupportedFunction { name } = error else { return None };
        Some(Self::new(format!("the function `{}`", name.escape_debug())))
    }
}

impl Classify for UnsupportedSyntax {
    fn classify(&self) -> Classification {
        ErrorKind::Local.hint("if your tool accepts it, a newer `provender` may understand it")
    }
}

/// A block, a file or a provider requirement that is not understood or cannot be evaluated, so that
/// its dependencies are unknown. For module calls, see [`crate::ModuleCallError`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnresolvedPart {
    pub kind: UnresolvedPartKind,
    pub(crate) reason: UnresolvedReason,
    pub location: Location,
}

/// The kind of an [`UnresolvedPart`], which says which packages the tool may download for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnresolvedPartKind {
    /// A block or a file without a remote `source`. It may still require providers.
    Local,
    /// A block or a file with a remote `source`, for which no lock file has an entry.
    Download,
    /// An entry of `required_providers`, with its provider if that is known.
    Requirement(Option<ProviderAddr>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum UnresolvedReason {
    UnsupportedSyntax(UnsupportedSyntax),
    /// The requirement with this local name has an expression without a value.
    Evaluation {
        name: String,
        error: EvalError,
        tool: Tool,
    },
}

impl UnresolvedPart {
    /// A part with unknown syntax, which `subject` describes. For a file outside the repository, a
    /// fixed text replaces `subject`, which could quote a secret (promise 5).
    pub(crate) fn unsupported(
        kind: UnresolvedPartKind,
        subject: String,
        location: &Location,
    ) -> Self {
        let subject = if location.is_external {
            "a part of a linked file outside the repository".to_owned()
        } else {
            subject
        };

        let reason = UnresolvedReason::UnsupportedSyntax(UnsupportedSyntax::new(subject));
        Self { kind, reason, location: location.clone() }
    }

    /// Whether the part may belong to a newer release of the tools. Otherwise it lacks a value that
    /// the user can supply.
    pub fn is_unsupported(&self) -> bool {
        matches!(self.reason, UnresolvedReason::UnsupportedSyntax(_))
    }

    /// Whether a downloaded module may read a file outside of its package for this requirement.
    pub fn is_outside_read(&self) -> bool {
        matches!(&self.reason, UnresolvedReason::Evaluation { error, .. } if error.is_outside_read())
    }

    /// An error with the location of this part and the reason why it is unresolved.
    pub fn to_diagnostic(&self) -> Diagnostic {
        let error = match &self.reason {
            UnresolvedReason::UnsupportedSyntax(cause) => {
                cause.to_diagnostic().context("cannot read a part of the configuration")
            }
            UnresolvedReason::Evaluation { name, error, tool } => ErrorKind::NotFound
                .error(format!("cannot compute the requirement of the provider `{name}`"))
                .caused_by(error)
                .with_hints(error.hints(*tool)),
        };

        let line = Location::new(&self.location.file, self.location.line);
        error.citing(&line, LocationStyle::Parentheses).with_snippet(self.location.snippet.clone())
    }
}
