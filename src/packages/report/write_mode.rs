//! Whether a command changes files.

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
