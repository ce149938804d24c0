//! The summary of a run, and the plan of a dry run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_foundation::address::PackageId;
use provender_mirror::{OmittedPackages, PackageName};
use provender_packages::report::{
    Action, PolicyDecision, PolicyOutcome, Summary, format_bytes, pluralize,
};
use provender_project::RunSummary;

use crate::output::abbreviation::unversioned_source;
use crate::output::changes::{ModulePackageKey, action_verb};
use crate::output::error_report::ErrorReport;
use crate::output::lines::Lines;
use crate::output::printer::Verbosity;
use crate::output::table::Table;
use crate::output::text::omitted::omitted_lines;
use crate::output::{format_list, format_roots};

/// Whether the summary line of a command counts provider versions or provider packages.
#[derive(Debug, Clone, Copy)]
pub(crate) enum SummaryFormat {
    /// For `install`: counts provider versions, and shows the duration of the run.
    Providers { duration: Duration },
    /// For other commands: counts provider packages, and shows their total size.
    Packages,
}

/// The actions that a summary counts, in its order.
const ACTIONS: [Action; 10] = [
    Action::Installed,
    Action::Mirrored,
    Action::Locked,
    Action::WouldFetch,
    Action::WouldInstall,
    Action::WouldLock,
    Action::Kept,
    Action::Skipped,
    Action::Removed,
    Action::WouldRemove,
];

impl SummaryFormat {
    /// The summary of a run, e.g.
    /// `mirrored 3 provider packages (12.0 MiB) and 1 module, 2 failures`.
    pub(crate) fn lines(self, summary: &Summary) -> Lines {
        self.lines_for_roots(&[(None, summary)])
    }

    /// The summary of a run over root modules. With `-v`, a line for each root module precedes it.
    pub(crate) fn roots_lines(self, tree: &RunSummary, verbosity: Verbosity) -> Lines {
        if let Some(only) = tree.only() {
            return self.lines(only);
        }

        let mut lines = Lines::default();
        if verbosity >= Verbosity::Verbose {
            for root in &tree.roots {
                let parts = self.parts(&[&root.summary]);
                lines.push(format!("`{}`: {}", root.name, join_parts(&parts)));
            }
        }

        let roots = tree.roots.iter().map(|root| (Some(root.name.as_str()), &root.summary));
        lines.extend(self.lines_for_roots(&roots.collect::<Vec<_>>()));
        lines
    }

    /// One line for each kind of lock file that was written, then one line with the totals of all
    /// `roots`.
    fn lines_for_roots(self, roots: &[(Option<&str>, &Summary)]) -> Lines {
        let summaries: Vec<&Summary> = roots.iter().map(|(_, summary)| *summary).collect();
        let mut parts = self.parts(&summaries);
        if let Some(first) = parts.first_mut() {
            first.push_str(&self.location_and_duration(roots));
        }

        // A single error says by itself that the run has failed.
        let is_lone_error = parts == [pluralize(1, "failure")];

        let mut lines = written_lines(roots);
        if !is_lone_error && (!parts.is_empty() || lines.is_empty()) {
            lines.push(join_parts(&parts));
        }
        Lines::from_iter(lines)
    }

    /// The suffix that names the root modules of the first action, and the duration.
    fn location_and_duration(self, roots: &[(Option<&str>, &Summary)]) -> String {
        let is_done = |action: &Action| roots.iter().any(|(_, summary)| has_any(summary, *action));
        let Some(action) = ACTIONS.into_iter().find(is_done) else {
            return String::new();
        };

        let location = self.roots_suffix(roots, action);
        // A dry run shows no duration, which users would take for an estimate of the real run.
        let is_preview = matches!(action, Action::WouldFetch | Action::WouldInstall);
        match self {
            Self::Providers { duration } if !is_preview => {
                format!("{location} in {:.1} s", duration.as_secs_f64())
            }
            Self::Providers { .. } | Self::Packages => location,
        }
    }

    /// The suffix that names or counts the root modules in which `action` happened, e.g. "in 3 root
    /// modules".
    fn roots_suffix(self, roots: &[(Option<&str>, &Summary)], action: Action) -> String {
        let affected = roots.iter().filter(|(_, summary)| has_any(summary, action));
        let names = affected.filter_map(|(root, _)| *root);
        let names: Vec<String> = names.map(|root| format!("`{root}`")).collect();

        let preposition = if action == Action::Installed { "into" } else { "in" };
        match self {
            _ if names.is_empty() => String::new(),
            Self::Providers { .. } => format!(" {preposition} {}", describe_roots(&names)),
            Self::Packages => format!(" {preposition} {}", pluralize(names.len(), "root module")),
        }
    }

    /// The phrases of the summary line: one for each action, and one for the failures. A package
    /// that several root modules share counts once.
    fn parts(self, summaries: &[&Summary]) -> Vec<String> {
        let part = |action: Action| {
            let modules = Some(module_count(summaries, action)).filter(|count| *count > 0);
            let modules = modules.map(|count| pluralize(count, "module"));
            let counts: Vec<String> =
                self.package_count(summaries, action).into_iter().chain(modules).collect();
            (!counts.is_empty())
                .then(|| format!("{} {}", action_verb(action), counts.join(" and ")))
        };
        let mut parts: Vec<String> = ACTIONS.into_iter().filter_map(part).collect();

        let errors = summaries.iter().flat_map(|summary| summary.errors());
        let failed = ErrorReport::deduplicate(errors).len();
        let failed_roots =
            summaries.iter().filter(|summary| summary.error_kind().is_some()).count();
        if failed_roots > 1 {
            parts.push(format!("{failed_roots} root modules failed"));
        } else if failed > 0 {
            parts.push(pluralize(failed, "failure"));
        }

        parts
    }

    /// Counts the packages with this action, if there are any.
    fn package_count(self, summaries: &[&Summary], action: Action) -> Option<String> {
        let ids = package_ids(summaries, action);
        if ids.is_empty() {
            return None;
        }

        Some(match self {
            Self::Providers { .. } => {
                let providers: BTreeSet<_> = ids.iter().map(|id| (&id.addr, &id.version)).collect();
                pluralize(providers.len(), "provider")
            }
            Self::Packages => {
                pluralize(ids.len(), "provider package") + &size_suffix(summaries, action)
            }
        })
    }
}

/// The distinct items with `action`. An item that has changed in any root module does not count as
/// kept, so that the counts add up to the number of packages.
fn with_action<T: Ord>(items: impl Iterator<Item = (T, Action)>, action: Action) -> BTreeSet<T> {
    let (matching, others): (Vec<_>, Vec<_>) =
        items.partition(|(_, item_action)| *item_action == action);
    let mut matching: BTreeSet<T> = matching.into_iter().map(|(item, _)| item).collect();

    for (item, other) in others {
        if action == Action::Kept && other != Action::Failed {
            matching.remove(&item);
        }
    }

    matching
}

/// The distinct provider packages with this action.
pub(super) fn package_ids<'s>(
    summaries: &[&'s Summary],
    action: Action,
) -> BTreeSet<&'s PackageId> {
    let packages = summaries.iter().flat_map(|summary| &summary.packages);
    with_action(packages.map(|outcome| (&outcome.id, outcome.action)), action)
}

/// Counts the module calls with this action, or for several root modules, their packages.
pub(super) fn module_count(summaries: &[&Summary], action: Action) -> usize {
    let outcomes = summaries.iter().flat_map(|summary| &summary.modules);
    if outcomes.clone().all(|outcome| outcome.action != action) {
        return 0;
    }

    let modules = outcomes.map(|outcome| {
        let call = outcome.root.is_none().then_some((&outcome.key, &outcome.source));
        ((call, ModulePackageKey::new(outcome)), outcome.action)
    });
    with_action(modules, action).len()
}

/// The summary of a change to a mirror: the versions whose status changed, the omitted packages,
/// and the totals.
pub(crate) fn update_lines(summary: &Summary, omitted: &OmittedPackages) -> Lines {
    let mut lines = policy_lines(summary, omitted);
    lines.extend(omitted_lines(omitted));

    let format = SummaryFormat::Packages;
    let has_news = !summary.policy.is_empty() || omitted.errors().next().is_some();
    if !has_news || !format.parts(&[summary]).is_empty() {
        lines.extend(format.lines(summary));
    }
    lines
}

/// Lists the versions whose status the project file's rules have set, with one line for each
/// address and reason. Skips the versions that `omitted` already reports.
fn policy_lines(summary: &Summary, omitted: &OmittedPackages) -> Lines {
    let is_named = |outcome: &PolicyOutcome| {
        let version = Some(outcome.version.clone());
        matches!(outcome.decision, PolicyDecision::Denied | PolicyDecision::HeldBack)
            && omitted.contains(&PackageName { version, ..PackageName::new(&outcome.address) })
    };

    let mut groups: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for decision in summary.policy.iter().filter(|outcome| !is_named(outcome)) {
        let versions = groups.entry((&decision.address, &decision.description)).or_default();
        versions.push(decision.version.clone());
    }

    let line = |((address, description), versions): (_, Vec<String>)| {
        let verb = if versions.len() == 1 { "is" } else { "are" };

        // A repository and an archive have no version.
        let subject = format!("`{address}` {}", format_list(&versions));
        format!("{} {verb} {description}", subject.trim_end())
    };
    groups.into_iter().map(line).collect()
}

/// The quoted names of root modules within a sentence, where a lone `.` would read as a period.
fn describe_roots(names: &[String]) -> String {
    if names == ["`.`"] { "the current directory".to_owned() } else { format_roots(names) }
}

fn join_parts(parts: &[String]) -> String {
    if parts.is_empty() { "nothing to do".to_owned() } else { parts.join(", ") }
}

fn has_any(summary: &Summary, action: Action) -> bool {
    summary.count(action) + summary.count_modules(action) > 0
}

/// One line for each kind of lock file, with its root modules.
fn written_lines(summaries: &[(Option<&str>, &Summary)]) -> Vec<String> {
    let line = |file| {
        let written =
            summaries.iter().filter(|(_, summary)| summary.written_lock_files.contains(&file));
        let roots: Vec<Option<&str>> = written.map(|(root, _)| *root).collect();
        let names = roots.iter().flatten().map(|root| format!("`{root}`"));
        let names: Vec<String> = names.collect();

        let suffix = if names.is_empty() {
            String::new()
        } else {
            format!(" in {}", describe_roots(&names))
        };
        (!roots.is_empty()).then(|| format!("wrote `{file}`{suffix}"))
    };

    [LOCK_FILE_NAME, MODULE_LOCK_NAME].into_iter().filter_map(line).collect()
}

/// The plan of a dry run as a table. Unknown sizes are shown as `?`.
pub(crate) fn plan_lines(summary: &Summary) -> Lines {
    let mut table = Table::new(&["action", "address", "version", "platform", "size"]);
    for outcome in &summary.packages {
        table.add_row(vec![
            plan_verb(outcome.action).to_owned(),
            outcome.id.addr.to_string(),
            outcome.id.version.to_string(),
            outcome.id.platform.to_string(),
            outcome.size.map_or_else(|| "?".to_owned(), format_bytes),
        ]);
    }

    for outcome in &summary.modules {
        table.add_row(vec![
            plan_verb(outcome.action).to_owned(),
            unversioned_source(&outcome.source),
            outcome.version_label().unwrap_or_default(),
            String::new(),
            "?".to_owned(),
        ]);
    }

    table.render()
}

fn plan_verb(action: Action) -> &'static str {
    match action {
        Action::Installed | Action::WouldInstall => "install",
        Action::Mirrored => "mirror",
        Action::Locked | Action::WouldLock => "lock",
        Action::Kept => "keep",
        Action::Verified => "verify",
        Action::WouldFetch => "fetch",
        Action::Skipped => "skip",
        Action::Removed | Action::WouldRemove => "remove",
        Action::Failed => "fail",
    }
}

/// The total size of the packages with this action. Packages used by several root modules count
/// once.
fn size_suffix(summaries: &[&Summary], action: Action) -> String {
    let ids = package_ids(summaries, action);
    let outcomes = summaries.iter().flat_map(|summary| &summary.packages);
    let outcomes = outcomes.filter(|outcome| outcome.action == action && ids.contains(&outcome.id));

    let mut sizes: BTreeMap<&PackageId, Option<u64>> = BTreeMap::new();
    for outcome in outcomes {
        let size = sizes.entry(&outcome.id).or_default();
        *size = size.or(outcome.size);
    }

    let total = sizes.values().flatten().sum();
    match (total, sizes.values().all(Option::is_some)) {
        (0, _) => String::new(),
        (size, true) => format!(" ({})", format_bytes(size)),
        (size, false) => match estimated_total(&sizes) {
            Some(estimate) if action == Action::WouldFetch => {
                format!(" (about {})", format_bytes(estimate))
            }
            Some(_) | None => format!(" (at least {})", format_bytes(size)),
        },
    }
}

/// Estimates the total size, counting each unknown size as the mean of that provider's known sizes.
/// Returns `None` if a provider has no known size.
fn estimated_total(sizes: &BTreeMap<&PackageId, Option<u64>>) -> Option<u64> {
    let mut by_provider = BTreeMap::<_, Vec<_>>::new();
    for (id, size) in sizes {
        by_provider.entry(&id.addr).or_default().push(*size);
    }

    by_provider.values().try_fold(0_u64, |total, sizes| {
        let known = sizes.iter().flatten();
        let mean = known.clone().sum::<u64>().checked_div(known.count() as u64)?;
        total.checked_add(mean.checked_mul(sizes.len() as u64)?)
    })
}
