//! The input values of a module, from the user or from the module that calls it.

use std::collections::BTreeMap;

use crate::eval::error::{EvalError, ValueRestriction};
use crate::eval::file_access::FileAccess;
use crate::eval::value::EvalResult;

/// A value for a variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum InputValue {
    /// Evaluated in the calling module or in a `.tfvars` file.
    Evaluated(EvalResult),
    /// A text from the command line or environment. The type of the variable decides how it is
    /// parsed.
    Unparsed(String),
}

/// Everything that a module's expressions can use besides its own declarations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleInputs {
    /// The values of input variables, by name.
    pub(crate) variables: BTreeMap<String, InputValue>,
    /// The variables that the `inputs` of a Terragrunt unit set to null. They take effect among the
    /// `*.auto.tfvars` files.
    pub(crate) null_inputs: Vec<String>,
    /// If set, a variable that is not in `variables` is unknown for this reason, and does not get
    /// its default.
    pub(crate) unknown_reason: Option<ValueRestriction>,
    /// The module's directory as in the tool: the value of `path.module`.
    pub(crate) module_path: String,
    /// The name of the workspace, or why it may not be used.
    pub(crate) workspace: Result<String, ValueRestriction>,
    pub(crate) files: FileAccess,
    /// Whether the module is in a downloaded package, or is called by such a module.
    pub(crate) is_downloaded: bool,
    /// If the module is a unit's source outside the repository, the inputs for the unit's own and
    /// generated files.
    pub(crate) unit: Option<Box<Self>>,
}

/// The directory of the root module, relative to itself.
const ROOT: &str = ".";

impl Default for ModuleInputs {
    fn default() -> Self {
        Self {
            variables: BTreeMap::new(),
            null_inputs: Vec::new(),
            unknown_reason: None,
            module_path: ROOT.to_owned(),
            workspace: Ok("default".to_owned()),
            files: FileAccess::default(),
            is_downloaded: false,
            unit: None,
        }
    }
}

impl ModuleInputs {
    /// The inputs of a root module without variable values, in the default workspace.
    pub fn for_root() -> Self {
        Self::default()
    }

    /// The variables that have another value in `other`.
    pub fn differences<'i>(&'i self, other: &'i Self) -> impl Iterator<Item = &'i String> {
        self.variables.keys().filter(|name| self.variables.get(*name) != other.variables.get(*name))
    }

    /// Makes all variables unknown, because an input with higher precedence may override any of
    /// them but cannot be used.
    pub(crate) fn mark_all_unknown(&mut self, reason: ValueRestriction) {
        self.variables.clear();
        self.unknown_reason = Some(reason);
    }

    pub(super) fn is_root(&self) -> bool {
        self.module_path == ROOT
    }
}

impl InputValue {
    pub(crate) fn restricted(reason: ValueRestriction) -> Self {
        Self::Evaluated(Err(EvalError::Restricted(reason)))
    }
}
