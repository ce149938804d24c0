//! Several processes that install into one directory at the same time.

use std::collections::BTreeSet;

use provender_test_support::fixtures::faults::{FaultFixture, net_with_payload};
use provender_test_support::fixtures::names::{HOST, NET_ADDRESS};
use provender_test_support::process::{RunningProcess, owned_arguments};
use provender_test_support::tree;

fn all_succeed(running: Vec<RunningProcess>) {
    for running in running {
        running.wait().expect_code(0);
    }
}

#[test]
fn processes_that_install_into_one_directory_do_not_disturb_each_other() {
    for _ in 0..3 {
        let fixture = FaultFixture::new(net_with_payload().payload_size(2_000_000));
        let address = format!("{HOST}/{NET_ADDRESS}");
        let arguments =
            owned_arguments(["install", "--dir=plugins", "--platform=linux_amd64", &address]);

        all_succeed((0..8).map(|_| fixture.cx.spawn(&arguments)).collect());

        let names = tree::names(&fixture.cx.work_dir().join("plugins"));
        let directories: BTreeSet<_> = names
            .iter()
            .filter_map(|name| name.rsplit_once('/'))
            .map(|(directory, _)| directory)
            .collect();
        assert_eq!(
            directories,
            BTreeSet::from([format!("{HOST}/{NET_ADDRESS}/1.0.0/linux_amd64").as_str()])
        );
        assert_eq!(names.len(), 3, "{names:?}");
    }
}
