//! The releases of a root module before and after an upgrade, as far as its files record them.

use provender_foundation::address::CallKey;
use provender_project::{ResolvedCall, ResolvedRoot};

use crate::candidates::{ResolvedReleases, UpgradePlan};

/// The releases before the upgrade, and those of `resolved`. Both lack the [`unrecorded_calls`] and the
/// calls within their modules, which stay as they are installed.
pub(super) fn recorded_releases(
    plan: &UpgradePlan<'_>,
    resolved: &ResolvedRoot,
) -> [ResolvedReleases; 2] {
    let after = plan.releases_in(resolved);
    let mut both = [plan.current_releases(&after, resolved), after];

    for unrecorded in unrecorded_calls(resolved) {
        let is_within = |key: &CallKey| {
            let rest = key.strip_prefix(unrecorded.as_str());
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        for releases in &mut both {
            releases.retain(|(id, _), _| !id.key().is_some_and(is_within));
        }
    }
    both
}

/// The calls that have got a new version which neither a lock entry nor their constraint demands.
pub(super) fn unrecorded_calls(resolved: &ResolvedRoot) -> impl Iterator<Item = &CallKey> {
    let calls = resolved.locks().modules.is_none().then(|| resolved.calls());
    calls.into_iter().flatten().filter(|(_, called)| keeps_installed(called)).map(|(key, _)| key)
}

fn keeps_installed(called: &ResolvedCall) -> bool {
    let Some(installed) = &called.installed else { return false };
    let constraints = called.call.constraints.as_ref();
    called.version != called.installed
        && constraints.is_none_or(|allowed| allowed.allows(installed))
}
