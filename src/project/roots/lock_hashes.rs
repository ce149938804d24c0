//! How an installation updates the lock file (facts/providers 3.11, 5.9).

use std::collections::BTreeSet;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::run_blocking;
use provender_packages::cache::PackageCache;
use provender_packages::provider::verify::PublishedHashes;

use crate::hash_owners::is_comparable;

/// The hashes to lock for a package that was just installed. `archive` contains the hashes of its
/// archive, if there was one.
///
/// These are always the `h1:` hash of the unpacked directory, the old hashes with known schemes,
/// and every `zh:` hash in a signed document. Terraform locks no other published hashes. OpenTofu
/// also locks those that it compared, and those that it accepts without comparing because it trusts
/// the source.
pub(crate) fn hashes_after_install(
    tool: Tool,
    existing: &[PackageHash],
    directory_h1: PackageHash,
    published: &PublishedHashes,
    archive: &[PackageHash],
) -> Vec<PackageHash> {
    let mut hashes = known_hashes(existing);
    hashes.insert(directory_h1);
    hashes.extend(published.signed.iter().cloned());

    if tool == Tool::Tofu {
        let matches_archive = |hash: &&PackageHash| archive.contains(hash);
        hashes.extend(published.listed.iter().filter(matches_archive).cloned());
        hashes.extend(known_hashes(&published.trusted));
    }

    hashes.into_iter().collect()
}

/// The hashes to lock for a package from the tools' plugin cache, which has no information about
/// other platforms.
pub(crate) fn hashes_after_link(
    existing: &[PackageHash],
    directory_h1: PackageHash,
) -> Vec<PackageHash> {
    let mut hashes = known_hashes(existing);
    hashes.insert(directory_h1);
    hashes.into_iter().collect()
}

/// The error if the checksums that came with a package no longer list all of the locked archives.
/// With only one listed hash, the others may be in the documents of other platforms.
pub(crate) fn detect_replaced_release(
    id: &PackageId,
    locked: &[PackageHash],
    published: &PublishedHashes,
) -> Option<Diagnostic> {
    let listed = published.checksums();
    let is_unpublished = |hash: &&PackageHash| {
        hash.scheme() == HashScheme::Zh && !listed.contains(hash) && hash.is_well_formed()
    };
    let unpublished = locked.iter().filter(is_unpublished).count();

    (listed.len() > 1 && unpublished > 0).then(|| {
        replaced_error(id, &format!("its checksums lack {unpublished} of the locked hashes"))
    })
}

/// The `locked` hashes that match no known package, if `new` adds checksums for other platforms.
/// Their packages may have been replaced, and `new` would accept the replacements. `own` has the
/// hashes of the package that `new` came with. Makes no request.
pub(crate) async fn unattributed_hashes(
    locked: &[PackageHash],
    own: &[PackageHash],
    new: Vec<PackageHash>,
    cache: Option<&PackageCache>,
) -> Vec<PackageHash> {
    let mut unattributed = unlisted_hashes(locked, own, &new);

    if !unattributed.is_empty()
        && let Some(cache) = cache.cloned()
    {
        let cached = run_blocking(move || cache.content_hashes(&new)).await;
        unattributed.retain(|hash| !cached.contains(hash));
    }

    unattributed
}

/// Like [`unattributed_hashes`], without the cache.
fn unlisted_hashes(
    locked: &[PackageHash],
    own: &[PackageHash],
    new: &[PackageHash],
) -> Vec<PackageHash> {
    let is_zh = |hash: &PackageHash| hash.scheme() == HashScheme::Zh;
    if !new.iter().any(|hash| is_zh(hash) && !locked.contains(hash) && !own.contains(hash)) {
        return Vec::new();
    }

    let mut others = locked.to_vec();
    others.retain(|hash| is_comparable(hash) && !own.contains(hash));

    // If there is a `zh:` hash for each `h1:` hash, the `zh:` hashes alone reveal a replaced
    // package.
    let archives = others.iter().filter(|hash| is_zh(hash)).count();
    if archives >= others.len() - archives {
        others.retain(is_zh);
    }

    others.retain(|hash| !new.contains(hash));
    others
}

pub(crate) fn replaced_error(
    PackageId { addr, version, .. }: &PackageId,
    evidence: &str,
) -> Diagnostic {
    ErrorKind::Verification
        .error(format!("`{addr}` {version} was replaced after it was locked: {evidence}"))
        .hint(hint!(
            "if the publisher confirms the change, delete the provider's entry from the lock file, and run ",
            Suggestion::lock()
        ))
}

fn known_hashes<'h>(hashes: impl IntoIterator<Item = &'h PackageHash>) -> BTreeSet<PackageHash> {
    let has_known_scheme = |hash: &&PackageHash| hash.scheme() != HashScheme::Other;
    hashes.into_iter().filter(has_known_scheme).cloned().collect()
}

#[cfg(test)]
mod tests {
    use provender_packages::provider::{
        ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, SourceTrust,
    };

    use super::*;

    #[test]
    fn hash_is_unlisted_only_beside_new_checksums_of_other_packages() {
        // An upper-case letter is the `h1:` hash of a package, and a lower-case one its `zh:` hash.
        let hash = |letter: char| match letter {
            'a'..='f' => format!("zh:{}", letter.to_string().repeat(64)),
            _ => format!("h1:{letter}{}=", "A".repeat(42)),
        };
        let hashes = |letters: &str| -> Vec<PackageHash> {
            letters.chars().map(|letter| hash(letter).parse().unwrap()).collect()
        };

        for (locked, new, unlisted) in [
            ("", "Aab", ""),
            ("A", "Aab", ""),
            ("AB", "Aa", ""),
            ("AB", "ABab", ""),
            ("ABab", "Aab", ""),
            ("ABab", "Aabc", ""),
            ("AB", "Aac", "B"),
            ("AB", "ACac", "B"),
            ("ABa", "Aac", "B"),
            ("Ab", "Aac", "b"),
        ] {
            let found = unlisted_hashes(&hashes(locked), &hashes("Aa"), &hashes(new));
            assert_eq!(found, hashes(unlisted), "{locked} + {new}");
        }
    }

    #[test]
    fn only_tofu_locks_matching_hashes_from_a_mirror() {
        let hash = |text: &str| text.parse::<PackageHash>().unwrap();
        let meta = |host: &str, trust| PackageMeta {
            id: PackageId {
                addr: format!("{host}/a/b").parse().unwrap(),
                version: "1.0.0".parse().unwrap(),
                platform: "linux_amd64".parse().unwrap(),
            },
            location: PackageLocation::Archive("x".into()),
            protocols: Vec::new(),
            size: None,
            checksums: ExpectedChecksums::Mirror {
                hashes: ["zh:own", "zh:other", "h9:x"].map(hash).to_vec(),
                digest: None,
                trust,
            },
            trust: SourceTrust::Trusted,
        };

        let existing = ["h1:old", "h7:x"].map(hash);
        let archive = ["zh:own", "h1:zip"].map(hash);
        let locked = |tool, host, trust| {
            let published = meta(host, trust).published_hashes();
            let hashes =
                hashes_after_install(tool, &existing, hash("h1:dir"), &published, &archive);
            hashes.iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        let own = "registry.opentofu.org";
        let other = "example.com";

        let plain = ["h1:dir", "h1:old"];
        assert_eq!(locked(Tool::Terraform, own, HashTrust::All), plain);

        let matched = ["h1:dir", "h1:old", "zh:own"];
        assert_eq!(locked(Tool::Tofu, own, HashTrust::Matching), matched);
        assert_eq!(locked(Tool::Tofu, other, HashTrust::All), matched);

        let all = ["h1:dir", "h1:old", "zh:other", "zh:own"];
        assert_eq!(locked(Tool::Tofu, own, HashTrust::All), all);
    }
}
