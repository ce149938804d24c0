//! Neither a file's line ends nor a checkout's mirror switch a rule off.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;

fn fixture() -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture
}

#[test]
fn project_file_with_a_lone_carriage_return_is_an_error() {
    let fixture = fixture();

    for (end, code, message) in
        [("\r", exit_code::USAGE, "carriage return"), ("\r\n", exit_code::NOT_FOUND, "is denied")]
    {
        let text = format!("# rules{end}deny \"{HOST}/acme/net\" {{}}{end}");
        fixture.cx.write("provender.hcl", text);
        fixture.run(["install"]).expect_failure(code, message);
    }
}

#[test]
fn mirror_of_the_checkout_supplies_only_what_a_method_of_the_machine_matches() {
    let mut fixture = fixture();
    fixture.mirror(["--root", "."]).expect_code(0);
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"");

    fixture.methods("direct {\n include = [\"hashicorp/*\"]\n}");
    for command in ["install", "lock"] {
        fixture.run([command]).expect_failure(exit_code::NOT_FOUND, "no installation method");
    }
    for option in ["--mirror=mirror", "--config=provender.hcl"] {
        fixture.run(["install", option]).expect_code(0);
    }
    fixture.run(["install"]).expect_failure(exit_code::NOT_FOUND, "no installation method");

    fixture
        .methods("direct {\n exclude = [\"*/*/*\"]\n}\nfilesystem_mirror {\n path = \"none\"\n}");
    fixture.run(["install"]).expect_code(0);
}
