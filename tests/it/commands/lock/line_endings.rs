//! A checkout with CRLF is the same as one without.

use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};

#[test]
fn files_with_crlf_pass_all_checks_and_are_not_rewritten() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.cx.write("provender.hcl", "# ours\ntool = \"terraform\"\n");
    fixture.run(["lock"]).expect_code(0);

    let names = ["main.tf", "provender.hcl", ".terraform.lock.hcl", ".provender.lock.hcl"];
    let converted = names.map(|name| fixture.cx.read(name).replace('\n', "\r\n"));
    for (name, text) in names.iter().zip(&converted) {
        fixture.cx.write(name, text);
    }

    for command in ["lock --check", "install --locked", "verify", "install", "lock"] {
        fixture.cx.run(command.split(' ')).expect_code(0);
        assert_eq!(names.map(|name| fixture.cx.read(name)), converted, "{command}");
    }
}
