//! The `deny` block that `mirror` suggests for old and broken releases.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, Reply, Signing, exit_code};

use crate::commands::mirror::old_releases::listed;

/// The `deny` block in the hints, if there is one.
fn suggested_block(outcome: &Outcome) -> Option<&str> {
    outcome.stderr.split('`').find(|literal| literal.starts_with("deny \""))
}

#[test]
fn suggested_deny_block_makes_the_next_run_succeed() {
    let old = || ProviderSpec::new("acme/net").version("1.0.0");
    let archive = paths::archive("acme/net", "1.0.0", LINUX);
    let sums = paths::sums("acme/net", "1.0.0");
    let metadata = paths::download("acme/net", "1.0.0", LINUX);

    for (old, refused, code) in [
        (old().tampered(), None, exit_code::VERIFICATION),
        (old().signing(Signing::UntrustedKey), None, exit_code::VERIFICATION),
        (old().platforms(["darwin_arm64"]), None, exit_code::NOT_FOUND),
        (old(), Some((&archive, 404)), exit_code::REMOTE),
        (old(), Some((&archive, 403)), exit_code::AUTHENTICATION),
        (old(), Some((&sums, 404)), exit_code::REMOTE),
        (old(), Some((&metadata, 410)), exit_code::REMOTE),
    ] {
        let fixture = Fixture::with_providers([old.version("2.0.0")]);
        if let Some((path, status)) = refused {
            fixture.registry.fault(path, Fault::status(status));
        }

        let outcome = fixture.mirror([NET, "--all-versions"]).expect_code(code);
        let block = suggested_block(&outcome).unwrap_or_else(|| panic!("{outcome}"));
        fixture.cx.write("provender.hcl", format!("{block}\n"));

        fixture.mirror([NET, "--all-versions"]).expect_code(0);
        assert_eq!(listed(&fixture), ["2.0.0"]);
    }
}

#[test]
fn deny_block_is_not_suggested_if_it_would_not_help() {
    let named = format!("{NET}@1.0.0");
    for (address, broken, status) in [
        (NET, &["1.0.0"][..], 503),
        (NET, &["1.0.0", "1.1.0", "2.0.0"], 403),
        (named.as_str(), &["1.0.0"], 403),
    ] {
        let fixture = Fixture::standard();
        for version in broken {
            let archive = paths::archive("acme/net", version, LINUX);
            fixture.registry.fault(&archive, Fault::status(status));
        }

        let outcome = fixture.mirror([address, "--all-versions"]);

        assert_ne!(outcome.code, 0, "{outcome}");
        assert_eq!(suggested_block(&outcome), None, "{outcome}");
    }
}

#[test]
fn deny_block_is_suggested_for_an_old_module() {
    let fixture = registry_with_app_module();
    fixture.registry.route("/v1/modules/acme/app/any/0.9.0/module.zip", Reply::status(404));

    let outcome =
        fixture.mirror([&app_address(), "--all-versions"]).expect_code(exit_code::NOT_FOUND);
    let block = suggested_block(&outcome).unwrap_or_else(|| panic!("{outcome}"));
    fixture.cx.write("provender.hcl", format!("{block}\n"));

    fixture.mirror([&app_address(), "--all-versions"]).expect_code(0);
}
