//! `provender versions`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_project::{VersionsReport, available_versions};

use crate::args::SourceArgs;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(crate) struct VersionsArgs {
    /// Provider `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`, module
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]` or git repository `REPOSITORY[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub(crate) address: String,

    /// The mirror to read
    #[command(flatten)]
    pub(crate) source: SourceArgs,
}

impl VersionsArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions { source: self.source.source(), ..CommandOptions::default() }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<VersionsReport, Diagnostic> {
        available_versions(session, &self.address).await
    }
}
