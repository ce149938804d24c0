//! The arguments and subcommands of `provender mirror`.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand, ValueEnum};

use crate::cli::args::{ExcludeArgs, KeyArgs, VariableArgs};
use crate::cli::commands::mirror::export::ExportArgs;
use crate::cli::commands::mirror::import::ImportArgs;
use crate::cli::commands::mirror::receipt::ReceiptArgs;
use crate::cli::commands::mirror::settings::SettingsArgs;
use crate::cli::commands::mirror::targets::TargetArgs;
use crate::cli::session::{CommandOptions, Recursion, Session};
use crate::mirror::providers::PresentCheck;
use crate::mirror::{MirrorLocation, Overwrite};
use crate::provider::{MissingPlatformPolicy, SignaturePolicy};
use crate::report::WriteMode;
use crate::version::Prereleases;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct MirrorArgs {
    #[command(subcommand)]
    pub(super) command: Option<MirrorCommand>,

    /// Mirror to add to: a directory, created if it does not exist, a bucket such as
    /// `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in
    /// the project file]
    #[arg(long, value_name = "MIRROR", value_parser = NonEmptyStringValueParser::new())]
    pub to: Option<String>,

    /// What to mirror
    #[command(flatten)]
    pub targets: TargetArgs,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable
    /// [default: those of the project file, or else those that the mirror already has, or else the
    /// current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Let version constraints match prereleases
    #[arg(long)]
    pub include_prereleases: bool,

    /// Take provider packages from this mirror instead of their registries: a directory, a bucket such
    /// as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or the URL of a network mirror
    ///
    /// Without anything else that says what to mirror, takes everything that the mirror has, also the
    /// modules, except from a network mirror.
    #[arg(long, value_name = "DIR|URL", value_parser = NonEmptyStringValueParser::new())]
    pub from: Option<String>,

    /// What to do if a version is not published for a platform [default: `skip` for the
    /// platforms that the mirror already has, otherwise `error`]
    #[arg(long, value_name = "WHAT")]
    pub missing_platform: Option<MissingPlatform>,

    /// Refuse packages that have only checksums and no signature
    #[arg(long)]
    pub require_signature: bool,

    /// Accept packages signed by a key that has not signed the provider before
    ///
    /// `provender` remembers which keys have signed a provider, and refuses packages signed by any
    /// other key (exit code 10), even if the registry lists that key: an attacker who takes over a
    /// registry can add keys to it. This option accepts the new key and remembers it. Revoked keys
    /// are never accepted.
    #[arg(long)]
    pub accept_new_keys: bool,

    /// Accept releases and tags that differ from those in the mirror
    ///
    /// A package never changes under its name, so other bytes for a mirrored version are an error
    /// (exit code 10). This option compares the selected versions with their origins, and replaces
    /// those that differ. Lock files that have the old hashes will reject them.
    #[arg(long)]
    pub replace: bool,

    /// File that lists the signing keys of providers; those of further providers are added
    ///
    /// The file has one line per provider: address, fingerprints, date. Packages of a provider in it
    /// must be signed by one of these keys. For other providers, the keys that their registries use
    /// in this run are added, never those that only a mirror names or this machine remembers. Check a
    /// mirror against it with `provender verify --mirror MIRROR --keys FILE`. With `--from`, the file must exist.
    #[arg(long = "keys", value_name = "FILE")]
    pub known_keys: Option<PathBuf>,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,

    /// Verify the packages that are already in the mirror, and compare their keys with the registry
    #[arg(long)]
    pub check: bool,

    /// Do not mirror the modules and providers that mirrored modules require
    #[arg(long)]
    pub no_dependencies: bool,

    /// Do not mirror the modules of root modules or of `--from`; providers are found in the modules that
    /// are already installed
    #[arg(long)]
    pub providers_only: bool,

    /// Print the plan, with sizes where servers announce them, without changing anything
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum MirrorCommand {
    /// Write a list of what a mirror has, for `export --since`
    Receipt(ReceiptArgs),
    /// Write the contents of a mirror into one file, to carry it across an air gap
    Export(ExportArgs),
    /// Verify an exported file, and add its contents to a mirror
    Import(ImportArgs),
    /// Print the settings for clients of a mirror on a web server
    Settings(SettingsArgs),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum MissingPlatform {
    /// Continue with the other platforms and exit with 12
    Error,
    /// Continue with the other platforms and print a note
    Skip,
}

impl MissingPlatform {
    pub(crate) fn policy(self) -> MissingPlatformPolicy {
        match self {
            Self::Error => MissingPlatformPolicy::Error,
            Self::Skip => MissingPlatformPolicy::Skip,
        }
    }
}

impl MirrorArgs {
    /// The name of the command in reports.
    pub(crate) fn name(&self) -> &'static str {
        match self.command {
            None | Some(MirrorCommand::Import(_)) => "mirror",
            Some(MirrorCommand::Receipt(_)) => "mirror receipt",
            Some(MirrorCommand::Export(_)) => "mirror export",
            Some(MirrorCommand::Settings(_)) => "mirror settings",
        }
    }

    /// The part of the command that configures the session.
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        match &self.command {
            None => CommandOptions {
                variables: &self.variables.variables,
                allowed_env: &self.variables.allowed_env,
                from: self.from.as_deref(),
                platforms: if self.has_all_platforms() { &[] } else { &self.platform },
                recursion: Recursion::on_if(self.targets.recursive || self.targets.is_empty()),
                excluded: &self.exclude.exclude,
                keys: self.keys,
                root_module: self.targets.root.first().map(PathBuf::as_path),
                allows_both_tools: true,
                ..CommandOptions::default()
            },
            Some(MirrorCommand::Import(args)) => {
                CommandOptions { keys: args.keys, ..CommandOptions::default() }
            }
            Some(
                MirrorCommand::Receipt(_) | MirrorCommand::Export(_) | MirrorCommand::Settings(_),
            ) => CommandOptions::default(),
        }
    }

    /// The mirror of `--from`, if everything in it is requested.
    pub(super) fn mirror_to_copy<'s>(
        &self,
        session: &'s Session<'_>,
    ) -> Option<&'s MirrorLocation> {
        let from = session.settings.source_mirror();
        from.filter(|from| self.targets.is_empty() && from.has_file_access())
    }

    pub(super) fn has_all_platforms(&self) -> bool {
        self.platform.iter().any(|text| text == "all")
    }

    pub(super) fn prereleases(&self) -> Prereleases {
        if self.include_prereleases { Prereleases::Included } else { Prereleases::ExactOnly }
    }

    pub(super) fn signatures(&self) -> SignaturePolicy {
        if self.require_signature {
            SignaturePolicy::Required
        } else {
            SignaturePolicy::SourceDefault
        }
    }

    pub(super) fn present_check(&self) -> PresentCheck {
        if self.check { PresentCheck::Bytes } else { PresentCheck::Size }
    }

    pub(super) fn overwrite(&self) -> Overwrite {
        if self.replace { Overwrite::Replace } else { Overwrite::Refuse }
    }

    pub(super) fn write_mode(&self) -> WriteMode {
        if self.dry_run { WriteMode::DryRun } else { WriteMode::Write }
    }
}
