//! The result of a plan as one row for each dependency.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::warning;
use provender_foundation::hash::PackageIdentity;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::GitModule;
use provender_packages::report::format_names;
use provender_project::{
    CallPackage, DependencyAddr, DependencyRelease, DependencyReleaseKind, ResolvedCall,
    ResolvedRoot, VersionChange, unknown_constraints_hint, warn_about_unchecked_upgrade,
};

use crate::candidates::blocker::{HeldBackRelease, UpgradeBlocker};
use crate::candidates::choice::UpgradeChoice;
use crate::candidates::dependency::{Constraint, Dependency, DependencyId, Requirement};
use crate::candidates::planner::UpgradePlan;
use crate::candidates::resolution::ResolvedReleases;
use crate::candidates::rewrite::lower_bound;
use crate::candidates::target::UpgradeTarget;

/// The versions of a provider or a module call in one root module.
#[derive(Debug, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub struct UpgradeCandidates {
    #[serde(skip)]
    pub package: DependencyAddr,
    #[serde(skip)]
    pub id: DependencyId,
    /// `provider` or `module`.
    kind: &'static str,
    pub(crate) address: String,
    /// The call of a module, as in `modules.json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    /// The root module, if there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
    // Canonical for a provider, as written for a module. May be empty.
    constraints: String,
    /// The locked version, or else the installed one, or else what `lock` would select. The
    /// versions of a git source are its tags, or the commits of its branch.
    #[schemars(with = "Option<String>")]
    pub current: Option<DependencyRelease>,
    /// Why the current version is deprecated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deprecation: Option<String>,
    #[schemars(with = "Option<String>")]
    locked: Option<DependencyRelease>,
    // If some constraints are unknown, the version that stays.
    /// The newest version that the constraints allow.
    #[schemars(with = "Option<String>")]
    pub allowed: Option<DependencyRelease>,
    // `None` if no release fits, or if the upgrade removes the dependency.
    /// What `upgrade` selects, which is `current` if nothing can move.
    #[schemars(with = "Option<String>")]
    pub compatible: Option<DependencyRelease>,
    // The newest version that is not a prerelease.
    #[schemars(with = "Option<String>")]
    pub newest: Option<DependencyRelease>,
    // The newest prerelease, if it is newer than `newest` and `current`.
    #[schemars(with = "Option<String>")]
    pub newer_prerelease: Option<DependencyRelease>,
    /// The release of a newer major version that `--major` selects.
    #[serde(skip)]
    pub major: Option<DependencyRelease>,
    /// A newer compatible version that `upgrade` cannot take.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_back: Option<HeldBackRelease>,
    /// Why a module is not compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unchecked: Option<&'static str>,
    /// Whether it fails `--check`.
    #[serde(rename = "behind")]
    pub is_behind: bool,
    /// Whether the call is in a downloaded module, which only its publisher can edit.
    #[serde(skip)]
    pub is_nested: bool,
    /// Whether the provider keeps its version, because some of its constraints are unknown.
    #[serde(skip)]
    has_unknown_constraints: bool,
    /// Whether the known constraints allow a newer release than `current`.
    #[serde(skip)]
    allows_newer: bool,
    /// How far the run may upgrade the dependency.
    #[serde(skip)]
    pub target: UpgradeTarget,
}

impl UpgradeCandidates {
    /// Whether `upgrade` selects a newer version.
    pub fn can_upgrade(&self) -> bool {
        self.compatible.as_ref().is_some_and(|release| release.is_newer_than(self.current.as_ref()))
    }

    /// Whether `upgrade` selects another version. It is an older one if the constraints need that.
    pub fn changes_version(&self) -> bool {
        self.compatible.is_some() && self.compatible != self.current
    }

    /// Whether only unknown constraints hold back a release.
    pub fn is_held_by_unknown_constraints(&self) -> bool {
        self.held_back
            .as_ref()
            .is_some_and(|held| held.blocker == UpgradeBlocker::UnknownConstraints)
    }

    /// Whether the newest version is incompatible with the one that `upgrade` selects.
    pub fn has_new_major(&self) -> bool {
        self.newest.as_ref().is_some_and(|newest| self.is_new_major(newest))
    }

    fn is_new_major(&self, release: &DependencyRelease) -> bool {
        let reached = self.compatible.as_ref().or(self.current.as_ref());
        reached.is_some_and(|reached| {
            release > reached && !release.version.is_compatible_with(&reached.version)
        })
    }
}

/// Warns once for each provider that keeps its version because some constraints are unknown, if the
/// known ones allow a newer release. The remedies edit no constraint, so they reach no other.
pub(crate) fn warn_about_unknown_constraints(rows: &[UpgradeCandidates]) {
    let mut held = BTreeMap::<_, Vec<_>>::new();
    for row in rows {
        let is_explicit = row.target.is_explicit();
        if row.has_unknown_constraints && is_explicit && row.changes_version() {
            warn_about_unchecked_upgrade(&row.package.to_string());
        } else if row.has_unknown_constraints && row.allows_newer && !is_explicit {
            held.entry(row.package.to_string()).or_default().extend(&row.root);
        }
    }

    for (name, roots) in held {
        let names =
            if roots.is_empty() { String::new() } else { format!(" ({})", format_names(&roots)) };
        warning!("`{name}` keeps its version where its constraints are unknown{names}")
            .hint(unknown_constraints_hint(name).for_roots(roots))
            .warn();
    }
}

/// A constraint that an upgrade edits. Both texts are only the constraint or the version in a tag,
/// because the rest of its line may be secret (promise 5).
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConstraintChange {
    pub package: DependencyAddr,
    pub old: String,
    pub new: String,
}

/// The changes from one resolution of a root module to another.
pub(crate) fn release_changes(
    mut before: ResolvedReleases,
    after: ResolvedReleases,
) -> Vec<VersionChange> {
    let mut changes = Vec::new();
    for (key, new) in after {
        let old = before.remove(&key).flatten();

        // A dependency that is left without a release keeps its lock entry.
        if new.is_some() {
            changes.push(VersionChange { package: key.1, old, new, content: None });
        }
    }
    for ((_, package), old) in before {
        changes.push(VersionChange { package, old, new: None, content: None });
    }

    changes.retain(|change| change.old != change.new);
    changes
}

impl UpgradePlan<'_> {
    /// A row for each dependency that is selected, or that has to move with one.
    pub(crate) fn candidates(&self) -> Vec<UpgradeCandidates> {
        let mut rows = Vec::new();
        for (id, dependency) in &self.before.dependencies {
            let choice = self.choices.get(id);
            let choice = choice.filter(|choice| choice.dependency.package == dependency.package);

            let mut row = self.row(dependency, choice);

            // A release beyond `newest` is too new, which the preview does not check.
            let major = self.majors.get(id).and_then(|choice| choice.release.as_ref());
            let major = major.min(row.newest.as_ref()).filter(|major| row.is_new_major(major));
            row.major = major.cloned();

            if dependency.is_selected() || row.changes_version() {
                rows.push(row);
            }
        }
        rows
    }

    /// The constraints that are edited although their dependency keeps its version, as after the
    /// user has lowered a pin.
    pub(crate) fn constraint_changes(&self) -> Vec<ConstraintChange> {
        let mut changes = Vec::new();
        for choice in self.choices.values().filter(|choice| choice.new_release().is_none()) {
            for constraint in &choice.unshared {
                let edit = constraint.spans().and_then(|spans| choice.edits.get(&spans.version));
                changes.extend(edit.map(|new| ConstraintChange {
                    package: choice.dependency.package.clone(),
                    old: constraint.text.clone(),
                    new: new.clone(),
                }));
            }
        }
        changes
    }

    fn row(&self, dependency: &Dependency, choice: Option<&UpgradeChoice>) -> UpgradeCandidates {
        let newest = dependency.newest.clone();
        let is_behind = newest.allowed.as_ref().is_some_and(|allowed| {
            let is_stuck = choice.is_some_and(|choice| {
                choice.rejection(allowed).is_some() && choice.new_release().is_none()
            });
            allowed.is_newer_than(dependency.current.as_ref()) && !is_stuck
        });

        let constraints = match dependency.requirement() {
            Requirement::Provider(constraints) => constraints.to_string(),
            Requirement::Module(constraints, _) => constraints.to_string(),
            Requirement::Tag(version) => version.unwrap_or_default(),
            Requirement::Invalid => String::new(),
        };

        // If the user names a version that cannot be taken, that is an error and not "held back".
        // So is a conflict.
        let target = choice.map_or(&dependency.target, |choice| &choice.dependency.target);
        let is_error = |choice: &&UpgradeChoice| {
            target.is_explicit() || (choice.is_unsatisfied() && dependency.error.is_none())
        };
        let held_back =
            choice.filter(|choice| !is_error(choice)).and_then(UpgradeChoice::held_back);

        let current = dependency.current.as_ref();
        let listed = dependency.releases.iter().find(|release| Some(*release) == current);

        let allows_newer = newest.allowed > dependency.current;

        // `allowed` is what `lock --upgrade` selects, which does not guess at unknown constraints.
        let has_unknown_constraints = dependency.has_unknown_constraints();
        let allowed = match dependency.keepable(&dependency.constraints) {
            Some(kept) if has_unknown_constraints => Some(kept.clone()),
            Some(_) | None => newest.allowed,
        };

        UpgradeCandidates {
            package: dependency.package.clone(),
            id: dependency.id.clone(),
            kind: if dependency.id.key().is_some() { "module" } else { "provider" },
            address: dependency.package.address(),
            key: dependency.id.key().map(ToString::to_string),
            root: self.root.name.clone(),
            constraints,
            locked: dependency.locked.clone(),
            current: dependency.current.clone(),
            deprecation: listed.and_then(|release| release.deprecation.clone()),
            allowed,
            compatible: choice.and_then(|choice| choice.release.clone()),
            newest: newest.stable,
            newer_prerelease: newest.prerelease,
            major: None,
            held_back,
            unchecked: dependency.unchecked,
            is_behind,
            is_nested: dependency.is_nested(),
            has_unknown_constraints,
            allows_newer,
            target: target.clone(),
        }
    }

    /// The releases before the upgrade. For the dependencies of a module that could not be read then,
    /// such as a denied one, the lock files stand in if `after` still has them.
    pub(crate) fn current_releases(
        &self,
        after: &ResolvedReleases,
        resolved: &ResolvedRoot,
    ) -> ResolvedReleases {
        let mut releases = self.initial.locked_releases.clone();
        // What `after` lacks was dropped, unless it may be in a module that is still unread.
        if !resolved.required().unresolved.is_empty() {
            releases.retain(|key, _| after.contains_key(key));
        }

        // The lock file may spell the package of a call in another way.
        let mut dependencies: BTreeSet<_> = self.before.dependencies.keys().collect();
        dependencies.extend(after.keys().map(|(id, _)| id));
        releases.retain(|key, _| after.contains_key(key) || !dependencies.contains(&key.0));

        releases.extend(self.before.dependencies.values().map(|dependency| {
            ((dependency.id.clone(), dependency.package.clone()), dependency.current.clone())
        }));
        releases
    }

    /// Whether the user has edited the constraint or the `ref` of `id` since it was locked.
    pub(crate) fn excludes_locked_release(&self, id: &DependencyId) -> bool {
        let Some(dependency) = self.before.dependencies.get(id) else { return false };
        dependency.locked.as_ref().is_some_and(|locked| !dependency.requirement().allows(locked))
    }

    /// The releases in a resolution of the upgraded root module.
    pub(crate) fn releases_in(&self, resolved: &ResolvedRoot) -> ResolvedReleases {
        let mut releases = ResolvedReleases::new();
        for addr in resolved.required().requirements.keys() {
            let key =
                (DependencyId::Provider(addr.clone()), DependencyAddr::Provider(addr.clone()));
            releases
                .insert(key, resolved.provider_version(addr).map(DependencyRelease::from_provider));
        }

        for (key, called) in resolved.calls() {
            let id = DependencyId::Call(key.clone());
            let chosen = self.choices.get(&id).and_then(|choice| choice.release.as_ref());
            let package = DependencyAddr::from_source(&called.call.source);
            releases.insert((id, package), resolved_release(called, chosen));
        }

        releases
    }

    /// Says which module needs a newer version of the tool than any did before, if one does.
    pub(crate) fn raised_tool_minimum(&self) -> Option<&str> {
        // A module that could not be read, such as a denied one, may have had the same minimum.
        if self.before.unresolved.keys().any(|key| !self.latest.unresolved.contains_key(key)) {
            return None;
        }

        let (new, constraint) = highest_minimum(&self.latest.tool_constraints)?;
        let old = highest_minimum(&self.before.tool_constraints);
        old.is_none_or(|(old, _)| new.total_cmp(&old).is_gt()).then_some(&constraint.explanation)
    }
}

fn highest_minimum(constraints: &[Constraint]) -> Option<(ModuleVersion, &Constraint)> {
    let bounds = constraints.iter().filter_map(|own| Some((lower_bound(&own.text)?, own)));
    bounds.max_by(|(a, _), (b, _)| a.total_cmp(b))
}

/// The release that a call has resolved to. For a git source, `chosen` decides whether the release
/// is shown as a tag or as a commit.
fn resolved_release(
    called: &ResolvedCall,
    chosen: Option<&DependencyRelease>,
) -> Option<DependencyRelease> {
    let CallPackage::Hashed(entry) = &called.package else { return None };
    if let Some(version) = &entry.version {
        return Some(DependencyRelease::from_module(version));
    }

    let module = GitModule::from_call(&called.call)?;
    Some(match (chosen, &entry.identity) {
        (
            Some(DependencyRelease { kind: DependencyReleaseKind::Commit, .. }),
            PackageIdentity::Commit(commit),
        ) => DependencyRelease::from_commit(commit),
        (Some(tag), _) if tag.is_tag_at(module.reference()) => tag.clone(),
        _ => DependencyRelease::from_reference(module.reference()),
    })
}
