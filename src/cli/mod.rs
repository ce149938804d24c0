//! The command line: clap definitions, one file per command, and the mapping of errors to exit
//! codes.

mod args;
mod commands;
mod credentials_helper;
mod interrupt;
mod manual;
mod output;
mod panics;
mod print_summary;
mod run;
mod session;

pub use args::Cli;
pub use commands::{completion_script, man_pages, visible_subcommands};
pub use manual::{Section, sections};
pub use output::{CacheReport, JsonReport, VersionRow};
pub use run::run;
