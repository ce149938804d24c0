//! `mirror prune`.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::archive::{release_entries, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, edit_json};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{
    assert_verifies, assert_visible, expire_requests, run_prune, version_list_warnings,
    with_three_mirrored_versions,
};
use serde_json::{Value, json};

/// Lets `prune` run without targets.
const BY_AGE: &str = "--unused-for=90d";

/// A mirror of three versions, of which only the newest was requested lately.
fn outdated() -> Fixture {
    let fixture = with_three_mirrored_versions();
    expire_requests(&fixture);
    fixture.mirror([NET]).expect_code(0);
    fixture
}

fn write_lock(fixture: &Fixture, path: &str, version: &str) {
    fixture.cx.write(path, format!("provider \"{NET}\" {{\n  version = \"{version}\"\n}}\n"));
}

fn archive_count(fixture: &Fixture) -> usize {
    fixture.names("mirror").iter().filter(|name| name.contains(".zip")).count()
}

#[test]
fn recent_requests_keep_everything() {
    let fixture = with_three_mirrored_versions();
    assert_snapshot!(run_prune(&fixture, [BY_AGE, "--yes"]), @"
    code: 0
    --- stdout
    nothing to do
    --- stderr
    ");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn prune_removes_unused_versions() {
    let fixture = outdated();
    write_lock(&fixture, "lock.hcl", "1.0.0");

    assert_snapshot!(run_prune(&fixture, ["--lock", "lock.hcl", "--dry-run"]), @"
    code: 0
    --- stdout
    action  address                         version  platforms    size     mirrored/served  requested by
    remove  registry.example.test/acme/net  1.1.0    linux_amd64  1.3 KiB  2020-01-01
    would remove 1 provider package (1.3 KiB)
    --- stderr
    warning: clients of a directory, a bucket or a web server leave no record, nor do clients with a cache; they may still use these versions
    note: pruned files stay until a prune after the grace period; to delete them at once, pass `--grace 0d`
    ");

    let document =
        run_prune(&fixture, ["--lock", "lock.hcl", "--dry-run", "--json"]).expect_code(0).result();
    assert_eq!(document["entries"][0]["version"], "1.1.0");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);

    assert_snapshot!(run_prune(&fixture, ["--lock", "lock.hcl", "--yes"]), @"
    code: 0
    --- stdout
    action  address                         version  platforms    size     mirrored/served  requested by
    remove  registry.example.test/acme/net  1.1.0    linux_amd64  1.3 KiB  2020-01-01
    removed 1 provider package (1.3 KiB)
    --- stderr
    warning: clients of a directory, a bucket or a web server leave no record, nor do clients with a cache; they may still use these versions
    note: pruned files stay until a prune after the grace period; to delete them at once, pass `--grace 0d`
    ");
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_eq!(version_list_warnings(&fixture), Value::Null);
    assert_verifies(&fixture);
}

#[test]
fn prune_needs_yes_without_a_terminal() {
    let fixture = outdated();

    assert_snapshot!(run_prune(&fixture, []), @"
    code: 2
    --- stdout
    --- stderr
    error: `--yes` is required without a terminal

    hint: pass `--dry-run` to see what would be removed, or `--yes` to remove it
    ");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[cfg(target_os = "linux")]
#[test]
fn prune_shows_the_plan_and_asks_on_a_terminal() {
    use provender_test_support::terminal::run_with_input;

    let fixture = outdated();
    for (input, code, visible) in
        [("", exit_code::LOCAL, &["1.0.0", "1.1.0", "1.2.0"][..]), ("y", 0, &["1.2.0"])]
    {
        let command =
            fixture.cx.command(["mirror", "prune", "--mirror", "mirror", BY_AGE, "--quiet"]);
        let shown = run_with_input(command, input).expect_code(code).stderr;

        assert!(shown.contains("1.1.0") && shown.contains("Remove 2 versions"), "{shown}");
        assert_visible(&fixture, visible);
    }
}

#[test]
fn pruned_version_comes_back_without_a_download() {
    let fixture = outdated();
    run_prune(&fixture, [BY_AGE, "--yes"]).expect_code(0);

    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1);
    assert_visible(&fixture, &["1.1.0", "1.2.0"]);
    assert_verifies(&fixture);
}

#[test]
fn files_are_deleted_after_the_grace_period() {
    let fixture = outdated();
    for _ in 0..2 {
        run_prune(&fixture, [BY_AGE, "--yes"]).expect_code(0);
        assert_eq!(archive_count(&fixture), 3);
    }

    assert_snapshot!(run_prune(&fixture, [BY_AGE, "--yes", "--grace", "0d"]), @"
    code: 0
    --- stdout
    action  address                         version  platforms    size     mirrored/served  requested by
    delete  registry.example.test/acme/net  1.0.0    linux_amd64  1.3 KiB  2020-01-01
    delete  registry.example.test/acme/net  1.1.0    linux_amd64  1.3 KiB  2020-01-01
    deleted the files of 2 versions pruned earlier
    --- stderr
    ");
    assert_eq!(archive_count(&fixture), 1);
    assert_visible(&fixture, &["1.2.0"]);
    assert_verifies(&fixture);
}

#[test]
fn prune_takes_the_mirror_and_targets_from_the_project_file() {
    let fixture = with_three_mirrored_versions();
    expire_requests(&fixture);
    let file = format!("mirror = \"mirror\"\nprovider \"{NET}\" {{ latest = 2 }}\n");
    fixture.cx.write("provender.hcl", file);
    write_lock(&fixture, "lock.hcl", "1.0.0");

    fixture.run(["mirror", "prune", "--yes", "--lock", "lock.hcl"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);

    fixture.run(["mirror", "prune", "--yes"]).expect_code(0);
    assert_visible(&fixture, &["1.1.0", "1.2.0"]);
}

#[test]
fn prune_must_be_told_what_to_keep() {
    let fixture = outdated();
    let assert_refused = |option: &str| {
        let outcome = run_prune(&fixture, [option]).expect_code(exit_code::USAGE);
        assert!(outcome.stderr.contains("needs to know what to keep"), "{outcome}");
    };

    assert_refused("--dry-run");
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n");
    assert_refused("--yes");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);

    fixture.run(["mirror", "prune", BY_AGE, "--yes"]).expect_code(0);
    assert_visible(&fixture, &["1.2.0"]);
}

#[test]
fn mirror_is_only_emptied_on_request() {
    let fixture = with_three_mirrored_versions();
    expire_requests(&fixture);

    let outcome = run_prune(&fixture, [BY_AGE, "--dry-run"]).expect_code(0);
    assert!(outcome.stderr.contains("`--allow-empty`"), "{outcome}");

    run_prune(&fixture, [BY_AGE, "--yes"]).expect_failure(exit_code::LOCAL, "would become empty");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);

    run_prune(&fixture, [BY_AGE, "--yes", "--allow-empty"]).expect_code(0);
    assert!(!fixture.mirrored("net").join("index.json").exists());
}

#[test]
fn next_run_completes_an_interrupted_prune() {
    let fixture = with_three_mirrored_versions();
    let catalog = fixture.cx.work_dir().join(format!("mirror/catalogs/providers/{NET}.json"));
    edit_json(&catalog, |catalog| {
        catalog["entries"][1]["status"] = json!({ "kind": "pruned", "at": jiff::Timestamp::now() });
    });

    run_prune(&fixture, [BY_AGE, "--yes"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_verifies(&fixture);
}

#[test]
fn request_does_not_list_packages_that_an_interrupted_run_has_deleted() {
    let fixture = with_three_mirrored_versions();
    fixture.mirror(["--all-versions", "--platform", "darwin_arm64", NET]).expect_code(0);
    expire_requests(&fixture);
    fixture.mirror([NET]).expect_code(0);
    run_prune(&fixture, [BY_AGE, "--yes"]).expect_code(0);
    fs::remove_dir_all(fixture.mirrored("net").join("unlisted")).unwrap();

    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    assert_visible(&fixture, &["1.1.0", "1.2.0"]);
    assert_verifies(&fixture);
}

#[test]
fn prune_uses_the_lock_file_if_modules_are_missing() {
    let fixture = outdated();
    let call = "module \"m\" {\n  source  = \"acme/vpc/aws\"\n  version = \"1.0.0\"\n}\n";
    fixture.cx.write("envs/a/main.tf", call);

    // The module is missing, so its requirements are unknown.
    let outcome = run_prune(&fixture, ["--recursive", "--yes"]);
    assert_eq!(outcome.code, exit_code::LOCAL, "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);

    write_lock(&fixture, "envs/a/.terraform.lock.hcl", "1.0.0");
    run_prune(&fixture, ["--recursive", "--yes"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn signers_are_remembered_when_everything_was_deleted() {
    let mut fixture = with_three_mirrored_versions();
    expire_requests(&fixture);
    run_prune(&fixture, [BY_AGE, "--yes", "--allow-empty", "--grace", "0d"]).expect_code(0);
    assert_eq!(archive_count(&fixture), 0);

    let name = format!("disk/{NET}/terraform-provider-net_1.3.0_{LINUX}.zip");
    fixture.cx.write(&name, zip(&release_entries("net", "1.3.0", "5", 0)));
    fixture.cx.another_machine();

    fixture
        .mirror(["--offline", "--from", "disk", NET])
        .expect_failure(exit_code::VERIFICATION, "must be signed");
    assert_eq!(archive_count(&fixture), 0);
}

#[test]
fn prune_says_whether_the_files_stay() {
    for (grace, stays) in [("--grace=14d", true), ("--grace=0d", false)] {
        let fixture = outdated();

        let outcome = run_prune(&fixture, [BY_AGE, grace, "--yes"]).expect_code(0);

        assert_eq!(archive_count(&fixture) == 3, stays);
        assert_eq!(outcome.stderr.contains("pass `--grace 0d`"), stays, "{outcome}");
    }
}
