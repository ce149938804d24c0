//! Commands, options and variables for messages, which users paste into a shell (promise 1).
//!
//! The user's shell is unknown, so a value is written only in a way that bash, zsh, fish and
//! `pwsh` all read alike. If there is no such way, a placeholder stands for it.

use std::fmt::{self, Display};

use unicode_ident::is_xid_continue;

use crate::secret::{is_deceptive, is_unmasked_in_quotes};

/// Stands for a value that the user has to fill in.
const PLACEHOLDER: &str = "VALUE";

/// `pwsh` takes the typographic apostrophe for a single quote, too.
const APOSTROPHES: [char; 2] = ['\'', '’'];

/// A command or a part of one. Only text from the program's source enters it without quoting.
///
/// It displays in backticks, followed by a request to replace the placeholder if it has one:
///
/// ```text
/// format!("run {}", shell::literal("provender mirror").value(address).option("--to", mirror))
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShellWords {
    text: String,
    /// Whether [`PLACEHOLDER`] stands for a value in `text`.
    has_placeholder: bool,
}

/// Fixed words, such as a program with its subcommand, or a flag.
pub fn literal(words: &'static str) -> ShellWords {
    ShellWords { text: words.to_owned(), has_placeholder: false }
}

/// One operand. If it starts with `-`, it gets `./`, so that a path is not taken for an option.
pub fn value(value: impl Display) -> ShellWords {
    let text = value.to_string();
    or_placeholder("", word(&if text.starts_with('-') { format!("./{text}") } else { text }))
}

/// `--name VALUE`, or `-name=VALUE` for an option with one hyphen, as the tools have them.
pub fn option(name: &'static str, value: impl Display) -> ShellWords {
    let text = value.to_string();
    if name.starts_with("--") {
        let separator = if text.starts_with('-') { '=' } else { ' ' };
        return or_placeholder(&format!("{name}{separator}"), word(&text));
    }

    // After one hyphen, `pwsh` may end the word at a comma, and at a dot or a colon outside a URL.
    let start = text.split("://").next().unwrap_or_default();
    let needs_quotes = start.contains(['.', ':']) || text.contains(',');
    let word = if needs_quotes { quote(&text) } else { word(&text) };
    or_placeholder(&format!("{name}="), word)
}

/// A whole argument of the form `--name` or `--name=VALUE`, which repeats what the user has typed.
pub fn typed_option(text: &str) -> ShellWords {
    let is_plain = text.strip_prefix("--").is_some_and(is_plain) && is_printable(text);
    or_placeholder("", if is_plain { Some(text.to_owned()) } else { quote(text) })
}

/// `NAME=VALUE`, for an environment variable whose value is not a path.
pub fn variable(name: &'static str, value: impl Display) -> ShellWords {
    let text = value.to_string();

    // `pwsh` has no such assignments, and would run `NAME=/../script` as a path.
    let word = if text.contains(['/', '\\']) { None } else { word(&text) };
    or_placeholder(&format!("{name}="), word)
}

/// Whether a command can show `text`, and needs no placeholder for it.
pub fn is_printable(text: &str) -> bool {
    quote(text).is_some()
}

impl ShellWords {
    /// Appends a [`literal`].
    #[must_use]
    pub fn literal(self, words: &'static str) -> Self {
        self.append([literal(words)])
    }

    /// Appends a [`value`].
    #[must_use]
    pub fn value(self, operand: impl Display) -> Self {
        self.append([value(operand)])
    }

    /// Appends an [`option`].
    #[must_use]
    pub fn option(self, name: &'static str, value: impl Display) -> Self {
        self.append([option(name, value)])
    }

    #[must_use]
    pub fn append(mut self, parts: impl IntoIterator<Item = Self>) -> Self {
        for part in parts {
            self.text.extend([" ", &part.text]);
            self.has_placeholder |= part.has_placeholder;
        }
        self
    }

    /// The words without backticks, for a line that holds only a command.
    pub fn into_line(self) -> String {
        self.text
    }
}

impl Display for ShellWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.text)?;

        // Pasted as it is, the command could succeed, and create a directory of that name.
        if self.has_placeholder {
            write!(f, " (replace {PLACEHOLDER} with the real value)")?;
        }
        Ok(())
    }
}

/// Writes `text` as one word, with quotes only if it needs them; `None` if it is not printable.
fn word(text: &str) -> Option<String> {
    if is_plain(text) && is_printable(text) { Some(text.to_owned()) } else { quote(text) }
}

/// The fixed `prefix`, followed by `word` or else by the placeholder.
fn or_placeholder(prefix: &str, word: Option<String>) -> ShellWords {
    let has_placeholder = word.is_none();
    let word = word.unwrap_or_else(|| PLACEHOLDER.to_owned());
    ShellWords { text: format!("{prefix}{word}"), has_placeholder }
}

/// Whether no shell gives any character of `text` a meaning.
fn is_plain(text: &str) -> bool {
    // `pwsh` starts a new argument after a comma, and zsh expands `=NAME` at the start of a word
    // and after a colon.
    let is_plain_part = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_alphanumeric() || "._/".contains(c))
            && part.chars().all(|c| c.is_ascii_alphanumeric() || "._/-:@+".contains(c))
    };
    text.split([',', '=']).all(is_plain_part) && !text.contains(":=")
}

/// Puts `text` in quotes. It escapes nothing, because the shells have no escape in common.
fn quote(text: &str) -> Option<String> {
    // Within quotes, fish reads a backslash before another one, or before the quote, as an escape.
    if text.contains(r"\\") || text.ends_with('\\') {
        // Windows also accepts its paths with slashes.
        return if cfg!(windows) { quote(&text.replace('\\', "/")) } else { None };
    }

    // Windows PowerShell drops an empty argument. The printer escapes `##` as a CI command.
    if text.is_empty() || text.contains("##") || !text.chars().all(is_quotable) {
        return None;
    }

    // Paths of Windows get double quotes if possible, which `cmd` understands, too.
    let has_apostrophe = text.contains(APOSTROPHES);
    let double = (has_apostrophe || text.contains('\\')) && !text.contains(['$', '!']);
    let marks = [double.then_some('"'), (!has_apostrophe).then_some('\'')];

    // Masking a secret must not remove a quote when the message is printed.
    let mark = marks.into_iter().flatten().find(|mark| is_unmasked_in_quotes(text, *mark))?;
    Some(format!("{mark}{text}{mark}"))
}

/// Whether `c` is printed as it is, and reaches a program unchanged from within quotes.
fn is_quotable(c: char) -> bool {
    match c {
        // A backtick would end the command in the message. Windows PowerShell passes a double quote
        // on without escaping it, so that it splits the argument.
        '`' | '"' => false,
        ' '..='~' | '’' => true,
        _ => is_xid_continue(c) && !is_deceptive(c),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_values_stay_readable() {
        for (text, expected) in [
            ("example.com:8443/acme/net@1.0.0+b", "example.com:8443/acme/net@1.0.0+b"),
            ("linux_amd64,darwin_arm64", "linux_amd64,darwin_arm64"),
            ("acme/net@>= 1, != 1.2", "'acme/net@>= 1, != 1.2'"),
            ("az://account/$web", "'az://account/$web'"),
            ("/home/Zoë/Jose\u{301}/東京", "'/home/Zoë/Jose\u{301}/東京'"),
            ("/home/O'Brien/my mirror", r#""/home/O'Brien/my mirror""#),
            ("/home/O’Brien", r#""/home/O’Brien""#),
            (r"C:\Users\O'Brien\R&D (old)", r#""C:\Users\O'Brien\R&D (old)""#),
            (r"D:\c$\mirror", r"'D:\c$\mirror'"),
            (r"\\server\share", if cfg!(windows) { "'//server/share'" } else { "VALUE" }),
        ] {
            assert_eq!(value(text).into_line(), expected);
        }
    }

    #[test]
    fn values_without_a_common_spelling_become_a_placeholder() {
        for text in ["", "a\nb", "a`b", "a\"b", "it's $HOME", "it's!", "a“b", "https://u:pw@h/"] {
            assert_eq!(value(text).into_line(), "VALUE", "{text}");
        }
        assert_eq!(variable("NAME", "/../script").into_line(), "NAME=VALUE");
    }

    #[test]
    fn message_asks_to_replace_a_placeholder() {
        let command = |dir| literal("provender mirror").option("--to", dir).literal("-r");

        assert_eq!(
            command("Drive – Acme").to_string(),
            "`provender mirror --to VALUE -r` (replace VALUE with the real value)"
        );
        assert_eq!(
            variable("NAME", "a/b").to_string(),
            "`NAME=VALUE` (replace VALUE with the real value)"
        );
        assert_eq!(command("VALUE").to_string(), "`provender mirror --to VALUE -r`");
    }

    #[test]
    fn values_are_not_taken_for_options() {
        let command = literal("provender").value("-a").option("--root", "-b");
        assert_eq!(command.to_string(), "`provender ./-a --root='-b'`");
    }
}
