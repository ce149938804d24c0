//! A terminal shows what a command is waiting for.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::registry::paths;
use provender_test_support::terminal::run_until_shown;
use provender_test_support::{Fault, When};

/// Runs `install` in a terminal. The registry stalls until the terminal shows `text`.
fn install_until_shown(fixture: &Fixture, text: &str) {
    fixture.root([("acme/net", "1.0.0")]);
    let mut command = fixture.cx.command(["install", "--platform", LINUX]);
    command.env("TERM", "xterm");

    let resume = || {
        fixture.registry.clear_faults();
        fixture.registry.resume_stalled();
    };
    run_until_shown(command, text, resume).expect_code(0);
}

#[test]
fn stalled_registry_is_named() {
    let fixture = Fixture::standard();
    fixture.registry.fault(&paths::versions("acme/net"), Fault::StallBeforeHead);

    install_until_shown(&fixture, &format!("waiting for {}", fixture.registry.host()));
}

#[test]
fn retry_is_shown_with_its_count() {
    let fixture = Fixture::standard();
    let versions = paths::versions("acme/net");
    fixture.registry.fault_when(
        &versions,
        When::Nth(1),
        Fault::Status { code: 502, retry_after: None },
    );
    fixture.registry.fault_when(&versions, When::Nth(2), Fault::StallBeforeHead);

    install_until_shown(&fixture, &format!("retrying {} (1 of 1)", fixture.registry.host()));
}
