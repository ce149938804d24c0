//! Configurations that are easily misread: which modules are installed for them.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use serde_json::Value;

/// The keys in `modules.json`.
fn installed(fixture: &Fixture) -> Vec<String> {
    let manifest = fixture.cx.read(".terraform/modules/modules.json");
    let manifest: Value = serde_json::from_str(&manifest).unwrap();
    let records = manifest["Modules"].as_array().unwrap().iter();
    records.map(|record| record["Key"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn only_real_module_blocks_are_installed() {
    let fixture = Fixture::standard();
    for dir in ["real", "planted"] {
        fixture.cx.write(&format!("{dir}/main.tf"), "");
    }
    // A directory without configuration is a module, too.
    fixture.cx.write("empty/README.md", "");

    let planted = "module \"planted\" {\n  source = \"./planted\"\n}\n";
    for (what, text) in [
        (
            "what follows a heredoc's marker",
            &*format!("locals {{\n  a = <<EOT\nEOT\"\n}}\n{planted}EOT # no\nEOT\n}}\n"),
        ),
        (
            "heredocs in a call",
            &format!("locals {{\n  a = f(<<A\n)\n}}\n{planted}A\n, <<A\nA\n  )\n}}\n"),
        ),
        (
            "a heredoc in an interpolation",
            &format!("locals {{\n  a = \"${{<<A\n}}\"\n}}\n{planted}A\n}}\"\n}}\n"),
        ),
        ("comments", &format!("/*\n{planted}*/ # /*\nlocals {{ /* }} */ }}\n")),
        (
            "lines that end in `{ for` and behind `!`",
            "locals {\n  a = { for\n    k in [] :\n    k\n    => k }\n  b = (!\n    true)\n}\n",
        ),
        ("a key that occurs twice", "locals {\n  a = { b = 1, b = 2 }\n}\n"),
        ("a block of a newer release", "symbols \"a\" {\n  b \"c\" {}\n}\n"),
        ("an expression that nobody needs", "output \"a\" {\n  value = 1 ** 2\n}\n"),
    ] {
        let calls = "module \"empty\" {\n  source = \"./empty\"\n}\nmodule \"real\" {\n  source  = \"./real\"\n  version = null\n}\n";
        fixture.cx.write("main.tf", format!("{text}{calls}"));

        let outcome = fixture.install(["--modules-only"]);
        assert_eq!(outcome.code, 0, "{what}\n{outcome}");
        assert_eq!(installed(&fixture), ["", "empty", "real"], "{what}");
    }
}

#[test]
fn blocks_of_newer_releases_are_noted() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", "output \"a\" {}\n\nsymbols \"a\" {}\n");
    fixture.cx.write("a.tf.json", "{\"//\": \"x\", \"symbols\": {}}");

    assert_snapshot!(fixture.install(["-v", "--modules-only", "--tool", "terraform"]), @"
    code: 0
    --- stdout
    nothing to do
    --- stderr
    a.tf.json:1:24: skipped a block of an unknown type
    main.tf:3:1: skipped a block of an unknown type
    ");
}

#[test]
fn tests_may_call_examples_of_the_module() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", required_providers([("acme/net", "1.0.0")]));
    let run = "run \"basic\" {\n  module {\n    source = \"./examples/basic\"\n  }\n}\n";
    fixture.cx.write("tests/a.tftest.hcl", run);
    let example = "module \"this\" {\n  source = \"../../\"\n}\n";
    fixture.cx.write("examples/basic/main.tf", example);

    fixture.install([]).expect_code(0);
    let keys = ["", "test.tests.a.basic", "test.tests.a.basic.this"];
    assert_eq!(installed(&fixture), keys);

    fixture.run(["lock"]).expect_code(0);
    fixture.mirror(["--root", "."]).expect_code(0);
}

#[test]
fn syntax_error_is_shown_with_its_location() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", "module \"a\" {\n  source = \"./a\" +\n}\n");
    assert_snapshot!(fixture.install([]), @r#"
    code: 1
    --- stdout
    --- stderr
    error: the configuration in `.` is invalid
      main.tf:2:19: syntax error: expected a value
        |
      2 |   source = "./a" +
        |                   ^
    "#);
}
