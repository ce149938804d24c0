//! What `install` and `lock` have changed in several root modules: one row for each provider or
//! module package, however many root modules and calls use it.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{short_repository, split_subdir};
use provender_foundation::version::VersionSortKey;
use provender_packages::report::{Action, ModuleOutcome, PackageOutcome};
use provender_project::RootsSummary;
use provender_protocols::signature::Verdict;

use crate::output::format_list;
use crate::output::progress::{action_verb, describe_verdict};
use crate::output::table::Table;
use crate::output::text::source_order::git_ref;

/// The length of a full and of an abbreviated commit id.
const COMMIT_LEN: usize = 40;
const SHORT_COMMIT_LEN: usize = 7;

/// The package that a module call uses, without the directory in it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ModulePackageKey {
    address: String,
    /// The version in a registry, or the `ref` in git; otherwise empty.
    version: String,
}

impl ModulePackageKey {
    pub(super) fn new(outcome: &ModuleOutcome) -> Self {
        let source = &outcome.source;
        if source.starts_with("git::") {
            let version = git_ref(source).unwrap_or_default();
            return Self { address: short_repository(source), version };
        }

        let version = outcome.version.clone().unwrap_or_default();
        Self { address: split_subdir(source).package, version }
    }

    fn short_version(&self) -> String {
        let version = self.version.as_str();
        let is_commit =
            version.len() == COMMIT_LEN && version.bytes().all(|c| c.is_ascii_hexdigit());
        if is_commit { &version[..SHORT_COMMIT_LEN] } else { version }.to_owned()
    }
}

/// What a row is about. Providers sort before modules.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RowKey {
    action: Action,
    is_module: bool,
    address: String,
    /// How the package was verified; `None` for a valid signature, which needs no attention.
    verdict: Option<String>,
}

#[derive(Default)]
struct Row<'t> {
    /// The sort key and the text of each version.
    versions: BTreeSet<(VersionSortKey, String)>,
    platforms: BTreeSet<String>,
    roots: BTreeSet<&'t str>,
}

#[derive(Default)]
struct Changes<'t>(BTreeMap<RowKey, Row<'t>>);

/// The table of changes; `None` if there are none.
pub(crate) fn changes_table(tree: &RootsSummary) -> Option<Table> {
    let is_change = |action| !matches!(action, Action::Kept | Action::Verified | Action::Failed);

    let mut changes = Changes::default();
    for root in &tree.roots {
        for outcome in root.summary.packages.iter().filter(|outcome| is_change(outcome.action)) {
            changes.add_provider(outcome, &root.name);
        }
        for outcome in root.summary.modules.iter().filter(|outcome| is_change(outcome.action)) {
            changes.add_module(outcome, &root.name);
        }
    }

    (!changes.0.is_empty()).then(|| changes.into_table())
}

impl<'t> Changes<'t> {
    fn add_provider(&mut self, outcome: &PackageOutcome, root: &'t str) {
        let PackageOutcome { id, action, previous, verdict, .. } = outcome;
        let is_notable =
            |verdict: &&Verdict| !matches!(verdict, Verdict::Signed { expired: false, .. });
        let verdict = verdict.as_ref().filter(is_notable).map(describe_verdict);
        let key =
            RowKey { action: *action, is_module: false, address: id.addr.to_string(), verdict };

        let version = id.version.to_string();
        let text =
            previous.as_ref().map_or_else(String::new, |old| format!("{old} -> ")) + &version;

        let row = self.0.entry(key).or_default();
        row.versions.insert((VersionSortKey::new(&version), text));
        row.platforms.insert(id.platform.to_string());
        row.roots.insert(root);
    }

    fn add_module(&mut self, outcome: &ModuleOutcome, root: &'t str) {
        let package = ModulePackageKey::new(outcome);
        let version = package.short_version();
        let key = RowKey {
            action: outcome.action,
            is_module: true,
            address: package.address,
            verdict: None,
        };

        let previous = outcome.previous.as_ref();
        let text = previous.map_or_else(String::new, |old| format!("{old} -> ")) + &version;

        let row = self.0.entry(key).or_default();
        row.versions.insert((VersionSortKey::new(&version), text));
        row.roots.insert(root);
    }

    fn into_table(self) -> Table {
        let platforms: BTreeSet<_> = self.0.values().flat_map(|row| &row.platforms).collect();
        let has_platforms = platforms.len() > 1;
        let has_verdicts = self.0.keys().any(|key| key.verdict.is_some());

        let mut header = vec!["action", "address", "versions", "roots"];
        header.extend(has_platforms.then_some("platforms"));
        header.extend(has_verdicts.then_some("verified as"));

        let mut table = Table::new(&header);
        for (key, row) in self.0 {
            // Newest first, because only three are shown.
            let versions: Vec<_> = row.versions.into_iter().rev().map(|(_, text)| text).collect();
            let verb = action_verb(key.action).to_owned();
            let roots = row.roots.len().to_string();

            let mut cells = vec![verb, key.address, format_list(&versions), roots];
            cells.extend(has_platforms.then(|| format_list(&Vec::from_iter(row.platforms))));
            cells.extend(key.verdict);
            table.add_row(cells);
        }

        table
    }
}
