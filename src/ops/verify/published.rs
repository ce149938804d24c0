//! `verify --registry`: compares lock files with what is published today. Finds hashes that belong
//! to no published package, versions that were withdrawn, and platforms that are missing.
//!
//! This is the check for pull requests, so it believes nothing in the checkout (promise 3). It reads
//! no installed package, and a package cache there only supplies bytes that match a signed digest.

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures_util::StreamExt;
use futures_util::stream;
use tracing::Instrument;

use crate::address::ProviderAddr;
use crate::document::PackageId;
use crate::failure::{Classify, ExitCode, with_causes};
use crate::http::AccessRules;
use crate::ops::lock::hashes::Hasher;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::obtain::Obtainer;
use crate::ops::packages::pipeline::{Prepared, heaviest_first};
use crate::ops::results::verification::Known;
use crate::ops::roots::requirements::own_hosts;
use crate::ops::spans::{package_span, release_span};
use crate::ops::verify::lock_file::LockUnderTest;
use crate::ops::verify::locks_read::{LocksOf, ReadLocks};
use crate::ops::verify::mirror::lock_files::{Account, kind_of};
use crate::ops::verify::published_hashes::{LockedRelease, check_metadata};
use crate::ops::verify::published_modules::verify_published_modules;
use crate::ops::{
    Fetcher, Finding, FindingKind, PackageFailure, PackageOutcome, SourcedRoot, Subject,
    Verification, VerifyLocksRequest,
};
use crate::source::{PackageMeta, Source, SourceError};
use crate::version::Version;

#[derive(Debug)]
pub struct VerifyPublishedRequest<'s> {
    pub providers: VerifyLocksRequest,
    /// The root modules that have a module lock.
    pub modules: Vec<SourcedRoot<'s>>,
    /// Directory for packages that no cache stores.
    pub temporary: PathBuf,
}

/// Compares the hashes in lock files with those of the packages that `source` publishes, and module
/// locks with the sources of their modules.
pub async fn verify_published(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    request: VerifyPublishedRequest<'_>,
) -> Verification {
    let VerifyPublishedRequest { providers, modules, temporary } = request;
    let obtainer = Obtainer { source, fetcher, contents: Contents::Hashes };
    let mut account =
        verify_providers(Hasher { obtainer, temporary: &temporary }, &providers).await;
    let mut outcomes = Vec::new();
    for verified in verify_published_modules(fetcher, modules, providers.jobs, temporary).await {
        account.findings.extend(verified.findings);
        account.failures.extend(verified.failures);
        outcomes.extend(verified.outcomes);
    }
    let mut verification = Verification::of(account.looked_at, account.findings, account.failures);
    verification.summary.modules = outcomes;
    verification
}

async fn verify_providers(hasher: Hasher<'_>, request: &VerifyLocksRequest) -> Account {
    let mut read = ReadLocks::of(request);
    let mut account = Account {
        findings: std::mem::take(&mut read.findings),
        failures: std::mem::take(&mut read.failures),
        ..Account::default()
    };
    let releases = releases(hasher.obtainer, &read, request, &mut account).await;
    let prepare = async |work| Prepared::Work { work, weight: 0 };
    let verify =
        async |(_, release): (_, LockedRelease<'_>), slot| release.verify(hasher, &slot).await;
    let results = heaviest_first(
        releases,
        request.jobs,
        |((addr, version), _)| release_span(addr, version),
        prepare,
        verify,
    );
    for result in results.await {
        match result {
            Ok(findings) => account.findings.extend(findings),
            Err(failures) => account.failures.extend(failures),
        }
    }
    account
}

/// The locked versions with valid metadata. Adds the problems of the others to `account`.
async fn releases<'l>(
    Obtainer { source, fetcher, .. }: Obtainer<'_>,
    read: &'l ReadLocks,
    request: &VerifyLocksRequest,
    account: &mut Account,
) -> BTreeMap<(ProviderAddr, Version), LockedRelease<'l>> {
    for lock in &read.locks {
        note_registries(lock, fetcher.http.rules());
    }
    let wanted = read.wanted(&request.platforms);
    fetcher.reporter.planned(wanted.len());
    let responses = stream::iter(wanted)
        .map(|(id, locks)| async move {
            (ask(source, &id).instrument(package_span(&id)).await, id, locks)
        })
        .buffered(request.jobs)
        .collect::<Vec<_>>()
        .await;
    let mut releases = BTreeMap::new();
    for (response, id, locks) in responses {
        match response {
            Ok(Some(meta)) => {
                if enter(account, &meta, &locks, fetcher) {
                    let new = LockedRelease { requested: Vec::new(), locks };
                    releases.entry((id.addr, id.version)).or_insert(new).requested.push(meta);
                }
            }
            Ok(None) => enter_unlisted(account, &id, &locks),
            Err(error) => enter_absent(account, id, &locks, error),
        }
    }
    releases
}

/// The lock file of a root module also has the registries that only modules of others need.
fn note_registries(lock: &LockUnderTest, rules: &AccessRules) {
    let (Some(root), Some(locks)) = (&lock.site.root, &lock.locks) else {
        return;
    };
    for addr in locks.providers.keys() {
        rules.note_registry_of_others(&addr.hostname().url("/"));
    }
    match own_hosts(root) {
        Ok(hosts) => hosts.iter().for_each(|host| rules.note_own(&host.url("/"))),
        Err(error) => tracing::info!("cannot find your own registries: {}", with_causes(&error)),
    }
}

/// The metadata of a published package; `None` if its version is not listed. Some registries keep
/// the documents of versions that they no longer list, but the tools reject such versions.
async fn ask(source: &dyn Source, id: &PackageId) -> Result<Option<PackageMeta>, SourceError> {
    let offered = source.available_versions(&id.addr).await?;
    if offered.versions.iter().any(|it| it.version == id.version) {
        source.package_meta(id).await.map(Some)
    } else {
        Ok(None)
    }
}

/// Records a published package, and returns whether its metadata is valid.
fn enter(
    account: &mut Account,
    meta: &PackageMeta,
    locks: &LocksOf<'_>,
    fetcher: &Fetcher<'_>,
) -> bool {
    account.looked_at.insert(meta.id.clone(), Known { verdict: None, size: meta.size });
    let Err(failure) = check_metadata(meta, fetcher) else {
        return true;
    };
    let finding = Finding::new(kind_of(&failure), &meta.id).because(with_causes(&failure));
    account.findings.extend(locks.iter().map(|(lock, _)| lock.label(finding.clone())));
    false
}

fn enter_unlisted(account: &mut Account, id: &PackageId, locks: &LocksOf<'_>) {
    let found = |lock: &LockUnderTest| {
        let subject = Subject::version(&id.addr, &id.version);
        let finding = Finding::new(FindingKind::NotPublished, subject);
        lock.label(finding.because("the registry no longer lists it"))
    };
    account.findings.extend(locks.iter().map(|(lock, _)| found(lock)));
    account.looked_at.insert(id.clone(), Known::default());
}

fn enter_absent(account: &mut Account, id: PackageId, locks: &LocksOf<'_>, error: SourceError) {
    let lacks_platform = error.is_missing_platform();
    let lacks_version = error.is_absence() && !matches!(error, SourceError::Offline);
    let kind = if lacks_platform || lacks_version {
        FindingKind::NotPublished
    } else if matches!(error, SourceError::Signature(_))
        && error.exit_code() == ExitCode::Verification
    {
        FindingKind::BadSignature
    } else {
        let outcome = PackageOutcome::failed("verify", id, PackageFailure::Source(error));
        account.failures.extend(outcome.error);
        return;
    };
    // A withdrawn version is missing for all platforms.
    let subject = if lacks_version && !lacks_platform {
        Subject::version(&id.addr, &id.version)
    } else {
        Subject::from(&id)
    };
    let text = with_causes(&error);
    let found =
        |lock: &LockUnderTest| lock.label(Finding::new(kind, subject.clone()).because(&text));
    account.findings.extend(locks.iter().map(|(lock, _)| found(lock)));
    account.looked_at.insert(id, Known::default());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::Tool;
    use crate::config::{Environment, RootModule, ToolChoice};
    use crate::http::SpecifiedBy;
    use crate::ops::LockSite;

    #[test]
    fn a_registry_that_only_the_lock_file_names_is_not_the_users() {
        let (dir, tool) = (tempfile::tempdir().unwrap(), Tool::Terraform);
        let own = "terraform {\nrequired_providers {\nb = { source = \"own.corp/a/b\" }\n}\n}\n";
        std::fs::write(dir.path().join("main.tf"), own).unwrap();
        let hosts = [("other.corp", SpecifiedBy::Others), ("own.corp", SpecifiedBy::User)];
        let locks =
            hosts.map(|(it, _)| format!("provider \"{it}/a/b\" {{\nversion = \"1.0.0\"\n}}\n"));
        let path = dir.path().join("lock");
        std::fs::write(&path, locks.concat()).unwrap();
        let root = RootModule::new(dir.path(), &Environment::default(), ToolChoice::named(tool));
        let site = LockSite { name: None, path, tool, root: Some(root), within: None };
        let rules = AccessRules::default();
        note_registries(&LockUnderTest::read(&site).unwrap(), &rules);
        for (host, by) in hosts {
            assert_eq!(rules.namer_of_registry(&format!("https://{host}").parse().unwrap()), by);
        }
    }
}
