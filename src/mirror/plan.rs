//! The difference between a catalog and the files that exist. The plan alone decides whether a
//! mirror is consistent: `verify` fails unless it is empty, and every writer applies it.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::address::{PackageId, parse_packed_name};
use provender_foundation::hash::Sha256Digest;

use crate::catalog::{ProviderRelease, ReservationState};
use crate::index::{
    IndexFile, entry_files, is_checksums_file, is_download_response, is_misplaced_index,
    list_files, list_paths,
};
use crate::layout::{UNLISTED_DIR, is_os_metadata, provider_archive};
use crate::{Catalog, CatalogId, Entry, EntryId, MirrorPath, PackageFile};

/// The files in the directories of a catalog.
pub(crate) type ObservedFiles = BTreeMap<MirrorPath, ObservedFile>;

/// The size of a stored file, and its digest if the file was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ObservedFile {
    /// The size of the file, in bytes.
    pub(crate) size: u64,
    /// The file's digest; `None` if the file was not read.
    pub(crate) sha256: Option<Sha256Digest>,
}

/// The entries whose index files are compared by content. Other entries' index files are compared
/// by size. Version lists are always compared by content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IndexScope {
    /// The given entries, usually the ones that have just changed.
    Entries(BTreeSet<EntryId>),
    /// Every index file is read, which also finds changes that keep the size.
    All,
}

/// An index file that has to be written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IndexChange {
    /// The entry that the file describes; `None` for a file about the whole catalog, such as a
    /// version list.
    pub(crate) entry: Option<EntryId>,
    pub(crate) path: MirrorPath,
    /// Whether the file exists with other content.
    pub(crate) exists: bool,
}

/// The changes that would make the stored files agree with a catalog.
///
/// A backend creates the plan by comparing the catalog with a listing, and changes nothing while it
/// does. Writers apply the moves, writes and deletes, and `mirror verify` reports them as findings.
/// Applying a plan never downloads a missing package or deletes an unknown file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MirrorPlan {
    /// Packages of listed entries that do not exist. Only their origin has them.
    pub(crate) missing: Vec<PackageFile>,
    /// Packages whose size or digest differs from the catalog, each with the actual values.
    pub(crate) damaged: Vec<(PackageFile, ObservedFile)>,
    /// Packages that are at [`PackageFile::other_path`], because the status of their entry changed.
    pub(crate) moves: Vec<PackageFile>,
    /// Index files to write. The files of entries come before the version lists that refer to them.
    pub(crate) writes: Vec<IndexChange>,
    /// Index files that must not exist, and the packages of deleted versions.
    pub(crate) deletes: Vec<MirrorPath>,
    /// Files that are not in the catalog. A writer keeps them, since they may be another writer's.
    pub(crate) strays: Vec<MirrorPath>,
}

impl IndexScope {
    /// Compares only the lists of versions by content.
    pub(crate) const LISTS: Self = Self::Entries(BTreeSet::new());

    pub(crate) fn includes(&self, entry: &EntryId) -> bool {
        match self {
            Self::Entries(entries) => entries.contains(entry),
            Self::All => true,
        }
    }
}

impl MirrorPlan {
    /// Compares a catalog with the `observed` files, by digest where one is known, else by size.
    pub(crate) fn new(catalog: &Catalog, mut observed: ObservedFiles) -> Self {
        let mut plan = Self::default();

        for entry in catalog.entries() {
            let is_listed = entry.status().is_listed();
            for file in entry.files(&catalog.id) {
                plan.compare_package(file, is_listed, &mut observed);
            }

            plan.compare_duplicates(catalog, entry, &mut observed);

            for file in entry_files(catalog, entry) {
                if is_listed {
                    plan.compare_index(Some(entry.id()), file, &mut observed);
                } else {
                    plan.deletes.extend(observed.remove_entry(&file.path).map(|(path, _)| path));
                }
            }
        }

        for file in catalog.evicted_entries().flat_map(|entry| entry_files(catalog, entry)) {
            plan.deletes.extend(observed.remove_entry(&file.path).map(|(path, _)| path));
        }
        plan.compare_reservations(catalog, &mut observed);

        for file in list_files(catalog) {
            plan.compare_index(None, file, &mut observed);
        }
        let lists = list_paths(&catalog.id).into_iter();
        plan.deletes.extend(lists.filter(|path| observed.remove(path).is_some()));

        observed.retain(|path, _| !is_os_metadata(path.as_ref()));

        // Delete outdated index files, such as the download response for a platform that a replaced
        // release has lost, or separate documents that a joint one has replaced.
        let is_obsolete = |path: &MirrorPath| {
            is_download_response(catalog, path)
                || is_checksums_file(catalog, path)
                || is_misplaced_index(catalog, path)
        };
        let (obsolete, strays): (Vec<_>, _) = observed.into_keys().partition(is_obsolete);
        plan.deletes.extend(obsolete);
        for path in strays {
            plan.compare_stray(catalog, path);
        }
        plan
    }

    /// Whether the files agree with the catalog.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The packages that are missing or damaged.
    pub(crate) fn broken(&self) -> impl Iterator<Item = &PackageFile> {
        self.missing.iter().chain(self.damaged.iter().map(|(file, _)| file))
    }

    /// Whether writing the index files would change nothing.
    pub(crate) fn is_index_current(&self) -> bool {
        self.moves.is_empty() && self.writes.is_empty() && self.deletes.is_empty()
    }

    /// A filesystem mirror offers every archive in a provider's directory. So one that the catalog
    /// lacks is moved out of sight while its version is denied, and back afterwards.
    fn compare_stray(&mut self, catalog: &Catalog, path: MirrorPath) {
        let Some((archive, is_hidden)) = stray_archive(&catalog.id, &path) else {
            return self.strays.push(path);
        };

        let id = &archive.entry;
        let is_denied = catalog.is_denied(id);
        let is_pruned_or_removed = catalog.is_unlisted(id) || catalog.removed(id).is_some();

        if is_denied != is_hidden && (is_denied || !is_pruned_or_removed) {
            self.moves.push(PackageFile { path: archive.other_path(), ..archive });
        } else if !is_denied {
            self.strays.push(path);
        }
    }

    /// Tolerates the packages of pending versions, and plans to delete all files of deleted
    /// versions.
    fn compare_reservations(&mut self, catalog: &Catalog, observed: &mut ObservedFiles) {
        let paths = |file: PackageFile| [file.other_path(), file.path];

        for entry in catalog.reserved_entries(ReservationState::Pending) {
            for path in entry.files(&catalog.id).into_iter().flat_map(paths) {
                observed.remove(&path);
            }
        }

        for entry in catalog.reserved_entries(ReservationState::Deleted) {
            let index_files = entry_files(catalog, entry).into_iter().map(|file| file.path);
            let all = index_files.chain(entry.files(&catalog.id).into_iter().flat_map(paths));
            self.deletes.extend(all.filter(|path| observed.remove(path).is_some()));
        }
    }

    /// Handles the second copy that the tools store under the standard name of an archive that was
    /// adopted under another name. The copy is deleted once its version is unlisted, because a
    /// filesystem mirror would still offer it.
    fn compare_duplicates(
        &mut self,
        catalog: &Catalog,
        entry: &Entry,
        observed: &mut ObservedFiles,
    ) {
        if !entry.release().is_some_and(ProviderRelease::has_foreign_names) {
            return;
        }

        for file in entry.files(&catalog.id) {
            let Some(path) = file.package_id().as_ref().map(provider_archive) else { continue };

            if observed.get(&path).is_some_and(|found| found.size == file.size) {
                observed.remove(&path);
                self.deletes.extend((!entry.status().is_listed()).then_some(path));
            }
        }
    }

    fn compare_package(
        &mut self,
        file: PackageFile,
        is_listed: bool,
        observed: &mut ObservedFiles,
    ) {
        let here = observed.remove(&file.path);
        let elsewhere = observed.remove(&file.other_path());
        if elsewhere.is_some() {
            self.moves.push(file.clone());
        }

        match elsewhere.or(here) {
            None if is_listed => self.missing.push(file),
            Some(found)
                if found.size != file.size
                    || found.sha256.is_some_and(|digest| digest != file.sha256) =>
            {
                self.damaged.push((file, found));
            }
            None | Some(_) => {}
        }
    }

    fn compare_index(
        &mut self,
        entry: Option<EntryId>,
        file: IndexFile,
        observed: &mut ObservedFiles,
    ) {
        let found = observed.remove(&file.path);
        let is_current = found.is_some_and(|found| {
            found.size == file.bytes.len() as u64
                && found.sha256.is_none_or(|digest| digest == Sha256Digest::compute(&file.bytes))
        });

        if !is_current {
            self.writes.push(IndexChange { entry, path: file.path, exists: found.is_some() });
        }
    }
}

/// The provider archive at `path`, as the tools read its name, and whether it is among the unlisted
/// packages. Its digest is unknown.
fn stray_archive(catalog: &CatalogId, path: &MirrorPath) -> Option<(PackageFile, bool)> {
    let CatalogId::Provider(addr) = catalog else { return None };

    let name = path.as_str().strip_prefix(catalog.package_dir().as_str())?.strip_prefix('/')?;
    let hidden = name.strip_prefix(UNLISTED_DIR).and_then(|name| name.strip_prefix('/'));
    let name = Some(hidden.unwrap_or(name)).filter(|name| !name.contains('/'))?;

    let (version, platform) = parse_packed_name(name, addr.ty())?;
    let id = PackageId { addr: addr.clone(), version, platform };
    Some((PackageFile::unread(&id, path.clone(), 0), hidden.is_some()))
}

#[cfg(test)]
mod tests {
    use provender_foundation::hash::PackageHash;
    use provender_protocols::signature::Verdict;

    use super::*;
    use crate::catalog::{EntryContents, ProviderPackage, Status};

    const DIR: &str = "example.com/acme/net/";
    const ZIP: &str = "terraform-provider-net_1.0.0_linux_amd64.zip";
    const PACKAGE: &[u8] = b"package";

    /// One version with one package.
    fn catalog(status: Status) -> Catalog {
        let sha256 = Sha256Digest::compute(PACKAGE);
        let package = ProviderPackage {
            filename: ZIP.to_owned(),
            foreign_name: None,
            sha256,
            size: PACKAGE.len() as u64,
            h1: PackageHash::h1(sha256),
            h1_reported: false,
            from_directory: false,
            verdict: Verdict::Checksum,
        };
        let mut release = ProviderRelease::new("1.0.0".parse().unwrap());
        release.packages.insert("linux_amd64".parse().unwrap(), package);

        let mut catalog = Catalog::new("providers/example.com/acme/net".parse().unwrap());
        crate::testing::insert(
            &mut catalog,
            &Entry::with_status(EntryContents::Provider(release), status),
        );
        catalog
    }

    fn listed() -> Catalog {
        catalog(Status::Listed)
    }

    fn denied() -> Catalog {
        catalog(Status::Denied { reason: None })
    }

    fn observe(bytes: &[u8]) -> ObservedFile {
        ObservedFile { size: bytes.len() as u64, sha256: Some(Sha256Digest::compute(bytes)) }
    }

    /// The files of a catalog whose index is written.
    fn indexed(catalog: &Catalog) -> ObservedFiles {
        let packages = catalog.files();
        let listed = catalog.entries().filter(|entry| entry.status().is_listed());
        let index = listed.flat_map(|entry| entry_files(catalog, entry)).chain(list_files(catalog));
        let index = index.map(|file| (file.path, observe(&file.bytes)));
        packages.map(|file| (file.path, observe(PACKAGE))).chain(index).collect()
    }

    fn describe(plan: &MirrorPlan) -> String {
        let write = |change: &IndexChange| {
            format!("{} {}", if change.exists { "replace" } else { "create" }, change.path)
        };

        let mut steps = Vec::new();
        steps.extend(plan.missing.iter().map(|file| format!("missing {}", file.path)));
        steps.extend(plan.damaged.iter().map(|(file, _)| format!("damaged {}", file.path)));
        steps.extend(plan.moves.iter().map(|file| format!("move to {}", file.path)));
        steps.extend(plan.writes.iter().map(write));
        steps.extend(plan.deletes.iter().map(|path| format!("delete {path}")));
        steps.extend(plan.strays.iter().map(|path| format!("stray {path}")));
        steps.join(", ").replace(DIR, "").replace(ZIP, "ZIP")
    }

    #[test]
    fn each_changed_file_gives_one_step() {
        let unread = |size| Some(ObservedFile { size, sha256: None });
        let unlisted = format!("unlisted/{ZIP}");
        for (catalog, name, found, expected) in [
            (listed(), ZIP, Some(observe(PACKAGE)), ""),
            (listed(), ZIP, unread(7), ""),
            (listed(), ZIP, unread(6), "damaged ZIP"),
            (listed(), ZIP, Some(observe(b"packagf")), "damaged ZIP"),
            (listed(), ZIP, None, "missing ZIP"),
            (listed(), &unlisted, unread(7), "move to ZIP"),
            (listed(), "1.0.0.json", None, "create 1.0.0.json"),
            (listed(), "index.json", unread(1), "replace index.json"),
            (listed(), "versions", unread(1), "delete versions"),
            (listed(), "2.0.0.json", unread(1), "stray 2.0.0.json"),
            (
                listed(),
                "terraform-provider-net_1.0.0_a_b.zip",
                unread(1),
                "stray terraform-provider-net_1.0.0_a_b.zip",
            ),
            (
                listed(),
                "unlisted/terraform-provider-net_1.0.0_a_b.zip",
                unread(1),
                "move to terraform-provider-net_1.0.0_a_b.zip",
            ),
            (
                denied(),
                "terraform-provider-net_1.0.0_a_b.zip",
                unread(1),
                "move to unlisted/terraform-provider-net_1.0.0_a_b.zip",
            ),
            (denied(), "unlisted/terraform-provider-net_1.0.0_a_b.zip", unread(1), ""),
            (denied(), &unlisted, None, ""),
            (denied(), &unlisted, unread(6), "damaged unlisted/ZIP"),
            (denied(), "1.0.0.json", unread(1), "delete 1.0.0.json"),
        ] {
            let mut observed = indexed(&catalog);
            let path = MirrorPath::new(&format!("{DIR}{name}")).unwrap();
            observed.remove(&path);
            observed.extend(found.map(|found| (path, found)));

            let plan = MirrorPlan::new(&catalog, observed);
            assert_eq!(describe(&plan), expected, "{name}: {found:?}");
            assert_eq!(plan.is_empty(), expected.is_empty());
        }
    }

    #[test]
    fn index_file_of_the_right_size_is_compared_by_digest() {
        let mut observed = indexed(&listed());
        let path = MirrorPath::new(&format!("{DIR}1.0.0.json")).unwrap();
        observed.get_mut(&path).unwrap().sha256 = Some(Sha256Digest::compute(b"other"));

        assert_eq!(describe(&MirrorPlan::new(&listed(), observed)), "replace 1.0.0.json");
    }

    #[test]
    fn status_change_moves_packages_and_writes_entries_before_lists() {
        for (before, after, expected) in [
            (
                listed(),
                denied(),
                "move to unlisted/ZIP, replace catalog.json, create versions, delete 1.0.0.json, delete index.json",
            ),
            (
                denied(),
                listed(),
                "move to ZIP, create 1.0.0.json, replace catalog.json, create index.json, delete versions",
            ),
        ] {
            let plan = MirrorPlan::new(&after, indexed(&before));
            assert_eq!(describe(&plan), expected);
            assert!(!plan.is_index_current());
        }
    }
}
