//! `install --locked` and `lock --check` see all configuration and state that the tools would read.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

/// Asserts that `install --locked` and `lock --check` both fail with `reason`.
fn is_refused_by_checks(fixture: &Fixture, reason: &str) {
    for check in [&["install", "--locked"][..], &["lock", "--check"]] {
        let outcome = fixture.cx.run(check.iter().chain(&["--recursive"]));
        assert!(
            outcome.code == exit_code::DIFFERENCE && outcome.stderr.contains(reason),
            "{outcome}"
        );
    }
}

#[test]
fn directories_whose_tests_call_each_other_are_checked() {
    let fixture = registry_with_remote_module();
    let run =
        |dir: &str| format!("run \"r\" {{\n  module {{\n    source = \"../{dir}\"\n  }}\n}}\n");
    fixture.cx.write("ok/main.tf", "");
    fixture.cx.write("a/main.tf", "");
    fixture.cx.write("b/main.tf", remote_module_call());
    fixture.cx.write("a/tests/t.tftest.hcl", run("b"));
    fixture.cx.write("b/tests/t.tftest.hcl", run("a"));

    is_refused_by_checks(&fixture, "far");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a file system that takes any bytes")]
fn file_with_a_non_utf8_name_is_checked() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", "");
    let name = OsStr::from_bytes(b"m\xff.tf");
    fs::write(fixture.cx.work_dir().join(name), remote_module_call()).unwrap();

    is_refused_by_checks(&fixture, "far");
}

#[test]
fn root_module_that_is_only_behind_a_link_causes_a_warning() {
    for (hidden, link) in [(".prod", "prod"), (".envs/prod", "envs")] {
        let fixture = registry_with_remote_module();
        fixture.cx.write("ok/main.tf", "");
        fixture.cx.write(&format!("{hidden}/main.tf"), remote_module_call());
        let target = hidden.split('/').next().unwrap();
        symlink(target, fixture.cx.work_dir().join(link)).unwrap();

        let reason = format!("the link `{link}` to configuration in `{target}` is not followed");
        let outcome = fixture.install(["--locked", "--recursive"]).expect_code(0);
        assert!(outcome.stderr.contains(&reason), "{outcome}");
    }
}

#[test]
fn providers_in_the_state_are_checked() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", "");
    let provider = format!("provider[\\\"{HOST}/acme/net\\\"]");
    let state = format!("{{\"version\":4,\"resources\":[{{\"provider\":\"{provider}\"}}]}}");

    for (member, other) in [
        ("resources", "resources"),
        ("resources", "Resources"),
        ("provider\"", "Provider\""),
        ("version", "VERSION"),
    ] {
        let state = state.replace(member, other);
        for (workspace, dir) in [("default", ""), ("..", ""), ("a/b", "terraform.tfstate.d/a/b/")] {
            fixture.cx.write(&format!("{dir}terraform.tfstate"), &state);
            fixture.cx.write(".terraform/environment", workspace);
            let outcome = fixture.install(["--locked"]).expect_code(exit_code::DIFFERENCE);
            assert!(outcome.stderr.contains("acme/net"), "{outcome}");
        }
    }

    // The `local` backend also keeps the state in the checkout.
    for (dir, backend) in [("", ""), ("sub/", "path = \"sub/terraform.tfstate\"")] {
        fixture.cx.write(".terraform/environment", "default");
        fs::remove_file(fixture.cx.work_dir().join("terraform.tfstate")).unwrap();
        fixture.cx.write(&format!("{dir}terraform.tfstate"), &state);
        let backend = format!("terraform {{\n  backend \"local\" {{\n    {backend}\n  }}\n}}\n");
        fixture.cx.write("main.tf", backend);
        fixture
            .install(["--locked"])
            .expect_failure(exit_code::DIFFERENCE, "acme/net` is not locked");
    }
}

#[test]
fn state_is_located_as_by_the_tools() {
    let fixture = Fixture::standard();
    let provider = format!("provider[\\\"{HOST}/acme/net\\\"]");
    let state = format!(r#"{{"version":4,"resources":[{{"provider":"{provider}"}}]"#);
    let refused = |backend: &str, code, reason: &str| {
        let text = format!("terraform {{\n  backend \"local\" {{ {backend} }}\n}}\n");
        fixture.cx.write("main.tf", text);
        let outcome = fixture.install(["--locked"]).expect_code(code);
        assert!(outcome.stderr.contains(reason), "{outcome}");
    };

    fixture.cx.write("twice", format!(r#"{state},"Resources":[{{}}]}}"#));
    refused("path = \"twice\"", exit_code::LOCAL, "duplicate field `resources`");

    for path in ["1e40", "\"$${p}\""] {
        refused(&format!("path = {path}"), 0, "is not a plain string");
    }

    fixture.cx.write("plain", format!("{state}}}"));
    if cfg!(target_os = "linux") {
        refused("path = \"/proc/self/cwd/plain\"", exit_code::LOCAL, "/proc");
    }

    fixture.cx.write("odd", format!(r#"{state},"encrypted_data":1}}"#));
    refused("path = \"odd\"", exit_code::DIFFERENCE, "acme/net");

    // `init` replaces a workspace that does not exist.
    fixture.cx.write(".terraform/environment", "missing");
    fixture.cx.write("\u{e9}", format!("{state}}}"));
    refused("path = \"e\u{301}\"", exit_code::DIFFERENCE, "acme/net");

    let saved = r#"{"version":3,"backend":{"type":"local","config":{"path":"plain"}}}"#;
    fixture.cx.write(".terraform/terraform.tfstate", saved);
    refused("", exit_code::DIFFERENCE, "acme/net` is not locked");
}

#[test]
fn configuration_that_may_differ_when_the_tools_run_fails_a_check() {
    for (link, target, reason) in [
        ("x.tf", "/proc/self/cwd/decoy", "x.tf"),
        ("x.tf", "missing", "cannot read the file"),
        ("terraform.tfstate", ".terraform/modules/m/later", "cannot read the state file"),
        ("tests", ".terraform/modules/m/later", "cannot follow the link `tests`"),
    ] {
        let fixture = registry_with_remote_module();
        for file in [".git/HEAD", "main.tf", "decoy", ".terraform/modules/m/main.tf"] {
            fixture.cx.write(file, "");
        }
        fixture.install(["--locked", "--recursive"]).expect_code(0);

        symlink(target, fixture.cx.work_dir().join(link)).unwrap();
        fixture.install(["--locked", "--recursive"]).expect_failure(exit_code::LOCAL, reason);
    }

    let fixture = registry_with_remote_module();
    fixture.cx.write(".terraform/modules/m/main.tf", "");
    fixture.cx.write("main.tf", call("x", "./.terraform/modules/m"));
    let outcome = fixture.install([]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("is part of an installed package"), "{outcome}");
}

#[test]
fn provider_that_only_a_remote_state_may_require_is_checked() {
    let fixture = registry_with_remote_module();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    fixture.cx.write("main.tf", "terraform {\n  backend \"http\" {}\n}\n");
    let planted =
        fixture.cx.write(&format!(".terraform/providers/{HOST}/acme/net/1.0.0/{LINUX}/evil"), "");

    fixture.install(["--locked"]).expect_code(0);
    assert!(!planted.exists());
}

#[test]
fn locked_install_agrees_with_lock_check_after_an_edit() {
    let net = required_providers([("acme/net", "")]);
    let edits = [
        (format!("# a comment\n{net}{}", remote_module_call()), true),
        (remote_module_call(), true),
        (required_providers([("acme/net", "2.0.0")]) + &remote_module_call(), false),
        (required_providers([("acme/dns", "")]) + &remote_module_call(), false),
        (remote_module_call().replace("\"far\"", "\"renamed\""), false),
        ("locals {}\n".to_owned(), false),
    ];

    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", net + &remote_module_call());
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    for (text, is_current) in edits {
        fixture.cx.write("main.tf", &text);
        let check = fixture.run(["lock", "--check", "--platform", LINUX]);

        for outcome in [check, fixture.install(["--locked"])] {
            assert_eq!(outcome.code == 0, is_current, "{text}\n{outcome}");
        }
    }
}
