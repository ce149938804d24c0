//! Quotes the values in commands that users paste into a shell.

use crate::secret::{is_deceptive, is_unmasked_in_quotes};

/// Quotes `text` as one argument of a command that the user may paste into a shell.
///
/// Returns the placeholder `VALUE` if `text` is not [safe to print](is_printable_word). Puts `./`
/// before a text that starts with `-`, so that a path is not taken for an option.
pub fn shell_word(text: &str) -> String {
    let text = if text.starts_with('-') { &format!("./{text}") } else { text };

    if !is_printable_word(text) {
        "VALUE".to_owned()
    } else if is_plain_word(text) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}

/// Whether `text` reaches the screen unchanged as a word of a command. Masking and escaping could
/// change how a shell splits the command, and a backtick would end it early, so that pasting it
/// could run an attacker's command (promise 1).
pub fn is_printable_word(text: &str) -> bool {
    let is_escaped = text.contains(is_deceptive) || text.contains("##");
    !is_escaped && !text.contains('`') && is_unmasked_in_quotes(text)
}

fn is_plain_word(text: &str) -> bool {
    let punctuation = if cfg!(windows) { r"._/-:@+\~" } else { "._/-:@+" };
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}
