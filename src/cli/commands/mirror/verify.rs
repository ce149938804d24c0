//! `provender mirror verify`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{VerifyRequest, VerifyScope};
use provender_packages::report::VerifyReport;
use provender_project::DependencyScope;

use crate::args::{KeyArgs, MirrorOperand};
use crate::commands::mirror::args::{TargetArgs, signature_policy};
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(
    group(ArgGroup::new("locks").args(["lock", "root", "recursive"]).multiple(true)),
    mut_arg("recursive", |arg| arg.help(
        "Check that the mirror has what all root modules in this directory and below need"
    )),
    mut_arg("root", |arg| arg.help("Check that the mirror has what the root modules in these directories need")),
    mut_arg("lock", |arg| {
        arg.help("Check that the mirror has the providers in these lock files").conflicts_with_all(["root", "recursive"])
    }),
    mut_arg("exclude", |arg| arg.requires("recursive"))
)]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    mirror: MirrorOperand,

    #[command(flatten)]
    targets: TargetArgs,

    /// Platforms that the lock files need, e.g. `linux_amd64,darwin_arm64`; repeatable [default:
    /// those of the project file, or else the current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',', requires = "locks")]
    platform: Vec<String>,

    /// Do not require the modules of root modules
    #[arg(long, requires = "locks", hide_short_help = true)]
    providers_only: bool,

    /// Report packages that have no verified signature
    #[arg(long, conflicts_with = "locks", hide_short_help = true)]
    require_signature: bool,

    /// File that lists the signing keys of providers, written by `provender mirror --keys FILE`
    ///
    /// The keys in a mirror from another machine cannot be trusted on their own. Each provider in
    /// the file must be signed by one of the keys listed for it.
    #[arg(long, value_name = "FILE", conflicts_with = "locks", hide_short_help = true)]
    keys: Option<PathBuf>,

    /// Repair what can be repaired, then verify again
    ///
    /// Downloads damaged and missing packages again, and rewrites index files. Deletes leftovers of
    /// interrupted runs, and damaged packages that it cannot download. Never changes lock files.
    #[arg(long)]
    fix: bool,

    #[command(flatten)]
    expiry: KeyArgs,
}

impl VerifyArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            platforms: &self.platform,
            roots: self.targets.targets().roots,
            expiry: self.expiry,
            ..self.targets.options()
        }
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<VerifyReport, Diagnostic> {
        let targets = self.targets.targets();
        let scope = if targets.is_empty() {
            VerifyScope::Everything {
                signatures: signature_policy(self.require_signature),
                keys_file: self.keys.as_deref(),
            }
        } else {
            VerifyScope::Needed {
                targets,
                scope: DependencyScope::from_flags(self.providers_only, false),
            }
        };

        let request = VerifyRequest { mirror: self.mirror.location(), scope, fix: self.fix };
        Box::pin(provender_mirror::verify(session, &request)).await
    }
}
