//! Whether a command changes files.

/// Whether a command writes its changes or only reports them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    Write,
    /// `--dry-run` and `--check`.
    DryRun,
}
