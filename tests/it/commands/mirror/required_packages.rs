//! `mirror`, `mirror verify` and `mirror prune` agree on what a root module needs.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{
    app_address, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, MODULE_LOCK};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::call;
use provender_test_support::{Outcome, Reply, exit_code};

fn lock(fixture: &Fixture, more: &[&str]) {
    fixture.cx.run(["lock", "--platform", LINUX].iter().chain(more)).expect_code(0);
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    fixture
        .cx
        .run(["mirror", "verify", "--mirror", "mirror", "--platform", LINUX].iter().chain(more))
}

/// Installs from the mirror alone, as a fresh clone would.
fn install(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["install", "--locked", "--no-cache", "--mirror", "mirror", "--platform", LINUX];
    fixture.cx.run(usual.iter().chain(more))
}

fn has(fixture: &Fixture, end: &str) -> bool {
    fixture.names("mirror").iter().any(|name| name.ends_with(end) && !name.contains("unlisted"))
}

fn app_call(version: &str) -> String {
    format!("module \"app\" {{\n  source  = \"{}\"\n  version = \"{version}\"\n}}\n", app_address())
}

/// A root module for `tofu` whose module source needs `--var name=m`.
fn with_variable_source() -> Fixture {
    let mut fixture = Fixture::standard();
    fixture.cx.env("PROVENDER_TOOL", "tofu");

    let archive = zip(&[archive_file("main.tf", &required_providers([("acme/net", "1.0.0")]))]);
    fixture.registry.route("/m.zip", Reply::body(archive));

    let source = format!("{}${{var.name}}.zip", fixture.registry.url("/"));
    fixture.cx.write("main.tf", "variable \"name\" {}\n".to_owned() + &call("m", &source));
    fixture
}

#[test]
fn latest_adds_to_the_locked_version_of_a_module() {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", app_call("0.9.0"));
    lock(&fixture, &[]);
    fixture.cx.write("main.tf", app_call(">= 0.9.0"));

    fixture.mirror(["--root", ".", "--latest", "1"]).expect_code(0);

    assert!(has(&fixture, "app/any/1.0.0/module.zip"));
    install(&fixture, &[]).expect_code(0);
}

#[test]
fn stale_module_lock_adds_to_the_new_selection() {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", app_call("0.9.0"));
    lock(&fixture, &[]);
    fixture.cx.write("main.tf", app_call("1.0.0"));

    let outcome = fixture.mirror(["--root", "."]).expect_code(0);

    assert!(outcome.stderr.contains("warning: the lock files in `.` are stale"), "{outcome}");
    assert!(outcome.stderr.contains("run `provender lock --root .`"), "{outcome}");
    assert!(has(&fixture, "app/any/0.9.0/module.zip") && has(&fixture, "app/any/1.0.0/module.zip"));
    verify(&fixture, &["--root", "."]).expect_code(0);
}

#[test]
fn providers_mirror_refuses_a_stale_lock_file_unless_it_ignores_it() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, &[]);
    fixture.root([("acme/net", "~> 2.0")]);
    let platform = &format!("-platform={LINUX}");

    let outcome =
        fixture.run(["providers", "mirror", platform, "mirror"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("is locked at 1.0.0"), "{outcome}");

    fixture.run(["providers", "mirror", platform, "-lock-file=false", "mirror"]).expect_code(0);
    assert!(has(&fixture, "2.0.0_linux_amd64.zip") && !has(&fixture, "1.0.0_linux_amd64.zip"));
}

#[test]
fn entry_that_a_remote_state_may_need_is_stored_required_and_kept() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, &[]);
    fixture.cx.write("main.tf", "terraform {\n  backend \"s3\" {}\n}\n");
    fixture.mirror([&format!("{HOST}/acme/net@2.0.0")]).expect_code(0);

    verify(&fixture, &["--root", "."]).expect_failure(exit_code::DIFFERENCE, "does not have");
    fixture.mirror(["--root", ".", "--allow-host", "localhost"]).expect_code(0);
    verify(&fixture, &["--root", "."]).expect_code(0);

    expire_requests(&fixture);
    run_prune(&fixture, ["--root", ".", "--yes"]).expect_code(0);
    assert!(has(&fixture, "1.0.0_linux_amd64.zip") && !has(&fixture, "2.0.0_linux_amd64.zip"));
}

#[test]
fn lock_files_stand_in_for_a_source_that_cannot_be_computed() {
    let fixture = with_variable_source();
    lock(&fixture, &["--var", "name=m"]);

    let outcome = fixture.mirror(["--root", ".", "--allow-host", "localhost"]).expect_code(0);
    assert!(outcome.stderr.contains("warning: using the lock files in `.`"), "{outcome}");
    verify(&fixture, &["--root", "."]).expect_code(0);

    expire_requests(&fixture);
    run_prune(&fixture, ["--root", ".", "--yes", "--grace", "0d"]).expect_code(0);
    install(&fixture, &["--var", "name=m"]).expect_code(0);
}

#[test]
fn unreadable_state_is_skipped_and_a_lock_file_stands_in_for_absent_configuration() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write("terraform.tfstate", "{");
    let mirror = || fixture.mirror(["--root", ".", "--allow-host", "localhost"]);

    let outcome = mirror().expect_code(0);
    assert!(has(&fixture, "1.0.0_linux_amd64.zip"), "{outcome}");

    lock(&fixture, &[]);
    for file in ["terraform.tfstate", "main.tf"] {
        fs::remove_file(fixture.cx.work_dir().join(file)).unwrap();
    }
    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();

    let outcome = mirror().expect_code(0);
    assert!(outcome.stderr.contains("it contains no configuration files"), "{outcome}");
    assert!(has(&fixture, "1.0.0_linux_amd64.zip"), "{outcome}");
}

#[test]
fn unknown_needs_fail_every_command_after_the_other_root_modules() {
    let fixture = with_variable_source();
    lock(&fixture, &["--var", "name=m"]);
    fs::remove_file(fixture.cx.work_dir().join(MODULE_LOCK)).unwrap();
    fixture.root_in("other", [("acme/net", "1.1.0")]);
    fixture.mirror([&format!("{HOST}/acme/net@2.0.0")]).expect_code(0);

    let mirrored = fixture.mirror(["--root", ".", "other", "--allow-host", "localhost"]);
    assert!(has(&fixture, "1.1.0_linux_amd64.zip"), "{mirrored}");

    expire_requests(&fixture);
    let pruned = run_prune(&fixture, ["--root", ".", "other", "--yes"]);
    assert!(has(&fixture, "2.0.0_linux_amd64.zip"), "{pruned}");

    for outcome in [mirrored, pruned, verify(&fixture, &["--root", ".", "other"])] {
        // No pattern excludes the directory of the run.
        assert!(outcome.stderr.contains("`--var name=VALUE`"), "{outcome}");
        assert!(!outcome.stderr.contains("exclude"), "{outcome}");
        outcome.expect_code(exit_code::NOT_FOUND);
    }
}

#[test]
fn unreadable_directory_fails_prune_and_the_checks() {
    let fixture = Fixture::standard();
    for (dir, version) in [("a", "1.0.0"), ("b", "2.0.0")] {
        fixture.root_in(dir, [("acme/net", version)]);
        fixture.backend_in(dir);
    }
    lock(&fixture, &["--recursive"]);
    fixture.mirror(["--recursive"]).expect_code(0);

    let hidden = fixture.cx.work_dir().join("b");
    fs::set_permissions(&hidden, fs::Permissions::from_mode(0o0)).unwrap();
    let outcomes = [
        "mirror prune -r --mirror mirror --unused-for 0 --dry-run",
        "mirror verify -r --mirror mirror",
        "mirror -r --to mirror --check",
        "outdated -r --check",
        "list -r --format cyclonedx",
    ]
    .map(|command| fixture.cx.run_unprivileged(&command.split(' ').collect::<Vec<_>>()));
    fs::set_permissions(&hidden, fs::Permissions::from_mode(0o755)).unwrap();

    for outcome in outcomes.into_iter().flatten() {
        assert!(outcome.stderr.contains("some configuration cannot be checked"), "{outcome}");
        assert_ne!(outcome.code, 0, "{outcome}");
    }
}

#[test]
fn prune_in_a_subdirectory_keeps_what_the_whole_project_needs() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "ref: refs/heads/main\n");
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n");
    for (dir, version) in [("envs/a", "1.0.0"), ("envs/b", "2.0.0")] {
        fixture.root_in(dir, [("acme/net", version)]);
        fixture.backend_in(dir);
    }
    fixture.mirror(["--recursive", &format!("{HOST}/acme/net@1.1.0")]).expect_code(0);
    expire_requests(&fixture);

    let prune = ["-C", "envs/a", "mirror", "prune", "--yes"];
    let file = fixture.cx.work_dir().join("provender.hcl");
    fixture.run(prune).expect_code(0);
    fixture.cx.run(prune.into_iter().chain(["--config", file.to_str().unwrap()])).expect_code(0);

    let versions = ["1.0.0", "1.1.0", "2.0.0"];
    let kept = versions.map(|version| has(&fixture, &format!("{version}_linux_amd64.zip")));
    assert_eq!(kept, [true, false, true]);
}

#[test]
fn prune_selects_with_the_rules_of_each_root_module() {
    let fixture = Fixture::standard();
    fixture.cx.write(".git/HEAD", "ref: refs/heads/main\n");
    fixture.cx.write("b/provender.hcl", format!("deny \"{HOST}/acme/net@2.0.0\" {{}}\n"));
    for dir in ["a", "b"] {
        fixture.root_in(dir, [("acme/net", ">= 1.0.0")]);
        fixture.backend_in(dir);
    }
    fixture.mirror(["--recursive"]).expect_code(0);
    expire_requests(&fixture);

    run_prune(&fixture, ["--recursive", "--yes"]).expect_code(0);

    assert!(has(&fixture, "1.1.0_linux_amd64.zip") && has(&fixture, "2.0.0_linux_amd64.zip"));
}

#[test]
fn each_lock_file_stands_in_only_for_its_own_packages() {
    let fixture = with_variable_source();
    lock(&fixture, &["--var", "name=m"]);
    fixture.mirror(["--root", ".", "--allow-host", "localhost"]).expect_code(0);
    expire_requests(&fixture);
    let before = fixture.names("mirror");

    for (name, dir) in [(MODULE_LOCK, "modules"), (".terraform.lock.hcl", "providers")] {
        fixture.cx.write(&format!("{dir}/{name}"), fixture.cx.read(name));
    }
    fixture.cx.write("modules/main.tf", fixture.cx.read("main.tf"));

    run_prune(&fixture, ["--root", "modules", "--yes", "--allow-empty"])
        .expect_failure(exit_code::NOT_FOUND, "the variable `name` has no value");
    let outcome = run_prune(&fixture, ["--root", "providers", "--yes"]).expect_code(0);

    assert!(outcome.stderr.contains("keeping all modules"), "{outcome}");
    assert_eq!(fixture.names("mirror"), before);
}

#[test]
fn verify_requires_the_modules_and_fix_adds_them() {
    let fixture = registry_with_app_module();
    let url = tagged_repository(&fixture, "net", &[("main.tf", "")]);
    fixture.cx.write("main.tf", app_call("1.0.0") + &call("net", &format!("{url}?ref=v1")));
    lock(&fixture, &[]);

    // Nothing is installed, and only a module requires the provider.
    fixture.mirror(["--root", ".", "--providers-only"]).expect_code(0);
    assert!(has(&fixture, "net_1.0.0_linux_amd64.zip") && !has(&fixture, "module.zip"));
    fixture.registry.clear_requests();

    verify(&fixture, &["--root", ".", "--providers-only"]).expect_code(0);
    let outcome = verify(&fixture, &["--root", "."]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("found 3 problems"), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    verify(&fixture, &["--root", ".", "--fix"]).expect_code(0);
    install(&fixture, &[]).expect_code(0);
}

#[test]
fn module_of_two_root_modules_is_downloaded_once() {
    let fixture = registry_with_app_module();
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), app_call("1.0.0"));
    }
    lock(&fixture, &["--root", "b"]);
    fixture.registry.clear_requests();

    fixture.mirror(["--no-cache", "--root", "a", "b"]).expect_code(0);

    let mut downloads = fixture.registry.request_lines();
    downloads.retain(|line| line.starts_with("GET") && line.contains("module.zip"));
    assert_eq!(downloads.len(), 2, "{downloads:?}");
}

#[test]
fn failure_in_a_second_group_is_reported() {
    let fixture = Fixture::standard();
    let publish =
        |text| fixture.registry.route("/m.zip", Reply::body(zip(&[archive_file("main.tf", text)])));
    fixture.cx.write(".git/HEAD", "ref: refs/heads/main\n");
    for dir in ["a", "b"] {
        fixture.cx.write(&format!("{dir}/main.tf"), call("m", &fixture.registry.url("/m.zip")));
    }
    fixture.cx.write("b/provender.hcl", "tool = \"tofu\"\n");

    publish("# old");
    lock(&fixture, &["--root", "b"]);
    publish("# new");

    let outcome = fixture.mirror(["--root", "a", "b"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("cannot mirror the root module `b`"), "{outcome}");
}
