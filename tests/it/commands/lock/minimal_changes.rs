//! After an edit, `lock` changes as little as it can.

use provender_test_support::fixtures::basic::{Fixture, run_lock};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS};
use provender_test_support::fixtures::remote_module::{
    locked_value, publish_versions, registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::repository::git;
use provender_test_support::{ProviderSpec, exit_code};

/// A root module that has locked `acme/net` at `version`, and now has `constraint`.
fn edited(version: &str, constraint: &str) -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", version)]);
    run_lock(&fixture, &[]).expect_code(0);
    fixture.root([("acme/net", constraint)]);
    fixture
}

fn has_version(fixture: &Fixture, version: &str) -> bool {
    fixture.lock_file().unwrap().contains(&format!("version     = \"{version}\""))
}

#[test]
fn provider_rises_within_its_major_version_if_it_can() {
    for (constraint, expected) in [(">= 1.0", "1.0.0"), ("> 1.0.0", "1.1.0"), (">= 1.5", "2.0.0")] {
        let fixture = edited("1.0.0", constraint);

        let outcome = run_lock(&fixture, &[]).expect_code(0);

        assert!(has_version(&fixture, expected), "{constraint}");
        let is_named = outcome.to_string().contains(&format!("1.0.0 -> {expected}"));
        assert_eq!(is_named, expected != "1.0.0", "{outcome}");
    }
}

#[test]
fn locked_install_and_providers_lock_refuse() {
    let fixture = edited("1.0.0", "> 1.0.0");

    assert!(
        fixture
            .install(["--locked"])
            .expect_code(exit_code::DIFFERENCE)
            .stderr
            .contains("run `provender lock --platform")
    );
    assert_ne!(fixture.run(["providers", "lock"]).code, 0);
    assert!(has_version(&fixture, "1.0.0"));
}

#[test]
fn lower_version_and_replacement_of_a_denied_one_need_an_option() {
    let denied = edited("1.0.0", ">= 1.0.0");
    denied.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.0.0\" {{}}\n"));

    for (fixture, option, hinted) in [
        (edited("2.0.0", "< 2.0"), "--allow-downgrade", "lock --allow-downgrade "),
        (edited("2.0.0", "!= 2.0.0"), "--allow-downgrade", "lock --allow-downgrade "),
        (denied, "--upgrade", "upgrade --denied"),
    ] {
        let before = fixture.lock_file();

        let outcome = run_lock(&fixture, &[]);

        assert!(outcome.stderr.contains(hinted), "{outcome}");
        assert_eq!(fixture.lock_file(), before);

        run_lock(&fixture, &[option]).expect_code(0);
        assert_ne!(fixture.lock_file(), before);
    }
}

#[test]
fn hint_for_a_downgrade_repeats_the_selection() {
    let fixture = Fixture::standard();
    for dir in ["a", "b", "c"] {
        fixture.root_in(dir, [("acme/net", "")]);
    }
    run_lock(&fixture, &["-r"]).expect_code(0);
    for dir in ["a", "c"] {
        fixture.root_in(dir, [("acme/net", "< 2")]);
    }

    let stderr = run_lock(&fixture, &["-r"]).expect_code(exit_code::DIFFERENCE).stderr;

    assert!(stderr.contains("lock --recursive --allow-downgrade"), "{stderr}");
}

#[test]
fn module_stays_in_its_major_version_and_keeps_it_under_a_new_name() {
    let fixture = registry_with_remote_module();
    let with_version =
        |text: &str| remote_module_call().replace('}', &format!("  version = \"{text}\"\n}}"));
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    publish_versions(&fixture, &["1.0.0", "1.1.0", "2.0.0"]);

    fixture.cx.write("main.tf", remote_module_call().replace("\"far\"", "\"renamed\""));
    run_lock(&fixture, &[]).expect_code(0);
    assert_eq!(locked_value(&fixture, "version"), "1.0.0");

    fixture.cx.write("main.tf", with_version("> 1.0.0").replace("\"far\"", "\"renamed\""));
    assert!(run_lock(&fixture, &[]).expect_code(0).stderr.contains("1.0.0 -> 1.1.0"));
}

#[test]
fn added_call_of_a_branch_gets_the_locked_commit() {
    let modules = ModuleFixture::new();
    let repository = modules.repository("vpc");
    let commit = repository.commit([("main.tf", "# one")], "v1");
    let source = repository.source("?ref=main");
    modules.root(".", [("a", &source)]);
    run_lock(&modules.base, &[]).expect_code(0);

    repository.commit([("main.tf", "# two")], "v2");
    modules.root(".", [("a", &source), ("b", &source)]);
    modules.install(".", []).expect_code(0);
    run_lock(&modules.base, &[]).expect_code(0);

    assert_eq!(modules.content(".", "b/main.tf"), "# one");
    assert_eq!(modules.base.cx.read(".provender.lock.hcl").matches("commit").count(), 1);
    assert!(modules.base.cx.read(".provender.lock.hcl").contains(&commit));
}

#[test]
fn search_stops_at_another_worktree() {
    let fixture = Fixture::standard();
    let top = fixture.cx.work_dir();
    fixture.root_in("app", [("acme/net", "")]);
    git(&top, &["init", "--quiet"]);
    git(&top, &["add", "."]);
    git(&top, &["commit", "--quiet", "-m", "one"]);
    git(&top, &["worktree", "add", "--quiet", "trees/feature"]);

    run_lock(&fixture, &["-r"]).expect_code(0);
    assert_eq!(fixture.names("trees/feature/app"), ["main.tf"]);

    run_lock(&fixture, &["-r", "-C", "trees/feature"]).expect_code(0);
    assert_eq!(fixture.names("trees/feature/app"), [".terraform.lock.hcl", "main.tf"]);
}

#[test]
fn check_says_that_a_root_module_is_for_the_other_tool() {
    let fixture = Fixture::standard();
    fixture.root_in("old", [("acme/net", "")]);
    fixture.cx.write("old/provender.hcl", "tool = \"terraform\"\n");
    run_lock(&fixture, &["-r"]).expect_code(0);

    let check = |tool| fixture.run(["--tool", tool, "lock", "--check", "-r", "--platform", LINUX]);

    let stderr = check("tofu").expect_code(exit_code::DIFFERENCE).stderr;
    assert!(stderr.contains("second run with `--tool terraform`"), "{stderr}");
    assert!(stderr.replace('\\', "/").contains("`old/provender.hcl`"), "{stderr}");
    assert!(!stderr.contains("provender lock"), "{stderr}");

    check("terraform").expect_code(0);
}

#[test]
fn leftover_lock_file_of_a_removed_root_module_is_named() {
    let fixture = Fixture::standard();
    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/net", "")]);
    }
    run_lock(&fixture, &["-r"]).expect_code(0);
    let remove = |file| std::fs::remove_file(fixture.cx.work_dir().join(file)).unwrap();

    remove("b/main.tf");
    let stderr = run_lock(&fixture, &["-r"]).expect_code(exit_code::LOCAL).stderr;
    assert!(stderr.contains("delete the leftover `b"), "{stderr}");

    remove("b/.terraform.lock.hcl");
    run_lock(&fixture, &["-r", "--check"]).expect_code(0);
}

#[test]
fn constraints_that_exclude_each_other_are_one_error_with_their_files() {
    let fixture = Fixture::standard();
    fixture.root_in("shared", [("acme/net", "")]);
    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/net", "~> 1.0")]);
        fixture.cx.write(&format!("{dir}/call.tf"), call(dir, "../shared"));
    }
    run_lock(&fixture, &["-r"]).expect_code(0);
    fixture.root_in("shared", [("acme/net", "~> 2.0")]);

    for line in ["lock --check", "lock", "lock --allow-downgrade", "install --locked"] {
        let outcome = fixture.cx.run(line.split(' ').chain(["-r", "--platform", LINUX]));

        let stderr = outcome.expect_code(exit_code::NOT_FOUND).stderr;
        assert_eq!(stderr.matches("error:").count(), 1, "{line}: {stderr}");
        assert_eq!(stderr.matches("main.tf:3").count(), 3, "{line}: {stderr}");
        assert!(!stderr.contains("downgrade"), "{line}: {stderr}");
    }
}

#[test]
fn major_version_and_downgrade_are_marked() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, MACOS]);
    let fixture = Fixture::with_providers([net.version("1.0.0").version("2.0.0")]);

    let lines = ["1.0.0", "2.0.0", "1.0.0"].map(|version| {
        fixture.root([("acme/net", version)]);
        let arguments = ["lock", "--allow-downgrade", "--platform", LINUX, "--platform", MACOS];
        fixture.run(arguments).expect_code(0).stderr
    });

    insta::assert_snapshot!(lines.concat(), @"
    + registry.example.test/acme/net 1.0.0 (darwin_arm64, linux_amd64)
    ~ registry.example.test/acme/net 1.0.0 -> 2.0.0 (major; darwin_arm64, linux_amd64)
    ~ registry.example.test/acme/net 2.0.0 -> 1.0.0 (downgrade; darwin_arm64, linux_amd64)
    ");
}
