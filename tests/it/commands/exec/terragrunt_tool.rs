//! `exec` passes the project's tool on to Terragrunt, unless the user has chosen one.

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line, write_program};

/// A project for Terraform with the units `a` and `b`, on a machine with both tools.
fn fixture() -> Fixture {
    let fixture = Fixture::standard();
    for tool in ["terraform", "tofu"] {
        write_program(&fixture, &format!("bin/{tool}"), "echo started");
    }
    write_program(&fixture, "bin/terragrunt", "printf %s \"$TG_TF_PATH\"");

    fixture.cx.write(".git/HEAD", "");
    fixture.cx.write("provender.hcl", "tool = \"terraform\"\n");
    fixture.cx.write("a/terragrunt.hcl", "");
    fixture.cx.write("b/terragrunt.hcl", "");
    fixture
}

#[test]
fn variable_is_set_only_if_nothing_else_chooses() {
    let unit = "b/terragrunt.hcl";
    for (file, text, arguments, expected) in [
        (unit, "", "run --all plan", "terraform"),
        (unit, "", "run --all plan --tf-path tofu", ""),
        (unit, "terraform_binary = \"terraform\"", "run --all plan", "terraform"),
        (unit, "terraform_binary = \"tofu\"", "run --all plan", ""),
        (unit, "terraform_binary = \"tofu\"", "plan --working-dir a", "terraform"),
        (unit, "terraform_binary = run_cmd(\"which-tool\")", "run --all plan", ""),
        ("b/provender.hcl", "tool = \"tofu\"", "run --all plan", ""),
        ("provender.hcl", "", "run --all plan", ""),
    ] {
        let mut fixture = fixture();
        fixture.cx.env_remove("PROVENDER_TOOL");
        fixture.cx.write(file, text);

        let outcome = run_line(&fixture, &format!("exec -- terragrunt {arguments}")).expect_code(0);
        assert_eq!(outcome.stdout, expected, "{file}: {text}, {arguments}");
    }
}

#[test]
fn script_gets_the_tool_and_the_users_variable_wins() {
    let mut fixture = fixture();
    let chosen = |fixture: &Fixture| {
        fixture.run(["exec", "sh", "-c", "cd a && terragrunt plan"]).expect_code(0).stdout
    };
    assert_eq!(chosen(&fixture), "terraform");

    fixture.cx.env("TG_TF_PATH", "tofu");
    assert_eq!(chosen(&fixture), "tofu");
}

#[test]
fn dependency_with_another_program_does_not_run_the_projects_tool() {
    let fixture = fixture();
    fixture.cx.write("b/terragrunt.hcl", "terraform_binary = \"tofu\"\n");
    write_program(&fixture, "bin/terragrunt", "cd b && \"$TG_TF_PATH\" init");

    let outcome = run_line(&fixture, "exec -- terragrunt plan --working-dir a");

    assert_snapshot!(outcome.expect_code(exit_code::TOOL_ERROR), @"
    code: 1
    --- stdout
    --- stderr
    error: the project's tool is `terraform`, but the unit `.` may set another `terraform_binary`

    hint: run Terragrunt for that unit alone, or set `TG_TF_PATH` to the tool for all units
    ");
}

#[test]
fn default_program_does_not_run_a_unit_of_the_other_tool() {
    let mut fixture = fixture();
    fixture.cx.env_remove("PROVENDER_TOOL");
    fixture.cx.write("b/provender.hcl", "tool = \"tofu\"\n");
    let run = |unit: &str, command: &str, option: &str| {
        write_program(&fixture, "bin/terragrunt", &format!("cd {unit} && tofu {command}"));
        run_line(&fixture, &format!("exec -- terragrunt run --all {option} {command}"))
    };

    // Terragrunt runs no `init` in a working copy that has had one.
    let outcome = run("a", "apply", "--filter ./a").expect_code(exit_code::TOOL_ERROR);
    assert_eq!(run("a", "init", "--filter ./a").stderr, outcome.stderr);
    assert_snapshot!(outcome, @"
    code: 1
    --- stdout
    --- stderr
    error: the project's tool is `terraform`, but Terragrunt runs `tofu` by default

    hint: run Terragrunt for this unit alone, or set `TG_TF_PATH=terraform` for all units
    ");

    assert_eq!(run("a", "apply", "--tf-path tofu").expect_code(0).stdout, "started\n");
    assert_eq!(run("b", "apply", "--filter ./b").expect_code(0).stdout, "started\n");
}
