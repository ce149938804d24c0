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
use provender_test_support::terraform::{self, RealTool};

use super::origins::GitRepository;
use super::runner::{self, Settings, run_sequences};
use super::step::{Constraint, Dependency, Root};
use fixture::MirrorFixture;
use step::{
    DeltaDelivery, Destination, Disk, Locks, MirrorOptions, MirrorStep, Name, PackageVersion,
    Parts, Platforms, ProjectEdit, Retention, Scope, Variables, Versions,
};
use strategy::mirror_steps;

#[test]
fn random_sequences_leave_nothing_missing() {
    let settings = Settings::from_environment();
    let failed_seeds =
        run_sequences(&settings, &mirror_steps(settings.steps), check_mirror_sequence);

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
    let keep_major = ProjectEdit::Constrain(Dependency::RegistryModule, Constraint::FirstMajor);
    let downgrade = ProjectEdit::Constrain(Dependency::Provider("net"), Constraint::Oldest);
    let steps = [
        MirrorStep::ProvidersMirror("log", Constraint::Oldest, Platforms::Both),
        MirrorStep::Mirror(Scope::All, options),
        MirrorStep::Publish(PackageVersion(Name::OwnProvider, "1.0.0")),
        MirrorStep::Publish(PackageVersion(Name::OwnModule, "1.0.0")),
        MirrorStep::ExportSinceReceipt,
        MirrorStep::Edit(Root::Dev, keep_major, Locks::Updated),
        MirrorStep::Edit(Root::Dev, downgrade, Locks::Updated),
        MirrorStep::Mirror(Scope::One(Root::Dev), options),
        MirrorStep::Delete(PackageVersion(Name::OwnModule, "1.0.0")),
        MirrorStep::ExportSinceReceipt,
        MirrorStep::PassDays(100),
        MirrorStep::Prune(Scope::One(Root::Dev), Retention::FilesOnly, Variables::Given),
        MirrorStep::Copy(Destination::New),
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
    let release = PackageVersion(Name::Provider("net"), "2.0.0");
    let steps = [
        MirrorStep::MirrorAddress(release.0, Versions::Locked),
        MirrorStep::AddUnpacked("1.0.0"),
        MirrorStep::SendDelta(DeltaDelivery::Lost),
        MirrorStep::Deny(release),
        MirrorStep::Copy(Destination::Replica),
        MirrorStep::SendDelta(DeltaDelivery::OnTime),
        MirrorStep::ImportLateDelta,
        MirrorStep::Allow(release),
        MirrorStep::SendDelta(DeltaDelivery::OnTime),
        MirrorStep::Export(Destination::Replica),
        MirrorStep::Restore(Disk::Erased),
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
    steps: &[MirrorStep],
) -> MirrorFixture<'a> {
    let mut fixture = MirrorFixture::new(tool, repository);
    for &step in steps {
        let transcript = fixture.check(step).unwrap_or_else(|error| panic!("{step:?}: {error}"));
        assert!(transcript.is_success(), "{step:?}\n{transcript}");
    }

    fixture
}

fn check_mirror_sequence(
    tool: &RealTool,
    repository: &GitRepository,
    steps: &[MirrorStep],
) -> Result<(), TestCaseError> {
    let mut fixture = MirrorFixture::new(tool, repository);

    runner::take_steps(steps, |step| Ok(fixture.check(step)?.is_success()))
}
