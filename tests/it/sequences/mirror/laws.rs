//! What must hold after `mirror`, after `prune`, and after a transfer to another mirror.

use std::collections::BTreeSet;

use super::directory::{MirrorDir, Offer};
use super::fixture::Fixture;
use super::project::ROOT_WITH_VARIABLE;
use super::step::{Destination, MirrorOptions, Name, Parts, Release, Scope, Step, Variables};
use super::storage::Content;
use crate::sequences::checkout::Transcript;
use crate::sequences::laws::succeeds;
use crate::sequences::step::Root;
use crate::support::tree;

/// The exit code for a version number that is taken.
const REFUSED: i32 = 10;

/// Returns a description of the violation, if there is one. `transcript` is that of the step.
pub(super) fn check(
    fixture: &Fixture<'_>,
    step: Step,
    transcript: &Transcript,
) -> Result<(), String> {
    match step {
        Step::Mirror(scope, options) if transcript.is_success() => {
            mirror_leaves_nothing_missing(fixture, scope, options)
        }
        Step::Prune(scope, _, variables) => prune_breaks_no_installation(fixture, scope, variables),
        Step::Copy(destination) | Step::Export(destination) if !fixture.storage.is_empty() => {
            transfer_is_complete(fixture, destination, transcript)
        }
        Step::Mirror(..)
        | Step::Copy(_)
        | Step::Export(_)
        | Step::MirrorAddress(..)
        | Step::ProvidersMirror(..)
        | Step::PassDays(_)
        | Step::Deny(_)
        | Step::Publish(_)
        | Step::Delete(_)
        | Step::Edit(..)
        | Step::Upgrade(_)
        | Step::DeleteLockFiles(_)
        | Step::NewVersion(_)
        | Step::DeleteCache => Ok(()),
    }
}

fn mirror_leaves_nothing_missing(
    fixture: &Fixture<'_>,
    scope: Scope,
    options: MirrorOptions,
) -> Result<(), String> {
    let Fixture { project, storage, .. } = fixture;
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

/// Holds whether `prune` succeeds or not.
fn prune_breaks_no_installation(
    fixture: &Fixture<'_>,
    scope: Scope,
    variables: Variables,
) -> Result<(), String> {
    let Fixture { project, storage, .. } = fixture;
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

fn transfer_is_complete(
    fixture: &Fixture<'_>,
    destination: Destination,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;
    let target = storage.destination(destination);

    if destination == Destination::Replica {
        deletions_are_named(fixture, &target, transcript)?;
    }
    succeeds("to transfer an intact mirror", transcript)?;

    let lost = lost_offers(fixture, &storage.source, &target);
    is_empty("the destination lacks packages of the source", &lost)?;

    // Only a new mirror has to be equal, because a transfer removes nothing.
    if destination == Destination::New {
        let added = &target.offers() - &storage.source.offers();
        is_empty("the destination offers packages that the source does not", &added)?;
    }

    for root in current_roots(fixture, Scope::All) {
        still_installs(fixture, root, &storage.source, &target, "from the destination")?;
    }

    refuses_the_same_numbers(fixture, &target)
}

/// A transfer deletes no own release, but names the command that does. The operator then runs it.
fn deletions_are_named(
    fixture: &Fixture<'_>,
    target: &MirrorDir,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;

    for &release in &storage.deleted {
        let Release(name, version) = release;
        if !target.versions(name).iter().any(|offered| offered == version) {
            continue;
        }

        if !transcript.stderr_contains("mirror delete") {
            return Err(format!("the destination keeps the deleted {release:?} without a warning"));
        }
        succeeds("to delete as a transfer has advised", &storage.delete_from(target, release))?;
    }

    Ok(())
}

fn refuses_the_same_numbers(fixture: &Fixture<'_>, target: &MirrorDir) -> Result<(), String> {
    let storage = &fixture.storage;

    for &release in &storage.published {
        let transcript = storage.publish_to(target, release, Content::Other);
        if transcript.last().code != REFUSED {
            return Err(format!("the destination does not refuse {release:?}\n{transcript}"));
        }
    }

    Ok(())
}

/// Fails if `root` installs from the mirror `before`, but not from `after`.
fn still_installs(
    fixture: &Fixture<'_>,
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
fn lost_offers(fixture: &Fixture<'_>, before: &MirrorDir, after: &MirrorDir) -> BTreeSet<Offer> {
    let mut lost = &before.offers() - &after.offers();
    lost.retain(|offer| !offer.is_among(&fixture.project.denied));

    lost
}

fn is_locked_provider(fixture: &Fixture<'_>, root: Root, offer: &Offer) -> bool {
    let Name::Provider(name) = offer.name else { return false };

    fixture.project.checkout.state(root).locked_providers.get(name) == Some(&offer.version)
}

fn current_roots(fixture: &Fixture<'_>, scope: Scope) -> Vec<Root> {
    let mut roots = scope.roots();
    roots.retain(|&root| fixture.project.has_current_lock_files(root));

    roots
}

fn is_empty(problem: &str, offers: &BTreeSet<Offer>) -> Result<(), String> {
    if offers.is_empty() {
        return Ok(());
    }

    Err(format!("{problem}: {offers:#?}"))
}
