//! `provender install`.

use std::path::{Path, PathBuf};

use clap::Args;

use provender_configuration::has_read_only_lock_file;
use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, LockSuggestion, Suggestion, hint, shell,
};
use provender_packages::context::parse_platforms;
use provender_packages::provider::LockMode;
use provender_packages::report::WriteMode;
use provender_project::{
    DependencyScope, InstallOptions, install, install_addresses, preview_install,
    reject_directories, version_hint,
};

use crate::args::{PreviewArgs, RootModuleArgs};
use crate::output::AnyReport;
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
#[command(mut_arg("dry_run", |arg| arg.help("List the packages to download and install")))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct InstallArgs {
    /// Providers to install into a filesystem mirror directory,
    /// `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`, or one module,
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[//SUBDIR][@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub(crate) addresses: Vec<String>,

    /// Target directory; required with addresses
    #[arg(long, value_name = "DIR", requires = "addresses")]
    // Addresses require `--dir`, so the conflicts of `--dir` apply to addresses, too.
    #[arg(conflicts_with_all = ["recursive", "root", "upgrade", "locked", "dry_run", "check"])]
    #[arg(conflicts_with_all = ["providers_only", "modules_only"])]
    pub(crate) dir: Option<PathBuf>,

    /// Platform to install, e.g. `linux_amd64` [default: the current one]
    ///
    /// This platform is locked in addition to the platforms of the project file. With addresses,
    /// you can name several platforms, separated by commas.
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub(crate) platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    ///
    /// Updates the lock files as `lock --upgrade` does.
    #[arg(long, conflicts_with = "locked")]
    pub(crate) upgrade: bool,

    /// Install only what is locked, or fail (exit code 11); write no lock file
    ///
    /// Fails if a provider or its version would change, or if none of its locked hashes matches.
    /// Also fails if a module call is missing from the module lock, which `lock` writes. Modules
    /// that differ from the module lock are always refused (exit code 10).
    ///
    /// A locked checksum is enough. So this passes if the `h1:` hash of this platform is missing,
    /// which a plain `install` would add. `check` and `lock --check` report missing hashes.
    ///
    /// `-lockfile=readonly` in `TF_CLI_ARGS_init` or `TF_CLI_ARGS` means the same for providers.
    #[arg(long)]
    pub(crate) locked: bool,

    #[command(flatten)]
    preview: PreviewArgs,

    /// Which root modules to find
    #[command(flatten)]
    pub(crate) roots: RootModuleArgs,

    /// Install only providers, using the modules that are already installed
    #[arg(long, conflicts_with = "modules_only", hide_short_help = true)]
    pub(crate) providers_only: bool,

    /// Install only modules, leaving providers and their lock file alone
    #[arg(long, hide_short_help = true)]
    pub(crate) modules_only: bool,
}

impl InstallArgs {
    /// Turns positional paths into `--root`. Fails if root modules are combined with addresses or
    /// `--dir`.
    pub(crate) fn move_paths_to_roots(&mut self) -> Result<(), Diagnostic> {
        self.roots.take_paths(&mut self.addresses)?;

        if self.installs_addresses() && !self.roots.root.is_empty() {
            return Err(ErrorKind::Usage
                .error("`--root` cannot be used with addresses or `--dir`")
                .hint("a path means `--root`; to install addresses there, use `--dir DIR`"));
        }

        Ok(())
    }

    /// With `--upgrade`, addresses are meant for the root modules, so the hint needs those.
    fn installs_addresses(&self) -> bool {
        self.dir.is_some() || (!self.addresses.is_empty() && !self.upgrade)
    }

    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("install", &[], &self.platform)
                .mirrored_by_roots_if(!self.installs_addresses() && !self.upgrade)
                .flag("--upgrade", self.upgrade)
                .flag("--locked", self.locked)
                .flag("--providers-only", self.providers_only)
                .flag("--modules-only", self.modules_only),
            ..CommandOptions::for_roots(&self.roots).recursive_unless(self.installs_addresses())
        }
    }

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<AnyReport, Diagnostic> {
        if !self.addresses.is_empty() {
            let dir = self.target_dir(session)?;
            let summary = install_addresses(session, &self.addresses, &self.platform, dir).await?;
            return Ok(AnyReport::new(summary));
        }

        let options = InstallOptions {
            platform: self.single_platform()?,
            lock_mode: self.lock_mode(session)?,
            scope: DependencyScope::from_flags(self.providers_only, self.modules_only),
            ..InstallOptions::new(session)
        };
        let report = if self.preview.write_mode() == WriteMode::DryRun {
            Box::pin(preview_install(session, &options, self.preview.check)).await
        } else {
            install(session, &options).await
        };
        report.map(AnyReport::new)
    }

    fn single_platform(&self) -> Result<Platform, Diagnostic> {
        let requested = parse_platforms(&self.platform)?;
        let count = requested.len();
        let mut requested = requested.into_iter();

        match (requested.next(), requested.next()) {
            (Some(platform), None) => Ok(platform),
            (Some(_) | None, _) => Err(ErrorKind::Usage
                .error(format!("a root module can only be installed for one platform, got {count}"))
                .hint(
                    hint!(
                        "to get packages for several platforms, use `provender mirror --root DIR --to DEST`"
                    )
                    .and(hint!("to lock their hashes, use ", Suggestion::lock())),
                )),
        }
    }

    fn lock_mode(&self, session: &Session<'_>) -> Result<LockMode, Diagnostic> {
        let is_read_only = !self.modules_only && has_read_only_lock_file(session.environment);

        match (self.upgrade, self.locked, is_read_only) {
            // The tools' `init` refuses this pair, too.
            (true, _, true) => Err(ErrorKind::Usage
                .error("`--upgrade` conflicts with `-lockfile=readonly` in `TF_CLI_ARGS_init` or `TF_CLI_ARGS`")
                .hint(hint!("run ", Suggestion::lock_newest(), ", then ", Suggestion::Install))),
            (true, _, false) => Ok(LockMode::Upgrade),
            (false, true, _) => Ok(LockMode::Locked),
            (false, false, true) => Ok(LockMode::ReadOnly),
            (false, false, false) => Ok(LockMode::Keep),
        }
    }

    /// The value of `--dir`. There is no default, because a provider in the tools' implied local
    /// mirror would hide its registry from every project on the machine.
    fn target_dir(&self, session: &Session<'_>) -> Result<&Path, Diagnostic> {
        if let Some(dir) = &self.dir {
            return Ok(dir);
        }

        reject_directories(session, &self.addresses)?;

        if self.upgrade {
            let addresses = self.addresses.iter().cloned();
            let lock = addresses
                .fold(LockSuggestion::default(), |lock, address| lock.upgrade(address, None));
            let has_version = |text: &&String| text.contains('@') && !text.contains("://");
            let hint = match self.addresses.iter().find(has_version) {
                Some(text) => version_hint(text),
                None => hint!("run ", lock, ", then ", Suggestion::Install),
            };

            return Err(ErrorKind::Usage
                .error("`install --upgrade` upgrades all packages, and takes no addresses")
                .hint(hint));
        }

        let command = shell::literal("install").append(self.addresses.iter().map(shell::value));
        Err(ErrorKind::Usage.error(format!("{command} needs a target directory")).hint(
            hint!("add `--dir DIR`").and(hint!(
                "without an address, ",
                Suggestion::Install,
                " installs what the root module needs"
            )),
        ))
    }
}
