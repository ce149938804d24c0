//! Reads the archives that only an index lists, and adds them to their catalog.

use std::mem;
use std::path::Path;

use futures_util::stream::{self, BoxStream, StreamExt};

use provender_foundation::address::PackageId;
use provender_foundation::archive::{PackageContents, inspect};
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs::{DiskError, sha256_file};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::task::run_cpu_bound;
use provender_packages::report::{Action, PackageOutcome, Reporter};
use provender_protocols::signature::Verdict;

use crate::backend::LocalCopy;
use crate::catalog::{ProviderPackage, contradicts};
use crate::store::adopt::misplaced_hashes::is_misplaced;
use crate::store::adopt::scan::ListedArchive;
use crate::store::adopt::{Layout, MirrorScan, UnindexedPackage};
use crate::{Catalog, CatalogSnapshot, EntryId, Mirror, MirrorPath, PackageFile};

/// The minimum number of adopted packages between two intermediate writes of the catalog.
const MIN_BATCH_LEN: usize = 32;

/// A valid archive that an index lists.
pub(crate) struct HashedArchive {
    pub(crate) id: PackageId,
    pub(crate) path: MirrorPath,
    pub(crate) package: ProviderPackage,
    /// The hashes in the index.
    pub(crate) listed: Vec<PackageHash>,
}

/// The result of reading a file, or why it is not a valid package.
type InspectedArchive<T> = Result<T, String>;

impl HashedArchive {
    pub(crate) fn matches_index(&self) -> bool {
        !contradicts(&self.listed, &self.package.hashes())
    }

    /// The hashes that the index file lists for this archive, except for hashes that belong to
    /// another version in `catalog`.
    pub(crate) fn own_hashes(&self, catalog: &Catalog) -> Vec<PackageHash> {
        let mut hashes = self.listed.clone();
        hashes.retain(|hash| !is_misplaced(catalog, &self.id.platform, &self.package, hash));
        hashes
    }
}

impl Mirror {
    /// Adds the packages of `scan` to its catalog, in batches, so that an interrupted run keeps
    /// most of its work. Writes no index files. Returns the errors.
    pub(super) async fn write_adopted(
        &self,
        scan: &MirrorScan,
        snapshot: &mut CatalogSnapshot,
        reporter: &dyn Reporter,
        jobs: usize,
    ) -> Vec<Diagnostic> {
        let mut failures = Vec::new();
        if !scan.has_packages() {
            return failures;
        }

        let mut pending = Vec::new();
        let mut mismatched = Vec::new();
        let mut stored = 0;
        let mut results = self.read_archives(scan, reporter, jobs);
        while let Some(result) = results.next().await {
            match result {
                Ok(Some(archive)) if !archive.matches_index() => mismatched.push(archive),
                Ok(archive) => pending.extend(archive),
                Err(error) => failures.push(error),
            }

            // Let batches grow with the catalog, because each write takes time in proportion to its
            // size.
            if pending.len() >= MIN_BATCH_LEN.max(stored / 4) {
                stored += pending.len();
                match self.commit(scan, snapshot, &mem::take(&mut pending)).await {
                    Ok(conflicts) => failures.extend(conflicts),
                    Err(error) => return vec![error],
                }
            }
        }

        pending.append(&mut mismatched);
        match self.commit(scan, snapshot, &pending).await {
            Ok(conflicts) => failures.extend(conflicts),
            Err(error) => failures.push(error),
        }

        failures
    }

    /// Adds `archives` to the stored catalog. Returns an error for each archive that contradicts
    /// the catalog or its index file.
    async fn commit(
        &self,
        scan: &MirrorScan,
        snapshot: &mut CatalogSnapshot,
        archives: &[HashedArchive],
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let mut conflicts = Vec::new();
        let mut add = |catalog: &mut Catalog, _: &Catalog| {
            conflicts = self.add(scan, archives, catalog);
            Ok(())
        };
        self.swap(snapshot, &mut add).await?;
        Ok(conflicts)
    }

    /// Adds `archives`, and the packages of `scan` that need no reading. Returns the errors.
    pub(crate) fn add(
        &self,
        scan: &MirrorScan,
        archives: &[HashedArchive],
        catalog: &mut Catalog,
    ) -> Vec<Diagnostic> {
        // Add the archives that match their index files first. Their hashes show whether the index
        // file of another archive merely lists the wrong version's hashes.
        let (matching, others): (Vec<_>, Vec<_>) =
            archives.iter().partition(|archive| archive.matches_index());

        let mut failures = Vec::new();
        for archive in matching.into_iter().chain(others) {
            let HashedArchive { id, path, package, .. } = archive;

            if contradicts(&archive.own_hashes(catalog), &package.hashes()) {
                let h1 = &package.h1;
                let reason =
                    format!("it has the hash `{h1}`, but `{}.json` lists another", id.version);
                failures.push(self.refusal(path, reason));
            } else if let Err(error) = catalog.adopt_package(id, package) {
                failures.push(self.refusal(path, error.to_string()));
            }
        }

        scan.add_unread(catalog);
        catalog.index_fields.extend(scan.index_fields.clone());
        catalog.index_fields.retain(|_, fields| !fields.is_empty());
        failures
    }

    /// Hashes the archives that `scan` has found, `jobs` at a time. Yields `None` for an archive
    /// that another writer has moved since the scan.
    pub(crate) fn read_archives<'a>(
        &'a self,
        scan: &MirrorScan,
        reporter: &'a dyn Reporter,
        jobs: usize,
    ) -> BoxStream<'a, Result<Option<HashedArchive>, Diagnostic>> {
        let read = move |archive: ListedArchive| async move {
            let ListedArchive { id, path, size, .. } = archive.clone();
            reporter.on_download_start(&id, Path::new(path.as_str()));
            reporter.on_download_size(&id, size);

            let result = self.inspect_archive(archive).await;
            let result = result.and_then(|read| read.map_err(|reason| self.refusal(&path, reason)));
            reporter.on_download_progress(&id, size);

            let file = PackageFile::unread(&id, path, size);
            if result.is_ok() {
                let verdict = Some(Verdict::Unauthenticated);
                reporter.on_finish(&PackageOutcome::new(id, Action::Kept, verdict, Some(size)));
            } else {
                reporter.on_download_end(&id);
                if self.backend().size(&file).await?.is_none() {
                    return Ok(None);
                }
            }

            result.map(Some)
        };

        stream::iter(scan.archives.clone()).map(read).buffer_unordered(jobs).boxed()
    }

    pub(crate) async fn inspect_archive(
        &self,
        archive: ListedArchive,
    ) -> Result<InspectedArchive<HashedArchive>, Diagnostic> {
        let ListedArchive { id, path, foreign_name, size, hashes } = archive;

        let copy = self.backend().fetch(&PackageFile::unread(&id, path.clone(), size)).await?;
        let package = read_archive(&id, copy).await?;

        Ok(package.map(|package| {
            let package = ProviderPackage { foreign_name, ..package };
            HashedArchive { id, path, package, listed: hashes }
        }))
    }

    /// Hashes a package that no index lists. An unpacked one is packed in `temp_dir`.
    pub(crate) async fn read_unindexed(
        &self,
        found: &UnindexedPackage,
        temp_dir: &Path,
    ) -> Result<ProviderPackage, Diagnostic> {
        let copy = self.fetch_unindexed(found, temp_dir).await?;
        let package = read_archive(&found.id, copy).await?;
        let package = package.map_err(|reason| self.invalid_package(found, &reason))?;

        Ok(ProviderPackage { from_directory: found.layout == Layout::Unpacked, ..package })
    }

    /// The error for an archive that cannot be adopted. Both the archive and its index file are
    /// kept, because deleting either could destroy the only correct copy (promise 10).
    fn refusal(&self, path: &MirrorPath, reason: impl AsRef<str>) -> Diagnostic {
        let path = self.backend().display_path(path);
        ErrorKind::Verification
            .error(format!("cannot adopt `{path}`: {}", reason.as_ref()))
            .hint("restore or delete the archive; until then, its provider cannot be changed")
    }
}

impl MirrorScan {
    /// Adds to `catalog` the packages that need no hashing: archives that the mirror only links to,
    /// and pruned versions that another program has stored again.
    pub(super) fn add_unread(&self, catalog: &mut Catalog) {
        for (id, external) in &self.external {
            catalog.adopt_external(id, external);
        }

        for id in &self.restored {
            let id = EntryId::Provider(id.version.clone());
            if catalog.get(&id).is_some_and(|entry| entry.status().is_pruned()) {
                catalog.adopt(&id);
            }
        }
    }
}

async fn read_archive(
    id: &PackageId,
    copy: LocalCopy,
) -> Result<InspectedArchive<ProviderPackage>, Diagnostic> {
    let id = id.clone();

    run_cpu_bound(move || {
        let size = copy.metadata().map_err(DiskError::wrap("read", &copy))?.len();
        let ArchiveHashes { sha256, contents } = ArchiveHashes::compute(&copy, Some(id.addr.ty()))?;

        let contents = contents.expect("the contents of a provider are read");
        Ok(contents.map(|contents| ProviderPackage::new(&id, sha256, size, contents.h1_zip)))
    })
    .await
}

pub(crate) struct ArchiveHashes {
    pub(crate) sha256: Sha256Digest,
    /// The hashes of a provider's files, or why the archive is not a valid package.
    pub(crate) contents: Option<Result<PackageContents, String>>,
}

impl ArchiveHashes {
    /// Reads the contents only if `provider_type` is given. An invalid archive is a result, and an
    /// unreadable one is an error. Blocks the thread.
    pub(crate) fn compute(path: &Path, provider_type: Option<&str>) -> Result<Self, Diagnostic> {
        let sha256 = sha256_file(path)?;
        let contents = match provider_type.map(|ty| inspect(path, ty)) {
            Some(Err(error)) if error.kind() != ErrorKind::Verification => {
                return Err(error.into());
            }
            contents => contents.map(|result| result.map_err(|error| with_causes(&error))),
        };

        Ok(Self { sha256, contents })
    }
}
