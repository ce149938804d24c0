//! The blocks that a stack adds to a nested stack, in `terragrunt.autoinclude.stack.hcl`.

use std::fs;
use std::time::SystemTime;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::terragrunt::{init_repository, versions_in_lock_file};

const NESTED: &str = "live/.terragrunt-stack/eu";

/// A block whose source is `templates/TEMPLATE`.
fn block(kind: &str, label: &str, template: &str, path: &str) -> String {
    let source = format!("${{get_repo_root()}}/templates/{template}");
    format!("{kind} \"{label}\" {{\n  source = \"{source}\"\n  path = \"{path}\"\n}}\n")
}

fn write_unit(fixture: &Fixture, dir: &str, version: &str) {
    fixture.cx.write(&format!("{dir}/terragrunt.hcl"), "");
    fixture.root_in(dir, [("acme/net", version)]);
}

/// A generated stack with the nested stack `eu`, whose template has the unit `app` and includes
/// the unit `db`. The template of a unit is named after the version that it requires.
fn repository(autoinclude: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, ".terragrunt-stack\n");
    fixture.cx.write("live/terragrunt.stack.hcl", block("stack", "eu", "region", "eu"));

    let stack = block("unit", "app", "1.0.0", "app") + "include \"db\" { path = \"db.hcl\" }\n";
    for dir in ["templates/region", NESTED] {
        fixture.cx.write(&format!("{dir}/terragrunt.stack.hcl"), &stack);
        fixture.cx.write(&format!("{dir}/db.hcl"), block("unit", "db", "1.0.0", "db"));
    }
    fixture.cx.write(&format!("{NESTED}/terragrunt.autoinclude.stack.hcl"), autoinclude);

    for path in ["app", "db"] {
        generate_unit(&fixture, path, "1.0.0");
    }
    fixture
}

/// Writes the template for `version`, and its copy in the nested stack.
fn generate_unit(fixture: &Fixture, path: &str, version: &str) {
    write_unit(fixture, &format!("templates/{version}"), version);
    write_unit(fixture, &format!("{NESTED}/.terragrunt-stack/{path}"), version);
}

fn locked(fixture: &Fixture, path: &str) -> String {
    versions_in_lock_file(fixture, &format!("live/.provender-locks/eu/{path}")).unwrap_or_default()
}

#[test]
fn block_is_added_or_replaces_the_one_with_its_name() {
    for (label, path, expected) in [
        ("new", "new", ["1.0.0", "1.0.0", "1.1.0"]),
        ("app", "app", ["1.1.0", "1.0.0", ""]),
        ("db", "db", ["1.0.0", "1.1.0", ""]),
        // The unit has moved, so its old directory is a leftover.
        ("app", "new", ["", "1.0.0", "1.1.0"]),
    ] {
        let fixture = repository(&block("unit", label, "1.1.0", path));
        generate_unit(&fixture, path, "1.1.0");

        run_line(&fixture, "lock -r").expect_code(0);

        let versions = ["app", "db", "new"].map(|path| locked(&fixture, path));
        assert_eq!(versions, expected, "`{label}` in `{path}`");
        assert_eq!(versions_in_lock_file(&fixture, "templates/1.1.0"), None);
    }
}

#[test]
fn stack_does_not_replace_a_unit_with_its_label() {
    let fixture = repository(&block("stack", "app", "inner", "inner"));
    let inner = format!("{NESTED}/.terragrunt-stack/inner/terragrunt.stack.hcl");
    fixture.cx.write(&inner, block("unit", "new", "1.1.0", "new"));
    generate_unit(&fixture, "inner/.terragrunt-stack/new", "1.1.0");

    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(["app", "inner/new"].map(|path| locked(&fixture, path)), ["1.0.0", "1.1.0"]);
}

#[test]
fn check_and_mirror_cover_an_added_unit() {
    let fixture = repository("");
    run_line(&fixture, "lock -r").expect_code(0);

    let added = block("unit", "new", "remote", "new");
    fixture.cx.write(&format!("{NESTED}/terragrunt.autoinclude.stack.hcl"), added);
    for line in ["lock --check -r", "mirror -r --to mirror"] {
        run_line(&fixture, line).expect_failure(exit_code::LOCAL, "stack generate");
    }

    write_unit(&fixture, &format!("{NESTED}/.terragrunt-stack/new"), "1.1.0");
    run_line(&fixture, "lock --check -r").expect_code(exit_code::DIFFERENCE);
    let outcome = run_line(&fixture, "mirror -r --to mirror").expect_code(0);
    assert!(outcome.stderr.contains("acme/net 1.1.0"), "{outcome}");
}

#[test]
fn no_unit_is_skipped_if_the_file_cannot_be_read() {
    let fixture = repository("unit {{");
    generate_unit(&fixture, "new", "1.0.0");

    run_line(&fixture, "lock -r").expect_code(0);

    assert_eq!(locked(&fixture, "new"), "1.0.0");
}

#[test]
fn file_is_no_difference_from_a_newer_template() {
    let fixture = repository("");
    let manifest = fixture.cx.write(&format!("{NESTED}/.terragrunt-stack-manifest"), "");
    for path in [manifest, fixture.cx.work_dir().join("live/terragrunt.stack.hcl")] {
        let file = fs::File::options().write(true).open(path).unwrap();
        file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    }

    let outcome = run_line(&fixture, "lock -r").expect_code(0);

    assert!(!outcome.stderr.contains("warning"), "{outcome}");
}
