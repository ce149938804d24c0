//! The one rule for adding packages to a catalog.

use std::collections::BTreeMap;
use std::mem;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::PackageHash;
use provender_protocols::signature::Shasums;

use crate::Overwrite;
use crate::catalog::separate::{add_separate, are_separate};
use crate::catalog::{
    Catalog, Checksums, Entry, EntryContents, ModulePackage, ProviderRelease, Status,
    UpstreamChanges, contradicts,
};

impl Catalog {
    /// Adds verified `contents` to their entry, or creates it as listed. Returns whether the
    /// catalog has changed. It pins no key; `merge_signed` does.
    ///
    /// Platforms, bundles and refs are added to an existing entry. An entry that was held back is
    /// listed once it has a package; other statuses stay. If `overwrite` allows other bytes than
    /// the entry has, the contradicting packages leave the entry, and the caller deletes their
    /// files. Nothing replaces a published version, because clients have locked its hashes
    /// (promise 9).
    ///
    /// Fails with kind `Verification` if `contents` are invalid for this catalog, or contradict an
    /// entry that may not be replaced. The catalog is then unchanged, so a tampered release never
    /// reaches clients (promise 3).
    pub fn merge(
        &mut self,
        contents: EntryContents,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        self.merge_entry(Entry::new(contents), overwrite)
    }

    /// Like [`Self::merge`], for the contents of `new`. The version becomes published if `new` is, or
    /// if it was reserved. No other field of `new` counts, apart from its provenance.
    pub(super) fn merge_entry(
        &mut self,
        new: Entry,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        self.validate(&new)?;
        let unchanged = self.unchanged_contents(&new)?;

        let id = new.id();
        let is_published = new.is_published() || unchanged.is_some();
        let has_changed = match unchanged {
            Some(contents) => self.merge_contents(contents, Overwrite::Refuse)?,
            None => self.merge_contents(new.contents, overwrite)?,
        };

        if is_published {
            self.mark_published(&id, new.provenance);
        }
        Ok(has_changed)
    }

    fn validate(&self, entry: &Entry) -> Result<(), Diagnostic> {
        entry.contents.validate(&self.id).map_err(|reason| {
            let name = self.entry_name(entry);
            ErrorKind::Verification.error(format!("cannot mirror {name}: {reason}"))
        })
    }

    fn merge_contents(
        &mut self,
        contents: EntryContents,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        let mut entry = Entry::new(contents);
        if let Some(conflict) = self.conflict_with_evicted(&entry) {
            if overwrite == Overwrite::Refuse {
                return Err(self.replaced_error(&entry, &conflict));
            }
            self.evicted.remove(&entry.id());
        }

        if let Some(stored) = self.get(&entry.id()) {
            let added = mem::replace(&mut entry, stored.clone()).contents;
            if let Some(conflict) = entry.contents.add(added, overwrite) {
                if overwrite == Overwrite::Refuse {
                    return Err(self.replaced_error(stored, &conflict));
                }
                entry.upstream = UpstreamChanges::default();
            }

            // Together, the two may exceed a limit, and the catalog could not be read again.
            self.validate(&entry)?;

            if let Some(release) = entry.release_mut() {
                release.compare_with_checksums(&self.id);
            }
            if matches!(entry.status, Status::HeldBack { .. }) && !entry.files(&self.id).is_empty()
            {
                entry.status = Status::Listed;
            }
            if entry == *stored {
                return Ok(false);
            }
        }

        if self.evicted(&entry.id()) == Some(&entry.contents) {
            self.evicted.remove(&entry.id());
        }

        self.insert(entry);
        Ok(true)
    }

    /// The error for an entry that would change. `mirror verify --fix` and `serve` report it, too, and
    /// have no `--replace`.
    fn replaced_error(&self, entry: &Entry, conflict: &str) -> Diagnostic {
        let name = self.entry_name(entry);
        ErrorKind::Verification
            .error(format!("{name} differs from what the mirror has: {conflict}"))
            .hint("after finding the cause, add `--replace` to the command that fills the mirror, as in `provender mirror --replace`")
    }

    /// The address and version of an entry, or its source, for messages.
    pub fn entry_name(&self, entry: &Entry) -> String {
        match &entry.contents {
            EntryContents::Provider(release) => format!("{} {}", self.name(), release.version),
            EntryContents::Module(release) => format!("{} {}", self.name(), release.version),
            EntryContents::Repository(repository) => repository.source.clone(),
            EntryContents::Archive(archive) => archive.source.clone(),
        }
    }
}

impl EntryContents {
    /// Merges `new` into these contents. If the two conflict, `new` wins, and a description of the
    /// conflict is returned. `overwrite` decides only about unsigned data, which causes no conflict.
    pub(super) fn add(&mut self, new: Self, overwrite: Overwrite) -> Option<String> {
        match (self, new) {
            (Self::Provider(old), Self::Provider(new)) => add_release(old, new, overwrite),
            (Self::Module(old), Self::Module(new)) => {
                old.released = old.released.max(new.released);
                let new = new.package?;
                replace_package(old.package.get_or_insert_with(|| new.clone()), new)
            }
            (Self::Archive(old), Self::Archive(new)) => {
                replace_package(&mut old.package, new.package)
            }
            (Self::Repository(old), Self::Repository(new)) => {
                old.add(new).map(|tag| format!("its tag `{tag}` has moved"))
            }
            (old, new) => {
                *old = new;
                Some("it is of another kind".to_owned())
            }
        }
    }
}

fn replace_package(old: &mut ModulePackage, new: ModulePackage) -> Option<String> {
    let conflict = if old.sha256 == new.sha256 {
        (old.subdir != new.subdir).then(|| "it is in another directory of its package".to_owned())
    } else {
        Some(format!("its SHA-256 is {}, not {}", new.sha256, old.sha256))
    };

    *old = new;
    conflict
}

fn add_release(
    old: &mut ProviderRelease,
    mut new: ProviderRelease,
    overwrite: Overwrite,
) -> Option<String> {
    let conflict = new.packages.iter().find_map(|(platform, package)| {
        let got = package.sha256;
        let expected = old.packages.get(platform)?.sha256;
        (got != expected).then(|| format!("the SHA-256 for {platform} is {got}, not {expected}"))
    });

    let conflict = conflict.or(replace_external(old, &new));

    old.released = old.released.max(new.released);
    if !new.protocols.is_empty() {
        old.protocols = mem::take(&mut new.protocols);
    }

    let contradiction = if are_separate(old, &new) {
        add_separate(old, &mut new, overwrite);
        None
    } else {
        add_checksums(old, &mut new, overwrite)
    };

    add_packages(old, new);
    old.join_single_document();
    conflict.or(contradiction)
}

/// Removes the external archives whose platforms `new` has. Returns the description of a conflict.
fn replace_external(old: &mut ProviderRelease, new: &ProviderRelease) -> Option<String> {
    let mut conflict = None;
    for (platform, package) in &new.packages {
        let Some(external) = old.external.remove(platform) else { continue };

        if contradicts(&external.hashes, &[package.h1.clone(), PackageHash::zh(package.sha256)]) {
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
pub(super) fn keep_reported(old: &Checksums, new: &mut Checksums, overwrite: Overwrite) {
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
    for stored in old.all_checksums() {
        let separate =
            new.packages.values_mut().filter_map(|package| package.checksums.as_deref_mut());
        for added in new.checksums.iter_mut().chain(separate) {
            keep_reported(stored, added, overwrite);
        }
    }
    if new.all_checksums().eq(old.all_checksums())
        && new.separate_platforms == old.separate_platforms
    {
        return None;
    }

    let is_signed = |release: &ProviderRelease| !release.signing_keys().is_empty();
    let dropped = unlisted(old, new);
    let added = unlisted(new, old);
    let is_weaker = !new.has_checksums() || is_signed(old) && !is_signed(new);
    if old.has_checksums() && added.is_empty() && (is_weaker || !dropped.is_empty()) {
        new.remove_checksums();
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

    old.packages.retain(|platform, _| !dropped.contains(platform));
    old.remove_checksums();
    old.checksums.clone_from(&new.checksums);
    old.separate_platforms.clone_from(&new.separate_platforms);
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

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use provender_foundation::hash::Sha256Digest;
    use provender_protocols::signature::Verdict;

    use super::*;
    use crate::catalog::ProviderPackage;

    fn digest(text: &str) -> Sha256Digest {
        Sha256Digest::compute(text.as_bytes())
    }

    /// Each word is a package. Its first letter is the platform, and the whole word its content.
    fn release(packages: &str, listed: &str) -> EntryContents {
        let package = |word: &str| {
            let package = ProviderPackage {
                filename: word.to_owned(),
                foreign_name: None,
                sha256: digest(word),
                size: 1,
                h1: from_value(json!("h1:a")).unwrap(),
                h1_reported: false,
                from_directory: false,
                verdict: Verdict::Checksum,
                checksums: None,
            };
            (format!("linux_{}", &word[..1]).parse().unwrap(), package)
        };

        let lines = listed.split_whitespace().map(|word| format!("{}  {word}\n", digest(word)));
        let document = lines.collect::<Vec<_>>().concat().into_bytes();
        let checksums = Checksums {
            document,
            signature: Vec::new(),
            key: None,
            signed_at: None,
            reported: [].into(),
        };

        EntryContents::Provider(ProviderRelease {
            checksums: (!listed.is_empty()).then_some(checksums),
            packages: packages.split_whitespace().map(package).collect(),
            ..ProviderRelease::new("1.0.0".parse().unwrap())
        })
    }

    fn catalog(id: &str, entry: Entry) -> Catalog {
        let mut catalog = Catalog::new(id.parse().unwrap());
        catalog.insert(entry);
        catalog
    }

    fn provider(entry: Entry) -> Catalog {
        catalog("providers/example.com/acme/net", entry)
    }

    #[test]
    fn release_ends_with_one_document_that_lists_all_its_packages() {
        // Stored, added and resulting (packages, SHA256SUMS), and whether that is a conflict.
        for (stored, added, result, is_conflict) in [
            (("a", "a b"), ("a", "a b"), ("a", "a b"), false),
            (("a", "a b"), ("b", "a b"), ("a b", "a b"), false),
            (("a", "a"), ("b", "a b"), ("a b", "a b"), false),
            (("a b", "a b"), ("a", "a"), ("a b", "a b"), false),
            (("a", ""), ("b", "a b"), ("a b", "a b"), false),
            (("a", "a b"), ("b", ""), ("a b", "a b"), false),
            (("a", ""), ("b", ""), ("a b", ""), false),
            (("a", "a b"), ("b", "a2 b"), ("a b", "a b"), false),
            (("a", ""), ("a2", ""), ("a2", ""), true),
            (("a b", "a b"), ("a2", "a2 b2"), ("a2", "a2 b2"), true),
            (("a", "a b"), ("b2", "a2 b2"), ("b2", "a2 b2"), true),
            (("a", "a"), ("b", ""), ("b", ""), true),
        ] {
            let case = format!("{stored:?} + {added:?}");
            let before = provider(Entry::new(release(stored.0, stored.1)));
            let mut catalog = before.clone();
            let added = release(added.0, added.1);

            let mut changed = catalog.merge(added.clone(), Overwrite::Refuse);
            assert_eq!(changed.is_err(), is_conflict, "{case}");
            if is_conflict {
                assert_eq!(catalog, before, "{case}");
                changed = catalog.merge(added, Overwrite::Replace);
            }

            assert_eq!(changed.unwrap(), stored != result, "{case}");
            assert_eq!(catalog, provider(Entry::new(release(result.0, result.1))), "{case}");
        }
    }

    #[test]
    fn adding_a_package_lists_a_held_back_version_but_not_a_denied_one() {
        let held_back = Status::HeldBack { until: None };
        let denied = Status::Denied { reason: None };

        for (status, packages, expected) in [
            (&held_back, "a", &Status::Listed),
            (&held_back, "", &held_back),
            (&denied, "a", &denied),
        ] {
            let entry = Entry { status: status.clone(), ..Entry::new(release("", "")) };
            let mut catalog = provider(entry);

            catalog.merge(release(packages, ""), Overwrite::Refuse).unwrap();
            assert_eq!(&catalog.entries().next().unwrap().status, expected);
        }
    }

    #[test]
    fn other_module_bytes_and_moved_tags_are_conflicts() {
        let module = |content: &str, subdir: &str| {
            let package = json!({ "sha256": digest(content), "size": 1, "subdir": subdir });
            json!({ "module": { "version": "1.0.0", "package": package } })
        };
        let repository = |name: &str, commit: &str| {
            let refs = json!({ name: commit.repeat(40) });
            json!({ "repository": { "source": "example.com/a", "refs": refs, "bundles": [] } })
        };

        let vpc = "modules/example.com/acme/vpc/aws";
        let git = &*format!("git/{}", digest("example.com/a"));

        for (id, stored, added, is_conflict) in [
            (vpc, module("a", "x"), module("a", "x"), false),
            (vpc, module("a", "x"), module("b", "x"), true),
            (vpc, module("a", "x"), module("a", "y"), true),
            (vpc, module("a", "x"), repository("refs/tags/v1", "a"), true),
            (git, repository("refs/heads/v1", "a"), repository("refs/heads/v1", "b"), false),
            (git, repository("refs/tags/v1", "a"), repository("refs/tags/v2", "b"), false),
            (git, repository("refs/tags/v1", "a"), repository("refs/tags/v1", "b"), true),
        ] {
            let mut catalog = catalog(id, Entry::new(from_value(stored).unwrap()));
            let result = catalog.merge(from_value(added.clone()).unwrap(), Overwrite::Refuse);
            assert_eq!(result.is_err(), is_conflict, "{added}");
        }
    }
}
