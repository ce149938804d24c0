//! Archives that have non-standard file names, or that are stored outside the mirror.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_protocols::signature::{Shasums, Verdict};

use crate::layout::UNLISTED_DIR;
use crate::{
    Catalog, CatalogId, ChecksumsLayout, Entry, EntryContents, EntryId, MirrorPath, ModulePackage,
    PackageFile, ProviderPackage, ProviderRelease,
};

/// The name that another program has given an archive, relative to the provider's directory.
///
/// The path stays in that directory, and is not the name of an index file or a hidden file.
/// Otherwise a hostile index could make the mirror move or delete other files (promise 2).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct AdoptedArchivePath(String);

/// An archive that an index lists, but that the mirror does not manage. It is never read or
/// deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalArchive {
    /// The archive's URL, as written in `VERSION.json`. Never used as a path.
    pub url: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hashes: Vec<PackageHash>,
}

impl TryFrom<String> for AdoptedArchivePath {
    type Error = &'static str;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        let lower_case = name.to_lowercase();
        let is_valid = MirrorPath::new(&name).is_some()
            && lower_case.strip_suffix(".zip").is_some()
            && !lower_case.starts_with(UNLISTED_DIR)
            && !name.split('/').any(|part| part.starts_with('.'))
            && !name.contains(|character: char| character == ':' || character.is_control());

        if is_valid { Ok(Self(name)) } else { Err("the name of an archive is invalid") }
    }
}

impl fmt::Display for AdoptedArchivePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Whether the `listed` hashes of an index rule out an archive with the `actual` ones. One match is
/// enough (facts/providers 8.7).
pub fn contradicts(listed: &[PackageHash], actual: &[PackageHash]) -> bool {
    listed.iter().any(|hash| hash.scheme() != HashScheme::Other)
        && !listed.iter().any(|hash| actual.contains(hash))
}

impl Catalog {
    /// The provider versions, whatever their status.
    pub fn releases(&self) -> impl Iterator<Item = &ProviderRelease> {
        self.entries().filter_map(Entry::release)
    }

    /// The record of the provider package in `file`; `None` if this catalog has no such package.
    pub fn provider_package(&self, file: &PackageFile) -> Option<&ProviderPackage> {
        self.get(&file.entry)?.release()?.packages.get(file.platform.as_ref()?)
    }

    /// The external archive of a package.
    pub fn external(&self, id: &PackageId) -> Option<&ExternalArchive> {
        self.release(&id.version)?.external.get(&id.platform)
    }

    /// Returns `file` with the path at which it is really stored. That path differs if the archive
    /// was adopted under a non-standard name, or is named after the subdirectory of its module.
    pub fn stored_file(&self, file: &PackageFile) -> PackageFile {
        let foreign_path = || {
            self.provider_package(file)?.foreign_name.as_ref()?;
            let mut files = self.files_of(&file.entry).into_iter();
            files.find(|stored| stored.platform == file.platform).map(|stored| stored.path)
        };

        let module_path = || {
            let package = self.get(&file.entry)?.contents.module_package()?;
            Some(file.path.with_file_name(&package.file_name()))
        };

        let path = foreign_path().or_else(module_path);
        PackageFile { path: path.unwrap_or_else(|| file.path.clone()), ..file.clone() }
    }

    /// A copy in which every package has its standard name. Other names, and the unknown fields of
    /// index files, apply only to the storage that has them.
    #[must_use]
    pub fn with_standard_names(&self) -> Self {
        let mut catalog = self.clone();
        for release in self.releases().filter(|release| release.has_foreign_names()) {
            let Some(release) = catalog.release_mut(release) else { continue };
            release.remove_foreign_names();
        }

        // Deleting a reserved version deletes the files that its record names.
        catalog.reserved_releases_mut().for_each(ProviderRelease::remove_foreign_names);
        catalog.remove_subdir_names();
        catalog.index_fields.clear();
        catalog
    }

    /// Chooses the file name for `new` contents. A package that the catalog has keeps its name.
    pub fn name_package(&self, new: &mut EntryContents) {
        let stored = self.get(&new.id()).and_then(|entry| entry.contents.module_package());
        let Some(package) = new.module_package_mut() else { return };

        let same = stored
            .filter(|stored| stored.sha256 == package.sha256 && stored.subdir == package.subdir);
        package.named_by_subdir =
            same.map_or(package.subdir.is_some(), |same| same.named_by_subdir);
    }

    /// The listed archives that are called `module.zip`, although their module is in a subdirectory.
    pub fn misnamed_files(&self) -> Vec<PackageFile> {
        let is_misnamed = |entry: &&Entry| {
            entry.status.is_listed()
                && entry
                    .contents
                    .module_package()
                    .is_some_and(|package| package.subdir.is_some() && !package.named_by_subdir)
        };
        self.entries().filter(is_misnamed).flat_map(|entry| entry.files(&self.id)).collect()
    }

    /// Names the archive of a version after its subdirectory, if it has one. Storing the catalog moves
    /// the file.
    pub fn name_by_subdir(&mut self, id: &EntryId) {
        if let Some(package) =
            self.get_mut(id).and_then(|entry| entry.contents.module_package_mut())
        {
            package.named_by_subdir = package.subdir.is_some();
        }
    }

    /// Calls the archives of all entries, records and reservations `module.zip`.
    fn remove_subdir_names(&mut self) {
        let shared = self.entries.values_mut().chain(self.records.values_mut());
        let named = shared.filter(|entry| {
            entry.contents.module_package().is_some_and(|package| package.named_by_subdir)
        });
        let reserved = self.reserved.values_mut().map(|reservation| &mut reservation.entry);

        for entry in named.map(Arc::make_mut).chain(reserved) {
            if let Some(package) = entry.contents.module_package_mut() {
                package.named_by_subdir = false;
            }
        }
    }

    /// A copy without external archives, and without the listed versions that have nothing else.
    #[must_use]
    pub fn without_external(&self) -> Self {
        let mut catalog = self.clone();
        for entry in self.entries().filter(|entry| entry.has_external()) {
            let Some(release) = entry.release() else { continue };

            if release.packages.is_empty() && entry.status.is_listed() {
                catalog.forget(&entry.id());
            } else if let Some(release) = catalog.release_mut(release) {
                release.external.clear();
            }
        }

        catalog.reserved_releases_mut().for_each(|release| release.external.clear());
        catalog
    }

    fn reserved_releases_mut(&mut self) -> impl Iterator<Item = &mut ProviderRelease> {
        self.reserved.values_mut().filter_map(|reservation| reservation.entry.release_mut())
    }

    /// This catalog's release with the version of `other`.
    fn release_mut(&mut self, other: &ProviderRelease) -> Option<&mut ProviderRelease> {
        self.get_mut(&EntryId::Provider(other.version.clone()))?.release_mut()
    }
}

impl Entry {
    pub fn release(&self) -> Option<&ProviderRelease> {
        if let EntryContents::Provider(release) = &self.contents { Some(release) } else { None }
    }

    pub(crate) fn release_mut(&mut self) -> Option<&mut ProviderRelease> {
        if let EntryContents::Provider(release) = &mut self.contents { Some(release) } else { None }
    }

    pub fn has_external(&self) -> bool {
        self.release().is_some_and(|release| !release.external.is_empty())
    }
}

impl EntryContents {
    /// The package of a registry module's version.
    fn module_package(&self) -> Option<&ModulePackage> {
        if let Self::Module(release) = self { release.package.as_ref() } else { None }
    }

    fn module_package_mut(&mut self) -> Option<&mut ModulePackage> {
        if let Self::Module(release) = self { release.package.as_mut() } else { None }
    }
}

impl ProviderRelease {
    /// Whether `VERSION.json` has something to list.
    pub fn has_archives(&self) -> bool {
        !self.packages.is_empty() || !self.external.is_empty()
    }

    pub fn has_foreign_names(&self) -> bool {
        self.packages.values().any(|package| package.foreign_name.is_some())
    }

    pub(crate) fn remove_foreign_names(&mut self) {
        self.packages.values_mut().for_each(|package| package.foreign_name = None);
    }

    /// Compares the unauthenticated packages with the publisher's SHA256SUMS, which covers all
    /// platforms. A matching package gets its file name from SHA256SUMS, and the verdict of the
    /// other packages.
    pub(crate) fn compare_with_checksums(&mut self, catalog: &CatalogId) {
        let (CatalogId::Provider(addr), ChecksumsLayout::Joint(checksums)) =
            (catalog, &self.checksums)
        else {
            return;
        };

        let (unknown, known): (Vec<_>, Vec<_>) = (self.packages.iter_mut())
            .partition(|(_, package)| package.verdict == Verdict::Unauthenticated);
        let Some((_, known)) = known.first() else { return };
        if unknown.is_empty() {
            return;
        }

        let sums = Shasums::parse(&checksums.document);
        let digests = sums.digests();
        for (platform, package) in unknown {
            let id = PackageId {
                addr: addr.clone(),
                version: self.version.clone(),
                platform: Platform::clone(platform),
            };

            let name = (digests.iter())
                .filter(|(_, digest)| **digest == package.sha256)
                .map(|(name, _)| String::from_utf8_lossy(name).into_owned())
                .find(|name| id.matches_filename(name));
            if let Some(name) = name {
                package.filename = name;
                package.verdict = known.verdict.clone();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalog_names_only_archives_below_the_provider() {
        for (name, is_valid) in [
            ("net.zip", true),
            ("files/net 1.0.0.ZIP", true),
            ("../dns/net.zip", false),
            ("/net.zip", false),
            ("files//net.zip", false),
            ("files\\..\\net.zip", false),
            ("c:net.zip", false),
            (".git/net.zip", false),
            ("unlisted/net.zip", false),
            ("index.json", false),
            ("1.0.0/download/linux/amd64", false),
        ] {
            let parsed = serde_json::from_value::<AdoptedArchivePath>(name.into());
            assert_eq!(parsed.is_ok(), is_valid, "{name}");
        }
    }
}
