//! `provender lock`.

use std::collections::BTreeSet;

use clap::Args;

use crate::address::{ModuleRequest, ProviderAddr};
use crate::cli::args::{FromArgs, KeyArgs, SearchArgs, VariableArgs};
use crate::cli::commands::mirror::MissingPlatform;
use crate::cli::print_summary::{report, report_roots};
use crate::cli::session::{Purpose, RootModules, SearchMode, Session, reject_directories};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::project::{
    DependencyScope, LockOptions, LockRequest, ModuleSelector, UnusedEntries, lock_roots,
};
use crate::report::WriteMode;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct LockArgs {
    /// Lock only these providers, `[HOST/]NAMESPACE/TYPE`; with `--upgrade`, also modules,
    /// `[HOST/]NAMESPACE/NAME/SYSTEM`, or module calls, e.g. `module.vpc`
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file,
    /// or else the current one]
    ///
    /// Other platforms stay locked. With `--upgrade`, they are locked for the new version, too.
    /// Old packages may be downloaded to learn these platforms.
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    #[arg(long)]
    pub upgrade: bool,

    /// Remove unused providers, even if a backend's state or another workspace may need them
    #[arg(long, conflicts_with_all = ["addresses", "modules_only"])]
    pub prune: bool,

    /// Set for `providers lock`, which follows the rules of the tools' command
    #[arg(long, hide = true, conflicts_with = "prune")]
    pub like_tool: bool,

    /// Write nothing, and exit with 11 if a lock file would change
    #[arg(long)]
    pub check: bool,

    /// Lock every root module in `--chdir` and below, downloading each package once
    #[arg(long)]
    pub recursive: bool,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

    /// What to do if a version is not published for a platform
    #[arg(long, value_name = "WHAT", default_value = "error")]
    pub missing_platform: MissingPlatform,

    /// Lock only providers, using the modules that are already installed
    #[arg(long, conflicts_with = "modules_only")]
    pub providers_only: bool,

    /// Lock only modules, leaving the providers' lock file alone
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

impl LockArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        reject_directories(session, &self.addresses)?;
        if self.upgrade {
            session.note_configured_mirror();
        }
        let purpose = if self.like_tool { Purpose::LockLikeTool } else { Purpose::Resolve };
        let mode = SearchMode::strict_if(self.check);
        let roots = RootModules::find(session, mode, purpose).await?;
        let tool = roots.tool().unwrap_or(session.tool_choice());
        let LockTargets { providers, modules } = self.parse_targets(&session.with_tool(tool))?;
        let request = LockRequest {
            roots: roots.with_sources(session),
            only_providers: providers,
            only_modules: modules,
            scope: DependencyScope::from_flags(self.providers_only, self.modules_only),
            is_upgrade: self.upgrade,
            unused_entries: self.unused_entries(),
            options: LockOptions {
                write_mode: if self.check { WriteMode::DryRun } else { WriteMode::Write },
                missing_platform: self.missing_platform.policy(),
                jobs: session.settings.jobs,
                temp_dir: session.temp_dir(),
            },
        };
        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = roots.fetcher(&reporter, cache.as_ref());
        let marks = (!self.check).then(|| roots.mark_unfinished(session));
        let tree = lock_roots(&fetcher, &request).await;
        if let Some(marks) = marks.filter(|_| tree.exit_code().is_none()) {
            marks.remove();
        }
        drop(reporter);
        if self.check && tree.exit_code().is_none() && !session.printer.is_json() {
            session.printer.summary("lock files are up to date");
            return Ok(None);
        }
        Ok(match tree.roots.as_slice() {
            [only] if !session.settings.is_recursive => report(session, "lock", &only.summary),
            _ => report_roots(session, "lock", &tree),
        })
    }

    fn unused_entries(&self) -> UnusedEntries {
        if self.prune {
            UnusedEntries::Remove
        } else if self.like_tool {
            UnusedEntries::Ignore
        } else {
            UnusedEntries::RemoveIfSafe
        }
    }

    /// Parses the given names. Versions are refused because they come from the configuration.
    fn parse_targets(&self, session: &Session<'_>) -> Result<LockTargets, Diagnostic> {
        let mut targets = LockTargets::default();
        for text in &self.addresses {
            if text.contains('@') {
                return Err(ExitCode::Usage
                    .error(format!(
                        "`{text}` has a version, but `lock` takes versions from the configuration"
                    ))
                    .hint(
                        hint!("remove the version")
                            .and(hint!("to change it, run ", ["upgrade", text])),
                    ));
            }
            if let Some(call) = ModuleSelector::parse_call(text).filter(|_| self.upgrade) {
                targets.modules.push(call);
            } else if self.upgrade && ModuleRequest::looks_like_module(text) {
                targets
                    .modules
                    .push(ModuleSelector::Address(session.parse_module(text)?.addr.to_string()));
            } else {
                targets.providers.insert(session.parse_provider(text)?.addr);
            }
        }
        Ok(targets)
    }
}

/// The providers and modules that the command line names.
#[derive(Default)]
struct LockTargets {
    providers: BTreeSet<ProviderAddr>,
    modules: Vec<ModuleSelector>,
}
