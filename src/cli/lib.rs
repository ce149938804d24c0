//! The command line: parses arguments, calls the other crates, and prints their results.
//!
//! Start reading at `run.rs`, then follow one command, such as `commands/lock.rs`.
//!
//! `run` is the entry point and `definition` has the clap definition. `commands` has the
//! arguments and the `run` of each command. Commands get their settings and clients from
//! `session` and return a report, which `output` prints. `usage` reports command lines that do not
//! parse. `runtime` sets up the printer and the session. `args` has the shared arguments,
//! `compatibility` translates command lines of `terraform`, `help` lays out the help, and
//! `manual` has the prose of the man pages. `shim` is the program under the name `terraform`
//! or `tofu`. `serve_variables` reads the options of `serve` from the environment.

mod args;
mod commands;
mod compatibility;
mod credentials_helper;
mod definition;
mod embedded;
mod exit_codes;
mod help;
mod interrupt;
mod json_reference;
mod manual;
mod output;
mod panics;
mod run;
mod run_arguments;
mod runtime;
mod serve_variables;
mod session;
mod shim;
mod terragrunt_shims;
mod usage;
mod usage_hints;

pub use commands::completions::completion_script;
pub use commands::man::{man_pages, visible_subcommands};
pub use compatibility::translate_args;
pub use definition::Cli;
pub use embedded::serve_embedded;
pub use exit_codes::{exit_code, exit_code_meaning};
pub use help::with_help;
pub use manual::{Section, sections};
pub use run::run;
