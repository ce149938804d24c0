//! `check` applies the age rules to releases that were locked without them.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;

use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::versioned_call;
use provender_test_support::{ProviderSpec, Reply, exit_code};

const WEEK: &str = "min_age = \"7d\"\n";

#[test]
fn check_fails_for_a_locked_provider_that_is_too_new() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").age(Duration::from_hours(1));
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "1.0.0")]);
    run_line(&fixture, "lock").expect_code(0);
    run_line(&fixture, "mirror --root . --to mirror").expect_code(0);

    let allow = format!("allow \"{HOST}/acme/net@1.0.0\" {{}}");
    for rule in [WEEK, "not_after = \"2020-01-01\""] {
        fixture.cx.write("provender.hcl", rule);
        for line in ["check", "check --mirror mirror"] {
            run_line(&fixture, line).expect_failure(exit_code::NOT_FOUND, &allow);
        }
        for line in ["install --locked", "lock --check", "verify --registry"] {
            run_line(&fixture, line).expect_code(0);
        }
    }

    for exception in [allow, format!("provider \"{HOST}/acme/*\" {{ min_age = \"0d\" }}")] {
        fixture.cx.write("provender.hcl", format!("{WEEK}{exception}"));
        run_line(&fixture, "check").expect_code(0);
    }

    fixture.cx.write("provender.hcl", WEEK);
    run_line(&fixture, "check --min-age 0d").expect_code(0);
    fixture.cx.write("main.tf", "terraform {\n  backend \"http\" {}\n}\n");
    run_line(&fixture, "check").expect_code(0);
}

#[test]
fn check_goes_by_the_date_of_a_module_only_if_its_registry_states_it() {
    for (date, expected) in [(Some(Timestamp::now()), exit_code::NOT_FOUND), (None, 0)] {
        let fixture = registry_with_remote_module();
        publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", "")]);
        let versions = json!([{ "version": "1.0.0" }, { "version": "1.1.0", "discovered": date }]);
        let list = Reply::json(&json!({ "modules": [{ "versions": versions }] }));
        fixture.registry.route("/v1/modules/acme/far/any/versions", list);

        // The second run assumes that an undated version has appeared since the first.
        let address = format!("{HOST}/acme/far/any");
        for version in ["1.0.0", "1.1.0"] {
            run_line(&fixture, &format!("mirror {address}@{version} --to mirror")).expect_code(0);
        }
        fixture.cx.write("main.tf", versioned_call("far", &address, "1.1.0"));
        fixture.cx.write("provender.hcl", WEEK);
        run_line(&fixture, "lock --mirror mirror")
            .expect_failure(exit_code::NOT_FOUND, "held back");
        run_line(&fixture, "lock --min-age 0d").expect_code(0);

        run_line(&fixture, "check").expect_code(expected);
        run_line(&fixture, "check --mirror mirror --offline").expect_code(expected);
    }
}

#[test]
fn hint_of_check_leads_back_to_the_older_release() {
    for constraint in ["1.1.0", "~> 1.0", ">= 1.1"] {
        let fixture = registry_with_remote_module();
        let net = ProviderSpec::new("acme/net").version("1.0.0").age(Duration::from_hours(1000));
        fixture.registry.publish(&net.version("1.1.0").age(Duration::from_hours(1)));
        publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", "")]);
        let versions = json!([
            { "version": "1.0.0", "discovered": "2020-01-01T00:00:00Z" },
            { "version": "1.1.0", "discovered": Timestamp::now() },
        ]);
        let list = Reply::json(&json!({ "modules": [{ "versions": versions }] }));
        fixture.registry.route("/v1/modules/acme/far/any/versions", list);

        fixture.root([("acme/net", constraint)]);
        fixture
            .cx
            .write("far.tf", versioned_call("far", &format!("{HOST}/acme/far/any"), constraint));
        run_line(&fixture, "lock").expect_code(0);
        fixture.cx.write("provender.hcl", WEEK);

        let failure = run_line(&fixture, "check").expect_code(exit_code::NOT_FOUND);
        for release in [format!("{HOST}/acme/net@1.0.0"), format!("{HOST}/acme/far/any@1.0.0")] {
            let line = format!("upgrade --recursive {release} --allow-downgrade");
            assert!(failure.stderr.contains(&line), "{failure}");
            run_line(&fixture, &line).expect_code(0);
        }

        run_line(&fixture, "check").expect_code(0);
    }
}
