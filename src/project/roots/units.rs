//! Terragrunt units that cannot be read completely. Their lock files stand in for the rest.

use std::collections::BTreeSet;

use crate::configuration::{RootModule, UnknownPart};
use crate::diagnostic::Diagnostic;
use crate::lockfile::{LOCK_FILE_NAME, NonCanonicalConstraints};
use crate::project::roots::lock_file::{adopt_terraform_locks, read_locks_with};
use crate::project::roots::requirements::RootRequirements;
use crate::report::{Warnings, pluralize};
use crate::version::{Prereleases, VersionConstraints};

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
        let constraints = required.requirements.entry(addr).or_default();
        if constraints.allows(&lock.version, Prereleases::Included) {
            constraints.add(&lock.constraints);
        }
    }
    Ok(())
}

/// Warns once about all units among `roots` that have parts which cannot be computed. Blocks.
pub(crate) fn warn_about_unknown_parts<'r>(roots: impl IntoIterator<Item = &'r RootModule>) {
    let mut units: Vec<(String, Vec<UnknownPart>)> = Vec::new();
    let mut unlocked = 0;
    for root in roots {
        // The command itself reports a unit that cannot be read.
        let Ok(Some(unit)) = root.read_unit() else { continue };
        let file = unit.file.display().to_string();
        for part in &unit.unknown {
            tracing::info!("`{file}`: cannot compute {part}");
        }
        if !unit.unknown.is_empty() {
            unlocked += usize::from(!root.dir.join(LOCK_FILE_NAME).exists());
            units.push((file, unit.unknown));
        }
    }
    let Some((file, parts)) = units.first() else { return };
    let variables = units.iter().flat_map(|(_, parts)| parts).filter_map(UnknownPart::variable);
    let variables: BTreeSet<String> = variables.map(|it| it.escape_debug().to_string()).collect();
    let hint = if variables.is_empty() {
        "`-v` shows all reasons".to_owned()
    } else {
        format!("allow variables with `--allow-env {}`", Vec::from_iter(variables).join(","))
    };
    tracing::warn!(
        "using the lock file for {} that cannot be read completely; in `{file}`, cannot compute {}; {hint}",
        pluralize(units.len(), "Terragrunt unit"),
        parts[0]
    );
    if unlocked > 0 {
        tracing::warn!(
            "no lock file in {unlocked} of them; write it with `terragrunt run -- providers lock`"
        );
    }
}
