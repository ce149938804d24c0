//! Verifies one catalog: its plan, its signatures, and the bytes of its packages. A server repeats a part
//! of that while it runs.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;
use tracing::Instrument;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, notice, with_causes};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::{run_blocking, run_cpu_bound};
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::{
    Action, CheckedDetails, Finding, FindingKind, FindingSubject, ModuleOutcome, ModuleSubject,
    labelled_span,
};
use provender_project::VerifyResults;
use provender_protocols::git::GitClient;
use provender_protocols::signature::{ExpiredKeyPolicy, Signer, Verdict};

use crate::catalog::ProviderPackage;
use crate::git::RepositoryCopy;
use crate::index::status_warnings;
use crate::store::adopt::{ArchiveHashes, archive_path, warn_about_external};
use crate::trust::{TrustError, TrustPolicy, verify_release};
use crate::{
    Catalog, CatalogId, Entry, EntryContents, EntryId, Mirror, MirrorPath, MirrorPlan, PackageFile,
};

/// How often a catalog with problems is verified while a writer keeps changing it.
const MAX_ATTEMPTS: usize = 3;

/// A mirror to verify, and how.
#[derive(Debug, Clone)]
pub struct VerifyMirrorRequest {
    /// The mirror, which verification does not change.
    pub mirror: Mirror,
    /// Which keys may sign which providers.
    pub trust: Arc<TrustPolicy>,
    /// Whether unsigned packages are accepted.
    pub signatures: SignaturePolicy,
    /// Opens repositories, to find refs without their objects; `None` without `git`.
    pub git: Option<GitClient>,
    /// How many packages are read at once.
    pub jobs: usize,
}

/// The results of verifying one catalog.
pub(super) struct CheckedCatalog {
    pub(super) results: VerifyResults,
    pub(super) modules: Vec<ModuleOutcome>,
    /// Messages about the versions that are denied or held back.
    pub(super) notes: Vec<String>,
    /// The repairs that `--fix` would make; `None` if the catalog has no problems.
    pub(super) repair: Option<(CatalogId, Repair)>,
}

/// The problems of one catalog. Wrong index files are not recorded, since `--fix` plans them again.
#[derive(Debug, Default)]
pub(super) struct Repair {
    pub(super) missing: Vec<PackageFile>,
    pub(super) damaged: Vec<PackageFile>,
    /// Provider versions whose signature does not verify.
    pub(super) untrusted: BTreeSet<EntryId>,
    /// The computed `h1:` hashes of intact packages whose hash in the catalog is wrong.
    pub(super) hashes: Vec<(PackageFile, PackageHash)>,
}

/// Verifies one catalog and its files. Each package takes one of the `permits` while it is read.
/// With `only`, no other packages are read, and no repository is opened.
pub(super) async fn verify_catalog(
    request: &VerifyMirrorRequest,
    id: &CatalogId,
    permits: &Semaphore,
    only: Option<&BTreeSet<MirrorPath>>,
) -> Result<CheckedCatalog, Diagnostic> {
    let mut attempt = 1;
    loop {
        let (mut snapshot, plan) = request.mirror.observe(id).await?;
        let check = CatalogVerifier {
            request,
            catalog: &snapshot.catalog,
            signers: BTreeMap::new(),
            failed: BTreeSet::new(),
            results: VerifyResults::default(),
            repair: Repair::default(),
        };
        let checked = check.run(plan, permits, only).instrument(labelled_span(id)).await;

        let is_intact = checked.repair.is_none() && checked.results.failures.is_empty();
        let is_final = is_intact || attempt == MAX_ATTEMPTS;
        if is_final || !request.mirror.refresh(&mut snapshot).await? {
            return Ok(checked);
        }
        attempt += 1;
    }
}

/// The signer of each package of a provider version; empty if the version is unsigned.
type SignersByPlatform = BTreeMap<Platform, Signer>;

struct CatalogVerifier<'a> {
    request: &'a VerifyMirrorRequest,
    catalog: &'a Arc<Catalog>,
    /// The signers of each provider version that is trusted.
    signers: BTreeMap<EntryId, SignersByPlatform>,
    /// The entries with a package that is wrong or cannot be read.
    failed: BTreeSet<EntryId>,
    results: VerifyResults,
    repair: Repair,
}

impl CatalogVerifier<'_> {
    async fn run(
        mut self,
        plan: MirrorPlan,
        permits: &Semaphore,
        only: Option<&BTreeSet<MirrorPath>>,
    ) -> CheckedCatalog {
        let request = self.request;
        let catalog = self.catalog;

        let mut files = files_to_read(catalog, &plan);
        match only {
            Some(paths) => files.retain(|file| paths.contains(&file.path)),
            None => warn_about_external(catalog),
        }
        self.check_signatures().await;
        self.report_plan(plan);

        let hashes = stream::iter(files).map(|file| async move {
            let _permit = permits.acquire().await;
            let hashes = read_package(request, catalog, &file).await;
            (file, hashes)
        });

        let mut hashes = hashes.buffer_unordered(request.jobs);
        while let Some((file, hashes)) = hashes.next().await {
            match hashes {
                Ok(Some(hashes)) => self.compare(file, hashes),
                Ok(None) => {}
                Err(error) => {
                    self.failed.insert(file.entry);
                    self.results.failures.push(error);
                }
            }
        }

        if only.is_none() {
            let _permit = permits.acquire().await;
            Box::pin(self.check_refs()).await;
        }
        self.finish()
    }

    /// Opens a listed repository whose bundles are intact, since they may lack the objects of a ref.
    async fn check_refs(&mut self) {
        let catalog = self.catalog;
        let Some(entry) = catalog.get(&EntryId::Source) else { return };
        if catalog.repository().is_none() || !entry.status().is_listed() || !self.failed.is_empty()
        {
            return;
        }

        let Some(git) = &self.request.git else {
            let error =
                ErrorKind::Local.error("cannot check the refs of repositories without `git`");
            self.failed.insert(EntryId::Source);
            return self.results.failures.push(error.hint("install `git`"));
        };
        let Err(error) = RepositoryCopy::open(git, &self.request.mirror, catalog).await else {
            return;
        };

        self.failed.insert(EntryId::Source);
        if error.kind() != ErrorKind::Verification {
            return self.results.failures.push(error);
        }

        tracing::info!("{}", with_causes(&error));
        let finding =
            self.finding(FindingKind::Damaged, Some(&EntryId::Source), &catalog.id.path());
        self.results.findings.push(finding.because("its bundles lack the objects of a ref"));
        self.repair.damaged.extend(entry.files(&catalog.id).pop());
    }

    async fn check_signatures(&mut self) {
        let catalog = Arc::clone(self.catalog);
        let trust = self.request.trust.with_pinned_keys(&catalog);
        for (entry, result) in run_blocking(move || signers(&catalog, &trust)).await {
            match result {
                Ok(signers) => {
                    self.warn_if_expired(&entry, &signers);
                    self.signers.insert(entry, signers);
                }
                Err(error) => {
                    let path = self.catalog.id.path();
                    let finding = self.finding(trust_finding_kind(&error), Some(&entry), &path);
                    self.results.findings.push(finding.because(with_causes(&error)));
                    self.repair.untrusted.insert(entry);
                }
            }
        }
    }

    fn warn_if_expired(&self, entry: &EntryId, signers: &SignersByPlatform) {
        if let Some(Signer { key_id, .. }) =
            signers.values().find(|signer| signer.expired.is_some())
            && self.request.trust.expired_keys == ExpiredKeyPolicy::Warn
        {
            let name = self.catalog.name();
            let version = entry.version().unwrap_or_default();
            notice!("`{name}` {version} is signed by key `{key_id}`, which has expired");
        }
    }

    fn report_plan(&mut self, mut plan: MirrorPlan) {
        // A newer `provender` may generate other index files for its catalog, so do not report the
        // differences as findings.
        if let Err(error) = self.catalog.check_understood()
            && !(plan.is_index_current() && plan.strays.is_empty())
        {
            self.results.failures.push(error.context("cannot verify the index files"));
            let MirrorPlan { missing, damaged, .. } = plan;
            plan = MirrorPlan { missing, damaged, ..MirrorPlan::default() };
        }

        self.report_index_files(&plan);

        for file in plan.missing {
            let finding = self.package_finding(FindingKind::Missing, &file);
            self.fail(&file, finding.because("the catalog lists it"));
            self.repair.missing.push(file);
        }

        for (file, found) in plan.damaged {
            let finding = self.package_finding(FindingKind::Mismatch, &file);
            let [got, expected] = [found.size, file.size].map(|size| format!("{size} bytes"));
            self.fail(&file, finding.actual(&got).expected(&expected));
            self.repair.damaged.push(file);
        }

        let dir = self.catalog.id.index_dir();
        let archives = self.catalog.releases().flat_map(|release| release.external.values());
        let external: BTreeSet<_> =
            archives.filter_map(|archive| archive_path(&dir, &archive.url)).collect();

        for path in plan.strays.into_iter().filter(|path| !external.contains(path)) {
            self.results.findings.push(self.finding(FindingKind::UnexpectedFile, None, &path));
        }
    }

    fn report_index_files(&mut self, plan: &MirrorPlan) {
        let moves = plan.moves.iter().map(|file| {
            let why = "its location does not match the version's status";
            (Some(&file.entry), file.other_path(), why)
        });
        let writes = plan.writes.iter().map(|change| {
            let why = if change.exists { "it does not match the catalog" } else { "it is missing" };
            (change.entry.as_ref(), change.path.clone(), why)
        });
        let deletes = plan
            .deletes
            .iter()
            .map(|path| (None, path.clone(), "the catalog does not list its contents"));

        for (entry, path, why) in moves.chain(writes).chain(deletes) {
            let finding = self.finding(FindingKind::WrongIndex, entry, &path);
            self.results.findings.push(finding.because(why));
        }
    }

    fn compare(&mut self, file: PackageFile, hashes: ArchiveHashes) {
        if hashes.sha256 != file.sha256 {
            let finding = self.package_finding(FindingKind::Mismatch, &file);
            let [got, expected] = [hashes.sha256, file.sha256].map(PackageHash::zh);
            self.fail(&file, finding.actual(&got).expected(&expected));
            return self.repair.damaged.push(file);
        }

        match (hashes.contents, self.catalog.provider_package(&file)) {
            (Some(Err(reason)), _) => {
                let finding = self.package_finding(FindingKind::Damaged, &file).manual();
                self.fail(&file, finding.because(reason));
            }
            (Some(Ok(contents)), Some(package)) if contents.h1_zip != package.h1 => {
                let finding = self.package_finding(FindingKind::Mismatch, &file);
                let finding = finding.actual(&contents.h1_zip).expected(&package.h1);
                let why = if package.h1_reported {
                    "its registry reported another `h1` hash"
                } else {
                    "the catalog has another `h1` hash"
                };
                self.fail(&file, finding.because(why));
                self.repair.hashes.push((file, contents.h1_zip));
            }
            (_, package) => {
                self.record(&file, package.and_then(|package| self.verdict(&file, package)));
            }
        }
    }

    fn verdict(&self, file: &PackageFile, package: &ProviderPackage) -> Option<Verdict> {
        Some(match self.signers.get(&file.entry)?.get(file.platform.as_ref()?) {
            Some(signer) => {
                Verdict::Signed { key_id: signer.key_id.clone(), expired: signer.expired.is_some() }
            }
            None => package.verdict.clone(),
        })
    }

    fn record(&mut self, file: &PackageFile, verdict: Option<Verdict>) {
        let details = CheckedDetails { verdict, size: Some(file.size), lacks_hash: false };
        self.results.checked.extend(file.package_id().map(|id| (id, details)));
    }

    fn fail(&mut self, file: &PackageFile, finding: Finding) {
        self.record(file, None);
        self.failed.insert(file.entry.clone());
        self.results.findings.push(finding);
    }

    fn package_finding(&self, kind: FindingKind, file: &PackageFile) -> Finding {
        let mut finding = self.finding(kind, Some(&file.entry), &file.path);
        finding.subject.platform.clone_from(&file.platform);
        finding
    }

    fn finding(&self, kind: FindingKind, entry: Option<&EntryId>, path: &MirrorPath) -> Finding {
        let subject = match (&self.catalog.id, entry) {
            (CatalogId::Provider(addr), Some(EntryId::Provider(version))) => {
                FindingSubject::version(addr, version)
            }
            (CatalogId::Provider(addr), _) => FindingSubject::provider(addr),
            (CatalogId::Module(_) | CatalogId::Repository(_) | CatalogId::Archive(_), _) => {
                let source = self.catalog.name();
                let version = entry.and_then(EntryId::version);
                let module =
                    Some(ModuleSubject { key: String::new(), source, version, revision: None });
                FindingSubject { module, ..FindingSubject::default() }
            }
        };

        let path = self.request.mirror.backend().display_path(path);
        Finding::new(kind, subject).at(Path::new(&path))
    }

    fn finish(self) -> CheckedCatalog {
        let id = &self.catalog.id;
        let name = self.catalog.name();

        let is_module = |entry: &&Entry| {
            !matches!(entry.contents(), EntryContents::Provider(_)) && entry.status().is_listed()
        };
        let outcome = |entry: &Entry| {
            let action =
                if self.failed.contains(&entry.id()) { Action::Failed } else { Action::Verified };
            let version = entry.id().version();
            ModuleOutcome { version, ..ModuleOutcome::new("", &name, None, action) }
        };
        let modules = self.catalog.entries().filter(is_module).map(outcome).collect();

        let notes = status_warnings(self.catalog).into_iter();
        CheckedCatalog {
            modules,
            notes: notes.map(|sentence| format!("`{name}`: {sentence}")).collect(),
            repair: (!self.results.findings.is_empty()).then(|| (id.clone(), self.repair)),
            results: self.results,
        }
    }
}

/// The packages to hash, at their current paths, largest first. Skips missing and damaged ones.
fn files_to_read(catalog: &Catalog, plan: &MirrorPlan) -> Vec<PackageFile> {
    let skipped: BTreeSet<_> = plan.broken().map(|file| &file.path).collect();
    let moved: BTreeSet<_> = plan.moves.iter().map(|file| &file.path).collect();

    let mut files: Vec<_> = catalog.files().collect();
    files.retain(|file| !skipped.contains(&file.path));
    for file in files.iter_mut().filter(|file| moved.contains(&file.path)) {
        file.path = file.other_path();
    }

    files.sort_by_key(|file| Reverse(file.size));
    files
}

/// Hashes a stored package. `None` if the package is not listed and does not exist, which is not a
/// problem.
async fn read_package(
    request: &VerifyMirrorRequest,
    catalog: &Catalog,
    file: &PackageFile,
) -> Result<Option<ArchiveHashes>, Diagnostic> {
    let backend = request.mirror.backend();
    let is_listed = catalog.is_listed(&file.entry);
    if !is_listed && backend.size(file).await?.is_none() {
        return Ok(None);
    }

    let copy = backend.fetch(file).await?;
    let id = file.package_id();
    let compute = move || ArchiveHashes::compute(&copy, id.as_ref().map(|id| id.addr.ty()));
    run_cpu_bound(compute).await.map(Some)
}

/// Verifies the signature of each provider version. Blocks the thread.
pub(super) fn signers(
    catalog: &Catalog,
    trust: &TrustPolicy,
) -> Vec<(EntryId, Result<SignersByPlatform, TrustError>)> {
    let verify = |entry: &Entry| {
        let EntryContents::Provider(release) = entry.contents() else { return None };
        let signers = verify_release(catalog, release, trust).map(|documents| {
            let documents = documents.into_iter();
            documents
                .filter_map(|(platform, sums)| Some((platform, sums.verified.signer()?.clone())))
                .collect()
        });
        Some((entry.id(), signers))
    };

    catalog.entries().filter_map(verify).collect()
}

fn trust_finding_kind(error: &TrustError) -> FindingKind {
    match error {
        TrustError::Unsigned => FindingKind::Unsigned,
        TrustError::NewKey { .. } | TrustError::FirstKey { .. } => FindingKind::ChangedKey,
        TrustError::Expired { .. } => FindingKind::ExpiredKey,
        TrustError::Revoked { .. }
        | TrustError::Signature(_)
        | TrustError::MissingKey
        | TrustError::NotSeparate
        | TrustError::Unlisted(_)
        | TrustError::Digest { .. } => FindingKind::BadSignature,
    }
}

/// The problems of one catalog and its files.
pub struct CatalogDamage {
    pub findings: Vec<Finding>,
    /// Why packages could not be read.
    pub failures: Vec<Diagnostic>,
}

/// Verifies the signatures of a catalog, its index files, and the names and sizes of its packages.
/// Reads only the packages in `to_read`, one at a time, and writes nothing.
///
/// Fails if the catalog cannot be read, or its files cannot be listed.
pub async fn find_damage(
    mirror: &Mirror,
    trust: &TrustPolicy,
    id: &CatalogId,
    to_read: &BTreeSet<MirrorPath>,
) -> Result<CatalogDamage, Diagnostic> {
    let request = VerifyMirrorRequest {
        mirror: mirror.clone(),
        // A key that has expired since does not damage a stored package.
        trust: Arc::new(TrustPolicy { expired_keys: ExpiredKeyPolicy::Accept, ..trust.clone() }),
        signatures: SignaturePolicy::SourceDefault,
        git: None,
        jobs: 1,
    };

    let results = verify_catalog(&request, id, &Semaphore::new(1), Some(to_read)).await?.results;
    Ok(CatalogDamage { findings: results.findings, failures: results.failures })
}
