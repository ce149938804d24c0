//! Links to configuration are followed wherever they lead, as in the tools.

use std::os::unix::fs::symlink;

use super::modules::{call, far, scene};
use crate::commands::scene::module;

#[test]
fn all_commands_follow_links_with_or_without_git() {
    for has_git in [false, true] {
        let scene = scene();
        if has_git {
            scene.cx.write(".git/HEAD", "");
        }
        scene.cx.write("../store/providers.tf", module([("acme/dns", "")]));
        scene.cx.write("../store/calls/main.tf", far());
        scene.cx.write("../store/x.tfvars", "unused = 1\n");
        scene.cx.write("envs/a/main.tf", call("calls", "./calls"));
        for (target, link) in
            [("providers.tf", "providers.tf"), ("calls", "calls"), ("x.tfvars", "terraform.tfvars")]
        {
            let link = scene.cx.work().join("envs/a").join(link);
            symlink(scene.cx.path("store").join(target), link).unwrap();
        }
        for command in ["lock", "install", "install --locked", "lock --check", "verify"] {
            for scope in ["--chdir=envs/a", "--recursive"] {
                scene.cx.run(command.split(' ').chain([scope])).expect_code(0);
            }
        }
        let lock = scene.cx.read("envs/a/.terraform.lock.hcl");
        assert!(lock.contains("acme/dns") && lock.contains("acme/net"), "{lock}");
    }
}

#[test]
fn variable_of_a_linked_file_takes_its_value_from_the_repository() {
    let scene = scene();
    let variable = "variable \"v\" {\n  type = string\n  default = \"b\"\n}\n";
    symlink(scene.cx.write("../common.tf", variable), scene.cx.work().join("common.tf")).unwrap();
    scene.cx.write("a/main.tf", "");
    scene.cx.write("main.tf", call("m", "./${var.v}"));
    scene.cx.write("terraform.tfvars", "v = \"a\"\n");
    scene.install(["--tool=tofu"]).expect_code(0);
}
