//! `provender outdated`.

use clap::Args;

use crate::cli::args::{ExcludeArgs, FromArgs, VariableArgs};
use crate::cli::output::{JsonReport, OutdatedEntry, OutdatedTable, pluralize};
use crate::cli::session::{RootModules, SearchMode, Session, SourceSelection};
use crate::diagnostic::{Diagnostic, ExitCode, RootOption, Scope, hint};
use crate::project::{OutdatedReport, find_outdated};

#[derive(Debug, Args)]
pub struct OutdatedArgs {
    /// Exit with 11 if a newer allowed version exists for any provider or module
    ///
    /// For a module that is not in the module lock, the installed version is compared. A module
    /// that is neither locked nor installed is not outdated, because installing it selects the
    /// newest allowed version.
    #[arg(long)]
    pub check: bool,

    /// Also list what is up to date
    #[arg(long)]
    pub all: bool,

    /// Check every root module in `--chdir` and below
    #[arg(long)]
    pub recursive: bool,

    /// Directories to skip
    #[command(flatten)]
    pub exclude: ExcludeArgs,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

impl OutdatedArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        session.note_configured_mirror(&self.from)?;
        let mirror = session.source_mirror(&self.from)?;
        let roots = RootModules::find(
            session,
            self.recursive,
            SearchMode::Lenient,
            SourceSelection::InstallationMethods.or_mirror(mirror.as_deref()),
        )
        .await?;
        let mut report = find_outdated(&roots.with_sources(session), session.jobs).await;
        self.warn_about_missing_modules(report.not_installed);
        let (providers, modules) =
            (report.outdated_provider_count(), report.outdated_module_count());
        if self.check && providers + modules > 0 {
            let locked_modules = report.outdated_locked_module_count();
            let error = outdated_error(providers, locked_modules, modules - locked_modules);
            report.failures.push(if self.recursive {
                error.with_scope(Scope::AllRoots)
            } else {
                error
            });
        }
        self.print_report(session, &report);
        Ok(report.exit_code())
    }

    fn warn_about_missing_modules(&self, not_installed: usize) {
        if not_installed == 0 {
            return;
        }
        let modules = pluralize(not_installed, "module call");
        let hint = hint!("run ", ["install", "--modules-only"], " first");
        let hint = if self.recursive { hint.for_roots(&RootOption::Recursive) } else { hint };
        tracing::warn!("left out the requirements of {modules} not installed yet; {hint}");
    }

    fn print_report(&self, session: &Session<'_>, report: &OutdatedReport) {
        let printer = &session.printer;
        let entries = OutdatedEntry::from_report(report);
        if printer.is_json() {
            let rows = entries.into_iter().map(OutdatedEntry::into_json).collect();
            printer.json(&JsonReport::from_outdated(rows, &report.failures));
            return;
        }
        printer.errors(&report.failures);
        // If an error left nothing to compare, the error message is enough.
        if !entries.is_empty() || report.failures.is_empty() {
            let table = OutdatedTable { shows_all: self.all, is_recursive: self.recursive };
            printer.output(table.render(&entries));
        }
    }
}

/// The error of `--check`. `installed_modules` are those without a lock entry.
fn outdated_error(providers: usize, locked_modules: usize, installed_modules: usize) -> Diagnostic {
    let counts = [
        (providers, "providers", "locked"),
        (locked_modules, "modules", "locked"),
        (installed_modules, "modules", "installed"),
    ];
    let counts = counts.iter().filter(|(count, ..)| *count > 0);
    let parts =
        counts.map(|(count, what, how)| format!("{count} of the {how} {what} can be upgraded"));
    let error = ExitCode::Difference.error(parts.collect::<Vec<_>>().join(", "));
    if locked_modules > 0 {
        let lock = hint!("run ", ["lock", "--upgrade"], " and commit the lock files");
        return error.hint(lock.and(hint!(["install"], " then installs the new versions")));
    }
    // `install --upgrade` would forget the hashes of other platforms.
    let lock = hint!(
        "run ",
        ["lock", "--upgrade"],
        ", with `--platform` if several are locked, then commit the lock file"
    );
    let install =
        hint!("run ", ["install", "--upgrade", "--modules-only"], " to upgrade the modules");
    error
        .with_hints((providers > 0).then_some(lock))
        .with_hints((installed_modules > 0).then_some(install))
}
