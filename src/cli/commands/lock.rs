//! `provender lock`.

use std::collections::BTreeSet;

use clap::Args;

use crate::address::{ModuleRequest, ProviderAddr};
use crate::cli::args::{ExcludeArgs, FromArgs, KeyArgs, VariableArgs};
use crate::cli::commands::mirror::MissingPlatform;
use crate::cli::print_summary::{ChangesFormat, report, report_markdown, report_roots};
use crate::cli::session::{RootModules, SearchMode, Session, SourceSelection, reject_directories};
use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::project::{
    DependencyScope, LockRequest, LockedVersions, ModuleSelector, UpgradePolicy, VersionChanges,
    lock_roots,
};
use crate::report::WriteMode;
use crate::settings::temp_dir;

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
    /// Other platforms stay locked. With `--upgrade`, they are locked for the new version, too, if
    /// the package cache has their old packages.
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Select the newest versions that the constraints allow, instead of the locked ones
    #[arg(long)]
    pub upgrade: bool,

    /// With `--upgrade`, how to print the changed versions [default: text]
    #[arg(long, requires = "upgrade", conflicts_with = "check")]
    pub format: Option<ChangesFormat>,

    /// Write nothing, and exit with 11 if a lock file would change
    #[arg(long)]
    pub check: bool,

    /// Lock every root module in `--chdir` and below, downloading each package once
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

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
        let platforms = session.platforms(&self.platform)?;
        if self.upgrade {
            session.note_configured_mirror(&self.from)?;
        }
        let mirror = session.source_mirror(&self.from)?;
        let from = SourceSelection::Registries.or_mirror(mirror.as_deref());
        let mode = SearchMode::strict_if(self.check);
        let roots = RootModules::find(session, self.recursive, mode, from).await?;
        let tool = roots.tool().unwrap_or(session.tool_choice());
        let LockTargets { providers, modules } = self.parse_targets(&session.with_tool(tool))?;
        let request = LockRequest {
            roots: roots.with_sources(session),
            platforms,
            only_providers: providers,
            only_modules: modules,
            scope: DependencyScope::from_flags(self.providers_only, self.modules_only),
            versions: if self.upgrade { UpgradePolicy::Upgrade } else { UpgradePolicy::KeepLocked },
            write_mode: if self.check { WriteMode::DryRun } else { WriteMode::Write },
            missing_platform: self.missing_platform.policy(),
            jobs: session.jobs,
            temp_dir: temp_dir(session.environment),
        };
        let reporter = session.reporter();
        let cache = session.writable_cache();
        let clients = roots.any_clients();
        let fetcher = clients.fetcher(&reporter, cache.as_ref());
        let marks = (!self.check).then(|| roots.mark_unfinished(session));
        let is_markdown =
            self.format == Some(ChangesFormat::Markdown) && !session.printer.is_json();
        let old: Vec<_> =
            request.roots.iter().filter(|_| is_markdown).map(LockedVersions::read).collect();
        let tree = lock_roots(&fetcher, &request).await;
        if let Some(marks) = marks.filter(|_| tree.exit_code().is_none()) {
            marks.remove();
        }
        drop(reporter);
        if is_markdown {
            let mut changes = VersionChanges::default();
            for (root, old) in request.roots.iter().zip(&old) {
                changes.add(root, LockedVersions::read(root).changes_since(old));
            }
            return Ok(report_markdown(session, &request, changes, &tree).await);
        }
        if self.check && tree.exit_code().is_none() && !session.printer.is_json() {
            session.printer.summary("lock files are up to date");
            return Ok(None);
        }
        Ok(match tree.roots.as_slice() {
            [only] if !self.recursive => report(session, "lock", &only.summary),
            _ => report_roots(session, "lock", &tree),
        })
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
