//! The definition of the command line, and the pages that describe it.

use std::fs;
use std::path::PathBuf;

use clap::{Command, CommandFactory};
use provender_cli::Cli;
use provender_test_support::tree::repository_root;

/// The Markdown pages of the documentation.
pub(super) fn pages() -> Vec<PathBuf> {
    let mut pages =
        vec![repository_root().join("README.md"), repository_root().join("SECURITY.md")];
    for dir in
        ["docs", "docs/contributing", "docs/contributing/facts", "docs/reference", "docs/rules"]
    {
        let entries =
            fs::read_dir(repository_root().join(dir)).unwrap().map(|entry| entry.unwrap().path());
        pages.extend(
            entries.filter(|path| path.extension().is_some_and(|extension| extension == "md")),
        );
    }
    pages
}

/// The definition with everything that clap adds to it.
pub(super) fn command() -> Command {
    let mut command = Cli::command();
    command.build();
    command
}
