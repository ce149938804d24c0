//! `provender versions` and `provender explain`, which ask the sources about one address.

use clap::Args;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::Recursion;
use provender_project::{ExplainReport, explain_provider};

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
}

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// Provider address: `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub(crate) address: String,

    /// Platform, e.g. `linux_amd64` [default: the current one]
    #[arg(long, value_name = "OS_ARCH")]
    pub(crate) platform: Option<String>,

    /// The mirror to read
    #[command(flatten)]
    pub(crate) source: SourceArgs,
}

impl ExplainArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            source: self.source.source(),
            recursion: Recursion::Off,
            ..CommandOptions::default()
        }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<ExplainReport, Diagnostic> {
        let request = session.parse_provider(&self.address)?;
        let platform = match &self.platform {
            Some(text) => text.parse()?,
            None => Platform::current(),
        };

        explain_provider(session, request, platform).await
    }
}
