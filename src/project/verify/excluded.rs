//! Explains a failure of `verify --registry` in a directory that the project file excludes. The
//! check reads such directories, so that a pull request cannot hide a lock file (promise 3).

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::diagnostic::{Diagnostic, ErrorScope, shell};
use provender_foundation::fs::to_slash_string;
use provender_packages::context::RunContext;
use provender_packages::report::VerifyReport;

const REASON: &str = "the comparison of hashes also reads what `provender.hcl` excludes, because a pull request can change that file";

/// Adds a hint to an `error` of the search for hidden lock files, if that has ignored any patterns.
pub(super) fn explain_search_error(context: &RunContext<'_>, error: Diagnostic) -> Diagnostic {
    let settings = &context.settings;
    if settings.project_files.is_in_checkout() && settings.excluded != settings.exclude_option {
        return error.hint(format!("{REASON}; to skip a directory, pass `--exclude GLOB`"));
    }
    error
}

/// Prints a note that names the excluded directories in which `report` has problems. `hidden_roots`
/// are the names of the directories that only this check reads.
pub(super) fn note_excluded_failures(
    context: &RunContext<'_>,
    report: &VerifyReport,
    hidden_roots: &[String],
) {
    let is_excluded = |dir: &&Path| context.settings.excluded.iter().any(|glob| glob.matches(dir));

    let mut dirs = BTreeSet::new();
    for name in hidden_roots.iter().filter(|name| may_have_failed(report, name)) {
        let excluded = Path::new(name).ancestors().find(is_excluded);
        dirs.extend(excluded.map(to_slash_string));
    }

    if !dirs.is_empty() {
        let option = shell::option("--exclude", Vec::from_iter(dirs).join(","));
        context.note(&format!("note: {REASON}; to skip what you never apply, pass {option}"));
    }
}

/// Whether the root module `name` has a problem in `report`. An error that names no root module, such
/// as an unreachable registry, may be its problem, too.
fn may_have_failed(report: &VerifyReport, name: &str) -> bool {
    let is_elsewhere = |error: &Diagnostic| matches!(error.scope(), Some(ErrorScope::Root { dir, .. }) if dir != name);

    report.remaining().any(|finding| finding.lock_name.as_deref() == Some(name))
        || !report.summary.errors().all(is_elsewhere)
}
