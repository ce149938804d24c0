//! The shim asks its tool for the version and the platform, and acts on them.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use provender_test_support::fixtures::basic::{Fixture, write_binary_tool, write_program};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, current_platform, portable_provider,
};

use super::exec;

const VARIABLE: &str = "TF_REATTACH_PROVIDERS";

fn fixture() -> Fixture {
    let fixture = Fixture::with_providers([portable_provider("acme/net").version("1.0.0")]);
    fixture.root([("acme/net", "")]);
    fixture
}

/// Installs a `terraform` that prints [`VARIABLE`] for all commands but `version`.
fn write_tool(fixture: &Fixture, version: &str, platform: &str) {
    let version = format!("printf 'Terraform v{version}\\non {platform}\\n'");
    let print = format!("printf %s \"${{{VARIABLE}:-null}}\"");
    write_binary_tool(
        fixture,
        &[("version", &version), ("init", &print), ("plan", &print), ("fmt", &print)],
    );
}

fn variable(fixture: &Fixture, command: &str) -> Value {
    let outcome = exec(fixture, &format!("terraform {command}")).expect_code(0);
    serde_json::from_str(&outcome.stdout).unwrap()
}

#[test]
fn providers_are_installed_for_the_platform_of_the_tool() {
    let fixture = fixture();
    write_tool(&fixture, "1.15.0", FOREIGN_PLATFORMS[0]);
    exec(&fixture, "terraform init").expect_code(0);

    let files = fixture.names(&format!(".terraform/providers/{HOST}/acme/net/1.0.0"));
    let platforms: BTreeSet<_> = files.iter().filter_map(|file| file.split('/').next()).collect();
    assert_eq!(platforms, [FOREIGN_PLATFORMS[0]].into());
}

#[test]
fn only_a_tested_release_skips_providers() {
    for (version, is_skipped) in [("1.15.2", true), ("1.16.0-dev", false), ("1.11.0", true)] {
        let fixture = fixture();
        write_tool(&fixture, version, &current_platform());

        assert_eq!(variable(&fixture, "init").is_object(), is_skipped, "{version}");
        assert_eq!(variable(&fixture, "plan"), Value::Null);
    }
}

#[test]
fn only_terragrunt_itself_gets_the_remembered_version() {
    let fixture = fixture();
    let version = "printf 'Terraform v1.15.2\\non linux_amd64\\n+ provider\\n'";
    write_binary_tool(&fixture, &[("version", version)]);

    // The shell that stands for the tool rejects `-version`.
    write_program(&fixture, "bin/terragrunt", "terraform -version");
    let outcome = exec(&fixture, "terragrunt init").expect_code(0);
    assert_eq!(outcome.stdout, "Terraform v1.15.2\non linux_amd64\n");

    write_program(&fixture, "bin/terragrunt", "TG_CTX_HOOK_NAME=a terraform -version");
    for command in ["terragrunt init", "terraform -version"] {
        assert!(!exec(&fixture, command).stdout.contains("Terraform"), "{command}");
    }
}

#[test]
fn wrapper_gets_no_shortcut() {
    let fixture = fixture();
    let script = format!(
        "[ $1 = version ] && exec printf 'Terraform v1.15.0\\non {}\\n'\necho \"[${VARIABLE}$XDG_DATA_DIRS]\"",
        current_platform()
    );
    write_program(&fixture, "bin/terraform", &script);

    assert_eq!(exec(&fixture, "terraform init").expect_code(0).stdout, "[]\n");
}

#[test]
fn child_of_init_keeps_only_the_entries_of_the_user() {
    let mut fixture = fixture();
    write_tool(&fixture, "1.15.0", &current_platform());
    let own = json!({ "acme/debugged": { "Pid": 7 } });

    fixture.cx.env(VARIABLE, own.to_string());
    let inherited = variable(&fixture, "init");
    let names: Vec<_> = inherited.as_object().unwrap().keys().collect();
    assert_eq!(names, ["acme/debugged", &format!("{HOST}/acme/net")]);

    fixture.cx.env(VARIABLE, inherited.to_string());
    fixture.root_in("other", [("acme/net", "")]);
    fixture.cx.write("other/init", "");
    exec(&fixture, "-C other terraform init").expect_code(0);
    assert!(fixture.cx.read("other/.terraform.lock.hcl").contains("acme/net"));

    for command in ["plan", "fmt"] {
        assert_eq!(variable(&fixture, command), own);
    }
}

#[test]
fn invalid_variable_reaches_the_tool_unchanged() {
    let mut fixture = fixture();
    write_tool(&fixture, "1.15.0", &current_platform());
    fixture.cx.env(VARIABLE, "[1]");

    assert_eq!(variable(&fixture, "init"), json!([1]));
}
