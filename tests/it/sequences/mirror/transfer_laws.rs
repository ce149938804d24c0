//! What must hold after a transfer from one mirror to another.

use super::directory::MirrorDir;
use super::fixture::Fixture;
use super::laws::{current_roots, is_empty, lost_offers, still_installs};
use super::step::{Destination, Release, Scope};
use super::storage::Content;
use crate::sequences::checkout::Transcript;
use crate::sequences::laws::succeeds;

/// The exit code for a version number that is taken.
const REFUSED: i32 = 10;

pub(super) fn transfer_is_complete(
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
