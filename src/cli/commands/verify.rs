//! `provender verify`.

use std::path::PathBuf;

use clap::Args;

use provender_exec::verify_unit_source;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_mirror::reject_mirrors_as_roots;
use provender_packages::context::parse_platforms;
use provender_packages::report::VerifyReport;
use provender_project::{VerifyTarget, verify};

use crate::args::{RootModuleArgs, SharedArgs, parse_root_path};
use crate::output::MirrorRole;
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// Root modules, e.g. `.` or `./envs/prod`; short for `--root`
    #[arg(value_name = "PATH", value_parser = parse_path, conflicts_with = "lock", hide_short_help = true)]
    pub(crate) paths: Vec<String>,

    /// With `--registry`, verify this lock file instead of a root module's; takes several files
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["recursive", "root"])]
    pub(crate) lock: Vec<PathBuf>,

    /// Check that every locked hash belongs to a published package; use this for pull requests
    ///
    /// Compares the lock file with the registries, and the module lock with the sources of its
    /// modules. Trusts nothing in the checkout. Downloads a package unless its registry states the
    /// locked hashes.
    /// Module sources use `TF_VAR_*` only with `--allow-env`. With `--mirror`, that mirror replaces
    /// the registries and sources. A mirror in `PROVENDER_MIRROR` or the project file is ignored.
    /// If the mirror is also your `network_mirror`, modules that it does not know are compared with
    /// their own sources, and so are providers that the block leaves to `direct`.
    #[arg(long)]
    pub(crate) registry: bool,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: the current one, or for
    /// `--registry` those of the project file]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub(crate) platform: Vec<String>,

    /// Repair problems if possible, then verify again; lock files are never changed
    ///
    /// Reinstalls providers and modules that are missing or have wrong hashes, at their locked
    /// versions, and makes plugins executable again.
    #[arg(long, conflicts_with = "registry")]
    pub(crate) fix: bool,
}

impl VerifyArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        let role = if self.registry {
            MirrorRole::EverythingOrNetworkMirror
        } else {
            MirrorRole::Everything
        };

        CommandOptions {
            own: HintArguments::new("verify", &[], &self.platform)
                .with_mirror_role(role)
                .mirrored_by_roots_if(self.lock.is_empty()),
            platforms: &self.platform,
            ..CommandOptions::for_roots(&self.roots).recursive_unless(!self.lock.is_empty())
        }
    }

    pub(crate) async fn run(
        &self,
        session: &Session<'_>,
        shared: &SharedArgs,
    ) -> Result<VerifyReport, Diagnostic> {
        if self.lock.is_empty() {
            Box::pin(reject_mirrors_as_roots(session, self.fix)).await?;
        }

        verify(session, &self.target(shared)?, async |unit| verify_unit_source(session, unit).await)
            .await
    }

    fn target(&self, shared: &SharedArgs) -> Result<VerifyTarget<'_>, Diagnostic> {
        if self.registry {
            return Ok(VerifyTarget::Published { lock_files: &self.lock });
        }

        if !self.lock.is_empty() {
            return Err(ErrorKind::Usage
                .error("`--lock` works only with `--registry`")
                .hint("to check installed packages, use `--root DIR` instead of `--lock`")
                .hint("to compare it with a mirror, add `--registry --mirror LOCATION`"));
        }

        if shared.expired_keys.is_some() && !self.fix {
            return Err(ErrorKind::Usage
                .error("`--expired-keys` has no effect here, because no signatures are checked")
                .hint(hint!(
                    "signatures are checked by `provender mirror verify` and ",
                    Suggestion::VerifyPublished
                )));
        }

        Ok(VerifyTarget::Installed { platforms: parse_platforms(&self.platform)?, fix: self.fix })
    }
}

/// Parses the path of a root module. Any other argument is often the location of a mirror, so the
/// error suggests `mirror verify`.
fn parse_path(word: &str) -> Result<String, String> {
    if word.ends_with(".lock.hcl") {
        return Err(
            "expected a directory; for a lock file, use `--registry --lock FILE`".to_owned()
        );
    }

    parse_root_path(word)
        .map_err(|error| format!("{error}; for a mirror, use `provender mirror verify`"))
}
