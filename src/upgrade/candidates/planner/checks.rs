//! The checks of a chosen release that may need requests: its age and its platforms.

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_project::{DependencyAddr, PlatformDetector, Release};

use crate::candidates::choice::{UpgradeBlocker, UpgradeChoice};
use crate::candidates::dependency::Dependency;
use crate::candidates::planner::root::{CheckedReleases, UpgradePlan};
use crate::candidates::sources::{ReleaseFilter, missing_platform, required_platforms};

/// How many releases in a row may fail before the older ones are given up.
const MAX_REJECTED: usize = 100;

/// Checks the acceptable releases of `choice`, from the best down to the first that passes.
pub(super) async fn check_choice(
    plan: &UpgradePlan<'_>,
    choice: &UpgradeChoice,
    detector: &PlatformDetector<'_>,
) -> Result<CheckedReleases, Diagnostic> {
    let policy = ReleaseFilter::new(plan.root, &choice.dependency);
    let releases = choice.acceptable(&choice.constraints);

    let mut checked = CheckedReleases::default();
    for release in releases.take_while(|release| !choice.is_current(release)) {
        let blocker = if let Err(blocked) = policy.admit(release).await? {
            if checked.rejections.releases.is_empty() {
                tracing::warn!("{blocked}");
            }
            UpgradeBlocker::TooNew { until: blocked.until() }
        } else if let Some(platform) =
            lacking_platform(plan, &choice.dependency, release, detector).await?
        {
            UpgradeBlocker::missing_platform(&platform)
        } else {
            checked.passed = Some(release.clone());
            break;
        };

        // The dates of tags come in batches, so checking one more costs no request.
        if checked.rejections.releases.len() == MAX_REJECTED && release.tag().is_none() {
            checked.rejections.rest = Some(blocker);
            break;
        }
        checked.rejections.releases.insert(release.clone(), blocker);
    }

    Ok(checked)
}

/// Finds a requested or locked platform for which `release` is not published.
async fn lacking_platform(
    plan: &UpgradePlan<'_>,
    dependency: &Dependency,
    release: &Release,
    detector: &PlatformDetector<'_>,
) -> Result<Option<Platform>, Diagnostic> {
    let DependencyAddr::Provider(addr) = &dependency.package else { return Ok(None) };

    let current = dependency.locked.as_ref().or(dependency.current.as_ref()).unwrap_or(release);
    let mut platforms = required_platforms(plan.root, addr, current, release).await;

    // Finding the locked platforms may take downloads, so only do it if one may be gone.
    let old = dependency.releases.iter().find(|old| Some(*old) == dependency.locked.as_ref());
    let old = old.map_or(&[][..], Release::platforms);
    let keeps_all =
        !old.is_empty() && old.iter().all(|platform| release.platforms().contains(platform));

    if !keeps_all && let Some(lock) = plan.provider_locks.get(addr) {
        let mut kept = Box::pin(detector.for_new_version(plan.root, addr, Some(lock))).await;
        // A platform of the project file that the old version lacks is no obstacle.
        if plan.root.project_platforms.is_some() {
            kept.retain(|platform| old.contains(platform));
        }
        platforms.extend(kept);
    }

    missing_platform(plan.root, addr, release, &platforms).await
}
