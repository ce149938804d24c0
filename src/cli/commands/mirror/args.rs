//! Options that several subcommands of `provender mirror` share.

use std::path::{Path, PathBuf};

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use futures_util::future::BoxFuture;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};

use provender_foundation::address::DirPattern;
use provender_mirror::providers::ExistingPackageCheck;
use provender_mirror::trust::NewKeyPolicy;
use provender_mirror::{Confirmation, Destination, MirrorTargets, Overwrite, UpdateMode};
use provender_packages::context::Recursion;
use provender_packages::provider::SignaturePolicy;

use crate::args::{PreviewArgs, VariableArgs};
use crate::output::is_interactive;
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

// Selects the packages that `mirror` stores, `mirror verify` requires and `mirror prune` keeps.
// Unlike `RootModuleArgs`, these options select nothing by default, so there is no
// `--no-recursive`.
#[derive(Debug, Args)]
pub(super) struct TargetArgs {
    /// Mirror the dependencies of the project file and all root modules
    #[arg(short, long)]
    recursive: bool,

    /// Mirror the dependencies of these root modules, at their locked versions
    #[arg(long, value_name = "DIR", num_args = 1..)]
    root: Vec<PathBuf>,

    /// Mirror exactly the providers in these lock files, but no modules
    #[arg(long, value_name = "FILE", num_args = 1.., hide_short_help = true)]
    lock: Vec<PathBuf>,

    /// With `--recursive`, skip directories that match GLOB; repeatable
    ///
    /// The patterns, e.g. `examples,modules/*`, add to `exclude` in the project file.
    #[arg(long, value_name = "GLOB", value_delimiter = ',', value_parser = DirPattern::parse)]
    #[arg(hide_short_help = true)]
    exclude: Vec<DirPattern>,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable
    /// [default: those of the project file, or else those that the mirror already has, or else the
    /// current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    platform: Vec<String>,

    /// Mirror no modules of root modules, only the providers they require
    #[arg(long, hide_short_help = true)]
    providers_only: bool,

    #[command(flatten)]
    variables: VariableArgs,
}

impl TargetArgs {
    pub(super) fn targets(&self) -> MirrorTargets<'_> {
        MirrorTargets {
            addresses: &[],
            roots: &self.root,
            is_recursive: self.recursive,
            lock_files: &self.lock,
            all_platforms: listed_platforms(&self.platform).is_none(),
            providers_only: self.providers_only,
        }
    }

    pub(super) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::for_mirror(&self.root),
            variables: &self.variables.variables,
            allowed_env: &self.variables.allowed_env,
            recursion: Recursion::on_if(self.recursive),
            excluded: &self.exclude,
            platforms: listed_platforms(&self.platform).unwrap_or_default(),
            allows_both_tools: true,
            ..CommandOptions::default()
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct DestinationArgs {
    /// Mirror to add to: a directory, created if it does not exist, a bucket such as
    /// `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror`
    /// in the project file]
    #[arg(long, visible_alias = "mirror", value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    to: Option<String>,

    /// Refuse packages that have only checksums and no signature
    #[arg(long, hide_short_help = true)]
    require_signature: bool,

    /// Accept packages signed by a key that has not signed the provider before
    ///
    /// A mirror records which keys have signed a provider, and refuses packages signed by any
    /// other key (exit code 10), even if the registry lists that key: an attacker who takes over a
    /// registry can add keys to it. This option accepts the new key and records it. Revoked keys
    /// are never accepted.
    #[arg(long, hide_short_help = true)]
    accept_new_keys: bool,

    /// Accept releases and tags that differ from those in the mirror
    ///
    /// A package never changes under its name, so other bytes for a mirrored version are an error
    /// (exit code 10). This option compares the selected versions with their origins, and replaces
    /// those that differ. Lock files that have the old hashes will reject them.
    #[arg(long, hide_short_help = true)]
    replace: bool,

    /// File with the signing keys of providers; new providers are added
    ///
    /// The file has one line per provider: address, fingerprints, date. Packages of a listed
    /// provider must be signed by one of these keys. For other providers, the keys that their
    /// registries use in this run are added, never keys that only a mirror names. Check a mirror
    /// against it with `provender mirror verify --keys FILE`. With `--from`, the file must exist.
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    keys: Option<PathBuf>,

    #[command(flatten)]
    preview: PreviewArgs,
}

impl DestinationArgs {
    pub(super) fn destination(&self) -> Destination<'_> {
        Destination {
            location: self.to.as_deref(),
            signatures: signature_policy(self.require_signature),
            new_keys: new_key_policy(self.accept_new_keys),
            keys_file: self.keys.as_deref(),
            overwrite: overwrite(self.replace),
            check: ExistingPackageCheck::Size,
            mode: update_mode(self.preview),
        }
    }
}

/// Fails if the destination is named like an archive. The user expects one file, and would get a
/// directory of that name.
pub(super) fn reject_archive_destination(
    session: &Session<'_>,
    location: Option<&str>,
) -> Result<(), Diagnostic> {
    let Some(location) = location.filter(|location| is_archive(session, location)) else {
        return Ok(());
    };

    let export = shell::literal("provender mirror export").value(location).literal("--mirror DIR");
    Err(ErrorKind::Usage
        .error(format!("`{location}` is named like an archive, but a mirror is a directory"))
        .hint(format!("fill a mirror with `--to DIR`, then write it into one file with {export}")))
}

/// Whether `location` is a path with the extension of an archive, and not an existing directory.
fn is_archive(session: &Session<'_>, location: &str) -> bool {
    const EXTENSIONS: [&str; 7] = ["tar", "tgz", "gz", "bz2", "xz", "zst", "zip"];

    let path = Path::new(location);
    let extension = path.extension().unwrap_or_default();
    EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known))
        && !location.contains("://")
        && !session.resolve_path(path).is_dir()
}

/// The values of `--platform`, unless one of them is `all`.
pub(super) fn listed_platforms(values: &[String]) -> Option<&[String]> {
    values.iter().all(|value| value != "all").then_some(values)
}

pub(super) fn signature_policy(is_required: bool) -> SignaturePolicy {
    if is_required { SignaturePolicy::Required } else { SignaturePolicy::SourceDefault }
}

pub(crate) fn new_key_policy(accepts: bool) -> NewKeyPolicy {
    if accepts { NewKeyPolicy::Accept } else { NewKeyPolicy::Refuse }
}

/// How the user confirms: by an option such as `--yes`, or else by `ask` if there is a terminal.
pub(crate) fn confirmation<T>(
    yes: bool,
    ask: &dyn Fn(&[T]) -> BoxFuture<'static, bool>,
) -> Confirmation<'_, T> {
    if yes {
        Confirmation::Given
    } else if is_interactive() {
        Confirmation::Ask(ask)
    } else {
        Confirmation::Unavailable
    }
}

pub(super) fn overwrite(replace: bool) -> Overwrite {
    if replace { Overwrite::Replace } else { Overwrite::Refuse }
}

pub(super) fn update_mode(preview: PreviewArgs) -> UpdateMode {
    if preview.check {
        UpdateMode::Check
    } else if preview.dry_run {
        UpdateMode::DryRun
    } else {
        UpdateMode::Apply
    }
}
