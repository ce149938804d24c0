//! Versions of providers that a mirror denies or holds back.

use std::fs;
use std::time::Duration;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, net_with_minor_versions};
use provender_test_support::fixtures::names::{DNS, LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{
    assert_verifies, assert_visible, deny_version, expire_requests, remove_project_file, run_prune,
    version_list_warnings, with_three_mirrored_versions,
};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{ProviderSpec, exit_code};
use serde_json::{Value, json};

const DENIED: &str = "registry.example.test/acme/net 1.1.0 is denied: deletes buckets\n";

#[test]
fn denied_version_disappears_for_everybody_until_it_is_allowed() {
    let fixture = with_three_mirrored_versions();
    deny_version(&fixture, "1.1.0");

    // The rule applies even though the run mirrors another provider.
    let outcome = fixture.mirror([DNS, CONFIG]).expect_code(0);
    assert!(outcome.stdout.starts_with(DENIED) && !outcome.stderr.contains("denied"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_eq!(version_list_warnings(&fixture), json!(["1.1.0 is denied: deletes buckets"]));
    assert_verifies(&fixture);

    let outcome = fixture.run(["mirror", "list", "--mirror", "mirror"]).expect_code(0);
    assert!(outcome.stdout.ends_with(DENIED), "{outcome}");

    // The mirror remembers the denial in a run without the project file.
    remove_project_file(&fixture);
    let outcome = fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert!(outcome.stdout.starts_with(DENIED), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);

    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    let outcome = fixture.mirror([DNS, CONFIG]).expect_code(0);
    assert!(outcome.stdout.starts_with(&format!("{NET} 1.1.0 is allowed\n")), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    assert_eq!(fixture.downloads("acme/net", "1.1.0"), 1);
    assert_eq!(version_list_warnings(&fixture), Value::Null);
    assert_verifies(&fixture);
}

#[test]
fn dry_run_reports_versions_that_would_be_denied() {
    let fixture = with_three_mirrored_versions();
    deny_version(&fixture, "1.1.0");
    let document = fixture.mirror(["--dry-run", "--json", DNS, CONFIG]).expect_code(0).result();

    let message = "denied: deletes buckets";
    let row =
        json!({ "address": NET, "version": "1.1.0", "decision": "denied", "message": message });
    assert_eq!(document["policy"], json!([row]));
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn denied_version_is_reported_once_with_all_that_need_it() {
    let fixture = with_three_mirrored_versions();
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    for dir in ["envs/a", "envs/b"] {
        fixture.root_in(dir, [("acme/net", "1.1.0")]);
        let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
        fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), lock);
    }
    deny_version(&fixture, "1.1.0");

    // The project file denies the version in the first run, and the mirror's catalog in the second.
    for _ in 0..2 {
        let arguments = [CONFIG, "--platform", "darwin_arm64", "--root", "envs/a", "envs/b"];
        let outcome = fixture.mirror(arguments).expect_code(exit_code::NOT_FOUND);
        assert_eq!(outcome.stderr.matches("is denied").count(), 1, "{outcome}");
        assert!(outcome.stderr.contains("needed by `place/envs/a`, `place/envs/b`"), "{outcome}");
        fixture.cx.write("provender.hcl", "");
    }
}

#[test]
fn lock_and_mirror_skip_versions_that_the_source_mirror_denies() {
    let fixture = with_three_mirrored_versions();
    deny_version(&fixture, "1.2.0");
    fixture.mirror([NET, CONFIG]).expect_code(0);
    remove_project_file(&fixture);

    fixture.root([("acme/net", ">= 1.0.0")]);
    fixture.run(["lock", "--platform", LINUX, "--mirror", "mirror"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));

    let copy = |target: &str| {
        fixture.run([
            "--offline",
            "mirror",
            "--from",
            "mirror",
            "--to",
            "copy",
            "--platform",
            LINUX,
            target,
        ])
    };

    copy(NET).expect_code(0);
    let mut archives = fixture.names(&format!("copy/{NET}"));
    archives.retain(|name| name.contains(".zip"));
    assert_eq!(archives, [format!("terraform-provider-net_1.1.0_{LINUX}.zip")]);

    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.2.0\"\n}}\n"));
    for target in [&format!("{NET}@1.2.0"), "--lock=lock.hcl"] {
        let outcome = copy(target).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("denied: deletes buckets"), "{outcome}");
    }
}

#[test]
fn held_back_version_appears_as_a_registry_warning() {
    let day = Duration::from_hours(24);
    let net = |age| {
        let net = ProviderSpec::new("acme/net").version("1.0.0").age(day * 30);
        net.version("1.1.0").age(day * age)
    };
    let fixture = Fixture::with_providers([net(1)]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");

    for _ in 0..2 {
        let outcome = fixture.mirror([NET]).expect_code(0);
        let line = format!("{NET} 1.1.0 is held back until 20");
        assert!(
            outcome.stdout.starts_with(&line) && !outcome.stderr.contains("warning"),
            "{outcome}"
        );
    }

    let held = version_list_warnings(&fixture)[0].as_str().unwrap().to_owned();
    assert!(held.starts_with("1.1.0 is held back until 20"), "{held}");
    assert!(held.ends_with("UTC, because it is too new"), "{held}");
    assert_verifies(&fixture);

    fixture.registry.publish(&net(8));
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(version_list_warnings(&fixture), Value::Null);
    assert_visible(&fixture, &["1.0.0", "1.1.0"]);
}

#[test]
fn next_run_completes_an_interrupted_denial() {
    let fixture = with_three_mirrored_versions();
    let path = format!("mirror/catalogs/providers/{NET}.json");
    let mut catalog: Value = serde_json::from_str(&fixture.cx.read(&path)).unwrap();
    catalog["entries"][1]["status"] = json!({ "kind": "denied", "reason": "deletes buckets" });
    fixture.cx.write(&path, catalog.to_string());
    fixture
        .run(["mirror", "verify", "--mirror", "mirror"])
        .expect_failure(exit_code::VERIFICATION, "wrong-index");

    deny_version(&fixture, "1.1.0");
    fixture.mirror([DNS, CONFIG]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_verifies(&fixture);
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    deny_version(&fixture, "1.1.0");
    fixture.mirror([&format!("{NET}@1.0.0"), CONFIG]).expect_code(0);

    remove_project_file(&fixture);
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn mirror_is_not_emptied_by_a_project_file() {
    let fixture = with_three_mirrored_versions();
    fixture.cx.write("provender.hcl", "deny \"registry.example.test/*/*\" {}\n");
    fixture.cx.write("main.tf", "terraform {}\n");

    assert_snapshot!(fixture.mirror(["--root", ".", CONFIG]), @"
    code: 1
    --- stdout
    --- stderr
    error: the project file denies every version in `mirror`

    hint: the mirror stays as it is; correct the `deny` blocks
    ");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn only_version_of_a_mirror_is_denied_once_there_is_another() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);

    deny_version(&fixture, "1.1.0");
    fixture.mirror([&format!("{NET}@1.0.0"), CONFIG]).expect_code(0);
    assert_visible(&fixture, &["1.0.0"]);
}

#[test]
fn unnamed_project_file_only_selects() {
    let fixture = Fixture::with_providers([net_with_minor_versions()]);
    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    let rules = format!("deny \"{NET}@>= 1.1\" {{}}\ndeprecate \"{NET}\" {{ reason = \"old\" }}\n");
    fixture.cx.write("provender.hcl", rules);

    let outcome = fixture.mirror([NET]).expect_code(0);

    assert!(outcome.stderr.contains(&format!("still served: `{NET} 1.1.0`\n")), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0"]);
    assert_eq!(version_list_warnings(&fixture), Value::Null);
}

#[test]
fn file_with_only_rules_changes_the_mirror_once_it_is_named() {
    let fixture = with_three_mirrored_versions();
    let command = "mirror --config provender.hcl --to mirror";
    let all = &["1.0.0", "1.1.0", "1.2.0"][..];
    let others = &["1.0.0", "1.2.0"][..];

    for (action, before, after) in [("deny", all, others), ("allow", others, all)] {
        fixture.cx.write("provender.hcl", format!("{action} \"{NET}@1.1.0\" {{}}\n"));

        for outcome in [
            fixture.mirror([]).expect_code(exit_code::USAGE),
            fixture.mirror([NET, "--all-versions"]).expect_code(0),
        ] {
            assert!(outcome.stderr.contains(command), "{outcome}");
        }
        assert_visible(&fixture, before);

        fixture.cx.run(command.split(' ').chain(["--offline"])).expect_code(0);
        assert_visible(&fixture, after);
    }
}

#[test]
fn recorded_denial_does_not_hide_its_typo() {
    let fixture = with_three_mirrored_versions();
    let rules = format!("deny \"{NET}@1.2.3\" {{}}\ndeny \"{NET}t@1.0.0\" {{}}\n");
    fixture.cx.write("provender.hcl", rules);

    let outcome = fixture.mirror([NET, CONFIG]).expect_code(0);
    assert!(outcome.stderr.contains("matches no published version"), "{outcome}");

    let outcome = fixture.mirror([CONFIG]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("did you mean `{NET}`?")), "{outcome}");
}

#[test]
fn denial_without_a_host_hides_no_other_version_under_the_name_of_a_server() {
    let mut fixture = Fixture::standard();
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture.cx.write("provender.hcl", "deny \"acme/net@1.1.0\" {}\n");
    fixture.mirror(["acme/net@1.0.0", "--tool", "tofu", CONFIG]).expect_code(0);
    let server = MirrorServer::start_with_tls(&fixture.cx, "mirror");

    let outcome =
        fixture.run(["versions", &format!("{}/acme/net", server.address())]).expect_code(0);

    assert!(outcome.stdout.contains("1.0.0"), "{outcome}");
}

#[test]
fn root_module_keeps_the_newest_version_that_is_not_denied() {
    for is_denied_in_mirror in [false, true] {
        let fixture = with_three_mirrored_versions();
        deny_version(&fixture, "1.2.0");
        if is_denied_in_mirror {
            fixture.mirror([NET, CONFIG]).expect_code(0);
            remove_project_file(&fixture);
        }
        expire_requests(&fixture);
        fixture.root([("acme/net", "")]);

        run_prune(&fixture, ["--recursive", "--yes"]).expect_code(0);
        assert_visible(&fixture, &["1.1.0"]);
    }
}
