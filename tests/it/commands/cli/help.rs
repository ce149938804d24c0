//! `-h` and `--help` of every command.

use clap::{Command, CommandFactory as _};
use provender_cli::{Cli, visible_subcommands};
use provender_test_support::fixtures::basic::Fixture;

#[test]
fn short_help_fits_a_screen_and_long_help_has_every_option_in_100_lines() {
    let mut command = Cli::command();
    command.build();
    check_help(&Fixture::standard(), &command, &[]);
}

#[test]
fn main_help_opens_with_the_main_commands() {
    let fixture = Fixture::standard();
    let expected = ["install", "lock", "verify", "mirror", "login", "check"];

    for help in [fixture.run(["-h"]).stdout, fixture.run(["--help"]).stdout, fixture.run([]).stderr]
    {
        let rows = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        assert_eq!(rows.take(expected.len()).collect::<Vec<_>>(), expected);
        assert!(help.contains("\n  mirror ...  list|verify|prune|"), "{help}");
    }

    let page = fixture.run(["man"]).stdout;
    for (entry, name) in page.split(".TP\n").skip(1).zip(expected) {
        assert!(entry.contains(&format!("-{name}(1)")), "{entry}");
    }
}

#[test]
fn details_are_left_to_the_manual() {
    let fixture = Fixture::standard();
    let detail = "Reusable modules and links to directories";

    let help = fixture.run(["install", "--help"]).expect_code(0).stdout;
    assert!(!help.split_whitespace().collect::<Vec<_>>().join(" ").contains(detail), "{help}");
    assert_eq!(fixture.run(["help", "install"]).expect_code(0).stdout, help);

    fixture.run(["man", "pages"]).expect_code(0);
    assert!(fixture.cx.read("pages/provender-install.1").contains(detail));
}

fn check_help(fixture: &Fixture, command: &Command, path: &[&str]) {
    let help = |option| fixture.cx.run([path, &[option]].concat()).expect_code(0).stdout;
    let short = help("-h");
    let long = help("--help");
    let max_lines = if path.is_empty() { 54 } else { 42 };
    assert!(short.lines().count() <= max_lines, "{short}");
    assert!(long.lines().count() <= 100, "{long}");
    for help in [&short, &long] {
        assert!(help.lines().all(|line| line.chars().count() <= 100), "{help}");
    }

    let page = [&["provender"], path].concat().join("-");
    assert!(long.contains(&format!("`man {page}`")), "{long}");

    let (_, examples) = short.split_once("\nExample").unwrap_or_else(|| panic!("{short}"));
    for example in examples.lines().skip(1) {
        let parsed = Cli::command().try_get_matches_from(example.split_whitespace());
        assert!(parsed.is_ok(), "{example}{}", parsed.unwrap_err());
    }

    let options = command.get_arguments().filter(|arg| !arg.is_hide_set());
    for option in options.filter_map(clap::Arg::get_long) {
        assert!(long.contains(&format!("--{option}")), "`--{option}` is missing:\n{long}");
    }

    for subcommand in visible_subcommands(command) {
        let name = subcommand.get_name();
        assert!(short.contains(&format!("\n  {name} ")), "`{name}` is missing:\n{short}");
        check_help(fixture, subcommand, &[path, &[name]].concat());
    }
}
