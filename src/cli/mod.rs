//! The command line.
//!
//! `run` is the entry point and `definition` has the clap definition. Each command has a file in
//! `commands` with its arguments and its `run`. Commands get their settings and clients from
//! `session` and print through `output`. `args` has the arguments that commands share,
//! `compatibility` translates command lines of `terraform`, `help` lays out the help, and
//! `manual` has the prose of the man pages. `stand_in` is the program under the name `terraform`
//! or `tofu`. `serve_variables` reads the options of `serve` from the environment.

mod args;
mod commands;
mod compatibility;
mod credentials_helper;
mod definition;
mod help;
mod interrupt;
mod manual;
mod output;
mod panics;
mod print_summary;
mod run;
mod serve_variables;
mod session;
mod stand_in;

pub use commands::{completion_script, man_pages, visible_subcommands};
pub use definition::Cli;
pub use manual::{Section, sections};
pub use output::{CacheReport, JsonReport, VersionRow};
pub use run::run;
