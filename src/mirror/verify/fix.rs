//! `verify --fix`: repairs what can be repaired by fetching packages again or by writing the views
//! again. Lock files are never changed.
//!
//! Packages are fetched as by `mirror`, with all its checks, so they match the records. Leftovers of `terraform providers mirror` are
//! deleted, because they are not packages. So are damaged packages that cannot be fetched, because the next
//! receipt would name them, and no disk would replace them. Whether a problem is fixed is not reported here: the
//! mirror is verified again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use crate::address::{PackageId, Platform, ProviderAddr, Tool};
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::http::SpecifiedBy;
use crate::mirror::providers::{
    AlreadyPresent, MirrorRequest, MirrorStatus, NewKeyPolicy, SignerFiles, lock_mirror, mirror,
};
use crate::mirror::store::{
    MirrorError, MirrorLayout, MirrorStore, PresentCheck, ProviderVerifier,
};
use crate::provider::{
    MissingPlatformPolicy, PackageSource, PlatformChoice, ProviderFetcher, ProviderRequirement,
    VersionChoice,
};
use crate::report::{FindingKind, PackageOutcome, VerifyReport};
use crate::signature::KnownSignersFile;
use crate::version::{Prereleases, Version, VersionConstraints};

#[derive(Debug, Clone)]
pub(crate) struct FixMirrorRequest {
    pub store: MirrorStore,
    pub missing: MissingPackages,
    pub signers: SignerFiles,
    pub tool: Tool,
    /// How many packages are processed at once.
    pub jobs: usize,
}

/// Which missing packages are fetched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MissingPackages {
    /// Those with a record, because a package that only an index names may never have existed.
    Recorded,
    /// All of them, because a lock file names them.
    All,
}

/// Repairs the problems that were found in a mirror, and returns the errors.
pub(crate) async fn fix_mirror(
    source: &dyn PackageSource,
    fetcher: &ProviderFetcher<'_>,
    request: &FixMirrorRequest,
    found: &VerifyReport,
) -> Vec<Diagnostic> {
    let (mut failures, mut away) = (Vec::new(), BTreeMap::<ProviderAddr, Vec<PackageId>>::new());
    failures.extend(clear(fetcher, request, found).await.err().map(Diagnostic::from));
    // `mirror` writes their views itself, with the keys that their registries use.
    let mut mirrored = BTreeSet::new();
    for (platforms, requirements) in to_fetch(request, found, &mut failures) {
        mirrored.extend(requirements.iter().map(|requirement| requirement.addr.clone()));
        let order = request.order(platforms, requirements);
        let summary = mirror(source, fetcher, &request.store, &order).await;
        for PackageOutcome { id, error, is_refused, .. } in &summary.packages {
            if error.is_some() && !is_refused {
                away.entry(id.addr.clone()).or_default().push(id.clone());
            }
        }
        let failed = summary.packages.into_iter().filter_map(|it| it.error);
        failures.extend(failed.chain(summary.failures));
    }
    mirrored.retain(|addr| !away.contains_key(addr));
    failures.extend(delete_damaged(fetcher, request, away).await.err().map(Diagnostic::from));
    failures.extend(
        write_index_files(fetcher, request, found, &mirrored).await.err().map(Diagnostic::from),
    );
    failures
}

impl FixMirrorRequest {
    /// The request for missing packages. `mirror` makes sure that they match the records.
    fn order(
        &self,
        platforms: BTreeSet<Platform>,
        requirements: Vec<ProviderRequirement>,
    ) -> MirrorRequest {
        MirrorRequest {
            requirements,
            platforms: PlatformChoice::Listed(platforms),
            except: AlreadyPresent::default(),
            notes: MirrorStatus::default(),
            prereleases: Prereleases::ExactOnly,
            missing_platform: MissingPlatformPolicy::Error,
            present: PresentCheck::Bytes,
            jobs: self.jobs,
            new_keys: NewKeyPolicy::Refuse,
            signers: self.signers.clone(),
            tool: self.tool,
        }
    }
}

/// Deletes leftovers of `terraform providers mirror`.
async fn clear(
    fetcher: &ProviderFetcher<'_>,
    request: &FixMirrorRequest,
    found: &VerifyReport,
) -> Result<(), MirrorError> {
    let doomed = found.findings.iter().filter(|it| it.kind == FindingKind::Leftover);
    let doomed: Vec<_> = doomed.filter_map(|finding| finding.path.clone()).collect();
    if doomed.is_empty() {
        return Ok(());
    }
    let _lock = lock_mirror(&request.store, fetcher.reporter).await?;
    let (root, tree) = (request.store.root(), Arc::clone(request.store.tree()));
    let remove = move |path: &PathBuf| tree.remove(path.strip_prefix(&root).unwrap_or(path));
    run_blocking(move || doomed.iter().try_for_each(remove)).await?;
    Ok(())
}

/// Deletes those of the packages that are damaged.
async fn delete_damaged(
    fetcher: &ProviderFetcher<'_>,
    request: &FixMirrorRequest,
    away: BTreeMap<ProviderAddr, Vec<PackageId>>,
) -> Result<(), MirrorError> {
    for (addr, ids) in away {
        let lock = lock_mirror(&request.store, fetcher.reporter).await?;
        let store = request.store.clone();
        let deleted = run_blocking(move || {
            let (verifier, mut deleted) = (store.verifier(&addr)?, Vec::new());
            for id in ids {
                if store.delete_damaged(&lock, &id, &verifier)? {
                    deleted.push(id);
                }
            }
            Ok::<_, MirrorError>(deleted)
        });
        for id in deleted.await? {
            tracing::warn!(
                "deleted the damaged package {id}; the next run of `mirror` that finds it brings it again"
            );
        }
    }
    Ok(())
}

type Fetches = BTreeMap<BTreeSet<Platform>, Vec<ProviderRequirement>>;

/// The packages whose bytes or proofs are wrong or missing, by the platforms that each version
/// lacks.
fn to_fetch(
    request: &FixMirrorRequest,
    found: &VerifyReport,
    failures: &mut Vec<Diagnostic>,
) -> Fetches {
    let wants_all = request.missing == MissingPackages::All;
    let mut verifier: BTreeMap<ProviderAddr, Option<ProviderVerifier>> = BTreeMap::new();
    let mut wanted: BTreeMap<(ProviderAddr, Version), BTreeSet<Platform>> = BTreeMap::new();
    for finding in found.findings.iter().filter(|it| needs_fetch(it.kind)) {
        let Some(id) = finding.package() else {
            continue;
        };
        let verifier = verifier.entry(id.addr.clone()).or_insert_with(|| {
            let read = request.store.verifier(&id.addr);
            read.map_err(|error| failures.push(error.into())).ok()
        });
        let is_wanted = verifier.as_ref().is_some_and(|verifier| {
            let is_there = finding.kind != FindingKind::Missing
                || finding.path.as_deref().is_some_and(MirrorLayout::is_catalog_path);
            let is_known = is_there || verifier.package_entry(&id).is_some();
            wants_all || (!verifier.catalog().is_empty() && is_known)
        });
        if is_wanted {
            wanted.entry((id.addr, id.version)).or_default().insert(id.platform);
        }
    }
    let mut fetches = Fetches::new();
    for ((addr, version), platforms) in wanted {
        fetches.entry(platforms).or_default().push(ProviderRequirement {
            addr,
            constraints: VersionConstraints::default(),
            choice: VersionChoice::Exactly(version),
            previous: None,
            locked: Vec::new(),
            by: None,
            host_by: SpecifiedBy::ThirdParty,
        });
    }
    fetches
}

fn needs_fetch(kind: FindingKind) -> bool {
    matches!(
        kind,
        FindingKind::Mismatch
            | FindingKind::Damaged
            | FindingKind::BadSignature
            | FindingKind::Unsigned
            | FindingKind::Missing
    )
}

/// Writes the views of all providers with a problem, except those that are `done`.
async fn write_index_files(
    fetcher: &ProviderFetcher<'_>,
    request: &FixMirrorRequest,
    found: &VerifyReport,
    done: &BTreeSet<ProviderAddr>,
) -> Result<(), MirrorError> {
    let mut providers: BTreeSet<&ProviderAddr> =
        found.findings.iter().filter_map(|it| it.subject.addr.as_ref()).collect();
    // What is in a record that cannot be read would be missing in the views.
    for finding in found.findings.iter().filter(|it| it.kind == FindingKind::Unreadable) {
        finding.subject.addr.iter().for_each(|addr| _ = providers.remove(addr));
    }
    let learnt = request
        .signers
        .remembered
        .as_ref()
        .map(KnownSignersFile::read)
        .transpose()?
        .unwrap_or_default();
    for addr in providers.into_iter().filter(|addr| !done.contains(addr)) {
        let _lock = lock_mirror(&request.store, fetcher.reporter).await?;
        let rules = request.store.trust_policy();
        let is_new = rules.allowed_signers(addr).is_empty();
        let rules = rules
            .with_accepted_keys(addr, learnt.fingerprints(addr).into_iter().filter(|_| is_new));
        let (store, addr) = (request.store.clone().with_trust_policy(rules.into()), addr.clone());
        run_blocking(move || store.write_index_files(&addr, &BTreeSet::new())).await?;
    }
    Ok(())
}
