//! `install` and what counts as required: modules, state, unused entries.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::fixtures::basic::{Fixture, lock_header, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX};
use serde_json::json;

fn two_providers() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0");
    let dns = ProviderSpec::new("acme/dns").version("1.0.0");
    Fixture::with_providers([net, dns])
}

/// The addresses in the lock file, without host.
fn locked(fixture: &Fixture) -> Vec<String> {
    let text = fixture.lock_file().unwrap_or_default();
    let start = format!("provider \"{HOST}/");
    let addresses = text.lines().filter_map(|line| line.strip_prefix(&start));
    addresses.map(|rest| rest.trim_end_matches("\" {").to_owned()).collect()
}

#[test]
fn entries_that_nothing_requires_are_dropped() {
    let fixture = two_providers();
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/dns", "acme/net"]);

    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/net"]);
}

#[test]
fn entries_stay_while_a_module_is_not_read() {
    let fixture = two_providers();
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    fixture.install([]).expect_code(0);

    let call = "module \"far\" {\n  source = \"acme/far/any\"\n}\n";
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]) + call);

    assert_snapshot!(fixture.install(["--providers-only"]), @"
    code: 0
    --- stdout
    kept 2 providers in [TIME]
    --- stderr
    warning: modules are not installed (`far`), so providers that only they require are left out
    ");
    assert_eq!(locked(&fixture), ["acme/dns", "acme/net"]);
}

#[test]
fn requirements_of_local_modules_count() {
    let fixture = two_providers().locking_only_linux();
    let call = "module \"near\" {\n  source = \"./near\"\n}\n";
    fixture.cx.write("main.tf", required_providers([("acme/net", ">= 1.0.0")]) + call);
    let inner = required_providers([("acme/net", "< 2.0.0"), ("acme/dns", "")]);
    fixture.cx.write("near/main.tf", inner);

    assert_snapshot!(fixture.install(["-j1"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 2 providers in [TIME]
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    + registry.example.test/acme/net 1.0.0
    ");

    let expected = lock_header("terraform")
        + &fixture.lock_block("acme/dns", "1.0.0", "")
        + &fixture.lock_block("acme/net", "1.0.0", ">= 1.0.0, < 2.0.0");
    assert_eq!(fixture.lock_file(), Some(expected));
}

/// A state that uses `acme/dns`.
fn state_of_dns() -> String {
    json!({
        "version": 4,
        "terraform_version": "1.11.4",
        "serial": 1,
        "lineage": "0",
        "outputs": {},
        "resources": [{
            "mode": "managed",
            "type": "dns_zone",
            "name": "a",
            "provider": format!("provider[\"{HOST}/acme/dns\"]"),
            "instances": [],
        }],
    })
    .to_string()
}

#[test]
fn providers_of_a_local_state_count() {
    let fixture = two_providers();
    fixture.root([("acme/net", "2.0.0")]);
    fixture.cx.write("terraform.tfstate", state_of_dns());

    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/dns", "acme/net"]);
}

#[test]
fn state_of_the_selected_workspace_counts_and_no_other() {
    let fixture = two_providers();
    fixture.root([("acme/net", "2.0.0")]);
    fixture.cx.write("terraform.tfstate", state_of_dns());
    fixture.cx.write(".terraform/environment", "blue");

    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/net"]);

    fixture.cx.write("terraform.tfstate.d/blue/terraform.tfstate", state_of_dns());
    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/dns", "acme/net"]);
}

#[test]
fn tofu_reads_a_state_made_by_terraform_as_its_own() {
    let mut fixture = two_providers();
    let hosts = ["registry.terraform.io", "registry.opentofu.org"];
    let blocks = hosts.map(|host| fixture.registry.host_block(host));
    fixture.cx.config(&blocks.concat());
    fixture.cx.env("PROVENDER_TOOL", "tofu");
    let state = state_of_dns().replace(HOST, hosts[0]);
    fixture.cx.write("terraform.tfstate", state);

    let install = |fixture: &Fixture, source: &str| {
        let configuration = format!(
            "terraform {{\n  required_providers {{\n    dns = {{ source = \"{source}\" }}\n  }}\n}}\n"
        );
        fixture.cx.write("main.tf", configuration);
        fixture.cx.write(".terraform.lock.hcl", "");
        fixture.install([]).expect_code(0);
        let lock = fixture.lock_file().unwrap();
        hosts.map(|host| lock.contains(&format!("\"{host}/acme/dns\"")))
    };

    assert_eq!(install(&fixture, "acme/dns"), [false, true]);
    let full = format!("{}/acme/dns", hosts[0]);
    assert_eq!(install(&fixture, &full), [true, false]);

    let variable = "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION";
    fixture.cx.env(variable, "0");
    assert_eq!(install(&fixture, "acme/dns"), [true, true]);
}

#[test]
fn entries_stay_while_a_backend_keeps_the_state() {
    let fixture = two_providers();
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    fixture.install([]).expect_code(0);

    let backend = "terraform {\n  backend \"http\" {}\n}\n";
    fixture.cx.write("main.tf", required_providers([("acme/net", "")]) + backend);
    fixture.install([]).expect_code(0);
    assert_eq!(locked(&fixture), ["acme/dns", "acme/net"]);
}

#[test]
fn root_module_without_requirements_needs_nothing() {
    let fixture = two_providers();
    fixture.cx.write("main.tf", "locals {}\n");

    assert_snapshot!(fixture.install([]), @"
    code: 0
    --- stdout
    nothing to do
    --- stderr
    ");

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn directory_without_configuration_is_refused() {
    assert_snapshot!(two_providers().install([]), @"
    code: 1
    --- stdout
    --- stderr
    error: `.` contains no configuration files

    hint: add `--recursive` for all root modules below, or choose one with `--chdir DIR`
    ");
}

#[test]
fn configuration_that_does_not_parse_is_reported_with_its_line() {
    let fixture = two_providers();
    fixture.cx.write("main.tf", "terraform {\n  required_providers {\n");
    assert_snapshot!(fixture.install([]), @"
    code: 1
    --- stdout
    --- stderr
    error: the configuration in `.` is invalid
      main.tf:2:22: syntax error: this bracket is not closed
        |
      2 |   required_providers {
        |                      ^
    ");
}

#[test]
fn each_problem_of_a_configuration_shows_its_line() {
    let fixture = Fixture::standard();
    let call = "module \"net\" {\n  source  = \"./net\"\n  version = \"1.0\"\n}\n";
    fixture.cx.write("main.tf", format!("{call}\nmodule \"dns\" {{}}\n"));

    assert_snapshot!(fixture.install([]), @r#"
    code: 1
    --- stdout
    --- stderr
    error: the configuration in `.` is invalid
      main.tf:3:3: the module call `net` has a `version`, but its source is not a registry address
        |
      3 |   version = "1.0"
        |   ^^^^^^^
      main.tf:6:1: the module call `dns` has no `source`
        |
      6 | module "dns" {}
        | ^^^^^^

    hint: remove `version`, since a local module has none
    "#);
}

#[test]
fn builtin_provider_is_never_requested() {
    let fixture = two_providers();
    let builtin = "resource \"terraform_data\" \"a\" {}\n";
    fixture.cx.write("main.tf", builtin);
    fixture.install([]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn locked_prerelease_stays_if_only_the_state_needs_it() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net")
        .version("1.0.0")
        .version("2.0.0-rc1")]);
    fixture.root([("acme/net", "2.0.0-rc1")]);
    fixture.install([]).expect_code(0);
    let lock = fixture.lock_file();

    fixture.cx.write("main.tf", "");
    let provider = format!("provider[\"{HOST}/acme/net\"]");
    let state = json!({"version": 4, "resources": [{"provider": provider}]});
    fixture.cx.write("terraform.tfstate", state.to_string());

    for command in ["install", "install --locked", "lock --check", "verify"] {
        fixture.cx.run(command.split(' ').chain(["--platform", LINUX])).expect_code(0);
        assert_eq!(fixture.lock_file(), lock, "{command}");
    }

    fixture.install(["--upgrade"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.0.0\""));
}
