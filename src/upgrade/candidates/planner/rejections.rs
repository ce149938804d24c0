//! Records the releases that have turned out not to work for a root module.
//!
//! To *reject* a release makes the next round choose the next best one. To *give up* a dependency
//! keeps it at its current release, and fails the command.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_project::DependencyRelease;

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::choice::{RejectedReleases, UpgradeChoice};
use crate::candidates::conflicts::{Conflict, ConflictSearch, UpgradedCalls};
use crate::candidates::dependency::DependencyId;
use crate::candidates::planner::UpgradePlan;
use crate::candidates::planner::checks::CheckedReleases;

/// What the rounds so far have found out about the releases of a root module.
#[derive(Default)]
pub(super) struct CheckResults {
    pub(super) rejections: BTreeMap<DependencyId, RejectedReleases>,
    /// The releases that have the minimum age and all platforms.
    passed: BTreeSet<(DependencyId, DependencyRelease)>,
    /// The providers whose current version cannot be hashed.
    pub(super) unhashable: BTreeSet<ProviderAddr>,
}

impl UpgradePlan<'_> {
    /// The choices with a new release whose age and platforms are not checked yet.
    pub(super) fn unchecked_choices(&self) -> Vec<&UpgradeChoice> {
        let unchecked = self.choices.iter().filter_map(|(id, choice)| {
            let release = choice.new_release()?;
            (!self.checks.passed.contains(&(id.clone(), release.clone()))).then_some(choice)
        });
        unchecked.collect()
    }

    /// Records the result of the age and platform checks. Returns whether the chosen release was
    /// rejected.
    pub(super) fn record_checks(
        &mut self,
        id: &DependencyId,
        result: Result<CheckedReleases, Diagnostic>,
    ) -> bool {
        let CheckedReleases { passed, rejections } = match result {
            Ok(checked) => checked,
            Err(error) => {
                self.give_up(id, self.in_root(error));
                return true;
            }
        };

        self.checks.passed.extend(passed.map(|release| (id.clone(), release)));
        if rejections.releases.is_empty() {
            return false;
        }

        let known = self.checks.rejections.entry(id.clone()).or_default();
        known.releases.extend(rejections.releases);
        known.rest = rejections.rest;
        true
    }

    /// Rejects the new modules that are unreadable, or that call an unreadable module.
    fn reject_unresolved_modules(&mut self) -> bool {
        let upgraded = self.upgraded_calls();
        let latest = Rc::clone(&self.latest);

        let mut has_rejected = false;
        for (key, error) in &latest.unresolved {
            let Some(call) = upgraded.responsible_for(key) else { continue };
            if call.as_str() != key && self.before.unresolved.contains_key(key) {
                continue;
            }

            let id = DependencyId::Call(call.clone());
            has_rejected |= match error {
                // Only the first call of a package has the cause in its error. Leave this call
                // for a later round, in which it will be the first.
                Some(error) if has_rejected && error.is_repeated() => false,
                Some(error) => self.reject_for_error(&id, error),
                None => self
                    .reject(&id, UpgradeBlocker::Other(format!("module `{key}` cannot be read"))),
            };
        }

        has_rejected
    }

    /// Rejects the new modules that cannot be read, or else those whose constraints cannot be
    /// satisfied. Returns whether there was any.
    pub(super) fn reject_conflicting_modules(&mut self, search: ConflictSearch) -> bool {
        if self.reject_unresolved_modules() {
            return true;
        }

        let upgraded = self.upgraded_calls();

        let old = &self.before.tool_constraints;
        let mut conflicts = upgraded.tool_conflicts(&self.latest.tool_constraints, old, search);
        for (id, choice) in self.choices.iter().filter(|(_, choice)| choice.is_unsatisfied()) {
            let old = self.before.dependencies.get(id).map(Rc::as_ref);
            conflicts.extend(upgraded.version_conflicts(choice, old, search));
        }

        let mut reasons = BTreeMap::<_, BTreeSet<_>>::new();
        for Conflict { call, reason } in conflicts {
            reasons.entry(DependencyId::Call(call)).or_default().insert(reason);
        }

        let mut has_rejected = false;
        for (id, reasons) in reasons {
            let blocker = UpgradeBlocker::Conflict(Vec::from_iter(reasons).join("; "));
            has_rejected |= self.reject(&id, blocker);
        }
        has_rejected
    }

    /// Records that a package of the plan cannot be hashed. `error` names the root module already.
    pub(crate) fn reject_package(&mut self, package: &PackageId, error: Diagnostic) {
        let id = DependencyId::Provider(package.addr.clone());
        let error = self.explain_untested_provider(package, error);

        if self.choices.get(&id).and_then(UpgradeChoice::new_release).is_none() {
            self.checks.unhashable.insert(package.addr.clone());
            self.give_up(&id, error);
        } else if error.kind() == ErrorKind::NotFound {
            self.reject(&id, UpgradeBlocker::missing_platform(&package.platform));
        } else {
            self.give_up(&id, error);
        }
    }

    /// Rejects a release that is missing or invalid. After any other error, older releases are not
    /// tried, since the source is unreachable or not to be trusted.
    pub(super) fn reject_for_error(&mut self, id: &DependencyId, error: &Diagnostic) -> bool {
        let is_rejected = self.reject(id, UpgradeBlocker::Other(with_causes(error)));

        let concerns_source = matches!(
            error.kind(),
            ErrorKind::Remote | ErrorKind::Authentication | ErrorKind::Verification
        );
        if is_rejected && concerns_source {
            self.give_up(id, self.in_root(error.clone()));
        }
        is_rejected
    }

    /// Rejects the chosen release. Returns `false` if that is the current one.
    pub(super) fn reject(&mut self, id: &DependencyId, blocker: UpgradeBlocker) -> bool {
        let Some(choice) = self.choices.get(id) else { return false };
        let Some(release) = choice.new_release() else { return false };

        // What rules out one tag often rules out many, and each would take a fetch of its own.
        if let Some(module) = &choice.dependency.tag_source {
            module.expect_tags(self.root.module_resolver, tags_to_try_after(choice, release));
        }

        let rejections = self.checks.rejections.entry(id.clone()).or_default();
        rejections.releases.entry(release.clone()).or_insert(blocker);
        true
    }

    /// Keeps a dependency at its current release, and fails the command.
    pub(crate) fn give_up(&mut self, id: &DependencyId, error: Diagnostic) {
        let blocker = UpgradeBlocker::Other("its source has failed".to_owned());
        self.checks.rejections.entry(id.clone()).or_default().rest = Some(blocker);
        self.status.errors.push(error);
    }

    fn upgraded_calls(&self) -> UpgradedCalls {
        let upgraded = self.choices.iter().filter(|(_, choice)| choice.new_release().is_some());
        UpgradedCalls(upgraded.filter_map(|(id, _)| id.key().cloned()).collect())
    }
}

/// The new git tags that `choice` could take in place of the `rejected` one.
fn tags_to_try_after(choice: &UpgradeChoice, rejected: &DependencyRelease) -> Vec<String> {
    let releases = choice.acceptable(&choice.constraints).filter(|release| *release != rejected);
    let new = releases.take_while(|release| !choice.is_current(release));
    new.filter_map(DependencyRelease::tag).map(|tag| tag.name().to_owned()).collect()
}
