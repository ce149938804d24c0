//! The one rule for adding packages to a catalog.

use std::mem;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::merge_release::{Overwrite, add_release};
use crate::{Catalog, Entry, EntryContents, ModulePackage, MovingTags, Status, UpstreamChanges};

/// What to do about a release that differs from the mirror's. `mirror verify --fix` and `serve` report
/// that, too, and have no `--replace`.
pub const REPLACE_HINT: &str = "after finding the cause, add `--replace` to the command that fills the mirror, as in `provender mirror --replace`";

impl Catalog {
    /// Adds verified `contents` to their entry, or creates it as listed. Returns whether the
    /// catalog has changed. It pins no key; `merge_signed` does.
    ///
    /// Platforms, bundles and refs are added to an existing entry. An entry that was held back is
    /// listed once it has a package; other statuses stay. If `overwrite` allows other bytes than
    /// the entry has, the contradicting packages leave the entry, and storing the catalog deletes
    /// their files. Nothing replaces a published version, because clients have locked its hashes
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
    pub(crate) fn merge_entry(
        &mut self,
        new: Entry,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        self.validate_addition(&new, self.get(&new.id()))?;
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

    fn merge_contents(
        &mut self,
        contents: EntryContents,
        overwrite: Overwrite,
    ) -> Result<bool, Diagnostic> {
        let mut entry = Entry::new(contents);
        self.name_package(&mut entry.contents);

        if let Some(conflict) = self.conflict_with_removed(&entry) {
            if overwrite == Overwrite::Refuse {
                return Err(replaced_error(&self.entry_name(&entry), &conflict));
            }
            self.records.remove(&entry.id());
        }

        let moving = entry.contents.repository().map(|new| new.moving_tags.clone());
        if let Some(stored) = self.get(&entry.id()) {
            let added = mem::replace(&mut entry, stored.clone()).contents;
            if let Some(conflict) = entry.contents.add(added, overwrite) {
                if overwrite == Overwrite::Refuse {
                    return Err(replaced_error(&self.entry_name(stored), &conflict));
                }
                entry.upstream = UpstreamChanges::default();
            }

            // Together, the two may exceed a limit, and the catalog could not be read again.
            self.validate_addition(&entry, Some(stored))?;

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

        self.forget_moving_tags(&moving.unwrap_or_default());
        if self.removed(&entry.id()) == Some(&entry.contents) {
            self.records.remove(&entry.id());
        }

        self.insert(entry.with_moving_tags(MovingTags::new()));
        Ok(true)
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

/// The error for the release `name`, whose `conflict` with the mirror needs `--replace`.
pub fn replaced_error(name: &str, conflict: &str) -> Diagnostic {
    ErrorKind::Verification
        .error(format!("{name} differs from what the mirror has: {conflict}"))
        .hint(REPLACE_HINT)
}

impl EntryContents {
    /// Merges `new` into these contents. If the two conflict, `new` wins, and a description of the
    /// conflict is returned. `overwrite` decides only about unsigned data, which causes no conflict.
    pub(crate) fn add(&mut self, new: Self, overwrite: Overwrite) -> Option<String> {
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

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use provender_foundation::hash::Sha256Digest;
    use provender_protocols::signature::Verdict;

    use super::*;
    use crate::{Checksums, ChecksumsLayout, ProviderPackage, ProviderRelease};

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
            checksums: if listed.is_empty() {
                ChecksumsLayout::None
            } else {
                ChecksumsLayout::Joint(checksums)
            },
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
    fn platform_in_another_case_replaces_the_stored_one_only_on_request() {
        let mut catalog = provider(Entry::new(release("A", "")));

        assert!(catalog.merge(release("a", "a"), Overwrite::Refuse).is_err());
        catalog.merge(release("a", "a"), Overwrite::Replace).unwrap();

        assert_eq!(catalog, provider(Entry::new(release("a", "a"))));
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
