//! Warnings and errors for Terragrunt units that cannot be read completely.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{RootModule, UnitSource, UnresolvedUnitPart};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ShellWords, Suggestion, UserDisplay, hint, shell,
};
use provender_foundation::fs::normalize_path;
use provender_packages::report::pluralize;

use crate::roots::requirements::ConfigRequirements;

/// The hint for a unit without a lock file, if `--allow-env` would not help.
const TERRAGRUNT_LOCK_HINT: &str = "let Terragrunt write it: `terragrunt run -- providers lock`";

/// The error for a unit whose source is among its unknown `parts` because it is invalid. Its lock
/// files are those of another source, and cannot stand in for it.
pub(super) fn invalid_source_error(parts: &[UnresolvedUnitPart]) -> Option<Diagnostic> {
    let part = parts.iter().find(|part| part.is_invalid_source())?;
    let error = ErrorKind::Local.error(format!("cannot use {part}"));
    Some(error.hint("correct `source` in the unit's `terraform` block"))
}

/// The error for a unit of which nothing can be read, and that has no lock file.
pub(super) fn unreadable_unit_error(parts: &[UnresolvedUnitPart]) -> Diagnostic {
    let reason = parts.first().map(|part| format!("; cannot compute {part}")).unwrap_or_default();
    let message = format!("the unit cannot be read and has no `{LOCK_FILE_NAME}`{reason}");
    missing_lock_error(message, parts)
}

/// The error of `lock` for a unit that cannot be read completely, and whose lock file is missing or
/// lacks the providers `unlocked`.
pub(crate) fn unlocked_unit_error(
    required: &ConfigRequirements,
    unlocked: Vec<String>,
) -> Diagnostic {
    let problem = if unlocked.is_empty() { "has no" } else { "requires providers that are not in" };
    let message = format!("the unit cannot be read completely and {problem} `{LOCK_FILE_NAME}`");
    let error = missing_lock_error(message, &required.unresolved.unit_parts);
    if unlocked.is_empty() || !required.can_lock_by_address() {
        return error;
    }

    let lock = Suggestion::lock_only(unlocked);
    error.hint(hint!("if the unresolved parts have no version constraints, run ").command(lock))
}

fn missing_lock_error(message: String, parts: &[UnresolvedUnitPart]) -> Diagnostic {
    let mut error = ErrorKind::Difference.error(message);
    if parts.iter().any(UnresolvedUnitPart::is_invalid) {
        error = error.hint("if it is only a template, add it to `exclude` in `provender.hcl`");
    }
    error.hint(missing_lock_hint(parts))
}

/// The error of `verify --registry` for a locked module whose call may be in one of the unknown
/// `parts` of a unit. A pull request could forge the entry's source, so the entry alone is not
/// trusted (promise 3). `None` if `parts` is empty.
pub(crate) fn unverifiable_module_error(
    key: &str,
    parts: &[UnresolvedUnitPart],
) -> Option<Diagnostic> {
    let hint = match sufficient_allow_env(parts) {
        Some(option) => format!("add {option}"),
        None => "use only values that are known without running Terragrunt, or skip the unit with `--exclude GLOB`".to_owned(),
    };
    let error =
        ErrorKind::Difference.error(format!("cannot compute {}", parts.first()?)).hint(hint);
    Some(error.context(format!("cannot compare the locked module `{key}` with the unit")))
}

/// The error for a unit whose source is among its unknown `parts`, and is not locked.
pub(crate) fn unknown_source_error(parts: &[UnresolvedUnitPart]) -> Diagnostic {
    let reason = parts.first().map(|part| format!("; cannot compute {part}")).unwrap_or_default();
    let hint = match sufficient_allow_env(parts) {
        Some(option) => format!("add {option}"),
        None => uncomputed_source_hint(parts),
    };

    ErrorKind::Difference
        .error(format!("the unit's source is unknown and not locked{reason}"))
        .hint(hint)
        .hint("to go on without modules, add `--providers-only`")
}

/// How to make the source of a unit with these unknown `parts` computable.
pub(crate) fn uncomputed_source_hint(parts: &[UnresolvedUnitPart]) -> String {
    match parts.iter().find_map(UnresolvedUnitPart::variable) {
        Some(name) => {
            format!("set {}, or add that name to it", shell::variable("PROVENDER_ALLOW_ENV", name))
        }
        None => {
            "in the source, use only values that are known without running Terragrunt".to_owned()
        }
    }
}

/// The hint for a unit without a lock file. If `--allow-env` is enough, the hint names only that
/// option, so that the user keeps the rest of the command.
fn missing_lock_hint(parts: &[UnresolvedUnitPart]) -> String {
    match sufficient_allow_env(parts) {
        Some(option) => format!("add {option}"),
        None => TERRAGRUNT_LOCK_HINT.to_owned(),
    }
}

/// The option that allows the variables which `parts` need; `None` if they need none.
fn allow_env(parts: &[UnresolvedUnitPart]) -> Option<ShellWords> {
    let variables: BTreeSet<_> = parts.iter().filter_map(UnresolvedUnitPart::variable).collect();
    if variables.is_empty() {
        return None;
    }

    Some(shell::option("--allow-env", Vec::from_iter(variables).join(",")))
}

/// Like [`allow_env`], but `None` if any part is unknown for another reason.
pub(crate) fn sufficient_allow_env(parts: &[UnresolvedUnitPart]) -> Option<ShellWords> {
    if parts.iter().all(|part| part.variable().is_some()) { allow_env(parts) } else { None }
}

/// Warns about the units among `roots` that have parts which cannot be computed: once about those
/// with a lock file, and once about the others. Blocks the thread.
pub fn warn_about_unknown_parts<'r>(roots: impl IntoIterator<Item = &'r RootModule>) {
    let mut locked = IncompleteUnits::default();
    let mut unlocked = IncompleteUnits::default();
    for root in roots {
        // The command itself reports a unit that cannot be read.
        let Ok(Some(unit)) = root.read_unit() else { continue };
        let is_invalid = unit.unknown.iter().any(UnresolvedUnitPart::is_invalid_source);
        if is_invalid || (unit.source == UnitSource::Unknown && !root.lock_files.any_exists()) {
            continue;
        }

        let units = if root.lock_files.providers.exists() { &mut locked } else { &mut unlocked };
        units.add(&unit.file, unit.unknown);
    }

    if let Some(description) = locked.describe() {
        let hint = match allow_env(&locked.parts) {
            Some(option) => format!("allow variables with {option}"),
            None => "`-v` shows all reasons".to_owned(),
        };
        tracing::warn!("using the lock file for {description}; {hint}");
    }
    if let Some(description) = unlocked.describe() {
        tracing::warn!("no lock file for {description}; {}", missing_lock_hint(&unlocked.parts));
    }
}

/// The Terragrunt units with unknown parts that one warning lists.
#[derive(Default)]
struct IncompleteUnits {
    files: Vec<PathBuf>,
    /// The unknown parts of all units, in the order of `files`.
    parts: Vec<UnresolvedUnitPart>,
}

impl IncompleteUnits {
    /// Adds a unit, unless it has no unknown `parts`.
    fn add(&mut self, file: &Path, parts: Vec<UnresolvedUnitPart>) {
        for part in &parts {
            tracing::info!("`{}`: cannot compute {part}", file.display());
        }

        if !parts.is_empty() {
            self.files.push(normalize_path(file));
        }
        self.parts.extend(parts);
    }

    /// The number of units and the first reason; `None` if there are no units.
    fn describe(&self) -> Option<String> {
        let file = self.files.first()?.user_display();
        let part = self.parts.first()?;

        let units = pluralize(self.files.len(), "Terragrunt unit");
        Some(format!("{units} that cannot be read completely; in `{file}`, cannot compute {part}"))
    }
}
