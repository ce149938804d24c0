//! Units with a hook that copies or deletes configuration before `init`.

use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::terragrunt::{init_repository, versions_in_lock_file};

/// The unit `live`, whose source `app` requires `acme/net` with `constraint` in `main.tf`.
fn repository(constraint: &str) -> Fixture {
    let mut fixture = Fixture::standard();
    init_repository(&mut fixture, "");
    fixture.root_in("app", [("acme/net", constraint)]);
    fixture
}

fn write_unit(fixture: &Fixture, kind: &str, command: &str, execute: &str) {
    let hook =
        format!("{kind}_hook \"h\" {{\n commands = [\"{command}\"]\n execute = [{execute}]\n}}");
    fixture
        .cx
        .write("live/terragrunt.hcl", format!("terraform {{\n source = \"../app\"\n{hook}\n}}\n"));
}

#[test]
fn only_a_hook_that_copies_or_deletes_configuration_before_init_is_named() {
    let copy = r#""cp", "pins.txt", "${get_working_dir()}/pins_override.tf""#;

    for (kind, command, execute, is_named) in [
        ("before", "init", copy, true),
        ("after", "init-from-module", copy, true),
        ("before", "init", r#""sh", "-c", "cd . && /bin/rm -f old_*.tf""#, true),
        ("before", "init", r#""cp", "-r", "${get_repo_root()}/app/.", ".""#, true),
        ("after", "init", copy, false),
        ("before", "plan", copy, false),
        ("before", "init", r#""sed", "-i", "s/a/b/", "main.tf""#, false),
        ("before", "init", r#""cp", "a.tfvars", "b.json""#, false),
        ("before", "init", r#""tflint""#, false),
    ] {
        let fixture = repository("");
        write_unit(&fixture, kind, command, execute);

        for line in ["lock -C live", "mirror --root live --to mirror"] {
            let outcome = run_line(&fixture, line).expect_code(0);
            assert_eq!(outcome.stderr.contains("_hook \"h\""), is_named, "{execute}: {outcome}");
        }
        assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), "2.0.0");
    }
}

#[test]
fn locked_provider_is_neither_moved_nor_dropped() {
    let fixture = repository("1.1.0");
    write_unit(&fixture, "before", "init", r#""cp", "../pins.txt", "main.tf""#);
    run_line(&fixture, "lock -C live").expect_code(0);

    let requiring = |constraint| required_providers([("acme/net", constraint)]);
    for main in [requiring(""), requiring("2.0.0"), String::new()] {
        fixture.cx.write("app/main.tf", &main);

        for line in ["lock", "lock --upgrade", "lock --prune"] {
            run_line(&fixture, &format!("{line} -C live")).expect_code(0);
            assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), "1.1.0", "{line}: {main}");
        }
    }
}

#[test]
fn deleted_file_has_no_say_in_the_first_lock_file() {
    let fixture = repository("1.0.0");
    write_unit(&fixture, "before", "init", r#""rm", "-f", "main.tf""#);
    fixture.cx.write("live/providers.tf", required_providers([("acme/net", "2.0.0")]));

    run_line(&fixture, "lock -C live").expect_code(0);

    assert_eq!(versions_in_lock_file(&fixture, "live").unwrap(), "2.0.0");
}
