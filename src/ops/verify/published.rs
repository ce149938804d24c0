//! Compares lock files with what registries publish today, using only metadata: finds releases that
//! were replaced, versions that were withdrawn, and platforms that are missing.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use futures_util::stream;

use crate::document::{PackageId, ProviderLock, Published};
use crate::failure::{ExitCode, Failure, with_causes};
use crate::hash::{HashScheme, PackageHash};
use crate::http::AccessRules;
use crate::ops::results::verification::Known;
use crate::ops::roots::requirements::own_hosts;
use crate::ops::verify::lock_file::{LockUnderTest, comparable, listed};
use crate::ops::verify::locks_read::{LocksOf, ReadLocks};
use crate::ops::verify::mirror::lock_files::{Account, kind_of};
use crate::ops::{
    Fetcher, Finding, FindingKind, PackageFailure, PackageOutcome, Subject, Verification,
    VerifyLocksRequest,
};
use crate::package::Expectation;
use crate::source::{PackageMeta, Source, SourceError};

/// Compares the hashes of lock files with those that the source publishes.
pub async fn verify_published(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    request: &VerifyLocksRequest,
) -> Verification {
    let read = ReadLocks::of(request);
    for lock in &read.locks {
        note_registries(lock, fetcher.http.rules());
    }
    let wanted = read.wanted(&request.platforms);
    let asked = stream::iter(wanted)
        .map(|(id, locks)| async move { (ask(source, &id).await, id, locks) })
        .buffer_unordered(request.jobs)
        .collect::<Vec<_>>()
        .await;
    let mut account = Account::default();
    for (answer, id, locks) in asked {
        match answer {
            Ok(Some(meta)) => enter(&mut account, &meta, &locks, fetcher),
            Ok(None) => enter_unlisted(&mut account, &id, &locks),
            Err(error) => enter_absent(&mut account, id, &locks, error),
        }
    }
    let mut findings = read.findings;
    findings.extend(account.findings);
    let mut failures = read.failures;
    failures.extend(account.failures);
    Verification::of(account.looked_at, findings, failures)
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
        Err(error) => log::info!("cannot find your own registries: {}", with_causes(&error)),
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

/// Checks that the registry's data about a package is consistent, and that its signature is good
/// enough.
fn proved(meta: &PackageMeta, fetcher: &Fetcher<'_>) -> Result<(), PackageFailure> {
    let Expectation::Registry(registry) = meta.expectation() else {
        return Ok(());
    };
    fetcher.require_verdict(&meta.id, &registry.verdict()?)
}

fn enter(account: &mut Account, meta: &PackageMeta, locks: &LocksOf<'_>, fetcher: &Fetcher<'_>) {
    let published = meta.published();
    let proved = proved(meta, fetcher);
    for (lock, locked) in locks {
        let found = match &proved {
            Ok(()) => compared(&meta.id, &published, locked),
            Err(failure) => {
                let finding = Finding::new(kind_of(failure), &meta.id);
                vec![finding.because(with_causes(failure))]
            }
        };
        account.findings.extend(found.into_iter().map(|it| lock.label(it)));
    }
    let known = Known { verdict: None, size: meta.size };
    account.looked_at.insert(meta.id.clone(), known);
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
    } else if matches!(error, SourceError::Signature { .. })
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

/// Compares the lock of a package with the hashes that its registry publishes.
fn compared(id: &PackageId, published: &Published, lock: &ProviderLock) -> Vec<Finding> {
    let all: BTreeSet<&PackageHash> =
        published.signed.iter().chain(&published.listed).chain(&published.vouched).collect();
    let own: Vec<&PackageHash> = published.listed.iter().collect();
    let locked_zh = comparable(lock, |hash| hash.scheme() == HashScheme::Zh);
    let is_published = |hash: &PackageHash| all.contains(hash);
    let fits = |hash: &&PackageHash| lock.hashes.contains(hash);
    let of_version = |kind| Finding::new(kind, Subject::version(&id.addr, &id.version));
    if locked_zh.is_empty() {
        let fits_otherwise = published.vouched.iter().any(|hash| lock.hashes.contains(hash));
        return if fits_otherwise {
            Vec::new()
        } else {
            vec![Finding::new(FindingKind::Incomparable, id).got(&listed(&own)).because(
                "the lock file has no `zh` hash for it, and the registry publishes no others; `h1` hashes are only \
                 known after a download",
            )]
        };
    }
    if !locked_zh.iter().any(|hash| is_published(hash)) {
        return vec![
            of_version(FindingKind::UnpublishedHash)
                .got(&listed(&all.iter().copied().collect::<Vec<_>>()))
                .expected(&listed(&locked_zh))
                .because("none of the locked `zh` hashes is published any more"),
        ];
    }
    let is_gone = |hash: &&&PackageHash| hash.is_possible() && !is_published(hash);
    let gone: Vec<&PackageHash> = locked_zh.iter().filter(is_gone).copied().collect();
    if !own.iter().any(fits) && !gone.is_empty() {
        return vec![
            Finding::new(FindingKind::UnpublishedHash, id)
                .got(&listed(&own))
                .expected(&listed(&gone))
                .because("its locked hashes are no longer published"),
        ];
    }
    let mut findings = Vec::new();
    if !own.iter().any(fits) {
        findings.push(
            Finding::new(FindingKind::Unlocked, id)
                .got(&listed(&own))
                .expected(&listed(&locked_zh))
                .because(
                    "the package for this platform is not locked, but those for other platforms are",
                ),
        );
    }
    // Without a signed list of all platforms, hashes may belong to other platforms.
    if published.signed.len() > 1 {
        let invented = locked_zh.iter().filter(|hash| hash.is_possible() && !is_published(hash));
        findings.extend(invented.map(|hash| {
            of_version(FindingKind::UnpublishedHash)
                .got(hash)
                .because("the publisher's signed SHA256SUMS document does not contain it")
        }));
    }
    findings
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
        let site = LockSite { name: None, path, tool, root: Some(root) };
        let rules = AccessRules::default();
        note_registries(&LockUnderTest::read(&site).unwrap(), &rules);
        for (host, by) in hosts {
            assert_eq!(rules.namer_of_registry(&format!("https://{host}").parse().unwrap()), by);
        }
    }
}
