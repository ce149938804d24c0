//! The `direct` setting: sources that bypass the mirror.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::module_mirror::{
    app_address, locate, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, MODULE_LOCK};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, Reply, exit_code};

const INNER_GIT: &str = "direct = [\"git.example.test/**\"]\n";

/// Runs a command that reads the mirror.
fn inside(fixture: &Fixture, line: &str) -> Outcome {
    fixture.cx.run(line.split(' ').chain(["--mirror", "mirror", "--platform", LINUX]))
}

fn mirror_root(fixture: &Fixture) -> Outcome {
    fixture.mirror(["--root", ".", "--allow-host", "localhost"])
}

#[track_caller]
fn assert_prints(outcome: Outcome, code: i32, text: &str) {
    let outcome = outcome.expect_code(code);
    assert!(outcome.stdout.contains(text) || outcome.stderr.contains(text), "{outcome}");
}

/// A fixture whose mirror has only `acme/dns`.
fn with_mirror() -> Fixture {
    let fixture = registry_with_app_module();
    fixture.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    fixture
}

#[test]
fn lock_files_list_the_public_packages_of_a_direct_module() {
    let fixture = with_mirror();
    let base = format!("{HOST}/acme/base/any");
    let inner = tagged_repository(&fixture, "inner", &[("main.tf", &call("base", &base))]);
    fixture.cx.write("main.tf", call("inner", &inner) + &required_providers([("acme/dns", "")]));
    assert_prints(inside(&fixture, "lock"), exit_code::NOT_FOUND, "add it to `direct`");

    fixture.cx.write("provender.hcl", INNER_GIT);
    assert_prints(inside(&fixture, "lock"), exit_code::NOT_FOUND, "acme/base/any");
    for name in [MODULE_LOCK, ".terraform.lock.hcl"] {
        assert!(!fixture.cx.work_dir().join(name).exists(), "{name}");
    }

    assert_prints(
        fixture.mirror([&base, "--root", "."]),
        exit_code::LOCAL,
        "matches `direct` and is not locked",
    );
    inside(&fixture, "lock").expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();
    assert_prints(mirror_root(&fixture), 0, "left out 1 package that");
    assert_prints(inside(&fixture, "mirror verify --root ."), 0, "left out 1 package that");

    expire_requests(&fixture);
    run_prune(&fixture, ["--root", ".", "--yes", "--grace", "0d"]).expect_code(0);
    inside(&fixture, "install --locked --no-cache").expect_code(0);

    assert_prints(
        inside(&fixture, "verify --registry"),
        exit_code::NOT_FOUND,
        "ignores `direct` in the checkout",
    );

    fixture.cx.write("provender.hcl", format!("{INNER_GIT}deny \"git.example.test/**\" {{}}\n"));
    assert_prints(inside(&fixture, "lock"), exit_code::NOT_FOUND, "is denied");
}

#[test]
fn direct_registry_packages_bypass_the_mirror_unless_they_are_named() {
    let fixture = with_mirror();
    let net = format!("{HOST}/acme/net");

    // No pattern matches the repository in which the registry keeps the module.
    let files = tagged_repository(
        &fixture,
        "files",
        &[("main.tf", &required_providers([("acme/net", "")]))],
    );
    locate(&fixture, "acme/app/any", "1.0.0", &files);
    fixture.cx.write("main.tf", call("app", &app_address()));
    fixture.cx.write("provender.hcl", format!("direct = [\"{net}\", \"{}\"]\n", app_address()));

    inside(&fixture, "lock").expect_code(0);
    inside(&fixture, "install --locked --no-cache").expect_code(0);

    assert_prints(mirror_root(&fixture), 0, "left out 2 packages that");
    assert_prints(fixture.mirror(["--lock", ".terraform.lock.hcl"]), 0, "left out 1 package that");
    assert!(!fixture.mirrored("net").exists());

    fixture.mirror([&net]).expect_code(0);
    assert!(fixture.mirrored("net").exists());
}

#[test]
fn empty_mirror_names_a_missing_module() {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", call("app", &app_address()));
    fs::create_dir(fixture.cx.work_dir().join("mirror")).unwrap();

    assert_prints(
        inside(&fixture, "lock"),
        exit_code::NOT_FOUND,
        &format!("does not have `{}`", app_address()),
    );
}

#[test]
fn missing_module_does_not_hide_a_missing_provider_version() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    mirror_root(&fixture).expect_code(0);
    inside(&fixture, "lock").expect_code(0);
    let before = fixture.lock_file();
    fixture.root([("acme/net", "~> 2.0")]);
    fixture.cx.write("app.tf", call("app", &app_address()));

    assert_prints(inside(&fixture, "lock"), exit_code::NOT_FOUND, "acme/net` ~> 2.0");

    fixture.mirror([&format!("{HOST}/acme/net@2.0.0")]).expect_code(0);
    let outcome = inside(&fixture, "lock");
    assert!(outcome.stderr.contains("may constrain its next version"), "{outcome}");
    assert_eq!(fixture.lock_file(), before);
}

#[test]
fn unreachable_host_suggests_direct() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", call("inner", "git::https://127.0.0.1:1/team/inner.git"));

    assert_prints(mirror_root(&fixture), exit_code::REMOTE, "add `direct = [");
}

#[test]
fn status_of_the_host_does_not_suggest_direct() {
    for path in [
        paths::DISCOVERY.to_owned(),
        paths::versions("acme/net"),
        paths::sums("acme/net", "1.0.0"),
        paths::archive("acme/net", "1.0.0", LINUX),
    ] {
        let fixture = Fixture::standard();
        fixture
            .registry
            .intercept(move |request| (request.path() == path).then(|| Reply::status(503)));
        let source = format!("{}/acme/net", fixture.registry.host());
        let requirement = format!("net = {{ source = \"{source}\", version = \"1.0.0\" }}");
        fixture.cx.write(
            "main.tf",
            format!("terraform {{\n required_providers {{\n {requirement}\n }}\n}}\n"),
        );

        let outcome = mirror_root(&fixture).expect_failure(exit_code::REMOTE, "503");
        assert!(!outcome.stderr.contains("direct"), "{outcome}");
    }
}

#[test]
fn status_of_a_git_server_does_not_suggest_direct() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("GIT_SSL_NO_VERIFY", "1");
    fixture.registry.intercept(|_| Some(Reply::status(503)));
    let source = format!("git::https://{}/team/inner.git", fixture.registry.host());
    fixture.cx.write("main.tf", call("inner", &source));

    let outcome = mirror_root(&fixture).expect_failure(exit_code::REMOTE, "503");
    assert!(!outcome.stderr.contains("direct"), "{outcome}");
}

#[test]
fn pattern_with_a_version_is_refused() {
    let fixture = Fixture::standard();
    fixture.cx.write("provender.hcl", "direct = [\"acme/net@1.0.0\"]\n");

    assert_prints(fixture.run(["lock"]), exit_code::USAGE, "cannot have a version");
}
