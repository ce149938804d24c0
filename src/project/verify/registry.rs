//! `verify --registry`: compares lock files with what is published today. Finds hashes that belong
//! to no published package, versions that were withdrawn, and platforms that are missing.
//!
//! This is the check for pull requests, so it trusts nothing in the checkout (promise 3). It reads
//! no installed package, and a package cache there only supplies bytes that match a signed digest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};
use tracing::Instrument;

use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{
    Classify, Diagnostic, ErrorKind, ReasonKind, notice, with_causes,
};
use provender_foundation::version::Version;
use provender_packages::gate::provider_denial;
use provender_packages::provider::{
    PackageError, PackageMeta, PackageSource, PolicySource, ProviderDownloader, SourceError,
    run_unsized,
};
use provender_packages::report::{
    CheckedDetails, Finding, FindingKind, FindingSubject, PackageOutcome, VerifyReport,
    package_span, release_span,
};
use provender_protocols::http::AccessRules;
use provender_protocols::registry::{DiscoveryClient, ServiceId};

use crate::hash_owners::check_metadata;
use crate::lock::PackageHasher;
use crate::roots::trusted_hosts;
use crate::verify::lock_file::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyResults, finding_kind,
};
use crate::verify::registry_hashes::{LockedRelease, RequiredProviders};
use crate::verify::registry_modules::VerifiedModules;

const INCOMPLETE_RELEASE_HINT: &str = "the registry does not serve all of this release; try again later, or ask its operator for the missing platforms";

/// The lock files of one tool, and the registries as that tool sees them.
pub(crate) struct RegistryVerifier<'s> {
    pub(crate) source: &'s PolicySource,
    /// `None` under `--offline` and `--mirror`.
    pub(crate) discovery: Option<&'s DiscoveryClient>,
    pub(crate) downloader: ProviderDownloader<'s>,
    pub(crate) locks: &'s [LockFileLocation],
    /// The platforms for which each locked provider has to be available, by lock file.
    pub(crate) platforms: BTreeMap<PathBuf, BTreeSet<Platform>>,
    /// How many packages are processed at once.
    pub(crate) jobs: usize,
}

/// Compares the hashes in lock files with those of the published packages. The modules are verified
/// first, because they show which of the locked providers are in use.
pub(crate) async fn verify_published(
    providers: &[RegistryVerifier<'_>],
    VerifiedModules { roots: modules, required }: VerifiedModules,
    temp_dir: &Path,
) -> VerifyReport {
    let mut results = VerifyResults::default();
    for verifier in providers {
        verify_providers(verifier, &required, temp_dir, &mut results).await;
    }

    let mut outcomes = Vec::new();
    for verified in modules {
        results.findings.extend(verified.findings);
        results.failures.extend(verified.failures);
        outcomes.extend(verified.outcomes);
    }

    let mut verification = VerifyReport::new(results.checked, results.findings, results.failures);
    verification.summary.modules = outcomes;
    verification
}

async fn verify_providers(
    verifier: &RegistryVerifier<'_>,
    required: &RequiredProviders,
    temp_dir: &Path,
    results: &mut VerifyResults,
) {
    let mut lock_files = LockFileSet::read(verifier.locks);
    results.findings.append(&mut lock_files.findings);
    results.failures.append(&mut lock_files.failures);

    let releases = fetch_locked_releases(verifier, &lock_files, required, results).await;
    let hasher = PackageHasher::new(verifier.source, &verifier.downloader, temp_dir);
    let verify = async |(_, release): (_, LockedRelease<'_>), slot| {
        release.verify(hasher, required, &slot).await
    };
    let jobs = verifier.jobs;
    let verified =
        run_unsized(releases, jobs, |((addr, version), _)| release_span(addr, version), verify);

    for result in verified.await {
        match result {
            Ok(findings) => results.findings.extend(findings),
            Err(failures) => results.failures.extend(failures),
        }
    }

    // The usual hints for these findings are about a mirror.
    for finding in &mut results.findings {
        if verifier.discovery.is_some() && finding.kind == FindingKind::UncheckedHash {
            finding.hint = Some(INCOMPLETE_RELEASE_HINT.into());
        }
    }
}

/// The locked versions with valid metadata. Adds the problems of the others to `results`.
async fn fetch_locked_releases<'l>(
    verifier: &RegistryVerifier<'_>,
    lock_files: &'l LockFileSet,
    required: &RequiredProviders,
    results: &mut VerifyResults,
) -> BTreeMap<(ProviderAddr, Version), LockedRelease<'l>> {
    let RegistryVerifier { source, discovery, ref downloader, jobs, .. } = *verifier;
    for lock in &lock_files.locks {
        register_hosts(lock, downloader.http.access_rules());
    }

    let packages = lock_files.locked_packages(&verifier.platforms);
    downloader.reporter.on_plan(packages.len());

    let requests = stream::iter(packages).map(|(id, locks)| async move {
        let response = fetch_metadata(source, discovery, &id).instrument(package_span(&id)).await;
        (response, provider_denial(source, &id.addr, &id.version).await, id, locks)
    });
    let responses: Vec<_> = requests.buffered(jobs).collect().await;

    let mut releases = BTreeMap::<_, LockedRelease<'l>>::new();
    let mut unpublished = Vec::new();
    for (response, denial, id, locks) in responses {
        if let Some(denied) = denial {
            // An entry that stays only for a state is left to `init`, which alone can read that.
            for (lock, _) in locks.iter().filter(|(lock, _)| !required.is_unused(lock, &id.addr)) {
                let error = Diagnostic::from(denied.clone());
                results.failures.push(error.in_root("check", lock.location.name.as_deref()));
                results.checked.entry(id.clone()).or_default();
            }
            // A mirror hands out no denied package, so there may be nothing to compare.
            if !matches!(response, Ok(Some(_))) {
                continue;
            }
        }

        match response {
            Ok(Some(meta)) => {
                let details = CheckedDetails { size: meta.size, ..CheckedDetails::default() };
                results.checked.insert(id.clone(), details);
                if let Err(failure) = check_metadata(&meta, downloader) {
                    let finding = Finding::new(finding_kind(&failure), &id);
                    record(results, id, &locks, &finding.because(with_causes(&failure)));
                } else {
                    releases.entry((id.addr, id.version)).or_default().add(meta, locks);
                }
            }
            Ok(None) => {
                let subject = FindingSubject::version(&id.addr, &id.version);
                let finding = Finding::new(FindingKind::NotPublished, subject);
                let reason = "the registry or mirror does not list it";
                record(results, id, &locks, &finding.because(reason));
            }
            Err(error) if error.is_unpublished(&id.platform) => {
                unpublished.push((id, locks, error));
            }
            Err(error) => record_source_error(results, id, &locks, error),
        }
    }

    // An unpublished platform passes only if the same lock entry is checked for another
    // platform. Otherwise forged hashes would pass unchecked (promise 3).
    for (id, mut locks, error) in unpublished {
        if let Some(release) = releases.get(&(id.addr.clone(), id.version.clone())) {
            locks.retain(|(file, _)| !release.is_locked_in(file));
        }

        if !locks.is_empty() {
            record_source_error(results, id, &locks, error);
        } else if error.is_never_built() {
            notice!("{error}");
        } else {
            tracing::warn!("{error}");
        }
    }

    releases
}

/// The lock file of a root module also has the registries that only third-party modules need.
/// Registers which hosts the user chose, and which a third party.
fn register_hosts(lock: &ParsedLockFile, rules: &AccessRules) {
    let (Some(root), Some(locks)) = (&lock.location.root, &lock.locks) else {
        return;
    };

    for addr in locks.providers.keys() {
        rules.add_third_party_registry(&addr.hostname().url("/"));
    }

    match trusted_hosts(root) {
        Ok(hosts) => hosts.iter().for_each(|host| rules.add_user_origin(&host.url("/"))),
        Err(error) => tracing::info!("cannot find your own registries: {}", with_causes(&error)),
    }
}

/// The metadata of a published package; `None` if its version is not listed. Some registries keep
/// the documents of versions that they no longer list, but the tools reject such versions.
async fn fetch_metadata(
    source: &PolicySource,
    discovery: Option<&DiscoveryClient>,
    id: &PackageId,
) -> Result<Option<PackageMeta>, SourceError> {
    let available = source.available_versions(&id.addr).await;

    // Without a `host` block, discovery has already shown that the registry is available.
    let host = id.addr.hostname();
    if matches!(available, Err(SourceError::NotFound(_)))
        && let Some(discovery) = discovery
        && discovery.has_override(host)
    {
        Box::pin(discovery.check_available(host, ServiceId::PROVIDERS_V1)).await?;
    }

    let is_listed = available.as_ref().is_ok_and(|available| available.get(&id.version).is_some());
    if is_listed {
        return source.package_meta(id).await.map(Some);
    }

    // A mirror need not have all that is published.
    match available?.mirror_location.as_ref() {
        Some(mirror) => Err(match source.package_meta(id).await {
            Err(error) if !error.is_not_found() || error.to_diagnostic().reason().is_some() => {
                error
            }
            Ok(_) | Err(_) => SourceError::not_mirrored(id, mirror, false),
        }),
        None => Ok(None),
    }
}

/// Records the package `id` as checked, with `finding` for each of its lock files.
fn record(results: &mut VerifyResults, id: PackageId, locks: &PackageLocks<'_>, finding: &Finding) {
    results.findings.extend(locks.iter().map(|(lock, _)| lock.label(finding.clone())));
    results.checked.entry(id).or_default();
}

fn record_source_error(
    results: &mut VerifyResults,
    id: PackageId,
    locks: &PackageLocks<'_>,
    error: SourceError,
) {
    // These have the same error as in `install`, and nothing to do with what is published.
    let cause = error.to_diagnostic();
    let is_unmirrored =
        cause.reason().is_some_and(|reason| matches!(reason.kind, ReasonKind::NotMirrored(_)));
    if is_unmirrored || cause.kind() == ErrorKind::Denied {
        let in_root =
            |lock: &ParsedLockFile| cause.clone().in_root("check", lock.location.name.as_deref());
        results.failures.extend(locks.iter().map(|(lock, _)| in_root(lock)));
        results.checked.entry(id).or_default();
        return;
    }

    let lacks_platform = error.is_missing_platform();
    let lacks_version = error.is_not_found() && !matches!(error, SourceError::Offline(_));
    let kind = if lacks_platform || lacks_version {
        FindingKind::NotPublished
    } else if matches!(error, SourceError::Signature(_)) && error.kind() == ErrorKind::Verification
    {
        FindingKind::BadSignature
    } else {
        let outcome = PackageOutcome::failed("verify", id, PackageError::Source(error));
        results.failures.extend(outcome.error);
        return;
    };

    // A withdrawn version is missing for all platforms.
    let subject = if lacks_version && !lacks_platform {
        FindingSubject::version(&id.addr, &id.version)
    } else {
        FindingSubject::from(&id)
    };

    record(results, id, locks, &Finding::new(kind, subject).because(with_causes(&error)));
}

#[cfg(test)]
mod tests {
    use provender_configuration::{RootModule, ToolChoice};
    use provender_foundation::address::Tool;
    use provender_protocols::http::SpecifiedBy;
    use provender_settings::Environment;

    use super::*;

    #[test]
    fn registry_named_only_in_the_lock_file_is_untrusted() {
        let dir = tempfile::tempdir().unwrap();
        let tool = Tool::Terraform;
        let own = "terraform {\nrequired_providers {\nb = { source = \"own.corp/a/b\" }\n}\n}\n";
        std::fs::write(dir.path().join("main.tf"), own).unwrap();

        let hosts = [("other.corp", SpecifiedBy::ThirdParty), ("own.corp", SpecifiedBy::User)];
        let locks =
            hosts.map(|(host, _)| format!("provider \"{host}/a/b\" {{\nversion = \"1.0.0\"\n}}\n"));
        let path = dir.path().join("lock");
        std::fs::write(&path, locks.concat()).unwrap();

        let root = RootModule::new(dir.path(), &Environment::default(), ToolChoice::explicit(tool));
        let location =
            LockFileLocation { name: None, path, tool, root: Some(root), read_root: None };

        let rules = AccessRules::default();
        register_hosts(&ParsedLockFile::read(&location).unwrap(), &rules);

        for (host, specified_by) in hosts {
            assert_eq!(
                rules.registry_specified_by(&format!("https://{host}").parse().unwrap()),
                specified_by
            );
        }
    }
}
