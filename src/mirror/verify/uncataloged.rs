//! The files of a mirror that belong to no catalog.
//!
//! `terraform providers mirror` writes neither catalogs nor signatures, so its archives can only be
//! compared with its index (facts/providers 6.1, 8.7). An unpacked provider has no hash at all. All
//! other files are reported.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};

use provender_foundation::address::PackageId;
use provender_foundation::archive::is_plugin_name;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{DiskError, WalkLimits, is_temp_file, walk};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::run_blocking;
use provender_packages::report::{CheckedDetails, Finding, FindingKind, FindingSubject};
use provender_project::VerifyResults;
use provender_protocols::signature::Verdict;

use crate::layout::{CATALOGS_DIR, is_os_metadata};
use crate::store::adopt::{HashedArchive, Layout, MirrorInventory, MirrorScan, UnindexedPackage};
use crate::verify::catalog::VerifyMirrorRequest;
use crate::verify::fix::Repairs;
use crate::{Catalog, CatalogId, MirrorPath};

struct UncatalogedVerifier<'a> {
    request: &'a VerifyMirrorRequest,
    inventory: &'a MirrorInventory,
    results: &'a mut VerifyResults,
    repairs: &'a mut Repairs,
    /// The files that the scan has recognized.
    explained: BTreeSet<PathBuf>,
    /// One finding for each unindexed package that should not be there.
    unexpected: Vec<Finding>,
}

/// The directories below `root` that belong to the catalogs `ids`, the directory of the
/// catalogs themselves, and the public copy of the rules.
fn cataloged_dirs<'i>(
    root: &Path,
    ids: impl IntoIterator<Item = &'i CatalogId>,
) -> BTreeSet<PathBuf> {
    let dirs = ids.into_iter().flat_map(CatalogId::dirs).map(|dir| root.join(dir));
    dirs.chain([root.join(CATALOGS_DIR), root.join(CatalogId::RULES.public_path())]).collect()
}

/// Verifies the files that no catalog records, and adds the findings to `results`.
pub(super) async fn verify_uncataloged(
    request: &VerifyMirrorRequest,
    inventory: &MirrorInventory,
    results: &mut VerifyResults,
    repairs: &mut Repairs,
) {
    results.failures.extend(inventory.later_catalogs().map(|(_, error)| error));
    results.failures.extend(inventory.unreadable.values().cloned());

    let explained = BTreeSet::new();
    let mut check = UncatalogedVerifier {
        request,
        inventory,
        results,
        repairs,
        explained,
        unexpected: Vec::new(),
    };

    for (id, dirs) in &inventory.provider_dirs {
        // Skip a provider whose catalog has passed verification, which has covered all files in
        // its directories.
        let is_covered = inventory.catalogs.contains(id)
            && !check.repairs.catalogs.contains_key(id)
            && dirs.iter().all(|dir| id.dirs().contains(dir));

        if !is_covered && let Err(error) = check.check_provider(id).await {
            check.fail(error);
        }
    }

    if let Err(error) = check.report_other_files().await {
        check.fail(error);
    }

    // The catalog checks took files for unexpected that the scan has recognized. Its findings replace theirs.
    check.results.findings.retain(|finding| {
        finding.kind != FindingKind::UnexpectedFile
            || finding.path.as_ref().is_none_or(|path| !check.explained.contains(path))
    });
    check.results.findings.extend(check.unexpected);
}

impl UncatalogedVerifier<'_> {
    async fn check_provider(&mut self, id: &CatalogId) -> Result<(), Diagnostic> {
        let mirror = &self.request.mirror;
        let scan = mirror.scan_fully(self.inventory, mirror.read(id).await?).await?;
        let Some(scan) = scan else { return Ok(()) };

        // Check another program's index only if there is no catalog. Otherwise the catalog's check
        // has already reported these files.
        if scan.snapshot.revision.is_none() {
            self.check_index(&scan);
            self.check_archives(&scan).await;
        }

        for package in &scan.unindexed {
            self.check_unindexed(&scan, package);
        }
        Ok(())
    }

    fn check_index(&mut self, scan: &MirrorScan) {
        for path in &scan.indexed_files {
            self.explained.insert(self.path(path));
        }

        for (subject, path) in &scan.missing {
            let finding = Finding::new(FindingKind::Missing, subject.clone()).at(Path::new(path));
            self.results.findings.push(finding.because("the index lists it").manual());
        }
        for invalid in &scan.invalid {
            let finding = Finding::new(FindingKind::WrongIndex, invalid.subject.clone());
            let finding = finding.at(Path::new(&invalid.path)).because(&invalid.reason);
            self.results.findings.push(finding.manual());
        }

        for (id, _) in &scan.external {
            tracing::warn!("leaving out {id}, whose archive is external");
        }
    }

    async fn check_archives(&mut self, scan: &MirrorScan) {
        let mirror = &self.request.mirror;
        let reads = scan.archives.iter().map(|listed| async move {
            let result = mirror.inspect_archive(listed.clone()).await;
            (listed, result)
        });

        let mut archives = Vec::new();
        let mut reads = stream::iter(reads).buffered(self.request.jobs);
        while let Some((listed, result)) = reads.next().await {
            match result {
                Ok(Ok(archive)) => archives.push(archive),
                Ok(Err(reason)) => {
                    let finding = Finding::new(FindingKind::Damaged, &listed.id).because(reason);
                    self.record(&listed.id, &listed.path, listed.size, Some(finding));
                }
                Err(error) => self.fail(error),
            }
        }

        // Ignore the errors of `add`, because `check_hashes` reports them as findings.
        let mut catalog = Catalog::clone(&scan.snapshot.catalog);
        mirror.add(scan, &archives, &mut catalog);

        for archive in &archives {
            self.check_hashes(archive, &catalog);
        }
    }

    /// Compares an archive with every hash in its index. `catalog` has the archives beside it.
    fn check_hashes(&mut self, archive: &HashedArchive, catalog: &Catalog) {
        let HashedArchive { id, path, package, listed } = archive;
        let own = archive.own_hashes(catalog);

        if own.len() < listed.len() {
            let subject = FindingSubject::version(&id.addr, &id.version);
            let document = catalog.id.package_dir().join(format!("{}.json", id.version));
            let finding = Finding::new(FindingKind::WrongIndex, subject).at(&self.path(&document));

            self.results.findings.push(finding.because("it lists another version's hashes"));
            self.repairs.catalogs.entry(catalog.id.clone()).or_default();
        }

        let mismatch = |got: PackageHash| {
            let other = own.iter().find(|hash| hash.scheme() == got.scheme() && **hash != got)?;
            Some(Finding::new(FindingKind::Mismatch, id).actual(&got).expected(other))
        };
        let finding = if listed.iter().all(|hash| hash.scheme() == HashScheme::Other) {
            let why = "the index has no hash for the archive, so clients accept any file";
            Some(Finding::new(FindingKind::WrongIndex, id).because(why))
        } else {
            package.hashes().into_iter().find_map(mismatch)
        };

        self.record(id, path, package.size, finding);
    }

    fn check_unindexed(&mut self, scan: &MirrorScan, package: &UnindexedPackage) {
        let UnindexedPackage { id, layout, path, files, link } = package;
        let is_signed = !scan.snapshot.catalog.keys().is_empty() || scan.has_checksums(&id.version);
        let has_plugin = package.names().any(|name| is_plugin_name(name, id.addr.ty()));

        let problem = match (link, layout) {
            (Some(link), _) => Some((link, "it is a symlink or a special file")),
            (None, Layout::Packed) => Some((path, "no index lists this archive")),
            (None, Layout::Unpacked) if is_signed => {
                Some((path, "it is unpacked, but its provider has signed releases"))
            }
            (None, Layout::Unpacked) if !has_plugin => Some((path, "it has no plugin")),
            (None, Layout::Unpacked) => None,
        };

        for file in files.keys() {
            self.explained.insert(self.path(file));
        }

        if let Some((path, reason)) = problem {
            let finding =
                Finding::new(FindingKind::UnexpectedFile, FindingSubject::provider(&id.addr));
            self.unexpected.push(finding.at(&self.path(path)).because(reason));
        } else {
            tracing::warn!("{id} is unpacked, so there is no hash to compare it with");
            self.record(id, path, package.size(), None);
            self.results.checked.entry(id.clone()).or_default().lacks_hash = true;
        }
    }

    fn record(&mut self, id: &PackageId, path: &MirrorPath, size: u64, finding: Option<Finding>) {
        let unsigned = self.request.trust.requires_signature(&id.addr).then(|| {
            Finding::new(FindingKind::Unsigned, id).because("this provider must be signed")
        });
        let finding = finding.or(unsigned).map(|finding| finding.at(&self.path(path)).manual());
        self.results.findings.extend(finding);

        let details = CheckedDetails {
            verdict: Some(Verdict::Unauthenticated),
            size: Some(size),
            lacks_hash: false,
        };
        self.results.checked.insert(id.clone(), details);
    }

    /// Reports the files of a directory that are outside the directories of catalogs.
    async fn report_other_files(&mut self) -> Result<(), Diagnostic> {
        let backend = self.request.mirror.backend();
        let Some(root) = backend.local_dir() else { return Ok(()) };

        // If a newer `provender` has written unknown kinds of catalogs, their packages may be
        // anywhere, and must not be reported as leftovers.
        if !self.inventory.later_kinds.is_empty() {
            return Ok(());
        }

        let known = cataloged_dirs(root, &self.inventory.catalogs);
        let dir = root.to_owned();
        let files = run_blocking(move || files_outside(&dir, &known)).await;
        if files.is_empty() {
            return Ok(());
        }

        // A writer may have added a provider meanwhile. Its catalog is older than its index files.
        let known = cataloged_dirs(root, &backend.catalog_ids().await?);
        for file in files {
            match file {
                Ok(path) if path.ancestors().any(|dir| known.contains(dir)) => {}
                Ok(path) => self.report_file(root, &path),
                Err(error) => self.fail(error.into()),
            }
        }

        Ok(())
    }

    fn report_file(&mut self, root: &Path, path: &Path) {
        let location = PathBuf::from(self.request.mirror.backend().location());
        if path.strip_prefix(root).is_ok_and(|name| self.explained.contains(&location.join(name))) {
            return;
        }

        let finding = Finding::new(FindingKind::UnexpectedFile, FindingSubject::default());
        self.results.findings.push(finding.at(path));
    }

    fn path(&self, path: &MirrorPath) -> PathBuf {
        self.request.mirror.backend().display_path(path).into()
    }

    fn fail(&mut self, error: Diagnostic) {
        if !self.results.failures.contains(&error) {
            self.results.failures.push(error);
        }
    }
}

/// Lists the files below `root`, without the `known` directories. Blocks the thread.
fn files_outside(root: &Path, known: &BTreeSet<PathBuf>) -> Vec<Result<PathBuf, DiskError>> {
    let mut files = Vec::new();
    let mut entries = walk(root, WalkLimits::default());
    while let Some(entry) = entries.next() {
        match entry {
            Ok(entry) if known.contains(entry.path()) || is_ignored(root, entry.path()) => {
                entries.exclude(&entry);
            }
            Ok(entry) if entry.file_type().is_dir() || is_os_metadata(entry.path()) => {}
            Ok(entry) => files.push(Ok(entry.into_path())),
            Err(error) => files.push(Err(error)),
        }
    }

    files
}

/// Whether verification skips `path`. It skips our temporary files, and hidden names in the root,
/// such as `.git` and `.well-known`.
fn is_ignored(root: &Path, path: &Path) -> bool {
    let is_hidden = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'));
    is_hidden && (path.parent() == Some(root) || is_temp_file(path))
}
