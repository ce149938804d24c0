//! Whether a command changes files.

/// Whether a command writes its changes or only reports them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteMode {
    Write,
    /// `--dry-run` and `--check`.
    DryRun,
}

impl WriteMode {
    /// Returns `change`, prefixed with "without `--dry-run`" in a dry run.
    pub(crate) fn describe(self, change: &str) -> String {
        match self {
            Self::Write => change.to_owned(),
            Self::DryRun => format!("without `--dry-run`, {change}"),
        }
    }
}
