//! A CLI configuration that the tools read is read, or is an error.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;

/// A root module, and a CLI configuration that allows only an empty mirror and ends with `more`.
fn fixture(more: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.cx.write("mirror/README", "");

    let host = fixture.registry.host_block(HOST);
    let methods = "provider_installation {\n  filesystem_mirror { path = \"mirror\" }\n}";
    fixture.cx.config(&format!("{host}\n{methods}\n{more}\n"));
    fixture
}

#[test]
fn unusual_syntax_keeps_the_installation_methods() {
    for more in [
        "credentials \"example.test\" {\n  token = <<EOT\nabc\nEOT\n}",
        "credentials \"example.test\" {\n  token = <<-EOT\n    abc\n    EOT\n}",
        "credentials \"example.test\" { token = \"\\x41\\102\" }",
        "credentials \"example.test\" { id = 0x1F }",
        "credentials \"example.test\" { scopes = [\"a\",, \"b\"] }",
    ] {
        let fixture = fixture(more);
        let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);

        assert!(!outcome.stderr.contains("warning"), "{outcome}");
        assert!(fixture.registry.request_lines().is_empty(), "{more}");
    }
}

#[test]
fn mistake_that_the_tools_overlook_is_an_error() {
    for more in ["host \"example.test\" \"second\" {}", "other { value = } }", "other = 1e"] {
        let fixture = fixture(more);
        fixture.install([]).expect_failure(exit_code::LOCAL, "cannot read the CLI configuration");

        assert!(fixture.registry.request_lines().is_empty(), "{more}");
    }
}

#[test]
fn file_that_the_tools_ignore_stays_a_warning() {
    let fixture = fixture("other = word");
    fixture.cx.write("main.tf", "");

    let outcome = fixture.install([]).expect_code(0);
    assert!(outcome.stderr.contains("all settings in this file are ignored"), "{outcome}");
}

#[test]
fn plugin_cache_that_expands_to_nothing_is_not_set() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    let host = fixture.registry.host_block(HOST);
    fixture.cx.config(&format!("{host}\nplugin_cache_dir = \"$NOT_SET${{NEITHER}}\"\n"));

    let outcome = fixture.install([]).expect_code(0);

    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    assert!(!fixture.cx.work_dir().join(HOST).exists());
}

#[cfg(unix)]
#[test]
fn pipe_is_refused_but_the_null_device_is_empty() {
    let mut fixture = Fixture::standard();
    fixture.cx.write("main.tf", "");

    fixture.cx.env("TF_CLI_CONFIG_FILE", "/dev/stdin");
    let outcome = fixture.cx.spawn_interactive(["install"]).wait();
    outcome.expect_failure(exit_code::LOCAL, "write the settings to a file");

    fixture.cx.env("TF_CLI_CONFIG_FILE", "/dev/null");
    fixture.install([]).expect_code(0);
}
