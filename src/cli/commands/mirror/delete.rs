//! `provender mirror delete`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::Confirmation;
use provender_mirror::list::ListedEntry;
use provender_mirror::publish::{DeleteReport, DeleteRequest, delete};
use provender_packages::report::WriteMode;

use crate::args::MirrorArg;
use crate::output::{confirm_delete, is_interactive};
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    /// Provider or module with `@VERSION`, or a source as `mirror list` shows it
    #[arg(value_name = "ADDRESS")]
    release: String,

    #[command(flatten)]
    location: MirrorArg,

    /// Delete without asking; required without a terminal
    #[arg(short, long)]
    yes: bool,

    /// Check that the package is published or denied, and delete nothing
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
