//! Decides which hashes go into a provider's lock entry, for every command.
//!
//! `docs/concepts/lock-files.md` explains the rules. [`HashRules::apply`] has all but the second,
//! which selects the packages that it is called for (`lock/platforms.rs`).
//!
//! 1. A new version gets the `h1:` of each of the user's platforms, and the hashes that its source
//!    publishes (facts/providers 3.11).
//! 2. These platforms are those of the project file, or else those of the old version, plus any
//!    that the user names or installs.
//! 3. While the version stays, hashes are only added.
//! 4. Only a registry adds published hashes to an existing entry. A mirror adds only those of the
//!    package that it delivers, and to an entry with checksums only the `h1:` of its directory
//!    (promise 3).
//! 5. That package must match the entry. Only `lock` may add another one to an entry without
//!    checksums, and only if the mirror has every package that is locked. If the registry has
//!    published one of those, it must have published the new one, too.
//! 6. An entry is complete if it has the `h1:` of each requested platform and, from a registry,
//!    every `zh:` that `init` would lock.
//! 7. `lock --check` demands only that, and `install` leaves a complete entry alone.

use std::collections::BTreeSet;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::run_blocking;
use provender_packages::cache::PackageCache;
use provender_packages::provider::Supplier;
use provender_packages::provider::verify::PublishedHashes;
use provender_protocols::signature::Verdict;

use crate::hash_owners::{has_checksums, is_comparable};

/// The hashes of a verified package, and those that came with it.
#[derive(Clone)]
pub(crate) struct HashedPackage {
    pub(crate) verdict: Verdict,
    /// The size of its archive in bytes, if known.
    pub(crate) size: Option<u64>,
    /// The hash of its directory.
    pub(crate) h1: PackageHash,
    /// The known hashes of its archive.
    pub(crate) archive: Vec<PackageHash>,
    pub(crate) published: PublishedHashes,
    pub(crate) supplier: Supplier,
}

impl HashedPackage {
    /// A package that was found unpacked, and so has neither an archive nor published hashes.
    pub(crate) fn unpacked(h1: PackageHash, supplier: Supplier) -> Self {
        Self {
            verdict: Verdict::Unauthenticated,
            size: None,
            h1,
            archive: Vec::new(),
            published: PublishedHashes::default(),
            supplier,
        }
    }

    /// The hashes of its archive and of its directory.
    pub(crate) fn hashes(&self) -> impl Iterator<Item = &PackageHash> {
        self.archive.iter().chain([&self.h1])
    }
}

/// The commands between which the rules distinguish.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashCommand {
    /// `install`, and `init` under `exec`.
    Install,
    InstallLocked,
    Upgrade,
    Lock,
    LockCheck,
    /// `providers lock` with a mirror on its command line, which is exempt from rule 5, and may add
    /// the hashes of its archive to any entry.
    LockFromTrustedMirror,
}

/// Everything that the rules depend on, apart from the package.
#[derive(Clone, Copy)]
pub(crate) struct HashRules<'a> {
    pub(crate) tool: Tool,
    pub(crate) command: HashCommand,
    /// The hashes that the entry had before the run; empty for a new version.
    pub(crate) locked: &'a [PackageHash],
}

/// How one package changes a lock entry.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct EntryUpdate {
    pub(crate) package: PackageMatch,
    /// The hashes that the entry gains. It never loses one (rule 3).
    pub(crate) added: Vec<PackageHash>,
    /// How many locked `zh:` hashes are gone from the checksums of a matching package.
    withdrawn: usize,
}

/// Whether an entry accepts a package (rule 5).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PackageMatch {
    /// The package matches the entry, or the entry is new.
    Accepted,
    /// The package matches no locked hash, but comes from a registry or a trusted mirror. The
    /// caller must check that it has not replaced a locked package.
    Unmatched,
    /// Like [`Self::Unmatched`], for any other mirror. The caller must also check that the mirror
    /// has the package of every locked hash, and ask the registry.
    Believed,
    /// The package adds nothing, although `lock` would accept it.
    NeedsLock,
    /// The package contradicts the locked checksums, and adds nothing.
    Refused,
}

impl HashRules<'_> {
    /// Decides what `package` adds to the entry.
    pub(crate) fn apply(self, package: &HashedPackage) -> EntryUpdate {
        let matched = self.match_package(package);
        let withdrawn = match matched {
            PackageMatch::Accepted => self.count_withdrawn(&package.published),
            PackageMatch::Unmatched | PackageMatch::Believed => 0,
            PackageMatch::NeedsLock | PackageMatch::Refused => {
                return EntryUpdate { package: matched, added: Vec::new(), withdrawn: 0 };
            }
        };

        // Rules 1 and 4. The checksums of a replaced release are left out, because they would
        // accept the new packages of other platforms.
        let is_registry = package.supplier == Supplier::Registry;
        let mut added = BTreeSet::from([&package.h1]);
        if withdrawn == 0 {
            if is_registry || self.takes_archive_hashes_from_mirror() {
                added.extend(self.archive_hashes(package));
            }
            if is_registry || self.is_new() {
                added.extend(self.release_hashes(&package.published));
            }
        }
        added.retain(|hash| hash.scheme() != HashScheme::Other && !self.locked.contains(hash));

        // Rules 6 and 7.
        let lacks_checksums = is_registry && added.iter().any(|hash| is_zh(hash));
        let is_complete = !added.contains(&package.h1) && !lacks_checksums;
        let adds_hashes = match self.command {
            HashCommand::Lock | HashCommand::LockFromTrustedMirror => true,
            HashCommand::Install | HashCommand::Upgrade | HashCommand::LockCheck => !is_complete,
            HashCommand::InstallLocked => false,
        };
        if !adds_hashes {
            added.clear();
        }

        EntryUpdate { package: matched, added: added.into_iter().cloned().collect(), withdrawn }
    }

    /// Whether the entry accepts any package, because it has no hash that the tools know
    /// (facts/providers 3.12).
    fn is_new(self) -> bool {
        self.locked.iter().all(|hash| hash.scheme() == HashScheme::Other)
    }

    /// Whether a mirror may add the hashes of its archive (rule 4). The mirror can pack the locked
    /// files as it likes, so such a hash may also fit an archive that unpacks to other files.
    ///
    /// An entry without checksums still takes them, because `tofu init` needs the archive's own
    /// `h1:` if the archive has directory entries.
    fn takes_archive_hashes_from_mirror(self) -> bool {
        self.command == HashCommand::LockFromTrustedMirror || !has_checksums(self.locked)
    }

    fn match_package(self, package: &HashedPackage) -> PackageMatch {
        if self.is_new() || package.hashes().any(|hash| self.locked.contains(hash)) {
            return PackageMatch::Accepted;
        }

        match (self.command, package.supplier) {
            (HashCommand::Install | HashCommand::InstallLocked, _) => PackageMatch::Refused,
            (HashCommand::LockFromTrustedMirror, _) | (_, Supplier::Registry) => {
                PackageMatch::Unmatched
            }
            // A pull request could otherwise get its own package locked.
            (_, Supplier::Checkout) if self.locked.iter().any(is_zh) => PackageMatch::Refused,
            _ if has_checksums(self.locked) => PackageMatch::Refused,
            (HashCommand::Upgrade, _) => PackageMatch::NeedsLock,
            (HashCommand::Lock | HashCommand::LockCheck, _) => PackageMatch::Believed,
        }
    }

    /// The hashes of the package's own archive that `init` locks. OpenTofu locks those that it has
    /// compared with the source's list.
    fn archive_hashes(self, package: &HashedPackage) -> Vec<&PackageHash> {
        let listed = package.published.listed.iter();
        match self.tool {
            Tool::Terraform => Vec::new(),
            Tool::Tofu => listed.filter(|hash| package.archive.contains(hash)).collect(),
        }
    }

    /// The hashes of all platforms that `init` locks. Terraform takes only signed ones.
    fn release_hashes(self, published: &PublishedHashes) -> Vec<&PackageHash> {
        match self.tool {
            Tool::Terraform => published.signed.iter().collect(),
            Tool::Tofu => published.signed.iter().chain(&published.trusted).collect(),
        }
    }

    /// Counts the locked `zh:` hashes whose absence from `published` shows a replaced release.
    fn count_withdrawn(self, published: &PublishedHashes) -> usize {
        let listed = published.checksums();

        // An unlisted hash may also be that of a custom build, which `init` accepts. So an
        // installation objects only if other hashes have taken the place of the locked checksums.
        let has_new = listed.iter().any(|hash| !self.locked.contains(hash));
        let is_suspect = match self.command {
            HashCommand::Install => has_new && has_checksums(self.locked),
            HashCommand::InstallLocked => has_new,
            HashCommand::Upgrade
            | HashCommand::Lock
            | HashCommand::LockCheck
            | HashCommand::LockFromTrustedMirror => true,
        };

        // With only one listed hash, the others may be in the documents of other platforms.
        if !is_suspect || listed.len() < 2 {
            return 0;
        }

        let archives = self.locked.iter().filter(|hash| is_zh(hash) && hash.is_well_formed());
        archives.filter(|hash| !listed.contains(hash)).count()
    }
}

impl EntryUpdate {
    /// The error if the package still matches, but other packages of its release were replaced.
    pub(crate) fn replaced_release(&self, id: &PackageId) -> Option<Diagnostic> {
        let count = self.withdrawn;
        (count > 0).then(|| {
            replaced_error(id, &format!("its checksums lack {count} of the locked hashes"))
        })
    }
}

/// The locked hashes that match no known package, if `update` adds checksums for other platforms.
/// Their packages may have been replaced, and the checksums would accept the replacements. Makes no
/// request.
pub(crate) async fn unattributed_hashes(
    rules: HashRules<'_>,
    package: &HashedPackage,
    update: &EntryUpdate,
    cache: Option<&PackageCache>,
) -> Vec<PackageHash> {
    let own: Vec<_> = package.hashes().cloned().collect();
    if update.added.iter().all(|hash| own.contains(hash)) {
        return Vec::new();
    }

    let new: Vec<_> = rules.release_hashes(&package.published).into_iter().cloned().collect();
    let mut unattributed = unlisted_hashes(rules.locked, &own, &new);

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
            "if the publisher confirms the change, delete the `hashes` of the provider's lock entry, and run ",
            Suggestion::lock()
        ))
}

fn is_zh(hash: &PackageHash) -> bool {
    hash.scheme() == HashScheme::Zh
}

#[cfg(test)]
mod tests {
    use provender_packages::provider::{
        ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, SourceTrust,
    };

    use super::*;

    /// An upper-case letter is the `h1:` hash of a package, and a lower-case one its `zh:` hash. A
    /// question mark is a hash with an unknown scheme.
    fn hashes(letters: &str) -> Vec<PackageHash> {
        let hash = |letter: char| match letter {
            '?' => "h9:x".to_owned(),
            'a'..='f' => format!("zh:{}", letter.to_string().repeat(64)),
            _ => format!("h1:{letter}{}=", "A".repeat(42)),
        };
        letters.chars().map(|letter| hash(letter).parse().unwrap()).collect()
    }

    /// Package A of a release that also has B and C, with signed `zh:` and reported `h1:` hashes.
    fn package(supplier: Supplier) -> HashedPackage {
        let mut package = HashedPackage::unpacked(hashes("A").remove(0), supplier);
        package.archive = hashes("a");
        package.published.listed = hashes("a");
        package.published.signed = hashes("abc");
        package.published.trusted = hashes("ABCabc?");
        package
    }

    #[test]
    fn rules_decide_what_a_package_adds() {
        use HashCommand::{
            Install, InstallLocked, Lock, LockCheck, LockFromTrustedMirror, Upgrade,
        };
        use PackageMatch::{Accepted, Believed, NeedsLock, Refused, Unmatched};
        use Supplier::{Cache, Checkout, Mirror, Registry};

        for (command, supplier, locked, matched, for_terraform, for_tofu) in [
            // A new entry gets all that its source publishes.
            (Install, Registry, "", Accepted, "Aabc", "ABCabc"),
            (Install, Mirror, "", Accepted, "Aabc", "ABCabc"),
            (Lock, Mirror, "?", Accepted, "Aabc", "ABCabc"),
            // Only a registry completes an existing entry.
            (Install, Registry, "A", Accepted, "abc", "BCabc"),
            (Install, Mirror, "Bab", Accepted, "A", "A"),
            (Install, Cache, "Bab", Accepted, "A", "A"),
            (Lock, Mirror, "A", Accepted, "", "a"),
            (Lock, Mirror, "Aab", Accepted, "", ""),
            (LockFromTrustedMirror, Mirror, "Aab", Accepted, "", ""),
            // The package matches no locked hash.
            (Install, Registry, "B", Refused, "", ""),
            (Install, Mirror, "B", Refused, "", ""),
            (Lock, Registry, "Bbc", Unmatched, "Aa", "ACa"),
            (Lock, Mirror, "B", Believed, "A", "Aa"),
            (Lock, Mirror, "Bb", Believed, "A", "Aa"),
            (Lock, Mirror, "BCbc", Refused, "", ""),
            (LockCheck, Mirror, "Bbc", Refused, "", ""),
            (Lock, Checkout, "B", Believed, "A", "Aa"),
            (Lock, Checkout, "Bb", Refused, "", ""),
            (Upgrade, Mirror, "B", NeedsLock, "", ""),
            (Upgrade, Mirror, "Bbc", Refused, "", ""),
            (LockFromTrustedMirror, Mirror, "Bbc", Unmatched, "A", "Aa"),
            // Only `lock` adds to a complete entry.
            (Lock, Registry, "Aabc", Accepted, "", "BC"),
            (LockCheck, Registry, "Aabc", Accepted, "", ""),
            (Install, Registry, "Aabc", Accepted, "", ""),
            (Upgrade, Registry, "Aabc", Accepted, "", ""),
            (LockCheck, Mirror, "A", Accepted, "", ""),
            (LockCheck, Registry, "Aab", Accepted, "c", "BCc"),
            (LockCheck, Registry, "Babc", Accepted, "A", "AC"),
            (InstallLocked, Registry, "Babc", Accepted, "", ""),
        ] {
            for (tool, added) in [(Tool::Terraform, for_terraform), (Tool::Tofu, for_tofu)] {
                let rules = HashRules { tool, command, locked: &hashes(locked) };
                let expected = EntryUpdate { package: matched, added: hashes(added), withdrawn: 0 };

                let case = format!("{tool:?}, {command:?}, {supplier:?}, {locked}");
                assert_eq!(rules.apply(&package(supplier)), expected, "{case}");
            }
        }
    }

    /// Every combination of a tool, a command and a supplier.
    fn all_runs() -> Vec<(Tool, HashCommand, Supplier)> {
        use HashCommand::{
            Install, InstallLocked, Lock, LockCheck, LockFromTrustedMirror, Upgrade,
        };
        use Supplier::{Cache, Checkout, Mirror, Registry};

        let mut runs = Vec::new();
        for tool in [Tool::Terraform, Tool::Tofu] {
            for command in [Install, InstallLocked, Upgrade, Lock, LockCheck, LockFromTrustedMirror]
            {
                for supplier in [Registry, Mirror, Checkout, Cache] {
                    runs.push((tool, command, supplier));
                }
            }
        }
        runs
    }

    /// Every subset of the hashes that `letters` stand for.
    fn all_entries(letters: &str) -> Vec<Vec<PackageHash>> {
        let mut entries = vec![Vec::new()];
        for hash in hashes(letters) {
            for mut entry in entries.clone() {
                entry.push(hash.clone());
                entries.push(entry);
            }
        }
        entries
    }

    /// The files of package A in another archive, which has the hashes D and d.
    fn repacked(supplier: Supplier, signed: &str) -> HashedPackage {
        let mut package = HashedPackage::unpacked(hashes("A").remove(0), supplier);
        package.archive = hashes("Dd");
        package.published.listed = hashes("Dd");
        package.published.signed = hashes(signed);
        package.published.trusted = hashes(signed);
        package
    }

    #[test]
    fn entry_with_checksums_gains_at_most_the_directory_hash_from_a_mirror() {
        let mut entries = all_entries("ABDabcd?");
        entries.retain(|entry| entry.iter().filter(|hash| is_zh(hash)).count() >= 2);

        for (tool, command, supplier) in all_runs() {
            if supplier == Supplier::Registry || command == HashCommand::LockFromTrustedMirror {
                continue;
            }

            for package in [package(supplier), repacked(supplier, ""), repacked(supplier, "abcde")]
            {
                for locked in &entries {
                    let added = HashRules { tool, command, locked }.apply(&package).added;

                    assert!(
                        added.iter().all(|hash| *hash == package.h1),
                        "{tool:?}, {command:?}, {supplier:?}: {locked:?} gains {added:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn archive_hashes_need_a_registry_a_trusted_mirror_or_an_entry_without_checksums() {
        for (command, supplier, locked, added) in [
            (HashCommand::Lock, Supplier::Registry, "Aab", "Dd"),
            (HashCommand::LockFromTrustedMirror, Supplier::Mirror, "Aab", "Dd"),
            (HashCommand::Lock, Supplier::Mirror, "Aa", "Dd"),
            (HashCommand::Lock, Supplier::Mirror, "Aab", ""),
            (HashCommand::Lock, Supplier::Mirror, "bd", "A"),
        ] {
            let rules = HashRules { tool: Tool::Tofu, command, locked: &hashes(locked) };
            let update = rules.apply(&repacked(supplier, ""));

            assert_eq!(update.added, hashes(added), "{command:?}, {supplier:?}, {locked}");
        }
    }

    #[test]
    fn replaced_release_adds_no_checksums() {
        for (command, supplier, locked, withdrawn, added) in [
            (HashCommand::Lock, Supplier::Registry, "ade", 2, "A"),
            (HashCommand::LockCheck, Supplier::Mirror, "Aabd", 1, ""),
            (HashCommand::Install, Supplier::Registry, "Aabd", 1, ""),
            (HashCommand::InstallLocked, Supplier::Registry, "Ad", 1, ""),
            // `d` may be a custom build.
            (HashCommand::Install, Supplier::Registry, "Aabcd", 0, ""),
            (HashCommand::Install, Supplier::Registry, "Ad", 0, "abc"),
        ] {
            let rules = HashRules { tool: Tool::Terraform, command, locked: &hashes(locked) };
            let update = rules.apply(&package(supplier));

            assert_eq!(update.withdrawn, withdrawn, "{command:?}, {locked}");
            assert_eq!(update.added, hashes(added), "{command:?}, {locked}");
        }
    }

    #[test]
    fn hash_is_unlisted_only_beside_new_checksums_of_other_packages() {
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
                platforms: [].into(),
                trust,
            },
            trust: SourceTrust::Trusted,
        };

        let archive = ["zh:own", "h1:zip"].map(hash);
        let locked = |tool, host, trust| {
            let published = meta(host, trust).published_hashes();
            let unpacked = HashedPackage::unpacked(hash("h1:dir"), Supplier::Mirror);
            let package = HashedPackage { archive: archive.to_vec(), published, ..unpacked };
            let rules = HashRules { tool, command: HashCommand::Install, locked: &[] };
            rules.apply(&package).added.iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        let own = "registry.opentofu.org";
        let other = "example.com";

        let plain = ["h1:dir"];
        assert_eq!(locked(Tool::Terraform, own, HashTrust::All), plain);

        let matched = ["h1:dir", "zh:own"];
        assert_eq!(locked(Tool::Tofu, own, HashTrust::Matching), matched);
        assert_eq!(locked(Tool::Tofu, other, HashTrust::All), matched);

        let all = ["h1:dir", "zh:other", "zh:own"];
        assert_eq!(locked(Tool::Tofu, own, HashTrust::All), all);
    }
}
