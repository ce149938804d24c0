//! Command lines as typed for `terraform`.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};

#[test]
fn providers_lock_takes_the_options_of_terraform() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);

    let platforms = [format!("-platform={LINUX}"), "-platform=darwin_arm64".to_owned()];
    let arguments = ["-chdir=a", "providers", "lock", &platforms[0], &platforms[1]];
    fixture.run(arguments).expect_code(0);

    let lock = fixture.cx.read("a/.terraform.lock.hcl");
    for platform in [LINUX, "darwin_arm64"] {
        assert!(lock.contains(&fixture.registry.h1("acme/net", "1.0.0", platform)), "{lock}");
    }
}

#[cfg(unix)]
#[test]
fn providers_lock_writes_no_module_lock() {
    let fixture = registry_with_remote_module();
    let module_lock = fixture.cx.work_dir().join(".provender.lock.hcl");
    fixture.cx.write("main.tf", remote_module_call());
    fixture.install([]).expect_code(0);

    fixture.run(["providers", "lock", &format!("-platform={LINUX}")]).expect_code(0);
    assert!(!module_lock.exists());

    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    assert!(module_lock.exists());
}

#[test]
fn providers_mirror_takes_the_target_directory() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);

    let platform = format!("-platform={LINUX}");
    fixture.run(["-chdir=a", "providers", "mirror", &platform, "../mirror"]).expect_code(0);
    let archive = format!("{HOST}/acme/net/terraform-provider-net_1.0.0_{LINUX}.zip");
    assert!(fixture.names("mirror").contains(&archive));
}

#[test]
fn providers_commands_need_installed_modules() {
    let fixture = Fixture::standard();
    let call = format!("module \"far\" {{\n  source = \"{HOST}/acme/far/any\"\n}}\n");
    fixture.cx.write("main.tf", call + &required_providers([("acme/net", "")]));

    assert_snapshot!(fixture.run(["providers", "lock"]), @r#"
    code: 1
    --- stdout
    --- stderr
    error: cannot use module `far` (main.tf:1)
      caused by: it is not installed, and it may require providers
        |
      1 | module "far" {
        | ^^^^^^

    hint: run `provender install --modules-only` first
    "#);
    assert_eq!(fixture.lock_file(), None);

    let outcome = fixture.run(["providers", "mirror", "mirror"]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("module `far` is not available"), "{outcome}");
}

#[test]
fn option_with_one_hyphen_gets_a_hint() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.run(["install", "-upgrade"]), @"
    code: 2
    --- stdout
    --- stderr
    error: unexpected argument '-u' found

    hint: use two hyphens: `--upgrade`
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
