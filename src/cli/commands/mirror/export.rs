//! `provender mirror export`.

use std::path::PathBuf;

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{ExportReport, ExportRequest};

use crate::args::MirrorArg;
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    /// File to write, e.g. `update.tar`
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// Leave out the packages that the other mirror has, according to `provender mirror receipt`
    #[arg(long, value_name = "RECEIPT")]
    since: Option<PathBuf>,

    #[command(flatten)]
    location: MirrorArg,
}

impl ExportArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<ExportReport, Diagnostic> {
        let request = ExportRequest {
            mirror: self.location.mirror.as_deref(),
            file: &self.file,
            since: self.since.as_deref(),
        };

        Box::pin(provender_mirror::export(session, &request)).await
    }
}
