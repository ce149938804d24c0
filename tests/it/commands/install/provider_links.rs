//! Which installed providers share their files.

use std::fs;
use std::os::unix::fs::MetadataExt;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;

const ROOTS: [&str; 3] = ["a", "b", "c"];

fn with_roots() -> Fixture {
    let mut fixture = registry_with_remote_module();
    fixture.cx.env("PROVENDER_LINK_MODE", "hardlink");
    for root in ROOTS {
        fixture.root_in(root, [("acme/net", "")]);
        fixture.backend_in(root);
    }

    fixture
}

fn is_shared(fixture: &Fixture, root: &str) -> bool {
    let file = fixture.installed_in(root, "1.0.0", "file");
    let dir = file.parent().unwrap();

    let mut files = fs::read_dir(dir).unwrap();
    dir.is_symlink() || files.any(|file| file.unwrap().metadata().unwrap().nlink() > 1)
}

#[test]
fn only_providers_with_a_locked_h1_stay_hard_links() {
    let fixture = with_roots();
    fixture.install(["--recursive"]).expect_code(0);
    for path in ["a/.terraform.lock.hcl", "c/.terraform.lock.hcl"] {
        let text = fixture.cx.read(path);
        let lines = text.split_inclusive('\n').filter(|line| !line.contains("h1:"));
        fixture.cx.write(path, lines.collect::<String>());
    }
    fixture.uninstall_in("b");

    let outcome = fixture.install(["--recursive", "--locked"]).expect_code(0);

    assert_eq!(ROOTS.map(|root| is_shared(&fixture, root)), [false, true, false]);
    let command = "provender lock --recursive --platform linux_amd64";
    assert_eq!(outcome.stderr.matches(command).count(), 1, "{outcome}");

    fixture.cx.run(command.split(' ').skip(1)).expect_code(0);
    fixture.uninstall_in("a");
    fixture.install_in("a", ["--locked"]).expect_code(0);
    assert!(is_shared(&fixture, "a"));
}

#[test]
fn provider_is_not_linked_if_a_failure_prevents_the_lock_file() {
    let fixture = with_roots();
    fixture.root_in("a", [("acme/net", ""), ("acme/dns", "")]);
    fixture.cx.write("a/.terraform/providers/registry.example.test/acme/dns", "not a directory");

    fixture.install_in("a", []).expect_failure(exit_code::LOCAL, "cannot create the directory");

    assert!(!is_shared(&fixture, "a"));
}

#[test]
fn copy_mode_shares_nothing_and_replaces_links() {
    let mut fixture = with_roots();
    fixture.install(["--recursive", "--no-cache", "--link-mode", "copy"]).expect_code(0);
    assert_eq!(ROOTS.map(|root| is_shared(&fixture, root)), [false; 3]);

    fixture.uninstall_in("a");
    fixture.install_in("a", []).expect_code(0);

    let plugin_cache = fixture.cx.path("plugins");
    fs::create_dir(&plugin_cache).unwrap();
    fixture.cx.env("TF_PLUGIN_CACHE_DIR", plugin_cache);
    fixture.uninstall_in("b");
    fixture.install_in("b", []).expect_code(0);
    assert_eq!(ROOTS.map(|root| is_shared(&fixture, root)), [true, true, false]);

    fixture.install(["--recursive", "--link-mode", "copy"]).expect_code(0);
    assert_eq!(ROOTS.map(|root| is_shared(&fixture, root)), [false; 3]);
}
