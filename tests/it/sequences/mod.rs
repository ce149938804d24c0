//! Runs random sequences of steps on two copies of a repository: one sees only the real tool, the
//! other also `provender`. After each step, the laws must hold. A failing sequence is shrunk.
//!
//! | module | holds |
//! |---|---|
//! | `step` | the steps, and how often each is drawn |
//! | `fixture` | what each step does to the two copies |
//! | `laws`, `install_laws`, `lock_laws`, `preview_laws`, `upgrade_laws` | what must hold after a step |
//! | `differences` | the list of intended differences |
//! | `configuration`, `checkout` | the repository's `.tf` files; one copy of the repository |
//! | `origins`, `plugin` | the published packages; the provider that the tools start |
//! | `runner` | seeds, shrinking, and the variables in `docs/contributing/development.md` |
//! | `mirror` | sequences with other steps and laws, on one copy and a mirror |
//!
//! A new command adds a variant to `Step`, an arm to `Fixture::perform`, and its laws to `LAWS`.

mod checkout;
mod configuration;
mod differences;
mod fixture;
mod install_laws;
mod laws;
mod lock_laws;
mod mirror;
mod origins;
mod plugin;
mod preview_laws;
mod runner;
mod step;
mod upgrade_laws;

use proptest::test_runner::TestCaseError;
use provender_test_support::terraform::{self, RealTool};

use fixture::SequenceFixture;
use origins::GitRepository;
use runner::{Settings, run_sequences};
use step::{Constraint, Dependency, InitOption, LockScope, Package, Root, Step, Via};

#[test]
fn random_sequences_agree_with_the_tool_alone() {
    let settings = Settings::from_environment();
    let failed_seeds = run_sequences(&settings, &step::steps(settings.steps), check);

    assert!(failed_seeds.is_empty(), "these seeds failed, see above: {failed_seeds:?}");
}

/// The laws of `upgrade` would also hold if it never had anything to do.
#[test]
fn upgrade_step_moves_every_kind_of_dependency() {
    let Some(tool) = terraform::all().pop() else { return };
    let root = Root::Dev;
    let steps = [
        Step::Constrain(root, Dependency::Provider("dns"), Constraint::Oldest),
        Step::Constrain(root, Dependency::GitModule, Constraint::Oldest),
        Step::Lock(root, LockScope::ProvidersAndModules),
        Step::Publish(Package::Module),
        Step::Publish(Package::Module),
        Step::Upgrade(root),
        Step::Init(root, InitOption::ReadonlyLockFile, Via::Install),
    ];
    let repository = GitRepository::create();

    let mut fixture = SequenceFixture::new(&tool, &repository);
    for step in steps {
        let runs = fixture.check(step).unwrap_or_else(|error| panic!("{step:?}: {error}"));
        assert!(runs.ours.is_success(), "{step:?}\n{}", runs.ours);
    }

    let state = fixture.reference.state(root);
    assert_eq!(state.locked_providers["dns"], "1.1.0");
    assert_eq!(state.modules["blue"].version.as_deref(), Some("1.2.0"));
    assert!(state.modules["vpc"].source.ends_with("?ref=v1.1.0"));
}

/// The law for `lock` would also hold if it never had anything to move.
#[test]
fn lock_answers_a_bot_and_keeps_the_version_of_renamed_calls() {
    let Some(tool) = terraform::all().pop() else { return };
    let root = Root::Prod;
    let steps = [
        Step::Lock(root, LockScope::ProvidersAndModules),
        Step::Publish(Package::Module),
        Step::Publish(Package::Provider("dns")),
        Step::Publish(Package::Provider("net")),
        Step::RenameCalls(root),
        Step::BotEdit(root, Dependency::Provider("dns"), Constraint::NotOldest),
    ];
    let repository = GitRepository::create();

    let mut fixture = SequenceFixture::new(&tool, &repository);
    for step in steps {
        let runs = fixture.check(step).unwrap_or_else(|error| panic!("{step:?}: {error}"));
        assert!(runs.ours.is_success(), "{step:?}\n{}", runs.ours);
    }

    let state = fixture.ours.state(root);
    assert_eq!(state.locked_providers.values().collect::<Vec<_>>(), ["1.1.0", "1.1.0"]);
    assert_eq!(state.modules["cyan"].version.as_deref(), Some("1.1.0"));
}

/// The copies would also agree if the fixture made every command fail.
#[test]
fn usual_workflow_succeeds_and_writes_into_the_modules() {
    let root = Root::Dev;
    let steps = [
        Step::Lock(root, LockScope::ProvidersAndModules),
        Step::Plan(root, Some(Via::Install)),
        Step::Apply(root, None),
        Step::Init(root, InitOption::ReadonlyLockFile, Via::Exec),
    ];
    let repository = GitRepository::create();

    for tool in terraform::all() {
        let mut fixture = SequenceFixture::new(&tool, &repository);
        for step in steps {
            let runs = fixture.check(step).unwrap_or_else(|error| panic!("{step:?}: {error}"));
            assert!(runs.ours.is_success(), "{step:?}\n{}", runs.ours);
        }

        let state = fixture.ours.state(root);
        assert_eq!(state.started_providers["net"], "1.1.0\n");
        assert_eq!(state.modules["blue"].files["built.txt"], "dev-blue\n");
        assert_eq!(state.modules["green"].files["shipped.txt"], "1.1.0\ndev-green\n");
    }
}

#[test]
fn install_locks_new_and_raised_providers_for_both_platforms() {
    let root = Root::Dev;
    let dns = Dependency::Provider("dns");
    assert_laws_hold(&[
        Step::AddOrRemove(root, dns),
        Step::Constrain(root, dns, Constraint::Oldest),
        Step::Init(root, InitOption::Plain, Via::Install),
        Step::Constrain(root, dns, Constraint::NotOldest),
        Step::Init(root, InitOption::Plain, Via::Install),
    ]);
}

#[test]
fn init_after_a_failed_install_leaves_other_root_modules_alone() {
    assert_laws_hold(&[
        Step::Init(Root::Prod, InitOption::Upgrade, Via::Install),
        Step::Init(Root::Dev, InitOption::Plain, Via::Install),
        Step::TakeForeignLockFile(Root::Dev),
        Step::AddOrRemove(Root::Dev, Dependency::SharedModule),
        Step::Init(Root::Dev, InitOption::ReadonlyLockFile, Via::Install),
    ]);
}

#[test]
fn upgrade_keeps_the_version_of_a_module_that_is_not_called() {
    assert_laws_hold(&[
        Step::Constrain(Root::Dev, Dependency::RegistryModule, Constraint::Oldest),
        Step::Init(Root::Dev, InitOption::Plain, Via::Install),
        Step::AddOrRemove(Root::Dev, Dependency::RegistryModule),
        Step::Init(Root::Dev, InitOption::Upgrade, Via::Install),
        Step::AddOrRemove(Root::Dev, Dependency::RegistryModule),
        Step::Init(Root::Dev, InitOption::Plain, Via::Install),
    ]);
}

#[test]
fn only_install_upgrades_locked_modules_and_only_exec_restores_their_files() {
    let root = Root::Dev;
    assert_laws_hold(&[
        Step::Lock(root, LockScope::ProvidersAndModules),
        Step::Apply(root, Some(Via::Install)),
        Step::Init(root, InitOption::Upgrade, Via::Install),
        Step::Publish(Package::Module),
        Step::Init(root, InitOption::Upgrade, Via::Exec),
        Step::RenameCalls(root),
        Step::Init(root, InitOption::Upgrade, Via::Install),
    ]);
}

#[test]
fn written_files_stay_in_the_next_job_of_a_pipeline() {
    let root = Root::Dev;
    assert_laws_hold(&[
        Step::Lock(root, LockScope::ProvidersAndModules),
        Step::Apply(root, Some(Via::Exec)),
        Step::NewHome,
        Step::Init(root, InitOption::Plain, Via::Exec),
        Step::MoveCheckout,
        Step::Init(root, InitOption::ReadonlyLockFile, Via::Install),
        Step::SaveDataDir(root),
        Step::Apply(root, None),
        Step::RestoreDataDir(root),
    ]);
}

#[test]
fn release_that_is_restored_over_another_has_only_its_own_configuration_once_it_is_locked() {
    let root = Root::Dev;
    assert_laws_hold(&[
        Step::Init(root, InitOption::Plain, Via::Install),
        Step::SaveDataDir(root),
        Step::Publish(Package::Module),
        Step::Init(root, InitOption::Upgrade, Via::Install),
        Step::RestoreDataDir(root),
        Step::Lock(root, LockScope::ProvidersAndModules),
    ]);
}

/// Runs a fixed sequence with one tool. Unlike a seed, it stays the same when a step is added.
fn assert_laws_hold(steps: &[Step]) {
    let Some(tool) = terraform::all().into_iter().next() else { return };

    if let Err(error) = check(&tool, &GitRepository::create(), steps) {
        panic!("{error}");
    }
}

fn check(tool: &RealTool, repository: &GitRepository, steps: &[Step]) -> Result<(), TestCaseError> {
    let mut fixture = SequenceFixture::new(tool, repository);

    runner::take_steps(steps, |step| Ok(fixture.check(step)?.is_success()))
}
