//! The role that the search assigns to each directory, and the reason for it.

use std::fmt;

/// A directory with configuration, a lock file or a file of Terragrunt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClassifiedDirectory {
    /// The path from the top, separated by `/` on every system. `.` is the top itself.
    pub name: String,
    pub role: DirectoryRole,
}

/// The role of a directory, with the name of the first directory that gives it this role. `Display`
/// prints the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectoryRole {
    Root(RootModuleReason),
    /// A Terragrunt unit with no source and no configuration, e.g. one that only runs hooks.
    EmptyUnit,
    /// A Terragrunt unit names it as its source.
    UnitSource(String),
    /// A Terragrunt stack generates a unit from it.
    Template(String),
    /// A Terraform Stack has it as a component, or embeds it.
    Component(String),
    /// A unit includes its `terragrunt.hcl`.
    Included(String),
    /// Units read or link to all of its configuration files, and it has no lock file.
    Snippets(String),
    /// It is read as part of a root module.
    Called(String),
    /// No root module calls it, and nothing marks it as a root module itself.
    Library,
}

/// Why a directory is a root module, from the strongest reason to the weakest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum RootModuleReason {
    Unit,
    Stack,
    Backend,
    LockFile,
    ProviderBlock,
    /// Its configuration cannot be read, so it may have any of the other reasons.
    Invalid,
    /// `init` has run in it, or `install` or `lock` has begun to.
    DataDir,
    Uncalled,
}

impl RootModuleReason {
    /// Whether this reason makes a directory a root module even if other modules call it.
    pub(super) fn is_marker(self) -> bool {
        self <= Self::LockFile
    }
}

impl DirectoryRole {
    /// Its name in reports.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Root(RootModuleReason::Unit) | Self::EmptyUnit => "unit",
            Self::Root(RootModuleReason::Stack) => "stack",
            Self::Root(_) => "root",
            Self::UnitSource(_) | Self::Template(_) => "source",
            Self::Component(_) => "component",
            Self::Included(_) => "included",
            Self::Snippets(_) => "snippets",
            Self::Called(_) => "module",
            Self::Library => "library",
        }
    }
}

impl fmt::Display for DirectoryRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root(RootModuleReason::Unit) => f.write_str("has a Terragrunt file"),
            Self::Root(RootModuleReason::Stack) => f.write_str("has component files"),
            Self::Root(RootModuleReason::Backend) => {
                f.write_str("has a `backend` or `cloud` block")
            }
            Self::Root(RootModuleReason::LockFile) => f.write_str("has a lock file"),
            Self::Root(RootModuleReason::ProviderBlock) => f.write_str("has a `provider` block"),
            Self::Root(RootModuleReason::Invalid) => {
                f.write_str("cannot be read, so it may be one")
            }
            Self::Root(RootModuleReason::DataDir) => f.write_str("has a data directory"),
            Self::Root(RootModuleReason::Uncalled) => f.write_str("not called from outside"),
            Self::EmptyUnit => f.write_str("skipped; has no configuration"),
            Self::UnitSource(unit) => write!(f, "source of `{unit}`"),
            Self::Template(stack) => write!(f, "template of `{stack}`"),
            Self::Component(stack) => write!(f, "component of `{stack}`"),
            Self::Included(unit) => write!(f, "included by `{unit}`"),
            Self::Snippets(unit) => write!(f, "read by `{unit}`"),
            Self::Called(caller) => write!(f, "called by `{caller}`"),
            Self::Library => f.write_str("unused; no backend or lock file"),
        }
    }
}
