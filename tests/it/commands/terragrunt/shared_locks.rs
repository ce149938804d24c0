//! Units that use the lock files of their source.

use super::{LOCK, init_repository, run, unit, versions};
use crate::commands::exec::write_program;
use crate::commands::fixture::{Fixture, module};
use crate::commands::install::modules::{far, registry_with_modules};

const CHECKS: [&str; 3] =
    ["lock --check -r", "verify --registry -r", "install --locked -r --platform linux_amd64"];

/// The source `app`, which is locked at 1.0.0, and its units `a` and `b`.
fn repository(gitignore: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, gitignore);
    fixture.root_in("app", [("acme/net", "1.0.0")]);
    run(&fixture, "lock -C app").expect_code(0);

    for dir in ["live/a", "live/b"] {
        fixture.cx.write(&format!("{dir}/terragrunt.hcl"), unit("../../app"));
    }
    fixture
}

fn all_versions(fixture: &Fixture) -> [String; 3] {
    ["app", "live/a", "live/b"].map(|dir| versions(fixture, dir).unwrap_or_default())
}

#[track_caller]
fn assert_checks_pass(fixture: &Fixture) {
    for check in CHECKS {
        run(fixture, check).expect_code(0);
    }
}

#[test]
fn one_file_serves_the_source_and_its_units() {
    let fixture = repository("");
    assert_checks_pass(&fixture);

    run(&fixture, "upgrade -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["1.1.0", "", ""]);

    fixture.root_in("app", [("acme/net", ">= 2.0.0")]);
    run(&fixture, "lock --check -C live/a").expect_code(11);
    run(&fixture, "lock -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["2.0.0", "", ""]);

    assert_checks_pass(&fixture);
    assert!(run(&fixture, "list -C live/a").stdout.contains("2.0.0"));
}

#[test]
fn unit_that_needs_more_gets_its_own_file() {
    let fixture = repository("");
    fixture.root_in("app", [("acme/net", ">= 1.0.0")]);
    fixture.cx.write("live/b/extra/main.tf", module([("acme/net", "~> 1.1")]));
    fixture.cx.write("live/b/extra.tf", "module \"extra\" {\n  source = \"./extra\"\n}\n");

    run(&fixture, "lock -r").expect_code(0);
    assert_eq!(all_versions(&fixture), ["1.0.0", "", "1.1.0"]);
    assert_checks_pass(&fixture);
}

#[test]
fn module_lock_is_shared_unless_the_unit_has_calls_of_its_own() {
    let mut fixture = registry_with_modules();
    init_repository(&mut fixture, "");
    fixture.cx.write("app/main.tf", far());
    fixture.cx.write(&format!("app/{LOCK}"), "");
    fixture.cx.write("a/terragrunt.hcl", unit("../app"));
    fixture.cx.write("b/terragrunt.hcl", unit("../app"));
    fixture.cx.write("b/own.tf", far().replace("\"far\"", "\"own\""));

    run(&fixture, "lock -r").expect_code(0);

    assert_eq!(fixture.names("a"), ["terragrunt.hcl"]);
    assert_eq!(fixture.names("b"), [".provender.lock.hcl", "own.tf", "terragrunt.hcl"]);
    assert_checks_pass(&fixture);
}

#[test]
fn ignored_file_of_a_unit_follows_the_source() {
    let fixture = repository(&format!("live/**/{LOCK}\n"));
    let old = fixture.cx.read(&format!("app/{LOCK}"));
    fixture.cx.write(&format!("live/a/{LOCK}"), &old);
    fixture.root_in("app", [("acme/net", ">= 1.1.0")]);

    let outcome = run(&fixture, "lock -C live/a").expect_code(11);
    assert!(outcome.stderr.contains("run the same command in"), "{outcome}");

    let outcome = run(&fixture, "lock -r").expect_code(0);
    assert!(!outcome.stderr.contains("git ignores"), "{outcome}");
    assert!(outcome.stderr.contains("acme/net` from 1.0.0 to 1.1.0"), "{outcome}");
    assert_eq!(all_versions(&fixture), ["1.1.0", "1.1.0", ""]);

    // After a pull, Terragrunt copies the stale file over that of the source.
    fixture.cx.write(&format!("live/a/{LOCK}"), &old);
    let copy = "live/a/.terragrunt-cache/x/y";
    fixture.cx.write(&format!("{copy}/terragrunt.hcl"), fixture.cx.read("live/a/terragrunt.hcl"));
    fixture.cx.write(&format!("{copy}/{LOCK}"), &old);
    write_program(&fixture, "bin/tofu", "true");

    let outcome = run(&fixture, &format!("exec -- tofu -chdir={copy} plan")).expect_code(0);
    assert!(outcome.stderr.contains("acme/net` from 1.0.0 to 1.1.0"), "{outcome}");
    assert_eq!(versions(&fixture, copy).unwrap(), "1.1.0");
}

#[test]
fn committed_file_of_a_unit_stays_its_own() {
    let fixture = repository("");
    fixture.cx.write(&format!("live/a/{LOCK}"), fixture.cx.read(&format!("app/{LOCK}")));
    fixture.root_in("app", [("acme/net", "")]);

    run(&fixture, "lock --upgrade -C app").expect_code(0);
    run(&fixture, "lock -r").expect_code(0);

    assert_eq!(all_versions(&fixture), ["2.0.0", "1.0.0", ""]);
}

#[test]
fn registry_check_finds_every_file_that_a_unit_could_use() {
    for (unit_dir, source, lock_dir, code) in [
        ("skipped", "../.modules/app", ".modules/app", 10),
        ("skipped", "${get_env(\"SOURCE\")}", ".modules/app", 10),
        (".live", "../app", ".live", 10),
        ("skipped", "../app", "prod/.provender-locks/app", 10),
        ("skipped", "../app", ".modules/app", 0),
        ("skipped", "${get_env(\"SOURCE\")}", "app/.terraform/modules/a", 0),
    ] {
        let fixture = repository("");
        fixture
            .cx
            .write("provender.hcl", "platforms = [\"linux_amd64\"]\nexclude = [\"skipped\"]\n");
        fixture.root_in(".modules/app", [("acme/net", "1.0.0")]);
        fixture.cx.write(&format!("{unit_dir}/terragrunt.hcl"), unit(source));

        let file = format!("{lock_dir}/{LOCK}");
        let honest = fixture.cx.read(&format!("app/{LOCK}"));
        fixture.cx.write(&file, &honest);
        run(&fixture, "verify --registry -r").expect_code(0);

        let hash = |version| fixture.registry.h1("acme/net", version, "linux_amd64");
        fixture.cx.write(&file, honest.replace(&hash("1.0.0"), &hash("2.0.0")));
        let outcome = run(&fixture, "verify --registry -r");
        assert_eq!(outcome.code, code, "{source} {lock_dir}: {outcome}");
    }
}
