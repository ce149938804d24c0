//! `provender install`.

use std::path::{Path, PathBuf};

use clap::Args;

use crate::address::Platform;
use crate::cli::args::{FromArgs, KeyArgs, SearchArgs, VariableArgs};
use crate::cli::commands::install_module;
use crate::cli::commands::install_module::is_module_address;
use crate::cli::print_summary::{report, report_roots};
use crate::cli::session::{
    Purpose, RootModules, SearchMode, Session, parse_platforms, reject_directories,
};
use crate::configuration::RootKind;
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::project::{
    DependencyScope, InstallDirRequest, InstallRequest, RootsSummary, UnusedLocks,
    ensure_separate_data_dirs, install_into_directory, install_roots,
};
use crate::provider::LockMode;

const UNITS_NOTE: &str =
    "note: for Terragrunt units this only fills the cache; use `provender exec -- terragrunt ...`";

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct InstallArgs {
    /// Providers to install into a filesystem mirror directory,
    /// `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`, or one module,
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[//SUBDIR][@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Target directory; required with addresses
    #[arg(long, value_name = "DIR", requires = "addresses")]
    pub dir: Option<PathBuf>,

    /// Platform, e.g. `linux_amd64`; with addresses also several, separated by commas [default: the
    /// current one]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    ///
    /// Modules in the module lock keep their versions; `lock --upgrade` upgrades those.
    #[arg(long, conflicts_with_all = ["locked", "addresses"])]
    pub upgrade: bool,

    /// Fail if the lock file would change (exit code 11)
    ///
    /// Fails if a provider or its version would change, or if none of its locked hashes matches.
    /// Also fails if a module call is missing from the module lock, which `lock` writes. Modules
    /// that differ from the module lock are always refused (exit code 10).
    #[arg(long, conflicts_with = "addresses")]
    pub locked: bool,

    /// Install every root module in `--chdir` and below, downloading each package once
    ///
    /// A root module is a directory with a lock file, or with configuration that has a `backend` or
    /// `cloud` block or that no module outside of it calls as a local module. Hidden directories
    /// and links to directories are skipped. If one root module fails, the others are still installed.
    #[arg(long, conflicts_with = "addresses")]
    pub recursive: bool,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

    /// Install only providers, using the modules that are already installed
    #[arg(long, conflicts_with_all = ["modules_only", "addresses"])]
    pub providers_only: bool,

    /// Install only modules, leaving providers and their lock file alone
    #[arg(long, conflicts_with = "addresses")]
    pub modules_only: bool,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

impl InstallArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if self.addresses.is_empty() {
            self.install_roots(session).await
        } else {
            self.install_addresses(session).await
        }
    }

    async fn install_roots(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let platform = self.single_platform()?;
        let mode = SearchMode::strict_if(self.locked);
        if self.upgrade {
            session.note_configured_mirror();
        }
        let root_modules = RootModules::find(session, mode, Purpose::Install).await?;
        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = root_modules.fetcher(&reporter, cache.as_ref());

        let roots = root_modules.with_sources(session);
        ensure_separate_data_dirs(roots.iter().map(|root| &root.module))?;

        let marks = (!self.locked).then(|| root_modules.mark_unfinished(session));
        let request = InstallRequest {
            roots,
            platform,
            lock_mode: self.lock_mode(),
            unused_locks: UnusedLocks::Remove,
            link_mode: session.cache.link_mode,
            jobs: session.settings.jobs,
            scope: DependencyScope::from_flags(self.providers_only, self.modules_only),
            temp_dir: session.temp_dir(),
        };
        let mut results = install_roots(&fetcher, &request).await;
        let roots = request.roots;
        drop(reporter);
        if roots.iter().any(|root| root.module.is_unit()) {
            session.printer.note(UNITS_NOTE);
        }
        if roots.iter().any(|root| root.module.kind == RootKind::Stack) {
            session.printer.note("note: for Terraform Stacks this only fills the cache");
        }
        if session.settings.is_recursive {
            let tree = RootsSummary::new("install", &roots, results);
            if let Some(marks) = marks.filter(|_| tree.exit_code().is_none()) {
                marks.remove();
            }
            return Ok(report_roots(session, "install", &tree));
        }
        Ok(report(session, "install", &results.remove(0)?))
    }

    fn single_platform(&self) -> Result<Platform, Diagnostic> {
        let requested = parse_platforms(&self.platform)?;
        let count = requested.len();
        let mut requested = requested.into_iter();
        match (requested.next(), requested.next()) {
            (Some(platform), None) => Ok(platform),
            (Some(_) | None, _) => Err(ExitCode::Usage
                .error(format!("a root module can only be installed for one platform, got {count}"))
                .hint(
                    hint!(
                        "to get packages for several platforms, use ",
                        ["mirror", "--root", "DIR", "--to", "DEST"]
                    )
                    .and(hint!("to lock their hashes, use ", ["lock"])),
                )),
        }
    }

    fn lock_mode(&self) -> LockMode {
        match (self.upgrade, self.locked) {
            (true, _) => LockMode::Upgrade,
            (false, true) => LockMode::Locked,
            (false, false) => LockMode::Keep,
        }
    }

    async fn install_addresses(
        &self,
        session: &Session<'_>,
    ) -> Result<Option<ExitCode>, Diagnostic> {
        let dir = self.target_dir(session)?;
        if let Some(text) = self.addresses.iter().find(|text| is_module_address(text)) {
            return self.install_module(session, text, dir).await;
        }
        let addresses = self.addresses.iter().map(|text| session.parse_provider(text));
        let request = InstallDirRequest {
            dir: session.resolve_path(dir),
            requests: addresses.collect::<Result<_, _>>()?,
            platforms: parse_platforms(&self.platform)?,
            jobs: session.settings.jobs,
        };
        let clients = session.clients(Purpose::InstallInto(&request.dir))?;
        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = clients.fetcher(&reporter, cache.as_ref());
        let summary = install_into_directory(&*clients.source, &fetcher, &request).await;
        drop(reporter);
        Ok(report(session, "install", &summary))
    }

    async fn install_module(
        &self,
        session: &Session<'_>,
        text: &str,
        dir: &Path,
    ) -> Result<Option<ExitCode>, Diagnostic> {
        if self.addresses.len() > 1 {
            return Err(ExitCode::Usage
                .error(format!("`{text}` is a module, and modules are installed one at a time"))
                .hint(hint!("run ", ["install", "ADDRESS", "--dir", "DIR"], " for each module")));
        }
        if !self.platform.is_empty() {
            return Err(ExitCode::Usage
                .error(format!("`{text}` is a module, and modules do not depend on the platform"))
                .hint("remove `--platform`"));
        }
        install_module::run(session, text, dir).await
    }

    /// The target directory. It has no default, because an implied local mirror would hide the
    /// registry from every project on the machine.
    fn target_dir(&self, session: &Session<'_>) -> Result<&Path, Diagnostic> {
        if let Some(dir) = &self.dir {
            return Ok(dir);
        }
        reject_directories(session, &self.addresses)?;
        Err(ExitCode::Usage
            .error(format!("`install {}` needs a target directory", self.addresses.join(" ")))
            .hint(hint!("add `--dir DIR`").and(hint!(
                "without an address, ",
                ["install"],
                " installs what the root module needs"
            ))))
    }
}
