//! `provender mirror delete`.

use clap::Args;

use crate::cli::args::MirrorArg;
use crate::cli::output::{confirm_delete, is_interactive};
use crate::cli::session::Session;
use crate::diagnostic::Diagnostic;
use crate::mirror::Confirmation;
use crate::mirror::list::ListedEntry;
use crate::mirror::publish::{DeleteReport, DeleteRequest, delete};
use crate::report::WriteMode;

#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    /// Module `HOST/NAMESPACE/NAME/SYSTEM@VERSION` or provider `HOST/NAMESPACE/TYPE@VERSION`
    #[arg(value_name = "ADDRESS")]
    release: String,

    #[command(flatten)]
    location: MirrorArg,

    /// Delete without asking; required without a terminal
    #[arg(short, long)]
    yes: bool,

    /// Check that the version is published, and delete nothing
    #[arg(long)]
    dry_run: bool,
}

impl DeleteArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<DeleteReport, Diagnostic> {
        let ask = |entries: &[ListedEntry]| confirm_delete(&session.printer, entries);
        let confirmation = if self.yes {
            Confirmation::Given
        } else if is_interactive() {
            Confirmation::Ask(&ask)
        } else {
            Confirmation::Unavailable
        };

        let request = DeleteRequest {
            release: &self.release,
            mirror: self.location.mirror.as_deref(),
            mode: if self.dry_run { WriteMode::DryRun } else { WriteMode::Write },
            confirmation,
        };
        Box::pin(delete(session, &request)).await
    }
}
