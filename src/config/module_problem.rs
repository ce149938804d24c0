//! Problems of module calls that only show in the module tree, not in the call's own file.

use std::path::{Path, PathBuf};

use crate::address::{ModuleSourceError, Tool};
use crate::config::ScanError;
use crate::config::values::ValueProblem;
use crate::failure::{Citation, Classification, Classify, Diagnostic, ExitCode, Location, hint};

/// A call whose module is not part of the tree, with the reason.
#[derive(Debug, thiserror::Error)]
#[error("cannot use module `{key}` ({place})")]
pub struct ModuleFailure {
    pub key: String,
    pub place: Location,
    #[source]
    pub problem: ModuleProblem,
}

#[derive(Debug, thiserror::Error)]
pub enum ModuleProblem {
    #[error("its source or version cannot be computed")]
    Value {
        #[source]
        problem: ValueProblem,
        /// The tool for which the configuration was read.
        tool: Tool,
    },
    #[error(transparent)]
    Source(#[from] ModuleSourceError),
    #[error("it calls itself: `{0}` is already one of its callers")]
    Cycle(String),
    /// A downloaded module calls a module outside its package.
    #[error("it is outside the package that calls it: `{}`", dir.display())]
    OutsidePackage { dir: PathBuf },
    #[error("there is no directory `{}`", dir.display())]
    NoDirectory { dir: PathBuf },
    #[error(transparent)]
    Scan(#[from] ScanError),
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl ModuleProblem {
    /// The problem of a module that is not installed. Only installed modules are read.
    pub fn not_installed() -> Self {
        ExitCode::Local
            .error("it is not installed, and it may require providers")
            .hint(hint!("run ", ["install", "--modules-only"], " first"))
            .into()
    }

    /// Whether the source or version has no known value. The call could then lead to any module, so
    /// everything recorded for it is kept.
    pub fn is_of_value(&self) -> bool {
        matches!(self, Self::Value { .. })
    }
}

impl ModuleFailure {
    /// Changes the paths that the message shows.
    pub fn rename_paths(&mut self, shown: impl Fn(&Path) -> PathBuf) {
        self.place.file = shown(&self.place.file).into();
        if let ModuleProblem::NoDirectory { dir } | ModuleProblem::OutsidePackage { dir } =
            &mut self.problem
        {
            *dir = shown(dir);
        } else if let ModuleProblem::Cycle(name) = &mut self.problem {
            *name = shown(Path::new(name)).display().to_string();
        } else if let ModuleProblem::Scan(error) = &mut self.problem {
            error.rename_paths(shown);
        }
    }
}

impl Classify for ModuleProblem {
    fn classify(&self) -> Classification {
        match self {
            Self::Value { problem, tool } => ExitCode::NotFound.hints(problem.hints(*tool)),
            Self::Source(source) => ExitCode::Local.hints(source.hints()),
            Self::Scan(source) => source.classify(),
            Self::Other(error) => error.classify(),
            Self::Cycle(_) | Self::NoDirectory { .. } | Self::OutsidePackage { .. } => {
                ExitCode::Local.into()
            }
        }
    }
}

impl Classify for ModuleFailure {
    fn classify(&self) -> Classification {
        self.problem.classify()
    }

    fn to_diagnostic(&self) -> Diagnostic {
        let error =
            self.problem.to_diagnostic().context(format!("cannot use module `{}`", self.key));
        error.citing(&self.place, Citation::Parentheses).with_snippet(self.place.snippet.clone())
    }
}
