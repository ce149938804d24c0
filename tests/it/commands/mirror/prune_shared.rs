//! `mirror prune` removes a version only if it has read each root module that asked for it.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, edit_json, net_with_versions, run_line};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{assert_visible, expire_requests};
use provender_test_support::repository::{commit_all, git, git_init};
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
fn copy_without_git_speaks_for_no_clone() {
    let fixture = with_two_teams();
    fs::remove_dir_all(fixture.cx.work_dir().join("shop/.git")).unwrap();

    let output = prune(&fixture, "shop", "--recursive");

    assert!(output.contains("recorded without a git remote"), "{output}");
    assert_visible(&fixture, &["1.0.0", "2.0.0", "3.0.0", "4.0.0"]);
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

/// Replaces the directory `infra` by a new checkout, as a CI runner does for each job.
fn check_out(fixture: &Fixture, origin: Option<&str>) {
    let dir = fixture.cx.work_dir().join("infra");
    if dir.exists() {
        fs::remove_dir_all(&dir).unwrap();
    }

    git_init(&dir);
    if let Some(url) = origin {
        git(&dir, &["remote", "add", "origin", url]);
    }
}

fn catalog_path() -> String {
    format!("mirror/catalogs/providers/{NET}.json")
}

#[test]
fn repositories_at_one_path_are_told_apart() {
    for [data, shop] in
        [["git@git.test:data/infra", "git@git.test:shop/infra"].map(Some), [None; 2]]
    {
        let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0", "3.0.0"])]);
        check_out(&fixture, data);
        require(&fixture, "infra/prod", "1.0.0");
        require(&fixture, "infra/only-data", "2.0.0");
        check_out(&fixture, shop);
        require(&fixture, "infra/prod", "3.0.0");

        let output = prune(&fixture, "infra", "--recursive");

        assert_eq!(output.contains("git.test/data/infra//prod"), data.is_some(), "{output}");
        assert_visible(&fixture, &["1.0.0", "2.0.0", "3.0.0"]);
    }
}

#[test]
fn clone_with_another_name_and_url_speaks_for_its_repository() {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0", "3.0.0"])]);
    check_out(&fixture, Some("https://ci:hunter2@git.test/Shop/infra.git"));
    require(&fixture, "infra/prod", "1.0.0");
    require(&fixture, "infra/deleted", "2.0.0");
    assert!(!fixture.cx.read(&catalog_path()).contains("hunter2"));

    let clone = fixture.cx.work_dir().join("job");
    git_init(&clone);
    git(&clone, &["remote", "add", "origin", "git@git.test:shop/infra"]);
    require(&fixture, "job/prod", "3.0.0");
    prune(&fixture, "job", "--recursive");

    assert_visible(&fixture, &["3.0.0"]);
}

#[test]
fn clones_of_a_local_repository_speak_for_each_other() {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0"])]);
    check_out(&fixture, None);
    commit_all(&fixture.cx.work_dir().join("infra"), "first");
    for (clone, version) in [("a", "1.0.0"), ("b", "2.0.0")] {
        git(&fixture.cx.work_dir(), &["clone", "--quiet", "infra", clone]);
        require(&fixture, &format!("{clone}/prod"), version);
    }

    prune(&fixture, "b", "--recursive");

    assert_visible(&fixture, &["2.0.0"]);
}

#[test]
fn jobs_without_a_remote_share_one_name_that_only_time_removes() {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "2.0.0"])]);
    for _ in 0..3 {
        check_out(&fixture, None);
        require(&fixture, "infra/prod", "1.0.0");
    }
    require(&fixture, "infra/prod", "2.0.0");

    // Version 0.1.0 has recorded all names in this form.
    let catalog = fixture.cx.read(&catalog_path());
    assert!(catalog.contains(r#""required_by":["infra/prod"]"#), "{catalog}");

    prune(&fixture, "infra", "--recursive");
    assert_visible(&fixture, &["1.0.0", "2.0.0"]);

    prune(&fixture, "infra", "--recursive --unused-for 90d");
    assert_visible(&fixture, &["2.0.0"]);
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
    edit_json(&fixture.cx.work_dir().join(catalog_path()), |catalog| {
        catalog["entries"][0]["upstream"] = json!({ "withdrawn": "2020-01-01T00:00:00Z" });
    });

    let output = prune(&fixture, "shop", "--root prod --unused-for 0 --grace 0 --offline");

    assert!(output.contains(&format!("has withdrawn or changed: {NET} 1.0.0")), "{output}");
    assert_visible(&fixture, &["1.0.0", "2.0.0"]);
}
