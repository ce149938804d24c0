//! `exec` with functions, blocks and flags that only a future release of the tools knows.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::write_program;
use provender_test_support::fixtures::names::{HOST, MANIFEST};

use crate::commands::projects::unknown_features::{assert_is_named, block, with_feature};

#[test]
fn unknown_function_in_a_locked_source_stops_only_the_tool() {
    let fixture = with_feature("main.tf", "module \"far\" {\n  source = future(\"a\")\n}\n");

    assert_is_named(&fixture.run(["lock", "--check"]).expect_code(0));
    assert_is_named(&fixture.run(["mirror", "--to", "mirror", "--root", "."]).expect_code(0));
    fixture.run(["verify"]).expect_code(0);

    let outcome = fixture.run(["exec", "terraform", "get"]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("ignore the module lock"), "{outcome}");
}

#[test]
fn deny_rule_lets_the_tool_use_what_it_has_installed_unless_that_is_denied() {
    let fixture = with_feature("new.tf", &block());
    write_program(&fixture, "bin/terraform", "echo \"$@\"");
    let record =
        format!(r#"{{"Key":"library:names","Source":"{HOST}/acme/names/any","Version":"1.0.0"}}"#);
    fixture.cx.write(MANIFEST, fixture.cx.read(MANIFEST).replace("]}", &format!(",{record}]}}")));

    fixture.cx.write("provender.hcl", "deny \"acme/other\" {}\n");
    assert_eq!(
        fixture.run(["exec", "terraform", "init"]).expect_code(0).stdout,
        "init -get=false\n"
    );

    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/names/any\" {{}}\n"));
    fixture.run(["exec", "terraform", "init"]).expect_failure(exit_code::LOCAL, "is denied");
}

#[test]
fn unknown_flag_may_have_a_separate_value() {
    let fixture = with_feature("provender.hcl", "deny \"acme/other\" {}\n");
    let touch = format!("command -p touch -t 209901010000 {MANIFEST}");
    write_program(&fixture, "bin/terraform", &format!("echo started; {touch}"));

    let outcome = fixture.run(["exec", "terraform", "get", "-region", "eu"]).expect_code(0);
    assert_eq!((&*outcome.stdout, &*outcome.stderr), ("started\n", ""));

    fixture
        .run(["exec", "terraform", "get", "-update", "dir"])
        .expect_failure(exit_code::LOCAL, "an argument is not an option");
}
