//! Sources of modules that depend on values: where values come from, and what happens without one.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, MANIFEST};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

/// Two local modules, and a call that selects one of them by a variable.
fn write_variable_source(declaration: &str, source: &str) -> Fixture {
    let fixture = registry_with_remote_module();
    for name in ["a", "b"] {
        fixture.cx.write(&format!("{name}/main.tf"), "");
    }
    let variable = format!("variable \"v\" {{\n  const = true\n{declaration}\n}}\n");
    fixture.cx.write("main.tf", variable + &call("m", source));
    fixture
}

/// The directory that the call leads to.
#[track_caller]
fn resolved_dir<const N: usize>(fixture: &Fixture, arguments: [&str; N]) -> String {
    fixture.install(arguments).expect_code(0);
    let text = fixture.cx.read(MANIFEST);
    let text = text.split("\"Key\":\"m\"").nth(1).unwrap_or_default();
    let dir = text.split("\"Dir\":\"").nth(1).unwrap_or_default();
    dir.split('"').next().unwrap_or_default().to_owned()
}

#[test]
fn values_come_from_options_files_and_the_environment() {
    let mut fixture = write_variable_source("  default = \"a\"", "./${var.v}");
    assert_eq!(resolved_dir(&fixture, []), "a");

    fixture.cx.write("x.tfvars", "v = \"b\"\n");
    assert_eq!(resolved_dir(&fixture, ["--var", "v=b"]), "b");
    assert_eq!(resolved_dir(&fixture, ["--var-file", "x.tfvars"]), "b");

    // Later options override earlier ones.
    let both = ["--var-file", "x.tfvars", "--var", "v=a"];
    assert_eq!(resolved_dir(&fixture, both), "a");
    assert_eq!(resolved_dir(&fixture, ["--var=v=a", "--var-file=x.tfvars"]), "b");

    fixture.cx.env("TF_CLI_ARGS_init", "-upgrade -var-file x.tfvars");
    assert_eq!(resolved_dir(&fixture, ["--tool", "terraform"]), "b");
    fixture.cx.env("TF_CLI_ARGS", "-var v=a");
    assert_eq!(resolved_dir(&fixture, ["--tool", "tofu"]), "a");

    let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
    let expected = "`TF_CLI_ARGS`, which is only used if you specify the tool";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert_eq!(resolved_dir(&fixture, ["--var", "v=b"]), "b");

    let outcome = fixture.install(["--var-file", "y.tfvars"]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("is not a file"), "{outcome}");
}

#[test]
fn values_have_the_type_of_their_variable() {
    let list = "  type = list(object({ dir = string, on = optional(bool, true) }))";
    let source = "./${[for it in var.v : it.dir if it.on][0]}";
    let mut fixture = write_variable_source(list, source);
    let value = "[{ dir = \"a\", on = false }, { dir = \"b\" }]";
    fixture.cx.env("TF_VAR_v", value);
    assert_eq!(resolved_dir(&fixture, ["--tool", "terraform"]), "b");

    let fixture = write_variable_source("  type = number", "./${var.v == 2 ? \"a\" : \"b\"}");
    assert_eq!(resolved_dir(&fixture, ["--var", "v=2"]), "a");
}

#[test]
fn source_without_a_value_does_not_stop_other_packages() {
    let fixture = write_variable_source("", "./${var.v}");
    let locked = fixture.cx.read("main.tf");
    fixture.cx.write("main.tf", remote_module_call());
    fixture.run(["install"]).expect_code(0);
    let lock = fixture.cx.read(".terraform.lock.hcl");

    // Now only the module with the unknown source could require the provider.
    fixture.cx.write("main.tf", &locked);
    assert_snapshot!(fixture.run(["install"]), @r#"
    code: 12
    --- stdout
    kept 1 provider in [TIME], 1 failure
    --- stderr
    error: cannot use module `m` (main.tf:5)
      caused by: its source or version cannot be computed
      caused by: the variable `v` has no value
        |
      5 | module "m" {
        | ^^^^^^

    hint: set it with `--var v=VALUE`, with `--var-file FILE` or in `terraform.tfvars`
    "#);
    assert_eq!(fixture.cx.read(".terraform.lock.hcl"), lock);

    fixture.cx.write("main.tf", locked + &remote_module_call());
    let outcome = fixture.run(["install"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stdout.contains("kept 1 provider"), "{outcome}");

    for command in [
        &["lock"][..],
        &["lock", "--check"],
        &["install", "--locked"],
        &["outdated"],
        &["verify"],
        &["mirror", "--root", ".", "--to", "mirror"],
    ] {
        let outcome = fixture.cx.run(command).expect_code(exit_code::NOT_FOUND);
        let expected = "the variable `v` has no value";
        assert!(outcome.stderr.contains(expected), "{command:?}: {outcome}");
    }
}

#[test]
fn errors_in_tfvars_files_have_a_location() {
    let fixture = write_variable_source("", "./${var.v}");
    for (text, expected) in [
        ("v = v1.0.0\n", "; strings need quotes"),
        ("v = prod\n", "`terraform.tfvars`: `prod` is not a value; strings need quotes"),
        ("w = 1\nv = \"a\n", "terraform.tfvars`, which is ignored: line 2: "),
    ] {
        fixture.cx.write("terraform.tfvars", text);
        let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
}

#[test]
fn arguments_of_every_kind_reach_the_module() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("m/x/main.tf", "");
    let variables = ["version", "v"].map(|name| format!("variable \"{name}\" {{}}\n"));
    let inner = variables.concat() + &call("inner", "./${var.version}${var.v}");
    fixture.cx.write("m/main.tf", inner);
    let outer =
        "module \"m\" {\n  source = \"./m\"\n  v = \"\"\n  _ {\n    version = \"x\"\n  }\n}\n";
    fixture.cx.write("main.tf", outer);
    let run = "run \"r\" {\n  variables {\n    v = \"x\"\n    version = \"\"\n  }\n  module {\n    source = \"./m\"\n  }\n}\n";
    fixture.cx.write("t.tftest.hcl", run);

    fixture.install(["--tool", "tofu"]).expect_code(0);

    let manifest = fixture.cx.read(MANIFEST);
    for key in ["m.inner", "test.t.r.inner"] {
        let record = format!("{{\"Key\":\"{key}\",\"Source\":\"./x\",\"Dir\":\"m/x\"}}");
        assert!(manifest.contains(&record), "{manifest}");
    }
}

#[test]
fn plain_argument_counts_if_the_escaping_block_has_it_too() {
    let fixture = registry_with_remote_module();
    fixture.cx.write(
        "main.tf",
        "module \"m\" {\n source = \"./m\"\n s = \"plain\"\n _ { s = \"escaped\" }\n}\n",
    );
    fixture.cx.write("m/main.tf", "variable \"s\" {}\n".to_owned() + &call("n", "./${var.s}"));
    for dir in ["plain", "escaped"] {
        fixture.cx.write(&format!("m/{dir}/main.tf"), "");
    }

    fixture.install(["--tool", "tofu"]).expect_code(0);
    assert!(fixture.cx.read(MANIFEST).contains("\"Dir\":\"m/plain\""));
}

#[test]
fn source_cannot_read_files_that_may_hold_secrets() {
    let fixture = registry_with_remote_module();
    fixture.cx.write(".git/config", "hunter2");
    fixture.cx.write("old.tfstate", "hunter2");
    fixture.cx.write("../home/token", "hunter2");
    fixture.cx.write("name.txt", "near\n");
    fixture.cx.write("near/main.tf", "");

    let url = fixture.registry.url("");
    for path in [".git/config", "old.tfstate", "../home/token", "~/token"] {
        let source = format!("{url}/${{try(file(\"{path}\"), \"none\")}}/a.zip");
        fixture.cx.write("main.tf", call("m", &source));

        let outcome = fixture.install(["--tool", "tofu"]).expect_code(exit_code::NOT_FOUND);
        assert!(outcome.stderr.contains("which `provender` does not read"), "{outcome}");
        let lines = fixture.registry.request_lines();
        let was_requested = |text: &str| lines.iter().any(|line| line.contains(text));
        assert!(!was_requested("hunter2") && !was_requested("none"));
    }

    let source = "./${trimspace(file(\"${path.module}/name.txt\"))}";
    fixture.cx.write("main.tf", call("m", source));
    fixture.install(["--tool", "tofu"]).expect_code(0);
}

#[cfg(unix)]
#[test]
fn variable_with_invalid_bytes_is_not_ignored() {
    use std::os::unix::ffi::OsStrExt as _;

    for (name, code) in [
        ("TF_DATA_DIR", exit_code::USAGE),
        ("TF_VAR_v", exit_code::USAGE),
        ("PROVENDER_CONFIG", exit_code::USAGE),
        ("https_proxy", exit_code::USAGE),
        ("OTHER", 0),
    ] {
        let mut fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", "");
        fixture.cx.env(name, std::ffi::OsStr::from_bytes(b"prod\xff"));

        let outcome = fixture.cx.run(["install"]).expect_code(code);
        assert_eq!(
            outcome.stderr.contains(&format!("`{name}` is not valid")),
            code != 0,
            "{outcome}"
        );
    }
}

#[test]
fn tofu_knows_the_current_directory() {
    for path in ["path.cwd", "abspath(path.root)"] {
        let fixture = write_variable_source(
            "",
            &format!("./${{basename({path}) == \"place\" ? \"a\" : \"b\"}}"),
        );
        assert_eq!(resolved_dir(&fixture, ["--tool", "tofu"]), "a", "{path}");
    }
}

#[test]
fn large_generated_files_are_read() {
    let fixture = Fixture::standard();
    let large = format!("unused = \"{}\"\n", "x".repeat(3 << 20));
    fixture.cx.write("generated.tf", format!("variable \"dir\" {{}}\nlocals {{\n{large}}}\n"));
    fixture.cx.write("terraform.tfvars", format!("{large}dir = \"net\"\n"));
    fixture.cx.write("main.tf", "module \"m\" { source = \"./${var.dir}\" }\n");
    fixture.cx.write("net/main.tf", "");

    fixture.install(["--tool=tofu"]).expect_code(0);

    assert!(fixture.cx.read(".terraform/modules/modules.json").contains("./net"));
}

#[test]
fn version_that_is_a_typed_null_is_no_constraint() {
    let fixture = write_variable_source("  type = string\n  default = null", "./a");
    let declaration = fixture.cx.read("main.tf").replace(&call("m", "./a"), "");

    for source in ["./a".to_owned(), format!("{HOST}/acme/far/any")] {
        let call = format!("module \"m\" {{\n  source = \"{source}\"\n  version = var.v\n}}\n");
        fixture.cx.write("main.tf", declaration.clone() + &call);
        fixture.install([]).expect_code(0);
    }
    fixture.install(["--var", "v=9.0.0"]).expect_code(exit_code::NOT_FOUND);
}

#[test]
fn piped_variables_are_left_to_the_tool_and_not_blamed() {
    let mut fixture = write_variable_source("  default = \"a\"", "./${var.v}");
    fixture.cx.env("TF_CLI_ARGS_init", "-var-file=/dev/stdin");

    let outcome = fixture.cx.spawn_interactive(["install", "--tool", "terraform"]).wait();

    assert_ne!(outcome.code, 0);
    assert!(outcome.stderr.contains("hint: pass these values in a file"), "{outcome}");
}
