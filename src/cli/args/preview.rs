//! The options that show what a command would change.

use clap::Args;

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct PreviewArgs {
    /// Show what would change, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Like `--dry-run`, but exit with 11 if anything would change
    #[arg(long, hide_short_help = true)]
    pub(crate) check: bool,
}

impl PreviewArgs {
    /// Whether the command must change nothing.
    pub(crate) fn is_preview(self) -> bool {
        self.dry_run || self.check
    }
}
