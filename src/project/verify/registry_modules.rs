//! Compares module locks with the packages that their sources serve today, because a pull request
//! could lock other content (promise 3).
//!
//! The root modules are resolved without the package cache, so every locked module is downloaded,
//! and calls are read from the downloaded files. Installed modules play no part.

use std::collections::BTreeMap;
use std::path::Path;

use futures_util::{StreamExt, stream};

use provender_configuration::{UnresolvedPart, UnresolvedPartKind};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, LockSuggestion, Suggestion, hint};
use provender_packages::module::{ModuleVerification, RefsCache};
use provender_packages::report::{
    Action, Finding, FindingKind, ModuleOutcome, SilentReporter, update_locks_hint,
};

use crate::resolve::{
    CallPackage, LockDiff, ModuleChange, ModuleReadMode, ResolveOptions, ResolvedRoot, Resolver,
    UnusedEntries,
};
use crate::roots::{
    ConfiguredRoot, DependencyScope, UnpinnedSource, unit_source, unverifiable_module_error,
};
use crate::verify::registry_hashes::RequiredProviders;

/// The results for the module locks that have been compared so far.
#[derive(Default)]
pub(crate) struct VerifiedModules {
    pub(super) roots: Vec<ModuleVerification>,
    /// The providers that these root modules require.
    pub(super) required: RequiredProviders,
}

impl VerifiedModules {
    /// Resolves `roots`, and verifies their module locks.
    pub(super) async fn resolve_and_add(
        &mut self,
        roots: &[ConfiguredRoot<'_>],
        jobs: usize,
        temp_dir: &Path,
    ) {
        let options = ResolveOptions {
            verb: "verify",
            scope: DependencyScope::Modules,
            files: ModuleReadMode::Published,
            cache: None,
            reporter: &SilentReporter,
            jobs,
            temp_dir,
        };
        let results = Resolver::new(roots, options).resolve_locked(roots).await;
        self.add(roots.iter().zip(&results).collect(), jobs).await;
    }

    /// Verifies the module locks of root modules that were resolved without a cache, in
    /// [`ModuleReadMode::Published`].
    pub(crate) async fn add(
        &mut self,
        roots: Vec<(&ConfiguredRoot<'_>, &Result<ResolvedRoot, Diagnostic>)>,
        jobs: usize,
    ) {
        for (root, result) in &roots {
            if let Ok(resolved) = result {
                self.required.add(&root.module, resolved.required());
            }
        }

        let refs = RefsCache::default();
        let verifying = stream::iter(roots).map(async |(root, result)| {
            let mut verified = ModuleVerification::default();
            match result {
                Ok(resolved) => {
                    compare_calls(&mut verified, resolved);
                    reject_unresolved_parts(&mut verified, resolved);
                    reject_source_locks(&mut verified, resolved);
                    compare_unit_source(&mut verified, root, resolved, &refs).await;
                }
                Err(error) => verified.failures.push(error.clone()),
            }
            verified.label(root.name.as_deref())
        });

        self.roots.extend(verifying.buffered(jobs).collect::<Vec<_>>().await);
    }
}

/// Adds an outcome for each call that was read, and for each entry that is no longer called.
fn compare_calls(verified: &mut ModuleVerification, resolved: &ResolvedRoot) {
    let mut outcomes = BTreeMap::new();
    for (key, called) in resolved.calls() {
        let mut outcome =
            ModuleOutcome::for_call(&called.call, called.version.as_ref(), Action::Failed);
        match &called.package {
            CallPackage::Hashed(_) if called.call.needs_lock_entry() => {
                outcome.action = Action::Verified;
            }
            CallPackage::Failed { mismatch: Some(mismatch), error } => {
                let finding = mismatch.describe(finding(FindingKind::UnpublishedHash, &outcome));
                verified.findings.push(Finding { hint: error.hints().pop(), ..finding });
            }
            CallPackage::Failed { error, mismatch: None } => outcome.error = Some(error.clone()),
            CallPackage::Hashed(_) | CallPackage::Installed | CallPackage::Unread => continue,
        }
        outcomes.insert(key.clone(), outcome);
    }

    let mut diff = LockDiff::new(resolved, UnusedEntries::Ignore);
    diff.keep_overridden_calls(resolved, |text| {
        tracing::warn!("{text}, so its lock entry is not verified");
    });

    for (key, change) in diff.modules {
        let outcome = ModuleOutcome::for_entry(&key, change.entry(), Action::Failed);
        let finding = match change {
            ModuleChange::Add(_) | ModuleChange::Replace { .. } => {
                finding(FindingKind::Unlocked, &outcome)
                    .because("the module lock has no complete entry that matches the call")
            }
            ModuleChange::Remove(_) => finding(FindingKind::Incomparable, &outcome)
                .because("it is locked but no longer called, so its source is unknown"),
        };

        let hint = Some(update_locks_hint(LockSuggestion::repair()));
        verified.findings.push(Finding { hint, ..finding });
        outcomes.insert(key, outcome);
    }

    verified.outcomes.extend(outcomes.into_values());
}

/// Reports a unit whose source has moved, since Terragrunt would not download the locked one.
async fn compare_unit_source(
    verified: &mut ModuleVerification,
    root: &ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
    refs: &RefsCache,
) {
    let Some((call, locked)) = unit_source(resolved) else { return };
    let difference = match UnpinnedSource::find(root, call, refs).await {
        Ok(source) => source.and_then(|source| source.difference(locked)),
        Err(error) => return verified.failures.push(error),
    };

    if let Some((actual, expected)) = difference
        && let Some(outcome) = verified.outcomes.iter_mut().find(|outcome| outcome.key == *call.key)
    {
        outcome.action = Action::Failed;
        let finding =
            finding(FindingKind::MovedSource, outcome).actual(&actual).expected(&expected);
        verified.findings.push(finding.because("Terragrunt would not download the locked source"));
    }
}

/// Fails for a unit that would use the unverified lock file in its remote source.
fn reject_source_locks(verified: &mut ModuleVerification, resolved: &ResolvedRoot) {
    let required = resolved.required();
    let mut providers = required.graph.providers();

    if providers.any(|(_, provider)| required.source_locks.contains_key(&provider.addr)) {
        let message = "the unit has no dependency lock file, so Terragrunt uses that of its source";
        let hint = hint!("run ", Suggestion::lock(), " to copy its entries, and check again");
        verified.failures.push(ErrorKind::Difference.error(message).hint(hint));
    }
}

/// Fails for the downloads whose sources are unknown, since lock entries alone are not trusted.
fn reject_unresolved_parts(verified: &mut ModuleVerification, resolved: &ResolvedRoot) {
    let unresolved = &resolved.required().unresolved;
    let calls = unresolved.unknown_sources.iter().map(|call| call.error.clone());
    let blocks = unresolved.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);

    for error in calls.chain(blocks.map(UnresolvedPart::to_diagnostic)) {
        verified.failures.push(error.hint("to go on, skip the root module with `--exclude GLOB`"));
    }

    for key in resolved.locks().modules.iter().flat_map(|lock| lock.calls.keys()) {
        if !resolved.calls().contains_key(key) && !unresolved.is_in_unresolved_call(key) {
            verified.failures.extend(unverifiable_module_error(key, &unresolved.unit_parts));
        }
    }
}

fn finding(kind: FindingKind, outcome: &ModuleOutcome) -> Finding {
    Finding::new(kind, outcome.subject())
}
