//! Whether a command changes files.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteMode {
    Write,
    /// `--dry-run` and `--check`: what would change is only reported.
    DryRun,
}

impl WriteMode {
    /// A text about what changes, for a run that may change nothing.
    pub(crate) fn describe(self, change: &str) -> String {
        match self {
            Self::Write => change.to_owned(),
            Self::DryRun => format!("without `--dry-run`, {change}"),
        }
    }
}
