//! The shim asks its tool for the version and the platform, and acts on them.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use provender_test_support::fixtures::basic::{Fixture, write_program};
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
    let script = format!(
        "[ \"$1\" = version ] && exec printf 'Terraform v{version}\\non {platform}\\n'\n\
         printf %s \"${{{VARIABLE}:-null}}\""
    );
    write_program(fixture, "bin/terraform", &script);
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
fn only_a_tested_release_skips_providers_and_a_script_is_asked_each_time() {
    let fixture = fixture();

    for (version, is_skipped) in [("1.15.2", true), ("1.16.0-dev", false), ("1.11.0", true)] {
        write_tool(&fixture, version, &current_platform());

        assert_eq!(variable(&fixture, "init").is_object(), is_skipped, "{version}");
        assert_eq!(variable(&fixture, "plan"), Value::Null);
    }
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
    exec(&fixture, "terraform -chdir=other init").expect_code(0);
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
