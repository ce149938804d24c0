//! `provender mirror copy`.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{CopyRequest, UpdateReport};
use provender_packages::context::SourceArg;

use crate::commands::mirror::args::{
    DestinationArgs, listed_platforms, reject_archive_destination,
};
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(super) struct CopyArgs {
    /// Mirror to copy: a directory, a bucket such as `s3://BUCKET/PREFIX`, or
    /// `oci://REGISTRY/PREFIX`
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    from: String,

    #[command(flatten)]
    destination: DestinationArgs,

    /// Copy only these platforms, e.g. `linux_amd64,darwin_arm64`; repeatable
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',', default_value = "all")]
    platform: Vec<String>,

    /// Do not copy modules
    #[arg(long, hide_short_help = true)]
    providers_only: bool,
}

impl CopyArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            source: SourceArg::Mirror(&self.from),
            platforms: listed_platforms(&self.platform).unwrap_or_default(),
            expiry: self.destination.expiry,
            allows_both_tools: true,
            ..CommandOptions::default()
        }
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<UpdateReport, Diagnostic> {
        let request = CopyRequest {
            destination: self.destination.destination(),
            all_platforms: listed_platforms(&self.platform).is_none(),
            providers_only: self.providers_only,
        };

        reject_archive_destination(session, request.destination.location)?;

        Box::pin(provender_mirror::copy(session, &request)).await
    }
}
