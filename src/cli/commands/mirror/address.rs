//! Distinguishes the addresses of `provender mirror` from mistyped subcommands.

use std::ffi::OsString;

use clap::{Command, CommandFactory, value_parser};

use provender_foundation::address::PackagePattern;
use provender_foundation::diagnostic::shell;

use crate::args::is_path;
use crate::definition::Cli;

/// The id of the positional argument.
const OPERANDS: &str = "operands";

/// How many wrong, missing or exchanged letters make a word a mistyped subcommand.
const MAX_TYPOS: usize = 2;

/// Accepts only a path, a pattern or an address with a namespace, so that `prnue` is not taken for
/// `hashicorp/prnue`.
pub(super) fn parse_address(text: &str) -> Result<String, &'static str> {
    if text.contains(['/', '*']) || is_path(text) {
        Ok(text.to_owned())
    } else {
        Err("expected a subcommand, or an address with its namespace")
    }
}

/// The hint for a `mirror` command line with a word that is neither a subcommand nor an address.
pub(crate) fn mirror_address_hint(args: &[OsString]) -> Option<String> {
    // Parse again to find the invalid operand. Clap reports unknown options first, so its error may
    // not name the operand.
    let mut parser = Cli::command().ignore_errors(true).mut_subcommand("mirror", |mirror| {
        mirror.mut_arg(OPERANDS, |arg| arg.value_parser(value_parser!(String)))
    });
    let matches = parser.try_get_matches_from_mut(args).ok()?;

    let mut words = matches.subcommand_matches("mirror")?.get_many::<String>(OPERANDS)?;
    let word = words.find(|word| parse_address(word).is_err())?;

    let subcommands: Vec<&str> =
        parser.find_subcommand("mirror")?.get_subcommands().map(Command::get_name).collect();
    Some(PackagePattern::hint_for_prefix(word).unwrap_or_else(|| suggest(word, &subcommands)))
}

fn suggest(word: &str, subcommands: &[&str]) -> String {
    let closest =
        subcommands.iter().map(|name| (strsim::damerau_levenshtein(word, name), name)).min();

    match closest {
        Some((0, name)) => format!("write `{name}` directly after `mirror`, before all options"),
        Some((1..=MAX_TYPOS, name)) => {
            format!("did you mean {}?", shell::literal("mirror").value(name))
        }
        Some(_) | None => format!(
            "write an address such as `hashicorp/aws`, a directory as `--to DIR` or `--root DIR`, or one of the subcommands `{}`",
            subcommands.join("`, `")
        ),
    }
}
