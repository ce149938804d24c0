//! The order in which a dependency tries other releases if it has to move: because its release is
//! denied, or for the sake of another dependency. Has no I/O.
//!
//! An ordinary upgrade wants the newest release. Here the user has not asked for anything new, so
//! the nearest release comes first.

use std::cmp::Reverse;

use provender_project::DependencyRelease;

use crate::candidates::dependency::Dependency;

/// Why a dependency moves that the user has not selected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MoveCause {
    /// It conflicts with the target of another dependency, so it is backtracked.
    Conflict,
    /// Another root module or call has to edit a constraint that both use.
    SharedConstraint,
}

/// The major versions in which `--denied` looks for alternatives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MajorVersions {
    Same,
    Any,
}

impl Dependency {
    /// The releases to try, the best first. `cause` is `None` if the dependency only has to leave a
    /// denied release.
    pub(super) fn alternatives(
        &self,
        cause: Option<MoveCause>,
        majors: MajorVersions,
    ) -> Vec<DependencyRelease> {
        let denied = self.denied_release();
        let Some(start) = denied.or(self.current.as_ref()) else { return Vec::new() };

        let is_sharing = cause == Some(MoveCause::SharedConstraint);
        let may_downgrade = self.mode.allows_downgrade || denied.is_some() || is_sharing;

        let mut releases = self.nearest_releases(|release| {
            let is_permitted = if self.mode.replaces_denied {
                (majors == MajorVersions::Any || release.version.is_compatible_with(&start.version))
                    && (may_downgrade || release > start)
            } else {
                // `--allow-downgrade` alone only lowers packages.
                release < start
            };
            is_permitted && release != start && !release.version.is_prerelease()
        });

        // The requirements of a module belong to its release, so it conflicts for as long as it
        // stays. A provider may fit again once the modules have moved, so it first tries to stay.
        if self.id.is_provider() || is_sharing {
            releases.insert(0, start.clone());
        } else {
            releases.push(start.clone());
        }
        releases
    }

    /// The usable releases that `matches`, the nearest first: within the same major version if
    /// possible, newer rather than older, and within the constraints rather than outside.
    pub(super) fn nearest_releases(
        &self,
        matches: impl Fn(&DependencyRelease) -> bool,
    ) -> Vec<DependencyRelease> {
        let Some(start) = self.denied_release().or(self.current.as_ref()) else {
            return Vec::new();
        };
        let written = self.requirement();

        let usable = self.releases.iter().filter(|release| !release.is_denied && matches(release));
        let mut releases: Vec<_> = usable.cloned().collect();

        // The sort is stable, so put the newer releases in ascending order first.
        let newer_count = releases.iter().take_while(|release| *release > start).count();
        releases[..newer_count].reverse();
        releases.sort_by_cached_key(|release| {
            let is_compatible = release.version.is_compatible_with(&start.version);
            let is_newer = release > start;
            let advantages =
                (release == start, release.deprecation.is_none(), is_compatible, is_newer);
            (Reverse(advantages), is_newer && !written.allows(release))
        });
        releases
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::candidates::selection::UpgradeTargets;
    use crate::candidates::target::{UpgradeMode, UpgradeTarget};
    use crate::candidates::testing::{mark, module, own, provider, target_versions};

    #[test]
    fn address_with_several_versions_takes_the_nearest_first() {
        let named = ["1.2.0", "2.1.0"]
            .map(|version| ("net".to_owned(), UpgradeTarget::Exactly(version.parse().unwrap())));
        let targets = UpgradeTargets::new(named.into());

        for (current, expected) in [
            ("1.2.0", "1.2.0 2.1.0"),
            ("1.9.0", "1.2.0 2.1.0"),
            ("2.0.0", "2.1.0 1.2.0"),
            ("0.9.0", "1.2.0 2.1.0"),
        ] {
            assert_eq!(order(&targets, provider(current, Vec::new()), None), expected, "{current}");
        }
    }

    /// The releases that `dependency` tries, in their order.
    fn order(
        targets: &UpgradeTargets,
        mut dependency: Dependency,
        cause: Option<MoveCause>,
    ) -> String {
        targets.apply(&mut dependency);
        targets.apply_to_releases(&mut dependency, Path::new("root"), cause);
        target_versions(&dependency)
    }

    #[test]
    fn denied_release_is_replaced_by_the_nearest_newer_one_first() {
        for (text, deprecated, major_root, expected) in [
            ("", "", None, "1.9.0 1.10.0 1.0.0"),
            ("!= 1.9.0", "", None, "1.10.0 1.9.0 1.0.0"),
            ("", "1.9.0", None, "1.10.0 1.0.0 1.9.0"),
            ("", "", Some("root"), "1.9.0 1.10.0 1.0.0 2.0.0 2.1.0 0.9.0 0.3.4 0.3.0"),
            ("", "", Some("other"), "1.9.0 1.10.0 1.0.0"),
        ] {
            let mut dependency = provider("1.2.0", vec![own("a", text)]);
            mark(&mut dependency, "1.2.0", |release| release.is_denied = true);
            mark(&mut dependency, deprecated, |release| release.deprecation = Some(String::new()));

            let mut targets = UpgradeTargets::new(Vec::new());
            targets.mode = UpgradeMode { replaces_denied: true, allows_downgrade: false };
            targets.major_steps.extend(major_root.map(|dir| (dir.into(), dependency.id.clone())));

            let case = format!("`{text}`, deprecated `{deprecated}`, {major_root:?}");
            assert_eq!(order(&targets, dependency, None), expected, "{case}");
        }
    }

    #[test]
    fn dependency_that_moves_for_another_tries_the_nearest_release_first() {
        use MoveCause::{Conflict, SharedConstraint};

        let net = provider("1.2.0", Vec::new());
        let vpc = module("vpc", "1.2.0", own("a", ""));
        let downgrade = UpgradeMode { replaces_denied: false, allows_downgrade: true };
        let denied = UpgradeMode { replaces_denied: true, allows_downgrade: false };
        let both = UpgradeMode { replaces_denied: true, allows_downgrade: true };

        for (dependency, mode, cause, expected) in [
            (&net, downgrade, Conflict, "1.2.0 1.0.0 0.9.0 0.3.4 0.3.0"),
            (&vpc, downgrade, Conflict, "1.0.0 0.9.0 0.3.4 0.3.0 1.2.0"),
            (&net, denied, Conflict, "1.2.0 1.9.0 1.10.0"),
            (&vpc, denied, Conflict, "1.9.0 1.10.0 1.2.0"),
            (&vpc, both, Conflict, "1.9.0 1.10.0 1.0.0 1.2.0"),
            (&vpc, denied, SharedConstraint, "1.2.0 1.9.0 1.10.0 1.0.0"),
        ] {
            let targets = UpgradeTargets { mode, ..UpgradeTargets::new(Vec::new()) };
            let actual = order(&targets, dependency.clone(), Some(cause));
            assert_eq!(actual, expected, "{}, {mode:?}, {cause:?}", dependency.package);
        }
    }
}
