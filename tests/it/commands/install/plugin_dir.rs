//! `-plugin-dir` in the arguments that the environment adds to `init`.

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};

/// Puts `acme/net` in this version into the directory `dir`.
fn provide(fixture: &Fixture, dir: &str, version: &str) {
    let name = format!("{dir}/{HOST}/acme/net/terraform-provider-net_{version}_{LINUX}.zip");
    fixture.cx.write(&name, zip(&[archive_file("terraform-provider-net", version)]));
}

#[test]
fn providers_come_only_from_the_plugin_directories() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    provide(&fixture, "one", "0.8.0");
    provide(&fixture, "t wo", "0.9.0");
    fixture.cx.env("TF_CLI_ARGS", "--plugin-dir 't wo'");
    fixture.cx.env("TF_CLI_ARGS_init", "-upgrade -plugin-dir=one");

    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"0.9.0\""));
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);

    let outcome =
        fixture.run(["explain", "--platform", LINUX, &format!("{HOST}/acme/net")]).expect_code(0);
    assert!(outcome.stdout.contains("2. `-plugin-dir='t wo'` in TF_CLI_ARGS "), "{outcome}");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn relative_plugin_directory_starts_from_each_root_module() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("TF_CLI_ARGS_init", "-plugin-dir=plugins");
    let roots = [("a", "0.8.0"), ("b", "0.9.0")];
    for (root, version) in roots {
        fixture.root_in(root, [("acme/net", "")]);
        provide(&fixture, &format!("{root}/plugins"), version);
    }

    fixture.install(["--recursive"]).expect_code(0);

    for (root, version) in roots {
        assert!(fixture.cx.read(&format!("{root}/.terraform.lock.hcl")).contains(version));
    }
}

#[test]
fn installed_providers_can_be_the_plugin_directory() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.install([]).expect_code(0);

    std::fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    fixture.cx.env("TF_CLI_ARGS_init", "-plugin-dir=.terraform/providers");
    fixture.install([]).expect_code(0);
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);

    fixture.root([("acme/dns", "")]);
    let outcome = fixture.install([]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("searched: `-plugin-dir='.terraform/providers'`"), "{outcome}");
}
