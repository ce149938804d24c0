//! The rule that a package made from a directory never takes the place of an archive.

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::providers::find_package;
use crate::{Catalog, Entry};

/// Removes from `incoming` the packages that were made from unpacked directories, if `stored` has a
/// real archive or the publisher's checksums for them. Returns an error for each package whose
/// files differ from the stored release.
pub(super) fn keep_archives(incoming: &mut Catalog, stored: &Catalog) -> Vec<Diagnostic> {
    let has_unpacked = |entry: &&Entry| {
        let mut packages =
            entry.release().into_iter().flat_map(|release| release.packages.values());
        packages.any(|package| package.from_directory)
    };

    let source = incoming.clone();
    let mut errors = Vec::new();
    for entry in source.entries().filter(has_unpacked) {
        let Some(existing) = stored.get(&entry.id()) else { continue };
        if !entry.status().is_listed() || existing.status().is_denied() {
            continue;
        }

        for file in entry.files(&source.id) {
            let Some(id) = file.package_id() else { continue };
            let Some(result) = displaced(&source, existing, &id) else { continue };

            errors.extend(result.err());
            incoming.leave_out_package(&file);
        }
    }

    errors
}

/// Decides whether a package made from an unpacked directory must yield to the `existing` release.
/// Returns `None` to transfer it, `Ok` to skip it as identical, and an error if it conflicts.
fn displaced(source: &Catalog, existing: &Entry, id: &PackageId) -> Option<Result<(), Diagnostic>> {
    let (_, new) = find_package(source, id).filter(|(_, package)| package.from_directory)?;
    let release = existing.release()?;

    match release.packages.get(&id.platform) {
        Some(old) if old.sha256 == new.sha256 => None,
        Some(old) if old.h1 == new.h1 => {
            if !existing.status().is_listed() {
                tracing::warn!(
                    "leaving out the unpacked {id}, whose archive is {}",
                    existing.status()
                );
            }
            Some(Ok(()))
        }
        Some(old) if old.from_directory => None,
        None if !release.has_checksums() && !release.external.contains_key(&id.platform) => None,
        Some(_) | None => Some(Err(ErrorKind::Verification
            .error(format!("the unpacked {id} differs from the release that the mirror has"))
            .hint("in the other mirror, give it its own version number, or move it away"))),
    }
}
