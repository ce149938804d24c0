//! Links to configuration are followed wherever they lead, as in the tools.

use std::os::unix::fs::symlink;

use provender_test_support::fixtures::basic::required_providers;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;

#[test]
fn all_commands_follow_links_with_or_without_git() {
    for has_git in [false, true] {
        let fixture = registry_with_remote_module();
        if has_git {
            fixture.cx.write(".git/HEAD", "");
        }
        fixture.cx.write("../store/providers.tf", required_providers([("acme/dns", "")]));
        fixture.cx.write("../store/calls/main.tf", remote_module_call());
        fixture.cx.write("../store/x.tfvars", "unused = 1\n");
        fixture.cx.write("envs/a/main.tf", call("calls", "./calls"));
        for (target, link) in
            [("providers.tf", "providers.tf"), ("calls", "calls"), ("x.tfvars", "terraform.tfvars")]
        {
            let link = fixture.cx.work_dir().join("envs/a").join(link);
            symlink(fixture.cx.path("store").join(target), link).unwrap();
        }

        for command in ["lock", "install", "install --locked", "lock --check", "verify"] {
            for scope in ["--chdir=envs/a", "--recursive"] {
                fixture.cx.run(command.split(' ').chain([scope])).expect_code(0);
            }
        }

        let lock = fixture.cx.read("envs/a/.terraform.lock.hcl");
        assert!(lock.contains("acme/dns") && lock.contains("acme/net"), "{lock}");
    }
}

#[test]
fn variable_of_a_linked_file_takes_its_value_from_the_repository() {
    let fixture = registry_with_remote_module();
    let variable = "variable \"v\" {\n  type = string\n  default = \"b\"\n}\n";
    symlink(fixture.cx.write("../common.tf", variable), fixture.cx.work_dir().join("common.tf"))
        .unwrap();
    fixture.cx.write("a/main.tf", "");
    fixture.cx.write("main.tf", call("m", "./${var.v}"));
    fixture.cx.write("terraform.tfvars", "v = \"a\"\n");

    fixture.install(["--tool=tofu"]).expect_code(0);
}
