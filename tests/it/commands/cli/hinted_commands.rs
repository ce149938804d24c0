//! For the most common errors, the command in the hint removes the error.

mod table;

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, only_file, run_line};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::{Outcome, ProviderSpec, TestRegistry, exit_code};

/// The arguments of the first `provender` command in the hints.
fn find_hinted_command(outcome: &Outcome) -> Option<&str> {
    let hints = outcome.stderr.lines().filter(|line| line.starts_with("hint: "));
    let mut literals = hints.flat_map(|hint| hint.split('`').skip(1).step_by(2));

    literals.find_map(|literal| literal.strip_prefix("provender "))
}

fn hinted_command(outcome: &Outcome) -> &str {
    find_hinted_command(outcome).unwrap_or_else(|| panic!("no command in a hint\n{outcome}"))
}

/// Asserts that `line` fails with `code` and `message`, and succeeds after the hinted command.
#[track_caller]
pub(in crate::commands) fn assert_hint_works(
    fixture: &Fixture,
    line: &str,
    code: i32,
    message: &str,
) {
    let failure = run_line(fixture, line).expect_code(code);
    assert!(failure.stderr.contains(message), "{failure}");

    run_line(fixture, hinted_command(&failure)).expect_code(0);

    run_line(fixture, line).expect_code(0);
}

/// A root module that has locked the newest `acme/net`, 2.0.0.
pub(in crate::commands) fn locked() -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    run_line(&fixture, "lock").expect_code(0);
    fixture
}

#[test]
fn hint_creates_a_missing_lock_file() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);

    assert_hint_works(&fixture, "verify --registry", exit_code::LOCAL, "does not exist");
}

#[test]
fn hint_locks_a_new_provider_in_its_root_module() {
    let fixture = locked();
    fixture.root_in("envs/prod", [("acme/net", "")]);
    fixture.backend_in("envs/prod");

    assert_hint_works(
        &fixture,
        "install --locked --recursive",
        exit_code::DIFFERENCE,
        "is not locked",
    );
}

#[test]
fn hint_locks_a_new_module() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());

    assert_hint_works(
        &fixture,
        "lock --check",
        exit_code::DIFFERENCE,
        "far/any` 1.0.0 is not locked",
    );
}

#[test]
fn hint_follows_a_changed_constraint() {
    let fixture = locked();
    fixture.root([("acme/net", "~> 1.0")]);

    assert_hint_works(&fixture, "install", exit_code::DIFFERENCE, "does not match `~> 1.0`");
}

#[test]
fn hint_removes_an_unused_lock_entry() {
    let fixture = locked();
    fixture.root([]);

    assert_hint_works(&fixture, "install --locked", exit_code::DIFFERENCE, "no longer required");
}

#[test]
fn hint_installs_a_missing_module() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());

    assert_hint_works(&fixture, "providers lock", exit_code::LOCAL, "is not installed");
}

#[test]
fn hint_adds_a_provider_to_the_mirror() {
    let fixture = registry_with_remote_module();
    run_line(&fixture, &format!("mirror {NET} --to mirror")).expect_code(0);
    fixture.root([("acme/dns", "")]);

    assert_hint_works(
        &fixture,
        "install --mirror mirror",
        exit_code::NOT_FOUND,
        "in an air gap, run that outside",
    );
}

#[test]
fn hint_adds_a_module_to_the_mirror() {
    let fixture = registry_with_remote_module();
    run_line(&fixture, &format!("mirror {NET} --to mirror")).expect_code(0);
    fixture.cx.write("main.tf", remote_module_call());

    assert_hint_works(
        &fixture,
        "install --mirror mirror",
        exit_code::NOT_FOUND,
        "in an air gap, run that outside",
    );
}

#[test]
fn hint_repairs_a_damaged_mirror() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    fs::write(only_file(&fixture.mirrored("net"), ".zip"), "damaged").unwrap();

    assert_hint_works(
        &fixture,
        "mirror export all.tar --mirror mirror",
        exit_code::VERIFICATION,
        ".zip",
    );
}

#[test]
fn hint_logs_in_to_a_private_registry() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let registry = TestRegistry::builder().provider(net).bearer_token("secret-token");
    let mut fixture = Fixture::from_builder(registry);

    // With this variable, the credentials file is not read.
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");
    fs::write(fixture.cx.home().join(".terraformrc"), fixture.registry.host_block(HOST)).unwrap();

    let failure = fixture.run(["versions", NET]).expect_code(exit_code::AUTHENTICATION);

    // The test has no browser, so it supplies the token itself.
    let arguments = hinted_command(&failure).split(' ').chain(["--token-stdin"]);
    let mut login = fixture.cx.spawn_interactive(arguments);
    login.send_line("secret-token");
    login.close_stdin();
    login.wait().expect_code(0);

    fixture.run(["versions", NET]).expect_code(0);
}

#[test]
fn notes_and_warnings_keep_the_options_of_the_run() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("infra/prod/main.tf", remote_module_call());
    fixture.backend_in("infra/prod");
    let assert_suggests = |command: &str, expected: &str| {
        let outcome = run_line(&fixture, &format!("{command} -r -C infra")).expect_code(0);
        assert!(outcome.stderr.contains(&format!("`provender {expected}`")), "{outcome}");
        run_line(&fixture, expected).expect_code(0);
    };

    run_line(&fixture, "install -r").expect_code(0);
    assert_suggests("verify", "lock --recursive --chdir infra");

    run_line(&fixture, "install -r").expect_code(0);
    fixture.cx.write("infra/prod/override.tf", "module \"far\" { source = \"./local\" }\n");
    fixture.cx.write("infra/prod/local/main.tf", "");
    assert_suggests("lock -v", "lock --recursive --prune --chdir infra");
}
