//! Compares module locks with what their sources publish today (promise 3).
//!
//! This is a dry run of `lock` without the package cache, so every locked module is downloaded, and
//! calls are read from the downloaded files. Installed modules play no part.

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::failure::Diagnostic;
use crate::ops::lock::modules::{LockedTree, ModuleLocker};
use crate::ops::verify::modules::VerifiedModules;
use crate::ops::{
    Action, Effect, Fetcher, Finding, FindingKind, Kinds, LockTreeRequest, LockedVersions,
    MissingPlatformPolicy, ModuleOutcome, ModuleSubject, SilentReporter, SourcedRoot, Subject,
};

/// Verifies the module lock of each root module.
pub(super) async fn verify_published_modules(
    fetcher: &Fetcher<'_>,
    roots: Vec<SourcedRoot<'_>>,
    jobs: usize,
    temporary: PathBuf,
) -> Vec<VerifiedModules> {
    let request = LockTreeRequest {
        roots,
        platforms: BTreeSet::new(),
        only: BTreeSet::new(),
        only_modules: Vec::new(),
        kinds: Kinds::Modules,
        versions: LockedVersions::Stay,
        effect: Effect::Preview,
        missing_platform: MissingPlatformPolicy::Error,
        jobs,
        temporary,
    };
    let fetcher = Fetcher {
        cache: None,
        reporter: &SilentReporter,
        sizes: fetcher.sizes.clone(),
        signers: fetcher.signers.clone(),
        ..*fetcher
    };
    let locker = ModuleLocker::new(&request, &fetcher).strict("verify");
    let mut all = Vec::new();
    for root in &request.roots {
        let mut verified = VerifiedModules::default();
        match locker.lock(root).await {
            Ok(tree) => tree.into_iter().for_each(|tree| add_tree(&mut verified, tree)),
            Err(error) => verified.failures.push(error),
        }
        all.push(verified.label(root.name.as_deref()));
    }
    all
}

fn add_tree(verified: &mut VerifiedModules, tree: LockedTree) {
    // `lock` keeps the entries of calls that it cannot evaluate, without comparing them.
    let unknown: Vec<String> = tree.walk.failures.iter().map(|it| format!("{}.", it.key)).collect();
    let failures = tree.walk.failures.into_iter();
    verified.failures.extend(failures.map(Diagnostic::from));
    for mut outcome in tree.outcomes {
        let key = format!("{}.", outcome.key);
        if unknown.iter().any(|above| key.starts_with(above)) {
            continue;
        }
        let finding = finding(&outcome, tree.mismatches.get(&outcome.key));
        if finding.is_some() {
            outcome.error = None;
        }
        let is_right = finding.is_none() && outcome.error.is_none();
        outcome.action = if is_right { Action::Verified } else { Action::Failed };
        verified.findings.extend(finding);
        verified.outcomes.push(outcome);
    }
}

fn finding(outcome: &ModuleOutcome, mismatch: Option<&String>) -> Option<Finding> {
    let ModuleOutcome { key, source, version, .. } = outcome;
    let module =
        ModuleSubject { key: key.clone(), source: source.clone(), version: version.clone() };
    let new = |kind| Finding::new(kind, Subject { module: Some(module), ..Subject::default() });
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
