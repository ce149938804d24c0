//! A mirror's denial reaches the packages that are already installed.

use provender_test_support::fixtures::air_gap::fill_with_modules;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::provider_mirror::with_mirrored_versions;
use provender_test_support::{Reply, TestServer, exit_code};

/// Runs in a directory without root modules, which would need the denied release.
fn deny(fixture: &Fixture, mirror: &str, label: &str) {
    fixture
        .cx
        .write("operator/rules.hcl", format!("deny \"{label}\" {{ reason = \"withdrawn\" }}"));
    let to = format!("--to=../{mirror}");
    fixture.run(["--chdir=operator", "mirror", "--config=rules.hcl", &to]).expect_code(0);
}

/// `acme/net` 1.0.0 is installed from `mirror`, which a `network_mirror` block names.
fn installed_from_network_mirror() -> (Fixture, TestServer) {
    let mut fixture = with_mirrored_versions(&["1.0.0", "1.1.0"]);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    fixture.methods(&format!("network_mirror {{ url = \"{}\" }}", server.url("/")));

    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    (fixture, server)
}

#[test]
fn installed_provider_is_refused() {
    let (fixture, _server) = installed_from_network_mirror();

    deny(&fixture, "mirror", &format!("{NET}@2.0.0"));
    fixture.install([]).expect_code(0);

    deny(&fixture, "mirror", &format!("{NET}@< 1.1"));
    fixture.install([]).expect_failure(exit_code::NOT_FOUND, "withdrawn");
    fixture.install(["--mirror=mirror"]).expect_failure(exit_code::NOT_FOUND, "withdrawn");
}

#[test]
fn static_server_denies_by_its_catalogs_if_the_request_for_its_rules_fails() {
    let (fixture, server) = installed_from_network_mirror();
    deny(&fixture, "mirror", &format!("{NET}@< 1.1"));
    server
        .intercept(|request| request.path().starts_with("/archives/").then(|| Reply::status(500)));

    fixture.install([]).expect_failure(exit_code::NOT_FOUND, "withdrawn");
}

#[test]
fn check_names_a_provider_that_the_mirror_lacks_as_install_does() {
    let fixture = with_mirrored_versions(&["1.0.0"]);
    fixture.root([("acme/net", "1.1.0")]);
    fixture.run(["lock"]).expect_code(0);

    let outcome = fixture.run(["check", "--mirror=mirror"]).expect_code(exit_code::NOT_FOUND);

    let first_hint = outcome.stderr.lines().find(|line| line.starts_with("hint:"));
    assert!(first_hint.is_some_and(|hint| hint.contains("update the mirror")), "{outcome}");
    assert!(!outcome.to_string().contains("not-published"), "{outcome}");
}

#[test]
fn installed_provider_works_while_its_mirror_is_down() {
    let (fixture, server) = installed_from_network_mirror();
    server.intercept(|_| Some(Reply::status(503)));

    let outcome = fixture.install([]).expect_code(0);
    assert!(outcome.stderr.contains("cannot ask the mirror"), "{outcome}");
}

#[test]
fn installed_modules_are_refused() {
    for label in [format!("{HOST}/acme/app/any"), "**/vpc".to_owned(), "**/a.zip".to_owned()] {
        let fixture = registry_with_app_module();
        fill_with_modules(&fixture);
        fixture.run(["lock", "--modules-only", "--mirror=near"]).expect_code(0);
        fixture.install(["--mirror=near"]).expect_code(0);

        deny(&fixture, "near", &label);
        fixture.install(["--mirror=near"]).expect_failure(exit_code::NOT_FOUND, "withdrawn");
    }
}

#[test]
fn refused_login_lifts_no_denial() {
    let (fixture, server) = installed_from_network_mirror();
    server.intercept(|_| Some(Reply::status(401)));

    fixture.install([]).expect_failure(exit_code::AUTHENTICATION, "401");
}

#[test]
fn damaged_catalog_lifts_no_denial() {
    let (fixture, _server) = installed_from_network_mirror();
    fixture.cx.write(&format!("mirror/catalogs/providers/{NET}.json"), "{");

    fixture.install(["--mirror=mirror"]).expect_failure(exit_code::VERIFICATION, "is damaged");
}

#[test]
fn installed_provider_works_if_a_web_server_hides_the_catalogs() {
    for status in [403, 404] {
        let (fixture, server) = installed_from_network_mirror();
        server.intercept(move |_| Some(Reply::status(status)));

        fixture.install([]).expect_code(0);
    }
}

#[cfg(unix)]
#[test]
fn exec_asks_the_mirror_before_a_provider_starts() {
    use provender_test_support::fixtures::basic::{run_line, write_program};

    let (fixture, server) = installed_from_network_mirror();
    write_program(&fixture, "bin/terraform", "echo 'Terraform v1.9.0'");
    fixture.cx.write("tfplan", "");
    run_line(&fixture, "exec -- terraform plan").expect_code(0);

    deny(&fixture, "mirror", &format!("{NET}@< 1.1"));
    for command in ["plan", "show", "apply tfplan"] {
        run_line(&fixture, &format!("exec -- terraform {command}")).expect_failure(1, "withdrawn");
    }

    for (status, command, runs) in [
        (503, "plan", true),
        (503, "apply tfplan", true),
        (401, "show tfplan", true),
        (401, "validate", true),
        (401, "plan", false),
        (401, "apply tfplan", false),
    ] {
        server.intercept(move |_| Some(Reply::status(status)));
        let outcome = run_line(&fixture, &format!("exec -- terraform {command}"));
        let result = (outcome.code == 0, outcome.stderr.contains("cannot ask the mirror"));
        assert_eq!(result, (runs, runs), "{status} {command}: {outcome}");
    }
    run_line(&fixture, "exec --offline -- terraform apply tfplan").expect_code(0);
}
