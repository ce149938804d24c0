//! Error messages for invalid command lines.

use insta::assert_snapshot;
use provender_foundation::address::Platform;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::NET;

#[test]
fn invalid_constraint_is_a_usage_error() {
    assert_snapshot!(Fixture::standard().run(["versions", "registry.example.test/acme/net@=>1"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `registry.example.test/acme/net@=>1` has no valid version constraint after the `@`
      caused by: `=>1` is not a version constraint: `=>1` has an operator that Terraform lacks

    hint: use `>=` instead
    ");
}

#[test]
fn lock_rejects_a_module_address() {
    assert_snapshot!(Fixture::standard().run(["lock", "terraform-aws-modules/vpc/aws"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `terraform-aws-modules/vpc/aws` is a module address, but this command only accepts providers

    hint: the host name in a provider address must contain a dot, e.g. `example.com/acme/net`
    ");
}

#[test]
fn invalid_address_is_a_usage_error() {
    assert_snapshot!(Fixture::standard().run(["versions", "registry.example.test/acme/n_t"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `registry.example.test/acme/n_t` is not a provider address
      caused by: provider address `registry.example.test/acme/n_t` has the invalid type `n_t`

    hint: use only letters, digits and single hyphens, and no hyphen at either end
    ");
}

#[test]
fn invalid_platform_is_a_usage_error() {
    let mut fixture = Fixture::standard();
    fixture.cx.filter(&format!("try `{}`", Platform::current()), "try `[PLATFORM]`");

    assert_snapshot!(fixture.run(["mirror", "--to", "m", "--platform", "linux", NET]), @"
    code: 2
    --- stdout
    --- stderr
    error: `linux` is not a platform; expected OS_ARCH, e.g. `linux_amd64`

    hint: try `[PLATFORM]`
    ");
}

#[test]
fn invalid_command_lines_fail_without_a_request() {
    let fixture = Fixture::standard();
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
        let outcome = fixture.cx.run(arguments).expect_code(exit_code::USAGE);
        assert_eq!(outcome.stdout, "", "{arguments:?}");
        assert!(!outcome.stderr.is_empty(), "{arguments:?}");
    }

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn unknown_tool_in_the_environment_is_a_usage_error() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("PROVENDER_TOOL", "pulumi");
    assert_snapshot!(fixture.run(["versions", NET]), @"
    code: 2
    --- stdout
    --- stderr
    error: invalid value in the environment variable `PROVENDER_TOOL`
      caused by: `pulumi` is neither `terraform` nor `tofu`
    ");
}

#[test]
fn missing_directory_is_reported() {
    assert_snapshot!(Fixture::standard().run(["-C", "nowhere", "install"]), @"
    code: 1
    --- stdout
    --- stderr
    error: `nowhere` is not a directory
    ");
    assert_snapshot!(Fixture::standard().mirror(["--root", "nowhere"]), @"
    code: 1
    --- stdout
    --- stderr
    error: `nowhere` is not a directory
    ");
}

#[test]
fn help_and_version_succeed() {
    let fixture = Fixture::standard();
    for arguments in [&["--help"][..], &["-h"], &["help", "mirror"], &["install", "--help"]] {
        let outcome = fixture.cx.run(arguments).expect_code(0);
        assert!(outcome.stdout.contains("Usage:"), "{outcome}");
        assert_eq!(outcome.stderr, "");
    }

    let outcome = fixture.run(["--version"]).expect_code(0);
    assert_eq!(outcome.stdout, concat!("provender ", env!("CARGO_PKG_VERSION"), "\n"));
}

#[test]
fn completions_and_manual_pages_come_from_the_program() {
    let fixture = Fixture::standard();
    let script = fixture.run(["completions", "bash"]).expect_code(0).stdout;
    assert!(script.contains("complete -F"), "{script}");

    assert!(fixture.run(["man"]).expect_code(0).stdout.contains(".TH provender 1"));
    assert_eq!(fixture.run(["man", "pages"]).expect_code(0).stdout, "");
    let names = fixture.names("pages");
    for name in ["provender.1", "provender-install.1", "provender-cache-gc.1"] {
        assert!(names.iter().any(|page| page == name), "{names:?}");
    }
}

#[test]
fn command_of_another_package_manager_gets_a_tip() {
    let fixture = Fixture::standard();

    for (command, tip) in [
        ("why", "`provender tree --invert ADDRESS`"),
        ("sync", "`provender install`"),
        ("add", "`required_providers`"),
        ("remove", "`provender lock --prune`"),
        ("version", "`provender --version`"),
        ("info", "`provender versions ADDRESS`"),
        ("run", "`provender exec -- COMMAND`"),
        ("whoami", "`provender auth status`"),
        ("promote", "`provender upgrade --from DIR --root DIR`"),
        ("deny", "`deny` is a block in `provender.hcl`"),
        ("doctor", "`provender verify`"),
        ("audit", "`provender check`"),
        ("sbom", "`provender list --format cyclonedx`"),
        ("vendor", "`provender mirror --to DIR`"),
        ("rollback", "`provender upgrade ADDRESS@VERSION`"),
    ] {
        let outcome = fixture.run(["-q", command, "acme/net"]).expect_code(exit_code::USAGE);
        assert!(outcome.stderr.contains(tip), "{outcome}");
    }
}

#[test]
fn guessed_argument_gets_a_tip() {
    let fixture = Fixture::standard();

    for (line, tip) in [
        ("mirror acme/net --version 2.0.0", "`acme/net@2.0.0`"),
        ("install --dir a/b --version=~>2.0 acme/vpc/aws", "`'acme/vpc/aws@~>2.0'`"),
        ("versions acme/net@1 -V 2.0.0", "`acme/net@2.0.0`"),
        ("publish a.test/acme/net --version 2.0.0 dist", "`a.test/acme/net@2.0.0`"),
        ("mirror delete a.test/acme/net --version 2.0.0", "`a.test/acme/net@2.0.0`"),
        ("cache gc --version", "`provender --version`"),
        ("install --frozen", "`install --locked`"),
        ("install --upgrade acme/net -r", "`provender lock --recursive --upgrade acme/net`"),
        ("install --upgrade acme/net .", "`provender lock --root . --upgrade acme/net`"),
        ("mirror acme/net@latest --to m", "remove `@latest`"),
        ("mirror acme/*@latest --to m", "remove `@latest`"),
        ("install acme/vpc/aws@latest --dir d", "remove `@latest`"),
        ("upgrade --minor", "takes new minor versions by default"),
        ("mirror deny acme/net", "`provender mirror --config FILE`"),
        ("mirror export mirror update.tar", "`provender mirror export FILE --mirror LOCATION`"),
        ("mirror import update.tar mirror", "`--mirror LOCATION`"),
        ("upgrade acme/net@latest", "add `--major`"),
        ("verify .terraform.lock.hcl", "`--registry --lock FILE`"),
        ("verify --registry ./a/.terraform.lock.hcl", "`--registry --lock FILE`"),
    ] {
        let outcome = fixture.cx.run(line.split(' ')).expect_code(exit_code::USAGE);
        assert!(outcome.stderr.contains(tip), "{line}: {outcome}");
    }
}

#[test]
fn mirror_is_an_argument_or_an_option() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);

    for command in [&["list"][..], &["verify"], &["prune", "--dry-run", "--unused-for", "1d"]] {
        let run = |location: &[&str]| fixture.cx.run([&["mirror"], command, location].concat());

        let outcome = run(&["mirror"]).expect_code(0);
        assert_eq!(outcome.stdout, run(&["--mirror", "mirror"]).stdout);
        run(&["mirror", "--mirror", "other"])
            .expect_failure(exit_code::USAGE, "cannot be used with '--mirror");
    }
}

#[test]
fn missing_mirror_gets_a_hint() {
    assert_snapshot!(Fixture::standard().run(["mirror", "list", "nowhere"]), @"
    code: 1
    --- stdout
    --- stderr
    error: the mirror `nowhere` is not a directory

    hint: check the path; `provender mirror` creates it with the first package
    ");

    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture
        .install(["--mirror", "nowhere"])
        .expect_failure(exit_code::LOCAL, "hint: check the path");
}

#[test]
fn token_among_the_arguments_of_login_is_not_repeated() {
    let fixture = Fixture::standard();

    for line in [
        "login h.test --with-token s3cret",
        "login h.test --with-token=s3cret",
        "login h.test --token-stdin s3cret --json",
        "login h.test -token-stdin=s3cret",
        "login --with-token s3cret/+",
        "login h.test s3cret",
        "login a.atlasv1.s3cret",
        "auth login a.atlasv1.s3cret --token-stdin --json",
        "logout a.atlasv1.s3cret",
    ] {
        let output = fixture.cx.run(line.split(' ')).expect_code(exit_code::USAGE).to_string();
        assert!(output.contains("standard input") && !output.contains("s3cret"), "{output}");
    }
}
