//! What a successful `lock` promises to everybody who clones the repository.

use std::collections::BTreeMap;

use provender_test_support::fixtures::names::{LOCK_FILE, MODULE_LOCK};

use super::checkout::{Checkout, Snapshot, Transcript};
use super::laws::{Transition, succeeds};
use super::origins::release_platforms;
use super::step::{Dependency, LockScope, Root, Step};

const READONLY_INIT: &str = "init -no-color -lockfile=readonly";

/// That holds whether `lock` succeeds or not, and for a module under any name of its call.
pub(super) fn lock_moves_nothing_that_fits(transition: &Transition<'_>) -> Result<(), String> {
    let (Step::Lock(root, _) | Step::BotEdit(root, ..)) = transition.step else { return Ok(()) };
    let before = &transition.before[&root];
    let after = &transition.fixture.ours.snapshot(root);

    let old_providers = entries(before, LOCK_FILE);
    for (address, (new, constraints)) in entries(after, LOCK_FILE) {
        if let Some((old, _)) = old_providers.get(&address)
            && *old != new
            && (new < *old || allows(&constraints, old))
        {
            return Err(format!(
                "`lock` has moved `{address}` from {old} to {new} for `{constraints}`"
            ));
        }
    }

    let constraint = transition.fixture.dependencies[&root].get(&Dependency::RegistryModule);
    let Some((old, _)) = entries(before, MODULE_LOCK).into_values().next() else { return Ok(()) };
    for (package, (new, _)) in entries(after, MODULE_LOCK) {
        if new != old && constraint.is_some_and(|constraint| constraint.allows(&old.to_string())) {
            return Err(format!("`lock` has moved `{package}` from {old} to {new}"));
        }
    }

    Ok(())
}

/// The version and the constraints of each entry that has a version, by its label.
fn entries(files: &Snapshot, name: &str) -> BTreeMap<String, (semver::Version, String)> {
    let bytes = files.get(name).map(|(_, bytes)| bytes.as_slice()).unwrap_or_default();
    let body = hcl_edit::parser::parse_body(str::from_utf8(bytes).unwrap()).unwrap();

    let entries = body.blocks().filter_map(|block| {
        let field = |name: &str| block.body.get_attribute(name)?.value.as_str();
        let constraints = field("constraints").unwrap_or_default().to_owned();
        Some((
            block.labels[0].as_str().to_owned(),
            (field("version")?.parse().unwrap(), constraints),
        ))
    });
    entries.collect()
}

/// In a lock file, a version without an operator is exact.
fn allows(constraints: &str, version: &semver::Version) -> bool {
    constraints.split_terminator(", ").all(|term| match term.parse::<semver::Version>() {
        Ok(exact) => exact == *version,
        Err(_) => semver::VersionReq::parse(term).unwrap().matches(version),
    })
}

pub(super) fn check_passes_after_lock(transition: &Transition<'_>) -> Result<(), String> {
    let Some((root, scope)) = successful_lock(transition) else { return Ok(()) };

    let flag = if scope == LockScope::Providers { "--providers-only" } else { "" };
    let check = format!("lock --check --platform={} {flag}", release_platforms().join(","));
    succeeds("after `lock`", &transition.fixture.ours.provender(root, &check))
}

/// Without a module lock, a clone may select modules that need other providers.
pub(super) fn fresh_clone_installs_after_lock(transition: &Transition<'_>) -> Result<(), String> {
    let Some((root, LockScope::ProvidersAndModules)) = successful_lock(transition) else {
        return Ok(());
    };
    let clone = transition.fixture.clone_on_new_machine(root);

    let mut transcript = clone.provender(root, "install --locked");
    transcript.append(clone.tool(root, READONLY_INIT));
    transcript.append(clone.provender(root, "lock --check"));
    succeeds("in a fresh clone with an empty cache", &transcript)
}

pub(super) fn configured_mirror_replaces_the_registry(
    transition: &Transition<'_>,
) -> Result<(), String> {
    let Some((root, LockScope::ProvidersAndModules)) = successful_lock(transition) else {
        return Ok(());
    };
    let registry = &transition.fixture.registry.server;

    let clone = transition.fixture.clone_on_new_machine(root);
    clone.context.write("provender.hcl", "mirror = \"mirror\"\n");
    let mut transcript = clone.provender(root, "mirror --no-cache --root .");

    registry.clear_requests();
    transcript.append(install_in_every_way(&clone, root));
    succeeds("with a mirror", &transcript)?;

    let requests = registry.request_lines();
    if requests.is_empty() {
        return Ok(());
    }
    Err(format!("the registry was asked despite a mirror: {requests:?}\n{transcript}"))
}

fn install_in_every_way(clone: &Checkout, root: Root) -> Transcript {
    let mut transcript = clone.exec(root, READONLY_INIT);

    for arguments in ["install --no-cache --locked", "install --no-cache --upgrade"] {
        clone.replace_by_clone(root);
        transcript.append(clone.provender(root, arguments));
    }
    transcript
}

fn successful_lock(transition: &Transition<'_>) -> Option<(Root, LockScope)> {
    let (root, scope) = if let Step::BotEdit(root, ..) = transition.step {
        (root, LockScope::ProvidersAndModules)
    } else if let Step::Lock(root, scope) = transition.step {
        (root, scope)
    } else {
        return None;
    };

    transition.runs.ours.is_success().then_some((root, scope))
}
