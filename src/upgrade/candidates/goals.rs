//! Which dependencies the user wants to upgrade, and how far.

use provender_foundation::address::{
    ModuleSource, PackagePattern, ProviderAddr, RepositoryName, Tool, short_repository,
    split_subdir,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_project::{DependencyAddr, ModuleSelector};

use crate::candidates::dependency::{Dependency, DependencyId, UpgradeGoal, UpgradeRule};

/// What to upgrade, and how far. An address names a provider, a registry module, a repository or a
/// call. Addresses stay unparsed, because their default host depends on the root module.
#[derive(Debug)]
pub struct UpgradeGoals {
    /// Everything is upgraded if this is empty.
    pub named: Vec<(String, UpgradeGoal)>,
    pub excepted: Vec<String>,
    pub default: UpgradeGoal,
}

impl UpgradeGoals {
    /// Sets the goal and the selection of `dependency`.
    pub(super) fn apply(&self, dependency: &mut Dependency) {
        // The version in `module.vpc@2.0.0` does not apply to the modules that `vpc` calls.
        let is_nested = !dependency.is_own && dependency.id.key().is_some();
        let named = self.named.iter().rfind(|(address, goal)| {
            match (ModuleSelector::parse_call(address), goal) {
                (Some(ModuleSelector::Call(key)), UpgradeGoal::Exactly(_)) if is_nested => {
                    dependency.id.is_call(&key)
                }
                _ => names(address, dependency),
            }
        });

        dependency.goal = self.default.clone();
        dependency.selection = if self.excepted.iter().any(|name| names(name, dependency)) {
            UpgradeRule::Excepted
        } else if let Some((_, goal)) = named {
            dependency.goal = goal.clone();
            UpgradeRule::Selected
        } else if self.named.is_empty() {
            UpgradeRule::Selected
        } else {
            UpgradeRule::IfNeeded
        };
    }

    /// Fails if an address names none of `dependencies`, since it is probably misspelled.
    pub(super) fn check_addresses(&self, dependencies: &[&Dependency]) -> Result<(), Diagnostic> {
        let mut addresses = self.named.iter().map(|(address, _)| address).chain(&self.excepted);
        let is_unknown =
            |address: &&String| !dependencies.iter().any(|dependency| names(address, dependency));
        let Some(address) = addresses.find(is_unknown) else { return Ok(()) };
        PackagePattern::reject(address)?;

        let hint =
            match dependencies.iter().find_map(|dependency| similar_address(address, dependency)) {
                Some(similar) => hint!("did you mean `{similar}`?"),
                None => hint!("run ", Suggestion::ShowTree, " to see what it requires"),
            };
        let message = format!("the configuration does not require `{address}`");
        Err(ErrorKind::NotFound.error(message).hint(hint))
    }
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
fn names_package(address: &str, package: &DependencyAddr, tool: Tool) -> bool {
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

/// Whether two sources are in one repository. An ambiguous address has to be spelled alike.
pub(super) fn is_same_repository(first: &str, second: &str) -> bool {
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
