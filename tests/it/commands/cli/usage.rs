//! What users read when the command line makes no sense.

use insta::assert_snapshot;

use crate::commands::scene::Scene;

const NET: &str = "registry.example.test/acme/net";

#[test]
fn constraint_that_does_not_parse() {
    assert_snapshot!(Scene::usual().run(["versions", "registry.example.test/acme/net@=>1"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `registry.example.test/acme/net@=>1` has no valid version constraint after the `@`
      caused by: `=>1` is not a version constraint: `=>1` has an operator that Terraform lacks

    hint: use `>=` instead
    ");
}

#[test]
fn module_address() {
    assert_snapshot!(Scene::usual().run(["lock", "terraform-aws-modules/vpc/aws"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `terraform-aws-modules/vpc/aws` is a module address, but this command only accepts providers

    hint: the host name in a provider address must contain a dot, e.g. `example.com/acme/net`
    ");
}

#[test]
fn address_that_is_none() {
    assert_snapshot!(Scene::usual().run(["versions", "registry.example.test/acme/n_t"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `registry.example.test/acme/n_t` is not a provider address
      caused by: provider address `registry.example.test/acme/n_t` has the invalid type `n_t`

    hint: use only letters, digits and single hyphens, and no hyphen at either end
    ");
}

#[test]
fn platform_that_is_none() {
    assert_snapshot!(Scene::usual().run(["mirror", "--to", "m", "--platform", "linux", NET]), @"
    code: 2
    --- stdout
    --- stderr
    error: `linux` is not a platform; expected OS_ARCH, e.g. `linux_amd64`

    hint: try `linux_amd64`
    ");
}

#[test]
fn command_lines_that_make_no_sense() {
    let scene = Scene::usual();
    for arguments in [
        &["mirror", NET][..],
        &["mirror", "--to", "m"],
        &["versions"],
        &["versions", NET, NET],
        &["instal"],
        &["mirror", "--to", "m", "--jobs", "0", NET],
        &["versions", "-q", "-v", NET],
        &["versions", "--tool", "pulumi", NET],
        &[],
    ] {
        let outcome = scene.cx.run(arguments).expect_code(2);
        assert_eq!(outcome.stdout, "", "{arguments:?}");
        assert!(!outcome.stderr.is_empty(), "{arguments:?}");
    }
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn variable_with_an_unknown_tool() {
    let mut scene = Scene::usual();
    scene.cx.env("PROVENDER_TOOL", "pulumi");
    assert_snapshot!(scene.run(["versions", NET]), @"
    code: 2
    --- stdout
    --- stderr
    error: invalid value in the environment variable `PROVENDER_TOOL`
      caused by: `pulumi` is neither `terraform` nor `tofu`
    ");
}

#[test]
fn directory_that_is_not_there() {
    assert_snapshot!(Scene::usual().run(["-C", "nowhere", "install"]), @"
    code: 1
    --- stdout
    --- stderr
    error: `[TEMP]/place/nowhere` is not a directory
    ");
    assert_snapshot!(Scene::usual().mirror(["--root", "nowhere"]), @"
    code: 1
    --- stdout
    --- stderr
    error: `[TEMP]/place/nowhere` is not a directory
    ");
}

#[test]
fn help_and_version_are_answers() {
    let scene = Scene::usual();
    for arguments in [&["--help"][..], &["-h"], &["help", "mirror"], &["install", "--help"]] {
        let outcome = scene.cx.run(arguments).expect_code(0);
        assert!(outcome.stdout.contains("Usage:"), "{outcome}");
        assert_eq!(outcome.stderr, "");
    }
    let outcome = scene.run(["--version"]).expect_code(0);
    assert_eq!(outcome.stdout, concat!("provender ", env!("CARGO_PKG_VERSION"), "\n"));
}

#[test]
fn completions_and_manual_pages_come_from_the_program() {
    let scene = Scene::usual();
    let script = scene.run(["completions", "bash"]).expect_code(0).stdout;
    assert!(script.contains("complete -F"), "{script}");
    assert!(scene.run(["man"]).expect_code(0).stdout.contains(".TH provender 1"));
    assert_eq!(scene.run(["man", "pages"]).expect_code(0).stdout, "");
    let names = scene.names("pages");
    for name in ["provender.1", "provender-install.1", "provender-cache-gc.1"] {
        assert!(names.iter().any(|it| it == name), "{names:?}");
    }
}
