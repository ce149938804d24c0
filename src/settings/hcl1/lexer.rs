//! The tokens of HCL 1 and its JSON syntax, and syntax errors.

use provender_foundation::diagnostic::{Position, SourceText};

use crate::hcl1::escape::{EscapeError, unescape};
use crate::hcl1::heredoc;
use crate::hcl1::tree::Dialect;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Token {
    End,
    Identifier(String),
    String(String),
    Heredoc(String),
    Number(String),
    Bool(bool),
    Null,
    Assign,
    Colon,
    Comma,
    OpenBrace,
    CloseBrace,
    OpenBracket,
    CloseBracket,
}

impl Token {
    /// The token for messages. Words and values are left out, because they may be secrets in a
    /// malformed file.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::End => "the end of the file",
            Self::Identifier(_) => "a word",
            Self::String(_) | Self::Heredoc(_) => "a string",
            Self::Number(_) => "a number",
            Self::Bool(_) => "a boolean",
            Self::Null => "`null`",
            Self::Assign => "`=`",
            Self::Colon => "`:`",
            Self::Comma => "`,`",
            Self::OpenBrace => "`{`",
            Self::CloseBrace => "`}`",
            Self::OpenBracket => "`[`",
            Self::CloseBracket => "`]`",
        }
    }
}

/// Splits a text into tokens.
pub(super) struct Lexer<'t> {
    rest: &'t str,
    source: SourceText,
    dialect: Dialect,
}

impl<'t> Lexer<'t> {
    pub(super) fn new(text: &'t str, dialect: Dialect) -> Self {
        Self { rest: text, source: SourceText::new(text), dialect }
    }

    /// The next token and its position, after skipping whitespace and comments.
    pub(super) fn next_token(&mut self) -> Result<(Token, Position), SyntaxError> {
        self.skip_whitespace()?;
        let start = self.position();
        let Some(first) = self.peek() else {
            return Ok((Token::End, start));
        };

        let token = match first {
            '"' => self.quoted()?,
            '<' if self.dialect == Dialect::Native => self.heredoc()?,
            '=' if self.dialect == Dialect::Native => self.single(Token::Assign),
            ':' if self.dialect == Dialect::Json => self.single(Token::Colon),
            ',' => self.single(Token::Comma),
            '{' => self.single(Token::OpenBrace),
            '}' => self.single(Token::CloseBrace),
            '[' => self.single(Token::OpenBracket),
            ']' => self.single(Token::CloseBracket),
            '-' | '.' | '0'..='9' => self.number()?,
            letter if letter == '_' || letter.is_alphabetic() => self.word()?,
            other => return Err(SyntaxError::new(start, unexpected_char_message(other))),
        };
        Ok((token, start))
    }

    fn single(&mut self, token: Token) -> Token {
        self.take(1);
        token
    }

    fn peek(&self) -> Option<char> {
        self.rest.chars().next()
    }

    fn position(&self) -> Position {
        self.source.position(self.source.as_str().len() - self.rest.len())
    }

    /// Consumes and returns `count` bytes, which must end at a character boundary.
    fn take(&mut self, count: usize) -> &'t str {
        let (taken, rest) = self.rest.split_at(count);
        self.rest = rest;
        taken
    }

    fn skip_whitespace(&mut self) -> Result<(), SyntaxError> {
        loop {
            let whitespace =
                self.rest.len() - self.rest.trim_start_matches([' ', '\t', '\r', '\n']).len();
            self.take(whitespace);
            if self.dialect == Dialect::Json || !self.skip_comment()? {
                return Ok(());
            }
        }
    }

    fn skip_comment(&mut self) -> Result<bool, SyntaxError> {
        if self.rest.starts_with('#') || self.rest.starts_with("//") {
            self.take(self.rest.find('\n').unwrap_or(self.rest.len()));
            return Ok(true);
        }

        if !self.rest.starts_with("/*") {
            return Ok(false);
        }
        let Some(end) = self.rest[2..].find("*/") else {
            return Err(SyntaxError::new(self.position(), "this comment is not closed"));
        };

        self.take(end + 4);
        Ok(true)
    }

    fn word(&mut self) -> Result<Token, SyntaxError> {
        let continues = |c: char| c == '_' || c == '-' || c == '.' || c.is_alphanumeric();
        let start = self.position();
        let end = self.rest.find(|c| !continues(c)).unwrap_or(self.rest.len());
        let word = self.take(end);

        match (word, self.dialect) {
            ("true", _) => Ok(Token::Bool(true)),
            ("false", _) => Ok(Token::Bool(false)),
            ("null", Dialect::Json) => Ok(Token::Null),
            (_, Dialect::Json) => {
                Err(SyntaxError::new(start, "a word without quotes is not a JSON value"))
            }
            (word, Dialect::Native) => Ok(Token::Identifier(word.to_owned())),
        }
    }

    fn number(&mut self) -> Result<Token, SyntaxError> {
        let start = self.position();
        let text = self.take(number_length(self.rest));

        if is_number(text, self.dialect) {
            return Ok(Token::Number(text.to_owned()));
        }

        // The tools convert a number only if a setting needs its value.
        let error = SyntaxError::new(start, "this is not a valid number");
        let has_digit = text.contains(|c: char| c.is_ascii_digit());
        Err(if has_digit { error.tolerated_by_tools() } else { error })
    }

    fn heredoc(&mut self) -> Result<Token, SyntaxError> {
        let heredoc = heredoc::parse(self.rest)
            .map_err(|message| SyntaxError::new(self.position(), message))?;

        self.take(heredoc.length);
        Ok(Token::Heredoc(heredoc.value))
    }

    fn quoted(&mut self) -> Result<Token, SyntaxError> {
        let start = self.position();
        let Some(length) = quoted_length(self.rest, self.dialect) else {
            return Err(SyntaxError::new(start, "this string is not closed on its line"));
        };

        let raw = self.take(length);
        unescape(&raw[1..length - 1], self.dialect).map(Token::String).map_err(
            |error| match error {
                EscapeError::Unknown => SyntaxError::new(start, "the string has an unknown escape"),
                EscapeError::NotText => {
                    SyntaxError::new(start, "the string has an escape with an invalid code")
                        .tolerated_by_tools()
                }
            },
        )
    }
}

fn unexpected_char_message(character: char) -> String {
    match character {
        '\u{feff}' => "a byte order mark is not allowed".to_owned(),
        '\'' => "strings must be in double quotes".to_owned(),
        visible if visible.is_ascii_graphic() => format!("unexpected `{visible}`"),
        other => format!("the character U+{:04X} is not allowed", u32::from(other)),
    }
}

/// The length of the quoted string at the start of `text`, including its quotes. In native syntax,
/// quotes and line breaks inside `${…}` do not end it.
fn quoted_length(text: &str, dialect: Dialect) -> Option<usize> {
    let mut braces = 0_usize;
    let mut characters = text.char_indices().skip(1).peekable();
    while let Some((offset, character)) = characters.next() {
        match character {
            '\n' if braces == 0 => return None,
            '"' if braces == 0 => return Some(offset + 1),
            // Only `${` starts the count, so a lone brace is plain text. In JSON, `${` is plain
            // text too.
            '$' if braces == 0
                && dialect == Dialect::Native
                && characters.next_if(|(_, next)| *next == '{').is_some() =>
            {
                braces = 1;
            }
            '{' if braces > 0 => braces += 1,
            '}' if braces > 0 => braces -= 1,
            '\\' => {
                // Skip the escaped character, but not a line break, which still has to end the
                // string.
                characters.next_if(|(_, next)| *next != '\n');
            }
            _ => {}
        }
    }

    None
}

/// The length of the number that `text` starts with. A word may follow it without a space.
fn number_length(text: &str) -> usize {
    fn after_digits(text: &str) -> &str {
        text.trim_start_matches(|c: char| c.is_ascii_digit())
    }

    let unsigned = text.strip_prefix('-').unwrap_or(text);
    if let Some(digits) = hex_digits(unsigned) {
        return text.len() - digits.trim_start_matches(|c: char| c.is_ascii_hexdigit()).len();
    }

    let mut rest = after_digits(unsigned);
    if let Some(fraction) = rest.strip_prefix('.') {
        rest = after_digits(fraction);
    }
    if let Some(exponent) = rest.strip_prefix(['e', 'E']) {
        rest = after_digits(exponent.strip_prefix(['+', '-']).unwrap_or(exponent));
    }
    text.len() - rest.len()
}

/// The text after `0x`, if it starts with a hexadecimal digit.
fn hex_digits(text: &str) -> Option<&str> {
    let digits = text.strip_prefix('0')?.strip_prefix(['x', 'X'])?;
    digits.starts_with(|c: char| c.is_ascii_hexdigit()).then_some(digits)
}

fn is_number(text: &str, dialect: Dialect) -> bool {
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    if dialect == Dialect::Json {
        // JSON integers must fit into 64 bits. Otherwise the tools refuse the whole file
        // (facts/login 4.3).
        let integer = !unsigned.contains(['.', 'e', 'E']);
        return if integer { text.parse::<i64>().is_ok() } else { text.parse::<f64>().is_ok() };
    }

    hex_digits(unsigned).is_some() || unsigned.parse::<f64>().is_ok()
}

/// The first syntax error in a text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct SyntaxError {
    /// Where parsing stopped.
    pub position: Position,
    /// A lower-case phrase without any values from the file, because they may be tokens.
    pub message: String,
    /// Whether the tools may read the text, or a part of it, in spite of this error.
    pub(crate) is_tolerated_by_tools: bool,
}

impl SyntaxError {
    pub(super) fn new(position: Position, message: impl Into<String>) -> Self {
        Self { position, message: message.into(), is_tolerated_by_tools: false }
    }

    /// The same error, for a mistake that the tools do not refuse (facts/login 6.4).
    pub(super) fn tolerated_by_tools(self) -> Self {
        Self { is_tolerated_by_tools: true, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tokens(text: &str, dialect: Dialect) -> Result<Vec<Token>, SyntaxError> {
        let mut lexer = Lexer::new(text, dialect);
        let mut tokens = Vec::new();
        loop {
            let (token, _) = lexer.next_token()?;
            if token == Token::End {
                return Ok(tokens);
            }
            tokens.push(token);
        }
    }

    #[test]
    fn identifiers_numbers_and_strings_are_distinguished() {
        let word = |text: &str| Token::Identifier(text.to_owned());
        let number = |text: &str| Token::Number(text.to_owned());
        let text = |text: &str| Token::String(text.to_owned());

        for (input, expected) in [
            ("a-b.c é", vec![word("a-b.c"), word("é")]),
            ("1 -2.5 1e-3 .5 0x1F", ["1", "-2.5", "1e-3", ".5", "0x1F"].map(number).to_vec()),
            ("\"${\"a\"}\" true", vec![text("${\"a\"}"), Token::Bool(true)]),
            ("# c\n// d\n/* e\n */ {}", vec![Token::OpenBrace, Token::CloseBrace]),
        ] {
            assert_eq!(tokens(input, Dialect::Native), Ok(expected), "{input}");
        }
    }

    #[test]
    fn invalid_tokens_are_reported_with_their_position() {
        for (input, line, column) in [
            ("a\n  'x'", 2, 3),
            ("\u{feff}a", 1, 1),
            ("é \0", 1, 3),
            ("\"abc\n\"", 1, 1),
            ("/* x", 1, 1),
            ("1e", 1, 1),
            ("a <<EOT\nb\n", 1, 3),
            ("\"a\\qb\"", 1, 1),
        ] {
            let error = tokens(input, Dialect::Native).unwrap_err();
            assert_eq!(error.position, Position { line, column }, "{input:?}");
        }
    }

    #[test]
    fn json_integers_must_fit_64_bits() {
        assert!(tokens("9223372036854775807 -1 1e99", Dialect::Json).is_ok());
        assert!(tokens("9223372036854775808", Dialect::Json).is_err());
    }

    #[test]
    fn messages_show_no_value_of_the_file() {
        let error = tokens("{\"t\": hunter2}", Dialect::Json).unwrap_err();
        assert!(!error.message.contains("hunter2"), "{error}");
    }
}
