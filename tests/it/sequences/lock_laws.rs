//! What a successful `lock` promises to everybody who clones the repository.

use super::checkout::{Checkout, Transcript};
use super::laws::{Transition, succeeds};
use super::origins::platforms;
use super::step::{LockScope, Root, Step};

const READONLY_INIT: &str = "init -no-color -lockfile=readonly";

pub(super) fn check_passes_after_lock(transition: &Transition<'_>) -> Result<(), String> {
    let Some((root, scope)) = successful_lock(transition) else { return Ok(()) };

    let flag = if scope == LockScope::Providers { "--providers-only" } else { "" };
    let check = format!("lock --check --platform={} {flag}", platforms().join(","));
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
    let Step::Lock(root, scope) = transition.step else { return None };
    transition.runs.ours.is_success().then_some((root, scope))
}
