//! The dependencies of a resolved root module, in the form that choices need.
//!
//! `declared` reads them from the resolution and the user's files. `versions` adds their releases,
//! which `git` finds among the refs of a repository.

mod alias;
mod declared;
mod git;
mod versions;

use std::collections::BTreeMap;
use std::rc::Rc;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::ModuleVersion;

use crate::candidates::dependency::{Constraint, Dependency, DependencyId};

pub(super) use declared::{
    DeclaredDependency, DependencyReader, OriginalDeclarations, unresolved_constraints,
};

/// The parts of a `ResolvedRoot` that the upgrade planner keeps between its rounds.
#[derive(Debug, Default)]
pub(crate) struct ResolvedDependencies {
    pub(super) dependencies: BTreeMap<DependencyId, Rc<Dependency>>,
    /// The version of each registry module that was read.
    pub(super) module_versions: BTreeMap<DependencyId, ModuleVersion>,
    /// The `required_version` constraints of all modules.
    pub(super) tool_constraints: Vec<Constraint>,
    /// The keys of the calls that were not read, with the error if a package has failed.
    pub(super) unresolved: BTreeMap<String, Option<Diagnostic>>,
    /// How many unread calls have a source that cannot be computed.
    pub(super) unknown_sources: usize,
    pub(super) errors: Vec<Diagnostic>,
}
