//! `mirror --check` and `mirror verify` name the same missing packages.

use std::collections::BTreeSet;

use serde_json::Value;

use provender_test_support::exit_code;

use super::fixture::MirrorFixture;
use super::laws::current_roots;
use super::step::{Platforms, Scope};
use super::storage::release_address;
use crate::sequences::checkout::Transcript;
use crate::sequences::step::Constraint;

/// `check` is the transcript of `mirror --check` for the same scope and platforms.
pub(super) fn checks_agree(
    fixture: &MirrorFixture<'_>,
    scope: Scope,
    platforms: Platforms,
    check: &Transcript,
) -> Result<(), String> {
    let is_locked = current_roots(fixture, scope) == scope.roots();
    if !is_locked || fixture.storage.is_empty() {
        return Ok(());
    }

    let verify = fixture.inspect("verify", scope, platforms);
    let outputs = format!("{check}{verify}");

    // The run has stopped early, for example at a locked version that is denied.
    if ![0, exit_code::DIFFERENCE].contains(&check.last().code) {
        if verify.is_success() {
            return Err(format!(
                "`mirror verify` passes although `mirror --check` fails\n{outputs}"
            ));
        }
        return Ok(());
    }

    let mut fetched = check.json_list("packages");
    fetched.retain(|package| package["action"] == "would_fetch");
    let fetched = exact_packages(fixture, fetched);

    let mut missing = verify.json_list("findings");
    missing.retain(|finding| finding["kind"] == "missing");
    let missing = exact_packages(fixture, missing);

    if fetched == missing {
        return Ok(());
    }
    Err(format!("`mirror --check` lacks {fetched:#?}, but `mirror verify` {missing:#?}\n{outputs}"))
}

/// Leaves out what an open selection of the project file matches. `mirror --check` asks the registry
/// for the newest match, whereas `mirror verify` accepts any.
fn exact_packages(fixture: &MirrorFixture<'_>, mut objects: Vec<Value>) -> BTreeSet<String> {
    for (name, &constraint) in &fixture.project.packages {
        let is_match = |object: &Value| {
            object["address"] == name.address()
                && object["version"].as_str().is_none_or(|version| constraint.allows(version))
        };
        if constraint != Constraint::Oldest {
            objects.retain(|object| !is_match(object));
        }
    }

    let label = |object: &Value| {
        format!("{} {}", release_address(object), object["platform"].as_str().unwrap_or_default())
    };
    objects.iter().map(label).collect()
}
