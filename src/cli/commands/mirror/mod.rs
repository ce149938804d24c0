//! `provender mirror` and its subcommands. `args` has the options that several of them share.

mod add;
mod args;
mod remove;
mod settings;
mod transfer;
mod verify;

use clap::{Args, Subcommand};

pub(crate) use add::parse_address;
pub(super) use args::{confirmation, new_key_policy};

use provender_foundation::diagnostic::Diagnostic;

use crate::args::{CACHE, HOSTS, JOBS, MirrorOperand, SIGNATURES, TLS, shared_options};
use crate::help::HelpAttributes as _;
use crate::output::AnyReport;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
pub(crate) struct MirrorArgs {
    #[command(subcommand)]
    command: Option<MirrorCommand>,

    #[command(flatten)]
    add: add::AddArgs,
}

#[derive(Debug, Subcommand)]
enum MirrorCommand {
    /// List the providers and modules in a mirror
    ///
    /// Reads only the catalogs. Use `mirror verify` to check the packages. With `-v`, also shows
    /// dates, and who has requested or published each version.
    #[command(args = shared_options(&[TLS]))]
    #[command(short_help_adds = &["json"])]
    #[command(example = "mirror list DIR")]
    List(MirrorOperand),
    /// Verify a mirror, or check that it has the locked packages
    ///
    /// Checks every package against its catalog and the publisher's signature, and every index file
    /// against the catalog. Asks no registry, and changes nothing without `--fix`.
    ///
    /// With `--lock`, `--root` or `--recursive`, checks instead that the mirror has the packages
    /// that `mirror` would store: each provider for each platform, and each module, with the locked
    /// hashes. This also works for the https URL of a network mirror.
    #[command(args = shared_options(&[TLS, JOBS, CACHE, SIGNATURES, HOSTS]))]
    #[command(short_help_adds = &["lock", "json"])]
    #[command(example = "mirror verify DIR")]
    Verify(verify::VerifyArgs),
    /// Remove unused versions from a mirror
    ///
    /// Keeps the versions that the project file, the root modules and the `--lock` files need.
    /// Without any of these, it needs `--unused-for`. It also keeps the versions that were
    /// mirrored, or downloaded from `provender serve`, in the last 90 days. Other clients leave no
    /// record.
    ///
    /// Lists the other versions and asks before it removes them; without a terminal, it needs
    /// `--yes`. Removes nothing if the dependencies of a root module are unknown.
    ///
    /// A removed version is no longer listed, but its files stay for two weeks. Until then,
    /// mirroring it again needs no download. Published versions always stay.
    #[command(args = shared_options(&[TLS, JOBS]))]
    #[command(short_help_adds = &["lock", "check", "json"])]
    #[command(example = "mirror prune DIR --recursive")]
    Prune(remove::PruneArgs),
    /// Delete a published version, or the files of a denied package
    ///
    /// Use this command after a leaked secret, or for malware. The number of a published version
    /// cannot be used again, and a denied package stays denied. Other mirrors keep their copies.
    #[command(args = shared_options(&[TLS]))]
    #[command(short_help_adds = &["mirror", "json"])]
    #[command(example = "mirror delete tf.example.com/acme/vpc/aws@1.4.0 --mirror DIR")]
    Delete(remove::DeleteArgs),
    /// Copy everything from one mirror to another
    ///
    /// Verifies each package on the way, and removes nothing from the destination.
    ///
    /// The destination gets the denials of the source. The rules of a project file apply only if
    /// `--config` or `PROVENDER_CONFIG` names it.
    #[command(args = shared_options(&[TLS, JOBS, CACHE, SIGNATURES]))]
    #[command(short_help_adds = &["check", "json"])]
    #[command(example = "mirror copy --from DIR --to s3://bucket/mirror")]
    Copy(transfer::CopyArgs),
    /// Write a mirror into one file, to cross an air gap
    #[command(args = shared_options(&[TLS, JOBS]))]
    #[command(short_help_adds = &["mirror", "json"])]
    #[command(example = "mirror export update.tar --since receipt.json")]
    Export(transfer::ExportArgs),
    /// Verify an exported file, and add its contents to a mirror
    ///
    /// The destination gets the denials of the source. The rules of a project file apply only if
    /// `--config` or `PROVENDER_CONFIG` names it.
    #[command(args = shared_options(&[TLS, JOBS, SIGNATURES]))]
    #[command(short_help_adds = &["mirror", "json"])]
    #[command(example = "mirror import update.tar --mirror DIR")]
    Import(transfer::ImportArgs),
    /// List a mirror's packages in a file, for `export --since`
    #[command(args = shared_options(&[TLS, JOBS]))]
    #[command(short_help_adds = &["mirror"])]
    #[command(example = "mirror receipt receipt.json")]
    Receipt(transfer::ReceiptArgs),
    /// Print the settings for clients of a mirror on a web server
    #[command(args = shared_options(&[TLS]))]
    #[command(short_help_adds = &["mirror", "tool"])]
    #[command(example = "mirror settings https://mirror.example.com/")]
    Settings(settings::SettingsArgs),
}

impl MirrorArgs {
    pub(crate) fn has_subcommand(name: &str) -> bool {
        MirrorCommand::has_subcommand(name)
    }

    /// The part of the command that configures the session.
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        let Some(command) = &self.command else {
            return self.add.options();
        };

        match command {
            MirrorCommand::Verify(args) => args.options(),
            MirrorCommand::Prune(args) => args.options(),
            MirrorCommand::Copy(args) => args.options(),
            MirrorCommand::List(_)
            | MirrorCommand::Delete(_)
            | MirrorCommand::Export(_)
            | MirrorCommand::Import(_)
            | MirrorCommand::Receipt(_)
            | MirrorCommand::Settings(_) => CommandOptions::default(),
        }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        let Some(command) = &self.command else {
            return self.add.run(session).await.map(AnyReport::new);
        };

        match command {
            MirrorCommand::List(mirror) => {
                Box::pin(provender_mirror::list(session, mirror.location()))
                    .await
                    .map(AnyReport::new)
            }
            MirrorCommand::Verify(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Prune(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Delete(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Copy(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Export(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Import(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Receipt(args) => args.run(session).await.map(AnyReport::new),
            MirrorCommand::Settings(args) => args.run(session).await.map(AnyReport::new),
        }
    }
}
