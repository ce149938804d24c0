//! A hint names the real cause, and never the command that just failed.

use crate::commands::install::modules::{call, file};
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::archive::zip;

#[test]
fn hint_does_not_advise_the_failed_command() {
    let scene = Scene::usual();
    scene.root([("acme/net", "")]);
    scene.cx.write(".terraform.lock.hcl", "<<<<<<< HEAD\n");
    for command in ["install", "--tool terraform install -j1 --json"] {
        let outcome = scene.cx.run(command.split(' ')).expect_code(1);
        assert!(outcome.to_string().contains("then run this command again"), "{outcome}");
    }
    let outcome = scene.run(["list"]).expect_code(1);
    assert!(outcome.stderr.contains("then run `provender install`"), "{outcome}");
}

#[test]
fn provider_without_a_source_is_explained() {
    let mut scene = Scene::usual();
    let config =
        scene.registry.host_block(HOST) + &scene.registry.host_block("registry.terraform.io");
    scene.cx.config(&config);
    scene.root([("acme/net", "")]);
    scene.cx.write("calls.tf", call("m", "./m"));
    scene.cx.write("m/main.tf", "resource \"net_x\" \"a\" {}\n");
    let outcome = scene.install(["--tool=terraform"]).expect_code(12);
    let expected = format!("hint: if you mean `{HOST}/acme/net`, add it to `required_providers`");
    assert!(outcome.stderr.contains(&expected) && !outcome.stderr.contains("token"), "{outcome}");
}

#[test]
fn version_zero_is_explained() {
    let scene = Scene::usual();
    let name =
        format!("terraform.d/plugins/{HOST}/acme/net/terraform-provider-net_0.0.0_{LINUX}.zip");
    scene.cx.write(&name, zip(&[file("terraform-provider-net", "")]));
    for constraint in ["", "0.0.0"] {
        scene.root([("acme/net", constraint)]);
        let outcome = scene.install([]).expect_code(12);
        assert!(outcome.stderr.contains("only version 0.0.0 of"), "{outcome}");
    }
}

#[test]
fn lock_repairs_constraints_as_the_hint_says() {
    let scene = Scene::usual();
    scene.root([("acme/net", ">= 1.0")]);
    scene.run(["lock"]).expect_code(0);
    let right = scene.lock_file().unwrap();
    for (odd, command) in [(">= 1.0", "lock"), (">=1.0.0", "lock --upgrade"), ("^1", "lock")] {
        scene.cx.write(".terraform.lock.hcl", right.replace(">= 1.0.0", odd));
        scene.install([]).expect_code(1);
        scene.run(["lock", "--check"]).expect_code(11);
        scene.cx.run(command.split(' ')).expect_code(0);
        assert_eq!(scene.lock_file().unwrap(), right, "{odd}");
    }
}
