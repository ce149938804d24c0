//! Which dependencies the user wants to upgrade, and how far.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{
    ModuleSource, PackagePattern, ProviderAddr, RepositoryName, Tool, short_repository,
    split_subdir,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_project::{DependencyAddr, DependencyRelease, ModuleSelector};

use crate::candidates::alternatives::{MajorVersions, MoveCause};
use crate::candidates::dependency::{Dependency, DependencyId, Selection};
use crate::candidates::target::{UpgradeMode, UpgradeTarget};

/// What to upgrade, and how far. An address names a provider, a registry module, a repository or a
/// call. Addresses stay unparsed, because their default host depends on the root module.
#[derive(Debug, Clone)]
pub struct UpgradeTargets {
    /// Everything is upgraded if this is empty.
    pub named: Vec<(String, UpgradeTarget)>,
    pub excepted: Vec<String>,
    pub default: UpgradeTarget,
    pub mode: UpgradeMode,
    /// Whether to name a newer release that is denied, as `outdated` does.
    pub names_denials: bool,
    /// For `--denied --major`: the denied dependencies that may leave their major version, each
    /// with the directory of its root module.
    pub major_steps: BTreeSet<(PathBuf, DependencyId)>,
}

impl UpgradeTargets {
    /// The targets of `upgrade` without options.
    pub fn new(named: Vec<(String, UpgradeTarget)>) -> Self {
        Self {
            named,
            excepted: Vec::new(),
            default: UpgradeTarget::Compatible,
            mode: UpgradeMode::default(),
            names_denials: false,
            major_steps: BTreeSet::new(),
        }
    }

    /// Whether every dependency is upgraded, unless it is excepted.
    pub(super) fn selects_all(&self) -> bool {
        self.named.is_empty() && !self.mode.replaces_denied
    }

    /// The last address that refers to `dependency`, with its target.
    fn find_named(&self, dependency: &Dependency) -> Option<&(String, UpgradeTarget)> {
        // The version in `module.vpc@2.0.0` does not apply to the modules that `vpc` calls.
        self.named.iter().rfind(|(address, target)| {
            let is_exact = matches!(target, UpgradeTarget::Exactly(_)) && dependency.is_nested();
            match ModuleSelector::parse_call(address) {
                Some(ModuleSelector::Call(key)) if is_exact => dependency.id.is_call(&key),
                _ => names(address, dependency),
            }
        })
    }

    /// Sets the target and the selection of `dependency`.
    pub(super) fn apply(&self, dependency: &mut Dependency) {
        let named = self.find_named(dependency);

        dependency.mode = self.mode;
        dependency.target = if self.mode.replaces_denied {
            UpgradeTarget::Compatible
        } else {
            self.default.clone()
        };
        dependency.selection = if self.excepted.iter().any(|name| names(name, dependency)) {
            Selection::Excepted
        } else if let Some((_, target)) = named {
            dependency.target = target.clone();
            Selection::Selected
        } else if self.selects_all() {
            Selection::Selected
        } else {
            Selection::IfNeeded
        };
    }

    /// Sets the targets that depend on the releases of `dependency`, which belongs to the root module
    /// in `dir`. `cause` is set if it has to move for another dependency.
    pub(super) fn apply_to_releases(
        &self,
        dependency: &mut Dependency,
        dir: &Path,
        cause: Option<MoveCause>,
    ) {
        let may_be_replaced =
            self.mode.replaces_denied && dependency.selection != Selection::Excepted;

        // The listed releases have only the newest commit of a moving tag. So only the resolution
        // can tell that the locked commit is denied.
        if may_be_replaced
            && dependency.denied_release().is_none()
            && let Some(current) = &mut dependency.current
        {
            current.is_denied = dependency.is_refused;
        }

        let must_move =
            cause.is_some() || (may_be_replaced && dependency.denied_release().is_some());
        let releases = if must_move {
            Some(dependency.alternatives(cause, self.major_versions(dependency, dir, cause)))
        } else {
            self.named_releases(dependency)
        };

        if let Some(releases) = releases {
            dependency.target = UpgradeTarget::FirstOf(releases);
            dependency.selection = Selection::Selected;
        }
    }

    /// Whether `dependency` may leave its major version under `--denied`. A denied one may if it is
    /// in [`Self::major_steps`]. So may those that have to move for it: the conflicting packages of
    /// its root module, and the users of a shared constraint anywhere.
    fn major_versions(
        &self,
        dependency: &Dependency,
        dir: &Path,
        cause: Option<MoveCause>,
    ) -> MajorVersions {
        let is_denied = dependency.denied_release().is_some();
        let may_leave = self.major_steps.iter().any(|(root, id)| {
            cause == Some(MoveCause::SharedConstraint)
                || (root == dir && (!is_denied || *id == dependency.id))
        });
        if may_leave { MajorVersions::Any } else { MajorVersions::Same }
    }

    /// The releases to choose from, if the user has named an address with several versions.
    fn named_releases(&self, dependency: &Dependency) -> Option<Vec<DependencyRelease>> {
        let (address, _) = self.find_named(dependency)?;
        let same_address = self.named.iter().filter(|(other, _)| other == address);
        let targets: Vec<_> = same_address.map(|(_, target)| target).collect();
        if !dependency.is_selected() || targets.len() == 1 {
            return None;
        }

        let releases = dependency.nearest_releases(|release| {
            targets.iter().any(|target| {
                matches!(target, UpgradeTarget::Exactly(named) if release.version.total_cmp(named).is_eq())
            })
        });
        (!releases.is_empty()).then_some(releases)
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
fn names(address: &str, dependency: &Dependency) -> bool {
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
}
