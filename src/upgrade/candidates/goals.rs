//! Which dependencies the user wants to upgrade, and how far.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{
    ModuleSource, PackagePattern, ProviderAddr, RepositoryName, Tool, short_repository,
    split_subdir,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_project::{DependencyAddr, ModuleSelector, Release};

use crate::candidates::dependency::{Dependency, DependencyId, Leeway, UpgradeGoal, UpgradeRule};

/// What to upgrade, and how far. An address names a provider, a registry module, a repository or a
/// call. Addresses stay unparsed, because their default host depends on the root module.
#[derive(Debug, Clone)]
pub struct UpgradeGoals {
    /// Everything is upgraded if this is empty.
    pub named: Vec<(String, UpgradeGoal)>,
    pub excepted: Vec<String>,
    pub default: UpgradeGoal,
    pub leeway: Leeway,
    /// For `--denied --major`: the denied dependencies that may leave their major version, each
    /// with the directory of its root module.
    pub major_steps: BTreeSet<(PathBuf, DependencyId)>,
}

/// Why a dependency moves that the user has not selected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MoveCause {
    /// It keeps another dependency from its goal.
    InWay,
    /// Another root module or call has to edit a constraint that both use.
    SharedConstraint,
}

impl UpgradeGoals {
    /// The goals of `upgrade` without options.
    pub fn new(named: Vec<(String, UpgradeGoal)>) -> Self {
        Self {
            named,
            excepted: Vec::new(),
            default: UpgradeGoal::Compatible,
            leeway: Leeway::None,
            major_steps: BTreeSet::new(),
        }
    }

    /// Whether every dependency is upgraded, unless it is excepted.
    pub(super) fn selects_all(&self) -> bool {
        self.named.is_empty() && !self.leeway.leaves_denied()
    }

    /// The last address that refers to `dependency`, with its goal.
    fn find_named(&self, dependency: &Dependency) -> Option<&(String, UpgradeGoal)> {
        // The version in `module.vpc@2.0.0` does not apply to the modules that `vpc` calls.
        self.named.iter().rfind(|(address, goal)| {
            let is_exact = matches!(goal, UpgradeGoal::Exactly(_)) && dependency.is_nested();
            match ModuleSelector::parse_call(address) {
                Some(ModuleSelector::Call(key)) if is_exact => dependency.id.is_call(&key),
                _ => names(address, dependency),
            }
        })
    }

    /// Sets the goal and the selection of `dependency`.
    pub(super) fn apply(&self, dependency: &mut Dependency) {
        let named = self.find_named(dependency);

        dependency.leeway = self.leeway;
        dependency.goal = if self.leeway.leaves_denied() {
            UpgradeGoal::Compatible
        } else {
            self.default.clone()
        };
        dependency.selection = if self.excepted.iter().any(|name| names(name, dependency)) {
            UpgradeRule::Excepted
        } else if let Some((_, goal)) = named {
            dependency.goal = goal.clone();
            UpgradeRule::Selected
        } else if self.selects_all() {
            UpgradeRule::Selected
        } else {
            UpgradeRule::IfNeeded
        };
    }

    /// Sets the goals that depend on the releases of `dependency`, which belongs to the root module
    /// in `dir`. `cause` is set if it has to move for another dependency.
    pub(super) fn apply_to_releases(
        &self,
        dependency: &mut Dependency,
        dir: &Path,
        cause: Option<MoveCause>,
    ) {
        let leaves_denied =
            self.leeway.leaves_denied() && dependency.selection != UpgradeRule::Excepted;

        // The releases do not show what a moved tag is locked at.
        if leaves_denied
            && dependency.denied_release().is_none()
            && let Some(current) = &mut dependency.current
        {
            current.is_denied = dependency.is_refused;
        }

        let releases =
            if cause.is_some() || (leaves_denied && dependency.denied_release().is_some()) {
                Some(self.alternatives(dependency, dir, cause))
            } else {
                self.named_releases(dependency)
            };

        if let Some(releases) = releases {
            dependency.goal = UpgradeGoal::FirstOf(releases);
            dependency.selection = UpgradeRule::Selected;
        }
    }

    /// The releases to choose from, if the user has named an address with several versions.
    fn named_releases(&self, dependency: &Dependency) -> Option<Vec<Release>> {
        let (address, _) = self.find_named(dependency).filter(|_| dependency.is_selected())?;
        let goals = self.named.iter().filter(|(other, _)| other == address).map(|(_, goal)| goal);
        let is_named = |release: &Release| {
            goals.clone().any(|goal| {
                matches!(goal, UpgradeGoal::Exactly(named) if release.version.total_cmp(named).is_eq())
            })
        };

        let releases =
            (goals.clone().count() > 1).then(|| dependency.nearest_releases(is_named))?;
        (!releases.is_empty()).then_some(releases)
    }

    /// The releases that a dependency may take if it is denied, or has to move for another one.
    fn alternatives(
        &self,
        dependency: &Dependency,
        dir: &Path,
        cause: Option<MoveCause>,
    ) -> Vec<Release> {
        let denied = dependency.denied_release();
        let Some(start) = denied.or(dependency.current.as_ref()) else { return Vec::new() };

        let is_sharing = cause == Some(MoveCause::SharedConstraint);
        let may_fall = self.leeway.allows_downgrade() || denied.is_some() || is_sharing;
        let takes_majors = self.major_steps.iter().any(|(root, id)| {
            is_sharing || (root == dir && (denied.is_none() || *id == dependency.id))
        });

        let mut releases = dependency.nearest_releases(|release| {
            let is_in_reach = if self.leeway.leaves_denied() {
                (takes_majors || release.version.is_compatible_with(&start.version))
                    && (may_fall || release > start)
            } else {
                release < start
            };
            is_in_reach && release != start && !release.version.is_prerelease()
        });

        // A module is in the way as it is. A provider may fit again once the modules have moved.
        let position =
            if dependency.id.key().is_some() && !is_sharing { releases.len() } else { 0 };
        releases.insert(position, start.clone());
        releases
    }

    /// Fails if an address names none of `dependencies`, since it is probably misspelled.
    pub(super) fn check_addresses(&self, dependencies: &[&Dependency]) -> Result<(), Diagnostic> {
        let mut addresses = self.named.iter().map(|(address, _)| address).chain(&self.excepted);
        let is_unknown =
            |address: &&String| !dependencies.iter().any(|dependency| names(address, dependency));
        let Some(address) = addresses.find(is_unknown) else { return Ok(()) };

        let mut all = dependencies.iter();
        Err(not_required(address, all.find_map(|other| similar_address(address, other))))
    }
}

/// The error for an `address` that names no dependency. `similar` is one that does.
pub(crate) fn not_required(address: &str, similar: Option<String>) -> Diagnostic {
    let hint = match similar {
        Some(similar) => hint!("did you mean `{similar}`?"),
        None => hint!("run ", Suggestion::ShowTree, " to see what it requires"),
    };
    let message = format!("the configuration does not require `{address}`");
    PackagePattern::reject(address)
        .err()
        .unwrap_or_else(|| ErrorKind::NotFound.error(message).hint(hint))
}

/// Whether the user's `address` refers to `dependency`.
pub(super) fn names(address: &str, dependency: &Dependency) -> bool {
    if let DependencyId::Call(key) = &dependency.id
        && ModuleSelector::parse_call(address).is_some_and(|call| call.matches(key, ""))
    {
        return true;
    }
    names_package(address, &dependency.package, dependency.tool)
}

/// Whether the user's `address` refers to `package`. A repository matches in any spelling. An
/// address without a subdirectory matches all modules in the repository.
pub(crate) fn names_package(address: &str, package: &DependencyAddr, tool: Tool) -> bool {
    let parsed =
        || ModuleSource::parse(address, tool).map(|source| DependencyAddr::from_source(&source));

    match package {
        DependencyAddr::Provider(addr) => {
            // Users know a provider by its type, in any namespace.
            addr.ty() == address || ProviderAddr::parse(address, tool).is_ok_and(|own| own == *addr)
        }
        DependencyAddr::Module(_) => parsed().is_ok_and(|named| named == *package),
        DependencyAddr::Remote(source) => {
            let is_same = |named: &str| {
                let dir = split_subdir(named).subdir;
                is_same_repository(named, source)
                    && (dir.is_empty() || dir == split_subdir(source).subdir)
            };
            is_same(address) || parsed().is_ok_and(|named| is_same(&named.address()))
        }
    }
}

/// Whether both are one provider or registry module, or are in one repository.
pub(super) fn is_same_package(first: &DependencyAddr, second: &DependencyAddr) -> bool {
    match (first, second) {
        (DependencyAddr::Remote(one), DependencyAddr::Remote(other)) => {
            is_same_repository(one, other)
        }
        (_, _) => first == second,
    }
}

/// Whether two sources are in one repository. An ambiguous address has to be spelled alike.
fn is_same_repository(first: &str, second: &str) -> bool {
    let name = |source| RepositoryName::parse(&split_subdir(source).package);
    let is_same =
        name(first).zip(name(second)).is_some_and(|(first, second)| first.is_same(&second));
    is_same || short_repository(first) == short_repository(second)
}

/// The address to suggest for a mistyped `address`, if that resembles the name of `dependency`.
fn similar_address(address: &str, dependency: &Dependency) -> Option<String> {
    if dependency.id.is_call(address) {
        return Some(ModuleSelector::Call(address.to_owned()).to_string());
    }

    let name = address.rsplit('/').next()?;
    let full = dependency.package.to_string();
    let is_similar = full.rsplit('/').take(2).any(|part| part == name);
    is_similar.then_some(full)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::candidates::testing::{goal_versions, mark, module, own, provider};

    #[test]
    fn address_names_a_package_in_any_spelling() {
        let git = "git::ssh://git@example.com/acme/all.git//vpc?ref=v1";
        for (address, source, expected) in [
            ("acme/vpc/aws", "acme/vpc/aws//a", true),
            ("acme/vpc/aws", "h.test/acme/vpc/aws", false),
            ("example.com/acme/all", git, true),
            ("example.com/acme/all//vpc", git, true),
            ("git::https://example.com/acme/all.git", git, true),
            ("git@example.com:acme/all.git", git, true),
            ("example.com/Acme/All", git, true),
            ("dev.azure.com/o/p/r", "git::https://o.visualstudio.com/p/_git/r", true),
            ("example.com/acme/all//dns", git, false),
            ("example.com/acme/al", git, false),
        ] {
            let package =
                DependencyAddr::from_source(&ModuleSource::parse(source, Tool::Tofu).unwrap());
            assert_eq!(names_package(address, &package, Tool::Tofu), expected, "{address}");
        }
    }

    #[test]
    fn address_with_several_versions_takes_the_nearest_first() {
        let named = ["1.2.0", "2.1.0"]
            .map(|version| ("net".to_owned(), UpgradeGoal::Exactly(version.parse().unwrap())));
        let goals = UpgradeGoals::new(named.into());

        for (current, expected) in [
            ("1.2.0", "1.2.0 2.1.0"),
            ("1.9.0", "1.2.0 2.1.0"),
            ("2.0.0", "2.1.0 1.2.0"),
            ("0.9.0", "1.2.0 2.1.0"),
        ] {
            assert_eq!(order(&goals, provider(current, Vec::new()), None), expected, "{current}");
        }
    }

    /// The releases that `dependency` tries, in their order.
    fn order(goals: &UpgradeGoals, mut dependency: Dependency, cause: Option<MoveCause>) -> String {
        goals.apply(&mut dependency);
        goals.apply_to_releases(&mut dependency, Path::new("root"), cause);
        goal_versions(&dependency)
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

            let mut goals = UpgradeGoals::new(Vec::new());
            goals.leeway = Leeway::new(true, false);
            goals.major_steps.extend(major_root.map(|dir| (dir.into(), dependency.id.clone())));

            let case = format!("`{text}`, deprecated `{deprecated}`, {major_root:?}");
            assert_eq!(order(&goals, dependency, None), expected, "{case}");
        }
    }

    #[test]
    fn dependency_that_moves_for_another_tries_the_nearest_release_first() {
        use MoveCause::{InWay, SharedConstraint};

        let net = provider("1.2.0", Vec::new());
        let vpc = module("vpc", "1.2.0", own("a", ""));
        let downgrade = Leeway::new(false, true);
        let denied = Leeway::new(true, false);
        let both = Leeway::new(true, true);

        for (dependency, leeway, cause, expected) in [
            (&net, downgrade, InWay, "1.2.0 1.0.0 0.9.0 0.3.4 0.3.0"),
            (&vpc, downgrade, InWay, "1.0.0 0.9.0 0.3.4 0.3.0 1.2.0"),
            (&net, denied, InWay, "1.2.0 1.9.0 1.10.0"),
            (&vpc, denied, InWay, "1.9.0 1.10.0 1.2.0"),
            (&vpc, both, InWay, "1.9.0 1.10.0 1.0.0 1.2.0"),
            (&vpc, denied, SharedConstraint, "1.2.0 1.9.0 1.10.0 1.0.0"),
        ] {
            let goals = UpgradeGoals { leeway, ..UpgradeGoals::new(Vec::new()) };
            let actual = order(&goals, dependency.clone(), Some(cause));
            assert_eq!(actual, expected, "{}, {leeway:?}, {cause:?}", dependency.package);
        }
    }
}
