//! Terragrunt units that cannot be read completely. Their lock files stand in for the rest.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::configuration::{RootModule, UnitSource, UnknownPart};
use crate::diagnostic::{CommandLine, Diagnostic, ExitCode, UserDisplay, hint};
use crate::fs::normalize_path;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME, NonCanonicalConstraints};
use crate::project::roots::lock_file::{adopt_terraform_locks, lock_file_to_read, read_locks_with};
use crate::project::roots::requirements::RootRequirements;
use crate::report::{Warnings, pluralize};
use crate::version::{Prereleases, VersionConstraints};

/// The remedy for a unit without a lock file, if `--allow-env` is not one.
const TERRAGRUNT_LOCK_HINT: &str = "let Terragrunt write it: `terragrunt run -- providers lock`";

/// Adds the providers in the lock file of `root` to its incomplete requirements. Their recorded
/// constraints include those of the unread parts, so they apply, too, unless the configuration has
/// changed so that it rejects the locked version.
pub(super) fn require_locked_providers(
    required: &mut RootRequirements,
    root: &RootModule,
) -> Result<(), Diagnostic> {
    let locks = adopt_terraform_locks(
        read_locks_with(root, NonCanonicalConstraints::Accept)?,
        root.tool,
        Warnings::Hide,
    )
    .providers;
    // An unread `required_providers` can give a local name another address than the implied one.
    required.requirements.retain(|addr, constraints| {
        let is_implied =
            addr.namespace() == "hashicorp" && *constraints == VersionConstraints::default();
        !is_implied || locks.contains_key(addr) || locks.keys().all(|it| it.ty() != addr.ty())
    });
    for (addr, lock) in locks {
        if !required.requirements.keys().any(|it| it.hostname() == addr.hostname()) {
            // A module may have added it, and is not trusted more for being unread (promise 6).
            required.third_party_hosts.insert(addr.hostname().clone());
        }
        if !required.requirements.contains_key(&addr) {
            required.lock_only.insert(addr.clone());
        }

        let constraints = required.requirements.entry(addr).or_default();
        if constraints.allows(&lock.version, Prereleases::Included) {
            constraints.add(&lock.constraints);
        }
    }
    Ok(())
}

/// The error for a unit of which nothing can be read, and that has no lock file.
pub(super) fn unreadable_unit_error(parts: &[UnknownPart]) -> Diagnostic {
    let reason = parts.first().map(|part| format!("; cannot compute {part}")).unwrap_or_default();
    let message = format!("the unit cannot be read and has no `{LOCK_FILE_NAME}`{reason}");
    ExitCode::Difference.error(message).hint(missing_lock_hint(parts))
}

/// The error of `lock` for a unit that cannot be read completely, and whose lock file is missing or
/// lacks the providers `unlocked`.
pub(crate) fn unlocked_unit_error(parts: &[UnknownPart], unlocked: Vec<String>) -> Diagnostic {
    let problem = if unlocked.is_empty() { "has no" } else { "requires providers that are not in" };
    let message = format!("the unit cannot be read completely and {problem} `{LOCK_FILE_NAME}`");
    let error = ExitCode::Difference.error(message).hint(missing_lock_hint(parts));
    if unlocked.is_empty() {
        return error;
    }

    let mut lock = CommandLine::new("lock");
    lock.args.extend(unlocked);
    error.hint(hint!("if the unread parts have no version constraints, run ").command(lock))
}

/// The error of `verify --registry` for a locked module whose call may be in one of the unknown
/// `parts` of a unit. The lock entry does not stand in for the call (promise 3). `None` if there are
/// no such parts.
pub(crate) fn unverifiable_module_error(key: &str, parts: &[UnknownPart]) -> Option<Diagnostic> {
    let hint = match sufficient_allow_env(parts) {
        Some(option) => format!("add `{option}`"),
        None => "use only values that are known without running Terragrunt, or skip the unit with `--exclude GLOB`".to_owned(),
    };
    let error = ExitCode::Difference.error(format!("cannot compute {}", parts.first()?)).hint(hint);
    Some(error.context(format!("cannot compare the locked module `{key}` with the unit")))
}

/// Names an option and not a command, so that the user keeps the other options and variables.
fn missing_lock_hint(parts: &[UnknownPart]) -> String {
    match sufficient_allow_env(parts) {
        Some(option) => format!("add `{option}`"),
        None => TERRAGRUNT_LOCK_HINT.to_owned(),
    }
}

/// The option that allows the variables which `parts` need; `None` if they need none.
fn allow_env(parts: &[UnknownPart]) -> Option<String> {
    let variables = parts.iter().filter_map(UnknownPart::variable);
    let variables: BTreeSet<String> = variables.map(|it| it.escape_debug().to_string()).collect();
    (!variables.is_empty()).then(|| format!("--allow-env {}", Vec::from_iter(variables).join(",")))
}

/// Like [`allow_env`], but `None` if any part is unknown for another reason.
fn sufficient_allow_env(parts: &[UnknownPart]) -> Option<String> {
    allow_env(parts).filter(|_| parts.iter().all(|part| part.variable().is_some()))
}

/// Warns about the units among `roots` that have parts which cannot be computed: once about those
/// with a lock file, and once about the others. Blocks.
pub(crate) fn warn_about_unknown_parts<'r>(roots: impl IntoIterator<Item = &'r RootModule>) {
    let (mut locked, mut unlocked) = (IncompleteUnits::default(), IncompleteUnits::default());
    for root in roots {
        // The command itself reports a unit that cannot be read.
        let Ok(Some(unit)) = root.read_unit() else { continue };
        let has_lock_file = lock_file_to_read(root).exists();
        if unit.source == UnitSource::Unknown
            && !has_lock_file
            && !root.dir.join(MODULE_LOCK_NAME).exists()
        {
            continue;
        }

        let units = if has_lock_file { &mut locked } else { &mut unlocked };
        units.add(&unit.file, unit.unknown);
    }
    if let Some(description) = locked.describe() {
        let hint = match allow_env(&locked.parts) {
            Some(option) => format!("allow variables with `{option}`"),
            None => "`-v` shows all reasons".to_owned(),
        };
        tracing::warn!("using the lock file for {description}; {hint}");
    }
    if let Some(description) = unlocked.describe() {
        tracing::warn!("no lock file for {description}; {}", missing_lock_hint(&unlocked.parts));
    }
}

/// The units of one warning.
#[derive(Default)]
struct IncompleteUnits {
    files: Vec<PathBuf>,
    /// Those of all units, in the order of `files`.
    parts: Vec<UnknownPart>,
}

impl IncompleteUnits {
    /// Adds a unit, unless it has no unknown `parts`.
    fn add(&mut self, file: &Path, parts: Vec<UnknownPart>) {
        for part in &parts {
            tracing::info!("`{}`: cannot compute {part}", file.display());
        }
        self.files.extend((!parts.is_empty()).then(|| normalize_path(file)));
        self.parts.extend(parts);
    }

    /// Their number and the first reason; `None` if there are none.
    fn describe(&self) -> Option<String> {
        let (file, part) = (self.files.first()?.user_display(), self.parts.first()?);
        let units = pluralize(self.files.len(), "Terragrunt unit");
        Some(format!("{units} that cannot be read completely; in `{file}`, cannot compute {part}"))
    }
}
