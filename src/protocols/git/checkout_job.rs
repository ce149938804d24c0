//! One repository of a checkout: the main one, or a submodule.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::git::source::GitSource;

/// A repository that still has to be checked out.
#[derive(Debug, Clone)]
pub struct CheckoutJob {
    /// The repository and the requested ref.
    pub source: GitSource,
    /// The directory of a submodule; `None` for the main repository.
    pub(super) submodule_path: Option<String>,
    /// The nesting depth of the submodule; 0 for the main repository.
    pub(super) depth: usize,
}

impl CheckoutJob {
    /// The job for the main repository.
    pub(crate) fn root(source: GitSource) -> Self {
        Self { source, submodule_path: None, depth: 0 }
    }

    /// Whether the repository is a submodule, as opposed to the one that the source names.
    pub fn is_submodule(&self) -> bool {
        self.submodule_path.is_some()
    }

    /// Adds the submodule, if this is one, to the error of its fetch.
    pub fn name_submodule(&self, error: impl Into<Diagnostic>) -> Diagnostic {
        let error = error.into();
        let Some(path) = &self.submodule_path else { return error };

        let error = error.context(format!("cannot fetch the submodule `{}`", path.escape_debug()));
        if !matches!(
            error.kind(),
            ErrorKind::Remote | ErrorKind::Authentication | ErrorKind::NotFound
        ) {
            return error;
        }

        // A setting of one machine must not change the content that others lock (promise 4).
        error.hint("if the module does not need it, set `update = none` for it in the module's `.gitmodules`; that setting in your own git configuration is not followed, because a module has the same files on every machine")
    }
}
