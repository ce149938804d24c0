//! The parts of a unit that cannot be computed, and why.

use std::collections::BTreeSet;

use crate::eval::{EvalError, ValueRestriction};

/// An `include`, a source or a `generate` block that cannot be computed, or a hook that copies or
/// deletes configuration.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{part}: {reason}")]
pub struct UnresolvedUnitPart {
    /// The name of the part in messages, such as `include "root"`.
    pub(crate) part: String,
    /// The reason that is hardest to remove.
    pub(crate) reason: EvalError,
    /// The environment variables that the part needs, and that are not allowed.
    variables: BTreeSet<String>,
    /// Whether the unit has `dependency` blocks, without whose outputs Terragrunt may refuse to run.
    pub has_dependencies: bool,
}

impl UnresolvedUnitPart {
    /// The part with the name `part`; `None` if there are no `reasons`.
    pub(crate) fn new(part: String, reasons: Vec<EvalError>) -> Option<Self> {
        let variables = reasons.iter().filter_map(disallowed_variable).map(str::to_owned).collect();
        let reason = reasons.into_iter().min_by_key(needs_only_a_variable)?;
        Some(Self { part, reason, variables, has_dependencies: false })
    }

    pub(crate) fn block(kind: &str, label: &str, reason: EvalError) -> Self {
        let variables = disallowed_variable(&reason).map(str::to_owned).into_iter().collect();
        Self { part: block_name(kind, label), reason, variables, has_dependencies: false }
    }

    /// Whether evaluation found a mistake, such as a missing file, and not just a value that is
    /// unavailable.
    pub fn is_invalid(&self) -> bool {
        self.reason.is_mistake() && !self.needs_only_variables()
    }

    /// Whether the part is a source that can be computed, but that Terragrunt cannot download.
    pub fn is_invalid_source(&self) -> bool {
        matches!(self.reason, EvalError::InvalidSource(_))
    }

    /// Whether the part is a hook, and everything else about the unit can be computed without it.
    pub fn is_hook(&self) -> bool {
        self.reason == EvalError::Hook
    }

    /// Whether nothing but environment variables is missing.
    pub fn needs_only_variables(&self) -> bool {
        needs_only_a_variable(&self.reason)
    }

    /// The environment variables that `--allow-env` would have to name.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.variables.iter().map(String::as_str)
    }

    /// The environment variable that is allowed, but has no value.
    pub fn unset_variable(&self) -> Option<&str> {
        self.reason.unset_variable()
    }
}

/// The name of a block in messages.
pub(super) fn block_name(kind: &str, label: &str) -> String {
    match label {
        "" => format!("`{kind}`"),
        label => format!("`{kind} \"{}\"`", label.escape_debug()),
    }
}

fn disallowed_variable(reason: &EvalError) -> Option<&str> {
    if let EvalError::Restricted(ValueRestriction::NotAllowed { variable }) = reason {
        return Some(variable);
    }
    None
}

fn needs_only_a_variable(reason: &EvalError) -> bool {
    disallowed_variable(reason).or(reason.unset_variable()).is_some()
}
