//! Several processes at once in one place.

use std::collections::BTreeSet;

use serde_json::Value;

use super::fixture::{ADDRESS, Fixture, HOST, args, net};
use crate::support::process::RunningProcess;
use crate::support::{ProviderSpec, tree};

/// Ten versions.
fn ten_versions() -> ProviderSpec {
    let provider = ProviderSpec::new(ADDRESS).payload_size(20_000);
    (0..10).fold(provider, |provider, minor| provider.version(&format!("1.{minor}.0")))
}

fn all_succeed(running: Vec<RunningProcess>) {
    for running in running {
        running.wait().expect_code(0);
    }
}

fn mirror(selection: &str) -> Vec<String> {
    let address = format!("{HOST}/{ADDRESS}{selection}");
    args(["mirror", "--to=mirror", "--all-versions", "--platform=linux_amd64", &address])
}

/// Ten versions are there: archive, record, sums, signature, and documents of two protocols, whose lists have them.
fn assert_has_all_versions(fixture: &Fixture) {
    let index = fixture.cx.read(&format!("mirror/{HOST}/{ADDRESS}/index.json"));
    let index: Value = serde_json::from_str(&index).expect("the index is JSON");
    let listed = index["versions"].as_object().expect("an object");
    assert_eq!(listed.len(), 10, "{index}");
    assert_eq!(fixture.mirrored().len(), 62, "{:#?}", fixture.mirrored());
    let outcome = fixture.measure(&mirror("")).outcome.expect_code(0);
    let archives = fixture.registry.requests().into_iter();
    let archives: Vec<_> =
        archives.filter(|request| request.path().contains("linux_amd64.zip")).collect();
    assert!(archives.is_empty(), "{archives:?}\n{outcome}");
}

#[test]
fn two_processes_fill_one_mirror() {
    let fixture = Fixture::new(ten_versions());
    let running = [mirror(""), mirror("")].map(|arguments| fixture.cx.spawn(arguments));
    all_succeed(running.into());
    assert_has_all_versions(&fixture);
}

#[test]
fn twenty_processes_fill_one_mirror() {
    let fixture = Fixture::new(ten_versions());
    // Each version by two of them.
    let start = |number: usize| fixture.cx.spawn(mirror(&format!("@1.{}.0", number % 10)));
    all_succeed((0..20).map(start).collect());
    assert_has_all_versions(&fixture);
}

#[test]
fn processes_that_install_into_one_directory_do_not_disturb_each_other() {
    for _ in 0..3 {
        let fixture = Fixture::new(net().payload_size(2_000_000));
        let address = format!("{HOST}/{ADDRESS}");
        let arguments = args(["install", "--dir=plugins", "--platform=linux_amd64", &address]);
        all_succeed((0..8).map(|_| fixture.cx.spawn(&arguments)).collect());
        let names = tree::names(&fixture.cx.work_dir().join("plugins"));
        let directories: BTreeSet<_> = names
            .iter()
            .filter_map(|name| name.rsplit_once('/'))
            .map(|(directory, _)| directory)
            .collect();
        assert_eq!(
            directories,
            BTreeSet::from([format!("{HOST}/{ADDRESS}/1.0.0/linux_amd64").as_str()])
        );
        assert_eq!(names.len(), 3, "{names:?}");
    }
}
