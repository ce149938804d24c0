//! The summary of a run, and the plan of a dry run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use crate::document::{LOCK_FILE_NAME, MODULE_LOCK_NAME, PackageId};
use crate::ops::{Action, RootOutcome, Summary, TreeSummary};
use crate::ui::error_report::ErrorReport;
use crate::ui::words::listed;
use crate::ui::{Lines, Table, Verbosity, bytes, counted};

/// What a command counts in its summary.
#[derive(Debug, Clone, Copy)]
pub enum Totals {
    /// `install`: providers, and the time since its start.
    Providers { since: Instant },
    /// Other commands: packages and their sizes.
    Packages,
}

const ACTIONS: [(Action, &str); 9] = [
    (Action::Installed, "installed"),
    (Action::Mirrored, "mirrored"),
    (Action::Locked, "locked"),
    (Action::WouldFetch, "would fetch"),
    (Action::WouldLock, "would lock"),
    (Action::Kept, "kept"),
    (Action::Skipped, "skipped"),
    (Action::Removed, "removed"),
    (Action::WouldRemove, "would remove"),
];

/// The length of a list of root modules that fits into the summary, which has 80 columns.
const SHORT: usize = 30;

impl Totals {
    /// The summary of a run, e.g. `mirrored 3 packages (12.0 MiB) and 1 module, 2 failures`.
    pub fn lines(self, summary: &Summary) -> Lines {
        self.of_roots(&[(None, summary)])
    }

    /// The summary of a run over several root modules, with `-v` after one for each.
    pub fn tree_lines(self, tree: &TreeSummary, verbosity: Verbosity) -> Lines {
        let line = |root: &RootOutcome| {
            format!("`{}`: {}", root.name, joined(&self.parts(&[&root.summary])))
        };
        let roots = tree.roots.iter().filter(|_| verbosity >= Verbosity::Verbose);
        let mut lines: Lines = roots.map(line).collect();
        let roots = tree.roots.iter().map(|root| (Some(root.name.as_str()), &root.summary));
        lines.extend(self.of_roots(&roots.collect::<Vec<_>>()));
        lines
    }

    /// One line for everything, and one for each kind of lock file that was written.
    fn of_roots(self, roots: &[(Option<&str>, &Summary)]) -> Lines {
        let summaries: Vec<&Summary> = roots.iter().map(|(_, summary)| *summary).collect();
        let (mut parts, written) = (self.parts(&summaries), written_lines(roots));
        if let Some(first) = parts.first_mut() {
            first.push_str(&self.circumstances(roots));
        }
        let has_news = !parts.is_empty() || written.is_empty();
        has_news.then(|| joined(&parts)).into_iter().chain(written).collect()
    }

    /// Where the most important action was done, and how fast.
    fn circumstances(self, roots: &[(Option<&str>, &Summary)]) -> String {
        let is_done = |action: &Action| roots.iter().any(|(_, it)| has_any(it, *action));
        let Some(action) = ACTIONS.iter().map(|(action, _)| *action).find(is_done) else {
            return String::new();
        };
        let place = self.place(roots, action);
        match self {
            Self::Providers { since } => {
                format!("{place} in {:.1} s", since.elapsed().as_secs_f64())
            }
            Self::Packages => place,
        }
    }

    /// The root modules with this action. The lines for written lock files name them, too.
    fn place(self, roots: &[(Option<&str>, &Summary)], action: Action) -> String {
        let names =
            roots.iter().filter(|(_, it)| has_any(it, action)).filter_map(|(root, _)| *root);
        let names: Vec<String> = names.map(|root| format!("`{root}`")).collect();
        let preposition = if action == Action::Installed { "into" } else { "in" };
        match (self, names.join(", ")) {
            (_, list) if list.is_empty() => list,
            (Self::Providers { .. }, list) if list.len() <= SHORT => {
                format!(" {preposition} {list}")
            }
            _ => format!(" {preposition} {}", counted(names.len(), "root module")),
        }
    }

    /// One part for each action, and one for the failures. Counts what several root modules share
    /// once.
    fn parts(self, summaries: &[&Summary]) -> Vec<String> {
        let part = |(action, verb): &(Action, &str)| {
            let modules = summaries.iter().flat_map(|it| &it.modules);
            let modules = modules.filter(|outcome| outcome.action == *action);
            let modules: BTreeSet<_> =
                modules.map(|outcome| (&outcome.key, &outcome.source, &outcome.version)).collect();
            let modules = Some(modules.len()).filter(|count| *count > 0);
            let modules = modules.map(|count| counted(count, "module"));
            let things: Vec<String> =
                self.packages(summaries, *action).into_iter().chain(modules).collect();
            (!things.is_empty()).then(|| format!("{verb} {}", things.join(" and ")))
        };
        let mut parts: Vec<String> = ACTIONS.iter().filter_map(part).collect();
        let errors = summaries.iter().flat_map(|it| it.errors());
        let failed = ErrorReport::distinct(errors).len();
        if failed > 0 {
            parts.push(counted(failed, "failure"));
        }
        parts
    }

    /// Counts the packages with this action, if there are any.
    fn packages(self, summaries: &[&Summary], action: Action) -> Option<String> {
        let packages = summaries.iter().flat_map(|it| &it.packages);
        let packages = packages.filter(|outcome| outcome.action == action);
        let ids: BTreeSet<&PackageId> = packages.map(|outcome| &outcome.id).collect();
        if ids.is_empty() {
            return None;
        }
        Some(match self {
            Self::Providers { .. } => {
                let providers: BTreeSet<_> = ids.iter().map(|id| (&id.addr, &id.version)).collect();
                counted(providers.len(), "provider")
            }
            Self::Packages => counted(ids.len(), "package") + &size_words(summaries, action),
        })
    }
}

fn joined(parts: &[String]) -> String {
    if parts.is_empty() { "nothing to do".to_owned() } else { parts.join(", ") }
}

fn has_any(summary: &Summary, action: Action) -> bool {
    summary.count(action) + summary.count_modules(action) > 0
}

/// One line for each kind of lock file, with the names of the root modules.
fn written_lines(summaries: &[(Option<&str>, &Summary)]) -> Vec<String> {
    let line = |file| {
        let written = summaries.iter().filter(|(_, summary)| summary.written.contains(&file));
        let roots: Vec<Option<&str>> = written.map(|(root, _)| *root).collect();
        let names = roots.iter().flatten().map(|root| format!("`{root}`"));
        let names: Vec<String> = names.collect();
        let places =
            if names.is_empty() { String::new() } else { format!(" in {}", listed(&names)) };
        (!roots.is_empty()).then(|| format!("wrote `{file}`{places}"))
    };
    [LOCK_FILE_NAME, MODULE_LOCK_NAME].into_iter().filter_map(line).collect()
}

/// The plan of a dry run as a table. Unknown sizes are shown as `?`.
pub fn plan_lines(summary: &Summary) -> Lines {
    plan_lines_with(summary, &[], |_| Vec::new())
}

/// The same with more columns for packages.
pub fn plan_lines_with(
    summary: &Summary,
    titles: &[&str],
    more: impl Fn(&PackageId) -> Vec<String>,
) -> Lines {
    let usual = ["action", "address", "version", "platform", "size"];
    let mut table = Table::new(&[&usual, titles].concat());
    for outcome in &summary.packages {
        let cells = vec![
            planned(outcome.action).to_owned(),
            outcome.id.addr.to_string(),
            outcome.id.version.to_string(),
            outcome.id.platform.to_string(),
            outcome.size.map_or_else(|| "?".to_owned(), bytes),
        ];
        table.row([cells, more(&outcome.id)].concat());
    }
    for outcome in &summary.modules {
        table.row(vec![
            planned(outcome.action).to_owned(),
            outcome.source.clone(),
            outcome.version.clone().unwrap_or_default(),
            String::new(),
            "?".to_owned(),
        ]);
    }
    table.render()
}

fn planned(action: Action) -> &'static str {
    match action {
        Action::Installed => "install",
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
fn size_words(summaries: &[&Summary], action: Action) -> String {
    let outcomes = summaries.iter().flat_map(|summary| &summary.packages);
    let outcomes = outcomes.filter(|outcome| outcome.action == action);
    let mut sizes: BTreeMap<&PackageId, Option<u64>> = BTreeMap::new();
    for outcome in outcomes {
        let size = sizes.entry(&outcome.id).or_default();
        *size = size.or(outcome.size);
    }
    let all = sizes.values().flatten().sum();
    match (all, sizes.values().all(Option::is_some)) {
        (0, _) => String::new(),
        (size, true) => format!(" ({})", bytes(size)),
        (size, false) => format!(" (at least {})", bytes(size)),
    }
}
