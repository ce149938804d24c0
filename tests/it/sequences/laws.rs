//! What must hold after each step.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use super::checkout::{Snapshot, Transcript};
use super::configuration::registry_calls;
use super::fixture::{Runs, SequenceFixture};
use super::install_laws::{self, LockedClone};
use super::step::{InitOption, Root, Step};
use super::{lock_laws, preview_laws, upgrade_laws};

/// A step that both copies have taken.
pub(super) struct Transition<'a> {
    pub(super) step: Step,
    pub(super) runs: &'a Runs,
    /// Our root modules before the step.
    pub(super) before: &'a BTreeMap<Root, Snapshot>,
    /// A clone from before the step, if that is an edit.
    pub(super) locked_clone: Option<LockedClone>,
    /// The copies after the step. A law may run commands that leave them unchanged.
    pub(super) fixture: &'a SequenceFixture<'a>,
}

/// Returns a description of the violation, if there is one.
type Law = fn(&Transition<'_>) -> Result<(), String>;

pub(super) const LAWS: &[Law] = &[
    success_agrees,
    failed_command_fails_again,
    other_root_modules_are_unchanged,
    versions_and_files_agree,
    locked_modules_have_their_configuration,
    install_laws::check_passes_after_edit_and_install,
    lock_laws::lock_moves_nothing_that_fits,
    lock_laws::check_passes_after_lock,
    lock_laws::fresh_clone_installs_after_lock,
    lock_laws::configured_mirror_replaces_the_registry,
    preview_laws::preview_is_empty_exactly_if_install_changes_nothing,
    upgrade_laws::upgrade_does_what_outdated_shows,
    upgrade_laws::second_upgrade_changes_nothing,
];

fn success_agrees(transition: &Transition<'_>) -> Result<(), String> {
    let Runs { reference, ours, .. } = transition.runs;
    agree("success", &reference.is_success(), &ours.is_success())
}

fn failed_command_fails_again(transition: &Transition<'_>) -> Result<(), String> {
    match transition.runs.ours.successful_retry() {
        Some(command) => Err(format!("`{command}` succeeds when it is repeated")),
        None => Ok(()),
    }
}

/// Writing the same bytes again is a change, too: it breaks a provider that is running.
fn other_root_modules_are_unchanged(transition: &Transition<'_>) -> Result<(), String> {
    for (&root, before) in transition.before {
        if transition.step.may_change(root) {
            continue;
        }

        let after = transition.fixture.ours.snapshot(root);
        let mut changed: BTreeSet<_> = before.keys().chain(after.keys()).collect();
        changed.retain(|path| before.get(*path) != after.get(*path));
        if !changed.is_empty() {
            return Err(format!("files of `{}` have changed: {changed:?}", root.name()));
        }
    }

    Ok(())
}

/// The files include those that `apply` has written into modules.
fn versions_and_files_agree(transition: &Transition<'_>) -> Result<(), String> {
    for root in Root::ALL {
        let reference = transition.fixture.reference.state(root);
        let ours = transition.fixture.ours.state(root);

        agree("locked providers", &reference.locked_providers, &ours.locked_providers)?;
        agree("started providers", &reference.started_providers, &ours.started_providers)?;
        for call in reference.modules.keys().chain(ours.modules.keys()) {
            let subject = format!("module `{call}`");
            agree(&subject, &reference.modules.get(call), &ours.modules.get(call))?;
        }
    }

    Ok(())
}

fn locked_modules_have_their_configuration(transition: &Transition<'_>) -> Result<(), String> {
    let Transition { step, runs, fixture, .. } = transition;
    let (Step::Init(
        root,
        InitOption::Plain | InitOption::Upgrade | InitOption::ReadonlyLockFile,
        _,
    )
    | Step::Plan(root, Some(_))
    | Step::Apply(root, Some(_))
    | Step::Lock(root, _)
    | Step::BotEdit(root, ..)
    | Step::Upgrade(root)
    | Step::RestoreDataDir(root)) = *step
    else {
        return Ok(());
    };
    if !runs.is_success() {
        return Ok(());
    }
    let Some(version) = fixture.held_version(root) else { return Ok(()) };

    let state = fixture.ours.state(root);
    for (call, _) in registry_calls(&fixture.dependencies[&root]) {
        let module = state.modules.get(call);
        if !module.is_some_and(|module| module.has_configuration_of(version)) {
            return Err(format!("`{call}` lacks the configuration of {version}: {module:?}"));
        }
    }

    Ok(())
}

fn agree<T: Debug + PartialEq>(subject: &str, reference: &T, ours: &T) -> Result<(), String> {
    if reference == ours {
        return Ok(());
    }

    Err(format!(
        "the copies differ in {subject}\n  tool alone: {reference:?}\n  provender:  {ours:?}"
    ))
}

pub(super) fn succeeds(situation: &str, transcript: &Transcript) -> Result<(), String> {
    if transcript.is_success() {
        return Ok(());
    }

    Err(format!("a command fails {situation}\n{transcript}"))
}
