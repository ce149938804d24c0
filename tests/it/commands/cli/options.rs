//! The conventions that the options of all commands follow.

use clap::error::ErrorKind;
use clap::{Command, CommandFactory as _, Parser as _};
use provender_cli::Cli;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;

fn parse_error(line: &str) -> Option<ErrorKind> {
    let words = std::iter::once("provender").chain(line.split(' '));

    Cli::try_parse_from(words).err().map(|error| error.kind())
}

#[test]
fn every_command_follows_the_conventions() {
    check_conventions(&Cli::command());
}

fn check_conventions(command: &Command) {
    let name = command.get_name();
    let option = |long: &str| command.get_arguments().find(|arg| arg.get_long() == Some(long));

    if let Some(recursive) = option("recursive") {
        assert_eq!(recursive.get_short(), Some('r'), "{name}");
        assert!(option("root").is_some(), "{name}");
    }
    // These two act on one named version, so they have no state that could be out of date.
    if option("dry-run").is_some() && !["publish", "delete"].contains(&name) {
        assert!(option("check").is_some(), "{name}");
    }
    assert_eq!(
        option("from").is_some(),
        ["mirror", "copy", "publish", "upgrade"].contains(&name),
        "{name}"
    );
    assert_eq!(option("to").is_some(), ["mirror", "copy"].contains(&name), "{name}");

    command.get_subcommands().for_each(check_conventions);
}

#[test]
fn options_and_formats_exist_only_where_they_act() {
    for (option, with, without, error) in [
        ("--link-mode copy", "install", "lock", ErrorKind::UnknownArgument),
        ("--min-age 7d", "upgrade", "cache gc", ErrorKind::UnknownArgument),
        ("--ca-file ca.pem", "mirror list", "auth status", ErrorKind::UnknownArgument),
        ("--jobs 2", "cache verify", "serve", ErrorKind::UnknownArgument),
        ("--format mermaid", "tree", "list", ErrorKind::InvalidValue),
        ("--format cyclonedx", "list", "mirror list", ErrorKind::InvalidValue),
        ("--json", "auth status", "auth token example.com", ErrorKind::ArgumentConflict),
    ] {
        assert_eq!(parse_error(&format!("{with} {option}")), None, "{option}");
        assert_eq!(parse_error(&format!("{without} {option}")), Some(error), "{option}");
    }
}

#[test]
fn json_conflicts_with_other_formats_in_any_position() {
    for line in [
        "upgrade --json --format markdown",
        "--json tree --format mermaid",
        "--format text list --json",
        "--format json serve",
        "--json serve",
    ] {
        assert_eq!(parse_error(line), Some(ErrorKind::ArgumentConflict), "{line}");
    }

    assert_eq!(parse_error("--format json tree --json"), None);
}

#[test]
fn durations_and_sizes_need_a_unit() {
    for (line, unit) in [
        ("login example.com --timeout 30", "s"),
        ("serve --list-ttl 30", "s"),
        ("mirror prune --unused-for 30", "d"),
        ("cache gc --max-size 30", "GiB"),
    ] {
        assert_eq!(parse_error(line), Some(ErrorKind::ValueValidation), "{line}");
        assert_eq!(parse_error(&format!("{line}{unit}")), None, "{line}");
    }
}

#[test]
fn durations_in_variables_need_a_unit() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);

    for variable in ["PROVENDER_MIN_AGE", "PROVENDER_STALL_TIMEOUT"] {
        fixture.cx.env(variable, "30");
        let outcome = fixture.run(["list"]).expect_code(exit_code::USAGE);
        assert!(outcome.stderr.contains(variable), "{outcome}");

        fixture.cx.env(variable, "30m");
        fixture.run(["list"]).expect_code(0);
    }
}

#[test]
fn prune_refuses_less_than_a_day() {
    assert_eq!(parse_error("mirror prune --unused-for 23h"), Some(ErrorKind::ValueValidation));
    assert_eq!(parse_error("mirror prune --unused-for 24h"), None);
}

#[test]
fn unknown_option_is_not_suggested_as_a_value() {
    let refused = Fixture::standard().run(["install", "--zzz"]).expect_code(exit_code::USAGE);

    assert!(!refused.stderr.contains("-- --zzz"), "{refused}");
}

#[test]
fn mistyped_subcommand_suggests_a_whole_command() {
    let fixture = Fixture::standard();

    for (line, expected) in
        [("update", "provender upgrade"), ("cache inof", "provender cache info")]
    {
        let refused = fixture.cx.run(line.split(' ')).expect_code(exit_code::USAGE);
        assert!(refused.stderr.contains(expected), "{refused}");
    }
}
