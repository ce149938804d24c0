//! What a shim checks before the tool evaluates a configuration.

use std::fs;

use provender_test_support::archive::zip;
use provender_test_support::fixtures::basic::write_program;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::module::call;
use provender_test_support::repository::Repository;
use provender_test_support::{Outcome, exit_code, tree};

/// The root module `a`, with the locked and installed call `x` of a branch.
fn installed() -> (ModuleFixture, Repository) {
    let modules = ModuleFixture::new();
    write_program(&modules.base, "bin/terraform", "echo started");
    let net = modules.repository("net");
    net.commit([("main.tf", &call("sub", "./sub")), ("sub/main.tf", ""), ("env.txt", "one")], "v1");

    modules.root("a", [("x", &net.url)]);
    lock(&modules);
    modules.install("a", []).expect_code(0);

    (modules, net)
}

fn lock(modules: &ModuleFixture) {
    modules.base.run(["-C", "a", "lock", "--upgrade"]).expect_code(0);
}

fn tool(modules: &ModuleFixture, arguments: &str) -> Outcome {
    let line = format!("exec --no-cache -- terraform -chdir=a {arguments}");
    modules.base.cx.run(line.split(' '))
}

#[test]
fn newer_lock_stops_every_command_that_may_evaluate_the_configuration() {
    let (modules, net) = installed();
    net.commit([("env.txt", "two")], "v2");
    lock(&modules);
    let before = tree::tree_with_digests(&modules.installed("a", ""));
    modules.requests();

    for command in ["plan", "apply saved", "console", "graph", "query", "not-invented-yet"] {
        let outcome = tool(&modules, command).expect_code(exit_code::TOOL_ERROR);
        assert!(
            outcome.stderr.contains("run `provender install --chdir a --tool terraform`"),
            "{outcome}"
        );
        assert_eq!(outcome.stdout, "");
    }

    let outcome = modules.base.run(["exec", "--no-cache", "-C", "a", "--", "terraform", "plan"]);
    assert!(
        outcome.stderr.contains("run `provender install --chdir a --tool terraform`"),
        "{outcome}"
    );

    for command in ["force-unlock 1", "state list", "output", "fmt"] {
        tool(&modules, command).expect_code(0);
    }
    assert_eq!(tree::tree_with_digests(&modules.installed("a", "")), before);

    modules.base.run(["install", "--root", "a"]).expect_code(0);
    assert_eq!(tool(&modules, "plan").expect_code(0).stderr, "");
    assert_eq!(modules.requests(), [""; 0]);
}

/// Hooks and editors read the document, and some wrappers run `init` if an error names it.
#[test]
fn refusal_of_a_stale_module_has_the_format_of_the_command_and_names_init() {
    let (modules, net) = installed();
    net.commit([("env.txt", "two")], "v2");
    lock(&modules);
    let json = |arguments| -> serde_json::Value {
        let outcome = tool(&modules, arguments).expect_code(exit_code::TOOL_ERROR);
        serde_json::from_str(&outcome.stdout).unwrap()
    };

    let message = json("plan -json");
    assert_eq!(message["type"], "diagnostic");
    assert_eq!(message["diagnostic"]["summary"], "Module not installed");
    let detail = message["diagnostic"]["detail"].as_str().unwrap();
    assert!(detail.contains("or `terraform init` through `exec`"), "{detail}");

    let expected = serde_json::json!({
        "format_version": "1.0",
        "valid": false,
        "error_count": 1,
        "warning_count": 0,
        "diagnostics": [message["diagnostic"]],
    });
    assert_eq!(json("validate -json"), expected);
    assert_eq!(tool(&modules, "validate").expect_code(exit_code::TOOL_ERROR).stdout, "");

    tool(&modules, "init").expect_code(0);
    assert_eq!(tool(&modules, "validate -json").expect_code(0).stdout, "started\n");
}

#[test]
fn changed_data_is_named_and_changed_configuration_stops_the_tool() {
    let (modules, _) = installed();

    fs::write(modules.installed("a", "x/env.txt"), "built").unwrap();
    assert!(tool(&modules, "apply").expect_code(0).stderr.contains("(changed `env.txt`)"));

    fs::write(modules.installed("a", "x/override.tf"), "").unwrap();
    assert!(
        tool(&modules, "apply")
            .expect_code(exit_code::TOOL_ERROR)
            .stderr
            .contains("added `override.tf`")
    );
}

#[test]
fn manifest_cannot_redirect_a_module_in_a_locked_package() {
    let (modules, _) = installed();
    modules.base.cx.write("a/other/main.tf", "");
    let manifest = modules.content("a", "modules.json");

    for dir in ["\".terraform/modules/x\"", "\".terraform/modules/x/sub\""] {
        let redirected = manifest.replace(dir, "\"other\"");
        fs::write(modules.installed("a", "modules.json"), redirected).unwrap();
        assert!(
            tool(&modules, "plan")
                .expect_code(exit_code::TOOL_ERROR)
                .stderr
                .contains("another directory")
        );

        modules.install("a", []).expect_code(0);
        tool(&modules, "plan").expect_code(0);
    }
}

#[test]
fn call_that_cannot_be_read_is_checked_by_the_manifest() {
    for configuration in ["module \"x\" { source = var.unknown }", "module {"] {
        let (modules, _) = installed();
        modules.base.cx.write("a/main.tf", configuration);
        tool(&modules, "apply").expect_code(0);

        fs::write(modules.installed("a", "x/main.tf"), "# edited").unwrap();
        tool(&modules, "apply").expect_failure(exit_code::TOOL_ERROR, "is not installed as locked");
    }
}

#[test]
fn unlocked_and_overridden_calls_pass() {
    let (modules, net) = installed();
    fs::write(modules.installed("a", "x/main.tf"), "# edited").unwrap();
    modules.base.cx.write("a/more.tf", call("new", &net.url));
    modules.base.cx.write("a/override.tf", call("x", "./copy"));
    modules.base.cx.write("a/copy/main.tf", "");

    assert_eq!(tool(&modules, "plan").expect_code(0).stderr, "");
}

#[test]
fn unit_gets_the_locked_module_even_beside_an_unlocked_call() {
    let (modules, net) = installed();
    net.commit([("env.txt", "two")], "v2");
    lock(&modules);
    modules.base.cx.write("a/more.tf", call("new", &net.url));
    modules.base.cx.write("a/terragrunt.hcl", "");

    tool(&modules, "console").expect_code(0);

    assert_eq!(modules.content("a", "x/env.txt"), "two");
}

#[test]
fn saved_plan_is_neither_read_nor_written() {
    let (modules, _) = installed();
    let plan = modules.base.cx.write("made", zip(&[]));
    write_program(&modules.base, "bin/terraform", "cp made a/saved");

    tool(&modules, "plan -out=saved").expect_code(0);
    assert_eq!(fs::read(plan.with_file_name("a/saved")).unwrap(), fs::read(plan).unwrap());

    modules.base.cx.write("a/saved", "encrypted");
    assert_eq!(tool(&modules, "apply saved").expect_code(0).stderr, "");
}

#[test]
fn saved_plan_is_not_applied_beside_another_commit() {
    let (modules, net) = installed();
    modules.base.cx.write("a/saved", "");
    net.commit([("env.txt", "two")], "v2");
    lock(&modules);

    for written in ["a/elsewhere", "a/.terraform/modules/x/built.zip"] {
        modules.base.cx.write(written, "");

        let outcome = tool(&modules, "apply saved").expect_code(exit_code::TOOL_ERROR);
        assert!(outcome.stderr.contains("then make the plan again"), "{outcome}");
    }
}

#[test]
fn only_a_saved_plan_is_applied_without_its_modules() {
    let (modules, _) = installed();
    modules.base.cx.write("a/saved", "");
    modules.base.uninstall_in("a");

    assert_eq!(tool(&modules, "apply -auto-approve saved").expect_code(0).stderr, "");

    for arguments in ["apply -target saved", "apply -target-file saved", "apply absent"] {
        let outcome = tool(&modules, arguments).expect_code(exit_code::TOOL_ERROR);
        assert!(outcome.stderr.contains("it is missing"), "{outcome}");
    }
}

#[test]
fn saved_plan_is_applied_beside_a_module_that_needs_the_network_to_be_compared() {
    let (modules, _) = installed();
    modules.base.cx.write("a/saved", "");
    fs::remove_dir_all(modules.installed("a", ".provender")).unwrap();
    fs::write(modules.installed("a", "x/built.zip"), "").unwrap();

    let outcome = tool(&modules, "apply saved").expect_code(0);

    assert!(outcome.stderr.starts_with("note: the files of module `x` are not"), "{outcome}");
}
