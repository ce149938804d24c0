//! `provender mirror` without a subcommand: adds providers and modules to a mirror.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::version::{LatestVersions, Prereleases};
use provender_mirror::{
    AddRequest, LockFileRule, MirrorTargets, UpdateReport, destination_from_paths,
};
use provender_packages::context::{Recursion, SourceArg};
use provender_packages::provider::VersionLimit;

use crate::args::{is_path, parse_positive};
use crate::commands::mirror::args::{DestinationArgs, TargetArgs, reject_archive_destination};
use crate::output::MirrorRole;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(super) struct AddArgs {
    /// Providers `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]` and modules
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]` to mirror; `*` matches any name
    ///
    /// A pattern has `*` for whole parts of an address, except for the host. `HOST/**` and
    /// `HOST/NAMESPACE/**` match both providers and modules. In a public registry, a pattern must
    /// name its namespace. Quote patterns, so that the shell does not expand them.
    ///
    /// One path such as `./mirror` is short for `--to`, if no mirror is named elsewhere, and the
    /// directory is new, empty or a mirror.
    ///
    /// `--root` and `--lock` take all values up to the next option, as in `--root envs/*`. Write
    /// addresses and that path before them, or after `--`.
    #[arg(value_name = "ADDRESS", value_parser = parse_address)]
    operands: Vec<String>,

    #[command(flatten)]
    destination: DestinationArgs,

    #[command(flatten)]
    targets: TargetArgs,

    /// Mirror the N newest matching versions, in addition to the locked ones [default: 1]
    ///
    /// Each version of a named module brings one version of each of its dependencies.
    #[arg(long, value_name = "N", conflicts_with = "all_versions", value_parser = parse_positive)]
    latest: Option<NonZeroUsize>,

    /// Mirror every matching version
    ///
    /// Each version of a named module brings one version of each of its dependencies.
    #[arg(long, hide_short_help = true)]
    all_versions: bool,

    /// Let version constraints match prereleases
    #[arg(long, hide_short_help = true)]
    include_prereleases: bool,

    /// Take provider packages from this mirror instead of their registries
    ///
    /// LOCATION is a directory, a bucket such as `s3://BUCKET/PREFIX`, `oci://REGISTRY/PREFIX`, or
    /// the URL of a network mirror.
    ///
    /// Modules still come from their own sources, unless you pass `--providers-only`. To take
    /// everything that a mirror has, also its modules, use `mirror copy`.
    #[arg(long, value_name = "LOCATION", value_parser = NonEmptyStringValueParser::new())]
    #[arg(hide_short_help = true)]
    from: Option<String>,

    /// Set for `providers mirror`: whether lock files must match, or are ignored
    #[arg(long, hide = true, value_name = "BOOL", overrides_with = "lock_file")]
    lock_file: Option<bool>,
}

impl AddArgs {
    pub(super) fn options(&self) -> CommandOptions<'_> {
        let targets = self.targets.targets();
        let has_targets = !targets.is_empty() || !self.addresses().is_empty();
        let role = if targets.providers_only {
            MirrorRole::ProvidersOnly
        } else {
            MirrorRole::ProvidersBesideModules
        };

        let options = self.targets.options();
        CommandOptions {
            own: options.own.with_mirror_role(role),
            source: SourceArg::new(self.from.as_deref(), false),
            recursion: Recursion::on_if(targets.is_recursive || !has_targets),
            root_module: targets.roots.first().map(PathBuf::as_path),
            ..options
        }
    }

    pub(super) async fn run(&self, session: &Session<'_>) -> Result<UpdateReport, Diagnostic> {
        let addresses = self.addresses();
        let targets = MirrorTargets { addresses: &addresses, ..self.targets.targets() };
        self.check_limit(&targets)?;
        self.check_paths(session)?;

        let mut destination = self.destination.destination();
        destination.location =
            Box::pin(destination_from_paths(session, &self.paths(), destination.location)).await?;
        reject_archive_destination(session, destination.location)?;

        let prereleases =
            if self.include_prereleases { Prereleases::Included } else { Prereleases::ExactOnly };
        let request = AddRequest {
            destination,
            targets,
            limit: self.limit(),
            prereleases,
            lock_files: match self.lock_file {
                None => LockFileRule::KeepBoth,
                Some(true) => LockFileRule::Require,
                Some(false) => LockFileRule::Ignore,
            },
        };

        Box::pin(provender_mirror::add(session, &request)).await
    }

    fn addresses(&self) -> Vec<String> {
        self.operands.iter().filter(|word| !is_path(word)).cloned().collect()
    }

    fn paths(&self) -> Vec<&str> {
        self.operands.iter().filter(|word| is_path(word)).map(String::as_str).collect()
    }

    fn limit(&self) -> VersionLimit {
        match (self.all_versions, self.latest) {
            (true, _) => VersionLimit::Latest(LatestVersions::ALL),
            (false, Some(count)) => VersionLimit::Latest(LatestVersions::new(count)),
            (false, None) => VersionLimit::Default,
        }
    }

    /// Rejects `--latest` and `--all-versions` if lock files decide every version.
    fn check_limit(&self, targets: &MirrorTargets<'_>) -> Result<(), Diagnostic> {
        let has_constraints = targets.has_roots() || !targets.addresses.is_empty();
        if targets.is_empty() || has_constraints || self.limit() == VersionLimit::Default {
            return Ok(());
        }

        let option = if self.all_versions { "--all-versions" } else { "--latest" };
        Err(ErrorKind::Usage
            .error(format!("`{option}` cannot be used with `--lock`, which names exact versions"))
            .hint("remove the option, or name the root module with `--root DIR` instead"))
    }

    /// Fails if `--root` and `--lock` have several values, and a value does not exist on disk.
    /// These options take all following words, so that value may be a misplaced address.
    fn check_paths(&self, session: &Session<'_>) -> Result<(), Diagnostic> {
        let MirrorTargets { roots, lock_files, .. } = self.targets.targets();
        if roots.len() + lock_files.len() < 2 {
            return Ok(());
        }

        let mut paths = roots.iter().chain(lock_files);
        let Some(path) = paths.find(|path| !session.resolve_path(path).exists()) else {
            return Ok(());
        };

        let error = ErrorKind::Local.error(format!("`{}` does not exist", path.user_display()));
        Err(error.hint(if is_path(path) {
            "`--root` and `--lock` take several paths; name the mirror with `--to`"
        } else {
            "write addresses before `--root` and `--lock`, or after `--`"
        }))
    }
}

/// Accepts only a path, a pattern or an address with a namespace, so that `prnue` is not taken for
/// `hashicorp/prnue`.
pub(crate) fn parse_address(text: &str) -> Result<String, &'static str> {
    if text.contains(['/', '*']) || is_path(text) {
        Ok(text.to_owned())
    } else {
        Err("expected a subcommand, or an address with its namespace")
    }
}
