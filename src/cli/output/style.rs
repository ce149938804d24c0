//! Colour and bold for results. Messages mark names with backticks; a result shows them in bold.

use crate::output::lines::sanitize_line;

const BOLD: &str = "1";

/// The signs that start the line of a change, with their colours.
const SIGNS: [(&str, &str); 4] = [("! ", "1;31"), ("+ ", "32"), ("- ", "31"), ("~ ", "33")];

/// Whether to use ANSI colours.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Colour {
    Off,
    On,
}

/// A line of a result, escaped. It has the same characters with and without colour.
pub(super) fn result_line(line: &str, colour: Colour) -> String {
    let line = sanitize_line(line);
    let parts = split_names(&line);

    // Escape again, since a backtick may have stood between the characters of a CI command.
    let plain: String = parts.iter().map(|(text, _)| *text).collect();
    let escaped = sanitize_line(&plain);
    if colour == Colour::Off || escaped != plain {
        return escaped;
    }

    let bold = |(text, is_name): &(&str, bool)| {
        if *is_name { paint(text, BOLD, colour) } else { (*text).to_owned() }
    };
    let line: String = parts.iter().map(bold).collect();
    let signed = SIGNS
        .iter()
        .find_map(|(sign, code)| Some(paint(sign, code, colour) + line.strip_prefix(sign)?));
    signed.unwrap_or(line)
}

/// `text` with the ANSI attributes `code`.
pub(super) fn paint(text: &str, code: &str, colour: Colour) -> String {
    match colour {
        Colour::On => format!("\u{1b}[{code}m{text}\u{1b}[0m"),
        Colour::Off => text.to_owned(),
    }
}

/// The parts of a line, and whether each is a name. A literal with a space, such as a command,
/// keeps its backticks, since nothing else would show its end without colour. So does a name that
/// repeats the word before it, as in "the mirror `mirror`".
fn split_names(mut line: &str) -> Vec<(&str, bool)> {
    let mut parts = Vec::new();
    while let Some((before, rest)) = line.split_once('`') {
        let previous_word = before.split_whitespace().next_back();
        match rest.split_once('`') {
            Some((name, after))
                if !name.is_empty() && !name.contains(' ') && previous_word != Some(name) =>
            {
                parts.extend([(before, false), (name, true)]);
                line = after;
            }
            Some(_) | None => {
                parts.push((&line[..=before.len()], false));
                line = rest;
            }
        }
    }

    parts.push((line, false));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_bold_and_commands_keep_their_backticks() {
        let line = "+ `acme/net` 1.0.0; run `provender lock` in `a`";

        assert_eq!(result_line(line, Colour::Off), "+ acme/net 1.0.0; run `provender lock` in a");
        assert_eq!(
            result_line(line, Colour::On).replace('\u{1b}', "^"),
            "^[32m+ ^[0m^[1macme/net^[0m 1.0.0; run `provender lock` in ^[1ma^[0m"
        );
    }

    #[test]
    fn backticks_hide_no_command_of_a_ci_system() {
        for colour in [Colour::Off, Colour::On] {
            assert!(!result_line("`::error`", colour).contains("::"));
            assert!(!result_line("#`#vso[x]`", colour).contains("##"));
        }
    }

    #[test]
    fn name_that_repeats_its_noun_keeps_its_backticks() {
        let line = result_line("the mirror `mirror` does not have `a/b`", Colour::Off);
        assert_eq!(line, "the mirror `mirror` does not have a/b");
    }
}
