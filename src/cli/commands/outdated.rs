//! `provender outdated`.

use clap::Args;

use provender_foundation::diagnostic::Diagnostic;
use provender_upgrade::{OutdatedOptions, OutdatedReport, outdated};

use crate::args::RootModuleArgs;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(crate) struct OutdatedArgs {
    /// Show only these providers, modules, repositories or calls, e.g. `hashicorp/aws` or
    /// `module.vpc`
    #[arg(value_name = "ADDRESS")]
    pub(crate) addresses: Vec<String>,

    /// Exit with 11 if the constraints allow a newer version, or if a locked branch has moved
    ///
    /// Without a lock entry, the installed version is compared. A dependency that is neither locked
    /// nor installed is not outdated, because installing it selects the newest allowed version.
    #[arg(long)]
    pub(crate) check: bool,

    /// Also list up-to-date and unchecked dependencies
    #[arg(long)]
    pub(crate) all: bool,

    /// Platforms that a new version needs, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as
    /// for `lock`]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',', hide_short_help = true)]
    pub(crate) platform: Vec<String>,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,
}

impl OutdatedArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions { platforms: &self.platform, ..CommandOptions::for_roots(&self.roots) }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<OutdatedReport, Diagnostic> {
        let options = OutdatedOptions {
            addresses: &self.addresses,
            is_check: self.check,
            shows_all: self.all,
        };
        outdated(session, &options).await
    }
}
