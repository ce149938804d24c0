//! The rules for the contents of an entry. Few apply to reading, because a stored catalog has to open
//! even if a later release would not have written it.

use std::sync::Arc;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::Sha256Digest;
use provender_protocols::git::is_branch_or_tag;

use crate::{Catalog, CatalogId, Entry, EntryContents, ModulePackage, ProviderRelease};

/// Leaves room for suffixes in the 255 bytes that file systems allow.
const MAX_NAME_LEN: usize = 150;

impl Catalog {
    /// Checks the entries and records that differ from those of the stored catalog `earlier`. Every
    /// writer passes this, so none can store a catalog that does not open.
    ///
    /// Fails with kind `Verification` if one of them is invalid.
    pub fn validate_changes(&self, earlier: &Self) -> Result<(), Diagnostic> {
        for id in self.changed_since(earlier) {
            let Some(entry) = self.get(&id) else { continue };
            self.validate_addition(entry, earlier.get(&id))?;
        }

        // A record may hold an old odd entry, so it only has to be readable.
        let records = self.records.iter().filter(|(id, record)| {
            earlier.records.get(id).is_none_or(|old| !Arc::ptr_eq(old, record))
        });
        let reserved = self.reserved.values().map(|reservation| &reservation.entry);
        for entry in records.map(|(_, record)| record.as_ref()).chain(reserved) {
            let checked = entry.contents.check_readable(&self.id);
            checked.map_err(|reason| self.invalid_error(entry, reason))?;
        }

        Ok(())
    }

    /// Fails with kind `Verification` if `entry` may not take the place of the `stored` one.
    pub(crate) fn validate_addition(
        &self,
        entry: &Entry,
        stored: Option<&Entry>,
    ) -> Result<(), Diagnostic> {
        let checked = entry.contents.check_addition(&self.id, stored.map(Entry::contents));
        checked.map_err(|reason| self.invalid_error(entry, reason))
    }

    /// Whether a transfer has to leave out `entry`, because an earlier release has stored it with two
    /// spellings of one platform, and this catalog lacks one of them.
    pub fn lacks_odd_entry(&self, entry: &Entry) -> bool {
        let stored = self.get(&entry.id()).and_then(Entry::release);
        entry.release().is_some_and(|release| release.adds_second_spelling(stored))
    }

    fn invalid_error(&self, entry: &Entry, reason: &str) -> Diagnostic {
        let name = self.entry_name(entry);
        ErrorKind::Verification.error(format!("cannot mirror {name}: {reason}"))
    }
}

impl EntryContents {
    /// Fails if these contents do not belong into `catalog`, or cannot become file names and URLs.
    pub(crate) fn check_readable(&self, catalog: &CatalogId) -> Result<(), &'static str> {
        match (catalog, self) {
            (CatalogId::Provider(addr), Self::Provider(release)) => {
                release.checksums.check_covers(release.packages.keys())?;

                let platforms = release.packages.keys().map(|platform| platform.to_string().len());
                let rest = addr.ty().len() + platforms.max().unwrap_or(0);
                check_file_name(&release.version.to_string(), rest)
            }
            (CatalogId::Module(_), Self::Module(release)) => {
                release.package.iter().try_for_each(check_subdir)?;
                check_file_name(&release.version.to_string(), 0)
            }
            (CatalogId::Archive(_), Self::Archive(archive)) => check_subdir(&archive.package),
            (CatalogId::Repository(id), Self::Repository(repository)) => {
                // Clients find a repository by the digest, but `deny` blocks match its name.
                if Sha256Digest::compute(repository.source.as_bytes()) != *id {
                    return Err("the repository has another name than its catalog");
                }
                Ok(())
            }
            _ => Err("an entry is of another kind than its catalog"),
        }
    }

    /// Like `check_readable`, and fails if what these contents add to the `stored` ones breaks
    /// a rule. What is stored already may break it.
    pub fn check_addition(
        &self,
        catalog: &CatalogId,
        stored: Option<&Self>,
    ) -> Result<(), &'static str> {
        self.check_readable(catalog)?;

        match self {
            Self::Provider(release) => {
                let stored = if let Some(Self::Provider(old)) = stored { Some(old) } else { None };
                if release.adds_second_spelling(stored) {
                    return Err("two of its platforms differ only in case");
                }
            }
            Self::Repository(repository) => {
                let is_stored = |name: &String| matches!(stored, Some(Self::Repository(old)) if old.refs.contains_key(name));
                // A ref named `refs` would displace all others.
                if !repository.refs.keys().all(|name| is_branch_or_tag(name) || is_stored(name)) {
                    return Err("a ref is neither a branch nor a tag");
                }
            }
            Self::Module(_) | Self::Archive(_) => {}
        }

        Ok(())
    }
}

impl ProviderRelease {
    /// The platform of this release that differs from `platform` only in case. In a filesystem mirror,
    /// the tools lower-case the names of archives, and take one for the other (facts/providers 6.4).
    pub(crate) fn other_spelling(&self, platform: &Platform) -> Option<&Platform> {
        self.packages.keys().find(|other| {
            *other != platform
                && other.os().eq_ignore_ascii_case(platform.os())
                && other.arch().eq_ignore_ascii_case(platform.arch())
        })
    }

    fn adds_second_spelling(&self, stored: Option<&Self>) -> bool {
        self.packages.keys().any(|platform| {
            stored.is_none_or(|stored| !stored.packages.contains_key(platform))
                && self.other_spelling(platform).is_some()
        })
    }
}

/// Fails unless `version` and `rest` further bytes can be the name of a file in a mirror.
fn check_file_name(version: &str, rest: usize) -> Result<(), &'static str> {
    if version.len() + rest > MAX_NAME_LEN {
        return Err("the name of the package is too long for the files of a mirror");
    }
    if version.to_ascii_lowercase().strip_suffix(".json").is_some() {
        return Err("the version ends with `.json`, like the index files of a mirror");
    }

    Ok(())
}

/// Fails if `subdir` could mean one thing to our checks and another to the tools. It goes into the
/// download URL unescaped, where a `?` would start the query.
fn check_subdir(package: &ModulePackage) -> Result<(), &'static str> {
    let subdir = package.subdir.as_deref().unwrap_or_default();
    if subdir.contains('?') || subdir.split(['/', '\\']).any(|part| part == "..") {
        return Err("the directory of a module has a `?` or a `..` part");
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A catalog whose only version has these platforms.
    fn catalog(platforms: &str) -> Catalog {
        let package = json!({
            "filename": "a", "sha256": "a".repeat(64), "size": 1, "h1": "h1:a",
            "verdict": { "kind": "unauthenticated" },
        });
        let packages: serde_json::Map<_, _> =
            platforms.split_whitespace().map(|name| (name.to_owned(), package.clone())).collect();

        let entry =
            json!({ "contents": { "provider": { "version": "1.0.0", "packages": packages } } });
        let document = json!({ "format": 1, "id": "providers/a.test/acme/net", "keys": [], "entries": [entry] });
        Catalog::parse(document.to_string().as_bytes()).unwrap()
    }

    #[test]
    fn rule_applies_only_to_what_a_writer_adds() {
        for (stored, changed, is_valid) in [
            ("", "Linux_amd64", true),
            ("", "Linux_amd64 linux_amd64", false),
            ("Linux_amd64", "Linux_amd64 linux_amd64", false),
            ("Linux_amd64", "linux_amd64", true),
            ("Linux_amd64 linux_amd64", "Linux_amd64 linux_amd64 darwin_arm64", true),
            ("Linux_amd64 linux_amd64", "Linux_amd64 linux_amd64 LINUX_amd64", false),
            ("Linux_amd64 linux_amd64", "linux_amd64", true),
        ] {
            let result = catalog(changed).validate_changes(&catalog(stored));
            assert_eq!(result.is_ok(), is_valid, "{stored} to {changed}");
        }
    }

    #[test]
    fn subdir_may_have_neither_a_query_nor_a_parent() {
        let catalog = "modules/a.test/acme/vpc/aws".parse().unwrap();

        for (subdir, is_valid) in [
            ("modules/a b@1#2%20", true),
            ("a..b/..c", true),
            ("x?archive=tgz", false),
            ("x/..", false),
            (r"x\..\y", false),
        ] {
            let package =
                serde_json::json!({ "sha256": "a".repeat(64), "size": 1, "subdir": subdir });
            let release = serde_json::json!({ "version": "1.0.0", "package": package });
            let contents = EntryContents::Module(serde_json::from_value(release).unwrap());

            assert_eq!(contents.check_readable(&catalog).is_ok(), is_valid, "{subdir}");
        }
    }
}
