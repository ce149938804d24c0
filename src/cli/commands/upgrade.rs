//! `provender upgrade`.

use clap::Args;

use crate::address::ModuleRequest;
use crate::cli::args::{ExcludeArgs, FromArgs, KeyArgs, VariableArgs};
use crate::cli::commands::mirror::MissingPlatform;
use crate::cli::output::{JsonReport, change_lines, pluralize, print_diff};
use crate::cli::print_summary::{ChangesFormat, report, report_markdown, report_roots};
use crate::cli::session::{RootModules, SearchMode, Session, SourceSelection, reject_directories};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::{
    DependencyScope, Goal, LockRequest, ModuleSelector, UpgradeGoals, UpgradePolicy, UpgradeReport,
    UpgradeTarget, upgrade_roots,
};
use crate::report::{Summary, WriteMode};
use crate::settings::temp_dir;

#[derive(Debug, Args)]
pub struct UpgradeArgs {
    /// Upgrade only these providers, modules, git sources or calls, e.g. `hashicorp/aws@5.80.0` or
    /// `module.vpc`
    #[arg(value_name = "ADDRESS[@VERSION]")]
    pub addresses: Vec<String>,

    /// Also upgrade to new major versions, and raise upper bounds
    #[arg(long)]
    pub major: bool,

    /// Write nothing, and print a diff of the configuration
    #[arg(long)]
    pub dry_run: bool,

    /// Upgrade every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// How to print the changed versions
    #[arg(long, default_value = "text")]
    pub format: ChangesFormat,

    /// Platforms to lock, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// What to do if a version is not published for a platform
    #[arg(long, value_name = "WHAT", default_value = "error")]
    pub missing_platform: MissingPlatform,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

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

impl UpgradeArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        reject_directories(session, &self.addresses)?;
        session.note_configured_mirror(&self.from)?;
        let mirror = session.source_mirror(&self.from)?;
        let from = SourceSelection::Registries.or_mirror(mirror.as_deref());
        let roots = RootModules::find(session, self.recursive, SearchMode::Lenient, from).await?;
        let tool = roots.tool().unwrap_or(session.tool_choice());
        let goals = self.goals(&session.with_tool(tool))?;
        let request = LockRequest {
            roots: roots.with_sources(session),
            platforms: session.platforms(&self.platform)?,
            only_providers: [].into(),
            only_modules: Vec::new(),
            scope: DependencyScope::All,
            versions: UpgradePolicy::KeepLocked,
            write_mode: if self.dry_run { WriteMode::DryRun } else { WriteMode::Write },
            missing_platform: self.missing_platform.policy(),
            jobs: session.jobs,
            temp_dir: temp_dir(session.environment),
        };
        let (reporter, cache) = (session.reporter(), session.writable_cache());
        let fetcher = roots.any_clients().fetcher(&reporter, cache.as_ref());
        let upgraded = upgrade_roots(&fetcher, &request, &goals).await?;
        drop(reporter);
        if self.format == ChangesFormat::Markdown && !session.printer.is_json() {
            return Ok(report_markdown(session, &request, upgraded.changes, &upgraded.roots).await);
        }
        Ok(self.print(session, &upgraded))
    }

    fn print(&self, session: &Session<'_>, upgraded: &UpgradeReport<'_>) -> Option<ExitCode> {
        let (printer, UpgradeReport { roots, files, changes }) = (&session.printer, upgraded);
        let verb = if self.dry_run { "would upgrade" } else { "upgraded" };
        let lines = change_lines(verb, changes);
        if printer.is_json() {
            printer.json(&JsonReport::from_upgrade(roots, self.recursive, changes));
        } else if self.dry_run {
            printer.errors(roots.summaries().flat_map(Summary::errors));
            lines.into_iter().for_each(|line| printer.note(&line));
            printer.note(&format!("would edit {}", pluralize(files.len(), "file")));
            for file in files {
                print_diff(printer, file, &session.dir);
            }
        } else {
            printer.summary(lines);
            printer.summary(format!("edited {}", pluralize(files.len(), "file")));
            return match roots.roots.as_slice() {
                [only] if !self.recursive => report(session, "upgrade", &only.summary),
                _ => report_roots(session, "upgrade", roots),
            };
        }
        roots.exit_code()
    }

    fn goals(&self, session: &Session<'_>) -> Result<UpgradeGoals, Diagnostic> {
        let default = if self.major { Goal::Newest } else { Goal::SameMajor };
        let parse = |text: &String| {
            // The `@` after the user in a URL is followed by a path.
            let (name, goal) = match text.rsplit_once('@').filter(|it| !it.1.contains('/')) {
                Some((name, version)) => (
                    name,
                    Goal::Exactly(version.parse().map_err(|_| {
                        let error = format!("`{text}` has no version after the `@`");
                        ExitCode::Usage.error(error).hint("name one version, e.g. `@5.80.0`")
                    })?),
                ),
                None => (text.as_str(), default.clone()),
            };
            Ok::<_, Diagnostic>((name.to_owned(), (parse_target(session, name)?, goal)))
        };
        let named = self.addresses.iter().map(parse).collect::<Result<_, _>>()?;
        Ok(UpgradeGoals { named, default })
    }
}

fn parse_target(session: &Session<'_>, name: &str) -> Result<UpgradeTarget, Diagnostic> {
    let selector = if let Some(call) = ModuleSelector::parse_call(name) {
        call
    } else if name.starts_with("git::") {
        ModuleSelector::Address(name.to_owned())
    } else if ModuleRequest::looks_like_module(name) {
        ModuleSelector::Address(session.parse_module(name)?.addr.to_string())
    } else {
        return Ok(UpgradeTarget::Provider(session.parse_provider(name)?.addr));
    };
    Ok(UpgradeTarget::Module(selector))
}
