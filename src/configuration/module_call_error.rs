//! Errors of module calls that appear when the call is followed, such as a cycle or a missing
//! directory.

use std::path::{Path, PathBuf};

use provender_foundation::address::{ModuleSourceError, Tool};
use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, Location, LocationStyle, Suggestion,
    UserDisplay, hint,
};

use crate::eval::EvalError;
use crate::scan::ScanError;
use crate::unresolved_part::UnsupportedSyntax;

/// A call whose module is not part of the tree, with the reason.
#[derive(Debug, thiserror::Error)]
#[error("cannot use module `{key}` ({location})")]
pub struct ModuleCallError {
    /// The names of the calls from the root module down, joined with `.`.
    pub key: String,
    pub location: Location,
    /// Why the call cannot be followed.
    #[source]
    pub problem: ModuleCallErrorKind,
}

/// Why a module call cannot be followed.
#[derive(Debug, thiserror::Error)]
pub enum ModuleCallErrorKind {
    #[error("its source or version cannot be computed")]
    Evaluation {
        #[source]
        problem: EvalError,
        /// The tool for which the configuration was read.
        tool: Tool,
    },
    #[error(transparent)]
    UnsupportedSyntax(UnsupportedSyntax),
    #[error(transparent)]
    Source(#[from] ModuleSourceError),
    #[error("it calls itself: `{}` is already one of its callers", .0.user_display())]
    Cycle(String),
    /// A downloaded module calls a module outside its package.
    #[error("it is outside the package that calls it: `{}`", dir.user_display())]
    OutsidePackage { dir: PathBuf },
    #[error("there is no directory `{}`", dir.user_display())]
    NoDirectory { dir: PathBuf },
    #[error(transparent)]
    Scan(#[from] ScanError),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl ModuleCallErrorKind {
    /// The error for a module that has to be read, but is not installed.
    pub fn not_installed() -> Self {
        ErrorKind::Local
            .error("it is not installed, and it may require providers")
            .hint(hint!("run ", Suggestion::InstallModules, " first"))
            .into()
    }

    /// Whether the source or version has no known value. The call could then lead to any module, so
    /// commands keep its lock entries.
    pub fn is_evaluation_error(&self) -> bool {
        matches!(self, Self::Evaluation { .. })
    }

    /// Whether a downloaded module may read a file outside of its package for the source or version.
    pub fn is_outside_read(&self) -> bool {
        matches!(self, Self::Evaluation { problem, .. } if problem.is_outside_read())
    }

    /// Whether the call uses syntax that this program does not know, but a newer release of the
    /// tools may.
    pub fn is_unsupported(&self) -> bool {
        matches!(self, Self::UnsupportedSyntax(_))
    }
}

impl ModuleCallError {
    /// Changes the paths that the message shows.
    pub fn map_paths(&mut self, display_path: impl Fn(&Path) -> PathBuf) {
        self.location.file = display_path(&self.location.file).into();
        if let ModuleCallErrorKind::NoDirectory { dir }
        | ModuleCallErrorKind::OutsidePackage { dir } = &mut self.problem
        {
            *dir = display_path(dir);
        } else if let ModuleCallErrorKind::Cycle(name) = &mut self.problem {
            *name = display_path(Path::new(name)).display().to_string();
        } else if let ModuleCallErrorKind::Scan(error) = &mut self.problem {
            error.map_paths(display_path);
        }
    }
}

impl Classify for ModuleCallErrorKind {
    fn classify(&self) -> Classification {
        match self {
            Self::Evaluation { problem, tool } => ErrorKind::NotFound.hints(problem.hints(*tool)),
            Self::Source(source) => ErrorKind::Local.hints(source.hints()),
            Self::UnsupportedSyntax(cause) => cause.classify(),
            Self::Scan(source) => source.classify(),
            Self::Other(error) => error.classify(),
            Self::Cycle(_) | Self::NoDirectory { .. } | Self::OutsidePackage { .. } => {
                ErrorKind::Local.into()
            }
        }
    }
}

impl Classify for ModuleCallError {
    fn classify(&self) -> Classification {
        self.problem.classify()
    }

    fn to_diagnostic(&self) -> Diagnostic {
        let error =
            self.problem.to_diagnostic().context(format!("cannot use module `{}`", self.key));
        error
            .citing(&self.location, LocationStyle::Parentheses)
            .with_snippet(self.location.snippet.clone())
    }
}
