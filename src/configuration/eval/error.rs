//! The reasons why static evaluation cannot compute a value.

use std::path::PathBuf;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{UserDisplay, shell};

/// The maximum length of each text in an error.
const MAX_QUOTED_CHARS: usize = 500;

/// The error for a calculation whose result is not exact.
pub(super) const INEXACT_RESULT: EvalError = EvalError::Unsupported("a rounded result");

/// Why static evaluation cannot compute the value of an expression.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum EvalError {
    /// The tool refuses the expression too, except inside `try` or `can`.
    #[error("{0}")]
    Invalid(String),
    /// A value lacks an attribute of the path that selects a part of it.
    ///
    /// Lazy evaluation passes the path of a reference on to the definition that it names, so this
    /// may be the fault of either. `in_reference` finds out which.
    #[error("{message}")]
    MissingAttribute {
        message: String,
        /// How many names of the path follow the missing one.
        following: usize,
    },
    /// A variable or local has an invalid definition, which the tool refuses even inside `try`.
    #[error("`{}` is invalid: {problem}", name.escape_debug())]
    InvalidDefinition {
        /// The name of the variable or local, e.g. `local.region`.
        name: String,
        problem: Box<Self>,
    },
    /// Terragrunt's `get_env` has no default for an allowed variable that is not set. `try` catches
    /// this.
    #[error("`{}` is not set", variable.escape_debug())]
    UnsetVariable { variable: String },
    #[error("the variable `{}` has no value", variable.escape_debug())]
    NoValue {
        variable: String,
        /// Whether the variable belongs to the root module.
        is_root: bool,
    },
    /// The variable is not `const`, so the tool does not allow it in a module source.
    #[error("the variable `{}` is not a constant", variable.escape_debug())]
    NotConstant { variable: String },
    #[error("`{}` is sensitive or ephemeral, so a source cannot use it", name.escape_debug())]
    Sensitive {
        /// The variable or function.
        name: String,
    },
    /// A reference whose value only exists during `plan`, or that is not declared.
    #[error("`{}` is not known before `plan`", name.escape_debug())]
    NotStatic {
        /// The first two names of the reference.
        name: String,
    },
    /// A function that is unknown or whose result changes.
    #[error("`provender` does not support the function `{}`", name.escape_debug())]
    UnsupportedFunction { name: String },
    /// This program cannot be sure to compute the same result as every version of the tools. Holds
    /// a description of the construct.
    #[error("cannot compute {0} exactly as Terraform or OpenTofu does")]
    Unsupported(&'static str),
    /// The source of a Terragrunt unit is known, and is not an address. Holds it without secrets.
    #[error("`{}` is not valid", .0.escape_debug())]
    InvalidSource(String),
    /// A hook of a Terragrunt unit, which is never run (promise 1).
    #[error("it copies or deletes a configuration file, and `provender` runs no hooks")]
    Hook,
    #[error("it uses the file `{}`, which `provender` does not read: {reason}", path.escape_debug())]
    FileDenied {
        /// The path in the expression.
        path: String,
        reason: String,
    },
    /// The expression of a downloaded module reads a file outside of its package, or may do so.
    /// Terraform would read it, and could send it to a server as a part of an address (promise 5).
    #[error("it may read a file outside of its package: {0}")]
    OutsideRead(Box<Self>),
    #[error("`{}` depends on itself", name.escape_debug())]
    Cycle {
        /// The variable or local whose definition refers to itself.
        name: String,
    },
    #[error("its value is too large, or takes too long to compute")]
    TooLarge,
    /// The expression depends on a value that module sources may not use.
    #[error("it depends on {0}")]
    Restricted(ValueRestriction),
}

/// Why a variable's value may not be used in module sources.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum ValueRestriction {
    /// The value comes from the environment, and the user has not named the tool. An untrusted
    /// repository could otherwise select the tool that puts such values into module sources.
    #[error("`{}`, which is only used if you specify the tool", variable.escape_debug())]
    Environment {
        /// The environment variable.
        variable: String,
    },
    /// The value is in an environment variable that `--allow-env` does not name. A module source
    /// could send a secret in it to a server (promise 5).
    #[error("the environment variable `{}`", variable.escape_debug())]
    NotAllowed {
        /// The name of the environment variable.
        variable: String,
    },
    /// Terragrunt may set the value through `inputs`, arguments or files that cannot be computed.
    #[error("a variable that Terragrunt may set")]
    UnitInputs,
    /// A file of the unit has a block that a newer release of Terragrunt may have added.
    #[error("a value that the block `{}` may change, which is not understood", kind.escape_debug())]
    UnknownBlock {
        /// The type of the block.
        kind: String,
    },
    /// A Terragrunt unit's file uses a value from the unit's source, which is outside the
    /// repository. A module source could leak that value to a server (promise 5).
    #[error("a value of the unit's source, which is outside the repository")]
    UnitSource,
    /// The value is in a symlinked file outside the repository. A module source could leak it to a
    /// server (promise 5).
    #[error("a value in `{}`, which is linked from outside the repository", file.user_display())]
    ExternalFile {
        /// The path to show in the message.
        file: PathBuf,
    },
    /// The value may come from a variables file that is not read.
    #[error("values in `{}`, which is ignored: {reason}", file.user_display())]
    UnreadableFile {
        /// The path to show in the message.
        file: PathBuf,
        /// Why the file is not read, as text for the user.
        reason: String,
    },
    /// The value may come from a pipe, which only the tool may read.
    #[error("values in `{}`, which is a pipe", file.user_display())]
    Pipe {
        /// The path to show in the message.
        file: PathBuf,
    },
    /// The value may come from an environment variable with arguments, which cannot be split into
    /// words.
    #[error("values in `{variable}`, which has an open quote or a shell operator")]
    UnparsableArguments {
        /// The name of the environment variable, e.g. `TF_CLI_ARGS`.
        variable: &'static str,
    },
    /// The value needs the workspace's name, but `.terraform/environment`, which stores that name,
    /// is unreadable or is a symlink. A symlink could put any file into a request (promise 5).
    #[error("the workspace, but `{}` is not a regular file with a name", file.user_display())]
    UnreadableWorkspace {
        /// The path to show in the message.
        file: PathBuf,
    },
}

impl EvalError {
    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::Invalid(message.into())
    }

    /// The error for a reference to `root` with the attributes in `path`.
    pub(crate) fn not_static(root: &str, path: &[&str]) -> Self {
        let name = path.first().map_or_else(|| root.to_owned(), |name| format!("{root}.{name}"));
        Self::NotStatic { name }
    }

    /// Adds the name of the function that reports the problem.
    pub(crate) fn in_function(self, function: &str) -> Self {
        if let Self::Invalid(message) = self {
            return Self::Invalid(format!("`{function}`: {message}"));
        }
        self
    }

    /// Marks this as a problem in the definition of `name`.
    pub(crate) fn in_definition(self, name: &str) -> Self {
        if self.is_invalid() {
            return Self::InvalidDefinition { name: name.to_owned(), problem: Box::new(self) };
        }
        self
    }

    /// Undoes [`Self::in_definition`], for a message that names the definition anyway.
    pub(crate) fn outside_definition(self, definition: &str) -> Self {
        if let Self::InvalidDefinition { name, problem } = &self
            && name == definition
        {
            return (**problem).clone();
        }
        self
    }

    /// Turns an invalid definition in another file into a failure of the call that reads that
    /// file, which `try` catches.
    pub(crate) fn in_read_file(self) -> Self {
        if let Some(variable) = self.unset_variable() {
            return Self::UnsetVariable { variable: variable.to_owned() };
        }
        if let Self::InvalidDefinition { .. } = self {
            return Self::Invalid(self.to_string());
        }
        self
    }

    /// The environment variable whose missing value has caused this error.
    pub(crate) fn unset_variable(&self) -> Option<&str> {
        if let Self::InvalidDefinition { problem, .. } = self {
            return problem.unset_variable();
        }
        if let Self::UnsetVariable { variable } = self { Some(variable) } else { None }
    }

    /// Makes a reference invalid if it names the missing attribute itself. `appended` is the end of
    /// its path, which an outer reference has added.
    pub(crate) fn in_reference(self, appended: &[&str]) -> Self {
        if let Self::MissingAttribute { message, following } = &self
            && *following >= appended.len()
        {
            return Self::invalid(message);
        }
        self
    }

    /// Shortens the texts in the error. They quote the configuration, and every reference to a
    /// failed value copies its error.
    pub(crate) fn truncate(mut self) -> Self {
        let texts = match &mut self {
            Self::Invalid(text)
            | Self::InvalidSource(text)
            | Self::MissingAttribute { message: text, .. }
            | Self::NoValue { variable: text, .. }
            | Self::NotConstant { variable: text }
            | Self::UnsetVariable { variable: text }
            | Self::Sensitive { name: text }
            | Self::NotStatic { name: text }
            | Self::UnsupportedFunction { name: text }
            | Self::Restricted(ValueRestriction::NotAllowed { variable: text })
            | Self::Cycle { name: text } => vec![text],
            Self::InvalidDefinition { name, problem } => {
                **problem = problem.clone().truncate();
                vec![name]
            }
            Self::FileDenied { path, reason } => vec![path, reason],
            Self::OutsideRead(_)
            | Self::Unsupported(_)
            | Self::Hook
            | Self::TooLarge
            | Self::Restricted(_) => Vec::new(),
        };

        for text in texts {
            if let Some((end, _)) = text.char_indices().nth(MAX_QUOTED_CHARS) {
                text.replace_range(end.., "…");
            }
        }

        self
    }

    /// Whether this is an [`Self::OutsideRead`], for which the tool must not start.
    pub(crate) fn is_outside_read(&self) -> bool {
        matches!(self, Self::OutsideRead(_))
    }

    /// Whether `try` continues with its next argument, as in the tool.
    pub(crate) fn is_invalid(&self) -> bool {
        matches!(self, Self::Invalid(_) | Self::UnsetVariable { .. })
    }

    /// Whether the tool fails too, as for a missing file, and the value is not just unavailable.
    pub(crate) fn is_mistake(&self) -> bool {
        self.is_invalid()
            || matches!(self, Self::MissingAttribute { .. } | Self::InvalidDefinition { .. })
    }

    /// Advice on how to make the value known to `tool`.
    pub(crate) fn hints(&self, tool: Tool) -> Vec<String> {
        if let Some(variable) = self.unset_variable() {
            return vec![format!("set the environment variable `{}`", variable.escape_debug())];
        }

        let hint = match self {
            Self::NoValue {
                variable,
                is_root: true,
            } => format!(
                "set it with {}, with `--var-file FILE` or in `terraform.tfvars`",
                shell::option("--var", format!("{variable}=VALUE"))
            ),
            Self::NoValue { variable, .. } => format!(
                "add the argument `{}` to the module call",
                variable.escape_debug()
            ),
            Self::NotConstant { .. } => match tool {
                Tool::Terraform => {
                    "declare it with `const = true` for Terraform 1.15 or later; if you use OpenTofu, add `--tool tofu`".to_owned()
                }
                Tool::Tofu => "remove `const = false` from its declaration".to_owned(),
            },
            Self::Restricted(ValueRestriction::Environment { .. }) => {
                let option = shell::option("--tool", tool);
                format!("allow it with {option} or {}", shell::variable("PROVENDER_TOOL", tool))
            }
            Self::Restricted(ValueRestriction::NotAllowed { variable }) => {
                format!("allow it with {}", shell::option("--allow-env", variable))
            }
            Self::Restricted(ValueRestriction::UnitInputs | ValueRestriction::UnknownBlock { .. }) => {
                "set it with `--var NAME=VALUE`".to_owned()
            }
            Self::Restricted(ValueRestriction::UnitSource) => {
                "define the value in the unit's own files, or move the module call into the source".to_owned()
            }
            Self::Restricted(ValueRestriction::ExternalFile { .. }) => {
                "use a literal source, set a variable with `--var`, or copy the file into the repository; in a copy without `.git`, run `git init` in its top directory".to_owned()
            }
            Self::Restricted(ValueRestriction::UnreadableFile { .. }) => "correct the file".to_owned(),
            Self::Restricted(ValueRestriction::Pipe { .. }) => {
                "pass these values in a file, or leave the pipe out of `init` if no module source needs them".to_owned()
            }
            Self::Restricted(ValueRestriction::UnparsableArguments { .. }) => {
                "put arguments with characters such as `;` and `(` in single quotes".to_owned()
            }
            Self::Restricted(ValueRestriction::UnreadableWorkspace { .. }) => {
                "delete that file, or select the workspace with `TF_WORKSPACE`".to_owned()
            }
            Self::Invalid(_) | Self::InvalidSource(_) | Self::MissingAttribute { .. } | Self::InvalidDefinition { .. } | Self::UnsetVariable { .. } => {
                "correct the expression or the file that sets the value".to_owned()
            }
            Self::OutsideRead(_) => {
                "ask the module's author to take that value from a variable".to_owned()
            }
            Self::Sensitive { .. }
            | Self::NotStatic { .. }
            | Self::UnsupportedFunction { .. }
            | Self::Unsupported(_)
            | Self::Hook
            | Self::FileDenied { .. }
            | Self::Cycle { .. }
            | Self::TooLarge => {
                "use a literal source, or only variables, locals and functions with known values"
                    .to_owned()
            }
        };
        vec![hint]
    }
}
