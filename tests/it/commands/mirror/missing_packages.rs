//! What the commands do with a mirror that lacks the packages of their root modules.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::call;
use provender_test_support::{Outcome, ProviderSpec, TestRegistry, exit_code};

/// Publishes these versions of `acme/net`, `acme/dns` and the module `far`.
fn publish(fixture: &Fixture, versions: &[&str]) {
    for address in ["acme/net", "acme/dns"] {
        let provider = ProviderSpec::new(address).platforms([LINUX, MACOS]);
        fixture.registry.publish(&versions.iter().copied().fold(provider, ProviderSpec::version));
    }

    let releases: Vec<_> = versions.iter().map(|version| (*version, "")).collect();
    publish_module_releases(fixture, "far", &releases);
}

/// Two root modules for two platforms that have locked 1.1.0, and a mirror that has only 1.0.0.
fn with_stale_mirror() -> Fixture {
    let registry = TestRegistry::builder().service("modules.v1", "/v1/modules/");
    let fixture = Fixture::from_builder(registry);
    fixture.cx.write("provender.hcl", format!("platforms = [\"{LINUX}\", \"{MACOS}\"]\n"));
    for dir in ["app", "web"] {
        fixture.root_in(dir, [("acme/net", ""), ("acme/dns", "")]);
        fixture.backend_in(dir);
    }
    fixture.cx.write("web/calls.tf", call("far", &format!("{HOST}/acme/far/any")));

    publish(&fixture, &["1.0.0"]);
    run_line(&fixture, "mirror --recursive --to m").expect_code(0);
    publish(&fixture, &["1.0.0", "1.1.0"]);
    run_line(&fixture, "lock --recursive").expect_code(0);
    fixture
}

/// The arguments of each command in the hints that adds packages to a mirror.
fn mirror_commands(outcome: &Outcome) -> Vec<&str> {
    let commands = outcome.stderr.split('`').filter_map(|span| span.strip_prefix("provender "));
    commands.filter(|command| command.starts_with("mirror ")).collect()
}

#[test]
fn missing_packages_are_one_error_whose_command_satisfies_every_check() {
    let fixture = with_stale_mirror();
    let run = |line: &str| run_line(&fixture, &format!("{line} --recursive --mirror m --no-cache"));

    let outcome = run(&format!("install --locked --platform {LINUX}"));
    let outcome = outcome.expect_code(exit_code::NOT_FOUND);
    assert_snapshot!(outcome.stderr, @"
    error: the mirror `m` lacks required packages in `app`, `web`
      `registry.example.test/acme/dns` 1.1.0 for `linux_amd64`
      `registry.example.test/acme/far/any` 1.1.0 (in `web`)
      `registry.example.test/acme/net` 1.1.0 for `linux_amd64`

    hint: update the mirror with `provender mirror --recursive --to m`; in an air gap, run that outside on the same code, then use `mirror export` and `mirror import`; if a package exists only inside, add it to `direct` in `provender.hcl`
    ");

    run_line(&fixture, mirror_commands(&outcome)[0]).expect_code(0);

    run(&format!("install --locked --platform {LINUX}")).expect_code(0);
    run("lock --check").expect_code(0);
    run("verify --registry").expect_code(0);
}

#[test]
fn checks_suggest_one_command_too() {
    for command in ["lock --check", "verify --registry"] {
        let fixture = with_stale_mirror();
        let line = format!("{command} --recursive --mirror m --no-cache");

        let outcome = run_line(&fixture, &line);
        assert_eq!(mirror_commands(&outcome), ["mirror --recursive --to m"], "{outcome}");

        run_line(&fixture, mirror_commands(&outcome)[0]).expect_code(0);
        run_line(&fixture, &line).expect_code(0);
    }
}

#[test]
fn hint_names_the_packages_if_the_command_line_does() {
    let fixture = with_stale_mirror();
    let line = format!("install {NET}@1.1.0 {HOST}/acme/dns@1.1.0 --dir out --mirror m --no-cache");
    let line = format!("{line} --platform {LINUX}");

    let outcome = run_line(&fixture, &line).expect_code(exit_code::NOT_FOUND);
    assert_eq!(mirror_commands(&outcome).len(), 1, "{outcome}");

    run_line(&fixture, mirror_commands(&outcome)[0]).expect_code(0);
    run_line(&fixture, &line).expect_code(0);
}

#[test]
fn hint_names_the_packages_if_the_outside_may_not_read_every_module() {
    let fixture = with_stale_mirror();
    let project = fixture.cx.read("provender.hcl") + "direct = [\"git.inner.example/**\"]\n";
    fixture.cx.write("provender.hcl", project);
    let line = format!("install --locked --recursive --mirror m --no-cache --platform {LINUX}");

    let outcome = run_line(&fixture, &line).expect_code(exit_code::NOT_FOUND);
    let command = mirror_commands(&outcome)[0];
    assert!(command.contains("acme/far/any@1.1.0") && command.contains(MACOS), "{outcome}");

    run_line(&fixture, command).expect_code(0);
    run_line(&fixture, "lock --check --recursive --mirror m --no-cache").expect_code(0);
}

#[test]
fn older_version_in_the_mirror_is_no_upgrade() {
    let fixture = with_stale_mirror();

    let outcome = run_line(&fixture, "outdated --check --root app --mirror m").expect_code(0);

    assert!(outcome.stdout.contains("0 of 2 providers"), "{outcome}");
}
