//! Man pages, completions and `docs/reference` are generated from the clap definition.
//!
//! `PROVENDER_UPDATE=1 cargo test --test it generated::` writes them; otherwise the tests compare
//! them. Hand-written pages are checked for dead links, unknown options and invalid commands.

mod citations;
mod command_lines;
mod committed;
mod directory;
mod docs;
mod inputs;
mod layers;
mod manual;
mod pre_commit;
mod quoting;
mod reference;

use clap::CommandFactory;
use clap_complete::Shell;
use provender_cli::{Cli, completion_script, man_pages};

use directory::Directory;

#[test]
fn man_pages_are_current() {
    let mut pages = Directory::new("man");
    for page in man_pages(Cli::command()).unwrap() {
        pages.add(&page.name, page.text);
    }
    pages.write_or_compare();
}

#[test]
fn completions_are_current() {
    let mut scripts = Directory::new("completions");
    for (shell, name) in [
        (Shell::Bash, "provender.bash"),
        (Shell::Elvish, "provender.elv"),
        (Shell::Fish, "provender.fish"),
        (Shell::PowerShell, "_provender.ps1"),
        (Shell::Zsh, "_provender"),
    ] {
        scripts.add(name, completion_script(Cli::command(), shell));
    }
    scripts.write_or_compare();
}

#[test]
fn clap_definition_is_valid() {
    Cli::command().debug_assert();
}
