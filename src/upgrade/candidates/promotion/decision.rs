//! Decides for each dependency whether it takes its partner's version or keeps its own. Has no I/O.

use std::collections::BTreeSet;

use provender_foundation::address::{CallKey, GitRef};
use provender_foundation::hash::CommitId;
use provender_foundation::version::{ModuleVersion, VersionTag};
use provender_packages::report::format_names;
use provender_project::DependencyRelease;

use crate::candidates::dependency::{Dependency, DependencyId, Selection};
use crate::candidates::promotion::partner::{LockedCall, Partner, moving_ref};
use crate::candidates::resolution::ResolvedDependencies;
use crate::candidates::target::UpgradeTarget;

/// What a promotion does with one dependency.
#[derive(Debug, Clone)]
pub(crate) enum Promotion {
    /// Nothing, and without a warning: the run has no `--from`, the dependency is not selected, or
    /// the partner has nothing to offer.
    Skip,
    /// The dependency takes this version of the partner.
    Take(ModuleVersion),
    /// The dependency keeps its own version, and the user is told why.
    Keep(KeepReason),
}

/// Why a dependency does not take what its partner has locked. Each has the partner's releases as
/// they are printed.
#[derive(Debug, Clone)]
pub(crate) enum KeepReason {
    /// The partner's release is older, and a promotion never downgrades.
    Older(String),
    /// A downloaded module has the call, and its constraint cannot be edited.
    ExcludedByCaller(String),
    /// Several calls of the partner correspond equally well, and differ in their versions.
    SeveralVersions(Vec<String>),
    /// Both follow one branch or moving tag, which has moved on since the partner locked it.
    NotNewestCommit { reference: String, commit: CommitId },
    /// The partner has another `ref`, which has no order with that of the dependency.
    NotComparable { reference: String, commit: CommitId },
}

impl KeepReason {
    /// The text that follows "because" in the warning. `partner` is the name of the partner.
    pub(super) fn describe(&self, partner: &str) -> String {
        match self {
            Self::Older(release) => format!("`{partner}` has the older version {release}"),
            Self::ExcludedByCaller(release) => {
                format!("the module that calls it excludes {release}")
            }
            Self::SeveralVersions(releases) => {
                format!("`{partner}` has several versions: {}", format_names(releases))
            }
            Self::NotNewestCommit { reference, commit } => format!(
                "`{partner}` has `{reference}` at {}, which is not the newest commit",
                commit.short()
            ),
            Self::NotComparable { reference, commit } => format!(
                "`{partner}` has `{reference}` at {}, and only version tags can be compared",
                commit.short()
            ),
        }
    }
}

/// Narrows the selection to the packages that `partner` has, and to the versions that the user names.
/// `before` is the root module of `dependency` before the upgrade.
pub(crate) fn select_for_promotion(
    dependency: &mut Dependency,
    partner: Option<&Partner>,
    before: &ResolvedDependencies,
) {
    if let Some(partner) = partner {
        dependency.tested_tags = partner.tags_of(dependency);
    }
    if dependency.selection == Selection::Excepted {
        return;
    }

    // A dependency that a promoted module adds is promoted with it, even if the user has named only
    // the module. Otherwise it would get its newest release, which nobody has tested.
    let is_added = !before.dependencies.is_empty()
        && !before.dependencies.contains_key(&dependency.id)
        && dependency.locked.is_none();

    let is_selected = partner.is_some_and(|partner| {
        dependency.has_named_version()
            || (partner.has_package(dependency) && (dependency.is_selected() || is_added))
    });
    dependency.selection = if is_selected { Selection::Selected } else { Selection::IfNeeded };
}

impl Partner {
    /// The version tags at which the partner has locked the module of `dependency`.
    fn tags_of(&self, dependency: &Dependency) -> Vec<VersionTag> {
        let calls = self.calls_of(dependency);
        let names: BTreeSet<_> =
            calls.iter().filter_map(|call| Some(&call.release.as_ref()?.name)).collect();
        names.into_iter().filter_map(|name| VersionTag::parse(name)).collect()
    }

    /// Makes the partner's version the target of a dependency that may or must move, or else leaves
    /// the dependency where it is. Its releases have to be known.
    pub(crate) fn set_target(&self, dependency: &mut Dependency) {
        let must_move = dependency.selection == Selection::IfNeeded && !dependency.can_stay();
        let may_move = dependency.is_selected() || must_move;
        if !may_move || dependency.has_named_version() || dependency.error.is_some() {
            return;
        }

        dependency.promotion = self.decide(dependency);
        match &dependency.promotion {
            Promotion::Take(version) => {
                dependency.target = UpgradeTarget::Exactly(version.clone());

                // A provider without an entry must not fall back to a version that nobody has tested.
                if dependency.id.is_provider() && dependency.locked.is_none() {
                    dependency.current = None;
                }
            }
            Promotion::Skip | Promotion::Keep(_) => dependency.selection = Selection::IfNeeded,
        }
    }

    fn decide(&self, dependency: &Dependency) -> Promotion {
        let release = match self.find_release(dependency) {
            Ok(Some(release)) => release,
            Ok(None) => return Promotion::Skip,
            Err(reason) => return Promotion::Keep(reason),
        };

        if dependency.is_nested() && !dependency.requirement().allows(&release) {
            Promotion::Keep(KeepReason::ExcludedByCaller(release.to_string()))
        } else if is_downgrade(dependency, &release) {
            Promotion::Keep(KeepReason::Older(release.to_string()))
        } else {
            Promotion::Take(release.version)
        }
    }

    /// The release that the partner has locked for `dependency`; `None` if it has nothing to offer.
    fn find_release(
        &self,
        dependency: &Dependency,
    ) -> Result<Option<DependencyRelease>, KeepReason> {
        match &dependency.id {
            DependencyId::Provider(addr) => {
                let lock = self.providers.providers.get(addr);
                Ok(lock.map(|lock| DependencyRelease::from_provider(&lock.version)))
            }
            DependencyId::Call(key) => self.find_module_release(key, dependency),
        }
    }

    fn find_module_release(
        &self,
        key: &CallKey,
        dependency: &Dependency,
    ) -> Result<Option<DependencyRelease>, KeepReason> {
        let calls = self.closest_calls(key, dependency);
        let releases: BTreeSet<_> = calls.iter().filter_map(|call| call.release.as_ref()).collect();
        if releases.len() > 1 {
            let releases = releases.into_iter().map(DependencyRelease::to_string).collect();
            return Err(KeepReason::SeveralVersions(releases));
        }

        let (Some(call), Some(&release)) = (calls.first(), releases.first()) else {
            return Ok(None);
        };
        match (&call.entry.version, call.entry.identity.commit()) {
            (None, Some(commit)) => find_git_release(dependency, call, release, commit),
            (Some(_), _) | (None, None) => Ok(Some(release.clone())),
        }
    }

    /// One sentence for each part of `latest` that does not get what this partner has.
    pub(super) fn describe_kept(&self, latest: &ResolvedDependencies) -> Vec<String> {
        let name = &self.name;
        let dependencies = &latest.dependencies;

        let mut texts = Vec::new();
        for dependency in dependencies.values() {
            let Promotion::Keep(reason) = &dependency.promotion else { continue };
            let reason = reason.describe(name);
            let version = dependency.current.as_ref().map(|current| format!(" at {current}"));
            let version = version.unwrap_or_default();

            // An entry that its constraints or a rule no longer allow moves as it does in `lock`.
            let outcome = if dependency.locked.is_none() || dependency.can_stay() {
                format!("stays{version}")
            } else {
                format!("cannot stay{version}, and gets no tested version")
            };
            texts.push(format!("`{}` {outcome}, because {reason}", dependency.package));
        }

        let has_modules = dependencies.values().any(|dependency| dependency.source.is_some());
        if has_modules && !self.has_module_lock() {
            texts.push(format!("modules keep their versions, because `{name}` has no module lock"));
        } else if !dependencies.is_empty()
            && !dependencies.values().any(|dependency| self.has_package(dependency))
        {
            texts.push(format!(
                "nothing is promoted, because `{name}` locks none of the required packages"
            ));
        }
        texts
    }
}

/// Whether `release` is older than what `dependency` has, or than its constraints need.
fn is_downgrade(dependency: &Dependency, release: &DependencyRelease) -> bool {
    // Without a lock entry that can stay, the current version is merely what `lock` would select, so
    // any release that the constraints allow is as good.
    let is_unlocked =
        dependency.locked.is_none() || (dependency.is_nested() && !dependency.can_stay());
    if is_unlocked && dependency.requirement().allows(release) {
        return false;
    }

    let current = dependency.current.as_ref().map(|current| &current.version);
    let mut versions = current.into_iter().chain(&dependency.base);
    versions.any(|own| own.total_cmp(&release.version).is_gt())
}

/// The release of `dependency` that stands for the partner's `call`, which has locked the git `ref`
/// `reference` at `commit`. `None` if the dependency needs no change.
fn find_git_release(
    dependency: &Dependency,
    call: &LockedCall,
    reference: &DependencyRelease,
    commit: &CommitId,
) -> Result<Option<DependencyRelease>, KeepReason> {
    let tested = DependencyRelease::from_commit(commit);
    if dependency.current.as_ref() == Some(&tested) {
        return Ok(None);
    }

    let own_ref = dependency.source.as_ref().and_then(moving_ref);
    if let (Some(own), Some(other)) = (&own_ref, moving_ref(&call.source))
        && own.has_same_pin(&other)
    {
        // Commits have no order, so only the newest one is known not to be a downgrade. It is the
        // only one that is listed.
        if let Some(head) = dependency.releases.iter().find(|listed| **listed == tested) {
            return Ok(Some(head.clone()));
        }

        // A call without a lock entry starts at the partner's commit; see `Partner::moving_entries`.
        let locked = dependency.locked.as_ref();
        if locked.is_none_or(|own| *own == tested || own.is_tag_at(&tested.name)) {
            return Ok(None);
        }
        let reference = reference.to_string();
        return Err(KeepReason::NotNewestCommit { reference, commit: commit.clone() });
    }

    let find_tag = |name: &str| dependency.releases.iter().find(|listed| listed.is_tag_at(name));
    if let Some(tag) = find_tag(&reference.name) {
        return Ok(Some(tag.clone()));
    }

    // A version tag that the repository lacks still becomes the target. It then fails with an error,
    // like a version that the user names.
    let uses_version_tags =
        own_ref.is_none() && dependency.releases.iter().any(|listed| listed.tag().is_some());
    if uses_version_tags && GitRef::parse(&reference.name).is_named_like_release() {
        return Ok(Some(reference.clone()));
    }

    if let Some(tag) = find_tag(&tested.name) {
        return Ok(Some(tag.clone()));
    }
    Err(KeepReason::NotComparable { reference: reference.to_string(), commit: commit.clone() })
}
