//! Runs that work on the providers of one mirror at the same time.

use provender_test_support::fixtures::basic::{Fixture, with_compromised_registry};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::security::write_unsigned_mirror;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Reply, TestBucket, TestServer, exit_code};

/// The path of the archive of `acme/net` for Linux.
fn archive(version: &str) -> String {
    paths::archive("acme/net", version, LINUX)
}

#[test]
fn later_of_two_first_runs_accepts_no_other_key() {
    let fixture = Fixture::with_providers([with_compromised_registry(false)]);
    fixture.registry.fault(&archive("2.0.0"), Fault::Stall { after: 100 });
    let late = fixture.start_mirror([&format!("{NET}@2.0.0")]);
    fixture.registry.wait_for(&archive("2.0.0"), 1);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);

    // The registry of the stalled run does not have the version that was mirrored meanwhile.
    let metadata = paths::download("acme/net", "1.0.0", LINUX);
    fixture.registry.route(&metadata, Reply::status(404));
    fixture.registry.resume_stalled();

    let outcome = late.wait().expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("but this provider is known to use `"), "{outcome}");
    assert!(!outcome.stderr.contains("could not be compared"), "{outcome}");
    assert!(!fixture.mirrored("net").join("2.0.0.json").exists());
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn copy_accepts_no_other_key_than_one_that_was_pinned_meanwhile() {
    let mut fixture = Fixture::with_providers([with_compromised_registry(false)]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let source = bucket.url("source");
    let hostile = format!("{NET}@2.0.0");
    fixture.run(["mirror", &hostile, "--to", &source, "--platform", LINUX]).expect_code(0);

    let path = format!("/mirrors/source/{NET}/{}", paths::filename("acme/net", "2.0.0", LINUX));
    bucket.server.clear_requests();
    bucket.server.fault(&format!("GET {path}"), Fault::Stall { after: 100 });
    let late = fixture.cx.spawn(["mirror", "copy", "--from", &source, "--to", "mirror"]);
    bucket.server.wait_for(&path, 1);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);

    bucket.server.resume_stalled();
    late.wait().expect_failure(exit_code::VERIFICATION, "but this provider is known to use `");
    assert!(!fixture.mirrored("net").join("2.0.0.json").exists());
}

#[test]
fn later_of_two_first_runs_adds_nothing_unsigned() {
    let fixture = Fixture::standard();
    write_unsigned_mirror(&fixture);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("unsigned"));
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let path = format!("/{NET}/{name}");
    server.fault(&path, Fault::Stall { after: 100 });

    let late = fixture.start_mirror(["--from", &server.url("/"), &format!("{NET}@1.1.0")]);
    server.wait_for(&path, 1);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);

    server.resume_stalled();
    let outcome = late.wait().expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("must be signed"), "{outcome}");
    assert!(!fixture.mirrored("net").join(name).exists());
}

#[test]
fn verify_with_fix_does_not_disturb_a_run() {
    let fixture = Fixture::standard();
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fixture.registry.fault(&archive("2.0.0"), Fault::Stall { after: 10 });

    let arguments = ["mirror", "--to", "mirror", "--platform", LINUX, NET, "--all-versions", "-v"];
    let run = fixture.cx.spawn_interactive(arguments);
    run.wait_for_line(|line| line.starts_with("mirrored "));
    fixture.registry.wait_for(&archive("2.0.0"), 1);

    // 1.1.0 is stored, but not yet in the catalog.
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);

    fixture.registry.resume_stalled();
    run.wait().expect_code(0);
    let outcome = fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
    assert!(outcome.stdout.contains("verified 3 provider packages"), "{outcome}");
}
