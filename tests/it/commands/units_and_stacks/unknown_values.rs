//! Units with values that only Terragrunt can compute.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::{Outcome, exit_code};

const LOCK: &str = "unit/.terraform.lock.hcl";
const SOURCE: &str = "terraform {\n  source = \"../app\"\n}\n";
const SWITCHED_OFF: &str = "exclude {\n  if = true\n  actions = [\"all\"]\n}\n";

/// A repository with the module `app`, which requires a provider, and with a unit that has `text`.
fn repository(text: &str) -> Fixture {
    let fixture = Fixture::standard();
    fs::create_dir_all(fixture.cx.work_dir().join(".git")).unwrap();
    fixture.root_in("app", [("acme/net", "")]);
    fixture.cx.write("unit/terragrunt.hcl", text);
    fixture
}

fn generate(path: &str, contents: &str, more: &str) -> String {
    format!(
        "generate \"g\" {{\n  path = \"{path}\"\n  if_exists = \"overwrite\"\n  contents = {contents}\n  {more}\n}}\n"
    )
}

fn lock(fixture: &Fixture, more: &str) -> Outcome {
    run(fixture, &format!("lock -C unit {more}"))
}

fn run(fixture: &Fixture, command: &str) -> Outcome {
    fixture.cx.run(command.split_whitespace().chain(["--platform", LINUX]))
}

fn hints(outcome: &Outcome) -> Vec<&str> {
    outcome.stderr.lines().filter_map(|line| line.strip_prefix("hint: ")).collect()
}

#[test]
fn generated_constraint_is_read_beside_an_unknown_value() {
    let pin = required_providers([("acme/net", "1.0.0")]);
    let template = format!("{pin}provider \"net\" {{\n  token = \"${{token}}\"\n}}\n");
    let json = format!(
        "jsonencode({{ provider = {{ net = {{ token = local.token }} }}, terraform = {{ required_providers = {{ net = {{ source = \"{HOST}/acme/net\", version = \"1.0.0\" }} }} }} }})"
    );
    let rendered = "templatefile(\"setup.tpl\", { token = local.token })";

    for block in [
        generate("pin_override.tf", rendered, ""),
        generate("pin_override.tf", "indent(2, local.text)", ""),
        generate("pin_override.tf.json", &json, ""),
        generate("${get_terragrunt_dir()}/pin_override.tf", "local.text", ""),
        "generate = read_terragrunt_config(\"../shared\").generate\n".to_owned(),
    ] {
        let locals = format!("locals {{\n  token = run_cmd(\"vault\")\n  text = {rendered}\n}}\n");
        let fixture = repository(&format!("{SOURCE}{locals}{block}"));
        fixture.cx.write("app/provider.tf", "provider \"net\" {}\n");
        fixture.cx.write("unit/setup.tpl", &template);
        fixture.cx.write("shared/setup.tpl", &template);
        fixture.cx.write(
            "shared/terragrunt.hcl",
            format!("{locals}{}", generate("pin_override.tf", "local.text", "")),
        );

        let outcome = lock(&fixture, "").expect_code(0);

        assert!(!outcome.stderr.contains("warning"), "{block}: {outcome}");
        assert!(fixture.cx.read(LOCK).contains("version     = \"1.0.0\""), "{block}");
    }
}

#[test]
fn unknown_aliases_of_a_generated_provider_change_no_requirement() {
    let main = generate("net.tf", "\"provider \\\"net\\\" {}\"", "").replace("\"g\"", "\"main\"");

    for (name, code) in [("net", 0), ("dns", exit_code::DIFFERENCE)] {
        let aliases = format!(
            "<<END\n%{{ for region in dependency.a.outputs.regions }}\nprovider \"{name}\" {{ alias = \"${{region}}\" }}\n%{{ endfor }}\nEND"
        );
        let dependency = "dependency \"a\" {\n  config_path = \"../a\"\n}\n";
        let text = format!("{SOURCE}{dependency}{main}{}", generate("aliases.tf", &aliases, ""));

        lock(&repository(&text), "").expect_code(code);
    }
}

#[test]
fn unknown_condition_of_a_backend_matters_only_if_it_would_replace_a_file() {
    let backend = "\"terraform {\\n backend \\\"local\\\" {}\\n}\\n\"";
    let disable = "disable = get_env(\"LOCAL\", \"false\")";

    let fixture = repository(&format!("{SOURCE}{}", generate("backend.tf", backend, disable)));
    lock(&fixture, "").expect_code(0);

    let fixture = repository(&format!("{SOURCE}{}", generate("main.tf", backend, disable)));
    let outcome = lock(&fixture, "");
    assert!(outcome.stderr.contains("`LOCAL`"), "{outcome}");
    assert!(!fixture.cx.work_dir().join(LOCK).exists(), "{outcome}");
}

#[test]
fn module_source_uses_the_values_that_terragrunt_passes() {
    let tfvars = |text: &str| generate("run.auto.tfvars", &format!("\"{text}\""), "");
    let inputs = "inputs = { name = \"new\", token = run_cmd(\"vault\") }\n";
    let from_file = "inputs = jsondecode(read_tfvars_file(\"site.tfvars\"))\n";

    for (text, expected) in [
        (String::new(), Ok("1.0.0")),
        (inputs.to_owned(), Ok("1.1.0")),
        (from_file.to_owned(), Ok("1.1.0")),
        ("inputs = merge(dependency.a.outputs, { name = \"new\" })\n".to_owned(), Ok("1.1.0")),
        (format!("{inputs}{}", tfvars("name = \\\"old\\\"")), Ok("1.0.0")),
        (format!("{inputs}{}", tfvars("token = \\\"${get_env(\"A\")}\\\"")), Ok("1.1.0")),
        (format!("{inputs}{}", tfvars("name = \\\"${get_env(\"A\")}\\\"")), Err("variable `A`")),
        ("inputs = { name = get_env(\"B\") }\n".to_owned(), Err("variable `B`")),
        ("inputs = dependency.a.outputs\n".to_owned(), Err("that Terragrunt may set")),
    ] {
        let fixture = repository(&format!("terraform {{\n  source = \"..//app\"\n}}\n{text}"));
        let call = "module \"m\" {\n  source = \"../${var.name}\"\n}\n";
        let variable = "variable \"name\" {\n  const = true\n  default = \"old\"\n}\n";
        fixture.cx.write("app/call.tf", format!("{variable}{call}"));
        fixture.cx.write("unit/site.tfvars", "name = \"new\"\n");
        fixture.root_in("old", [("acme/net", "1.0.0")]);
        fixture.root_in("new", [("acme/net", "1.1.0")]);

        let outcome = lock(&fixture, "");

        match expected {
            Ok(version) => {
                outcome.expect_code(0);
                let line = format!("version     = \"{version}\"");
                assert!(fixture.cx.read(LOCK).contains(&line), "{text}");
            }
            Err(cause) => {
                assert!(outcome.stderr.contains(cause), "{text}: {outcome}");
                assert!(!fixture.cx.work_dir().join(LOCK).exists(), "{text}");
            }
        }
    }
}

#[test]
fn generated_local_is_unknown_only_for_the_source_that_uses_it() {
    let locals = "\"locals {\\n known = \\\"lib\\\"\\n secret = \\\"${get_env(\"A\")}\\\"\\n}\\n\"";

    for (name, is_known) in [("known", true), ("secret", false)] {
        let fixture = repository(&format!("{SOURCE}{}", generate("locals.tf", locals, "")));
        fixture.cx.write("app/lib/main.tf", "");
        fixture.cx.write(
            "app/call.tf",
            format!("module \"m\" {{\n  source = \"./${{local.{name}}}\"\n}}\n"),
        );

        let outcome = lock(&fixture, "");

        assert_eq!(outcome.stderr.contains("variable `A`"), !is_known, "{outcome}");
        assert_eq!(fixture.cx.work_dir().join(LOCK).exists(), is_known, "{outcome}");
    }
}

#[test]
fn unreadable_unit_gets_one_hint() {
    let pins = |contents| format!("{SOURCE}{}", generate("pins.tf", contents, ""));
    let dependency = "dependency \"a\" {\n  config_path = \"../a\"\n}\n";
    let two = "terraform {\n  source = \"../${get_env(\"A\")}/${get_env(\"B\")}\"\n}\n";

    for (text, options, expected) in [
        (two.to_owned(), "", "add `--allow-env A,B`"),
        (pins("get_env(\"A\")"), "", "add `--allow-env A`"),
        (pins("get_env(\"A\")"), "--allow-env A", "set the environment variable `A`"),
        (pins("run_cmd(get_env(\"A\"))"), "", "let Terragrunt write it"),
        (pins("run_cmd(\"a\")") + dependency, "", "once the unit's dependencies are applied"),
        (pins("file(\"missing\")"), "", "correct the unit"),
    ] {
        let outcome = lock(&repository(&text), options).expect_code(exit_code::DIFFERENCE);

        assert!(matches!(hints(&outcome)[..], [hint] if hint.starts_with(expected)), "{outcome}");
    }
}

#[test]
fn switched_off_unit_is_left_out_only_on_request() {
    for source in ["../gone", "${run_cmd(\"a\")}"] {
        let fixture = repository(SOURCE);
        let text = format!("terraform {{\n  source = \"{source}\"\n}}\n{SWITCHED_OFF}");
        fixture.cx.write("old/terragrunt.hcl", text);

        for command in ["lock -r", "mirror -r --to ../mirror"] {
            let outcome = run(&fixture, command);
            let hint = "the unit has an `exclude` block; leave it out with `--exclude 'old/**'`";
            assert_eq!(hints(&outcome), [hint], "{outcome}");

            run(&fixture, &format!("{command} --exclude old/**")).expect_code(0);
        }
    }

    let fixture = repository(&format!("{SOURCE}{SWITCHED_OFF}"));
    let outcome = run(&fixture, "lock -r --check").expect_code(exit_code::DIFFERENCE);
    assert!(!outcome.stderr.contains("--exclude"), "{outcome}");
}

#[test]
fn template_that_only_an_autoinclude_block_names_is_not_a_unit() {
    let fixture = repository(SOURCE);
    fixture.cx.write("base/terragrunt.stack.hcl", "");
    fixture.cx.write("added/terragrunt.hcl", SOURCE);
    let unit = "unit \"a\" {\n  source = \"${get_repo_root()}/added\"\n  path = \"a\"\n}\n";
    fixture.cx.write(
        "live/terragrunt.stack.hcl",
        format!("stack \"base\" {{\n  source = \"../base\"\n  path = \"base\"\n  autoinclude {{\n{unit}}}\n}}\n"),
    );

    run(&fixture, "lock -r --exclude live").expect_code(0);

    assert!(fixture.cx.work_dir().join(LOCK).exists());
    assert!(!fixture.cx.work_dir().join("added/.terraform.lock.hcl").exists());
}

#[test]
fn generated_variables_file_takes_its_place_among_the_others() {
    let variable = "variable \"name\" {\n  const = true\n}\n";
    let call = "module \"m\" {\n  source = \"./${var.name}\"\n}\n";

    for (other, options, expected) in [
        ("unit/terraform.tfvars", "", "generated"),
        ("unit/z.auto.tfvars", "", "other"),
        ("app/z.auto.tfvars", "", "other"),
        ("app/terraform.tfvars", "--var name=argument", "argument"),
    ] {
        let block = generate("run.auto.tfvars", "\"name = \\\"generated\\\"\"", "");
        let fixture = repository(&format!("{SOURCE}{block}"));
        fixture.cx.write("app/call.tf", format!("{variable}{call}"));
        fixture.cx.write(&format!("app/{expected}/main.tf"), "");
        fixture.cx.write(other, "name = \"other\"\n");

        lock(&fixture, options).expect_code(0);
    }
}

#[test]
fn verify_reads_a_working_copy_with_the_inputs_of_its_unit() {
    let fixture = repository(&format!("{SOURCE}inputs = {{ name = \"lib\" }}\n"));
    let variable = "variable \"name\" {\n  const = true\n  default = \"missing\"\n}\n";
    let call = "module \"m\" {\n  source = \"./${var.name}\"\n}\n";
    let copy = "unit/.terragrunt-cache/a/b";
    for dir in ["app", copy] {
        fixture.root_in(dir, [("acme/net", "")]);
        fixture.cx.write(&format!("{dir}/call.tf"), format!("{variable}{call}"));
        fixture.cx.write(&format!("{dir}/lib/main.tf"), "");
    }
    lock(&fixture, "").expect_code(0);
    fixture.install_in(copy, ["--var", "name=lib"]).expect_code(0);

    let outcome = run(&fixture, "verify -C unit").expect_code(0);

    assert!(!outcome.stderr.contains("missing"), "{outcome}");
}

#[test]
fn null_input_is_null_at_the_rank_of_its_file() {
    for (argument, tfvars, expected) in [
        ("", "unused.tfvars", "1.1.0"),
        ("", "terraform.tfvars", "1.1.0"),
        ("", "site.auto.tfvars", "1.0.0"),
        ("nullable = false", "unused.tfvars", "1.0.0"),
    ] {
        let fixture = repository("terraform { source = \"..//app\" }\ninputs = { name = null }\n");
        let call = "module \"m\" {\n  source = \"../${coalesce(var.name, \"new\")}\"\n}\n";
        let variable =
            format!("variable \"name\" {{\n  const = true\n  default = \"old\"\n{argument}\n}}\n");
        fixture.cx.write("app/call.tf", variable + call);
        fixture.cx.write(&format!("unit/{tfvars}"), "name = \"old\"\n");
        fixture.root_in("old", [("acme/net", "1.0.0")]);
        fixture.root_in("new", [("acme/net", "1.1.0")]);

        lock(&fixture, "").expect_code(0);

        let version = format!("version     = \"{expected}\"");
        assert!(fixture.cx.read(LOCK).contains(&version), "{argument} {tfvars}");
    }
}
