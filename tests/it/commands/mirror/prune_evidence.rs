//! `mirror prune` removes a version only if it has read each root module that asked for it.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, edit_json, net_with_versions, run_line};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{assert_visible, expire_requests};
use provender_test_support::repository::git_init;
use serde_json::json;

/// The repositories `shop` and `data` have filled one mirror, long ago. `shop/prod` has left 1.0.0 behind.
fn with_two_teams() -> Fixture {
    let fixture =
        Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0", "3.0.0", "4.0.0"])]);
    for repository in ["shop", "data"] {
        let dir = fixture.cx.work_dir().join(repository);
        fs::create_dir(&dir).unwrap();
        git_init(&dir);
    }

    for (root, version) in [
        ("shop/prod", "1.0.0"),
        ("shop/prod", "2.0.0"),
        ("shop/test", "3.0.0"),
        ("data/prod", "4.0.0"),
    ] {
        require(&fixture, root, version);
    }
    fixture
}

/// Locks and mirrors a version for a root module, long ago.
fn require(fixture: &Fixture, root: &str, version: &str) {
    fixture.root_in(root, [("acme/net", version)]);
    run_line(fixture, &format!("lock --root {root} --platform {LINUX} --allow-downgrade"))
        .expect_code(0);
    run_line(fixture, &format!("mirror --root {root} --platform {LINUX} --to mirror"))
        .expect_code(0);
    expire_requests(fixture);
}

fn prune(fixture: &Fixture, repository: &str, options: &str) -> String {
    let line = format!("--chdir {repository} mirror prune ../mirror --yes {options}");
    run_line(fixture, &line).expect_code(0).to_string()
}

#[test]
fn version_of_an_unread_root_module_stays_and_is_named() {
    let fixture = with_two_teams();

    let output = prune(&fixture, "shop", "--recursive").replace('\\', "/");

    let notes: Vec<_> = output.lines().filter(|line| line.contains("keep")).collect();
    assert_snapshot!(notes.join("\n"), @"note: keeping for data/prod, which this run has not read: registry.example.test/acme/net 4.0.0");
    assert_visible(&fixture, &["2.0.0", "3.0.0", "4.0.0"]);
}

#[test]
fn lock_file_or_one_root_module_speaks_only_for_itself() {
    for options in ["--root prod", "--lock prod/.terraform.lock.hcl"] {
        let fixture = with_two_teams();

        prune(&fixture, "shop", options);

        assert_visible(&fixture, &["2.0.0", "3.0.0", "4.0.0"]);
    }
}

#[test]
fn explicit_period_decides_by_time_alone() {
    let fixture = with_two_teams();

    prune(&fixture, "shop", "--root prod --unused-for 90d");

    assert_visible(&fixture, &["2.0.0"]);
}

#[test]
fn vanished_root_module_counts_as_read() {
    let fixture = with_two_teams();
    fs::remove_dir_all(fixture.cx.work_dir().join("shop/test")).unwrap();

    prune(&fixture, "shop", "--recursive");

    assert_visible(&fixture, &["2.0.0", "4.0.0"]);
}

#[test]
fn root_module_that_a_sparse_checkout_lacks_is_not_read() {
    let fixture = with_two_teams();
    fs::remove_dir_all(fixture.cx.work_dir().join("shop/test")).unwrap();
    fixture.cx.write("shop/.git/info/sparse-checkout", "/*\n!/test/\n");

    prune(&fixture, "shop", "--recursive");

    assert_visible(&fixture, &["2.0.0", "3.0.0", "4.0.0"]);
}

#[test]
fn copy_without_git_speaks_for_its_clone() {
    let fixture = with_two_teams();
    fs::remove_dir_all(fixture.cx.work_dir().join("shop/.git")).unwrap();

    prune(&fixture, "shop", "--recursive");

    assert_visible(&fixture, &["2.0.0", "3.0.0", "4.0.0"]);
}

#[test]
fn teams_without_git_are_told_apart() {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0", "4.0.0"])]);
    for (root, version) in [("shop/prod", "1.0.0"), ("shop/prod", "2.0.0"), ("data/prod", "4.0.0")]
    {
        require(&fixture, root, version);
    }

    prune(&fixture, "shop", "--recursive");

    assert_visible(&fixture, &["2.0.0", "4.0.0"]);
}

#[test]
fn shared_version_goes_once_each_team_has_pruned() {
    let fixture = with_two_teams();
    require(&fixture, "data/prod", "1.0.0");
    require(&fixture, "data/prod", "4.0.0");

    prune(&fixture, "data", "--recursive");
    assert_visible(&fixture, &["1.0.0", "2.0.0", "3.0.0", "4.0.0"]);

    prune(&fixture, "shop", "--recursive");
    assert_visible(&fixture, &["2.0.0", "3.0.0", "4.0.0"]);
}

#[test]
fn withdrawn_version_stays_even_if_it_is_unused() {
    let fixture = with_two_teams();
    edit_json(
        &fixture.cx.work_dir().join(format!("mirror/catalogs/providers/{NET}.json")),
        |catalog| {
            catalog["entries"][0]["upstream"] = json!({ "withdrawn": "2020-01-01T00:00:00Z" });
        },
    );

    let output = prune(&fixture, "shop", "--root prod --unused-for 0 --grace 0 --offline");

    assert!(output.contains(&format!("has withdrawn or changed: {NET} 1.0.0")), "{output}");
    assert_visible(&fixture, &["1.0.0", "2.0.0"]);
}
