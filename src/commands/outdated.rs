//! `provender outdated`.

use clap::Args;

use crate::commands::context::Context;
use crate::commands::outdated_text::OutdatedTable;
use crate::commands::package_sources::PackagesFrom;
use crate::commands::roots::{Purpose, Roots};
use crate::commands::{ExcludeArgs, VariableArgs};
use crate::failure::{Diagnostic, ExitCode, RootOption, Scope, hint};
use crate::ops::{HeldBack, OutdatedModule, OutdatedReport, OutdatedRow, outdated};
use crate::ui::{HeldBackJson, JsonReport, OutdatedJsonRow, counted};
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
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let roots =
            Roots::find(context, self.recursive, Purpose::Work, PackagesFrom::Methods).await?;
        let mut report = outdated(&roots.sourced(context), context.jobs).await;
        self.warn_of_modules(report.not_installed);
        let (providers, modules) = (report.providers_behind(), report.modules_behind());
        if self.check && providers + modules > 0 {
            let locked_modules = report.locked_modules_behind();
            let error = behind(providers, locked_modules, modules - locked_modules);
            report.failures.push(if self.recursive {
                error.with_scope(Scope::AllRoots)
            } else {
                error
            });
        }
        self.show(context, &report);
        Ok(report.exit_code())
    }

    fn warn_of_modules(&self, not_installed: usize) {
        if not_installed == 0 {
            return;
        }
        let modules = counted(not_installed, "module");
        let hint = hint!("run ", ["install", "--modules-only"], " first");
        let hint = if self.recursive { hint.for_roots(&RootOption::Recursive) } else { hint };
        tracing::warn!("left out the requirements of {modules} not installed yet; {hint}");
    }

    fn show(&self, context: &Context<'_>, report: &OutdatedReport) {
        let printer = &context.printer;
        let lines = Line::all_of(report);
        if printer.is_json() {
            let rows = lines.into_iter().map(Line::into_json).collect();
            printer.json(&JsonReport::of_outdated(rows, &report.failures));
            return;
        }
        printer.errors(&report.failures);
        // If an error left nothing to compare, the error message is enough.
        if !lines.is_empty() || report.failures.is_empty() {
            let table = OutdatedTable {
                shows_all: self.all,
                is_tree: self.recursive,
                default_host: context.tool.default_host(),
            };
            printer.answer(table.render(&lines));
        }
    }
}

/// The versions of a provider or a module call in one root module.
pub(super) struct Line {
    pub(super) address: String,
    /// For a module, the names of its calls.
    pub(super) key: Option<String>,
    pub(super) root: Option<String>,
    constraints: String,
    /// The locked version, or else the installed one of a module.
    pub(super) current: Option<Shown>,
    locked: Option<Shown>,
    /// Only for modules.
    installed: Option<Shown>,
    pub(super) allowed: Option<Shown>,
    newest: Option<Shown>,
    newer_prerelease: Option<Shown>,
    held_back: Option<HeldBack>,
    pub(super) is_behind: bool,
}

pub(super) struct Shown {
    text: String,
    is_prerelease: bool,
}

impl Line {
    /// Sorted by address, then root module, then key.
    fn all_of(report: &OutdatedReport) -> Vec<Self> {
        let providers = report.rows.iter().map(Self::from);
        let modules = report.modules.iter().map(Self::from);
        let mut lines: Vec<Self> = providers.chain(modules).collect();
        lines.sort_by(|a, b| a.order().cmp(&b.order()));
        lines
    }

    fn order(&self) -> impl Ord + '_ {
        (&self.address, &self.root, &self.key)
    }

    /// Whether the newest version has a higher major number than the current one.
    pub(super) fn has_new_major(&self) -> bool {
        let current = self.current.as_ref().and_then(Shown::major);
        let newest = self.newest.as_ref().and_then(Shown::major);
        current.is_some() && newest > current
    }

    pub(super) fn newest(&self) -> String {
        let versions = [&self.newest, &self.newer_prerelease].into_iter().flatten();
        let texts: Vec<String> = versions.map(Shown::marked).collect();
        if texts.is_empty() {
            return "-".to_owned();
        }
        texts.join(", ")
    }

    fn into_json(self) -> OutdatedJsonRow {
        let text = |version: Option<Shown>| version.map(|it| it.text);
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
            behind: self.is_behind,
        }
    }
}

impl From<&OutdatedRow> for Line {
    fn from(row: &OutdatedRow) -> Self {
        let shown = |version: &Option<Version>| version.as_ref().map(Shown::from);
        Self {
            address: row.addr.to_string(),
            key: None,
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: shown(&row.locked),
            locked: shown(&row.locked),
            installed: None,
            allowed: shown(&row.allowed),
            newest: shown(&row.newest),
            newer_prerelease: shown(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_behind: row.is_behind(),
        }
    }
}

impl From<&OutdatedModule> for Line {
    fn from(row: &OutdatedModule) -> Self {
        let shown = |version: &Option<ModuleVersion>| version.as_ref().map(Shown::from);
        Self {
            address: row.source.clone(),
            key: Some(row.key.clone()),
            root: row.root.clone(),
            constraints: row.constraints.clone(),
            current: row.current().map(Shown::from),
            locked: shown(&row.locked),
            installed: shown(&row.installed),
            allowed: shown(&row.allowed),
            newest: shown(&row.newest),
            newer_prerelease: shown(&row.newer_prerelease),
            held_back: row.held_back.clone(),
            is_behind: row.is_behind(),
        }
    }
}

impl Shown {
    fn major(&self) -> Option<u64> {
        self.text.split('.').next()?.parse().ok()
    }

    pub(super) fn marked(&self) -> String {
        if self.is_prerelease { format!("{} (prerelease)", self.text) } else { self.text.clone() }
    }
}

impl From<&Version> for Shown {
    fn from(version: &Version) -> Self {
        Self { text: version.to_string(), is_prerelease: version.is_prerelease() }
    }
}

impl From<&ModuleVersion> for Shown {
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
