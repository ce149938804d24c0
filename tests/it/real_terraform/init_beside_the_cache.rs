//! The package cache shares files with root modules. `terraform` accepts those files, and cannot
//! corrupt the cache by overwriting them.

use std::fs;

use provender_foundation::archive::hash_directory;
use provender_test_support::TestRegistry;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, current_platform, package_requests, portable_provider,
};

fn registry() -> TestRegistry {
    TestRegistry::new([portable_provider("acme/net").version("1.0.0").version("1.1.0")])
}

fn installed_h1(fixture: &RealToolFixture, dir: &str) -> String {
    let package = format!(".terraform/providers/{HOST}/acme/net/1.0.0/{}", current_platform());
    let package = fixture.context.work_dir().join(dir).join(package);
    hash_directory(&package).expect("it is installed").to_string()
}

#[test]
fn init_keeps_what_the_cache_installed() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    for dir in ["a", "b", "c"] {
        fixture.root(dir, &[(&format!("{HOST}/acme/net"), "1.0.0")]);
    }

    fixture.install("a");
    fixture.install("b");
    fixture.context.write("c/.terraform.lock.hcl", fixture.lock("a"));
    fixture.provender(&["-C", "c", "--offline", "install"]);

    for dir in ["b", "c"] {
        let lock = fixture.lock(dir);
        registry.clear_requests();

        let outcome = fixture.init(dir);
        assert!(outcome.stdout.contains("Using previously-installed"), "{outcome}");
        assert_eq!(package_requests(&registry), [""; 0], "{outcome}");
        assert_eq!(fixture.lock(dir), lock);
        assert_eq!(lock, fixture.lock("a"));
    }

    fixture.provender(&["cache", "verify"]);
}

#[test]
fn init_that_writes_into_installed_files_does_not_poison_the_cache() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    for dir in ["a", "b"] {
        fixture.root(dir, &[(&format!("{HOST}/acme/net"), "1.0.0")]);
    }
    fixture.install("a");
    let h1 = installed_h1(&fixture, "a");
    let lock = fixture.lock("a");

    // The publisher replaces the package. Without a lock file, the tool unpacks it over the installed one.
    let replaced = portable_provider("acme/net").version("1.0.0").payload_size(2000);
    registry.publish(&replaced.extra_file("NEWS", b"Replaced.\n"));
    fs::remove_file(fixture.lock_path("a")).expect("it is there");
    fixture.init("a");
    let other = installed_h1(&fixture, "a");
    assert_ne!(other, h1);

    // A root module with the old lock file still gets the old package from the cache.
    fixture.context.write("b/.terraform.lock.hcl", &lock);
    fixture.provender(&["-C", "b", "--offline", "install"]);
    assert_eq!(installed_h1(&fixture, "b"), h1);
    assert_eq!(fixture.lock("b"), lock);
    assert_eq!(installed_h1(&fixture, "a"), other, "mending changes nobody's files");

    fixture.provender(&["cache", "verify"]);
    fixture.init("b");
    assert_eq!(fixture.lock("b"), lock);
}
