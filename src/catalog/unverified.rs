//! The rule that a transfer changes nothing that it has not verified about a stored package
//! (promise 3).
//!
//! A transfer does not read a package that the destination has, so it cannot verify what the source
//! claims about it. The functions here name every field, so that the compiler asks about a new one.

use provender_protocols::signature::Verdict;

use crate::{
    EntryContents, ModulePackage, ModuleRelease, Overwrite, ProviderPackage, ProviderRelease,
};

/// Replaces the source's claims in `new` with what the destination has `stored`.
///
/// What follows from the bytes of a package always stays, such as its size. What its origin has
/// said, such as its date, stays unless `overwrite` allows a change.
pub(crate) fn keep_stored_fields(
    stored: &EntryContents,
    new: &mut EntryContents,
    overwrite: Overwrite,
) {
    match (stored, new) {
        (EntryContents::Provider(stored), EntryContents::Provider(new)) => {
            keep_provider_release(stored, new, overwrite);
        }
        (EntryContents::Module(stored), EntryContents::Module(new)) => {
            let ModuleRelease { version: _, released, package } = new;
            let (Some(stored_package), Some(package)) = (&stored.package, package) else { return };

            keep_module_package(stored_package, package, overwrite);
            if overwrite == Overwrite::Refuse {
                *released = stored.released.or(*released);
            }
        }
        (EntryContents::Archive(stored), EntryContents::Archive(new)) => {
            keep_module_package(&stored.package, &mut new.package, overwrite);
        }
        (EntryContents::Repository(stored), EntryContents::Repository(new)) => {
            for bundle in &mut new.bundles {
                let same = stored.bundles.iter().find(|stored| stored.sha256 == bundle.sha256);
                *bundle = same.copied().unwrap_or(*bundle);
            }
        }
        // The merge refuses contents of another kind.
        _ => {}
    }
}

fn keep_provider_release(
    stored: &ProviderRelease,
    new: &mut ProviderRelease,
    overwrite: Overwrite,
) {
    let ProviderRelease {
        version: _,
        released,
        protocols,
        packages,
        // The transfer verifies a document that differs from the stored one, and the merge takes
        // further platforms only with a further package.
        checksums,
        // A transfer has no external archives.
        external: _,
    } = new;

    if overwrite == Overwrite::Refuse && !stored.packages.is_empty() {
        *released = stored.released.or(*released);
        if !stored.protocols.is_empty() {
            protocols.clone_from(&stored.protocols);
        }
    }

    for (platform, package) in packages {
        let Some(stored_package) = stored.packages.get(platform) else { continue };
        if package.sha256 != stored_package.sha256 {
            continue;
        }
        keep_provider_package(stored_package, package);

        // The transfer verifies who has signed, but not whether the key had expired at an earlier
        // check. A renewed key has the same id and another record, so its verdict is taken.
        let key = checksums.get(Some(platform)).and_then(|sums| sums.key);
        let stored_key = stored.checksums_for(platform).and_then(|sums| sums.key);
        if let (Verdict::Signed { key_id: old, .. }, Verdict::Signed { key_id: new, .. }) =
            (&stored_package.verdict, &package.verdict)
            && old == new
            && key == stored_key
        {
            package.verdict.clone_from(&stored_package.verdict);
        }
    }
}

/// Keeps what follows from the bytes of a package. Both must have the same digest.
fn keep_provider_package(stored: &ProviderPackage, new: &mut ProviderPackage) {
    let ProviderPackage {
        sha256: _,
        size,
        h1,
        h1_reported,
        from_directory,
        // The caller keeps the verdict, because that depends on the release's key.
        verdict: _,
        // The merge keeps this name.
        foreign_name: _,
        // The merge takes this name only with a SHA256SUMS, which has to list it.
        filename: _,
    } = new;

    *size = stored.size;
    h1.clone_from(&stored.h1);
    *h1_reported = stored.h1_reported;
    *from_directory = stored.from_directory;
}

fn keep_module_package(stored: &ModulePackage, new: &mut ModulePackage, overwrite: Overwrite) {
    // The merge treats another `subdir` as a replaced release, and chooses the name of the file.
    let ModulePackage { sha256, size, subdir: _, named_by_subdir: _, commit, archive } = new;
    if *sha256 != stored.sha256 {
        return;
    }

    *size = stored.size;
    if overwrite == Overwrite::Refuse {
        commit.clone_from(&stored.commit);
        *archive = stored.archive;
    }
}
