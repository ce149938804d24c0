//! One repository of a checkout: the main one, or a submodule.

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
}
