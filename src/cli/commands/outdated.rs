//! `provender outdated`.

use clap::Args;

use crate::cli::args::{ExcludeArgs, VariableArgs};
use crate::cli::output::{HeldBackJson, JsonReport, OutdatedJsonRow, OutdatedTable, pluralize};
use crate::cli::session::{RootModules, SearchMode, Session, SourceSelection};
use crate::diagnostic::{Diagnostic, ExitCode, RootOption, Scope, hint};
use crate::project::{HeldBack, OutdatedModule, OutdatedProvider, OutdatedReport, find_outdated};
use crate::version::{ModuleVersion, Version};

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

    /// Values of variables in module sources
    #[command(flatten)]
    pub variables: VariableArgs,
}

impl OutdatedArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let roots = RootModules::find(
            session,
            self.recursive,
            SearchMode::Lenient,
            SourceSelection::InstallationMethods,
        )
        .await?;
        let mut report = find_outdated(&roots.with_sources(session), session.jobs).await;
        self.warn_about_missing_modules(report.not_installed);
        let (providers, modules) =
            (report.outdated_provider_count(), report.outdated_module_count());
        if self.check && providers + modules > 0 {
            let locked_modules = report.outdated_locked_module_count();
            let error = behind(providers, locked_modules, modules - locked_modules);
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
        let modules = pluralize(not_installed, "module");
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
            let table = OutdatedTable {
                shows_all: self.all,
                is_recursive: self.recursive,
                default_host: session.tool.default_host(),
            };
            printer.output(table.render(&entries));
        }
    }
}

/// The versions of a provider or a module call in one root module.
pub(crate) struct OutdatedEntry {
    pub(crate) address: String,
    /// For a module, the names of its calls.
    pub(crate) key: Option<String>,
    pub(crate) root: Option<String>,
    constraints: String,
    /// The locked version, or else the installed one of a module.
    pub(crate) current: Option<DisplayVersion>,
    locked: Option<DisplayVersion>,
    /// Only for modules.
    installed: Option<DisplayVersion>,
    pub(crate) allowed: Option<DisplayVersion>,
    newest: Option<DisplayVersion>,
    newer_prerelease: Option<DisplayVersion>,
    held_back: Option<HeldBack>,
    pub(crate) is_outdated: bool,
}

pub(crate) struct DisplayVersion {
    text: String,
    is_prerelease: bool,
}

impl OutdatedEntry {
    /// Sorted by address, then root module, then key.
    fn from_report(report: &OutdatedReport) -> Vec<Self> {
        let providers = report.providers.iter().map(Self::from);
        let modules = report.modules.iter().map(Self::from);
        let mut entries: Vec<Self> = providers.chain(modules).collect();
        entries.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
        entries
    }

    fn sort_key(&self) -> impl Ord + '_ {
        (&self.address, &self.root, &self.key)
    }

    /// Whether the newest version has a higher major number than the current one.
    pub(crate) fn has_new_major(&self) -> bool {
        let current = self.current.as_ref().and_then(DisplayVersion::major);
        let newest = self.newest.as_ref().and_then(DisplayVersion::major);
        current.is_some() && newest > current
    }

    pub(crate) fn newest_cell(&self) -> String {
        let versions = [&self.newest, &self.newer_prerelease].into_iter().flatten();
        let texts: Vec<String> = versions.map(DisplayVersion::label).collect();
        if texts.is_empty() {
            return "-".to_owned();
        }
        texts.join(", ")
    }

    fn into_json(self) -> OutdatedJsonRow {
        let text = |version: Option<DisplayVersion>| version.map(|it| it.text);
        let (kind, installed) = match &self.key {
            None => ("provider", None),
            Some(_) => ("module", Some(text(self.installed))),
        };
        OutdatedJsonRow {
            kind,
            address: self.address,
            key: self.key,
            root: self.root,
            constraints: self.constraints,
            locked: text(self.locked),
            installed,
            allowed: text(self.allowed),
            newest: text(self.newest),
            newer_prerelease: text(self.newer_prerelease),
            held_back: self.held_back.map(|it| HeldBackJson {
                version: it.version,
                until: it.until.map(|until| until.to_string()),
            }),
            behind: self.is_outdated,
        }
    }
}

impl From<&OutdatedProvider> for OutdatedEntry {
    fn from(row: &OutdatedProvider) -> Self {
        let display = |version: &Option<Version>| version.as_ref().map(DisplayVersion::from);
        Self {
            address: row.addr.to_string(),
            key: None,
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: display(&row.locked),
            locked: display(&row.locked),
            installed: None,
            allowed: display(&row.allowed),
            newest: display(&row.newest),
            newer_prerelease: display(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_outdated: row.is_outdated(),
        }
    }
}

impl From<&OutdatedModule> for OutdatedEntry {
    fn from(row: &OutdatedModule) -> Self {
        let display = |version: &Option<ModuleVersion>| version.as_ref().map(DisplayVersion::from);
        Self {
            address: row.source.clone(),
            key: Some(row.key.clone()),
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: row.current().map(DisplayVersion::from),
            locked: display(&row.locked),
            installed: display(&row.installed),
            allowed: display(&row.allowed),
            newest: display(&row.newest),
            newer_prerelease: display(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_outdated: row.is_outdated(),
        }
    }
}

impl DisplayVersion {
    fn major(&self) -> Option<u64> {
        self.text.split('.').next()?.parse().ok()
    }

    pub(crate) fn label(&self) -> String {
        if self.is_prerelease { format!("{} (prerelease)", self.text) } else { self.text.clone() }
    }
}

impl From<&Version> for DisplayVersion {
    fn from(version: &Version) -> Self {
        Self { text: version.to_string(), is_prerelease: version.is_prerelease() }
    }
}

impl From<&ModuleVersion> for DisplayVersion {
    fn from(version: &ModuleVersion) -> Self {
        Self { text: version.to_string(), is_prerelease: version.is_prerelease() }
    }
}

/// The error of `--check`. `installed_modules` are those without a lock entry.
fn behind(providers: usize, locked_modules: usize, installed_modules: usize) -> Diagnostic {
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
