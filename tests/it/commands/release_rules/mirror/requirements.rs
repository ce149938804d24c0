//! `mirror`, `mirror verify` and `mirror prune` with required versions that are denied or too new.

use provender_test_support::fixtures::basic::{CONFIG, Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, exit_code};
use serde_json::{Value, json};

use crate::commands::mirror::project_requirements::{block, listed_versions};

fn base() -> String {
    format!("{HOST}/acme/base/any")
}

/// A mirror with all versions of a provider and a module, and a root module with a minimum age.
/// Version 1.0.0 of each is old, and the others have the date `released`.
fn with_release_dates(released: Option<&str>) -> Fixture {
    let fixture = registry_with_app_module();
    fixture.registry.publish(&ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0"));
    fixture.mirror([&format!("{HOST}/acme/net"), &base(), "--all-versions"]).expect_code(0);
    expire_requests(&fixture);

    for (kind, addr) in [("provider", format!("{HOST}/acme/net")), ("module", base())] {
        let path = format!("mirror/catalogs/{kind}s/{addr}.json");
        let mut catalog: Value = serde_json::from_str(&fixture.cx.read(&path)).unwrap();
        for entry in catalog["entries"].as_array_mut().unwrap() {
            let release = &mut entry["contents"][kind];
            let is_old = release["version"] == "1.0.0";
            release["released"] =
                json!(if is_old { Some("2020-01-01T00:00:00Z") } else { released });
        }
        fixture.cx.write(&path, catalog.to_string());
    }

    fixture.root_in("provider", [("acme/net", ">= 1.0.0")]);
    fixture.cx.write("module/main.tf", format!("module \"m\" {{ source = \"{}\" }}\n", base()));
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    fixture
}

#[test]
fn block_whose_versions_are_denied_fails_neither_command() {
    for (kind, addr) in [("provider", format!("{HOST}/acme/dns")), ("module", app_address())] {
        let fixture = registry_with_app_module();
        let denied = format!("{kind} \"{addr}\" {{}}\ndeny \"{addr}\" {{}}\n");
        fixture.cx.write("provender.hcl", block("1.0.0") + &denied);

        fixture.mirror(["--recursive"]).expect_code(0);
        let outcome = run_line(&fixture, "mirror verify mirror -r").expect_code(0);

        assert!(outcome.stderr.contains(&format!("skipped `{addr}`")), "{outcome}");
    }
}

#[test]
fn hints_for_a_denied_locked_version_name_what_repairs_it() {
    let fixture = Fixture::standard();
    fixture.root_in("prod", [("acme/net", ">= 1.0.0")]);
    fixture.root_in("test", [("acme/net", "1.0.0")]);
    run_line(&fixture, &format!("lock -r --platform {LINUX}")).expect_code(0);
    fixture.mirror(["-r"]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@2.0.0\" {{}}\n"));

    let upgrade = "upgrade --recursive --denied";
    let outcome = fixture.mirror(["-r", CONFIG]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains(upgrade), "{outcome}");

    let outcome = run_line(&fixture, "mirror verify mirror -r")
        .expect_failure(exit_code::DIFFERENCE, "replace a denied package");
    assert!(!outcome.stderr.contains("--fix"), "{outcome}");

    run_line(&fixture, &format!("{upgrade} --major")).expect_code(0);
    fixture.mirror(["-r"]).expect_code(0);
}

#[test]
fn verify_does_not_advise_fix_for_a_denied_module() {
    let fixture = registry_with_app_module();
    fixture
        .cx
        .write("prod/main.tf", format!("module \"m\" {{ source = \"{}\" }}\n", app_address()));
    run_line(&fixture, &format!("lock -r --platform {LINUX}")).expect_code(0);
    fixture.mirror(["-r"]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{}\" {{}}\n", app_address()));
    fixture
        .mirror(["-r", CONFIG])
        .expect_failure(exit_code::NOT_FOUND, "is denied (provender.hcl)");

    let outcome = run_line(&fixture, "mirror verify mirror -r").expect_code(exit_code::DIFFERENCE);
    assert!(!outcome.stderr.contains("--fix"), "{outcome}");
}

#[test]
fn verify_skips_a_block_whose_denial_the_mirror_has_not_recorded() {
    for (kind, addr) in [("provider", format!("{HOST}/acme/dns")), ("module", app_address())] {
        let fixture = registry_with_app_module();
        fixture.mirror([&format!("{HOST}/acme/net")]).expect_code(0);

        for (versions, denied, code) in [
            ("1.0.0", "@1.0.0", 0),
            (">= 0.1.0", "", 0),
            ("1.0.0", "@0.9.0", exit_code::DIFFERENCE),
        ] {
            let block = format!("{kind} \"{addr}\" {{ versions = \"{versions}\" }}");
            fixture.cx.write("provender.hcl", format!("{block}\ndeny \"{addr}{denied}\" {{}}\n"));

            run_line(&fixture, "mirror verify mirror -r").expect_code(code);
        }
    }
}

#[test]
fn verify_does_not_advise_fix_if_all_matches_are_denied() {
    let module_block = format!("module \"{}\" {{}}\n", app_address());
    for (root, blocks, denied) in [
        (call("app", &app_address()), "", format!("{HOST}/acme/net")),
        (call("app", &app_address()), "", base()),
        (String::new(), module_block.as_str(), base()),
    ] {
        let fixture = registry_with_app_module();
        fixture.mirror([&app_address()]).expect_code(0);
        fixture.cx.write("prod/main.tf", root);
        fixture.backend_in("prod");
        fixture.cx.write("provender.hcl", format!("{blocks}deny \"{denied}@>= 1.0.0\" {{}}\n"));

        // The second check finds the denial in the mirror.
        for _ in 0..2 {
            let outcome =
                run_line(&fixture, "mirror verify mirror -r").expect_code(exit_code::DIFFERENCE);
            assert!(!outcome.stderr.contains("--fix"), "{outcome}");
            assert!(outcome.stderr.contains("`allow` block"), "{outcome}");

            fixture
                .mirror(["-r", CONFIG])
                .expect_failure(exit_code::NOT_FOUND, "is denied (provender.hcl)");
        }
    }
}

#[test]
fn fix_adds_another_match_if_the_stored_one_is_denied() {
    let fixture = Fixture::standard();
    fixture.mirror([&format!("{HOST}/acme/net@1.0.0")]).expect_code(0);
    fixture.root_in("prod", [("acme/net", ">= 1.0.0")]);
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net@1.0.0\" {{}}\n"));

    run_line(&fixture, "mirror verify mirror --root prod --fix").expect_code(0);

    assert_eq!(listed_versions(&fixture), ["1.0.0", "2.0.0"]);
}

#[test]
fn prune_keeps_what_a_minimum_age_selects() {
    for (released, is_removed) in [("2021-01-01T00:00:00Z", true), ("2999-01-01T00:00:00Z", false)]
    {
        let fixture = with_release_dates(Some(released));

        for (root, addr) in [("provider", format!("{HOST}/acme/net ")), ("module", base())] {
            let outcome = run_prune(&fixture, ["--root", root, "--dry-run"]).expect_code(0);
            let is_oldest = |line: &str| line.contains(&addr) && line.contains(" 1.0.0 ");
            assert_eq!(outcome.stdout.lines().any(is_oldest), is_removed, "{outcome}");
        }
    }
}

#[test]
fn client_says_that_the_mirror_has_no_release_date() {
    let fixture = with_release_dates(None);

    for root in ["provider", "module"] {
        let outcome =
            run_line(&fixture, &format!("lock --root {root} --mirror mirror --platform {LINUX}"));
        assert!(outcome.stderr.contains("have no date"), "{outcome}");
    }
}
