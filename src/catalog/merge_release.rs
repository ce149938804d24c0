//! Merges two states of a provider version: their packages, and the documents that list them.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use provender_foundation::address::Platform;
use provender_protocols::signature::Shasums;

use crate::{Checksums, ChecksumsLayout, ProviderRelease, contradicts};

/// What to do if a package exists with other bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overwrite {
    /// Fail with kind `Verification`.
    Refuse,
    /// Replace the stored package, for a repair.
    Replace,
}

/// Merges `new` into `old`. If the two conflict, `new` wins, and the conflict is described.
pub(crate) fn add_release(
    old: &mut ProviderRelease,
    mut new: ProviderRelease,
    overwrite: Overwrite,
) -> Option<String> {
    let conflict = new.packages.iter().find_map(|(platform, package)| {
        let got = package.sha256;
        let expected = old.packages.get(platform)?.sha256;
        (got != expected).then(|| format!("the SHA-256 for {platform} is {got}, not {expected}"))
    });

    // Both functions also change `old`, so they have to run even if there already is a conflict.
    let conflict = conflict.or(replace_spelling(old, &new)).or(replace_external(old, &new));

    old.released = old.released.max(new.released);
    if !new.protocols.is_empty() {
        old.protocols = mem::take(&mut new.protocols);
    }

    let contradiction = if are_separate(old, &new) {
        add_separate(old, &new, overwrite);
        None
    } else {
        add_checksums(old, &mut new, overwrite)
    };

    add_packages(old, new);
    conflict.or(contradiction)
}

/// Removes the packages whose platforms `new` adds in another case. Returns the description of that
/// conflict.
fn replace_spelling(old: &mut ProviderRelease, new: &ProviderRelease) -> Option<String> {
    let mut conflict = None;
    for platform in new.packages.keys() {
        if !old.packages.contains_key(platform)
            && let Some(other) = old.other_spelling(platform).cloned()
        {
            old.remove_package(&other);
            conflict = Some(format!("its platform is spelled `{platform}`, not `{other}`"));
        }
    }

    conflict
}

/// Removes the external archives whose platforms `new` has. Returns the description of a conflict.
fn replace_external(old: &mut ProviderRelease, new: &ProviderRelease) -> Option<String> {
    let mut conflict = None;
    for (platform, package) in &new.packages {
        let Some(external) = old.external.remove(platform) else { continue };

        if contradicts(&external.hashes, &package.hashes()) {
            conflict = Some(format!("its external archive for {platform} has other hashes"));
        }
    }

    conflict
}

/// Merges the packages of `new` into `old`. A package that was verified before keeps its verdict,
/// unless the new one comes with checksums. A computed `h1:` is never replaced by a reported one,
/// and an archive keeps its name.
fn add_packages(old: &mut ProviderRelease, new: ProviderRelease) {
    let has_checksums = new.has_checksums();
    for (platform, mut package) in new.packages {
        if let Some(stored) = old.packages.get(&platform) {
            package.foreign_name.clone_from(&stored.foreign_name);
        }

        let stored = old.packages.get(&platform).filter(|stored| stored.sha256 == package.sha256);
        if let Some(stored) = stored
            && package.h1_reported
            && !stored.h1_reported
        {
            package.h1.clone_from(&stored.h1);
            package.h1_reported = false;
        }

        if stored.is_none() || has_checksums {
            old.packages.insert(platform, package);
        }
    }
}

/// Copies the hashes and sizes that the registry has reported from `old` to `new`. Nobody has signed
/// them, so another source changes them only if `overwrite` allows it (promise 3).
fn keep_reported(old: &Checksums, new: &mut Checksums, overwrite: Overwrite) {
    let is_kept = overwrite == Overwrite::Refuse && !old.reported.is_empty();

    if old.document == new.document && (is_kept || new.reported.is_empty()) {
        new.reported.clone_from(&old.reported);
    } else if is_kept {
        // A new SHA256SUMS may come with further platforms.
        new.reported.extend(old.reported.clone());
    }
}

/// The SHA256SUMS of an entry lists all its packages. A publisher may add platforms to it or sign
/// it again, so a new document replaces the stored one if it lists every stored package. An older
/// revision of the document is ignored. Separate documents on one side count as one. Returns the
/// description of a conflict.
fn add_checksums(
    old: &mut ProviderRelease,
    new: &mut ProviderRelease,
    overwrite: Overwrite,
) -> Option<String> {
    // Restore the stored reports first, so that the comparison below ignores the changes that are
    // not allowed.
    for stored in old.all_checksums() {
        for added in new.checksums.documents_mut() {
            keep_reported(stored, added, overwrite);
        }
    }
    if new.checksums == old.checksums {
        return None;
    }

    let is_signed = |release: &ProviderRelease| !release.signing_keys().is_empty();
    let dropped = unlisted(old, new);
    let added = unlisted(new, old);

    // If `new` brings no package that the stored document lacks, that document stays. It is not
    // given up for none, for an unsigned one, or for one that lists fewer of the packages.
    let is_weaker = !new.has_checksums() || is_signed(old) && !is_signed(new);
    if old.has_checksums() && added.is_empty() && (is_weaker || !dropped.is_empty()) {
        // Without checksums, `add_packages` also keeps the verdicts of the stored packages.
        new.checksums = ChecksumsLayout::None;
        return None;
    }

    let replaced =
        replaced_file(old, new).map(|name| format!("the SHA-256 of `{name}` has changed"));
    let conflict = if is_weaker && old.has_checksums() {
        added
            .first()
            .map(|platform| format!("its SHA256SUMS does not list the new package for {platform}"))
    } else {
        dropped
            .first()
            .map(|platform| format!("the new SHA256SUMS does not list its package for {platform}"))
    };

    // The document has to list every package. The caller decides whether to accept the conflict,
    // and with it the loss of these packages.
    old.packages.retain(|platform, _| !dropped.contains(platform));
    old.checksums.clone_from(&new.checksums);
    conflict.or(replaced)
}

/// A file that the documents of both releases list, with different digests. The mirror need not have
/// it.
fn replaced_file(old: &ProviderRelease, new: &ProviderRelease) -> Option<String> {
    let digests = |release: &ProviderRelease| {
        let mut digests = BTreeMap::new();
        for checksums in release.all_checksums() {
            let parsed = Shasums::parse(&checksums.document);
            digests
                .extend(parsed.digests().into_iter().map(|(name, digest)| (name.to_vec(), digest)));
        }
        digests
    };
    let old = digests(old);
    let new = digests(new);

    let replaced = old
        .iter()
        .find(|(name, digest)| new.get(*name).is_some_and(|new_digest| new_digest != *digest));
    replaced.map(|(name, _)| name.escape_ascii().to_string())
}

/// The platforms of `release` whose packages the SHA256SUMS of `other` does not list.
fn unlisted(release: &ProviderRelease, other: &ProviderRelease) -> Vec<Platform> {
    let listed: Vec<_> =
        other.listed_among(&release.packages).map(|(platform, _)| platform).collect();
    release.packages.keys().filter(|platform| !listed.contains(platform)).cloned().collect()
}

/// Whether `old` and `new` together have separate documents. Two releases that each seem to exist for
/// one platform do, too, because a publisher may add a platform later.
fn are_separate(old: &ProviderRelease, new: &ProviderRelease) -> bool {
    let may_be_separate = |checksums: &Checksums| {
        checksums.key.is_some() && Shasums::parse(&checksums.document).has_single_file()
    };
    let is_joint = match (&old.checksums, &new.checksums) {
        (ChecksumsLayout::Joint(stored), ChecksumsLayout::Joint(added)) => {
            stored.document == added.document || old.packages.keys().eq(new.packages.keys())
        }
        _ => false,
    };

    !is_joint
        && old.has_checksums()
        && new.has_checksums()
        && old.all_checksums().chain(new.all_checksums()).all(may_be_separate)
}

/// Gives `old` the document of each package of two releases that [`are_separate`].
fn add_separate(old: &mut ProviderRelease, new: &ProviderRelease, overwrite: Overwrite) {
    let mut documents = documents_by_platform(old);
    let mut added = documents_by_platform(new);
    keep_reports(&documents, &mut added, overwrite);
    documents.append(&mut added);

    // Nobody has signed the list, and an invented platform turns off the check for forged hashes. So
    // the list grows only with a package, and shrinks only on request.
    let mut platforms: BTreeSet<_> = documents.keys().cloned().collect();
    let has_new_package = new.packages.keys().any(|platform| !old.packages.contains_key(platform));
    if overwrite == Overwrite::Refuse {
        platforms.extend(old.checksums.separate_platforms().cloned());
    }
    if overwrite == Overwrite::Replace || has_new_package {
        platforms.extend(new.checksums.separate_platforms().cloned());
    }

    // The one document of a release for a single platform is a joint one.
    old.checksums = match documents.values().next() {
        Some(only) if platforms.len() == 1 => ChecksumsLayout::Joint(only.clone()),
        Some(_) | None => ChecksumsLayout::Separate { documents, platforms },
    };
}

fn documents_by_platform(release: &ProviderRelease) -> BTreeMap<Platform, Checksums> {
    let document =
        |platform: &Platform| Some((platform.clone(), release.checksums_for(platform)?.clone()));
    release.packages.keys().filter_map(document).collect()
}

/// Applies the rule of [`keep_reported`] to separate documents. A further platform must not bring
/// other unsigned hashes than the stored ones. That includes its own, which the next could repeat.
fn keep_reports(
    old: &BTreeMap<Platform, Checksums>,
    new: &mut BTreeMap<Platform, Checksums>,
    overwrite: Overwrite,
) {
    let stored: BTreeMap<_, _> = old.values().flat_map(|checksums| &checksums.reported).collect();

    for (own, added) in new {
        if overwrite == Overwrite::Refuse && !stored.is_empty() {
            added.reported.retain(|platform, report| stored.get(platform) == Some(&&*report));
        }
        if let Some(kept) = old.get(own) {
            keep_reported(kept, added, overwrite);
        }
    }
}
