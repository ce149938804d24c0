//! The input values of a module, from the user or from the module that calls it.

use std::collections::BTreeMap;

use super::evaluation::Outcome;
use super::files::Files;
use super::problem::{ValueProblem, Withheld};

/// A value for a variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::config) enum Given {
    /// Evaluated where it was written.
    Value(Outcome),
    /// A text from the command line or environment. The type of the variable decides how it is
    /// parsed.
    Text(String),
}

/// Everything that a module's expressions can use besides its own declarations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inputs {
    /// By name of the variable.
    pub(in crate::config) variables: BTreeMap<String, Given>,
    /// The reason why all other variables are unknown instead of having their defaults.
    pub(in crate::config) unread: Option<Withheld>,
    /// The module's directory as in the tool: the value of `path.module`.
    pub(in crate::config) module_path: String,
    /// The name of the workspace, or why it may not be used.
    pub(in crate::config) workspace: Result<String, Withheld>,
    pub(in crate::config) files: Files,
}

/// The directory of the root module, relative to itself.
const ROOT: &str = ".";

impl Inputs {
    /// The inputs of a root module without variable values, in the default workspace.
    pub fn of_root() -> Self {
        Self {
            variables: BTreeMap::new(),
            unread: None,
            module_path: ROOT.to_owned(),
            workspace: Ok("default".to_owned()),
            files: Files::default(),
        }
    }

    /// Removes all values, because a later source may replace them but cannot be used.
    pub(in crate::config) fn forget(&mut self, reason: Withheld) {
        self.variables.clear();
        self.unread = Some(reason);
    }

    pub(super) fn is_of_root(&self) -> bool {
        self.module_path == ROOT
    }
}

impl Given {
    pub(in crate::config) fn withheld(reason: Withheld) -> Self {
        Self::Value(Err(ValueProblem::Withheld(reason)))
    }
}
