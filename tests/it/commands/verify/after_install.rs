//! `verify` passes after a successful `install`, unless a lock entry is stale or incomplete.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use provender_test_support::fixtures::basic::{Fixture, run_lock, uninstall};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::{Outcome, ProviderSpec, exit_code};

/// A root module with a provider and a module, locked and installed.
fn installed() -> Fixture {
    let fixture = registry_with_remote_module();
    fixture.root([("acme/dns", "")]);
    fixture.cx.write("calls.tf", remote_module_call());

    run_lock(&fixture, &[]).expect_code(0);
    fixture.install([]).expect_code(0);
    fixture
}

#[track_caller]
fn install_and_verify(fixture: &Fixture, arguments: &[&str]) -> Outcome {
    fixture.cx.run(["install", "--platform", LINUX].iter().chain(arguments)).expect_code(0);
    let common = arguments.iter().filter(|argument| !["--locked", "--upgrade"].contains(argument));
    fixture.cx.run(["verify", "--platform", LINUX].iter().chain(common)).expect_code(0)
}

#[test]
fn providers_and_modules_that_are_no_longer_needed_are_ignored() {
    for configuration in ["", "terraform {\n  backend \"http\" {}\n}\n"] {
        for is_fresh in [false, true] {
            let fixture = installed();
            fixture.cx.write("main.tf", configuration);
            fixture.cx.write("calls.tf", "");
            if is_fresh {
                uninstall(&fixture);
            }

            install_and_verify(&fixture, &[]);
        }
    }
}

#[test]
fn root_module_without_providers_needs_no_lock_file() {
    let fixture = Fixture::standard();
    fixture.cx.write("main.tf", "");
    install_and_verify(&fixture, &[]);
    install_and_verify(&fixture, &["--recursive"]);
}

#[test]
fn provider_under_development_need_not_be_installed() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    uninstall(&fixture);

    let overrides = format!("dev_overrides {{\n\"{HOST}/acme/net\" = \"/dev\"\n}}\ndirect {{}}");
    fixture.cx.config(&format!("provider_installation {{\n{overrides}\n}}\n"));
    install_and_verify(&fixture, &[]);

    fs::remove_file(fixture.cx.work_dir().join(LOCK_FILE)).unwrap();
    install_and_verify(&fixture, &[]);
}

#[test]
fn module_that_is_not_locked_is_skipped_with_a_note() {
    let fixture = installed();
    fixture.cx.write("more.tf", call("more", &format!("{HOST}/acme/far/any")));
    // Beside an untracked override file, `install` does not lock the new call.
    fixture.cx.write("override.tf", "");
    let outcome = install_and_verify(&fixture, &[]);
    assert!(outcome.stderr.contains("skipped modules that are not locked"), "{outcome}");
}

#[test]
fn lock_file_from_another_platform_is_compared_through_the_archive() {
    for arguments in [&["--locked"][..], &["--locked", "--no-cache"]] {
        let fixture = Fixture::standard();
        fixture.root([("acme/net", "1.0.0")]);
        fixture.run(["lock", "--platform", "darwin_arm64"]).expect_code(0);

        fixture.cx.run(["install", "--platform", LINUX].iter().chain(arguments)).expect_code(0);
        let outcome =
            fixture.run(["verify", "--platform", LINUX]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains("`provender lock --platform linux_amd64`"), "{outcome}");

        fs::write(fixture.installed_in(".", "1.0.0", "extra"), "").unwrap();
        fixture
            .run(["verify", "--platform", LINUX])
            .expect_failure(exit_code::VERIFICATION, "mismatch");
    }
}

#[test]
fn package_of_another_platform_is_only_verified_on_request() {
    let fixture = installed();
    fixture.cx.write(&format!(".terraform/providers/{HOST}/acme/net/1.0.0/darwin_arm64/old"), "");
    install_and_verify(&fixture, &[]);
    fixture
        .run(["verify", "--platform", "darwin_arm64"])
        .expect_failure(exit_code::VERIFICATION, "mismatch");
}

#[test]
fn vendored_provider_behind_a_link_is_installed_without_a_warning() {
    for mode in [0o755, 0o644] {
        let fixture = Fixture::standard();
        fixture.root([("acme/net", "")]);
        let name = format!("../shared/{HOST}/acme/net/9.0.0/{LINUX}/terraform-provider-net");
        let plugin = fixture.cx.write(&name, "in-house");
        fs::set_permissions(&plugin, PermissionsExt::from_mode(mode)).unwrap();
        fs::create_dir(fixture.cx.work_dir().join("terraform.d")).unwrap();
        symlink(fixture.cx.path("shared"), fixture.cx.work_dir().join("terraform.d/plugins"))
            .unwrap();

        let outcome = fixture.install([]).expect_code(0);
        assert!(!outcome.stderr.contains("warning"), "{outcome}");
        install_and_verify(&fixture, &[]);
        assert_eq!(plugin.metadata().unwrap().permissions().mode() & 0o777, mode);
    }
}

#[test]
fn module_that_is_installed_past_its_lock_entry_is_named() {
    let fixture = installed();
    let stale = fixture.cx.read(".provender.lock.hcl").replace("acme/far/any", "acme/former/any");
    fixture.cx.write(".provender.lock.hcl", stale);

    let outcome = fixture.run(["verify", "--platform", LINUX]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("acme/far/any"), "{outcome}");
    assert!(outcome.stderr.contains("run `provender lock"), "{outcome}");

    run_lock(&fixture, &[]).expect_code(0);
    install_and_verify(&fixture, &[]);
}

#[test]
fn locked_provider_that_the_constraints_exclude_is_named() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("2.0.0");
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "1.0.0")]);
    install_and_verify(&fixture, &[]);

    for constraint in [">= 2.0.0", "< 2.0.0"] {
        fixture.root([("acme/net", constraint)]);

        let outcome =
            fixture.run(["verify", "--platform", LINUX]).expect_code(exit_code::DIFFERENCE);
        assert!(outcome.stderr.contains(constraint), "{outcome}");

        let hint = outcome.stderr.split('`').find_map(|text| text.strip_prefix("provender "));
        fixture.cx.run(hint.unwrap().split(' ')).expect_code(0);
        install_and_verify(&fixture, &[]);
    }
}
