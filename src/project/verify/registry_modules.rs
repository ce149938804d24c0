//! Compares module locks with what their sources publish today (promise 3).
//!
//! This is a dry run of `lock` without the package cache, so every locked module is downloaded, and
//! calls are read from the downloaded files. Installed modules play no part.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::diagnostic::Diagnostic;
use crate::project::lock::{LockRequest, LockedModules, ModuleLocker};
use crate::project::roots::{
    DependencyScope, RootContext, UpgradePolicy, unverifiable_module_error,
};
use crate::project::verify::modules::ModuleVerification;
use crate::provider::{MissingPlatformPolicy, ProviderFetcher};
use crate::report::{
    Action, Finding, FindingKind, FindingSubject, ModuleOutcome, ModuleSubject, SilentReporter,
    WriteMode,
};

/// Verifies the module lock of each root module.
pub(crate) async fn verify_published_modules(
    fetcher: &ProviderFetcher<'_>,
    roots: Vec<RootContext<'_>>,
    jobs: usize,
    temp_dir: PathBuf,
) -> Vec<ModuleVerification> {
    let request = LockRequest {
        roots,
        platforms: BTreeSet::new(),
        only_providers: BTreeSet::new(),
        only_modules: Vec::new(),
        scope: DependencyScope::Modules,
        versions: UpgradePolicy::KeepLocked,
        write_mode: WriteMode::DryRun,
        missing_platform: MissingPlatformPolicy::Error,
        jobs,
        temp_dir,
    };
    let fetcher = ProviderFetcher {
        cache: None,
        reporter: &SilentReporter,
        sizes: fetcher.sizes.clone(),
        signers: fetcher.signers.clone(),
        ..*fetcher
    };
    let locker = ModuleLocker::new(&request, &fetcher).strict("verify");
    let mut all = Vec::new();
    for root in &request.roots {
        let mut verified = ModuleVerification::default();
        match locker.lock(root).await {
            Ok(tree) => tree.into_iter().for_each(|tree| add_tree(&mut verified, tree)),
            Err(error) => verified.failures.push(error),
        }
        all.push(verified.label(root.name.as_deref()));
    }
    all
}

fn add_tree(verified: &mut ModuleVerification, tree: LockedModules) {
    // `lock` keeps the entries of calls that it cannot evaluate, without comparing them.
    let unevaluated: Vec<String> =
        tree.walk.failures.iter().map(|it| format!("{}.", it.key)).collect();
    let unknown_parts = tree.walk.unknown_parts().to_vec();
    let failures = tree.walk.failures.into_iter();
    verified.failures.extend(failures.map(Diagnostic::from));
    for mut outcome in tree.outcomes {
        let key = format!("{}.", outcome.key);
        if unevaluated.iter().any(|prefix| key.starts_with(prefix)) {
            continue;
        }
        if outcome.action == Action::WouldRemove
            && let Some(error) = unverifiable_module_error(&outcome.key, &unknown_parts)
        {
            verified.failures.push(error);
            continue;
        }
        let finding = to_finding(&outcome, tree.mismatches.get(&outcome.key));
        if finding.is_some() {
            outcome.error = None;
        }
        let is_ok = finding.is_none() && outcome.error.is_none();
        outcome.action = if is_ok { Action::Verified } else { Action::Failed };
        verified.findings.extend(finding);
        verified.outcomes.push(outcome);
    }
}

fn to_finding(outcome: &ModuleOutcome, mismatch: Option<&String>) -> Option<Finding> {
    let ModuleOutcome { key, source, version, .. } = outcome;
    let module =
        ModuleSubject { key: key.clone(), source: source.clone(), version: version.clone() };
    let new = |kind| {
        Finding::new(kind, FindingSubject { module: Some(module), ..FindingSubject::default() })
    };
    if let Some(mismatch) = mismatch {
        return Some(new(FindingKind::UnpublishedHash).because(mismatch));
    }
    if outcome.action == Action::WouldLock {
        let explanation = "the module lock has no complete entry that matches the call";
        return Some(new(FindingKind::Unlocked).because(explanation));
    }
    let explanation = "it is locked but no longer called, so its source is unknown";
    (outcome.action == Action::WouldRemove)
        .then(|| new(FindingKind::Incomparable).because(explanation))
}
