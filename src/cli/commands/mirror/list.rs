//! `provender mirror list`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::ListRequest;
use provender_mirror::list::Listing;

use crate::args::MirrorOperand;
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    #[command(flatten)]
    mirror: MirrorOperand,
}

impl ListArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<Listing, Diagnostic> {
        let request = ListRequest { mirror: self.mirror.location() };

        Box::pin(provender_mirror::list(session, &request)).await
    }
}
