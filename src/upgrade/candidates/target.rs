//! The target of a dependency: the releases that an upgrade may move it to. Has no I/O.
//!
//! A target ignores the constraints, since an upgrade can edit them. `choice` then takes the first
//! release of the target that the edited constraints allow.

use provender_foundation::diagnostic::notice;
use provender_foundation::version::ModuleVersion;
use provender_project::DependencyRelease;

use crate::candidates::dependency::{Dependency, Selection};
use crate::candidates::rewrite::lower_bound;

/// The releases that a dependency may move to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UpgradeTarget {
    /// The newest within its minor version, as with `--patch`.
    Patch,
    /// The newest within its major version, or below 1.0 within its minor version.
    Compatible,
    /// The newest of all, as with `--major`.
    Newest,
    /// The version that the user names, or that the partner of `--from` has locked.
    Exactly(ModuleVersion),
    /// The first of these releases that is possible.
    FirstOf(Vec<DependencyRelease>),
}

impl UpgradeTarget {
    /// Whether the target lists its releases, so that missing it is an error. Any other target is
    /// also met by staying at the current release.
    pub fn is_explicit(&self) -> bool {
        matches!(self, Self::Exactly(_) | Self::FirstOf(_))
    }
}

/// The options that let an upgrade move dependencies which the user has not selected.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct UpgradeMode {
    /// `--denied`: the run only replaces denied releases, and may raise the packages that conflict
    /// with a replacement.
    pub replaces_denied: bool,
    /// `--allow-downgrade`: the run may lower the packages that conflict with a target.
    pub allows_downgrade: bool,
}

impl UpgradeMode {
    /// Whether a package that conflicts with the target of another one may get another release.
    pub(crate) fn may_backtrack(self) -> bool {
        self.replaces_denied || self.allows_downgrade
    }
}

impl Dependency {
    /// The releases in its target, the best first, whatever the constraints say.
    pub(super) fn releases_in_target(&self) -> impl Iterator<Item = &DependencyRelease> {
        let releases = if let UpgradeTarget::FirstOf(releases) = &self.target {
            &releases[..]
        } else {
            &self.releases[..]
        };
        releases.iter().filter(|release| !release.is_denied && self.is_in_target(release))
    }

    fn is_in_target(&self, release: &DependencyRelease) -> bool {
        let version = &release.version;

        match (&self.target, &self.base) {
            (UpgradeTarget::Exactly(named), _) => version.total_cmp(named).is_eq(),
            (UpgradeTarget::FirstOf(_), _) => true,
            (_, None) => !version.is_prerelease() || self.requirement().allows(release),
            (UpgradeTarget::Patch, Some(base)) => {
                follows(version, base) && is_patch_of(version, base)
            }
            (UpgradeTarget::Compatible, Some(base)) => {
                follows(version, base) && version.is_compatible_with(base)
            }
            (UpgradeTarget::Newest, Some(base)) => follows(version, base),
        }
    }

    /// The version that an upgrade starts from, which fixes the major version.
    ///
    /// This is the current version. If the user's constraints rule that out, it is the nearest one
    /// that they allow, within the same major version if possible.
    pub(super) fn find_base(&self) -> Option<ModuleVersion> {
        // A downloaded module cannot take a provider to another major version.
        let is_call = self.id.key().is_some();
        let deciding =
            self.constraints.iter().filter(|constraint| is_call || constraint.owner().is_none());
        let texts: Vec<&str> = deciding.map(|constraint| constraint.text.as_str()).collect();

        let minimums = texts.iter().copied().filter_map(lower_bound);
        let Some(current) = &self.current else {
            return minimums.max_by(ModuleVersion::total_cmp);
        };

        let requirement = self.parse(&texts);
        let is_usable =
            |release: &&DependencyRelease| !release.is_denied && requirement.allows(release);
        if is_usable(&current) {
            return Some(current.version.clone());
        }

        let (newer, older): (Vec<&DependencyRelease>, Vec<&DependencyRelease>) =
            self.releases.iter().filter(is_usable).partition(|release| *release > current);
        let nearest = [newer.last(), older.first()].into_iter().flatten();
        match nearest.min_by_key(|release| !release.version.is_compatible_with(&current.version)) {
            Some(nearest) => Some(nearest.version.clone()),
            None => minimums.chain([current.version.clone()]).max_by(ModuleVersion::total_cmp),
        }
    }

    /// This dependency as `--major` would treat it.
    pub(super) fn with_major(&self) -> Self {
        let target =
            if self.target.is_explicit() { self.target.clone() } else { UpgradeTarget::Newest };
        Self { target, ..self.clone() }
    }

    /// Drops the version that the user has named, if this is a call in a downloaded module whose
    /// constraint excludes it. That version then applies only to the user's own calls of the package.
    /// A run that may backtrack keeps the target, and moves the downloaded module instead.
    pub(super) fn drop_target_if_caller_excludes_it(&mut self) {
        if !self.has_named_version() || !self.is_nested() || self.mode.may_backtrack() {
            return;
        }

        if self.releases_in_target().any(|release| !self.requirement().allows(release)) {
            notice!("`{}` keeps its version where a downloaded module needs that", self.package);
            self.target = UpgradeTarget::Compatible;
            self.selection = Selection::IfNeeded;
        }
    }
}

/// Whether `version` is `base` or a later one. As in Cargo, a prerelease only follows another
/// prerelease of the same version.
fn follows(version: &ModuleVersion, base: &ModuleVersion) -> bool {
    let is_same_series = base.is_prerelease() && base.numbers() == version.numbers();
    version.total_cmp(base).is_ge() && (!version.is_prerelease() || is_same_series)
}

/// Whether both have the same major and minor version.
pub(super) fn is_patch_of(version: &ModuleVersion, base: &ModuleVersion) -> bool {
    version.numbers()[..2] == base.numbers()[..2]
}

#[cfg(test)]
mod tests {
    use super::UpgradeTarget::{Compatible, Exactly, Newest, Patch};
    use super::*;
    use crate::candidates::testing::{downloaded, mark, own, provider, target_versions};

    #[test]
    fn target_holds_the_releases_from_the_current_one_up_to_its_limit() {
        let exactly = |version: &str| Exactly(version.parse().unwrap());

        for (current, target, expected) in [
            ("1.2.0", Patch, "1.2.0"),
            ("1.2.0", Compatible, "1.10.0 1.9.0 1.2.0"),
            ("1.9.0", Newest, "2.1.0 2.0.0 1.10.0 1.9.0"),
            // Below 1.0, each minor version may break its users.
            ("0.3.0", Patch, "0.3.4 0.3.0"),
            ("0.3.0", Compatible, "0.3.4 0.3.0"),
            // A named version may be older, a prerelease, or unpublished.
            ("2.0.0", exactly("1.0.0"), "1.0.0"),
            ("2.0.0", exactly("3.0.0-rc2"), "3.0.0-rc2"),
            ("2.0.0", exactly("1.5.0"), ""),
        ] {
            let dependency = Dependency { target, ..provider(current, Vec::new()) };
            assert_eq!(
                target_versions(&dependency),
                expected,
                "{current}, {:?}",
                dependency.target
            );
        }
    }

    #[test]
    fn target_starts_at_the_nearest_release_that_the_users_constraints_allow() {
        for (current, constraint, expected) in [
            ("1.2.0", own("a", "< 1.5"), "1.10.0 1.9.0 1.2.0"),
            ("1.0.0", own("a", ">= 2.0"), "2.1.0 2.0.0"),
            ("2.0.0", own("a", "< 2.0"), "1.10.0"),
            ("1.9.0", downloaded("m", ">= 2.0"), "1.10.0 1.9.0"),
            // A prerelease is followed only by the prereleases of its own version.
            ("3.0.0-rc1", own("a", "3.0.0-rc1"), "3.0.0-rc2 3.0.0-rc1"),
        ] {
            let text = constraint.text.clone();
            let dependency = provider(current, vec![constraint]);
            assert_eq!(target_versions(&dependency), expected, "{current} with `{text}`");
        }
    }

    #[test]
    fn denied_release_is_in_no_target() {
        for (target, expected) in [
            (Compatible, "1.10.0 1.2.0"),
            (Newest, "2.1.0 2.0.0 1.10.0 1.2.0"),
            (Exactly("1.9.0".parse().unwrap()), ""),
        ] {
            let mut dependency = Dependency { target, ..provider("1.2.0", Vec::new()) };
            mark(&mut dependency, "1.9.0", |release| release.is_denied = true);
            assert_eq!(target_versions(&dependency), expected, "{:?}", dependency.target);
        }
    }
}
