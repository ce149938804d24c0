//! `deny` blocks: a denied version is never selected, and is an error where it is locked.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::{Outcome, exit_code};

use crate::commands::projects::project_file::{fixture, mirrored_archives};

/// The version that the lock file selects.
fn locked_version(fixture: &Fixture) -> Option<String> {
    let text = fixture.lock_file()?;
    let line = text.lines().find(|line| line.trim_start().starts_with("version"))?;
    Some(line.split('"').nth(1)?.to_owned())
}

const DENIED: &str =
    "`registry.example.test/acme/net` 2.1.0 is denied: deletes buckets (provender.hcl)";

fn deny() -> String {
    format!("deny \"{NET}@2.1.0\" {{ reason = \"deletes buckets\" }}\n")
}

/// Asserts that a run succeeded and reported that 2.1.0 was left out.
#[track_caller]
fn assert_denial_reported(outcome: &Outcome) {
    assert_eq!(outcome.code, 0, "{outcome}");
    assert!(outcome.stderr.contains(&format!("note: {DENIED}\n")), "{outcome}");
}

#[test]
fn mirror_warns_of_rules_that_match_nothing() {
    let file = format!(
        "deny \"{HOST}/acme/net@1.2.3\" {{}}\nallow \"{HOST}/acme/ent\" {{}}\n\n  deny \"{HOST}/amce/net@~> 1.0\" {{}}\n"
    );
    // These rules get no warning: the first two may be precautions, and the third matches a
    // version.
    let others = format!(
        "deny \"{HOST}/acme/net@>= 3\" {{}}\ndeny \"{HOST}/evil/x\" {{}}\ndeny \"{HOST}/acme/net@1.2.0\" {{}}\n"
    );
    let fixture = fixture(&(file + &others));

    let outcome = fixture.mirror([NET]).expect_code(0);

    let warnings: Vec<&str> =
        outcome.stderr.lines().filter(|line| line.contains("matches no")).collect();
    let warning = |rest: &str| format!("warning: provender.hcl:{rest}");
    assert_eq!(
        warnings,
        [
            warning(&format!("1: `{HOST}/acme/net@1.2.3` matches no published version")),
            warning(&format!(
                "2: `{HOST}/acme/ent` matches no provider of the mirror; did you mean `{NET}`?"
            )),
            warning(&format!(
                "4: `{HOST}/amce/net@~> 1.0` matches no provider of the mirror; did you mean `{NET}`?"
            )),
        ]
    );
}

#[test]
fn denied_version_is_never_selected() {
    let fixture = fixture(&deny());
    fixture.root([("acme/net", "")]);

    assert_denial_reported(&fixture.install([]));
    assert_eq!(locked_version(&fixture).as_deref(), Some("2.0.0"));

    assert_denial_reported(&fixture.run(["lock", "--upgrade", "--platform", LINUX]));
    assert_eq!(locked_version(&fixture).as_deref(), Some("2.0.0"));

    let outcome = fixture.run(["outdated", "--check", "--all"]);
    assert_denial_reported(&outcome);
    assert!(!outcome.stdout.contains("2.1.0"), "{outcome}");

    // `upgrade` names the denial only to explain why a named version fails.
    assert_eq!(fixture.run(["upgrade"]).expect_code(0).stderr, "");
    let named = fixture.run(["upgrade", &format!("{NET}@2.1.0")]);
    assert!(named.code != 0 && named.stderr.contains(DENIED), "{named}");

    let outcome = fixture.mirror([NET]).expect_code(0);
    let line = format!("{NET} 2.1.0 is denied: deletes buckets\n");
    assert!(outcome.stdout.starts_with(&line) && !outcome.stderr.contains("warning"), "{outcome}");
    assert_eq!(mirrored_archives(&fixture, "net"), [format!("2.0.0_{LINUX}")]);

    assert_denial_reported(&fixture.install(["--dir", "providers", NET]));

    // With a locked version, `explain` would select none.
    std::fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    assert_denial_reported(&fixture.run(["explain", "--platform", LINUX, NET]));
}

#[test]
fn hint_leads_from_a_denied_version_that_is_pinned_to_another() {
    for is_locked in [true, false] {
        let fixture = fixture("");
        fixture.root([("acme/net", "2.0.0")]);
        if is_locked {
            fixture.install([]).expect_code(0);
        }
        fixture.cx.write("provender.hcl", format!("deny \"{NET}@2.0.0\" {{}}\n"));

        fixture
            .install([])
            .expect_failure(exit_code::NOT_FOUND, "run `provender upgrade --denied`");
        fixture.run(["upgrade", "--denied"]).expect_code(0);

        fixture.install([]).expect_code(0);
        assert_eq!(locked_version(&fixture).as_deref(), Some("2.1.0"));
    }
}

#[test]
fn a_locked_version_that_is_denied_is_an_error_until_it_is_allowed_again() {
    let fixture = fixture("");
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);
    let lock_file = fixture.lock_file();
    assert_eq!(locked_version(&fixture).as_deref(), Some("2.1.0"));

    fixture.cx.write("provender.hcl", deny());
    assert_snapshot!(fixture.install([]), @r#"
    code: 12
    --- stdout
    --- stderr
    error: `registry.example.test/acme/net` 2.1.0 is denied: deletes buckets (provender.hcl)

    hint: run `provender upgrade --denied` to replace it
    hint: to use it anyway, add `allow "registry.example.test/acme/net@2.1.0" {}` to the end of the project file
    "#);

    for arguments in [
        &["install", "--locked", "--platform", LINUX][..],
        &["lock", "--platform", LINUX],
        &["mirror", "--to", "mirror", "--lock", ".terraform.lock.hcl", "--platform", LINUX],
        &["mirror", "--to", "mirror", "--root", ".", "--platform", LINUX],
    ] {
        let outcome = fixture.cx.run(arguments).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains(DENIED), "{outcome}");
    }
    assert_eq!(fixture.lock_file(), lock_file);

    // The replacement is older, so it is no upgrade.
    let outcome = fixture.run(["outdated", "--check"]).expect_code(0);
    assert!(outcome.stderr.contains(DENIED), "{outcome}");

    let allow = format!("{}allow \"{NET}@2.1.0\" {{ reason = \"fixed\" }}\n", deny());
    fixture.cx.write("provender.hcl", allow);
    fixture.install([]).expect_code(0);

    fixture.cx.write("provender.hcl", deny());
    assert_denial_reported(&fixture.run(["lock", "--upgrade", "--platform", LINUX]));
    assert_eq!(locked_version(&fixture).as_deref(), Some("2.0.0"));
}

#[test]
fn error_explains_that_all_matching_versions_are_denied() {
    let fixture = fixture(&format!("deny \"{NET}@~> 2.0\" {{ reason = \"no\" }}\n"));
    fixture.root([("acme/net", ">= 2.0")]);

    let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
    let expected = "error: `registry.example.test/acme/net` 2.1.0 is denied: no (";
    assert!(outcome.stderr.contains(expected), "{outcome}");
}

#[test]
fn denied_modules_are_replaced_and_refused_where_they_are_locked() {
    let fixture = registry_with_app_module();
    let base = format!("{HOST}/acme/base/any");
    fixture.cx.write("main.tf", format!("module \"b\" {{\n  source = \"{base}\"\n}}\n"));
    let install = || fixture.install(["--modules-only"]);

    install().expect_code(0);
    let version = || {
        let manifest = fixture.cx.read(".terraform/modules/modules.json");
        ["1.0.0", "1.1.0"].into_iter().find(|version| manifest.contains(version))
    };
    assert_eq!(version(), Some("1.1.0"));

    let denied = format!("`{base}` 1.1.0 is denied (");
    // Registries ignore the case of names, and so must the rule.
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/Acme/base/any@1.1.0\" {{}}\n"));
    let outcome = install().expect_code(0);
    assert!(outcome.stderr.contains(&denied), "{outcome}");
    assert_eq!(version(), Some("1.0.0"));

    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fixture.run(["lock", "--modules-only", "--upgrade"]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{base}@1.1.0\" {{}}\n"));
    for outcome in
        [install(), fixture.run(["lock", "--modules-only"]), fixture.mirror(["--root", "."])]
    {
        assert!(outcome.expect_code(exit_code::NOT_FOUND).stderr.contains(&denied));
    }

    let outcome = fixture.mirror([&base]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("+ module {base} 1.0.0\n")), "{outcome}");
}
