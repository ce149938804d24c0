//! The dependencies of a resolved root module, in the form that choices need.
//!
//! `declared` reads them from the resolution and the user's files. `versions` adds their releases,
//! which `git` finds among the refs of a repository.

mod declared;
mod git;
mod versions;

pub(crate) use declared::ResolvedReleases;
pub(super) use declared::{
    DeclaredDependency, DependencyReader, OriginalDeclarations, ResolvedDependencies,
    locked_releases, unresolved_constraints,
};
