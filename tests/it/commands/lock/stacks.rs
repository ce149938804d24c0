//! Terraform Stacks, which have one lock file for all components.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};

/// A stack that allows `acme/net` 1.x, with a component that has the given constraint.
fn stack(constraint: &str) -> Fixture {
    let fixture = Fixture::standard();
    let providers = format!(
        "required_providers {{\n  net = {{ source = \"{HOST}/acme/net\", version = \"~> 1.0\" }}\n}}\n\
         provider \"net\" \"this\" {{\n  config {{}}\n}}\n"
    );
    fixture.cx.write("providers.tfstack.hcl", providers);

    let components = "component \"app\" {\n  source = \"./app\"\n  inputs = { a = var.a }\n}\n";
    fixture.cx.write("components.tfcomponent.hcl", components);
    fixture.root_in("app", [("acme/net", constraint)]);
    fixture
}

#[test]
fn stack_gets_one_lock_file_in_the_format_of_terraform_stacks() {
    let fixture = stack("!= 1.1.0");

    fixture.run(["lock", "--recursive", "--platform", LINUX]).expect_code(0);

    let lock = fixture.cx.read(".terraform.lock.hcl");
    let header = "# This file is maintained automatically by \"terraform stacks providers lock\".";
    assert!(lock.starts_with(header), "{lock}");
    assert!(lock.contains("  version = \"1.0.0\"\n  hashes = ["), "{lock}");
    assert_eq!(fixture.names("app"), ["main.tf"]);

    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
    fixture.run(["install", "--recursive", "--platform", LINUX]).expect_code(0);
    assert!(!fixture.cx.work_dir().join(".terraform").exists());
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);

    fixture.root_in("app", [("acme/net", "")]);
    let outdated = fixture.run(["outdated", "--json"]).expect_code(0).result();
    assert_eq!(outdated["outdated"][0]["allowed"], "1.1.0");
    let mirrored = fixture.mirror(["--recursive", "--json"]).expect_code(0).result();
    assert_eq!(mirrored["packages"][0]["version"], "1.0.0");
}

#[test]
fn component_can_be_in_the_directory_of_a_stack() {
    let fixture = stack("");
    let block =
        |kind: &str, source: &str| format!("{kind} \"{kind}\" {{ source = \"{source}\" }}\n");
    fixture.cx.write("more.tfcomponent.hcl", block("component", "./") + &block("stack", "./child"));
    fixture.cx.write("child/main.tfcomponent.hcl", block("component", "../"));
    fixture.root([("acme/net", "!= 1.1.0")]);

    fixture.run(["lock", "--recursive", "--platform", LINUX]).expect_code(0);
    assert!(fixture.cx.read(".terraform.lock.hcl").contains("\"1.0.0\""));
    assert_eq!(fixture.names("child"), ["main.tfcomponent.hcl"]);
}
