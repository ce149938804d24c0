//! Many processes and one package cache.

use std::fs::{self, File};

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::registry::paths;
use provender_test_support::{Fault, ProviderSpec, exit_code, tree};

const ROOTS: [&str; 8] = ["r1", "r2", "r3", "r4", "r5", "r6", "r7", "r8"];

#[test]
fn concurrent_runs_fetch_each_package_once() {
    let net = ProviderSpec::new("acme/net").payload_size(300_000);
    let fixture = Fixture::with_providers([
        net.version("1.0.0"),
        ProviderSpec::new("acme/dns").version("2.0.0"),
    ]);
    for root in ROOTS {
        fixture.root_in(root, [("acme/net", "1.0.0"), ("acme/dns", "2.0.0")]);
    }

    let running = ROOTS.map(|root| fixture.start_install_in(root));
    for process in running {
        process.wait().expect_code(0);
    }

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    assert_eq!(fixture.downloads("acme/dns", "2.0.0"), 1);
    let files_in = |root: &str| tree::tree_with_digests(&fixture.cx.work_dir().join(root));
    for root in ROOTS {
        assert_eq!(files_in(root), files_in("r1"));
    }

    let is_temporary = |name: &String| name.contains(".provender-");
    let names = tree::names(&fixture.cx.cache());
    assert!(!names.iter().any(is_temporary), "{names:?}");
    fixture.run(["cache", "verify"]).expect_code(0);
}

#[test]
fn concurrent_runs_repair_a_damaged_entry() {
    let fixture = Fixture::standard();
    for root in ROOTS {
        fixture.root_in(root, [("acme/net", "1.0.0")]);
    }
    fixture.install_in("r1", []).expect_code(0);

    let (archive, unpacked) = fixture.cached("1.0.0");
    std::fs::write(archive, "nothing").unwrap();
    std::fs::remove_dir_all(unpacked).unwrap();

    let running = ROOTS.map(|root| fixture.start_install_in(root));
    for process in running {
        process.wait().expect_code(0);
    }

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 2);
    fixture.run(["cache", "verify"]).expect_code(0);
}

#[test]
fn waiting_process_takes_over_from_a_killed_download() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.root_in("b", [("acme/net", "1.0.0")]);
    let archive = paths::archive("acme/net", "1.0.0", LINUX);
    fixture.registry.fault(&archive, Fault::Stall { after: 100 });

    let mut killed = fixture.start_install_in("a");
    fixture.registry.wait_for(&archive, 1);
    let waiting = fixture.start_install_in("b");

    // Only the request that is under way stalls; the next must not.
    fixture.registry.clear_faults();
    killed.kill();
    drop(killed);

    waiting.wait().expect_code(0);
    fixture.run(["cache", "verify"]).expect_code(0);
}

#[test]
fn waits_for_the_cache_are_announced_and_can_be_interrupted() {
    let fixture = registry_with_remote_module();
    for root in ["a", "b"] {
        fixture.cx.write(&format!("{root}/main.tf"), remote_module_call());
    }
    fixture.run(["-C", "a", "install"]).expect_code(0);

    let locks = fs::read_dir(fixture.cx.cache().join("v1/locks")).unwrap();
    let locks = locks.map(|lock| File::open(lock.unwrap().path()).unwrap());
    let held: Vec<File> = locks.inspect(|lock| lock.lock().unwrap()).collect();
    assert!(!held.is_empty());

    for arguments in [&["cache", "verify"][..], &["cache", "gc"], &["-C", "b", "install"]] {
        let waiting = fixture.cx.spawn_interactive(arguments);
        waiting.wait_for_line(|line| line.contains("waiting for another process"));
        waiting.interrupt();
        waiting.wait().expect_failure(exit_code::INTERRUPTED, "error: interrupted");
    }
}
