//! Commands that only read locked modules do so in the package cache.

use std::fs;
use std::path::PathBuf;

use crate::commands::fixture::{Fixture, module};
use crate::commands::install::modules::{far, file, registry_with_modules};
use crate::commands::lock::modules::{LOCK, lock};
use crate::support::Reply;
use crate::support::archive::zip;
use crate::support::module::call;

const ARCHIVE: &str = "/v1/modules/acme/far/any/1.0.0/module.zip";

fn locked_fixture() -> Fixture {
    let fixture = registry_with_modules();
    fixture.cx.write("main.tf", far());
    lock(&fixture, &[]).expect_code(0);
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

    lock(&fixture, &["--check", "--modules-only"]).expect_code(0);
    lock(&fixture, &["--check", "--modules-only", "--no-cache"]).expect_code(1);
}

#[test]
fn changed_package_is_downloaded_again_instead_of_read() {
    let fixture = locked_fixture();
    let main = cached_package(&fixture).join("main.tf");
    fs::write(&main, module([("acme/dns", "")])).unwrap();

    lock(&fixture, &["--check"]).expect_code(0);

    assert_eq!(fixture.registry.requests_for(ARCHIVE).len(), 2);
    assert_eq!(fs::read_to_string(main).unwrap(), module([("acme/net", "")]));
}

#[test]
fn errors_do_not_show_the_path_in_the_cache() {
    let fixture = registry_with_modules();
    let inner = call("inner", fixture.registry.url("/inner.zip").as_str());
    fixture.registry.route(ARCHIVE, Reply::body(zip(&[file("main.tf", &inner)])));
    fixture.registry.route("/inner.zip", Reply::body(zip(&[file("main.tf", "")])));
    fixture.cx.write("main.tf", far());
    lock(&fixture, &[]).expect_code(0);

    // Only the inner module has to be fetched again.
    let entries = fixture.cx.read(LOCK).replace("/inner.zip", "/other.zip");
    fixture.cx.write(LOCK, entries);
    fixture.registry.route("/inner.zip", Reply::status(404));
    let outcome = lock(&fixture, &["--check"]);

    assert!(outcome.stderr.contains("(<package>/main.tf:1)"), "{outcome}");
}

#[test]
fn gc_keeps_modules_while_another_process_reads_them() {
    let fixture = locked_fixture();
    let package = cached_package(&fixture);
    lock(&fixture, &["--check"]).expect_code(0);

    let reader = fs::File::open(fixture.cx.cache().join("v1/locks/module-readers.lock")).unwrap();
    reader.lock_shared().unwrap();
    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert!(package.exists());

    reader.unlock().unwrap();
    fixture.run(["cache", "gc", "--max-size", "0B"]).expect_code(0);
    assert!(!package.exists());
}
