//! A mirror's denial reaches the packages that are already installed.

#[cfg(unix)]
use std::fs;

use provender_test_support::fixtures::air_gap::fill_with_modules;
use provender_test_support::fixtures::basic::Fixture;
#[cfg(unix)]
use provender_test_support::fixtures::module_mirror::mirror_dir;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
#[cfg(unix)]
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::provider_mirror::with_mirrored_versions;
#[cfg(unix)]
use provender_test_support::module::call;
use provender_test_support::{Reply, TestServer, exit_code};

/// Runs in a directory without root modules, which would need the denied release.
pub(in crate::commands) fn deny(fixture: &Fixture, mirror: &str, label: &str) {
    fixture
        .cx
        .write("operator/rules.hcl", format!("deny \"{label}\" {{ reason = \"withdrawn\" }}"));
    let to = format!("--to=../{mirror}");
    fixture.run(["--chdir=operator", "mirror", "--config=rules.hcl", &to]).expect_code(0);
}

/// `acme/net` 1.0.0 is installed from `mirror`, which a `network_mirror` block names.
pub(in crate::commands) fn installed_from_network_mirror() -> (Fixture, TestServer) {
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
fn reason_for_a_denied_version_is_given_with_and_without_a_lock_file() {
    let fixture = registry_with_app_module();
    let base = format!("{HOST}/acme/base/any");
    fixture.root_in("provider", [("acme/net", "")]);
    fixture.cx.write("module/main.tf", call("base", &base));
    fixture.mirror([&base]).expect_code(0);
    let from = mirror_dir(&fixture).display().to_string();

    for root in ["provider", "module"] {
        fixture.run(["-C", root, "lock", "--mirror", &from, "--platform", LINUX]).expect_code(0);
    }

    let deny = |what: &str| format!("deny \"{what}\" {{\n  reason = \"CVE-1\"\n}}\n");
    let rules = [deny(&format!("{HOST}/acme/net@1.0.0")), deny(&format!("{base}@1.1.0"))];
    fixture.cx.write("rules.hcl", rules.concat());
    fixture.mirror([&format!("{HOST}/acme/dns"), "--config", "rules.hcl"]).expect_code(0);

    for (root, lock) in [("provider", ".terraform.lock.hcl"), ("module", ".provender.lock.hcl")] {
        let locked =
            fixture.install_in(root, ["--mirror", &from]).expect_code(exit_code::NOT_FOUND);
        fs::remove_file(fixture.cx.work_dir().join(root).join(lock)).unwrap();
        let unlocked =
            fixture.install_in(root, ["--mirror", &from]).expect_code(exit_code::NOT_FOUND);
        for outcome in [locked, unlocked] {
            assert!(outcome.stderr.contains("is denied: CVE-1"), "{outcome}");
        }
    }
}
