//! The `.tf` files of the repository.

use std::collections::BTreeMap;

use provender_test_support::fixtures::names::HOST;
use provender_test_support::module::call;

use super::origins::{TAGS, VPC_GIT_URL};
use super::step::{Constraint, Dependency, Root};

/// The two calls of the registry module, and the file in `path.module` to which each appends. Only
/// the second file is part of the package.
const FIRST_CALLS: [(&str, &str); 2] = [("blue", "built.txt"), ("green", "shipped.txt")];
const RENAMED_CALLS: [(&str, &str); 2] = [("cyan", "built.txt"), ("lime", "shipped.txt")];

pub(super) const SHARED_FILE: &str = "../shared/main.tf";

/// The calls of the registry module under all of their names.
pub(super) fn all_registry_calls() -> impl Iterator<Item = (&'static str, &'static str)> {
    FIRST_CALLS.into_iter().chain(RENAMED_CALLS)
}

/// The calls of the registry module under their current names.
pub(super) fn registry_calls(dependencies: &Dependencies) -> [(&'static str, &'static str); 2] {
    if dependencies.contains_key(&Dependency::RenamedCalls) { RENAMED_CALLS } else { FIRST_CALLS }
}

/// What a root module depends on.
pub(super) type Dependencies = BTreeMap<Dependency, Constraint>;

impl Constraint {
    /// The constraint, in a syntax that means the same to the tools and to `semver`.
    pub(super) fn text(self) -> &'static str {
        match self {
            Self::Any => ">= 1.0.0",
            Self::FirstMajor => ">= 1.0.0, < 2.0.0",
            Self::Oldest => "= 1.0.0",
            Self::NotOldest => ">= 1.1.0",
            Self::Unreleased => ">= 1.2.0",
            Self::Upgraded(text) => text,
        }
    }

    /// The constraints that `upgrade` may turn this one into, beginning with itself. Ranges stay as
    /// they are.
    pub(super) fn upgrades(self) -> Vec<Self> {
        let mut upgrades = vec![self];
        if matches!(self, Self::Oldest | Self::Upgraded(_)) {
            upgrades.extend(["= 1.1.0", "= 1.2.0"].map(Self::Upgraded));
        }
        upgrades
    }

    pub(super) fn allows(self, version: &str) -> bool {
        semver::VersionReq::parse(self.text()).unwrap().matches(&version.parse().unwrap())
    }

    /// The tag that represents this constraint in a git source.
    pub(super) fn tag(self) -> &'static str {
        TAGS[usize::from(self != Self::Oldest)]
    }
}

pub(super) fn initial_dependencies(root: Root) -> Dependencies {
    let dependencies = match root {
        Root::Dev | Root::Prod => [Dependency::RegistryModule, Dependency::Provider("dns")],
        Root::Stage => [Dependency::GitModule, Dependency::Provider("net")],
    };

    let all = dependencies.into_iter().chain([Dependency::SharedModule]);
    all.map(|dependency| (dependency, Constraint::Any)).collect()
}

/// All combinations of constraints that `upgrade` may produce from `dependencies`.
pub(super) fn possible_upgrades(dependencies: &Dependencies) -> Vec<Dependencies> {
    let mut combinations = vec![Dependencies::new()];
    for (&dependency, constraint) in dependencies {
        for combination in std::mem::take(&mut combinations) {
            for upgraded in constraint.upgrades() {
                let mut extended = combination.clone();
                extended.insert(dependency, upgraded);
                combinations.push(extended);
            }
        }
    }

    combinations
}

/// The `main.tf` of a root module. `module_version` replaces the registry module's constraint.
pub(super) fn root_configuration(
    root: Root,
    dependencies: &Dependencies,
    module_version: Option<&str>,
) -> String {
    let mut providers = Vec::new();
    let mut blocks = Vec::new();
    for (&dependency, &constraint) in dependencies {
        match dependency {
            Dependency::Provider(name) => providers.push((name, constraint)),
            Dependency::RegistryModule => {
                let version = module_version.unwrap_or(constraint.text());
                let calls = registry_calls(dependencies);
                blocks.extend(calls.map(|call| registry_call(root, call, version)));
            }
            Dependency::GitModule => {
                blocks.push(call("vpc", &format!("git::{VPC_GIT_URL}?ref={}", constraint.tag())));
            }
            Dependency::SharedModule => blocks.push(call("shared", "../shared")),
            Dependency::RenamedCalls => {}
        }
    }

    blocks.push(providers_block(&providers));
    blocks.concat()
}

pub(super) fn providers_block(providers: &[(&str, Constraint)]) -> String {
    let entry = |(name, constraint): &(&str, Constraint)| {
        let version = constraint.text();
        format!("    {name} = {{ source = \"{HOST}/acme/{name}\", version = \"{version}\" }}\n")
    };
    let entries: Vec<_> = providers.iter().map(entry).collect();

    format!("terraform {{\n  required_providers {{\n{}  }}\n}}\n", entries.concat())
}

fn registry_call(root: Root, (name, file): (&str, &str), version: &str) -> String {
    let root = root.name();
    format!(
        r#"module "{name}" {{
  source  = "{HOST}/acme/app/any"
  version = "{version}"
  file    = "{file}"
  line    = "{root}-{name}"
}}
"#
    )
}
