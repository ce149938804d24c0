//! Dependencies and constraints for the table tests of this module.

use std::path::Path;
use std::rc::Rc;

use provender_foundation::address::{ModuleSource, ProviderAddr, Tool};
use provender_project::{DependencyAddr, DependencyRelease};

use crate::candidates::choice::{RejectedReleases, UpgradeChoice, choose_all};
use crate::candidates::dependency::{Constraint, Dependency, DependencyId, Editability};
use crate::candidates::files::{TextSpan, VersionSpans};

pub(super) const PROVIDER: &str = "h.test/acme/net";
pub(super) const MODULE: &str = "h.test/acme/vpc/aws";

/// The releases of both [`PROVIDER`] and [`MODULE`].
const VERSIONS: &str =
    "3.1.0-rc1 3.0.0-rc2 3.0.0-rc1 2.1.0 2.0.0 1.10.0 1.9.0 1.2.0 1.0.0 0.9.0 0.3.4 0.3.0";

/// A constraint in the user's `file`.
pub(super) fn own(file: &str, text: &str) -> Constraint {
    let version = TextSpan::new(Path::new(file), 0..text.len());
    let access = Editability::Editable(VersionSpans::new(version));
    Constraint {
        text: text.to_owned(),
        explanation: format!("{file}: {text}"),
        place: file.to_owned(),
        access,
    }
}

/// A constraint in the module that the call `key` has downloaded.
pub(super) fn downloaded(key: &str, text: &str) -> Constraint {
    Constraint { access: Editability::Downloaded(key.parse().unwrap()), ..own(key, text) }
}

/// [`PROVIDER`], locked at the version `current`.
pub(super) fn provider(current: &str, constraints: Vec<Constraint>) -> Dependency {
    let addr: ProviderAddr = PROVIDER.parse().unwrap();
    let id = DependencyId::Provider(addr.clone());

    let dependency = Dependency::new(id, DependencyAddr::Provider(addr), Tool::Terraform);
    let release = |text: &str| DependencyRelease::from_provider(&text.parse().unwrap());
    with_releases(Dependency { constraints, ..dependency }, current, release)
}

/// A call of [`MODULE`], locked at the version `current`.
pub(super) fn module(key: &str, current: &str, constraint: Constraint) -> Dependency {
    let is_own = constraint.owner().is_none();
    let dependency = Dependency { is_own, constraints: vec![constraint], ..call(key, MODULE) };
    with_releases(dependency, current, |text| {
        DependencyRelease::from_module(&text.parse().unwrap())
    })
}

/// A call in the user's files, without any releases.
pub(super) fn call(key: &str, source: &str) -> Dependency {
    let source = ModuleSource::parse(source, Tool::Terraform).unwrap();
    let id = DependencyId::Call(key.parse().unwrap());

    let dependency = Dependency::new(id, DependencyAddr::from_source(&source), Tool::Terraform);
    Dependency { source: Some(source), is_own: true, ..dependency }
}

fn with_releases(
    mut dependency: Dependency,
    current: &str,
    release: fn(&str) -> DependencyRelease,
) -> Dependency {
    dependency.locked = Some(release(current));
    dependency.current = Some(release(current));
    dependency.releases = VERSIONS.split(' ').map(release).collect();
    dependency.base = dependency.find_base();
    dependency
}

/// Applies `change` to the release `version`, both in the list and as the current release.
pub(super) fn mark(dependency: &mut Dependency, version: &str, change: fn(&mut DependencyRelease)) {
    let mut releases = dependency.releases.to_vec();
    let all = releases.iter_mut().chain(&mut dependency.current);
    all.filter(|release| release.name == version).for_each(change);

    dependency.releases = releases.into();
}

/// The releases in the target of `dependency`, the best first, separated by spaces.
pub(super) fn target_versions(dependency: &Dependency) -> String {
    let names = dependency.releases_in_target().map(|release| release.name.as_str());
    names.collect::<Vec<_>>().join(" ")
}

/// The choices of a first round, in which no release has been rejected.
pub(super) fn choose<const N: usize>(dependencies: [Dependency; N]) -> [UpgradeChoice; N] {
    let mut choices = dependencies.map(|dependency| {
        let constraints = dependency.constraints.clone();
        UpgradeChoice::new(Rc::new(dependency), constraints, RejectedReleases::default())
    });
    choose_all(&mut choices.each_mut());
    choices
}
