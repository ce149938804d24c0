//! Problems of module calls that only show in the module tree, not in the call's own file.

use std::path::{Path, PathBuf};

use crate::address::{CallKey, CallKeyError, ModuleSourceError, Tool};
use crate::config::ScanError;
use crate::config::scan::VALIDATE;
use crate::config::values::ValueProblem;
use crate::disk::SafePathError;
use crate::failure::{Citation, Classification, Classify, Diagnostic, ExitCode, Location, hint};
use crate::version::ModuleConstraintsError;

/// The location of a module call.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallPlace {
    pub file: PathBuf,
    pub line: usize,
}

impl std::fmt::Display for CallPlace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.file.display(), self.line)
    }
}

impl From<&CallPlace> for Location {
    fn from(place: &CallPlace) -> Self {
        Self { file: place.file.clone(), line: place.line, column: None }
    }
}

/// A call whose module is not part of the tree, with the reason.
#[derive(Debug, thiserror::Error)]
#[error("cannot use module `{key}` ({place})")]
pub struct ModuleFailure {
    pub key: String,
    pub place: CallPlace,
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
    #[error(transparent)]
    Constraints(#[from] ModuleConstraintsError),
    #[error(transparent)]
    Key(#[from] CallKeyError),
    #[error(transparent)]
    Name(#[from] SafePathError),
    #[error("it would be installed in the directory of the module `{0}`")]
    SameKey(CallKey),
    #[error("it calls itself: `{0}` is already one of its callers")]
    Cycle(String),
    /// A downloaded module calls a module outside its package.
    #[error("it is outside the package that calls it: `{}`", dir.display())]
    OutsidePackage { dir: PathBuf },
    #[error("it is in a directory `.git` of its package, which no hash covers")]
    InGit,
    /// The source is not quoted (promise 5).
    #[error("its source is invalid, and in a linked file outside the repository")]
    InvalidOutside,
    /// `install` could replace the files after they were read, and the new ones could call any module
    /// (promise 4).
    #[error("`{}` is part of an installed package", dir.display())]
    Installed { dir: PathBuf },
    /// Deeper than any real configuration.
    #[error("it is nested more than {0} modules deep")]
    TooDeep(usize),
    /// More than any real configuration has.
    #[error("there are more than {0} modules")]
    TooMany(usize),
    /// The cause is reported with the other call.
    #[error("its directory cannot be read; see the error for module `{0}`")]
    SameDirectory(CallKey),
    #[error("there is no directory `{}`", dir.display())]
    NoDirectory { dir: PathBuf },
    /// Only installed modules are read.
    #[error("it is not installed, and it may require providers")]
    NotInstalled,
    #[error(transparent)]
    Scan(#[from] ScanError),
}

impl ModuleProblem {
    /// Whether the source or version has no known value. The call could then lead to any module, so
    /// everything recorded for it is kept.
    pub fn is_of_value(&self) -> bool {
        matches!(self, Self::Value { .. })
    }
}

impl ModuleFailure {
    /// Changes the paths that the message shows.
    pub fn rename_paths(&mut self, shown: impl Fn(&Path) -> PathBuf) {
        self.place.file = shown(&self.place.file);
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
            Self::Constraints(source) => ExitCode::Local.hints(source.hints()),
            Self::Scan(source) => source.classify(),
            Self::Key(_) | Self::Name(_) | Self::SameKey(_) => {
                ExitCode::Local.hint("rename the module call")
            }
            Self::InvalidOutside => ExitCode::Local.hint(VALIDATE),
            Self::Installed { .. } => {
                ExitCode::Local.hint("use the source of that package, followed by `//DIRECTORY`")
            }
            Self::InGit => ExitCode::Local.hint("ask the module's author to move it out of `.git`"),
            Self::NotInstalled => {
                ExitCode::Local.hint(hint!("run ", ["install", "--modules-only"], " first"))
            }
            Self::Cycle(_)
            | Self::TooDeep(_)
            | Self::TooMany(_)
            | Self::SameDirectory(_)
            | Self::NoDirectory { .. }
            | Self::OutsidePackage { .. } => ExitCode::Local.into(),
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
        error.citing(&self.place, Citation::Parentheses)
    }
}
