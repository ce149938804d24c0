//! `-h` and `--help` of every command.

use clap::{Command, CommandFactory as _};
use provender_cli::{Cli, visible_subcommands};

use crate::commands::fixture::Fixture;

#[test]
fn short_help_fits_a_screen_and_long_help_has_everything() {
    let mut command = Cli::command();
    command.build();
    check_help(&Fixture::standard(), &command, &[]);
}

fn check_help(fixture: &Fixture, command: &Command, path: &[&str]) {
    let help = |option| fixture.cx.run([path, &[option]].concat()).expect_code(0).stdout;
    let short = help("-h");
    let long = help("--help");
    let max_lines = if path.is_empty() { 57 } else { 42 };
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
