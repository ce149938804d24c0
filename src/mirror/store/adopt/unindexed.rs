//! Finds the packages that only a filesystem mirror offers, since no index lists them
//! (facts/providers 6.1). The archives that our own writers have not listed yet do not count.
//!
//! An unpacked provider is read as an archive with the `h1:` hash of its directory. Every transfer
//! packs it again, and a receipt knows it by its digest. So the archive has no
//! dates, and no compression, whose output may change with the compressor's version.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, System, ZIP64_BYTES_THR, ZipWriter};

use provender_foundation::address::{PackageId, ProviderAddr, parse_packed_name};
use provender_foundation::archive::is_plugin_name;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{DiskError, TempDir, WalkLimits, is_executable, open_file, walk};
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_foundation::version::Version;

use crate::backend::{DirListing, LocalCopy, MAX_PACKAGE_LEN};
use crate::catalog::ProviderRelease;
use crate::layout::{archive_name, provider_archive};
use crate::store::adopt::{MirrorInventory, MirrorScan};
use crate::{EntryId, Mirror, MirrorPath, PackageFile};

/// A provider package that no index file lists, and that is recognized only by its path.
#[derive(Debug, Clone)]
pub(crate) struct UnindexedPackage {
    pub(crate) id: PackageId,
    pub(crate) layout: Layout,
    /// The archive, or the directory of the platform.
    pub(crate) path: MirrorPath,
    /// The archive, or the files in that directory, with their sizes in bytes.
    pub(crate) files: BTreeMap<MirrorPath, u64>,
    /// One of the files that is a symlink or a special file. Such a package is never read.
    pub(crate) link: Option<MirrorPath>,
}

/// The form of a package, in the order of preference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Layout {
    Packed,
    Unpacked,
}

/// Which directories of versions are searched for unpacked packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UnpackedSearch {
    AllVersions,
    /// Searches only if some version directory has no SHA256SUMS in the catalog. The other versions
    /// have directories anyway, for the registry protocol's files.
    UnsignedVersions,
}

impl Mirror {
    /// The packages that no index file lists, for all providers. Skips providers that cannot be
    /// scanned; `mirror copy` and `mirror export` report their errors.
    pub(crate) async fn unindexed_packages(&self) -> Vec<UnindexedPackage> {
        let (scans, _) = Box::pin(self.scan_all()).await;
        scans.into_iter().flat_map(|scan| scan.unindexed).collect()
    }

    /// Adds the packages that neither the catalog nor an index has to `scan`.
    pub(super) async fn add_unindexed(
        &self,
        scan: &mut MirrorScan,
        inventory: &MirrorInventory,
        search: UnpackedSearch,
    ) -> Result<(), Diagnostic> {
        let dirs = inventory.provider_dirs.get(&scan.snapshot.catalog.id);

        let mut found = Vec::new();
        for dir in dirs.map(Vec::as_slice).unwrap_or_default() {
            let listing = match scan.listings.remove(dir) {
                Some(listing) => listing,
                None => self.backend().list_dir(Some(dir)).await?,
            };

            for name in &listing.linked_dirs {
                let link = self.backend().display_path(&dir.join(name));
                scan.ignored.push(format!("not following the symlink `{link}`"));
                if let Ok(version) = name.parse() {
                    scan.linked_versions.push((version, dir.join(name)));
                }
            }
            if scan.may_have_unindexed(&listing, search) {
                found.extend(self.find_by_path(&scan.addr, dir).await?);
            }
        }

        if found.iter().any(|package| !scan.is_cataloged(&package.id)) {
            let marked = self.marked_files().await?;
            found.retain(|package| !marked.contains_key(&package.path));
            self.refresh(&mut scan.snapshot).await?;
        }
        self.select_unindexed(scan, found);
        Ok(())
    }

    /// Keeps one form of each unknown package. A directory never takes the place of an archive.
    fn select_unindexed(&self, scan: &mut MirrorScan, mut found: Vec<UnindexedPackage>) {
        let mut seen: BTreeSet<_> = scan.packages().cloned().collect();
        found.sort_by_key(|package| (package.layout, package.link.is_some()));

        // The name of an archive is read in lower case. So that of a known platform with capitals,
        // such as `Darwin_arm64`, would count as a second package.
        let known = scan.known_archives();
        found.retain(|package| !known.contains(&package.path));

        for package in found {
            let id = &package.id;
            // The mirror itself unpacks versions with upper-case letters (see `backend::unpacked`),
            // so such a directory deserves no warning.
            let is_own_copy = id.version.to_string().contains(char::is_uppercase);

            if !scan.is_cataloged(id) && seen.insert(id.clone()) {
                scan.unindexed.push(package);
            } else if package.layout == Layout::Unpacked && !is_own_copy {
                let path = self.backend().display_path(&package.path);
                scan.ignored.push(format!(
                    "ignoring `{path}`, since the mirror has an archive or a status for this package"
                ));
            }
        }
    }

    /// All packages in the directory of a provider, whether or not something lists them.
    pub(crate) async fn find_by_path(
        &self,
        addr: &ProviderAddr,
        dir: &MirrorPath,
    ) -> Result<Vec<UnindexedPackage>, Diagnostic> {
        let mut packages = BTreeMap::new();
        for (file, size) in self.backend().list_files(dir).await? {
            let Some(package) = UnindexedPackage::containing(addr, dir, &file) else { continue };

            let is_link = self.is_link(&package.id, &file, size).await?;
            if package.layout == Layout::Unpacked && package.path == file && !is_link {
                continue;
            }

            let package = packages.entry(package.path.clone()).or_insert(package);
            if is_link {
                package.link = Some(file.clone());
            }
            package.files.insert(file, size);
        }

        Ok(packages.into_values().collect())
    }

    /// The archive of a package on this machine's disk. An unpacked one is packed in `temp_dir`.
    ///
    /// Fails if the package has a symlink, or cannot be read or packed.
    pub(crate) async fn fetch_unindexed(
        &self,
        package: &UnindexedPackage,
        temp_dir: &Path,
    ) -> Result<LocalCopy, Diagnostic> {
        let UnindexedPackage { id, layout, path, files, link } = package;
        if let Some(link) = link {
            return Err(link_error(&self.backend().display_path(link)));
        }
        if *layout == Layout::Packed {
            let file = PackageFile::unread(id, path.clone(), package.size());
            return self.backend().fetch(&file).await;
        }

        self.check_packable(package).await?;

        let mut copies = Vec::new();
        for (name, (file, size)) in package.names().zip(files) {
            let copy = self.backend().fetch(&PackageFile::unread(id, file.clone(), *size)).await?;
            copies.push((name.to_owned(), copy));
        }

        let ty = id.addr.ty().to_owned();
        let temp_dir = temp_dir.to_owned();
        run_cpu_bound(move || {
            let dir = TempDir::create_scratch_in(&temp_dir)?;
            let archive = dir.path().unchecked().join("package.zip");
            write_archive(&archive, &copies, &ty)?;
            Ok(LocalCopy::from_copy(archive, dir))
        })
        .await
    }

    async fn check_packable(&self, package: &UnindexedPackage) -> Result<(), Diagnostic> {
        if package.size() > MAX_PACKAGE_LEN {
            return Err(self.invalid_package(package, "it is too large"));
        }

        // Count the files on disk, because a listing skips names that are invalid in a mirror.
        // Packing without such a file would change the `h1:` hash.
        let Some(root) = self.backend().local_dir() else { return Ok(()) };
        let dir = root.join(&package.path);
        if run_blocking(move || count_files(&dir)).await? != package.files.len() {
            return Err(self.invalid_package(package, "one of its files has an invalid name"));
        }

        Ok(())
    }

    pub(crate) fn invalid_package(&self, package: &UnindexedPackage, reason: &str) -> Diagnostic {
        let path = self.backend().display_path(&package.path);
        ErrorKind::Verification
            .error(format!("`{path}` is not a valid package: {reason}"))
            .hint("correct it, or move it out of the mirror")
    }
}

impl UnindexedPackage {
    /// The package in the provider's directory `dir` to which `file` belongs, without its files.
    fn containing(addr: &ProviderAddr, dir: &MirrorPath, file: &MirrorPath) -> Option<Self> {
        let package = |(version, platform), layout, path| Self {
            id: PackageId { addr: addr.clone(), version, platform },
            layout,
            path,
            files: BTreeMap::new(),
            link: None,
        };

        let mut parts = file.as_str().strip_prefix(dir.as_str())?.strip_prefix('/')?.split('/');
        let first = parts.next()?;
        let Some(second) = parts.next() else {
            let name = parse_packed_name(first, addr.ty())?;
            return Some(package(name, Layout::Packed, file.clone()));
        };

        // `provender` stores the archive of a version with upper-case letters in the version's
        // directory.
        if let Some((_, platform)) = parse_packed_name(second, addr.ty()) {
            let found = package((first.parse().ok()?, platform), Layout::Packed, file.clone());
            return (*file == dir.join(archive_name(&found.id))).then_some(found);
        }

        let platform = second.parse().ok()?;
        let version = first.parse().ok()?;
        Some(package((version, platform), Layout::Unpacked, dir.join(first).join(second)))
    }

    /// The paths of the files of an unpacked package, relative to its directory.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let dir = self.path.as_str();
        self.files.keys().filter_map(move |file| file.as_str().strip_prefix(dir)?.strip_prefix('/'))
    }

    /// The total size of the package's files, in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.files.values().copied().fold(0, u64::saturating_add)
    }
}

impl MirrorScan {
    fn may_have_unindexed(&self, listing: &DirListing, search: UnpackedSearch) -> bool {
        let is_unknown_archive = |name: &String| {
            parse_packed_name(name, self.addr.ty()).is_some_and(|(version, platform)| {
                !self.is_cataloged(&PackageId { addr: self.addr.clone(), version, platform })
            })
        };
        let is_searched = |version: Version| {
            search == UnpackedSearch::AllVersions || !self.has_checksums(&version)
        };

        listing.dirs.iter().filter_map(|name| name.parse().ok()).any(is_searched)
            || listing.others.iter().any(is_unknown_archive)
    }

    /// The standard paths of the archives that the catalog or an index has.
    fn known_archives(&self) -> BTreeSet<MirrorPath> {
        let mut paths: BTreeSet<_> = self.packages().map(provider_archive).collect();
        for release in self.snapshot.catalog.releases() {
            let ids =
                release.packages.keys().map(|platform| release.package_id(&self.addr, platform));
            paths.extend(ids.map(|id| provider_archive(&id)));
        }

        paths
    }

    /// Whether the catalog has the package, or keeps its version from clients.
    fn is_cataloged(&self, id: &PackageId) -> bool {
        let catalog = &self.snapshot.catalog;
        let entry = EntryId::Provider(id.version.clone());

        match catalog.get(&entry) {
            Some(entry) => {
                !entry.status().is_listed()
                    || catalog.package(id).is_some()
                    || catalog.external(id).is_some()
            }
            None => catalog.evicted(&entry).is_some() || catalog.immutable_entry(&entry).is_some(),
        }
    }

    /// Whether the catalog has the publisher's SHA256SUMS for `version`.
    pub(crate) fn has_checksums(&self, version: &Version) -> bool {
        self.snapshot.catalog.release(version).is_some_and(ProviderRelease::has_checksums)
    }
}

pub(crate) fn link_error(path: &str) -> Diagnostic {
    ErrorKind::Difference
        .error(format!("`{path}` is a symlink or a special file"))
        .hint("replace it with a copy of its target, or move it out of the mirror")
}

fn count_files(dir: &Path) -> Result<usize, DiskError> {
    let entries = walk(dir, WalkLimits::default());
    entries.map(|entry| Ok(usize::from(!entry?.file_type().is_dir()))).sum()
}

/// Writes `files` to a reproducible zip archive at `path`. The archive has no entries for
/// directories, which would change the hash (facts/providers 4.6). Blocks the thread.
fn write_archive(path: &Path, files: &[(String, LocalCopy)], ty: &str) -> Result<(), DiskError> {
    let write_error = |error: io::Error| DiskError::wrap("write", path)(error);
    let mut archive = ZipWriter::new(BufWriter::new(File::create_new(path).map_err(write_error)?));

    for (name, copy) in files {
        let mut content = open_file(copy).map_err(DiskError::wrap("read", copy))?;

        // Always make the plugin executable, because files from a bucket have no permissions.
        let mode = if is_plugin_name(name, ty) || is_executable(copy)? { 0o755 } else { 0o644 };
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Stored)
            .last_modified_time(DateTime::default())
            .system(System::Unix)
            .unix_permissions(mode)
            .large_file(content.limit() >= ZIP64_BYTES_THR);

        archive.start_file(name, options).map_err(|error| write_error(error.into()))?;
        io::copy(&mut content, &mut archive).map_err(write_error)?;
    }

    let mut file = archive.finish().map_err(|error| write_error(error.into()))?;
    file.flush().map_err(write_error)
}
