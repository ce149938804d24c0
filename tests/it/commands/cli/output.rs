//! The forms of output: JSON, quiet, verbose, coloured.

use std::collections::BTreeSet;

use insta::assert_snapshot;
use provender_foundation::address::Platform;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::provider::FIXED_PLATFORMS;
use serde_json::json;

#[test]
fn mirror_json_lists_packages_and_summary() {
    let fixture = Fixture::standard();
    let outcome = fixture.mirror(["--json", NET]).expect_code(0);

    let size = fixture.registry.archive_bytes("acme/net", "2.0.0", LINUX).len();
    assert_eq!(
        outcome.json(),
        json!({
            "format_version": "1.0",
            "command": "mirror",
            "result": {
                "dry_run": false,
                "packages": [{
                    "kind": "provider",
                    "address": NET,
                    "version": "2.0.0",
                    "platform": LINUX,
                    "action": "mirrored",
                    "verdict": "signed",
                    "signed_by": "[KEY]",
                    "size": size,
                }],
                "summary": { "mirrored": 1, "failed": 0, "bytes": size },
            },
            "warnings": [],
            "errors": [],
        })
    );
}

#[test]
fn install_json_reports_installed_and_kept_packages() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let document = fixture.install(["--json"]).expect_code(0).json();
    assert_eq!(document["command"], "install");
    assert_eq!(document["result"]["packages"][0]["action"], "installed");
    assert_eq!(document["result"]["packages"][0]["verdict"], "signed");
    assert_eq!(document["result"]["summary"]["installed"], 1);

    let document = fixture.install(["--json"]).expect_code(0).json();
    assert_eq!(document["result"]["packages"][0]["action"], "kept");
    assert_eq!(document["result"]["summary"]["kept"], 1);
}

#[test]
fn dry_run_json_reports_planned_downloads() {
    let document = Fixture::standard().mirror(["--json", "--dry-run", NET]).expect_code(0).json();
    assert_eq!(document["result"]["packages"][0]["action"], "would_fetch");
    assert!(
        document["result"]["packages"][0]["size"].as_u64().is_some_and(|size| size > 0),
        "{document}"
    );
    assert_eq!(document["result"]["summary"]["would_fetch"], 1);
}

#[test]
fn partial_failure_as_json_has_packages_and_error() {
    let good = ProviderSpec::new("acme/good").version("1.0.0");
    let bad = ProviderSpec::new("acme/bad").version("1.0.0").tampered();
    let fixture = Fixture::with_providers([good, bad]);
    let bad = "registry.example.test/acme/bad";
    let good = "registry.example.test/acme/good";

    let outcome = fixture.mirror(["--json", bad, good]).expect_code(exit_code::VERIFICATION);
    let document = outcome.json();

    let actions: Vec<_> = document["result"]["packages"]
        .as_array()
        .unwrap()
        .iter()
        .map(|package| package["action"].as_str().unwrap())
        .collect();
    assert_eq!(actions, ["failed", "mirrored"]);
    assert_eq!(document["errors"][0]["kind"], "verification");
    assert_eq!(document["errors"][0]["exit_code"], exit_code::VERIFICATION);
    assert_eq!(
        document["result"]["packages"][0]["error"]["message"],
        document["errors"][0]["message"]
    );
    assert_eq!(document["result"]["summary"]["failed"], 1);
}

#[test]
fn errors_are_reported_as_json() {
    let fixture = Fixture::standard();
    for (arguments, kind, code) in [
        (
            &["mirror", "--to", "m", "registry.example.test/acme/dns"][..],
            "not_found",
            exit_code::NOT_FOUND,
        ),
        (&["versions", "registry.example.test/acme/dns"], "not_found", exit_code::NOT_FOUND),
        (&["versions", "registry.example.test/acme/net@x"], "usage", exit_code::USAGE),
        (&["install"], "local", exit_code::LOCAL),
    ] {
        let outcome = fixture.cx.run(arguments.iter().copied().chain(["--json"]));
        let outcome = outcome.expect_code(code);

        let document = outcome.json();
        assert_eq!(document["format_version"], "1.0", "{outcome}");
        assert_eq!(document["command"], arguments[0]);
        assert_eq!(document["errors"][0]["kind"], kind);
        assert_eq!(document["errors"][0]["exit_code"], code);
        for member in ["message", "causes", "hints"] {
            assert!(!document["errors"][0][member].is_null(), "{outcome}");
        }
        assert!(!outcome.stderr.contains("error:"), "{outcome}");
    }
}

#[test]
fn usage_errors_are_reported_as_json() {
    let fixture = Fixture::standard();
    let outcome = fixture.run(["versions", "--json"]).expect_code(exit_code::USAGE);
    let document = outcome.json();
    assert_eq!(document["errors"][0]["kind"], "usage");
    assert_eq!(document["errors"][0]["exit_code"], exit_code::USAGE);
    let message = "the following required arguments were not provided: <ADDRESS>";
    assert_eq!(document["errors"][0]["message"], message);
    assert_eq!(outcome.stderr, "");

    let help = fixture.run(["--json", "--help"]).expect_code(0);
    assert!(help.stdout.contains("Usage:"), "{help}");
}

#[test]
fn quiet_prints_only_the_result() {
    let net =
        ProviderSpec::new("acme/net").platforms(FIXED_PLATFORMS).version("1.0.0").warning("old");
    let fixture = Fixture::with_providers([net]);

    assert_snapshot!(fixture.mirror(["-q", NET]), @"
    code: 0
    --- stdout
    --- stderr
    ");

    assert_snapshot!(fixture.run(["versions", "-q", NET]), @"
    code: 0
    --- stdout
    version  protocols  platforms
    1.0.0    5.0        darwin_arm64, linux_amd64
    --- stderr
    ");
}

#[test]
fn verbose_shows_the_requests() {
    let fixture = Fixture::standard();
    let outcome = fixture.mirror(["-v", NET]).expect_code(0);
    for path in [
        "/v1/providers/acme/net/versions",
        "/v1/providers/acme/net/2.0.0/download/linux/amd64",
        "terraform-provider-net_2.0.0_SHA256SUMS",
        "terraform-provider-net_2.0.0_linux_amd64.zip",
    ] {
        assert!(outcome.stderr.contains(path), "{path} is not in\n{outcome}");
    }

    let quiet = fixture.mirror([NET]).expect_code(0);
    assert!(!quiet.stderr.contains("/v1/providers/"), "{quiet}");
}

#[test]
fn verbose_lines_start_with_their_package() {
    let fixture = registry_with_remote_module().locking_only_linux();
    fixture.cx.write("main.tf", remote_module_call() + &required_providers([("acme/dns", "")]));
    let outcome = fixture.install(["-v"]).expect_code(0);

    for (text, label) in [
        ("/acme/far/any/versions`", "registry.example.test/acme/far/any"),
        ("/module.zip`", "registry.example.test/acme/far/any"),
        ("/acme/net/versions`", "acme/net"),
        ("/acme/dns/versions`", "acme/dns"),
        ("/acme/net/1.0.0/download/", "acme/net 1.0.0 linux_amd64"),
        ("/acme/dns/1.0.0/download/", "acme/dns 1.0.0 linux_amd64"),
        ("-net_1.0.0_linux_amd64.zip`", "acme/net 1.0.0 linux_amd64"),
        ("-dns_1.0.0_linux_amd64.zip`", "acme/dns 1.0.0 linux_amd64"),
        // These come from the blocking pool.
        ("the files of `registry.example.test/acme/net`", "acme/net 1.0.0 linux_amd64"),
        ("the files of `registry.example.test/acme/dns`", "acme/dns 1.0.0 linux_amd64"),
    ] {
        let lines = outcome.stderr.lines().filter(|line| line.contains(text));
        let labels: BTreeSet<_> = lines.map(|line| line.split(": ").next().unwrap()).collect();
        assert_eq!(labels, BTreeSet::from([label]), "{text} in\n{outcome}");
    }
}

#[test]
fn labels_are_coloured_only_on_request() {
    let mut fixture = Fixture::standard();
    let absent = "registry.example.test/acme/dns";

    let plain = fixture.run(["versions", absent]).expect_code(exit_code::NOT_FOUND);
    assert!(!plain.stderr.contains('\u{1b}'), "{plain}");

    let coloured =
        fixture.run(["versions", "--color", "always", absent]).expect_code(exit_code::NOT_FOUND);
    assert!(coloured.stderr.starts_with("\u{1b}[31;1merror:\u{1b}[0m "), "{coloured}");
    assert_eq!(coloured.stdout, "");

    fixture.cx.env("CLICOLOR_FORCE", "1");
    let forced = fixture.run(["versions", absent]);
    assert_eq!(forced.stderr, coloured.stderr);

    fixture.cx.env("NO_COLOR", "1");
    assert_eq!(fixture.run(["versions", absent]).stderr, plain.stderr);

    let listing = fixture.run(["versions", "--color", "always", NET]).expect_code(0);
    assert!(!listing.stdout.contains('\u{1b}'), "{listing}");
}

#[cfg(unix)]
#[test]
fn output_that_cannot_be_written_is_a_failure() {
    let fixture = Fixture::standard();
    // Every write to a socket without a peer fails.
    let socket = std::os::unix::net::UnixDatagram::unbound().unwrap();

    let mut command = fixture.cx.command(["versions", NET, "--json"]);
    let output = command.stdout(std::os::fd::OwnedFd::from(socket)).output().unwrap();

    assert_eq!(output.status.code(), Some(1));
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(stderr.starts_with("error: cannot write to standard output\n"), "{stderr}");
}

#[test]
fn untrusted_text_stays_on_one_line_and_is_truncated() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let forged = format!("moved\nerror: forged {}", "x".repeat(9999));
    let fixture = Fixture::with_providers([net.warning(&forged)]);

    let outcome = fixture.run(["versions", NET]).expect_code(0);
    let start =
        format!("warning: the registry has a warning about `{NET}`: moved error: forged xxx");
    assert!(outcome.stderr.starts_with(&start), "{outcome}");
    assert!(outcome.stderr.len() < 700, "{outcome}");
}

#[test]
fn change_names_a_platform_unless_it_is_that_of_this_machine() {
    let current = Platform::current().to_string();
    let net = ProviderSpec::new("acme/net").version("1.0.0").platforms([&*current, "plan9_arm"]);
    let fixture = Fixture::with_providers([net]);

    for (platform, suffix) in [(&*current, ""), ("plan9_arm", " (plan9_arm)")] {
        // The filters of the tests would remove the usual platform.
        let arguments = ["mirror", NET, "--to", platform, "--platform", platform];
        let output = fixture.cx.command(arguments).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stderr), format!("+ {NET} 1.0.0{suffix}\n"));
    }
}
