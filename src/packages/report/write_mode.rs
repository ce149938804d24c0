//! Whether a command changes files.

use provender_configuration::RootModule;

/// Whether a command writes its changes or only reports them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    Write,
    /// The command only reports its changes, as with `--dry-run` and `--check`.
    DryRun,
}

impl WriteMode {
    /// The verb in "cannot VERB ..." for a command that would `action`.
    pub fn verb(self, action: &'static str) -> &'static str {
        match self {
            Self::Write => action,
            Self::DryRun => "check",
        }
    }
}

/// Where `install` puts the packages of a root module.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Destination {
    DataDir,
    /// A dry run, which compares the packages with the data directory.
    Preview,
    /// The package cache. Another program installs a Terragrunt unit or a stack later, and never
    /// uses its data directory.
    Cache,
}

impl Destination {
    pub fn new(root: &RootModule, write_mode: WriteMode) -> Self {
        match write_mode {
            _ if root.is_unit_or_stack() => Self::Cache,
            WriteMode::Write => Self::DataDir,
            WriteMode::DryRun => Self::Preview,
        }
    }
}
