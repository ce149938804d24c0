//! `provender mirror verify`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{VerifyRequest, VerifyScope};
use provender_packages::report::VerifyReport;

use crate::args::MirrorOperand;
use crate::commands::mirror::args::{TargetArgs, signature_policy};
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(
    group(ArgGroup::new("locks").args(["lock", "root", "recursive"]).multiple(true)),
    mut_arg("recursive", |arg| arg.help(
        "Check for the dependencies of the project file and all root modules"
    )),
    mut_arg("root", |arg| arg.help("Check that the mirror has the dependencies of these root modules")),
    mut_arg("lock", |arg| arg.help("Check that the mirror has the providers in these lock files")),
    mut_arg("platform", |arg| arg.requires("locks")),
    mut_arg("providers_only", |arg| arg.help("Do not require modules").requires("locks")),
    mut_arg("exclude", |arg| arg.requires("recursive"))
)]
pub(super) struct VerifyArgs {
    #[command(flatten)]
    mirror: MirrorOperand,

    #[command(flatten)]
    targets: TargetArgs,

    /// Report packages that have no verified signature
    #[arg(long, conflicts_with = "locks", hide_short_help = true)]
    require_signature: bool,

    /// File that lists the signing keys of providers, written by `provender mirror --keys FILE`
    ///
    /// The keys in a mirror from another machine cannot be trusted on their own. Each provider in
    /// the file must be signed by one of the keys listed for it.
    #[arg(long, value_name = "FILE", conflicts_with = "locks", hide_short_help = true)]
    keys: Option<PathBuf>,

    /// Repair problems if possible, then verify again
    ///
    /// Downloads damaged and missing packages again, and rewrites index files. Deletes leftovers of
    /// interrupted runs, and moves damaged packages aside. Never changes lock files. With
    /// `--lock`, `--root` or `--recursive`, runs `mirror` for them instead.
    #[arg(long)]
    fix: bool,
}

impl VerifyArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions { roots: self.targets.targets().roots, ..self.targets.options() }
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<VerifyReport, Diagnostic> {
        let targets = self.targets.targets();
        let scope = if targets.is_empty() {
            VerifyScope::Everything {
                signatures: signature_policy(self.require_signature),
                keys_file: self.keys.as_deref(),
            }
        } else {
            VerifyScope::Required(targets)
        };

        let request = VerifyRequest { mirror: self.mirror.location(), scope, fix: self.fix };
        Box::pin(provender_mirror::verify(session, &request)).await
    }
}
