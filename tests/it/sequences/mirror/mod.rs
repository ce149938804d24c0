//! Runs random sequences of steps on a repository and its mirror. After each step, the laws must
//! hold. A failing sequence is shrunk.
//!
//! | module | holds |
//! |---|---|
//! | `step` | the steps |
//! | `strategy` | how often each is drawn |
//! | `fixture` | what each step does |
//! | `laws` | what must hold after `mirror` and after `prune` |
//! | `check_laws` | what `mirror --check` and `mirror verify` must agree on |
//! | `transfer_laws` | what must hold after a transfer |
//! | `project` | the repository, and its fresh clones on machines that reach only a mirror |
//! | `storage` | the mirrors, and the commands of their operator |
//! | `directory` | what a mirror's index files offer; passing days |

mod check_laws;
mod directory;
mod fixture;
mod laws;
mod project;
mod step;
mod storage;
mod strategy;
mod transfer_laws;

use proptest::test_runner::TestCaseError;

use super::origins::GitRepository;
use super::runner::{self, Settings};
use super::step::{Constraint, Dependency, Root};
use crate::support::terraform::{self, RealTool};

use fixture::Fixture;
use step::{
    Delivery, Destination, Disk, Edit, Locks, MirrorOptions, Name, Parts, Platforms, Release,
    Retention, Scope, Step, Variables, Versions,
};

#[test]
fn random_sequences_leave_nothing_missing() {
    let settings = Settings::from_environment();
    let failed_seeds = runner::run(&settings, &strategy::steps(settings.steps), check);

    assert!(failed_seeds.is_empty(), "these seeds failed, see above: {failed_seeds:?}");
}

/// The laws would also hold if every command failed, or if `prune` never removed anything.
#[test]
fn usual_workflow_succeeds_and_prunes_the_old_version() {
    let Some(tool) = terraform::all().pop() else { return };
    let options = MirrorOptions {
        versions: Versions::Locked,
        platforms: Platforms::Default,
        parts: Parts::Everything,
        variables: Variables::Given,
    };
    let keep_major = Edit::Constrain(Dependency::RegistryModule, Constraint::FirstMajor);
    let downgrade = Edit::Constrain(Dependency::Provider("net"), Constraint::Oldest);
    let steps = [
        Step::ProvidersMirror("log", Constraint::Oldest, Platforms::Both),
        Step::Mirror(Scope::All, options),
        Step::Publish(Release(Name::OwnProvider, "1.0.0")),
        Step::Publish(Release(Name::OwnModule, "1.0.0")),
        Step::ExportSinceReceipt,
        Step::Edit(Root::Dev, keep_major, Locks::Updated),
        Step::Edit(Root::Dev, downgrade, Locks::Updated),
        Step::Mirror(Scope::One(Root::Dev), options),
        Step::Delete(Release(Name::OwnModule, "1.0.0")),
        Step::ExportSinceReceipt,
        Step::PassDays(100),
        Step::Prune(Scope::One(Root::Dev), Retention::Default, Variables::Given),
        Step::Copy(Destination::New),
    ];
    let repository = GitRepository::create();

    let fixture = take_successful_steps(&tool, &repository, &steps);

    let versions = |destination, name| fixture.storage.destination(destination).versions(name);
    assert_eq!(versions(Destination::Replica, Name::Provider("net")), ["1.0.0", "1.1.0"]);
    assert_eq!(versions(Destination::New, Name::Provider("net")), ["1.0.0"]);
    assert_eq!(versions(Destination::New, Name::Provider("log")), ["1.0.0"]);
    assert_eq!(versions(Destination::New, Name::Module), ["1.1.0"]);
    assert_eq!(versions(Destination::New, Name::OwnProvider), ["1.0.0"]);
}

/// The laws would also hold if transfers only named what they leave out.
#[test]
fn packages_survive_a_late_delta_a_lifted_denial_and_a_restore() {
    let Some(tool) = terraform::all().pop() else { return };
    let release = Release(Name::Provider("net"), "2.0.0");
    let steps = [
        Step::MirrorAddress(release.0, Versions::Locked),
        Step::AddUnpacked("1.0.0"),
        Step::SendDelta(Delivery::Lost),
        Step::Deny(release),
        Step::Copy(Destination::Replica),
        Step::SendDelta(Delivery::OnTime),
        Step::ImportLateDelta,
        Step::Allow(release),
        Step::SendDelta(Delivery::OnTime),
        Step::Export(Destination::Replica),
        Step::Restore(Disk::Erased),
    ];
    let repository = GitRepository::create();

    let fixture = take_successful_steps(&tool, &repository, &steps);

    for mirror in [&fixture.storage.source, &fixture.storage.site] {
        assert_eq!(mirror.versions(release.0), ["2.0.0"], "{mirror}");
        assert_eq!(mirror.versions(Name::UnpackedProvider), ["1.0.0"], "{mirror}");
    }
}

fn take_successful_steps<'a>(
    tool: &'a RealTool,
    repository: &GitRepository,
    steps: &[Step],
) -> Fixture<'a> {
    let mut fixture = Fixture::new(tool, repository);
    for &step in steps {
        let transcript = fixture.check(step).unwrap_or_else(|error| panic!("{step:?}: {error}"));
        assert!(transcript.is_success(), "{step:?}\n{transcript}");
    }

    fixture
}

fn check(tool: &RealTool, repository: &GitRepository, steps: &[Step]) -> Result<(), TestCaseError> {
    let mut fixture = Fixture::new(tool, repository);

    runner::take_steps(steps, |step| Ok(fixture.check(step)?.is_success()))
}
