//! `provender mirror list`.

use clap::Args;

use crate::cli::args::MirrorArg;
use crate::cli::session::Session;
use crate::diagnostic::Diagnostic;
use crate::mirror::list::Listing;
use crate::mirror::{self, ListRequest};

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    #[command(flatten)]
    location: MirrorArg,
}

impl ListArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<Listing, Diagnostic> {
        let request = ListRequest { mirror: self.location.mirror.as_deref() };

        Box::pin(mirror::list(session, &request)).await
    }
}
