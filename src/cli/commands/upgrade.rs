//! `provender upgrade`.

use std::path::{Path, PathBuf};

use clap::Args;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};
use provender_project::reject_directories;
use provender_upgrade::{
    UpgradeMode, UpgradeOptions, UpgradeReport, UpgradeTarget, UpgradeTargets, upgrade,
};

use crate::args::{PreviewArgs, RootModuleArgs};
use crate::commands::lock::lock_options;
use crate::output::Format;
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(mut_arg("dry_run", |arg| arg.help("Write nothing, and print a diff of the configuration")))]
#[command(mut_arg("check", |arg| arg.help("Like `--dry-run`, but exit with 11 if a version would change")))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct UpgradeArgs {
    /// Upgrade only these providers, modules, repositories or calls, e.g. `hashicorp/aws@5.80.0` or
    /// `module.vpc`
    #[arg(value_name = "ADDRESS[@VERSION]")]
    pub(crate) addresses: Vec<String>,

    /// Keep the version of this provider, module, repository or call; repeatable
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) except: Vec<String>,

    /// Take what the root module in DIR has locked, or those below DIR; a newer version stays
    ///
    /// With `--from qa --root prod`, `prod/db` gets the versions of `qa/db`. With
    /// `--from */dev --root */prod`, `db/prod` gets those of `db/dev`; several directories need
    /// `--root` or `--recursive`. If a release's files differ from those locked there, the old version
    /// stays and the command fails. Addresses and `--except` narrow the upgrade.
    #[arg(long, value_name = "DIR", num_args = 1.., conflicts_with = "major")]
    pub(crate) from: Vec<String>,

    /// Only leave the denied releases, for the nearest newer release, or else the nearest older one
    ///
    /// Root modules that share an edited file move too. It takes another major version only with
    /// `--major`, and lowers other packages only with `--allow-downgrade`.
    #[arg(long, conflicts_with_all = ["from", "patch"])]
    pub(crate) denied: bool,

    /// Also take new major versions, or minor ones below 1.0, and raise upper bounds
    #[arg(long)]
    pub(crate) major: bool,

    /// Take only patch releases, such as 5.1.2 after 5.1.0
    #[arg(long, conflicts_with_all = ["major", "from"])]
    pub(crate) patch: bool,

    /// Also lower the packages that stand in the way of a named version, as little as possible
    ///
    /// An older provider may not read the state that a newer one has written.
    #[arg(long, conflicts_with = "from")]
    pub(crate) allow_downgrade: bool,

    /// Whether to preview the changes instead of writing them
    #[command(flatten)]
    pub(crate) preview: PreviewArgs,

    /// Platforms to lock, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub(crate) platform: Vec<String>,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,
}

impl UpgradeArgs {
    /// Moves the words after the first of `--from` to the addresses, unless they are directories in
    /// `base`, the directory of `--chdir`. Those are further sources.
    ///
    /// Fails for a further directory unless an option selects the targets, because it could be one.
    pub(crate) fn split_sources(&mut self, base: &Path) -> Result<(), Diagnostic> {
        let rest = self.from.len().min(1)..;
        self.addresses.extend(self.from.extract_if(rest, |word| !base.join(word).is_dir()));

        if self.roots.recursive || !self.roots.root.is_empty() {
            return Ok(());
        }

        let Some(dir) = self.from.get(1) else { return Ok(()) };
        Err(ErrorKind::Usage
            .error(format!("`{dir}` after `--from` could be a source or a target"))
            .hint(format!("to upgrade it, pass it as {}", shell::option("--root", dir)))
            .hint("to take its versions, select the targets with `--root DIR` or `--recursive`"))
    }

    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("upgrade", &self.addresses, &self.platform)
                .values("--except", &self.except)
                .values("--from", &self.from)
                .flag("--denied", self.denied)
                .flag("--patch", self.patch)
                .flag("--major", self.major)
                .flag("--allow-downgrade", self.allow_downgrade),
            platforms: &self.platform,
            ..CommandOptions::for_roots(&self.roots)
        }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<UpgradeReport, Diagnostic> {
        reject_directories(session, &self.addresses)?;

        let options = UpgradeOptions {
            targets: self.targets()?,
            from: self.from.iter().map(PathBuf::from).collect(),
            lock: lock_options(session, self.preview),
            needs_details: session.printer.format() == Format::Markdown,
        };
        upgrade(session, options).await
    }

    fn targets(&self) -> Result<UpgradeTargets, Diagnostic> {
        if self.denied && !self.addresses.is_empty() {
            return Err(ErrorKind::Usage
                .error("`--denied` cannot be used with addresses")
                .hint("to keep a package as it is, name it with `--except`"));
        }

        let default = match (self.major, self.patch) {
            (true, _) => UpgradeTarget::Newest,
            (_, true) => UpgradeTarget::Patch,
            (false, false) => UpgradeTarget::Compatible,
        };

        let mut named = Vec::new();
        for text in &self.addresses {
            // An `@` that is followed by a path, as in `git@host:repo`, does not start a version.
            let parts = text.rsplit_once('@').filter(|(_, rest)| !rest.contains(['/', ':']));
            let Some((address, version)) = parts else {
                named.push((text.clone(), default.clone()));
                continue;
            };

            let version = version.parse().map_err(|_| {
                let error = format!("`{text}` has no exact version after the `@`");
                ErrorKind::Usage.error(error).hint(if version == "latest" {
                    "for the newest version, remove `@latest` and add `--major`"
                } else {
                    "name one version, e.g. `@5.80.0`; for a range, edit `version` in the configuration"
                })
            })?;
            named.push((address.to_owned(), UpgradeTarget::Exactly(version)));
        }

        let mode =
            UpgradeMode { replaces_denied: self.denied, allows_downgrade: self.allow_downgrade };
        Ok(UpgradeTargets {
            excepted: self.except.clone(),
            default,
            mode,
            ..UpgradeTargets::new(named)
        })
    }
}
