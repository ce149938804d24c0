//! Which laws each step has, and what must hold after `mirror` and after `prune`.

use std::collections::BTreeSet;
use std::fmt::Debug;

use provender_test_support::tree;

use super::check_laws::checks_agree;
use super::directory::{MirrorDir, Offer};
use super::fixture::MirrorFixture;
use super::project::ROOT_WITH_VARIABLE;
use super::step::{
    Destination, MirrorOptions, MirrorStep, Name, PackageVersion, Parts, Platforms, Scope,
    Variables,
};
use super::transfer_laws::{delta_hides_no_loss, restore_hides_no_loss, transfer_is_complete};
use crate::sequences::checkout::Transcript;
use crate::sequences::laws::succeeds;
use crate::sequences::step::{Constraint, Root};

/// Returns a description of the violation, if there is one. `transcript` is that of the step.
pub(super) fn check_mirror_laws(
    fixture: &MirrorFixture<'_>,
    step: MirrorStep,
    transcript: &Transcript,
) -> Result<(), String> {
    match step {
        MirrorStep::Mirror(scope, options) if transcript.is_success() => {
            offers_no_recorded_range(fixture, &fixture.storage.source)?;
            mirror_leaves_nothing_missing(fixture, scope, options)?;
            mirror_stores_project_packages(fixture, scope, options)?;

            // The run may have left out modules, a platform or other root modules.
            let check = fixture.inspect("--check", Scope::All, Platforms::Default);
            checks_agree(fixture, Scope::All, Platforms::Default, &check)
        }
        MirrorStep::Check(scope, platforms) => checks_agree(fixture, scope, platforms, transcript),
        MirrorStep::Prune(scope, _, variables) => {
            prune_breaks_no_installation(fixture, scope, variables)?;
            prune_keeps_project_packages(fixture)
        }
        MirrorStep::Copy(destination) | MirrorStep::Export(destination) => {
            transfer_is_complete(fixture, destination, transcript)
        }
        MirrorStep::ExportSinceReceipt => {
            transfer_is_complete(fixture, Destination::Replica, transcript)
        }
        MirrorStep::SendDelta(_) | MirrorStep::ImportLateDelta => {
            delta_hides_no_loss(fixture, step, transcript)
        }
        MirrorStep::Restore(_) => restore_hides_no_loss(fixture, transcript),
        MirrorStep::Deny(release) if transcript.is_success() => {
            denial_is_recorded(fixture, release)
        }
        MirrorStep::DenyRange(_) | MirrorStep::MirrorAddress(..) if transcript.is_success() => {
            offers_no_recorded_range(fixture, &fixture.storage.source)
        }
        MirrorStep::Mirror(..)
        | MirrorStep::DenyRange(_)
        | MirrorStep::AddUnpacked(_)
        | MirrorStep::Allow(_)
        | MirrorStep::Require(..)
        | MirrorStep::MirrorAddress(..)
        | MirrorStep::ProvidersMirror(..)
        | MirrorStep::PassDays(_)
        | MirrorStep::Deny(_)
        | MirrorStep::Publish(_)
        | MirrorStep::Delete(_)
        | MirrorStep::Edit(..)
        | MirrorStep::Upgrade(_)
        | MirrorStep::DeleteLockFiles(_)
        | MirrorStep::NewVersion(_)
        | MirrorStep::DeleteCache => Ok(()),
    }
}

fn mirror_leaves_nothing_missing(
    fixture: &MirrorFixture<'_>,
    scope: Scope,
    options: MirrorOptions,
) -> Result<(), String> {
    let MirrorFixture { project, storage, .. } = fixture;
    let roots = current_roots(fixture, scope);
    if roots.is_empty() {
        return Ok(());
    }

    succeeds("to verify the mirror after a successful `mirror`", &fixture.verify(&roots, options))?;
    if options.parts != Parts::Everything {
        return Ok(());
    }

    let situation = "to install after a successful `mirror`";
    for &root in &roots {
        succeeds(situation, &project.install_from(&storage.source, root))?;
    }
    succeeds(situation, &project.init_from(&storage.source, &roots))
}

fn mirror_stores_project_packages(
    fixture: &MirrorFixture<'_>,
    scope: Scope,
    options: MirrorOptions,
) -> Result<(), String> {
    if scope != Scope::All || options.parts != Parts::Everything {
        return Ok(());
    }

    let missing = missing_project_packages(fixture, &fixture.storage.source);
    is_empty("`mirror --recursive` has left out packages of the project file", &missing)
}

fn prune_keeps_project_packages(fixture: &MirrorFixture<'_>) -> Result<(), String> {
    let before = missing_project_packages(fixture, &fixture.storage.backup());
    let after = missing_project_packages(fixture, &fixture.storage.source);

    is_empty("`prune` has removed packages of the project file", &(&after - &before))
}

/// Holds whether the mirror has the version or not.
fn denial_is_recorded(fixture: &MirrorFixture<'_>, release: PackageVersion) -> Result<(), String> {
    let storage = &fixture.storage;
    let missing = &BTreeSet::from([release.address()]) - &storage.denials(&storage.source);

    is_empty("the mirror has not recorded a denial", &missing)
}

/// Holds whether the version was in the mirror when the range was recorded, or has arrived since.
pub(super) fn offers_no_recorded_range(
    fixture: &MirrorFixture<'_>,
    mirror: &MirrorDir,
) -> Result<(), String> {
    let mut offers = mirror.offers();
    offers.retain(|offer| offer.is_among(&fixture.project.ranges));

    is_empty("the mirror offers versions that a recorded range denies", &offers)
}

/// The blocks of the project file that no offered version matches, and no denied one either.
fn missing_project_packages(fixture: &MirrorFixture<'_>, mirror: &MirrorDir) -> BTreeSet<Name> {
    let project = &fixture.project;
    let is_met = |name: Name, constraint: Constraint| {
        let mut denied = project.denied.iter();
        denied.any(|&PackageVersion(other, version)| other == name && constraint.allows(version))
            || mirror.versions(name).iter().any(|version| constraint.allows(version))
    };

    let mut packages = project.packages.clone();
    packages.retain(|&name, &mut constraint| !is_met(name, constraint));
    packages.into_keys().collect()
}

/// Holds whether `prune` succeeds or not.
fn prune_breaks_no_installation(
    fixture: &MirrorFixture<'_>,
    scope: Scope,
    variables: Variables,
) -> Result<(), String> {
    let MirrorFixture { project, storage, .. } = fixture;
    let before = storage.backup();
    if tree::tree_with_digests(&before.0) == tree::tree_with_digests(&storage.source.0) {
        return Ok(());
    }

    // A root module that is read in part needs what its lock files list, even if they are stale.
    let goes_by_stale_lock_files = |root| {
        root == ROOT_WITH_VARIABLE
            && variables == Variables::Missing
            && project.has_lock_files(root)
            && !project.has_current_lock_files(root)
    };
    for root in scope.roots() {
        if !goes_by_stale_lock_files(root) {
            still_installs(fixture, root, &before, &storage.source, "after `prune`")?;
        }
    }

    // The tools read the index files, which `provender install` does not need.
    let mut lost = lost_offers(fixture, &before, &storage.source);
    let roots = current_roots(fixture, scope);
    lost.retain(|offer| roots.iter().any(|&root| is_locked_provider(fixture, root, offer)));
    is_empty("`prune` has removed locked providers from the index files", &lost)
}

/// Fails if `root` installs from the mirror `before`, but not from `after`.
pub(super) fn still_installs(
    fixture: &MirrorFixture<'_>,
    root: Root,
    before: &MirrorDir,
    after: &MirrorDir,
    situation: &str,
) -> Result<(), String> {
    let transcript = fixture.project.install_from(after, root);
    if transcript.is_success() || !fixture.project.install_from(before, root).is_success() {
        return Ok(());
    }

    Err(format!("`{}` no longer installs {situation}\n{transcript}", root.name()))
}

/// What `before` offers and `after` does not. Denied versions do not count, because the tool's
/// `providers mirror` lists them again.
pub(super) fn lost_offers(
    fixture: &MirrorFixture<'_>,
    before: &MirrorDir,
    after: &MirrorDir,
) -> BTreeSet<Offer> {
    let mut lost = &before.offers() - &after.offers();
    lost.retain(|offer| !offer.is_among(&fixture.project.denied));

    lost
}

fn is_locked_provider(fixture: &MirrorFixture<'_>, root: Root, offer: &Offer) -> bool {
    let Name::Provider(name) = offer.name else { return false };

    fixture.project.checkout.state(root).locked_providers.get(name) == Some(&offer.version)
}

pub(super) fn current_roots(fixture: &MirrorFixture<'_>, scope: Scope) -> Vec<Root> {
    let mut roots = scope.roots();
    roots.retain(|&root| fixture.project.has_current_lock_files(root));

    roots
}

pub(super) fn is_empty(problem: &str, packages: &BTreeSet<impl Debug>) -> Result<(), String> {
    if packages.is_empty() {
        return Ok(());
    }

    Err(format!("{problem}: {packages:#?}"))
}
