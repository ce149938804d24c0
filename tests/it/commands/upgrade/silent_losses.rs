//! What a new version loses without an error from any tool.

use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::upgrade::{publish_module_releases, run_upgrade};
use provender_test_support::repository::git_init;

use super::breaking_changes::{call, finding_lines, findings, unit, with_releases};

const UNKNOWN: &str = "not_compared unknown_value [dbs[*].ssl]";

/// A module whose databases lose `ssl`, and get a required `tier`.
fn with_changed_attributes() -> Fixture {
    let variable = |attributes| {
        format!("variable \"dbs\" {{\ntype = map(object({{ {attributes} }}))\ndefault = {{}}\n}}\n")
    };
    let old = variable("size = optional(number), ssl = optional(bool), tier = optional(string)");
    let new = variable("size = optional(number), tier = string");
    with_releases(&[("main.tf", &old)], &[("main.tf", &new)])
}

#[test]
fn attributes_of_a_call_are_compared_where_they_are_known() {
    let fixture = with_changed_attributes();
    let locals = "locals {\n  dbs = { a = { ssl = true, tier = \"x\" } }\n}\n";

    for (value, expected) in [
        (
            "{ a = { ssl = true, never = 1, tier = \"x\" } }",
            &["discarded_attribute dbs[*].ssl"][..],
        ),
        ("{ a = { ssl = data.a.b.c, tier = data.a.b.d } }", &["discarded_attribute dbs[*].ssl"]),
        ("{ (var.name) = { ssl = true, tier = \"x\" } }", &["discarded_attribute dbs[*].ssl"]),
        (
            "{ a = { (var.name) = \"x\", ssl = true } }",
            &["discarded_attribute dbs[*].ssl", UNKNOWN],
        ),
        ("local.dbs", &["discarded_attribute dbs[*].ssl"]),
        ("{ a = { size = 1 } }", &["missing_attribute dbs[*].tier"]),
        ("{ ssl = { size = 1, tier = \"x\" } }", &[]),
        ("data.a.b.c", &[UNKNOWN]),
        ("{ a = each.value }", &[UNKNOWN]),
        ("merge(var.dbs, { a = { tier = \"x\" } })", &[UNKNOWN]),
        ("{ for name in var.names : name => { ssl = true } }", &[UNKNOWN]),
    ] {
        fixture.cx.write("main.tf", call("far", &format!("dbs = {value}\n")) + locals);

        let expected: Vec<_> = expected.iter().map(|line| format!("{line} main.tf:4")).collect();
        assert_eq!(findings(&fixture, &[]), expected, "{value}");
    }
}

#[test]
fn discarded_attribute_of_a_unit_is_named_in_the_file_that_sets_it() {
    let fixture = with_changed_attributes();
    git_init(&fixture.cx.work_dir());
    fixture.cx.write("root.hcl", "inputs = {\n  dbs = { a = { ssl = true, tier = \"x\" } }\n}\n");
    let include = "include { path = \"../root.hcl\" }\n";

    fixture.cx.write("app/terragrunt.hcl", unit(include));
    assert_eq!(
        findings(&fixture, &["--root", "app"]),
        ["discarded_attribute dbs[*].ssl root.hcl:2"]
    );

    let own = "inputs = { dbs = { a = { tier = \"y\" } } }\n";
    fixture.cx.write("app/terragrunt.hcl", unit(&format!("{include}{own}")));
    assert_eq!(findings(&fixture, &["--root", "app"]), [""; 0]);
}

#[test]
fn input_of_a_unit_may_be_text_or_unknown() {
    let fixture = with_changed_attributes();

    for (inputs, expected) in [
        (
            r#"{ dbs = jsonencode({ a = { ssl = true, tier = "x" } }) }"#,
            "discarded_attribute dbs[*].ssl terragrunt.hcl:4",
        ),
        (r#"{ dbs = { (get_env("STAGE", "dev")) = {} } }"#, &format!("{UNKNOWN} terragrunt.hcl:4")),
        ("dependency.a.outputs", &format!("{UNKNOWN} terragrunt.hcl:2")),
    ] {
        fixture.cx.write("terragrunt.hcl", unit(&format!("inputs = {inputs}\n")));
        assert_eq!(findings(&fixture, &[]), [expected], "{inputs}");
    }
}

#[test]
fn findings_follow_the_repair_of_a_reshaped_argument() {
    let old = "variable \"disk\" { type = list(any) }";
    let new = "variable \"disk\" { type = object({ size = optional(number) }) }";
    let fixture = with_releases(&[("main.tf", old)], &[("main.tf", new)]);

    for (value, expected) in [
        ("[{ volume_size = 50 }]", &["needs_map disk main.tf:4"][..]),
        ("{ volume_size = 50 }", &["discarded_attribute disk.volume_size main.tf:4"]),
        ("{ size = 50 }", &[]),
    ] {
        fixture.cx.write("main.tf", call("far", &format!("disk = {value}\n")));
        assert_eq!(findings(&fixture, &[]), expected, "{value}");
    }
}

#[test]
fn unknown_value_is_quiet_if_its_type_has_lost_nothing() {
    let variable = |ty| format!("variable \"dbs\" {{ type = {ty} }}");
    let old = variable("list(object({ a = any }))");
    let new = variable("set(object({ a = any, b = optional(any) }))");
    let fixture = with_releases(&[("main.tf", &old)], &[("main.tf", &new)]);
    fixture.cx.write("main.tf", call("far", "dbs = var.dbs\n"));

    assert_eq!(findings(&fixture, &[]), [""; 0]);
}

#[test]
fn source_that_was_edited_after_locking_is_not_compared() {
    let fixture = with_changed_attributes();
    publish_module_releases(&fixture, "fork", &[("1.0.0", "")]);
    fixture.cx.write("main.tf", call("far", ""));
    fixture.run(["lock"]).expect_code(0);
    fixture.cx.write("main.tf", call("far", "").replace("acme/far", "acme/fork"));

    let result = run_upgrade(&fixture, &["--json"]).expect_code(0).result();

    assert_eq!(finding_lines(&result, "upgrades"), ["not_compared edited_source main.tf:3"]);
}

#[test]
fn lost_output_is_named_in_the_unit_that_depends_on_it() {
    let outputs = "output \"url\" { value = 1 }\noutput \"id\" { value = 1 }\n";
    let fixture =
        with_releases(&[("main.tf", outputs)], &[("main.tf", "output \"id\" { value = 1 }")]);
    git_init(&fixture.cx.work_dir());
    fixture.cx.write("db/terragrunt.hcl", unit(""));
    fixture.cx.write("other/terragrunt.hcl", unit(""));
    fixture.cx.write("app/main.tf", "");
    fixture.cx.write(
        "app/terragrunt.hcl",
        r#"inputs = {
          lost   = dependency.db.outputs.url
          kept   = dependency.db.outputs.id
          caught = try(dependency.db.outputs.url, null)
          other  = dependency.other.outputs.url
          mocked = dependency.off.outputs.url
        }
        dependency "off" {
          config_path = "../db"
          enabled     = false
        }
        dependency "db" {
          config_path  = "../db"
          mock_outputs = { url = "mock" }
        }
        dependency "other" { config_path = "../other" }
        "#,
    );

    assert_eq!(findings(&fixture, &["--root", "db"]), ["removed_output url app/terragrunt.hcl:2"]);

    // The unit can supply the output itself.
    let output = "output \"url\" { value = 2 }\n";
    let generate = "generate \"url\" {\npath = \"url.tf\"\nif_exists = \"overwrite\"\n";
    fixture.cx.write("db/terragrunt.hcl", unit(&format!("{generate}contents = {output:?}\n}}\n")));
    assert_eq!(findings(&fixture, &["--root", "db"]), [""; 0]);

    fixture.cx.write("db/terragrunt.hcl", unit(""));
    fixture.cx.write("db/url.tf", output);
    assert_eq!(findings(&fixture, &["--root", "db"]), [""; 0]);
}

#[test]
fn constraint_that_an_override_hides_is_named() {
    for (constraint, is_unmet) in [(">= 1.1.0", true), ("< 2.0.0", false)] {
        let [old, new] =
            [">= 1.0", constraint].map(|text| required_providers([("acme/net", text)]));
        let fixture = with_releases(&[("main.tf", &old)], &[("main.tf", &new)]);
        let pin = required_providers([("acme/net", "1.0.0")]);
        let generate = format!(
            "generate \"versions\" {{\npath = \"versions_override.tf\"\nif_exists = \"overwrite\"\n\
             contents = <<END\n{pin}\nEND\n}}\n"
        );
        fixture.cx.write("terragrunt.hcl", unit(&generate));

        let outcome = run_upgrade(&fixture, &["--major"]).expect_code(0);

        let finding = format!("provider {HOST}/acme/net must now be `{constraint}`");
        assert_eq!(outcome.stdout.contains(&finding), is_unmet, "{outcome}");
    }
}
