//! The role that the search assigns to each directory, and the reason for it.

use std::fmt;

/// A directory with configuration, a lock file or a file of Terragrunt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClassifiedDirectory {
    /// The path from the searched directory, separated by `/` on every system. `.` is the searched
    /// directory itself.
    pub name: String,
    pub role: DirectoryRole,
}

/// Says whether a directory is a root module, or else how it is used. A `String` names the first
/// directory that uses it in that way. `Display` prints the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectoryRole {
    Root(RootModuleReason),
    /// A Terragrunt unit with no source and no configuration, e.g. one that only runs hooks.
    EmptyUnit,
    /// The directory is the `source` of the named Terragrunt unit.
    UnitSource(String),
    /// The named Terragrunt stack generates a unit by copying the directory.
    Template(String),
    /// The directory is a component or an embedded stack of the named Terraform Stack.
    Component(String),
    /// The named unit includes the directory's `terragrunt.hcl`.
    Included(String),
    /// The directory has no lock file, and Terragrunt units read or link to all of its
    /// configuration files.
    Snippets(String),
    /// The directory has no lock file, state or variables file, and other directories link to all of
    /// its configuration files.
    Linked(String),
    /// A root module calls the directory, directly or through other modules.
    Called(String),
    /// A module that no root module calls, and that has no sign of being a root module itself.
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
    /// The configuration cannot be read, so a backend or `provider` block cannot be ruled out.
    Invalid,
    /// The directory has a data directory such as `.terraform`, from `init`, `install` or `lock`.
    DataDir,
    /// The directory has a state or a variables file, which the tools read only in a root module.
    RootFile,
    Uncalled,
}

impl RootModuleReason {
    /// Whether this reason makes a directory a root module even if other modules call it.
    pub(super) fn is_marker(self) -> bool {
        self <= Self::LockFile
    }
}

impl DirectoryRole {
    /// Whether the directory is taken for a root module although it has no backend or lock file.
    pub fn is_unmarked_root(&self) -> bool {
        matches!(self, Self::Root(reason) if !reason.is_marker())
    }

    /// The name of the role in reports.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Root(RootModuleReason::Unit) | Self::EmptyUnit => "unit",
            Self::Root(RootModuleReason::Stack) => "stack",
            Self::Root(_) => "root",
            Self::UnitSource(_) | Self::Template(_) => "source",
            Self::Component(_) => "component",
            Self::Included(_) => "included",
            Self::Snippets(_) | Self::Linked(_) => "snippets",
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
            Self::Root(RootModuleReason::RootFile) => f.write_str("has a state or variables file"),
            Self::Root(RootModuleReason::Uncalled) => f.write_str("not called from outside"),
            Self::EmptyUnit => f.write_str("skipped; has no configuration"),
            Self::UnitSource(unit) => write!(f, "source of `{unit}`"),
            Self::Template(stack) => write!(f, "template of `{stack}`"),
            Self::Component(stack) => write!(f, "component of `{stack}`"),
            Self::Included(unit) => write!(f, "included by `{unit}`"),
            Self::Snippets(unit) => write!(f, "read by `{unit}`"),
            Self::Linked(dir) => write!(f, "linked into `{dir}`"),
            Self::Called(caller) => write!(f, "called by `{caller}`"),
            Self::Library => f.write_str("unused; no backend or lock file"),
        }
    }
}
