//! Two processes that change the lock files of one root module.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS};
use provender_test_support::module_origins::ModuleOrigins;
use provender_test_support::process::RunningProcess;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, exit_code};

const CHANGED: &str = "another process has changed";

/// Starts `command` for a Mac, and returns once it waits for its package of `acme/net`.
fn start_slow_run(fixture: &Fixture, command: &str) -> RunningProcess {
    let archive = paths::archive("acme/net", "1.0.0", MACOS);
    fixture.registry.fault(&archive, Fault::Stall { after: 100 });

    let slow = fixture.cx.spawn([command, "--platform", MACOS]);
    fixture.registry.wait_for(&archive, 1);
    slow
}

#[test]
fn hashes_that_another_process_has_locked_meanwhile_are_kept() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);

    let slow = start_slow_run(&fixture, "lock");
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.registry.resume_stalled();
    slow.wait().expect_code(0);

    let lock_file = fixture.cx.read(".terraform.lock.hcl");
    assert_eq!(lock_file.matches("\"h1:").count(), 2, "{lock_file}");
}

#[test]
fn upgrade_by_another_process_is_not_undone() {
    for command in ["lock", "install"] {
        let fixture = Fixture::with_providers([
            ProviderSpec::new("acme/net").version("1.0.0"),
            ProviderSpec::new("acme/dns").version("1.0.0").version("1.1.0"),
        ]);
        fixture.root([("acme/dns", "1.0.0")]);
        fixture.run(["lock", "--platform", LINUX]).expect_code(0);
        fixture.root([("acme/dns", ">= 1.0.0"), ("acme/net", "1.0.0")]);

        let slow = start_slow_run(&fixture, command);
        let dns = format!("{HOST}/acme/dns");
        fixture.run(["lock", "--upgrade", &dns, "--platform", LINUX]).expect_code(0);
        let upgraded = fixture.lock_file();
        fixture.registry.resume_stalled();

        slow.wait().expect_failure(exit_code::LOCAL, CHANGED);
        assert_eq!(fixture.lock_file(), upgraded, "{command}");

        fixture.registry.clear_faults();
        fixture.run([command, "--platform", MACOS]).expect_code(0);
        assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""), "{command}");
    }
}

#[test]
fn upgrade_does_not_drop_a_platform_that_another_process_has_added() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    fixture.root([("acme/net", ">= 1.0.0")]);

    let archive = paths::archive("acme/net", "1.1.0", LINUX);
    fixture.registry.fault(&archive, Fault::Stall { after: 100 });
    let slow = fixture.cx.spawn(["lock", "--upgrade", "--platform", LINUX]);
    fixture.registry.wait_for(&archive, 1);
    fixture.run(["lock", "--platform", MACOS]).expect_code(0);
    fixture.registry.resume_stalled();

    slow.wait().expect_failure(exit_code::LOCAL, CHANGED);
    fixture.run(["lock", "--check", "--platform", LINUX, "--platform", MACOS]).expect_code(0);
}

#[test]
fn modules_that_another_process_has_locked_meanwhile_are_kept() {
    let mut fixture = Fixture::standard();
    let origins = ModuleOrigins::publish(&fixture.registry, HOST);
    origins.configure(&mut fixture.cx);
    fixture.root([("acme/net", "1.0.0")]);

    let slow = start_slow_run(&fixture, "lock");
    fixture.cx.write("modules.tf", origins.calls());
    fixture.run(["lock", "--modules-only"]).expect_code(0);
    let module_lock = fixture.cx.read(".provender.lock.hcl");
    fixture.registry.resume_stalled();

    slow.wait().expect_failure(exit_code::LOCAL, CHANGED);
    assert_eq!(fixture.cx.read(".provender.lock.hcl"), module_lock);
}

#[test]
#[cfg(unix)]
fn directory_that_the_caller_has_locked_does_not_block_the_run() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let dir = std::fs::File::open(fixture.cx.work_dir()).unwrap();
    dir.lock().unwrap();

    fixture.run(["lock"]).expect_code(0);
    assert!(fixture.lock_file().is_some());
}
