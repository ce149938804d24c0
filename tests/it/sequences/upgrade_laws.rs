//! `upgrade` has no counterpart in the tools, so it is compared with `outdated` and with itself.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::Value;

use super::checkout::{Checkout, Transcript};
use super::laws::Transition;
use super::step::Root;

/// `outdated`, and the `upgrade` that followed it.
pub(super) struct UpgradeRun {
    root: Root,
    outdated: Transcript,
    upgrade: Transcript,
}

impl UpgradeRun {
    pub(super) fn new(checkout: &Checkout, root: Root) -> Self {
        Self {
            root,
            outdated: checkout.provender(root, "outdated --all --json"),
            upgrade: checkout.provender(root, "upgrade --json"),
        }
    }
}

impl fmt::Display for UpgradeRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.outdated, self.upgrade)
    }
}

pub(super) fn upgrade_does_what_outdated_shows(transition: &Transition<'_>) -> Result<(), String> {
    let Some(run) = &transition.runs.upgrade else { return Ok(()) };

    let rows = run.outdated.json_list("outdated");
    let shown = changes(&rows, "current", "compatible");
    let reported = changes(&run.upgrade.json_list("upgrades"), "old", "new");
    if shown != reported {
        return Err(format!("`outdated` shows {shown:?}, `upgrade` {reported:?}"));
    }

    let state = transition.fixture.ours.state(run.root);
    for (address, _, new) in &shown {
        let row = rows.iter().find(|row| row["address"] == **address).unwrap();
        let is_applied = if let Some(call) = row["key"].as_str() {
            state.modules.get(call).is_some_and(|module| {
                module.version.as_ref() == Some(new) || module.source.ends_with(new)
            })
        } else {
            state.locked_providers.get(address.rsplit('/').next().unwrap()) == Some(new)
        };

        if !is_applied {
            return Err(format!("`{address}` is not at {new}"));
        }
    }

    Ok(())
}

pub(super) fn second_upgrade_changes_nothing(transition: &Transition<'_>) -> Result<(), String> {
    let Some(run) = &transition.runs.upgrade else { return Ok(()) };
    let ours = &transition.fixture.ours;

    let before = ours.snapshot(run.root);
    let second = ours.provender(run.root, "upgrade --json");

    let is_unchanged = second.is_success() == run.upgrade.is_success()
        && second.json_list("upgrades").is_empty()
        && ours.snapshot(run.root) == before;
    if is_unchanged {
        return Ok(());
    }

    Err(format!("a second `upgrade` has another result\n{second}"))
}

/// The address and both versions of the `rows` whose fields `old` and `new` are set and differ.
fn changes(rows: &[Value], old: &str, new: &str) -> BTreeSet<(String, String, String)> {
    let mut changes = BTreeSet::new();
    for row in rows {
        let field = |name: &str| row[name].as_str().map(str::to_owned);
        if let Some(old) = field(old)
            && let Some(new) = field(new)
            && old != new
        {
            changes.insert((field("address").unwrap(), old, new));
        }
    }

    changes
}
