//! The checks of a chosen release that may need requests: its age and its platforms.

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice};
use provender_packages::provider::PackageSource;
use provender_project::{DependencyAddr, DependencyRelease, PlatformDetector};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::{RejectedReleases, UpgradeChoice};
use crate::candidates::dependency::Dependency;
use crate::candidates::planner::UpgradePlan;
use crate::candidates::sources::ReleaseFilter;

/// How many releases in a row may fail before the older ones are given up.
const MAX_REJECTED: usize = 100;

/// The newest release that has passed the checks, and the newer releases that have failed them.
#[derive(Default)]
pub(super) struct CheckedReleases {
    pub(super) passed: Option<DependencyRelease>,
    pub(super) rejections: RejectedReleases,
}

impl UpgradePlan<'_> {
    /// Checks the acceptable releases of `choice`, from the best down to the first that passes.
    pub(super) async fn check_releases(
        &self,
        choice: &UpgradeChoice,
        detector: &PlatformDetector<'_>,
    ) -> Result<CheckedReleases, Diagnostic> {
        let policy = ReleaseFilter::new(self.root, &choice.dependency);
        let releases = choice.acceptable(&choice.constraints);

        let mut checked = CheckedReleases::default();
        for release in releases.take_while(|release| !choice.is_current(release)) {
            let blocker = if let Err(blocked) = policy.admit(release).await? {
                if checked.rejections.releases.is_empty() {
                    notice!("{blocked}");
                }
                UpgradeBlocker::TooNew { until: blocked.until() }
            } else if let Some(platform) =
                self.missing_platform(&choice.dependency, release, detector).await?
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

    /// Finds a requested or locked platform for which `release` is not published. The list of
    /// versions is only informative, so the source is asked about each platform that it leaves out.
    async fn missing_platform(
        &self,
        dependency: &Dependency,
        release: &DependencyRelease,
        detector: &PlatformDetector<'_>,
    ) -> Result<Option<Platform>, Diagnostic> {
        let DependencyAddr::Provider(addr) = &dependency.package else { return Ok(None) };
        let root = self.root;
        let is_unlisted = |platform: &&Platform| !release.platforms().contains(platform);
        let request = async |release: &DependencyRelease, platform: &Platform| {
            let version = release.provider_version()?.clone();
            let id = PackageId { addr: addr.clone(), version, platform: platform.clone() };
            root.source.package_meta(&id).await.err()
        };

        // A platform that the current release lacks, too, is no obstacle, unless it lacks all.
        let current = dependency.locked.as_ref().or(dependency.current.as_ref()).unwrap_or(release);
        let mut platforms = root.platforms.clone();
        for platform in root.platforms.iter().filter(is_unlisted) {
            if request(current, platform).await.is_some_and(|error| error.is_unpublished(platform))
            {
                platforms.remove(platform);
            }
        }
        if platforms.is_empty() {
            platforms.clone_from(&root.platforms);
        }

        // Finding the locked platforms may take downloads, so only do it if one may be gone.
        let old = dependency.releases.iter().find(|old| Some(*old) == dependency.locked.as_ref());
        let old = old.map_or(&[][..], DependencyRelease::platforms);
        let may_lack = old.is_empty() || old.iter().any(|platform| is_unlisted(&platform));
        if may_lack && let Some(lock) = self.initial.provider_locks.get(addr) {
            let mut kept = Box::pin(detector.for_new_version(root, addr, Some(lock))).await;
            // A platform of the project file that the old version lacks is no obstacle.
            kept.retain(|platform| root.project_platforms.is_none() || old.contains(platform));
            platforms.extend(kept);
        }

        for platform in platforms.iter().filter(is_unlisted) {
            match request(release, platform).await.map(Diagnostic::from) {
                None => {}
                Some(error) if error.kind() == ErrorKind::NotFound => {
                    return Ok(Some(platform.clone()));
                }
                Some(error) => {
                    return Err(error.context(format!("cannot check `{addr}` {release}")));
                }
            }
        }
        Ok(None)
    }
}
