//! `-h` and `--help` of every command.

use clap::{Command, CommandFactory as _};
use provender_cli::{Cli, visible_subcommands};
use provender_test_support::fixtures::basic::Fixture;

#[test]
fn short_help_fits_a_screen_and_long_help_has_everything() {
    let mut command = Cli::command();
    command.build();
    check_help(&Fixture::standard(), &command, &[]);
}

#[test]
fn main_help_opens_with_the_five_main_commands() {
    let fixture = Fixture::standard();
    let expected = ["install", "lock", "mirror", "login", "verify"];

    for help in [fixture.run(["-h"]).stdout, fixture.run(["--help"]).stdout, fixture.run([]).stderr]
    {
        let rows = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        assert_eq!(rows.take(5).collect::<Vec<_>>(), expected);
        assert!(help.contains("\n  mirror ...  list|verify|prune|"), "{help}");
    }

    let page = fixture.run(["man"]).stdout;
    for (entry, name) in page.split(".TP\n").skip(1).zip(expected) {
        assert!(entry.contains(&format!("-{name}(1)")), "{entry}");
    }
}

fn check_help(fixture: &Fixture, command: &Command, path: &[&str]) {
    let help = |option| fixture.cx.run([path, &[option]].concat()).expect_code(0).stdout;
    let short = help("-h");
    let long = help("--help");
    let max_lines = if path.is_empty() { 54 } else { 42 };
    assert!(short.lines().count() <= max_lines, "{short}");
    assert!(short.lines().all(|line| line.chars().count() <= 100), "{short}");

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
