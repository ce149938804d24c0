//! `provender outdated`.

use std::collections::BTreeSet;

use clap::Args;

use crate::cli::args::{FromArgs, SearchArgs, VariableArgs};
use crate::cli::output::{JsonReport, OutdatedTable, pluralize};
use crate::cli::session::{
    Purpose, RootModules, SearchMode, Session, find_other_roots, reject_directories,
};
use crate::diagnostic::{Diagnostic, ExitCode, Scope, hint};
use crate::project::{
    Candidates, Goal, LockOptions, OutdatedReport, UpgradeGoals, UpgradeRequest, find_outdated,
};
use crate::provider::MissingPlatformPolicy;
use crate::report::WriteMode;

#[derive(Debug, Args)]
pub struct OutdatedArgs {
    /// Show only these providers, modules, repositories or calls, e.g. `hashicorp/aws` or `module.vpc`
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Exit with 11 if the constraints allow a newer version, or if a locked branch has moved
    ///
    /// Without a lock entry, the installed version is compared. What is neither locked nor
    /// installed is not outdated, because installing it selects the newest allowed version.
    #[arg(long)]
    pub check: bool,

    /// Also list what is up to date or cannot be checked
    #[arg(long)]
    pub all: bool,

    /// Check every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Platforms that a new version needs, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as
    /// for `lock`]
    #[arg(long, value_name = "OS_ARCH", value_delimiter = ',')]
    pub platform: Vec<String>,

    /// Which root modules to find
    #[command(flatten)]
    pub search: SearchArgs,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

impl OutdatedArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        reject_directories(session, &self.addresses)?;
        session.note_configured_mirror();

        let found = RootModules::find(session, SearchMode::Lenient, Purpose::Resolve).await?;
        let roots = found.with_sources(session);
        let named = self.addresses.iter().map(|address| (address.clone(), Goal::Compatible));
        let request = UpgradeRequest {
            roots: &roots,
            goals: UpgradeGoals {
                named: named.collect(),
                excepted: Vec::new(),
                default: Goal::Compatible,
            },
            options: LockOptions {
                write_mode: WriteMode::DryRun,
                missing_platform: MissingPlatformPolicy::Error,
                jobs: session.settings.jobs,
                temp_dir: session.temp_dir(),
            },
            find_other_roots: &|| find_other_roots(session, &roots),
        };

        let reporter = session.reporter();
        let cache = session.writable_cache();
        let fetcher = found.fetcher(&reporter, cache.as_ref());
        let mut report = Box::pin(find_outdated(&fetcher, &request)).await?;
        drop(reporter);

        if self.check {
            report.failures.extend(check_error(&report.rows));
        }
        self.print_report(session, &report);
        Ok(ExitCode::most_severe(report.failures.iter().map(Diagnostic::exit_code)))
    }

    fn print_report(&self, session: &Session<'_>, report: &OutdatedReport) {
        let printer = &session.printer;
        if printer.is_json() {
            return printer.json(&JsonReport::from_outdated(report));
        }

        // If errors left nothing to compare, they are enough.
        if report.failures.is_empty()
            || report.rows.iter().any(|row| row.newest.is_some() || row.allowed.is_some())
        {
            let shows_all = self.all || !self.addresses.is_empty();
            let table = OutdatedTable { shows_all, is_recursive: session.settings.is_recursive };
            printer.output(table.render(report));
        }
        printer.errors(&report.failures);
    }
}

/// The error of `--check`, if any row fails it.
fn check_error(rows: &[Candidates]) -> Option<Diagnostic> {
    let behind: Vec<_> = rows.iter().filter(|row| row.is_behind).collect();
    let is_recursive = behind.first()?.root.is_some();

    let packages: BTreeSet<_> = behind.iter().map(|row| row.package.to_string()).collect();
    let packages = pluralize(packages.len(), "package");
    let error =
        ExitCode::Difference.error(format!("{packages} can be upgraded within the constraints"));

    let error = error.hint(if behind.iter().all(|row| row.compatible >= row.allowed) {
        hint!("run ", ["upgrade"], ", then commit the changes")
    } else {
        hint!("run ", ["lock", "--upgrade"], " to take all allowed versions, even new major ones")
    });
    Some(if is_recursive { error.with_scope(Scope::AllRoots) } else { error })
}
