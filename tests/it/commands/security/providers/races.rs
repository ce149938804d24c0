//! Runs that work on the providers of one mirror at the same time.

use crate::commands::scene::{LINUX, Scene, taken_over, verifies_what_the_run_leaves};
use crate::commands::security::providers::write_unsigned_mirror;
use crate::support::registry::paths;
use crate::support::{Fault, Reply, TestServer};

const NET: &str = "registry.example.test/acme/net";

/// The path of the archive of `acme/net` for Linux.
fn archive(version: &str) -> String {
    paths::archive("acme/net", version, LINUX)
}

#[test]
fn later_of_two_first_runs_accepts_no_other_key() {
    let scene = Scene::of([taken_over(false)]);
    scene.registry.fault(&archive("2.0.0"), Fault::Stall { after: 100 });
    let late = scene.start_mirror([&format!("{NET}@2.0.0")]);
    scene.registry.wait_for(&archive("2.0.0"), 1);
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    // The other machine asks a registry that does not have what is in the mirror by now.
    let metadata = paths::download("acme/net", "1.0.0", LINUX);
    scene.registry.route(&metadata, Reply::status(404));
    scene.registry.release();
    let outcome = late.wait().expect_code(10);
    assert!(outcome.stderr.contains("but this provider is known to use `"), "{outcome}");
    assert!(!outcome.stderr.contains("could not be compared"), "{outcome}");
    assert!(!scene.mirrored("net").join("2.0.0.json").exists());
    scene.run(["verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn later_of_two_first_runs_adds_nothing_unsigned() {
    let scene = Scene::usual();
    write_unsigned_mirror(&scene);
    let server = TestServer::of_directory(&scene.cx.work().join("unsigned"));
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let path = format!("/{NET}/{name}");
    server.fault(&path, Fault::Stall { after: 100 });
    let late = scene.start_mirror(["--from", &server.url("/"), &format!("{NET}@1.1.0")]);
    server.wait_for(&path, 1);
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    server.release();
    let outcome = late.wait().expect_code(10);
    assert!(outcome.stderr.contains("must be signed"), "{outcome}");
    assert!(!scene.mirrored("net").join(name).exists());
}

#[test]
fn verify_reports_nothing_that_a_run_has_not_finished() {
    let scene = Scene::usual();
    verifies_what_the_run_leaves(&scene, &archive("2.0.0"), 2, &[NET, "--all-versions"]);
}
