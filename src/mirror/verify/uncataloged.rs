//! The files of a mirror directory that belong to no catalog.
//!
//! `terraform providers mirror` writes neither catalogs nor signatures, so its archives can only be
//! compared with its index (facts/providers 6.1, 8.7). All other files are reported.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint, with_causes};
use provender_foundation::fs::{WalkLimits, is_temp_file, read_capped, walk};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::json::JsonError;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::report::{CheckedDetails, Finding, FindingKind, FindingSubject};
use provender_project::VerifyResults;
use provender_protocols::registry::{MirrorIndex, VersionDocument};
use provender_protocols::signature::Verdict;

use crate::adopt::archive_path;
use crate::catalog::{CatalogId, MAX_CATALOG_LEN};
use crate::layout::CATALOGS_DIR;
use crate::verify::hashes::ArchiveHashes;
use crate::verify::repairs::Repairs;
use crate::verify::request::VerifyMirrorRequest;

/// The files without a catalog.
#[derive(Default)]
struct Listing {
    /// The files below each `HOST/NAMESPACE/TYPE` directory, keyed by that directory.
    providers: BTreeMap<PathBuf, (ProviderAddr, BTreeSet<PathBuf>)>,
    others: Vec<PathBuf>,
    failures: Vec<Diagnostic>,
}

/// An archive that an index lists.
struct IndexedArchive {
    id: PackageId,
    path: PathBuf,
    hashes: Vec<PackageHash>,
}

/// Whether a file that is in no catalog was left by a running or interrupted writer.
pub(super) fn is_leftover(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with(".terraform-provider-")
        || path.extension().is_some_and(|extension| extension == "bundle")
}

/// Returns whether there are providers without a catalog.
pub(super) async fn verify_uncataloged(
    request: &VerifyMirrorRequest,
    ids: &[CatalogId],
    results: &mut VerifyResults,
    repairs: &mut Repairs,
) -> bool {
    let Some(root) = request.mirror.backend().local_dir() else { return false };

    let known = cataloged_dirs(root, ids);
    let dir = root.to_owned();
    let mut listing = run_blocking(move || Listing::read(&dir, &known)).await;
    if !listing.providers.is_empty() {
        // A writer may have added a provider meanwhile. Its catalog is older than its index files.
        match request.mirror.backend().catalog_ids().await {
            Ok(ids) => {
                let known = cataloged_dirs(root, &ids);
                listing.providers.retain(|dir, _| !known.contains(dir));
            }
            Err(error) => results.failures.push(error),
        }
    }

    let mut strays = listing.others;
    let mut archives = Vec::new();
    let has_providers = listing.providers.values().any(|(_, files)| is_provider_dir(files));
    results.failures.extend(listing.failures);
    for (dir, (addr, files)) in listing.providers {
        let mut index = ToolIndex { addr, dir, files, archives: Vec::new(), findings: Vec::new() };
        let index = run_blocking(move || {
            index.read();
            index
        });
        let index = index.await;
        results.findings.extend(index.findings);
        archives.extend(index.archives);
        strays.extend(index.files);
    }

    for path in strays {
        let is_leftover = is_leftover(&path) && path.parent() != Some(root);
        let kind = if is_leftover { FindingKind::Leftover } else { FindingKind::UnexpectedFile };
        results.findings.push(Finding::new(kind, FindingSubject::default()).at(&path));
        repairs.leftovers.extend(is_leftover.then_some(path));
    }

    check_archives(request, archives, results).await;
    has_providers
}

/// The errors for providers without a catalog in a remote mirror. Only a directory can be verified
/// against the index files of another program.
pub(super) async fn unverified_providers(request: &VerifyMirrorRequest) -> Vec<Diagnostic> {
    let mirror = &request.mirror;
    if mirror.backend().local_dir().is_some() {
        return Vec::new();
    }

    let location = mirror.backend().location();
    let (surveys, mut failures) = mirror.survey_all().await;
    for survey in surveys {
        if survey.snapshot.revision.is_none() && survey.has_packages() {
            let error = ExitCode::Difference
                .error(format!("cannot verify `{}`, which has no catalog", survey.addr))
                .hint(hint!("adopt it with ", ["mirror", "--to", &location]));
            failures.push(error);
        }
    }

    failures
}

/// The directories below `root` that the catalogs explain.
pub(super) fn cataloged_dirs(root: &Path, ids: &[CatalogId]) -> BTreeSet<PathBuf> {
    let dirs = ids.iter().flat_map(CatalogId::dirs).map(|dir| root.join(dir));
    dirs.chain([root.join(CATALOGS_DIR)]).collect()
}

/// Many paths can be read as `HOST/NAMESPACE/TYPE`, such as `1.0.0/download/linux`.
fn is_provider_dir(files: &BTreeSet<PathBuf>) -> bool {
    let mut names = files.iter().filter_map(|path| path.file_name()?.to_str());
    files.is_empty()
        || names.any(|name| name == "index.json" || name.contains("terraform-provider-"))
}

impl Listing {
    /// Lists the files below `root`, without the `known` directories. Blocks.
    fn read(root: &Path, known: &BTreeSet<PathBuf>) -> Self {
        let mut listing = Self::default();
        let mut entries = walk(root, WalkLimits::default());
        while let Some(entry) = entries.next() {
            match entry {
                Ok(entry) if known.contains(entry.path()) || is_ignored(root, entry.path()) => {
                    entries.exclude(&entry);
                }
                // A provider's directory counts even if `--fix` has deleted its only file.
                Ok(entry) if entry.file_type().is_dir() => {
                    listing.provider_files(root, entry.path());
                }
                Ok(entry) => listing.add(root, entry.into_path()),
                Err(error) => listing.failures.push(error.into()),
            }
        }

        listing
    }

    fn add(&mut self, root: &Path, file: PathBuf) {
        if let Some(files) = file.parent().and_then(|dir| self.provider_files(root, dir)) {
            files.insert(file);
        } else {
            self.others.push(file);
        }
    }

    /// The files of the provider whose directory is `dir` or contains it. Adds the provider.
    fn provider_files(&mut self, root: &Path, dir: &Path) -> Option<&mut BTreeSet<PathBuf>> {
        let mut parts = dir.strip_prefix(root).ok()?.iter().map_while(|part| part.to_str());
        let host = parts.next()?;
        let namespace = parts.next()?;
        let ty = parts.next()?;
        let addr = ProviderAddr::from_parts(host, namespace, ty).ok()?;

        let dir = root.join(host).join(namespace).join(ty);
        let (_, files) = self.providers.entry(dir).or_insert((addr, BTreeSet::new()));
        Some(files)
    }
}

/// Our temporary files, and hidden names in the root, such as `.git` and `.well-known`.
fn is_ignored(root: &Path, path: &Path) -> bool {
    let is_hidden = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'));
    is_hidden && (path.parent() == Some(root) || is_temp_file(path))
}

/// The index files that one of the tools wrote for a provider.
struct ToolIndex {
    addr: ProviderAddr,
    dir: PathBuf,
    /// The files that the index has not explained so far.
    files: BTreeSet<PathBuf>,
    archives: Vec<IndexedArchive>,
    findings: Vec<Finding>,
}

impl ToolIndex {
    /// Follows `index.json` to the archives. Blocks.
    fn read(&mut self) {
        if !self.files.contains(&self.dir.join("index.json")) {
            return;
        }

        let subject = FindingSubject::provider(&self.addr);
        let index = self.parse("index.json", subject, MirrorIndex::parse);
        for version in index.unwrap_or_default().versions {
            let subject = FindingSubject::version(&self.addr, &version);
            let document = self.parse(&format!("{version}.json"), subject, VersionDocument::parse);
            for (platform, entry) in document.unwrap_or_default().archives {
                let id = PackageId { addr: self.addr.clone(), version: version.clone(), platform };
                let Some(name) = self.archive_name(&entry.url) else {
                    tracing::warn!("leaving out {id}, whose archive is external");
                    continue;
                };

                if let Some(path) = self.take(&name, (&id).into()) {
                    self.archives.push(IndexedArchive { id, path, hashes: entry.hashes });
                }
            }
        }
    }

    /// The path below the provider's directory that `url` leads to.
    fn archive_name(&self, url: &str) -> Option<String> {
        let dir = CatalogId::Provider(self.addr.clone()).package_dir();
        let path = archive_path(&dir, url)?;

        Some(path.as_str().strip_prefix(dir.as_str())?.strip_prefix('/')?.to_owned())
    }

    /// The path of a file that the index needs. Reports it if it is missing.
    fn take(&mut self, name: &str, subject: FindingSubject) -> Option<PathBuf> {
        let path = self.dir.join(name);
        let found = self.files.take(&path);
        if found.is_none() {
            let finding = Finding::new(FindingKind::Missing, subject).at(&path).manual();
            self.findings.push(finding.because("the index lists it"));
        }

        found
    }

    fn parse<T>(
        &mut self,
        name: &str,
        subject: FindingSubject,
        parse: fn(&[u8]) -> Result<T, JsonError>,
    ) -> Option<T> {
        let path = self.take(name, subject.clone())?;
        let reason = match read_capped(&path, MAX_CATALOG_LEN).map(|bytes| parse(&bytes)) {
            Ok(Ok(document)) => return Some(document),
            Ok(Err(error)) => with_causes(&error),
            Err(error) => with_causes(&error),
        };

        let finding = Finding::new(FindingKind::WrongIndex, subject).at(&path).manual();
        self.findings.push(finding.because(reason));
        None
    }
}

async fn check_archives(
    request: &VerifyMirrorRequest,
    archives: Vec<IndexedArchive>,
    results: &mut VerifyResults,
) {
    let checks =
        stream::iter(archives).map(|archive| run_cpu_bound(move || (archive.check(), archive)));
    let mut checks = checks.buffer_unordered(request.jobs);
    while let Some((finding, IndexedArchive { id, path, .. })) = checks.next().await {
        let unsigned = request.trust.requires_signature(&id.addr).then(|| {
            Finding::new(FindingKind::Unsigned, &id).because("this provider must be signed")
        });

        match finding {
            Ok(finding) => {
                results
                    .findings
                    .extend(finding.or(unsigned).map(|finding| finding.at(&path).manual()));
                let size = path.metadata().ok().map(|metadata| metadata.len());
                let verdict = Some(Verdict::Unauthenticated);
                results.checked.insert(id, CheckedDetails { verdict, size });
            }
            Err(error) => results.failures.push(error),
        }
    }
}

impl IndexedArchive {
    /// Compares the archive with every hash in the index. Blocks.
    fn check(&self) -> Result<Option<Finding>, Diagnostic> {
        let finding = |kind| Finding::new(kind, &self.id);
        let has = |scheme| self.hashes.iter().any(|hash| hash.scheme() == scheme);

        let computed = ArchiveHashes::compute(&self.path, Some(self.id.addr.ty()))?;
        let h1 = match computed.contents.transpose() {
            Ok(contents) => contents.map(|contents| contents.h1_zip),
            Err(reason) => return Ok(Some(finding(FindingKind::Damaged).because(reason))),
        };
        if !has(HashScheme::Zh) && !has(HashScheme::H1) {
            let why = "the index has no hash for the archive, so clients accept any file";
            return Ok(Some(finding(FindingKind::WrongIndex).because(why)));
        }

        let mismatch = |got: PackageHash| {
            let listed =
                self.hashes.iter().find(|hash| hash.scheme() == got.scheme() && **hash != got)?;
            Some(finding(FindingKind::Mismatch).actual(&got).expected(listed))
        };
        Ok(h1.into_iter().chain([PackageHash::zh(computed.sha256)]).find_map(mismatch))
    }
}
