//! Partial downloads, and how the next run resumes them.

use std::fs;
use std::path::PathBuf;

use provender_test_support::fixtures::faults::{
    FaultFixture, NET_VERSION, Route, mirror_net_arguments, net_with_payload,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET_ADDRESS};
use provender_test_support::process::{self, owned_arguments};
use provender_test_support::{Fault, Request, When, exit_code, tree};

/// How many bytes arrive before the fault.
const PARTIAL_LEN: usize = 2_500_000;

/// Commands that fetch the package, each to a different destination.
fn fetch_commands() -> [Vec<String>; 4] {
    let address = format!("{HOST}/{NET_ADDRESS}");
    let install = ["install", "--dir=plugins", "--platform=linux_amd64", &address];
    [
        mirror_net_arguments(),
        [owned_arguments(install), owned_arguments(["--cache-dir=cache"])].concat(),
        [owned_arguments(install), owned_arguments(["--no-cache"])].concat(),
        owned_arguments(["install", "--recursive", "--no-cache", install[2]]),
    ]
}

/// A fixture with two root modules that require the package.
fn fixture() -> FaultFixture {
    let fixture = FaultFixture::new(net_with_payload().payload_size(3_000_000));
    let module = format!(
        "terraform {{\n  required_providers {{\n    net = {{ source = \"{HOST}/{NET_ADDRESS}\" }}\n  }}\n}}\n"
    );
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("roots/{dir}/main.tf"), &module);
    }
    fixture
}

/// The partial downloads below the working directory.
fn partial_downloads(fixture: &FaultFixture) -> Vec<PathBuf> {
    let names = tree::names(&fixture.cx.work_dir()).into_iter();
    let paths = names.map(|name| fixture.cx.work_dir().join(name));
    paths.filter(|path| path.extension() == Some("part".as_ref())).collect()
}

/// The `Range` headers of the requests for the archive since the last run began.
fn ranges(fixture: &FaultFixture) -> Vec<Option<String>> {
    let requests = fixture.registry.requests_for(&Route::Archive.path());
    let range = |request: &Request| request.header("range").map(str::to_owned);
    requests.iter().map(range).collect()
}

/// Truncates the download and fails all retries, so that the run leaves a partial download.
fn fail_halfway(fixture: &FaultFixture, arguments: &[String]) {
    let archive = Route::Archive.path();
    let cut = Fault::Truncate { after: PARTIAL_LEN };
    fixture.registry.fault_when(&archive, When::First(1), cut);
    fixture.registry.fault_when(&archive, When::From(2), Fault::HangUp);

    fixture.measure(arguments).outcome.expect_failure(exit_code::REMOTE, "no complete response");
    fixture.registry.clear_faults();
    assert_eq!(partial_downloads(fixture).len(), 1);
}

#[test]
fn failed_run_is_resumed_where_it_ended() {
    for arguments in fetch_commands() {
        let fixture = fixture();
        fail_halfway(&fixture, &arguments);

        fixture.measure(&arguments).outcome.expect_code(0);
        assert_eq!(ranges(&fixture), [Some(format!("bytes={PARTIAL_LEN}-"))], "{arguments:?}");
        assert_eq!(partial_downloads(&fixture), [""; 0].map(PathBuf::from), "{arguments:?}");
    }
}

#[test]
fn failed_run_that_adds_nothing_removes_the_partial_download() {
    let status = |code| Fault::Status { code, retry_after: None };
    let refusals = [Fault::HangUp, status(400), status(501), Fault::HangUp];

    for (arguments, refusal) in fetch_commands().into_iter().zip(refusals) {
        let fixture = fixture();
        fail_halfway(&fixture, &arguments);

        fixture.registry.fault(&Route::Archive.path(), refusal);
        fixture.measure(&arguments).outcome.expect_code(exit_code::REMOTE);
        assert!(ranges(&fixture).iter().all(Option::is_some), "{arguments:?}");
        assert_eq!(partial_downloads(&fixture), [""; 0].map(PathBuf::from), "{arguments:?}");

        fixture.registry.clear_faults();
        fixture.measure(&arguments).outcome.expect_code(0);
        assert_eq!(ranges(&fixture), [None], "{arguments:?}");
    }
}

#[test]
fn interrupted_run_that_adds_nothing_keeps_the_partial_download() {
    let fixture = fixture();
    let archive = Route::Archive.path();
    fail_halfway(&fixture, &mirror_net_arguments());
    let requests = fixture.request_count(Route::Archive);
    fixture.registry.fault(&archive, Fault::StallBeforeHead);

    let running = fixture.cx.spawn(mirror_net_arguments());
    fixture.registry.wait_for(&archive, requests + 1);
    running.interrupt();
    running.wait().expect_failure(exit_code::INTERRUPTED, "error: interrupted");
    fixture.registry.resume_stalled();
    fixture.registry.clear_faults();

    fixture.mirror().outcome.expect_code(0);
    assert_eq!(ranges(&fixture), [Some(format!("bytes={PARTIAL_LEN}-"))]);
}

#[test]
fn killed_run_is_resumed_where_it_ended() {
    for arguments in fetch_commands() {
        let fixture = fixture();
        let archive = Route::Archive.path();
        fixture.registry.fault(&archive, Fault::Stall { after: PARTIAL_LEN });

        let mut running = fixture.cx.spawn(&arguments);
        fixture.registry.wait_for(&archive, 1);
        // Wait until the program has flushed its write buffer to the partial download.
        let has_partial_download = || {
            let part = partial_downloads(&fixture).into_iter().next();
            part.is_some_and(|part| part.metadata().is_ok_and(|found| found.len() > 1 << 20))
        };
        while !has_partial_download() {
            process::pause_polling();
        }

        running.kill();
        running.wait();
        fixture.registry.resume_stalled();
        fixture.registry.clear_faults();

        fixture.measure(&arguments).outcome.expect_code(0);
        let ranges = ranges(&fixture);
        assert!(
            matches!(&ranges[..], [Some(range)] if range.starts_with("bytes=")),
            "{arguments:?}: {ranges:?}"
        );
        assert_eq!(partial_downloads(&fixture), [""; 0].map(PathBuf::from), "{arguments:?}");
    }
}

#[test]
fn interrupted_run_is_resumed_where_it_ended() {
    let fixture = fixture();
    let archive = Route::Archive.path();
    fixture.registry.fault(&archive, Fault::Stall { after: PARTIAL_LEN });

    let running = fixture.cx.spawn(mirror_net_arguments());
    fixture.registry.wait_for(&archive, 1);
    while !partial_downloads(&fixture)
        .iter()
        .any(|part| part.metadata().is_ok_and(|metadata| metadata.len() > 1 << 20))
    {
        process::pause_polling();
    }

    running.interrupt();
    running.wait().expect_failure(exit_code::INTERRUPTED, "error: interrupted");
    fixture.registry.resume_stalled();
    fixture.registry.clear_faults();

    fixture.mirror().outcome.expect_code(0);
    assert!(ranges(&fixture)[0].is_some());
    fixture.assert_has_package();
}

#[test]
fn damaged_partial_download_is_fetched_again() {
    let fixture = fixture();
    fail_halfway(&fixture, &mirror_net_arguments());

    let part = partial_downloads(&fixture).remove(0);
    let mut bytes = fs::read(&part).unwrap();
    bytes[1000] ^= 1;
    fs::write(&part, bytes).unwrap();

    fixture.mirror().outcome.expect_code(0);
    assert_eq!(ranges(&fixture), [Some(format!("bytes={PARTIAL_LEN}-")), None]);
    fixture.assert_has_package();
}

#[test]
fn complete_partial_download_needs_no_more_bytes() {
    let fixture = fixture();
    fail_halfway(&fixture, &mirror_net_arguments());
    let whole = fixture.registry.archive_bytes(NET_ADDRESS, NET_VERSION, LINUX);
    fs::write(partial_downloads(&fixture).remove(0), whole).unwrap();

    fixture.mirror().outcome.expect_code(0);
    assert_eq!(fixture.request_count(Route::Archive), 0);
    fixture.assert_has_package();
}

#[test]
fn part_is_not_continued_for_other_bytes_of_the_same_version() {
    let fixture = fixture();
    fail_halfway(&fixture, &mirror_net_arguments());
    fixture.registry.publish(&net_with_payload().payload_size(3_000_001));

    fixture.mirror().outcome.expect_code(0);
    assert_eq!(ranges(&fixture), [None]);
}

#[test]
fn wrong_bytes_leave_no_part() {
    for arguments in fetch_commands() {
        let fixture = fixture();
        let archive = Route::Archive.path();
        fixture.registry.fault(&archive, Fault::WrongBytes);
        fixture
            .measure(&arguments)
            .outcome
            .expect_failure(exit_code::VERIFICATION, "the archive has SHA-256");
        assert_eq!(partial_downloads(&fixture), [""; 0].map(PathBuf::from), "{arguments:?}");
    }
}

#[test]
fn package_that_is_cut_after_a_few_bytes_each_time_arrives_over_several_runs() {
    const EACH: usize = 200_000;

    let fixture = fixture();
    let archive = Route::Archive.path();
    fixture.registry.fault(&archive, Fault::Truncate { after: EACH });

    for run in 1..=2 {
        fixture.mirror().outcome.expect_failure(exit_code::REMOTE, "no complete response");
        let part = partial_downloads(&fixture).remove(0);
        assert!(part.metadata().unwrap().len() >= (run * EACH) as u64);
    }

    fixture.registry.clear_faults();
    fixture.mirror().outcome.expect_code(0);
    assert!(ranges(&fixture)[0].is_some());
    fixture.assert_has_package();
}
