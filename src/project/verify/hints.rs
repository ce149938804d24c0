//! The hints of `verify`. One covers all lock files that are out of date, and all packages that are
//! not installed yet.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{
    ErrorKind, ErrorScope, Hint, LockSuggestion, Suggestion, hint,
};
use provender_packages::report::{Fixability, VerifyReport, update_locks_hint};

use crate::resolve::NamedRoot;

/// The command to suggest for units, since only Terragrunt updates the configuration in a working
/// copy.
const INIT_UNIT: &str = "`provender exec -- terragrunt init` in each affected unit";

/// Reports missing lock files as ordinary differences if `lock` has to run anyway. They then do not
/// suggest that the user is in the wrong directory.
pub(super) fn merge_missing_lock_files(report: &mut VerifyReport) {
    if !report.needs_lock() {
        return;
    }

    for error in &mut report.summary.failures {
        if error.is_outdated_lock() && error.kind() == ErrorKind::Local {
            let difference = error.clone().with_kind(ErrorKind::Difference);
            *error = difference.map_hints(|_| update_locks_hint(LockSuggestion::repair()));
        }
    }
}

/// Adds the commands that repair an installation.
pub(super) fn add_repair_hints(
    report: &mut VerifyReport,
    roots: &[NamedRoot],
    platforms: &BTreeSet<Platform>,
) {
    let install = |text| install_hint(text, report, roots, platforms);
    let only_install = install("run ");
    let then_install = install("then run ");
    let lacks_packages = report.remaining().any(|finding| finding.needs_install);

    for finding in &mut report.findings {
        finding.hint = if finding.needs_lock()
            && let Some(platform) = &finding.subject.platform
        {
            let hint = unlocked_platform_hint(platform);
            Some(if lacks_packages { hint.and(then_install.clone()) } else { hint })
        } else if finding.needs_lock() {
            Some(update_locks_hint(LockSuggestion::repair()).and(then_install.clone()))
        } else if finding.needs_install {
            Some(only_install.clone())
        } else {
            (finding.kind.fixability() == Fixability::Automatic).then(|| {
                hint!("after finding the cause, run ").command(Suggestion::RepairInstalled)
            })
        };
    }

    for error in &mut report.summary.failures {
        if error.is_outdated_lock() && error.kind() == ErrorKind::Difference {
            *error = error.clone().map_hints(|hint| hint.and(then_install.clone()));
        }
    }
}

/// The hint for an installed package without a locked `h1:`. Only the registry can tell a hash that
/// somebody has changed from that of another platform, and `lock` would keep both.
fn unlocked_platform_hint(platform: &Platform) -> Hint {
    hint!("look for a changed hash with ", Suggestion::VerifyPublished, "; if there is none, run ")
        .command(LockSuggestion::repair().platform(platform))
        .text(" and commit the result")
}

/// `text`, and the command that installs the locked packages in all root modules that lack some.
fn install_hint(
    text: &str,
    report: &VerifyReport,
    roots: &[NamedRoot],
    platforms: &BTreeSet<Platform>,
) -> Hint {
    let names = outdated_roots(report);
    let outdated = roots.iter().filter(|root| names.contains(&root.name));
    let (units, others): (Vec<_>, Vec<_>) = outdated.partition(|root| root.module.is_unit());
    if others.is_empty() {
        return hint!("{text}{INIT_UNIT}");
    }

    // `install` takes one platform, and only fills the cache for a stack.
    let needs_fix = platforms.len() > 1 || others.iter().any(|root| root.module.is_unit_or_stack());
    let command = if needs_fix { Suggestion::RepairInstalled } else { Suggestion::InstallMissing };

    let hint = Hint::from(text).command(command);
    if units.is_empty() { hint } else { hint.text(format_args!(", and {INIT_UNIT}")) }
}

/// The names of the root modules that need `lock` or `install`.
fn outdated_roots(report: &VerifyReport) -> BTreeSet<Option<String>> {
    let findings =
        report.remaining().filter(|finding| finding.needs_install || finding.needs_lock());
    let mut names: BTreeSet<_> = findings.map(|finding| finding.lock_name.clone()).collect();

    for error in report.outdated_lock_errors() {
        names.insert(if let Some(ErrorScope::Root { dir, .. }) = error.scope() {
            Some(dir.clone())
        } else {
            None
        });
    }
    names
}
