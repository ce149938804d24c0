//! Commands that only read locked modules do so in the package cache.

use std::fs;
use std::path::PathBuf;

use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_lock};
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

fn locked_fixture() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    fixture
}

/// The directory of the only module in the cache.
fn cached_package(fixture: &Fixture) -> PathBuf {
    let entries = fs::read_dir(fixture.cx.cache().join("v1/modules")).unwrap();
    entries.map(|entry| entry.unwrap().path()).find(|path| path.is_dir()).unwrap()
}

#[test]
fn check_copies_no_locked_module() {
    let mut fixture = locked_fixture();
    let not_a_directory = fixture.cx.write("file", "");
    fixture.cx.env("TMPDIR", not_a_directory);

    run_lock(&fixture, &["--check", "--modules-only"]).expect_code(0);
    run_lock(&fixture, &["--check", "--modules-only", "--no-cache"])
        .expect_failure(exit_code::LOCAL, "cannot create the directory");
}

#[test]
fn changed_package_is_downloaded_again_instead_of_read() {
    let fixture = locked_fixture();
    let main = cached_package(&fixture).join("main.tf");
    fs::write(&main, required_providers([("acme/dns", "")])).unwrap();

    run_lock(&fixture, &["--check"]).expect_code(0);

    assert_eq!(fixture.registry.requests_for(REMOTE_MODULE_ARCHIVE).len(), 2);
    assert_eq!(fs::read_to_string(main).unwrap(), required_providers([("acme/net", "")]));
}

#[test]
fn errors_do_not_show_the_path_in_the_cache() {
    let fixture = registry_with_remote_module();
    let inner = call("inner", fixture.registry.url("/inner.zip").as_str());
    fixture
        .registry
        .route(REMOTE_MODULE_ARCHIVE, Reply::body(zip(&[archive_file("main.tf", &inner)])));
    fixture.registry.route("/inner.zip", Reply::body(zip(&[archive_file("main.tf", "")])));
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);

    // Only the inner module has to be fetched again.
    let entries = fixture.cx.read(MODULE_LOCK).replace("/inner.zip", "/other.zip");
    fixture.cx.write(MODULE_LOCK, entries);
    fixture.registry.route("/inner.zip", Reply::status(404));
    let outcome = run_lock(&fixture, &["--check"]);

    assert!(outcome.stderr.contains("(<package>/main.tf:1)"), "{outcome}");
}

#[test]
fn gc_keeps_modules_while_another_process_reads_them() {
    let fixture = locked_fixture();
    let package = cached_package(&fixture);
    run_lock(&fixture, &["--check"]).expect_code(0);

    let reader = fs::File::open(fixture.cx.cache().join("v1/locks/module-readers.lock")).unwrap();
    reader.lock_shared().unwrap();
    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert!(package.exists());

    reader.unlock().unwrap();
    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert!(!package.exists());
}
