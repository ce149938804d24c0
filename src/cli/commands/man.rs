//! `provender man`. Each page has clap's help for a command, then the sections from `cli::manual`.

use std::io;
use std::path::PathBuf;

use clap::{Args, Command};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, ConfinedPath, Durability};

use crate::manual::{Section, section, sections};
use crate::output::stdout_error;
use crate::session::Session;

/// The text of the SEE ALSO section on each subcommand's page.
const MAIN_PAGE_REFERENCE: &str = "provender(1) describes the global options, addresses, exit \
     status, environment, files and the JSON document.";

#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    /// Write all pages into this directory, instead of printing the main page
    #[arg(value_name = "DIR")]
    pub(crate) dir: Option<PathBuf>,
}

/// A manual page and the name of its file.
#[derive(Debug)]
pub struct ManPage {
    /// The file name, e.g. `provender-install.1`.
    pub name: String,
    /// The roff source.
    pub text: String,
}

impl ManArgs {
    pub(crate) fn run(&self, session: &Session<'_>, cli: Command) -> Result<(), Diagnostic> {
        let pages = man_pages(cli).map_err(|error| stdout_error(&error))?;

        let Some(dir) = &self.dir else {
            session.printer.document(&pages[0].text);
            return Ok(());
        };

        let dir = ConfinedPath::new(session.resolve_path(dir));
        for ManPage { name, text } in &pages {
            fs::write_atomically(&dir.join(name), text.as_bytes(), Durability::Unsynced)?;
        }

        Ok(())
    }
}

/// Renders the pages of `command` and its visible subcommands as roff, the main page first.
///
/// Fails if the roff renderer reports an error.
pub fn man_pages(mut command: Command) -> io::Result<Vec<ManPage>> {
    command.build();

    let mut pages = vec![render_page(&command)];
    for subcommand in visible_subcommands(&command) {
        pages.push(render_page(subcommand));
        pages.extend(visible_subcommands(subcommand).map(render_page));
    }

    pages.into_iter().collect()
}

/// The commands that users see, without `help`.
pub fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set() && subcommand.get_name() != "help")
}

/// The name of the page of a built `command`, e.g. `provender-cache-gc`.
fn page_name(command: &Command) -> &str {
    command.get_display_name().unwrap_or(command.get_name())
}

/// The page of a built `command`: the program itself, or a subcommand.
fn render_page(command: &Command) -> io::Result<ManPage> {
    let name = page_name(command).strip_prefix("provender-");
    let source = format!("provender {}", env!("CARGO_PKG_VERSION"));
    let documented = command.clone().mut_args(|arg| {
        let is_hidden = arg.is_hide_set() || (arg.is_global_set() && name.is_some());
        // `clap_mangen` would omit the one-line description of an option that `-h` hides.
        arg.hide(is_hidden).hide_short_help(false)
    });
    let man = Man::new(documented).source(source);

    // Use clap's usage line as the synopsis, because `clap_mangen` would reorder the options.
    let usage = command.clone().render_usage().to_string();
    let synopsis = section("SYNOPSIS", usage.trim_start_matches("Usage: "));

    let entries: Vec<_> = visible_subcommands(command).map(command_entry).collect();
    let pages: Vec<_> = entries.iter().map(|(page, _)| page.as_str()).collect();
    let see_also = if name.is_some() { MAIN_PAGE_REFERENCE } else { &pages.join(", ") };
    let see_also = section("SEE ALSO", see_also);

    let mut page = Vec::new();
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    write_section(&mut page, &synopsis)?;
    man.render_description_section(&mut page)?;

    if command.has_subcommands() {
        write_section(&mut page, &Section { entries, ..section("COMMANDS", "") })?;
    }
    man.render_options_section(&mut page)?;

    for section in sections(name).iter().chain([&see_also]) {
        write_section(&mut page, section)?;
    }

    let text = dedup_preamble(&String::from_utf8_lossy(&page));
    Ok(ManPage { name: format!("{}.1", page_name(command)), text })
}

/// The page of a subcommand, and its summary.
fn command_entry(command: &Command) -> (String, String) {
    let about = command.get_about().map(ToString::to_string);
    (format!("{}(1)", page_name(command)), about.unwrap_or_default())
}

fn write_section(page: &mut Vec<u8>, section: &Section) -> io::Result<()> {
    let mut roff = Roff::new();
    roff.control("SH", [section.title]);
    if !section.introduction.is_empty() {
        roff.text([roman(&section.introduction)]);
    }

    for (term, meaning) in &section.entries {
        roff.control("TP", []);
        roff.text([bold(term)]);
        for (index, line) in meaning.trim_start().lines().enumerate() {
            if index > 0 {
                roff.control("br", []);
            }
            roff.text([roman(line)]);
        }
    }

    roff.to_writer(page)
}

/// Turns the literals in backticks in a line of roff into bold text.
fn with_bold_literals(line: &str) -> String {
    let pieces: Vec<&str> = line.split('`').collect();
    if line.starts_with('.') || pieces.len().is_multiple_of(2) {
        return line.to_owned();
    }

    let bold = |(index, piece): (usize, &&str)| {
        if index % 2 == 1 { format!("\\fB{piece}\\fR") } else { (*piece).to_owned() }
    };
    pieces.iter().enumerate().map(bold).collect()
}

/// Removes repeats of the roff preamble, which each rendered section begins with.
fn dedup_preamble(page: &str) -> String {
    let mut lines = page.lines();
    let preamble: Vec<&str> = lines.by_ref().take_while(|line| !line.starts_with(".TH")).collect();
    let rest = page.lines().skip(preamble.len()).filter(|line| !preamble.contains(line));

    let lines: Vec<String> = preamble.iter().copied().chain(rest).map(with_bold_literals).collect();
    format!("{}\n", lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_are_bold() {
        assert_eq!(with_bold_literals("a `b` `c`"), "a \\fBb\\fR \\fBc\\fR");
        for other in [".IP `a`", "a ` b"] {
            assert_eq!(with_bold_literals(other), other);
        }
    }
}
