//! `exec` checks what the tool has added. A script stands in for a release with unknown features.

use std::fs;

use provender_foundation::address::Platform;
use provender_test_support::fixtures::basic::{DAY, Fixture, write_program};
use provender_test_support::fixtures::names::{HOST, MANIFEST};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::{Outcome, ProviderSpec, exit_code};

/// `acme/net` is old and required. `acme/dns` was released just now.
fn fixture(project_file: &str) -> Fixture {
    let fixture = registry_with_remote_module();
    let platform = Platform::current().to_string();
    let spec = |address| ProviderSpec::new(address).platforms([platform.as_str()]).version("1.0.0");
    fixture.registry.publish(&spec("acme/net").age(30 * DAY));
    fixture.registry.publish(&spec("acme/dns"));

    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", project_file);
    fixture
}

fn provider_dir(ty: &str) -> String {
    format!(".terraform/providers/{HOST}/acme/{ty}/1.0.0/{}", Platform::current())
}

/// The commands that install and lock `acme/dns`.
fn add_provider() -> String {
    let entry = format!("provider \"{HOST}/acme/dns\" {{\n  version = \"1.0.0\"\n}}");
    format!("mkdir -p {}\necho '{entry}' >>.terraform.lock.hcl", provider_dir("dns"))
}

/// The commands that install `acme/far/any` under this key.
fn add_module(key: &str) -> String {
    let dir = format!(".terraform/modules/{key}");
    let record = format!(
        r#"{{"Key":"{key}","Source":"{HOST}/acme/far/any","Version":"1.0.0","Dir":"{dir}"}}"#
    );
    let other = r#"{"Key":"other","Source":"https://example.test/a.zip","Dir":"other"}"#;
    format!("mkdir -p {dir}\necho '{{\"Modules\":[{record},{other}]}}' >{MANIFEST}")
}

/// Installs a `terraform` that runs `script` for `init`.
fn write_tool(fixture: &Fixture, script: &str) {
    write_program(fixture, "bin/terraform", &format!("[ \"$1\" != version ] || exit\n{script}"));
}

fn init(fixture: &Fixture, script: &str) -> Outcome {
    write_tool(fixture, script);
    fixture.run(["exec", "terraform", "init"])
}

fn exists(fixture: &Fixture, path: &str) -> bool {
    fixture.cx.work_dir().join(path).exists()
}

#[test]
fn provider_that_is_too_new_is_removed_even_after_a_failure() {
    for end in ["exit 0", "exit 42"] {
        let fixture = fixture("min_age = \"7d\"\n");
        init(&fixture, "").expect_code(0);
        let before = fixture.lock_file();

        let outcome =
            init(&fixture, &format!("{}\n{end}", add_provider())).expect_code(exit_code::LOCAL);

        assert!(outcome.stderr.contains("too new"), "{outcome}");
        assert_eq!(fixture.lock_file(), before);
        assert!(!exists(&fixture, &provider_dir("dns")) && exists(&fixture, &provider_dir("net")));
    }
}

#[test]
fn minimum_age_alone_does_not_stop_a_configuration_that_cannot_be_read() {
    let fixture = fixture("min_age = \"7d\"\n");
    fixture.cx.write("new.tf", "future syntax ?\n");

    assert_eq!(init(&fixture, "echo started").expect_code(0).stdout, "started\n");
    init(&fixture, &add_provider()).expect_failure(exit_code::LOCAL, "it is too new");
    assert_eq!(fixture.lock_file(), None);

    fixture.cx.write("provender.hcl", "deny \"acme/other\" {}\n");
    assert_eq!(init(&fixture, "echo started").expect_code(exit_code::LOCAL).stdout, "");
}

#[test]
fn too_new_provider_that_only_a_remote_state_needs_stays() {
    let fixture = fixture("min_age = \"7d\"\n");
    fixture.cx.write("backend.tf", "terraform {\n  backend \"s3\" {}\n}\n");
    write_tool(&fixture, &add_provider());
    fixture
        .run(["exec", "terraform", "init", "-backend=false"])
        .expect_failure(exit_code::LOCAL, "it is too new");

    let outcome = init(&fixture, &add_provider()).expect_code(0);

    assert!(outcome.stderr.contains("only the state needs it"), "{outcome}");
    assert!(exists(&fixture, &provider_dir("dns")));
}

#[test]
fn denied_module_is_removed_with_its_record_and_nothing_else() {
    let fixture = fixture(&format!("deny \"{HOST}/acme/far/any\" {{}}\n"));

    let outcome = init(&fixture, &add_module("symbols:names")).expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("module `symbols:names`"), "{outcome}");
    assert!(!exists(&fixture, ".terraform/modules/symbols:names"));
    let manifest = fixture.cx.read(MANIFEST);
    assert!(!manifest.contains("symbols") && manifest.contains("other"), "{manifest}");
}

#[test]
fn nothing_is_removed_through_a_link_or_a_key() {
    let fixture = fixture(&format!("deny \"{HOST}/acme/far/any\" {{}}\n"));
    let kept = fixture.cx.write("kept/file", "");
    fs::create_dir_all(fixture.cx.work_dir().join(".terraform/modules")).unwrap();

    let link = "ln -s ../../kept .terraform/modules/far";
    init(&fixture, &format!("{link}\n{}", add_module("far")))
        .expect_failure(exit_code::LOCAL, "is denied");
    init(&fixture, &add_module("../../kept")).expect_failure(exit_code::LOCAL, "is denied");

    assert!(kept.exists() && !exists(&fixture, ".terraform/modules/far"));
}

#[test]
fn locked_module_must_stay_and_unlocked_calls_are_no_violation() {
    let fixture = fixture("");
    fixture.cx.write("far.tf", remote_module_call());
    fixture.run(["lock"]).expect_code(0);
    init(&fixture, &add_module("far")).expect_code(0);

    let replace = add_module("far").replace("1.0.0", "0.9.0");
    let outcome = init(&fixture, &replace).expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("it is not the locked"), "{outcome}");
    assert!(!exists(&fixture, ".terraform/modules/far"));
}

#[test]
fn providers_lock_cannot_add_a_release_that_is_too_new() {
    let fixture = fixture("min_age = \"7d\"\n");
    fixture.backend_in(".");
    init(&fixture, "").expect_code(0);
    let before = fixture.lock_file();

    write_tool(&fixture, &add_provider());
    let outcome = fixture
        .run(["exec", "terraform", "-chdir=.", "providers", "lock"])
        .expect_code(exit_code::LOCAL);

    assert!(outcome.stderr.contains("too new"), "{outcome}");
    assert_eq!(fixture.lock_file(), before);
}

#[test]
fn later_rule_stops_a_plan_but_a_later_minimum_age_does_not() {
    let fixture = fixture("");
    fixture.backend_in(".");
    init(&fixture, &add_provider()).expect_code(0);

    fixture.cx.write("provender.hcl", "min_age = \"7d\"\ndeny \"acme/other\" {}\n");
    assert_eq!(init(&fixture, "echo started").expect_code(0).stderr, "");
    fixture.run(["exec", "terraform", "plan"]).expect_code(0);

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/dns\" {{}}\n"));
    assert_eq!(fixture.run(["exec", "terraform", "plan"]).expect_code(exit_code::LOCAL).stdout, "");
    fixture.run(["exec", "terraform", "state", "list"]).expect_code(0);
    assert!(exists(&fixture, &provider_dir("dns")));
}

#[test]
fn denied_module_stops_a_plan_only_while_it_is_called() {
    let fixture = fixture("");
    fixture.cx.write("far.tf", remote_module_call());
    fixture.run(["install", "--modules-only"]).expect_code(0);
    write_program(&fixture, "bin/terraform", "");

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/far/any\" {{}}\n"));
    fixture.run(["exec", "terraform", "plan"]).expect_failure(exit_code::LOCAL, "is denied");

    fixture.cx.write("far.tf", "");
    fixture.run(["exec", "terraform", "plan"]).expect_code(0);
}
