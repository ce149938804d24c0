//! `provender upgrade`.

use clap::{Args, ValueEnum};

use crate::cli::args::{FromArgs, KeyArgs, SearchArgs, VariableArgs};
use crate::cli::commands::mirror::MissingPlatform;
use crate::cli::output::{
    JsonReport, change_lines, held_back_lines, markdown_lines, print_diff, unchecked_lines,
};
use crate::cli::print_summary::{report, report_roots};
use crate::cli::session::{
    Purpose, RootModules, SearchMode, Session, find_other_roots, reject_directories,
};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::{
    Goal, LockOptions, UpgradeGoals, UpgradeReport, UpgradeRequest, upgrade_roots,
};
use crate::report::{Summary, WriteMode};

#[derive(Debug, Args)]
pub struct UpgradeArgs {
    /// Upgrade only these providers, modules, repositories or calls, e.g. `hashicorp/aws@5.80.0` or
    /// `module.vpc`
    #[arg(value_name = "ADDRESS[@VERSION]")]
    pub addresses: Vec<String>,

    /// Keep the version of this provider, module, repository or call; repeatable
    #[arg(long, value_name = "ADDRESS")]
    pub except: Vec<String>,

    /// Also take new major versions, or minor ones below 1.0, and raise upper bounds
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

    /// What to do if a version is not published for a platform; `error` holds a new one back
    #[arg(long, value_name = "WHAT", default_value = "error")]
    pub missing_platform: MissingPlatform,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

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

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ChangesFormat {
    Text,
    Markdown,
}

impl UpgradeArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        reject_directories(session, &self.addresses)?;
        let goals = self.goals()?;
        session.note_configured_mirror();

        let found = RootModules::find(session, SearchMode::Lenient, Purpose::Resolve).await?;
        let roots = found.with_sources(session);
        let request = UpgradeRequest {
            roots: &roots,
            goals,
            options: LockOptions {
                write_mode: self.write_mode(),
                missing_platform: self.missing_platform.policy(),
                jobs: session.settings.jobs,
                temp_dir: session.temp_dir(),
            },
            find_other_roots: &|| find_other_roots(session, &roots),
        };

        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = found.fetcher(&reporter, cache.as_ref());
        let marks = (!self.dry_run).then(|| found.mark_unfinished(session));
        let upgraded = Box::pin(upgrade_roots(&fetcher, &request)).await;
        drop(reporter);

        let exit_code = upgraded.as_ref().ok().and_then(|upgraded| upgraded.roots.exit_code());
        if let (Some(marks), None) = (marks, exit_code) {
            marks.remove();
        }

        self.print(session, upgraded?).await;
        Ok(exit_code)
    }

    fn write_mode(&self) -> WriteMode {
        if self.dry_run { WriteMode::DryRun } else { WriteMode::Write }
    }

    async fn print(&self, session: &Session<'_>, mut upgraded: UpgradeReport<'_>) {
        let printer = &session.printer;
        let is_recursive = session.settings.is_recursive;
        if printer.is_json() {
            return printer.json(&JsonReport::from_upgrade(&upgraded, is_recursive, &session.dir));
        }

        for line in held_back_lines(&upgraded.candidates) {
            tracing::warn!("{line}");
        }
        for line in unchecked_lines(&upgraded.candidates, 0) {
            printer.note(&format!("note: {line}"));
        }

        if self.format == ChangesFormat::Text && !self.dry_run {
            self.result_lines(session, &upgraded)
                .into_iter()
                .for_each(|line| printer.summary(line));
            match upgraded.roots.roots.as_slice() {
                [only] if !is_recursive => report(session, "upgrade", &only.summary),
                _ => report_roots(session, "upgrade", &upgraded.roots),
            };
            return;
        }

        // Standard output has only the table or the diff.
        self.result_lines(session, &upgraded).into_iter().for_each(|line| printer.note(&line));
        printer.errors(upgraded.roots.summaries().flat_map(Summary::errors));
        if self.format == ChangesFormat::Markdown {
            upgraded.changes.look_up_details(session.settings.jobs).await;
            printer.output(markdown_lines(&upgraded.changes));
        } else {
            for file in &upgraded.files {
                print_diff(printer, file, &session.dir);
            }
        }
    }

    /// The changed versions and the edited files.
    fn result_lines(&self, session: &Session<'_>, upgraded: &UpgradeReport<'_>) -> Vec<String> {
        let mut lines = Vec::from_iter(change_lines(&upgraded.changes, self.write_mode()));
        if lines.is_empty() {
            lines.push("no version changes".to_owned());
        }

        let verb = if self.dry_run { "would edit" } else { "edited" };
        for file in &upgraded.files {
            lines.push(format!("{verb} `{}`", file.path_from(&session.dir)));
        }
        lines
    }

    fn goals(&self) -> Result<UpgradeGoals, Diagnostic> {
        let default = if self.major { Goal::Newest } else { Goal::Compatible };

        let mut named = Vec::new();
        for text in &self.addresses {
            // The `@` after the user in a URL is followed by a path.
            let parts = text.rsplit_once('@').filter(|(_, rest)| !rest.contains(['/', ':']));
            let Some((address, version)) = parts else {
                named.push((text.clone(), default.clone()));
                continue;
            };

            let version = version.parse().map_err(|_| {
                let error = format!("`{text}` has no version after the `@`");
                ExitCode::Usage.error(error).hint("name one version, e.g. `@5.80.0`")
            })?;
            named.push((address.to_owned(), Goal::Exactly(version)));
        }
        Ok(UpgradeGoals { named, excepted: self.except.clone(), default })
    }
}
