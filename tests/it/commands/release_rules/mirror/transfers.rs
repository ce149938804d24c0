//! Denials in `mirror copy`, `export` and `import`.

use std::fs;

use provender_test_support::fixtures::air_gap::{
    export_delta, fill_near_mirror, fill_with_modules, import_delta, indexed_versions,
    installed_vpc, mirror_files, with_near_mirror,
};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::NET;

use crate::commands::mirror::missed_transfers::{Method, back_up, mirror, reasons, send};

/// Updates `near` with a project file that no other command sees.
fn fill_with_rules(fixture: &Fixture, rules: &str) {
    let project_file = fixture.cx.write("provender.hcl", rules);
    fill_near_mirror(fixture);
    fs::remove_file(project_file).unwrap();
}

/// Records `rules` in the mirror `location`, and mirrors nothing.
fn record_rules(fixture: &Fixture, location: &str, rules: &str) {
    fixture.cx.write("rules/rules.hcl", rules);

    let line = format!("-C rules mirror --config rules.hcl --to ../{location}");
    fixture.cx.run(line.split(' ')).expect_code(0);
}

/// The files of a mirror, except for its rules, which tell its own from those that it has received.
fn without_rules(fixture: &Fixture, mirror: &str) -> Vec<String> {
    let mut files = mirror_files(fixture, mirror);
    files.retain(|line| !line.contains("archives/00000000"));
    files
}

#[test]
fn transfer_repeats_denials_and_lifts_none() {
    let allow = format!("allow \"{NET}@1.1.0\" {{}}\n");

    for method in [Method::Copy, Method::Export, Method::OneWayDelta] {
        let fixture = with_near_mirror();
        let expect_denial_from = |source: &str| {
            let outcome = send(&fixture, method, source, "").expect_code(0);
            assert!(outcome.stdout.contains("1.1.0 is denied: CVE-1"), "{method:?}: {outcome}");
            assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0"], "{method:?}");
        };
        send(&fixture, method, "near", "").expect_code(0);

        record_rules(&fixture, "near", &format!("deny \"{NET}@1.1.0\" {{ reason = \"CVE-1\" }}\n"));
        back_up(&fixture);
        expect_denial_from("near");

        record_rules(&fixture, "near", &allow);
        expect_denial_from("near");

        record_rules(&fixture, "far", &allow);
        assert_eq!(without_rules(&fixture, "far"), without_rules(&fixture, "near"), "{method:?}");

        expect_denial_from("backup");
    }
}

#[test]
fn denials_of_every_kind_of_module_are_transferred_and_can_be_undone() {
    for method in [Method::Copy, Method::OneWayDelta] {
        let fixture = registry_with_app_module();
        fill_with_modules(&fixture);
        back_up(&fixture);

        // The first denial arrives before the packages, and the second after them.
        for _ in 0..2 {
            fill_with_rules(&fixture, &format!("deny \"**\" {{}}\nallow \"{NET}\" {{}}\n"));
            send(&fixture, method, "near", "").expect_code(0);
            mirror(&fixture, "verify --mirror far").expect_code(0);

            let outcome = send(&fixture, Method::Copy, "backup", "").expect_code(0);
            for name in ["acme/app/any", "/vpc", "a.zip"] {
                assert!(outcome.stdout.contains(name), "{method:?}: {outcome}");
            }

            fill_with_rules(&fixture, "allow \"**\" {}\n");
            record_rules(&fixture, "far", "allow \"**\" {}\n");
            assert_eq!(reasons(send(&fixture, method, "near", "--json")), [""; 0], "{method:?}");
            assert_eq!(installed_vpc(&fixture), "# one\n");
        }
    }
}

#[test]
fn transfer_names_a_denial_that_the_project_file_overrides() {
    let fixture = with_near_mirror();
    send(&fixture, Method::Copy, "near", "").expect_code(0);
    record_rules(&fixture, "near", &format!("deny \"{NET}@1.1.0\" {{}}\n"));
    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));

    for method in [Method::Copy, Method::Export] {
        let outcome = send(&fixture, method, "near", "--config provender.hcl").expect_code(0);

        assert!(outcome.stderr.contains("1.1.0, but the project file allows it"), "{outcome}");
        assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0"]);
    }
}

#[test]
fn transfer_records_no_rules_of_an_unnamed_project_file() {
    for method in [Method::Copy, Method::Export] {
        let fixture = with_near_mirror();
        let rules =
            format!("deny \"{NET}@1.1.0\" {{}}\ndeprecate \"{NET}\" {{ reason = \"old\" }}\n");
        fixture.cx.write("provender.hcl", rules);

        let outcome = send(&fixture, method, "near", "").expect_code(0);
        assert!(outcome.stderr.contains("but still served"), "{outcome}");
        assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));

        record_rules(&fixture, "far", &format!("deny \"{NET}@1.1.0\" {{}}\n"));
        fixture.cx.write("provender.hcl", format!("allow \"{NET}\" {{}}\n"));

        let outcome = send(&fixture, method, "near", "").expect_code(0);
        assert!(outcome.stderr.contains("but still denied"), "{outcome}");
        assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0"]);
    }
}

#[test]
fn exact_denial_is_transferred_although_the_source_lacks_the_version() {
    let rules = r#"
        deny "example.test/acme/net@1.0.0" {}
        deny "acme/vpc/aws@= 2.0.0" {}
        deny "acme/range@>= 1.0.0" {}
        deny "other/*@1.0.0" {}
        deny "acme/allowed@1.0.0" {}
        allow "acme/allowed" {}
    "#;

    for method in [Method::Copy, Method::Export] {
        let fixture = with_near_mirror();
        record_rules(&fixture, "near", rules);
        mirror(&fixture, "--config rules/rules.hcl --to near --check").expect_code(0);

        let result = send(&fixture, method, "near", "--json").expect_code(0).result();

        let rows = result["policy"].as_array().unwrap();
        let denied: Vec<_> = rows.iter().map(|row| row["address"].as_str().unwrap()).collect();
        assert_eq!(
            denied,
            [
                "example.test/acme/net",
                "registry.opentofu.org/acme/vpc/aws",
                "registry.terraform.io/acme/vpc/aws"
            ]
        );
        mirror(&fixture, "verify --mirror far").expect_code(0);
    }
}

#[test]
fn version_that_the_air_gapped_side_denies_is_left_out() {
    let mut fixture = with_near_mirror();
    let digest = export_delta(&fixture, "near", "far");
    let rules = fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));
    fixture.cx.env("PROVENDER_CONFIG", rules);

    import_delta(&fixture, &digest, "far").expect_code(0);
    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0"]);
    assert!(!fixture.names("far").iter().any(|name| name.contains("net_1.1.0")));

    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    import_delta(&fixture, &digest, "far").expect_code(0);
    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0"]);
    fixture.run(["mirror", "verify", "--mirror", "far"]).expect_code(0);
}
