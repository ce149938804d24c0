//! What must hold after a transfer from one mirror to another.

use std::collections::BTreeSet;

use provender_test_support::exit_code;

use super::directory::{MirrorDir, Offer};
use super::fixture::MirrorFixture;
use super::laws::{current_roots, is_empty, lost_offers, offers_no_recorded_range, still_installs};
use super::step::{Destination, MirrorStep, Name, PackageVersion, Scope};
use super::storage::{Content, release_address};
use crate::sequences::checkout::Transcript;
use crate::sequences::laws::succeeds;

/// These destinations neither prune nor deny, and miss no update, so nothing may be left out.
pub(super) fn transfer_is_complete(
    fixture: &MirrorFixture<'_>,
    destination: Destination,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;
    let target = storage.destination(destination);
    if storage.is_empty() {
        return Ok(());
    }

    if destination == Destination::Replica {
        deletions_are_named(fixture, &target, transcript)?;
    }
    succeeds("to transfer an intact mirror", transcript)?;

    let lost = lost_offers(fixture, &storage.source, &target);
    is_empty("the destination lacks packages of the source", &lost)?;
    repeats_denials(fixture, &storage.denials(&storage.source), &target)?;
    offers_no_recorded_range(fixture, &target)?;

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

pub(super) fn delta_hides_no_loss(
    fixture: &MirrorFixture<'_>,
    step: MirrorStep,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;
    if storage.is_empty() {
        return Ok(());
    }

    succeeds("to transfer a delta", transcript)?;
    let Some(delta) = &storage.arrived else { return Ok(()) };

    // A late delta cannot name what the source has gained since. Only its denials take that away.
    let expected = &delta.offers | &storage.backup().offers();
    let mut lost = &lost_offers(fixture, &storage.source, &storage.site) & &expected;
    lost.retain(|offer| !delta.denials.contains(&offer_address(offer)));
    are_named(lost, transcript)?;

    repeats_denials(fixture, &delta.denials, &storage.site)?;
    is_empty("a delta has lifted denials", &lifted_denials(fixture, &storage.site))?;

    if step == MirrorStep::ImportLateDelta {
        return Ok(());
    }
    installs_unless_named(fixture, &storage.source, &storage.site, transcript)
}

pub(super) fn restore_hides_no_loss(
    fixture: &MirrorFixture<'_>,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;
    let replica = storage.destination(Destination::Replica);
    if !storage.can_restore() {
        return Ok(());
    }

    succeeds("to restore an intact mirror", transcript)?;
    are_named(lost_offers(fixture, &replica, &storage.source), transcript)?;
    installs_unless_named(fixture, &replica, &storage.source, transcript)?;

    // The replica is never newer than the source, so it undoes nothing there.
    let lost = lost_offers(fixture, &storage.backup(), &storage.source);
    is_empty("a restore has removed packages", &lost)?;
    is_empty("a restore has lifted denials", &lifted_denials(fixture, &storage.source))?;

    refuses_the_same_numbers(fixture, &storage.source)
}

fn are_named(mut lost: BTreeSet<Offer>, transcript: &Transcript) -> Result<(), String> {
    let named = remainders(transcript);
    lost.retain(|offer| !named.contains(&offer_address(offer)));

    is_empty("the destination lacks packages that the command does not name", &lost)
}

fn offer_address(offer: &Offer) -> String {
    format!("{}@{}", offer.name.address(), offer.version)
}

/// Own releases do not count, because `target` records no denial for one that it has deleted.
fn repeats_denials(
    fixture: &MirrorFixture<'_>,
    denials: &BTreeSet<String>,
    target: &MirrorDir,
) -> Result<(), String> {
    let mut missing = denials - &fixture.storage.denials(target);
    for name in [Name::OwnProvider, Name::OwnModule] {
        missing.retain(|address| !address.starts_with(&format!("{}@", name.address())));
    }

    is_empty("the destination lacks denials of the source", &missing)
}

/// Also covers the git module, which no index file offers.
fn installs_unless_named(
    fixture: &MirrorFixture<'_>,
    source: &MirrorDir,
    target: &MirrorDir,
    transcript: &Transcript,
) -> Result<(), String> {
    let is_git_named = remainders(transcript).iter().any(|name| name.contains("/vpc"));
    if is_git_named || !lost_offers(fixture, source, target).is_empty() {
        return Ok(());
    }

    for root in current_roots(fixture, Scope::All) {
        still_installs(fixture, root, source, target, "from the destination")?;
    }

    Ok(())
}

/// What the last command says that its destination does not serve, as `ADDRESS@VERSION`.
fn remainders(transcript: &Transcript) -> BTreeSet<String> {
    transcript.json_list("omitted").iter().map(release_address).collect()
}

/// What `target` denied before the step, and no longer does.
fn lifted_denials(fixture: &MirrorFixture<'_>, target: &MirrorDir) -> BTreeSet<String> {
    let storage = &fixture.storage;

    &storage.denials(&storage.backup()) - &storage.denials(target)
}

/// A transfer deletes no own release, but names the command that does. The operator then runs it.
fn deletions_are_named(
    fixture: &MirrorFixture<'_>,
    target: &MirrorDir,
    transcript: &Transcript,
) -> Result<(), String> {
    let storage = &fixture.storage;

    for &release in &storage.releases.deleted {
        let PackageVersion(name, version) = release;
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

fn refuses_the_same_numbers(fixture: &MirrorFixture<'_>, target: &MirrorDir) -> Result<(), String> {
    let storage = &fixture.storage;

    for &release in &storage.releases.published {
        let transcript = storage.publish_to(target, release, Content::Other);
        if transcript.last().code != exit_code::VERIFICATION {
            return Err(format!("the destination does not refuse {release:?}\n{transcript}"));
        }
    }

    Ok(())
}
