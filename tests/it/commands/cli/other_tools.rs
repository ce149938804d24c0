//! Command lines as typed for `terraform` and other programs.

use insta::assert_snapshot;

use crate::commands::scene::{HOST, LINUX, Scene, module};

#[test]
fn providers_lock_takes_the_options_of_terraform() {
    let scene = Scene::usual();
    scene.root_in("a", [("acme/net", "1.0.0")]);
    let platforms = [format!("-platform={LINUX}"), "-platform=darwin_arm64".to_owned()];
    let arguments = ["-chdir=a", "providers", "lock", &platforms[0], &platforms[1]];
    scene.run(arguments).expect_code(0);
    let lock = scene.cx.read("a/.terraform.lock.hcl");
    for platform in [LINUX, "darwin_arm64"] {
        assert!(lock.contains(&scene.registry.h1("acme/net", "1.0.0", platform)), "{lock}");
    }
    assert!(!scene.cx.work().join("a/.provender.lock.hcl").exists());
}

#[test]
fn providers_mirror_takes_the_target_directory() {
    let scene = Scene::usual();
    scene.root_in("a", [("acme/net", "1.0.0")]);
    let platform = format!("-platform={LINUX}");
    scene.run(["-chdir=a", "providers", "mirror", &platform, "../mirror"]).expect_code(0);
    let archive = format!("{HOST}/acme/net/terraform-provider-net_1.0.0_{LINUX}.zip");
    assert!(scene.names("mirror").contains(&archive));
}

#[test]
fn providers_commands_need_installed_modules() {
    let scene = Scene::usual();
    let call = format!("module \"far\" {{\n  source = \"{HOST}/acme/far/any\"\n}}\n");
    scene.cx.write("main.tf", call + &module([("acme/net", "")]));
    assert_snapshot!(scene.run(["providers", "lock"]), @r#"
    code: 1
    --- stdout
    1 failure
    --- stderr
    error: cannot use module `far` ([TEMP]/place/main.tf:1)
      caused by: it is not installed, and it may require providers
        |
      1 | module "far" {
        | ^^^^^^

    hint: run `provender install --modules-only` first
    "#);
    assert_eq!(scene.lock_file(), None);
    let outcome = scene.run(["providers", "mirror", "mirror"]).expect_code(1);
    assert!(outcome.stderr.contains("cannot use module `far`"), "{outcome}");
}

#[test]
fn command_of_another_tool_gets_a_hint() {
    let scene = Scene::usual();
    assert_snapshot!(scene.run(["init", "-backend=false"]), @"
    code: 2
    --- stdout
    --- stderr
    error: unrecognized subcommand 'init'

    hint: run `provender install`; the pre-commit hook `terraform_providers_lock` does not need `init` with `--hook-config=--mode=always-regenerate-lockfile`
    ");
    assert_snapshot!(scene.run(["install", "-upgrade"]), @"
    code: 2
    --- stdout
    --- stderr
    error: unexpected argument '-u' found

    hint: use two hyphens: `--upgrade`
    ");
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}
