//! What newer releases add to provider requirements, and to the options that skip or find them.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX};

const PIN: &str = "variable \"pin\" {\n  const = true\n}\n";

fn requires(members: &str) -> String {
    format!("terraform {{\n  required_providers {{\n    net = {{ {members} }}\n  }}\n}}\n")
}

fn requires_pin() -> String {
    let aliases = "configuration_aliases = [net.west]";
    PIN.to_owned()
        + &requires(&format!("source = \"{HOST}/acme/net\", version = var.pin, {aliases}"))
}

fn calls(name: &str, pin: &str) -> String {
    format!("module \"{name}\" {{\n  source = \"./child\"\n  pin = \"{pin}\"\n}}\n")
}

#[test]
fn requirement_is_evaluated_for_each_call() {
    let fixture = Fixture::standard().locking_only_linux();
    fixture.cx.write("child/main.tf", requires_pin());
    fixture.cx.write("main.tf", calls("a", "< 2.0.0") + &calls("b", "!= 1.1.0"));

    fixture.install([]).expect_code(0);

    let block = fixture.lock_block("acme/net", "1.0.0", "!= 1.1.0, < 2.0.0");
    assert!(fixture.lock_file().unwrap().ends_with(&block), "{:?}", fixture.lock_file());
}

#[test]
fn computed_source_also_applies_to_resources_and_provider_blocks() {
    let fixture = Fixture::standard();
    let uses = "provider \"net\" {\n  version = \"1.1.0\"\n}\nresource \"net_link\" \"a\" {}\n";
    fixture.cx.write("main.tf", format!("locals {{ host = \"{HOST}\" }}\n{uses}"));
    let json =
        r#"{"terraform": {"required_providers": {"net": {"source": "${local.host}/acme/net"}}}}"#;
    fixture.cx.write("versions.tf.json", json);

    fixture.install([]).expect_code(0);

    let lock_file = fixture.lock_file().unwrap();
    assert!(lock_file.contains("\"1.1.0\"") && !lock_file.contains("hashicorp"), "{lock_file}");
}

#[test]
fn requirement_takes_values_from_the_environment_only_if_the_tool_is_named() {
    let mut fixture = Fixture::standard();
    fixture.cx.write("main.tf", requires_pin());
    fixture.cx.env_remove("PROVENDER_TOOL");
    fixture.cx.env("TF_VAR_pin", "1.1.0");

    for command in ["install", "lock"] {
        let outcome = fixture.run([command, "--platform", LINUX]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("--tool terraform"), "{outcome}");
        assert_eq!(fixture.lock_file(), None);
    }
    fixture.mirror(["--root", "."]).expect_failure(exit_code::NOT_FOUND, "depends on `TF_VAR_pin`");

    fixture.install(["--tool", "terraform"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));

    // The lock file now stands in for the value.
    fixture.mirror(["--root", "."]).expect_code(0);
    assert!(fixture.mirrored("net").join("1.1.0.json").exists());
}

#[test]
fn state_store_is_a_backend() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    fixture.cx.write("main.tf", "terraform {\n  state_store \"x_store\" {}\n}\n");

    let outcome = fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    assert!(outcome.stderr.contains("the state may need it"), "{outcome}");
}

#[test]
fn running_provider_is_not_installed() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", ""), ("acme/unpublished", "")]);
    fixture.cx.env("TF_REATTACH_PROVIDERS", format!("{{\"{HOST}/acme/unpublished\": {{}}}}"));

    let outcome = fixture.install([]).expect_code(0);

    assert!(
        outcome.stderr.contains("`TF_REATTACH_PROVIDERS` says that it is running"),
        "{outcome}"
    );
    assert!(!fixture.lock_file().unwrap().contains("unpublished"));
}

#[test]
fn providers_lock_reads_the_tests_in_another_directory() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", "");
    fixture.cx.write("setup/main.tf", required_providers([("acme/net", "")]));
    fixture.cx.write(
        "checks/a.tftest.hcl",
        "run \"a\" {\n  module {\n    source = \"./setup\"\n  }\n}\n",
    );

    fixture
        .run(["providers", "lock", "-test-directory=checks", "-platform=linux_amd64"])
        .expect_code(0);

    assert!(fixture.lock_file().unwrap().contains("acme/net"));
}
