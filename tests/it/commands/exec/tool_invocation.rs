//! `exec` checks the tool, however it is named and whichever command starts a provider.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use provender_test_support::fixtures::basic::{Fixture, run_line, write_program};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::fixtures::real_tool::portable_provider;
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::{Outcome, exit_code, symlink};
use sha1::{Digest as _, Sha1};

/// Runs the program of `--tf-path` or of a variable, as Terragrunt does.
const TERRAGRUNT: &str = r#"
case $1 in --tf-path) tool=$2; shift 2 ;; --tf-path=*) tool=${1#*=}; shift ;; esac
exec "${tool:-${TG_TF_PATH:-${TERRAGRUNT_TFPATH:-tofu}}}" "$@""#;

/// A root module that requires `acme/net`. Each tool prints its directory: `bin`, which is on `PATH`,
/// or `other`.
fn fixture() -> Fixture {
    let fixture = Fixture::with_providers([portable_provider("acme/net").version("1.0.0")]);
    fixture.cx.write(".git/HEAD", "");
    fixture.root([("acme/net", "1.0.0")]);

    for dir in ["bin", "other"] {
        for tool in ["terraform", "tofu"] {
            write_program(&fixture, &format!("{dir}/{tool}"), &format!("echo {dir}"));
        }
    }
    write_program(&fixture, "bin/terragrunt", TERRAGRUNT);
    fixture
}

fn deny_net(fixture: &Fixture) {
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/net\" {{ reason = \"bad\" }}\n"));
}

#[track_caller]
fn assert_is_denied(outcome: Outcome) {
    assert_eq!(outcome.expect_failure(exit_code::TOOL_ERROR, "is denied: bad").stdout, "");
}

#[test]
fn path_of_the_tool_goes_through_a_shim() {
    let real = "../other/terraform";
    let in_script = format!("TG_TF_PATH={real} terragrunt init");
    let with_option = format!("--tf-path={real}");
    let with_env = format!("TG_TF_PATH={real}");

    for (variable, command) in [
        (Some("TG_TF_PATH"), &["terragrunt", "init"][..]),
        (Some("TERRAGRUNT_TFPATH"), &["terragrunt", "init"]),
        (
            Some("ATMOS_COMPONENTS_TERRAFORM_COMMAND"),
            &["sh", "-c", "$ATMOS_COMPONENTS_TERRAFORM_COMMAND init"],
        ),
        (None, &["terragrunt", "--tf-path", real, "init"]),
        (None, &["terragrunt", &with_option, "init"]),
        (None, &["env", &with_env, "terragrunt", "init"]),
        (None, &["sh", "-c", &in_script]),
        (None, &[real, "init"]),
        (None, &["env", real, "init"]),
        (None, &["env", real, "--chdir", ".", "init"]),
        (None, &["tf", "init"]),
    ] {
        let mut fixture = fixture();
        symlink(real, fixture.cx.path("bin/tf")).unwrap();
        if let Some(variable) = variable {
            fixture.cx.env(variable, real);
        }
        let run = || fixture.cx.run([&["exec", "--"], command].concat());

        let outcome = run().expect_code(0);
        assert_eq!((&*outcome.stdout, &*outcome.stderr), ("other\n", ""), "{command:?}");
        assert!(fixture.lock_file().is_some(), "{command:?}");

        deny_net(&fixture);
        assert_is_denied(run());
    }
}

#[test]
fn wrapper_script_runs_before_the_shim() {
    let mut fixture = fixture();
    write_program(&fixture, "other/wrapper", "exec terraform -chdir=app \"$@\"");
    fixture.cx.env("TG_TF_PATH", fixture.cx.path("other/wrapper"));
    fixture.root_in("app", [("acme/net", "")]);

    run_line(&fixture, "exec -- terragrunt init").expect_code(0);

    assert_eq!(fixture.lock_file(), None);
    assert!(fixture.cx.read(&format!("app/{LOCK_FILE}")).contains("acme/net"));
}

#[test]
fn script_with_the_name_of_the_tool_has_a_shim_on_both_sides() {
    let fixture = fixture();
    run_line(&fixture, &format!("mirror {HOST}/acme/net --to ../mirror")).expect_code(0);
    fixture.root_in("app", [("acme/net", "")]);
    write_program(&fixture, "same/terraform", "exec terraform \"$@\"");
    write_program(&fixture, "moved/terraform", "cd \"$1\" && exec terraform init");

    for option in ["--mirror=../mirror", "--no-mirror", "--offline"] {
        let outcome = run_line(&fixture, &format!("exec {option} -- ../same/terraform init"));
        assert_eq!(outcome.expect_code(0).stderr, "", "{option}");
    }

    run_line(&fixture, "exec -- ../moved/terraform app").expect_code(0);
    assert!(fixture.cx.read(&format!("app/{LOCK_FILE}")).contains("acme/net"));
}

#[test]
fn script_without_our_variable_still_reaches_terragrunt() {
    let outcome = run_line(&fixture(), "exec -- env -u PROVENDER_EXEC terragrunt version");

    assert_eq!(outcome.expect_code(0).stdout, "bin\n");
}

#[test]
fn generated_unit_that_has_bypassed_the_shims_fails_the_command() {
    let fixture = fixture();
    let generate = "mkdir -p .terragrunt-stack/a; cp template .terragrunt-stack/a/terragrunt.hcl";
    write_program(&fixture, "bin/terragrunt", generate);
    fixture.cx.write("template", "terraform_binary = \"/opt/tofu\"\n");

    run_line(&fixture, "exec -- terragrunt stack run plan").expect_failure(1, "`terraform_binary`");
}

#[test]
fn path_in_terraform_binary_stops_terragrunt() {
    let mut fixture = fixture();
    fixture.cx.env("TOOLS", fixture.cx.path("other"));
    fixture.cx.write("a/terragrunt.hcl", "terraform_binary = \"terraform\"\n");
    fixture.cx.write("b/terragrunt.hcl", "terraform_binary = \"${get_env(\"TOOLS\")}/tofu\"\n");
    let run = |fixture: &Fixture, script| fixture.cx.run(["exec", "--", "sh", "-c", script]);

    run_line(&fixture, "exec -C b -- terragrunt plan")
        .expect_failure(exit_code::USAGE, "TG_TF_PATH");
    for script in ["terragrunt plan --working-dir b", "terragrunt run --all plan"] {
        run(&fixture, script).expect_failure(exit_code::USAGE, "`terraform_binary` of the unit");
    }
    for script in ["cd a; terragrunt plan", "cd b; terragrunt hcl fmt", "cd b; true"] {
        run(&fixture, script).expect_code(0);
    }

    fixture.cx.env("TG_TF_PATH", fixture.cx.path("other/tofu"));
    assert_eq!(run(&fixture, "cd b; terragrunt plan").expect_code(0).stdout, "other\n");
}

#[test]
fn default_program_of_terragrunt_moves_no_lock_file() {
    let locks = "# This file is maintained automatically by \"terraform init\".\nprovider \"registry.terraform.io/acme/old\" {\n  version = \"1.0.0\"\n}\n";

    for (file, text, line, is_requested) in [
        ("README", "", "-- terragrunt init", false),
        ("README", "", "-- terragrunt providers lock", false),
        ("provender.hcl", "tool = \"tofu\"", "-- terragrunt init", true),
        ("terragrunt.hcl", "terraform_binary = \"tofu\"", "-- terragrunt init", true),
        (LOCK_FILE, "", "-- terragrunt init", true),
        ("README", "", "--tool tofu -- terragrunt init", true),
        ("README", "", "-- terragrunt --tf-path tofu init", true),
        ("README", "", "-- env TG_TF_PATH=tofu terragrunt init", true),
        ("README", "", "-- tofu init", true),
    ] {
        let mut fixture = fixture();
        fixture.cx.env("PROVENDER_TOOL", "");
        fixture.cx.write("terragrunt.hcl", "");
        fixture.cx.write(LOCK_FILE, locks);
        fixture.cx.write(file, text);

        let outcome = run_line(&fixture, &format!("exec {line}"));

        if is_requested {
            outcome.expect_code(0);
        } else {
            outcome.expect_failure(exit_code::TOOL_ERROR, "set `TG_TF_PATH=terraform`");
            assert_eq!(fixture.cx.read(LOCK_FILE), locks);
        }
    }
}

#[test]
fn commands_that_read_schemas_start_no_denied_provider() {
    let fixture = fixture();
    let tool = |command| run_line(&fixture, &format!("exec -- terraform {command}"));
    tool("init").expect_code(0);
    assert_eq!(tool("show").expect_code(0).stderr, "");
    deny_net(&fixture);

    for command in ["show", "show -json saved", "state show a.b", "providers schema -json"] {
        assert_is_denied(tool(command));
    }
    for command in ["output", "state list", "state rm a.b", "providers"] {
        tool(command).expect_code(0);
    }

    fixture.cx.write(".terraform/terraform.tfstate", r#"{"backend": {"type": "cloud"}}"#);
    assert_is_denied(tool("state rm a.b"));
}

/// Terragrunt hides the errors of the `init` that it runs for the outputs of a `dependency`.
#[test]
fn output_names_the_denial_that_has_kept_a_provider_from_being_installed() {
    let fixture = fixture();
    let output = || run_line(&fixture, "exec -- terragrunt output -json");
    run_line(&fixture, "exec -- tofu init").expect_code(0);
    deny_net(&fixture);
    output().expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    assert_is_denied(output());

    fixture.cx.write("app/provender.hcl", "deny {");
    run_line(&fixture, "exec -- terragrunt -chdir=app output").expect_code(0);
}

#[test]
fn source_that_terragrunt_may_take_from_a_denied_host_is_not_planned() {
    let fixture = fixture();
    let rules = "deny \"**\" {}\nallow \"github.com/acme/**\" {}\nallow \"files.test/**\" {}\n";
    fixture.cx.write("provender.hcl", rules);

    for (source, is_allowed) in [
        ("git::ssh://git@github.com/acme/m.git", true),
        ("https://files.test/other/m.zip", true),
        ("git::git://evil.test%2f@github.com/acme/m.git", false),
        ("git::ssh://git@github.com/acme/@[evil.test]/m.git", false),
        ("s3::https://files.test/other/m.zip", false),
        ("gcs::https://files.test/storage/v1/other/m.zip", false),
    ] {
        let hash = |text: &str| URL_SAFE_NO_PAD.encode(Sha1::digest(text));
        let copy = format!("unit/.terragrunt-cache/{}/{}", hash("unit"), hash(source));
        for dir in ["unit", &copy] {
            fixture.cx.write(&format!("{dir}/terragrunt.hcl"), unit_with_source(source));
        }
        fixture.cx.write(&format!("{copy}/.terragrunt-source-version"), hash(""));

        let outcome = run_line(&fixture, &format!("exec -- tofu -chdir={copy} plan"));

        assert_eq!(outcome.code == 0, is_allowed, "{source}: {outcome}");
        assert!(!outcome.stderr.contains("than `provender` reads"), "{source}: {outcome}");
    }
}
