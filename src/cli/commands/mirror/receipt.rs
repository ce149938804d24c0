//! `provender mirror receipt`.

use std::path::PathBuf;

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{ReceiptReport, ReceiptRequest};

use crate::args::MirrorArg;
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct ReceiptArgs {
    /// File to write [default: standard output]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,

    #[command(flatten)]
    location: MirrorArg,
}

impl ReceiptArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<ReceiptReport, Diagnostic> {
        let request =
            ReceiptRequest { mirror: self.location.mirror.as_deref(), file: self.file.as_deref() };

        Box::pin(provender_mirror::receipt(session, &request)).await
    }
}
