//! Compares the packages of a provider in a mirror with their records. Without records, as in
//! mirrors by other programs, archives and the index can only agree or disagree.

use std::collections::BTreeMap;
use std::path::Path;

use url::Url;

use crate::address::{PackageId, Platform};
use crate::archive::PackageContents;
use crate::hash::{HashScheme, PackageHash};
use crate::mirror::format::ProviderCatalogEntry;
use crate::mirror::store::MirrorStore;
use crate::mirror::verify::hashes::ComputedHashes;
use crate::mirror::verify::index_checks::{index_findings, missing_archives};
use crate::mirror::verify::index_files::index_file_findings;
use crate::mirror::verify::state::ProviderState;
use crate::project::format_hashes;
use crate::registry::ArchiveEntry;
use crate::report::{Finding, FindingKind, FindingSubject};
use crate::version::Version;

/// Which package each hash belongs to, as far as the mirror knows.
type HashOwners<'c> = BTreeMap<PackageHash, &'c (Version, Platform)>;

/// A provider in a mirror, with the facts about its packages.
pub(crate) struct ProviderChecks<'c> {
    pub(crate) state: &'c ProviderState,
    pub(crate) facts: &'c BTreeMap<PackageId, ComputedHashes>,
    owners: HashOwners<'c>,
}

impl<'c> ProviderChecks<'c> {
    pub(crate) fn new(
        state: &'c ProviderState,
        facts: &'c BTreeMap<PackageId, ComputedHashes>,
    ) -> Self {
        let mut owners = HashOwners::new();
        for key in state.there.archives.keys() {
            let id = state.id(key);
            let facts = facts.get(&id);
            let digest = facts.and_then(|it| it.digest).map(PackageHash::zh);
            let h1 = facts.and_then(sound).map(|it| it.h1_zip.clone());
            for hash in digest.into_iter().chain(h1) {
                owners.entry(hash).or_insert(key);
            }
        }
        Self { state, facts, owners }
    }

    /// All problems of the provider, except those of its proofs.
    pub(crate) fn findings(&self) -> Vec<Finding> {
        let there = &self.state.there;
        let mut findings = Vec::new();
        for (key, path) in &there.archives {
            if there.is_lower_cased(&self.state.addr, key) {
                findings.push(self.lower_cased(key, path));
            } else {
                findings.extend(self.archive(key, path));
                findings.extend(self.not_unpacked(key, path));
            }
        }
        findings.extend(missing_archives(self.state));
        findings.extend(if there.is_managed() {
            index_file_findings(self.state)
        } else {
            index_findings(self.state)
        });
        for (key, path) in &there.unpacked {
            findings.extend(self.unpacked(key, path));
        }
        for (key, path) in &there.elsewhere {
            findings.push(self.elsewhere(key, path));
        }
        let stray = there.stray.iter().map(|path| (FindingKind::UnexpectedFile, path));
        let leftovers = there.leftovers.iter().map(|path| (FindingKind::Leftover, path));
        findings.extend(leftovers.chain(stray).map(|(kind, path)| {
            Finding::new(kind, FindingSubject::provider(&self.state.addr)).at(path)
        }));
        findings
    }

    fn lower_cased(&self, key: &(Version, Platform), path: &Path) -> Finding {
        Finding::new(FindingKind::UnexpectedFile, &self.state.id(key))
            .at(path)
            .actual(&key.0.to_string().to_lowercase())
            .expected(&key.0)
            .because(
                "the tools lower-case the names of archives, so they read it as another version",
            )
    }

    /// The problems of an archive, and of its record or index entry.
    fn archive(&self, key: &(Version, Platform), path: &Path) -> Vec<Finding> {
        let id = self.state.id(key);
        if let Some(reason) = self.state.hidden(&key.0) {
            let why = format!("the version is {reason}, but the tools would install it from here");
            return vec![Finding::new(FindingKind::WrongIndex, &id).at(path).because(why)];
        }
        let facts = self.facts.get(&id);
        let record = self.state.catalog_entry(key);
        let other = match record {
            Some(record) => other_than_record(&id, (path, self.state.size(path)), record, facts),
            None => self.digest_mismatch(key, path),
        };
        if other.is_some() {
            return other.into_iter().collect();
        }
        let damaged = facts.and_then(|it| it.contents.as_ref()?.as_ref().err());
        let damaged =
            damaged.map(|text| Finding::new(FindingKind::Damaged, &id).at(path).actual(text));
        let more = match (record, self.state.entry(key)) {
            (Some(record), _) => self.other_h1(key, record).into_iter().collect(),
            // The record may be one that cannot be read, which is reported elsewhere.
            (None, _) if self.state.unreadable.contains(&key.0) => Vec::new(),
            (None, _) if self.listed_digest(key).is_some() => vec![
                Finding::new(FindingKind::Missing, &id)
                    .at(self.state.layout.catalog_dir(&id.addr).unchecked())
                    .because("the archive has no record, so `provender mirror` will not list it"),
            ],
            (None, Some(_)) if self.is_unsigned(key) => vec![
                Finding::new(FindingKind::Unsigned, &id)
                    .at(path)
                    .because("the provider is signed, but no signed document proves this package"),
            ],
            (None, Some(entry)) if !self.state.there.is_managed() => self.entry(key, path, entry),
            (None, _) => self.unknown(key, path).into_iter().collect(),
        };
        damaged.into_iter().chain(more).collect()
    }

    /// Reports a record with another `h1:` than the archive's, which clients would accept, too.
    fn other_h1(
        &self,
        key: &(Version, Platform),
        record: &ProviderCatalogEntry,
    ) -> Option<Finding> {
        let id = self.state.id(key);
        let right = &self.facts.get(&id).and_then(sound)?.h1_zip;
        let wrong = Some(&record.h1).filter(|h1| *h1 != right)?;
        let path = self.state.layout.catalog_entry(&id, record.sha256);
        Some(
            Finding::new(FindingKind::Mismatch, &id)
                .at(path.unchecked())
                .actual(wrong)
                .expected(right),
        )
    }

    /// Reports an archive that nothing describes.
    fn unknown(&self, key: &(Version, Platform), path: &Path) -> Option<Finding> {
        let there = &self.state.there;
        let is_unread = self.state.unread.contains(&key.0)
            || (there.documents.contains_key(&key.0) && !there.is_managed());
        // Unreadable documents are reported elsewhere.
        let is_told = is_unread && !self.state.documents.contains_key(&key.0);
        (!is_told).then(|| {
            Finding::new(FindingKind::UnexpectedFile, &self.state.id(key)).at(path).because(
                "neither an index nor a record describes it, but the tools would install it from here",
            )
        })
    }

    /// Whether only an index names the archive, although the provider is signed.
    fn is_unsigned(&self, key: &(Version, Platform)) -> bool {
        self.state.verifier.is_signed() && !self.is_verified_before(key)
    }

    /// Whether this machine has verified the archive before, so that no document is needed.
    fn is_verified_before(&self, key: &(Version, Platform)) -> bool {
        let id = self.state.id(key);
        let digest = self.facts.get(&id).and_then(|it| it.digest);
        digest.is_some_and(|it| self.state.verifier.was_verified_locally(&id, &PackageHash::zh(it)))
    }

    /// Checks the index entry of an archive in a mirror without records.
    fn entry(&self, key: &(Version, Platform), path: &Path, entry: &ArchiveEntry) -> Vec<Finding> {
        let id = self.state.id(key);
        let document = self.state.document_path(&key.0);
        let mut findings: Vec<Finding> = self.url(&id, entry, &document).into_iter().collect();
        let facts = self.facts.get(&id);
        let zh = facts.and_then(|it| it.digest).map(PackageHash::zh);
        let contents = facts.and_then(sound);
        let is_known = |hash: &&PackageHash| hash.scheme() != HashScheme::Other;
        if !entry.hashes.iter().any(|hash| is_known(&hash)) {
            findings.push(
                Finding::new(FindingKind::StaleIndex, &id)
                    .at(&document)
                    .because("it lists no hash for the archive, so clients accept any file"),
            );
        }
        for (scheme, right) in
            [(HashScheme::Zh, zh.as_ref()), (HashScheme::H1, contents.map(|it| &it.h1_zip))]
        {
            let listed_hashes = entry.hashes.iter().filter(|hash| hash.scheme() == scheme);
            let Some(right) = right else { continue };
            let mut wrong = listed_hashes.filter(|hash| *hash != right);
            let Some(wrong) = wrong.next() else { continue };
            findings.push(match contents {
                Some(contents) if *wrong == contents.h1_directory => {
                    let finding = Finding::new(FindingKind::Incomparable, &id).at(&document);
                    finding.actual(wrong).expected(right).because(
                        "clients compare the hash of the archive's own entries, but this is the hash of the unpacked directory",
                    )
                }
                Some(_) | None if !self.owners.contains_key(wrong) => {
                    // It is unknown which of the two is correct.
                    Finding::new(FindingKind::Mismatch, &id).at(path).actual(right).expected(wrong)
                }
                Some(_) | None => self.wrong_hash(key, wrong, right),
            });
        }
        findings
    }

    /// Reports a hash in an index that is not the archive's.
    fn wrong_hash(
        &self,
        key: &(Version, Platform),
        wrong: &PackageHash,
        right: &PackageHash,
    ) -> Finding {
        let id = self.state.id(key);
        let owner = self.owners.get(wrong).filter(|owner| **owner != key);
        let kind = if owner.is_some() { FindingKind::WrongIndex } else { FindingKind::Mismatch };
        let finding = Finding::new(kind, &id)
            .at(&self.state.document_path(&key.0))
            .actual(wrong)
            .expected(right);
        match owner {
            Some((version, platform)) => {
                finding.because(format!("it has the hash of {version} for `{platform}`"))
            }
            None => finding,
        }
    }

    /// Reports an index entry that leads to something other than the archive.
    fn url(&self, id: &PackageId, entry: &ArchiveEntry, document: &Path) -> Option<Finding> {
        let expected = self.state.layout.archive_url(id);
        // Mirrors by `terraform` have their documents beside the archives, even where ours do not.
        let bare = expected.rsplit('/').next().unwrap_or_default().to_owned();
        let fits = [&expected, &bare].into_iter().any(|it| is_same_reference(it, &entry.url));
        (!fits).then(|| {
            let finding = Finding::new(FindingKind::WrongIndex, id).at(document);
            finding.actual(&entry.url).expected(&expected).because("its `url` leads elsewhere")
        })
    }

    /// Reports an archive in a version's directory that is not unpacked there, where the tools only
    /// find unpacked files.
    fn not_unpacked(&self, key: &(Version, Platform), path: &Path) -> Option<Finding> {
        let id = self.state.id(key);
        let unpacked = self.state.layout.unpacked(&id);
        let is_on_disk = self.state.store.tree().local_dir().is_some();
        let is_needed = is_on_disk && unpacked.unchecked().parent() == path.parent();
        (is_needed && !self.state.there.unpacked.contains_key(key)).then(|| {
            Finding::new(FindingKind::Missing, &id)
                .at(unpacked.unchecked())
                .because("the tools do not find archives of versions with upper-case letters, so they need the unpacked files")
        })
    }

    /// Checks unpacked files, which the tools prefer to an archive (facts/providers 6.5).
    fn unpacked(&self, key: &(Version, Platform), path: &Path) -> Option<Finding> {
        let id = self.state.id(key);
        let facts = self.facts.get(&id)?;
        let finding = |kind| Finding::new(kind, &id).at(path);
        let h1 = match facts.directory.as_ref()? {
            Ok(h1) => h1,
            Err(text) => return Some(finding(FindingKind::Damaged).actual(text)),
        };
        match sound(facts) {
            Some(contents) if contents.h1_directory == *h1 => {
                let dir = self.state.store.tree().local_dir()?.join(path);
                // Hashing the files has reported what cannot be read.
                let page = MirrorStore::find_executable_page(dir.unchecked()).ok()??;
                Some(finding(FindingKind::UnexpectedFile).actual(&page).because("a web server could show or run this file"))
            }
            Some(contents) => Some(
                finding(FindingKind::Mismatch)
                    .actual(h1)
                    .expected(&contents.h1_directory)
                    .because("the archive beside it has different files, and the tools prefer the unpacked ones"),
            ),
            None if self.state.there.archives.contains_key(key) => None,
            None if self.state.verifier.was_verified_locally(&id, h1) => None,
            None => Some(finding(FindingKind::UnexpectedFile).actual(h1).because(
                "nothing proves the unpacked files, but the tools would install them from here",
            )),
        }
    }
}

impl ProviderChecks<'_> {
    /// Reports a package in a second place, which the tools may use instead.
    fn elsewhere(&self, key: &(Version, Platform), path: &Path) -> Finding {
        let id = self.state.id(key);
        let facts = self.facts.get(&id);
        let finding = |kind| Finding::new(kind, &id).at(path);
        let got = match facts.and_then(|it| it.elsewhere.get(path)) {
            Some(Err(text)) => return finding(FindingKind::Damaged).actual(text),
            Some(Ok(h1)) => Some(h1),
            None => None,
        };
        let usual = facts.and_then(sound).map(|it| &it.h1_directory);
        let usual = usual.or_else(|| facts?.directory.as_ref()?.as_ref().ok());
        match (got, usual) {
            (Some(got), Some(usual)) if got != usual => finding(FindingKind::Mismatch)
                .actual(got)
                .expected(usual)
                .because("the package is in two places, with different files"),
            _ => finding(FindingKind::UnexpectedFile)
                .because("the package is in two places, and the tools may install either"),
        }
    }
}

/// The contents of an archive, if the archive is valid.
fn sound(facts: &ComputedHashes) -> Option<&PackageContents> {
    facts.contents.as_ref()?.as_ref().ok()
}

/// Reports bytes that differ from the record.
fn other_than_record(
    id: &PackageId,
    (path, size): (&Path, u64),
    record: &ProviderCatalogEntry,
    facts: Option<&ComputedHashes>,
) -> Option<Finding> {
    let finding = || Finding::new(FindingKind::Mismatch, id).at(path);
    if size != record.size {
        let bytes = |size: u64| format!("{size} bytes");
        return Some(finding().actual(&bytes(size)).expected(&bytes(record.size)));
    }
    let digest = facts?.digest.filter(|digest| *digest != record.sha256)?;
    let (got, expected) = (PackageHash::zh(digest), PackageHash::zh(record.sha256));
    Some(finding().actual(&format_hashes(&[&got])).expected(&expected))
}

/// Whether `other` is a relative reference that leads to the same place as `one`.
fn is_same_reference(one: &str, other: &str) -> bool {
    if other.starts_with(['/', '\\']) || other.contains(':') {
        return false;
    }
    let base = Url::parse("https://mirror.invalid/a/b/c/d/").ok();
    let resolved = |text: &str| base.as_ref().and_then(|base| base.join(text).ok());
    resolved(one).is_some_and(|one| Some(one) == resolved(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_is_named_relative_to_its_index() {
        for (url, is_same) in [
            ("x.zip", true),
            ("./x.zip", true),
            ("https://mirror.invalid/a/b/c/d/x.zip", false),
            ("/a/b/c/d/x.zip", false),
            ("https:x.zip", false),
            ("../x.zip", false),
        ] {
            assert_eq!(is_same_reference("x.zip", url), is_same, "{url}");
        }
    }
}
