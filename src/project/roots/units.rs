//! Warnings and errors for Terragrunt units that cannot be read completely.

use std::collections::BTreeSet;
use std::path::PathBuf;

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{RootModule, UnitSource, UnresolvedUnitPart};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, UserDisplay, hint, shell, warning,
};
use provender_foundation::fs::normalize_path;
use provender_packages::report::pluralize;

/// Says that `error` is about `root`, which has this `name` if the run has several root modules.
/// Blocks the thread.
///
/// Terragrunt skips a unit that its `exclude` block switches off, so nobody needs to repair one that
/// cannot be read. Only the user leaves it out, though: a pull request could add such a block to hide
/// a lock file from a check.
pub(crate) fn root_error(
    root: &RootModule,
    name: Option<&str>,
    verb: &'static str,
    mut error: Diagnostic,
) -> Diagnostic {
    let kind = error.kind();
    let is_unread = || {
        kind != ErrorKind::Verification && (kind != ErrorKind::Difference || root.is_partly_read())
    };

    if let Some(name) = name.filter(|name| *name != ".")
        && root.is_switched_off()
        && is_unread()
    {
        // Without a slash, the pattern would match that name at any depth.
        let pattern = if name.contains('/') { name.to_owned() } else { format!("{name}/**") };
        let option = shell::option("--exclude", pattern).to_string();
        error = error.with_only_hint(
            hint!("the unit has an `exclude` block; leave it out with ").item(option),
        );
    }

    // No pattern excludes the directory of the run itself.
    if name.is_none_or(|name| name == ".") {
        error = error.map_hints(without_exclusion);
    }
    error.in_root(verb, name)
}

const INVALID_UNIT_HINT: &str =
    "correct the unit; if it is only a template, add it to `exclude` in `provender.hcl`";

fn without_exclusion(hint: Hint) -> Hint {
    if hint == INVALID_UNIT_HINT { "correct the unit".into() } else { hint }
}

/// The error for a unit whose source is among its unknown `parts` because it is invalid. Its lock
/// files are those of another source, and cannot stand in for it.
pub(super) fn invalid_source_error(parts: &[UnresolvedUnitPart]) -> Option<Diagnostic> {
    let part = parts.iter().find(|part| part.is_invalid_source())?;
    let error = ErrorKind::Local.error(format!("cannot use {part}"));
    Some(error.hint("correct `source` in the unit's `terraform` block"))
}

/// The error for a unit of which nothing can be read, and that has no lock file.
pub(super) fn unreadable_unit_error(parts: &[UnresolvedUnitPart]) -> Diagnostic {
    let reason = cause_clause(parts);
    let message = format!("the unit cannot be read and has no `{LOCK_FILE_NAME}`{reason}");
    ErrorKind::Difference.error(message).hint(missing_lock_hint(parts))
}

/// The error of `lock` for a unit that cannot be read completely, and whose lock file is missing or
/// lacks the providers `unlocked`. The hint does not offer to lock only those, since the unknown parts
/// may require others.
pub(crate) fn unlocked_unit_error(parts: &[UnresolvedUnitPart], unlocked: &[String]) -> Diagnostic {
    let problem = if unlocked.is_empty() { "has no" } else { "requires providers that are not in" };
    let reason = cause_clause(parts);

    let message =
        format!("the unit cannot be read completely and {problem} `{LOCK_FILE_NAME}`{reason}");
    ErrorKind::Difference.error(message).hint(missing_lock_hint(parts))
}

/// The part that a message names as the cause: one that no environment variable would make known, if
/// there is any.
pub(crate) fn main_cause(parts: &[UnresolvedUnitPart]) -> Option<&UnresolvedUnitPart> {
    parts.iter().min_by_key(|part| (part.is_hook(), part.needs_only_variables()))
}

fn cause_clause(parts: &[UnresolvedUnitPart]) -> String {
    main_cause(parts).map(|part| format!("; cannot compute {part}")).unwrap_or_default()
}

/// The error of `verify --registry` for a locked module whose call may be in one of the unknown
/// `parts` of a unit. A pull request could forge the entry's source, so the entry alone is not
/// trusted (promise 3). `None` if `parts` is empty.
pub(crate) fn unverifiable_module_error(
    key: &str,
    parts: &[UnresolvedUnitPart],
) -> Option<Diagnostic> {
    let hint = environment_hint(parts).unwrap_or_else(|| {
        "use only values that are known without running Terragrunt, or skip the unit with `--exclude GLOB`".to_owned()
    });
    let error =
        ErrorKind::Difference.error(format!("cannot compute {}", main_cause(parts)?)).hint(hint);
    Some(error.context(format!("cannot compare the locked module `{key}` with the unit")))
}

/// The error for a source that is among the unknown `parts` of a unit or a stack, and is not locked.
pub(crate) fn unknown_source_error(problem: &str, parts: &[UnresolvedUnitPart]) -> Diagnostic {
    let hint = environment_hint(parts).unwrap_or_else(|| {
        format!("{KNOWN_SOURCE_HINT}, or add `--providers-only` to go on without modules")
    });
    let reason = cause_clause(parts);
    ErrorKind::Difference.error(format!("{problem}{reason}")).hint(hint)
}

const KNOWN_SOURCE_HINT: &str =
    "in the source, use only values that are known without running Terragrunt";

/// How to make the source of a unit with these unknown `parts` computable under `exec`.
pub fn uncomputed_source_hint(parts: &[UnresolvedUnitPart]) -> String {
    match disallowed_variables(parts) {
        Some(names) => {
            format!("set {}, or add that name to it", shell::variable("PROVENDER_ALLOW_ENV", names))
        }
        None => environment_hint(parts).unwrap_or_else(|| KNOWN_SOURCE_HINT.to_owned()),
    }
}

/// The hint for a unit without a lock file.
fn missing_lock_hint(parts: &[UnresolvedUnitPart]) -> String {
    const LOCK: &str =
        "let Terragrunt write it: run `terragrunt run -- providers lock` in the unit";

    match (environment_hint(parts), main_cause(parts)) {
        (Some(hint), _) => hint,
        // Terragrunt would fail for the same reason.
        (None, Some(part)) if part.is_invalid() => INVALID_UNIT_HINT.to_owned(),
        (None, Some(part)) if part.has_dependencies => {
            format!("once the unit's dependencies are applied or have `mock_outputs`, {LOCK}")
        }
        (None, _) => LOCK.to_owned(),
    }
}

/// The environment variables that `parts` need and that are not allowed, separated by commas.
fn disallowed_variables(parts: &[UnresolvedUnitPart]) -> Option<String> {
    let names: BTreeSet<_> = parts.iter().flat_map(UnresolvedUnitPart::variables).collect();
    (!names.is_empty()).then(|| Vec::from_iter(names).join(","))
}

/// How to supply the environment variables that `parts` need; `None` if that is not enough. The hint
/// names only the option, so that the user keeps the rest of the command.
pub(crate) fn environment_hint(parts: &[UnresolvedUnitPart]) -> Option<String> {
    if !main_cause(parts)?.needs_only_variables() {
        return None;
    }

    let allow = disallowed_variables(parts)
        .map(|names| format!("add {}", shell::option("--allow-env", names)));
    let unset = parts.iter().find_map(UnresolvedUnitPart::unset_variable);
    let set = unset.map(|name| format!("set the environment variable `{}`", name.escape_debug()));
    Some(set.into_iter().chain(allow).collect::<Vec<_>>().join(", and "))
}

/// What a command does with a unit that cannot be read completely and has no lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnlockedUnits {
    /// It goes on with the known parts, so the user needs a warning.
    Skipped,
    /// It fails, and its error has the cause and the hint.
    Refused,
}

/// Warns about the units among `roots` that have parts which cannot be computed: once about those
/// with a lock file, and once for each remedy about the others. Blocks the thread.
pub fn warn_about_unknown_parts<'r>(
    roots: impl IntoIterator<Item = &'r RootModule>,
    treatment: UnlockedUnits,
) {
    let mut locked = Vec::new();
    let mut unlocked = Vec::new();
    let mut switched_off = Vec::new();
    for root in roots {
        // The command itself reports a unit that cannot be read.
        let Ok(Some(unit)) = root.read_unit() else { continue };
        let is_invalid = unit.unknown.iter().any(UnresolvedUnitPart::is_invalid_source);
        if is_invalid || (unit.source == UnitSource::Unknown && !root.lock_files.any_exists()) {
            continue;
        }

        let units = if root.lock_files.providers.exists() {
            &mut locked
        } else if treatment == UnlockedUnits::Refused
            && !unit.unknown.iter().all(UnresolvedUnitPart::is_hook)
        {
            continue;
        } else if !unit.unknown.is_empty() && root.is_switched_off() {
            &mut switched_off
        } else {
            &mut unlocked
        };
        for part in &unit.unknown {
            tracing::info!("`{}`: cannot compute {part}", unit.file.display());
        }
        if !unit.unknown.is_empty() {
            units.push((normalize_path(&unit.file), unit.unknown));
        }
    }

    if let Some(description) = describe_units(&locked) {
        let parts: Vec<_> = locked.into_iter().flat_map(|(_, parts)| parts).collect();
        let hint = match disallowed_variables(&parts) {
            Some(names) => format!("allow variables with {}", shell::option("--allow-env", names)),
            None => "`-v` shows all reasons".to_owned(),
        };
        warning!("using the lock file for {description}").hint(hint).warn();
    }
    if let Some(description) = describe_units(&unlocked) {
        let mut hint = Hint::from(missing_lock_hint(&unlocked[0].1));
        if unlocked[0].0.parent().is_some_and(|dir| dir.user_display().to_string() == ".") {
            hint = without_exclusion(hint);
        }
        warning!("no lock file for {description}").hint(hint).warn();
    }
    if let Some(description) = describe_units(&switched_off) {
        warning!("no lock file for {description}")
            .hint("leave out switched-off units with `--exclude GLOB`")
            .warn();
    }
}

/// The number of `units`, each a file with its unknown parts, and the reason for the first one.
fn describe_units(units: &[(PathBuf, Vec<UnresolvedUnitPart>)]) -> Option<String> {
    let (file, parts) = units.first()?;
    let file = file.user_display();
    let part = main_cause(parts)?;
    let units = pluralize(units.len(), "Terragrunt unit");
    Some(format!("{units} that cannot be read completely; in `{file}`, cannot compute {part}"))
}
