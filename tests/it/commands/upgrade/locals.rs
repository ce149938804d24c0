//! Versions that are defined in a local.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::fixtures::basic::{Fixture, run_lock};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, publish_module_releases, run_upgrade, upgrade_as_announced,
    with_module,
};

fn with_modules() -> Fixture {
    let fixture = with_module("");
    for name in ["far", "near"] {
        publish_module_releases(&fixture, name, &[("1.0.0", ""), ("1.1.0", "")]);
    }
    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("provender.hcl", "tool = \"tofu\"\n");
    fixture
}

#[test]
fn version_is_edited_where_it_is_defined() {
    for (expression, locals) in [
        ("local.v", "v = \"@\"\n  other = \"1.0.0\""),
        ("local.alias", "v = \"~> @\"\n  alias = local.v"),
        ("\"~> ${local.v}\"", "v = \"@\""),
        ("local.all.far", "all = { other = \"1.0.0\", far = \"@\" }"),
        ("local.all[local.stage]", "all = { qa = \"@\", prod = \"1.0.0\" }\n  stage = \"qa\""),
    ] {
        let fixture = with_modules();
        let text = |version| format!("locals {{\n  {}\n}}\n", locals.replace('@', version));
        fixture.cx.write("main.tf", constrained_module_call(expression));
        fixture.cx.write("locals.tf", text("1.0.0"));

        assert_eq!(upgrade_as_announced(&fixture, &[]), "acme/far/any 1.0.0 1.1.0", "{expression}");
        assert_eq!(fixture.cx.read("locals.tf"), text("1.1.0"));
    }
}

#[test]
fn local_with_another_use_stays_and_the_note_names_that() {
    let mut warnings = String::new();
    for (file, text) in [
        ("tags.tf", "output \"tags\" {\n  value = { version = local.v }\n}\n".to_owned()),
        (
            "tags.tf",
            "locals {\n  a = \"v${local.v}\"\n}\noutput \"a\" {\n  value = local.a\n}\n".to_owned(),
        ),
        ("tags.tf.json", r#"{"output": {"a": {"value": "${local.v}"}}}"#.to_owned()),
        ("near.tf", constrained_module_call("local.v").replace("far", "near")),
        ("locals.tf", "# DO NOT EDIT\nlocals {\n  v = \"1.0.0\"\n}\n".to_owned()),
    ] {
        let fixture = with_modules();
        fixture.cx.write("main.tf", constrained_module_call("local.v"));
        fixture.cx.write("locals.tf", "locals {\n  v = \"1.0.0\"\n}\n");
        fixture.cx.write(file, text);

        warnings +=
            &run_upgrade(&fixture, &[]).expect_code(0).stderr.replace(&format!("{HOST}/"), "");
        assert!(fixture.cx.read("locals.tf").contains("1.0.0"), "{warnings}");
    }
    assert_snapshot!(warnings, @"
    note: `acme/far/any` 1.1.0 is held back: cannot edit `locals.tf:2`, because `tags.tf:2` also uses `local.v`; give the version a local of its own, or edit it by hand
    note: `acme/far/any` 1.1.0 is held back: cannot edit `locals.tf:2`, because `tags.tf:5` also uses `local.v`; give the version a local of its own, or edit it by hand
    note: `acme/far/any` 1.1.0 is held back: cannot edit `locals.tf:2`, because `tags.tf.json:1` also uses `local.v`; give the version a local of its own, or edit it by hand
    note: `acme/far/any` 1.1.0, `acme/near/any` 1.1.0 are held back: cannot edit `locals.tf:2`, because another package also uses `local.v`; give the version a local of its own, or edit it by hand
    note: `acme/far/any` 1.1.0 is held back: cannot edit `locals.tf:3`, because the file is generated; edit its template and generate it, then run this command again
    ");
}

/// Two units take their version from `qa/env.hcl`, and all its locals as inputs.
fn with_units() -> Fixture {
    let fixture = with_modules();
    fixture.cx.write("qa/env.hcl", "locals {\n  name = \"qa\"\n  v    = \"1.0.0\"\n}\n");
    for dir in ["qa/a", "qa/b"] {
        let source = format!("tfr://{HOST}/acme/far/any?version=${{local.env.locals.v}}");
        write_unit(
            &fixture,
            dir,
            &source,
            "merge(local.env.locals, { id = local.env.locals.name })",
        );
    }
    fixture
}

fn write_unit(fixture: &Fixture, dir: &str, source: &str, inputs: &str) {
    let env = "read_terragrunt_config(find_in_parent_folders(\"env.hcl\"))";
    fixture.cx.write(
        &format!("{dir}/terragrunt.hcl"),
        format!("locals {{\n  env = {env}\n}}\nterraform {{\n  source = \"{source}\"\n}}\ninputs = {inputs}\n"),
    );
}

#[test]
fn file_of_a_stage_is_edited_only_for_all_units_that_use_the_version() {
    let fixture = with_units();
    write_unit(&fixture, "qa/c", &format!("tfr://{HOST}/acme/near/any?version=1.1.0"), "{}");
    run_lock(&fixture, &["--recursive"]).expect_code(0);

    let outcome = run_upgrade(&fixture, &["--root", "qa/a"]).expect_code(0);
    assert!(outcome.stderr.contains("is also used by the root module `qa/b`"), "{outcome}");
    assert!(fixture.cx.read("qa/env.hcl").contains("1.0.0"));

    run_upgrade(&fixture, &["--root", "qa/a", "--root", "qa/b"]).expect_code(0);
    assert!(fixture.cx.read("qa/env.hcl").contains("1.1.0"));
    run_lock(&fixture, &["--recursive", "--check"]).expect_code(0);
}

#[test]
fn file_of_a_stage_stays_if_a_unit_has_the_version_in_an_input() {
    for (inputs, expected) in [
        ("{ tags = { v = local.env.locals.v } }", "`qa/c/terragrunt.hcl:7` also uses `local.v`"),
        ("{ tags = local.env.locals }", "the input `tags` also uses `local.v`"),
    ] {
        let fixture = with_units();
        write_unit(&fixture, "qa/c", &format!("tfr://{HOST}/acme/near/any?version=1.1.0"), inputs);
        run_lock(&fixture, &["--recursive"]).expect_code(0);

        let outcome = run_upgrade(&fixture, &["--root", "qa"]).expect_code(0);

        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(fixture.cx.read("qa/env.hcl").contains("1.0.0"));
    }
}

#[cfg(unix)]
#[test]
fn tag_is_edited_in_any_part_of_a_source() {
    use provender_test_support::fixtures::module_server::ModuleFixture;
    use provender_test_support::module::call;

    let modules = ModuleFixture::new();
    let repository = modules.repository("net");
    for tag in ["v1.0.0", "v1.1.0"] {
        repository.commit([("main.tf", &format!("# {tag}"))], tag);
    }
    let text = |version| {
        let whole = repository.source(&format!("?ref=v{version}"));
        format!("locals {{\n  a = \"v{version}\"\n  b = \"{version}\"\n  c = \"{whole}\"\n}}\n")
            + &call("a", &repository.source("?ref=${local.a}"))
            + &call("b", &repository.source("?ref=v${local.b}"))
            + &call("c", "${local.c}")
    };
    modules.base.cx.write("main.tf", text("1.0.0"));

    upgrade_as_announced(&modules.base, &["--tool", "tofu"]);
    assert_eq!(modules.base.cx.read("main.tf"), text("1.1.0"));
}

#[test]
fn version_of_a_provider_is_edited_in_its_local() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let requirement = format!("net = {{ source = \"{HOST}/acme/net\", version = local.v }}");
    fixture
        .cx
        .write("main.tf", format!("terraform {{\nrequired_providers {{\n{requirement}\n}}\n}}\n"));
    fixture.cx.write("locals.tf", "locals {\n  v = \"1.0.0\"\n}\n");
    run_lock(&fixture, &[]).expect_code(0);

    assert_eq!(upgrade_as_announced(&fixture, &[]), "acme/net 1.0.0 1.1.0");
    assert_eq!(fixture.cx.read("locals.tf"), "locals {\n  v = \"1.1.0\"\n}\n");
}
