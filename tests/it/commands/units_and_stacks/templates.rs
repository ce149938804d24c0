//! The local templates of Terragrunt stacks.

use std::fs;
use std::time::SystemTime;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::LOCK_FILE;
use provender_test_support::fixtures::terragrunt::{init_repository, versions_in_lock_file};

const UNIT: &str = "live/.terragrunt-stack/app";
const STALE: &str = "`live` has changed since it was generated";

fn member(kind: &str, source: &str) -> String {
    format!("{kind} \"app\" {{\n  source = \"{source}\"\n  path = \"app\"\n}}\n")
}

/// Writes a unit that can be read only below `live`.
fn write_unit(fixture: &Fixture, dir: &str) {
    let include = "include {\n  path = find_in_parent_folders(\"env.hcl\")\n}\n";
    fixture.cx.write(&format!("{dir}/terragrunt.hcl"), include);
    fixture.cx.write(&format!("{dir}/files/policy.json"), "{}");
    fixture.root_in(dir, [("acme/net", "1.0.0")]);
}

/// The stack `live` with this text, and the template `units/app`.
fn repository(stack: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, ".terragrunt-stack\n");
    fixture.cx.write("live/terragrunt.stack.hcl", stack);
    fixture.cx.write("live/env.hcl", "");
    write_unit(&fixture, "units/app");
    fixture
}

#[test]
fn template_is_a_source_before_and_after_generation() {
    for source in ["../units/app", "../units//app", "${get_repo_root()}/units/app"] {
        let fixture = repository(&member("unit", source));
        let outcome = run_line(&fixture, "list -r -v").expect_code(0);
        assert!(outcome.stdout.contains("units/app  source  template of `live`"), "{outcome}");
        assert!(
            run_line(&fixture, "lock -r")
                .expect_code(exit_code::LOCAL)
                .stderr
                .contains("stack generate")
        );

        write_unit(&fixture, UNIT);
        for command in
            ["lock", "lock --check", "verify --registry", "outdated", "upgrade", "mirror --to m"]
        {
            let outcome = run_line(&fixture, &format!("{command} -r")).expect_code(0);
            assert!(!outcome.stderr.contains("skipped"), "{outcome}");
        }
        assert_eq!(versions_in_lock_file(&fixture, "units/app"), None);
    }
}

#[test]
fn templates_of_nested_and_excluded_stacks_are_skipped() {
    let fixture = repository(&member("stack", "../stacks/app"));
    fixture.cx.write("stacks/app/terragrunt.stack.hcl", member("unit", "../../../units/app"));
    fixture.root_in("plain", [("acme/net", "")]);
    fixture.backend_in("plain");

    let outcome = run_line(&fixture, "lock -r").expect_code(0);
    assert!(outcome.stderr.contains("stack in `live` is not generated"), "{outcome}");

    let outcome = run_line(&fixture, "lock --check -r --exclude live").expect_code(0);
    assert!(outcome.stderr.contains("checked copy: `stacks/app`, `units/app`"), "{outcome}");
}

#[test]
fn disabled_block_makes_no_template() {
    let fixture = repository(&member("unit", "../units").replace('}', "enabled = false\n}"));

    let outcome = run_line(&fixture, "lock --check -r").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("units/app"), "{outcome}");
}

#[test]
fn plain_root_module_is_never_a_template() {
    let fixture = repository(&member("unit", "../units"));
    fixture.root_in("units/plain", [("acme/net", "")]);
    fixture.backend_in("units/plain");

    let outcome =
        run_line(&fixture, "lock --check -r --exclude live").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("out of date in `units/plain`"), "{outcome}");
}

#[test]
fn stacks_that_name_each_other_are_not_skipped() {
    let fixture = repository(&member("stack", "../other"));
    fixture.cx.write("other/terragrunt.stack.hcl", member("stack", "../live"));

    let outcome = run_line(&fixture, "lock --check -r").expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("`live`, `other` are not generated"), "{outcome}");
}

#[test]
fn lock_file_of_a_template_is_verified_and_marks_a_readable_unit() {
    let fixture = repository(&member("unit", "../units/app"));
    write_unit(&fixture, UNIT);
    run_line(&fixture, "lock -r").expect_code(0);
    let honest = fixture.cx.read(&format!("{UNIT}/{LOCK_FILE}"));
    let hash = |version| fixture.registry.h1("acme/net", version, "linux_amd64");
    let path = format!("units/app/{LOCK_FILE}");

    fixture.cx.write(&path, &honest);
    run_line(&fixture, "verify --registry -r").expect_code(0);
    fixture.cx.write(&path, honest.replace(&hash("1.0.0"), &hash("2.0.0")));
    run_line(&fixture, "verify --registry -r")
        .expect_failure(exit_code::VERIFICATION, "unpublished-hash");

    fixture.cx.write(&path, "");
    run_line(&fixture, "lock --check -r").expect_code(0);
    fixture.cx.write("units/env.hcl", "");
    run_line(&fixture, "lock --check -r")
        .expect_failure(exit_code::DIFFERENCE, "acme/net` 1.0.0 is not locked");
}

#[test]
fn changed_template_is_an_error() {
    let newer = required_providers([("acme/net", "1.1.0")]);

    for (name, text) in [
        ("main.tf", Some(newer.as_str())),
        ("terragrunt.hcl", Some("")),
        ("more.tf", Some("")),
        ("terragrunt.hcl", Some("terraform { update_source_with_cas = true }")),
        ("new/more.tf", Some("")),
        ("files/policy.json", Some("[]")),
        ("files/policy.json", None),
    ] {
        let fixture = repository(&member("unit", "../units/app"));
        write_unit(&fixture, UNIT);
        let manifest = format!("{UNIT}/.terragrunt-stack-manifest");
        fixture.cx.write(&manifest, "");
        for path in [manifest.as_str(), "live/terragrunt.stack.hcl"] {
            let file = fs::File::open(fixture.cx.work_dir().join(path)).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        }

        assert!(!run_line(&fixture, "lock -r").expect_code(0).stderr.contains(STALE));

        let path = format!("units/app/{name}");
        if let Some(text) = text {
            fixture.cx.write(&path, text);
        } else {
            fs::remove_file(fixture.cx.work_dir().join(path)).unwrap();
        }

        for line in ["lock -r", "lock --check -r", &format!("lock --check --root {UNIT}")] {
            let outcome = run_line(&fixture, line).expect_code(exit_code::LOCAL);
            assert!(outcome.stderr.contains(STALE), "{name}: {outcome}");
            assert!(!outcome.to_string().contains("up to date"), "{name}: {outcome}");
        }
        assert!(run_line(&fixture, "list -r").expect_code(0).stderr.contains(STALE));
    }
}

#[test]
fn edited_file_with_the_values_of_a_stack_is_an_error() {
    let values = "  values = read_terragrunt_config(\"env.hcl\").locals\n}";
    let fixture = repository(&member("unit", "../units/app").replace('}', values));
    write_unit(&fixture, UNIT);

    // The stack does not read this file.
    fixture.cx.write("live/other.hcl", "");
    run_line(&fixture, "lock -r").expect_code(0);

    fixture.cx.write("live/env.hcl", "locals { ref = \"v2.0.0\" }");
    run_line(&fixture, "lock --check -r").expect_failure(exit_code::LOCAL, STALE);

    fixture.cx.write(&format!("{UNIT}/terragrunt.values.hcl"), "ref = \"v2.0.0\"\n");
    run_line(&fixture, "lock --check -r").expect_code(0);
}

#[test]
fn hints_cover_unused_templates_and_missing_units() {
    let fixture = repository("");

    let outcome = run_line(&fixture, "lock -r").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("only a template, add it to `exclude`"), "{outcome}");

    let outcome = run_line(&fixture, &format!("lock --root {UNIT}")).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("hint: run `terragrunt stack generate`"), "{outcome}");
}

#[test]
fn upgrade_edits_a_template_only_together_with_all_of_its_copies() {
    let stack = member("unit", "../units/app");
    let fixture = repository(&stack);
    let other = "test/.terragrunt-stack/app";
    fixture.cx.write("test/terragrunt.stack.hcl", &stack);
    fixture.cx.write("test/env.hcl", "");
    write_unit(&fixture, UNIT);
    write_unit(&fixture, other);
    run_line(&fixture, "lock -r").expect_code(0);

    let outcome = run_line(&fixture, "upgrade -r -C live").expect_code(0);
    assert!(outcome.stderr.contains("`units/app/main.tf` is also used"), "{outcome}");

    fs::remove_dir_all(fixture.cx.work_dir().join("test/.terragrunt-stack")).unwrap();
    let outcome = run_line(&fixture, "upgrade -r").expect_code(0);
    assert!(outcome.stderr.contains("`test` has the same template"), "{outcome}");
    assert_eq!(versions_in_lock_file(&fixture, UNIT).unwrap(), "1.0.0");

    write_unit(&fixture, other);
    run_line(&fixture, "upgrade -r").expect_code(0);
    for dir in ["units/app", UNIT, other] {
        assert_eq!(
            fixture.cx.read(&format!("{dir}/main.tf")),
            required_providers([("acme/net", "1.1.0")])
        );
    }
    let outcome = run_line(&fixture, "lock --check -r").expect_code(0);
    assert!(!outcome.stderr.contains(STALE), "{outcome}");
}
