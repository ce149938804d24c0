//! The definition of the command line, and the pages that describe it.

use std::path::PathBuf;

use clap::{Command, CommandFactory};
use provender_cli::Cli;
use provender_test_support::tree::repository_root;
use walkdir::WalkDir;

/// The Markdown pages of the documentation.
pub(super) fn pages() -> Vec<PathBuf> {
    let top = ["README.md", "SECURITY.md", "CONTRIBUTING.md"];
    let mut pages = top.map(|name| repository_root().join(name)).to_vec();

    let entries = WalkDir::new(repository_root().join("docs")).into_iter();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    pages.extend(paths.filter(|path| path.extension().is_some_and(|extension| extension == "md")));
    pages
}

/// The definition with everything that clap adds to it.
pub(super) fn command() -> Command {
    let mut command = Cli::command();
    command.build();
    command
}
