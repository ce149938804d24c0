//! The tokens of the native syntax.
//!
//! The text may be untrusted. Attacks and their defences:
//! - *Brackets and templates nested so deeply that a reader runs out of stack*: refused beyond
//!   [`MAX_DEPTH`].
//! - *Text that is read again and again*: each byte is read once, except for the lines of heredocs,
//!   which are also compared with the marker.

use std::borrow::Cow;

use crate::address::identifier_length;
use crate::text::{EncodingError, decode_utf8};

/// The maximum nesting of brackets and templates, and the maximum depth of an expression tree.
pub(crate) const MAX_DEPTH: usize = 200;

/// Why a text is not valid native syntax.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct SyntaxError {
    /// The byte offset of the problem.
    pub offset: usize,
    pub message: Cow<'static, str>,
}

impl SyntaxError {
    pub(super) fn new(offset: usize, message: impl Into<Cow<'static, str>>) -> Self {
        Self { offset, message: message.into() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TokenKind {
    End,
    /// The end of a line, including a comment before it.
    Newline,
    Name,
    Number,
    /// An operator or a bracket.
    Symbol,
    /// The quote at the start of a template.
    Quote,
    /// `<<MARKER` or `<<-MARKER`, including the end of the line.
    Heredoc,
    /// Text of a template with its escapes. Outside of quotes, at most one line.
    Literal,
    Interpolation,
    Directive,
    /// `}` or `~}` at the end of an interpolation or directive.
    SequenceEnd,
    /// The closing quote, or the line with the marker of a heredoc.
    TemplateEnd,
    /// Stands for text that the lexer has refused.
    Invalid,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'t> {
    pub(super) kind: TokenKind,
    pub(super) text: &'t str,
    pub(super) offset: usize,
}

impl Token<'_> {
    pub(super) fn is_symbol(&self, symbol: &str) -> bool {
        self.kind == TokenKind::Symbol && self.text == symbol
    }

    pub(super) fn end(&self) -> usize {
        self.offset + self.text.len()
    }

    pub(super) fn error(&self, message: &'static str) -> SyntaxError {
        SyntaxError::new(self.offset, message)
    }
}

/// A construct that has not been closed yet.
#[derive(Debug, Clone, Copy)]
enum OpenDelimiter<'t> {
    /// A bracket, stored as its closing counterpart.
    Bracket(&'static str),
    /// An interpolation or a directive.
    Sequence,
    Quoted,
    Heredoc {
        marker: &'t str,
        is_line_start: bool,
    },
    /// A template without quotes, which ends with the text.
    Bare,
}

/// Decodes a file as UTF-8. Like the tools, accepts invalid bytes in comments only.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, EncodingError> {
    let text = decode_utf8(bytes)?;
    if str::from_utf8(bytes).is_err()
        && let Some(offset) = find_replacement_in_code(&text)
    {
        return Err(EncodingError::after(&text[..offset]));
    }
    Ok(text)
}

/// The offset of the first U+FFFD outside of comments, unless a syntax error comes before it.
fn find_replacement_in_code(text: &str) -> Option<usize> {
    let mut lexer = Lexer::new(text);
    loop {
        match lexer.next_token() {
            Ok(token) if token.kind == TokenKind::End => return None,
            Ok(token) if token.kind == TokenKind::Newline => {}
            Ok(token) => {
                if let Some(offset) = token.text.find(char::REPLACEMENT_CHARACTER) {
                    return Some(token.offset + offset);
                }
            }
            Err(SyntaxError { offset, .. }) => {
                return text[offset..].starts_with(char::REPLACEMENT_CHARACTER).then_some(offset);
            }
        }
    }
}

/// Splits a text into tokens.
#[derive(Debug)]
pub(super) struct Lexer<'t> {
    text: &'t str,
    offset: usize,
    /// The open constructs, each with its start.
    open: Vec<(OpenDelimiter<'t>, usize)>,
}

type LexResult<'t> = Result<Token<'t>, SyntaxError>;

impl<'t> Lexer<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        Self { text, offset: 0, open: Vec::new() }
    }

    /// Reads the whole text as a template, like strings in the JSON syntax.
    pub(super) fn for_template(text: &'t str) -> Self {
        Self { open: vec![(OpenDelimiter::Bare, 0)], ..Self::new(text) }
    }

    /// The text from one token to another, including both.
    pub(super) fn between(&self, first: Token<'t>, last: Token<'t>) -> &'t str {
        &self.text[first.offset..last.end()]
    }

    /// The text from the start of a token to the current position.
    pub(super) fn since(&self, first: Token<'t>) -> &'t str {
        &self.text[first.offset..self.offset]
    }

    /// The number of open brackets and templates.
    pub(super) fn depth(&self) -> usize {
        self.open.len()
    }

    pub(super) fn next_token(&mut self) -> LexResult<'t> {
        match self.open.last().map(|(open, _)| *open) {
            None | Some(OpenDelimiter::Bracket(_) | OpenDelimiter::Sequence) => self.code_token(),
            Some(OpenDelimiter::Quoted) => self.quoted(),
            Some(OpenDelimiter::Heredoc { marker, is_line_start }) => {
                self.heredoc(marker, is_line_start)
            }
            Some(OpenDelimiter::Bare) if self.rest().is_empty() => Ok(self.take(TokenKind::End, 0)),
            Some(OpenDelimiter::Bare) => self.template_part(),
        }
    }

    fn rest(&self) -> &'t str {
        &self.text[self.offset..]
    }

    fn take(&mut self, kind: TokenKind, length: usize) -> Token<'t> {
        let offset = self.offset;
        self.offset += length;
        Token { kind, text: &self.text[offset..self.offset], offset }
    }

    fn error<T>(&self, message: impl Into<Cow<'static, str>>) -> Result<T, SyntaxError> {
        Err(SyntaxError::new(self.offset, message))
    }

    fn push_open(&mut self, delimiter: OpenDelimiter<'t>) -> Result<(), SyntaxError> {
        if self.open.len() == MAX_DEPTH {
            return self.error("this is nested too deeply");
        }

        self.open.push((delimiter, self.offset));
        Ok(())
    }

    /// A token outside of templates.
    fn code_token(&mut self) -> LexResult<'t> {
        self.skip_whitespace()?;
        let rest = self.rest();

        let name = identifier_length(rest);
        if name > 0 {
            return Ok(self.take(TokenKind::Name, name));
        }

        if let Some((marker, length)) = heredoc_start(rest) {
            self.push_open(OpenDelimiter::Heredoc { marker, is_line_start: true })?;
            return Ok(self.take(TokenKind::Heredoc, length));
        }

        let Some(first) = rest.chars().next() else {
            return match self.open.last() {
                None => Ok(self.take(TokenKind::End, 0)),
                Some((_, offset)) => Err(SyntaxError::new(*offset, "this bracket is not closed")),
            };
        };

        match first {
            '\n' => Ok(self.take(TokenKind::Newline, 1)),
            '#' => Ok(self.line_end()),
            '/' if rest.starts_with("//") => Ok(self.line_end()),
            '\r' if rest.starts_with("\r\n") => Ok(self.line_end()),
            '"' => {
                self.push_open(OpenDelimiter::Quoted)?;
                Ok(self.take(TokenKind::Quote, 1))
            }
            '(' => self.open_bracket(")"),
            '[' => self.open_bracket("]"),
            '{' => self.open_bracket("}"),
            ')' | ']' | '}' => self.close(1),
            '0'..='9' => Ok(self.take(TokenKind::Number, number_length(rest))),
            '~' if rest.starts_with("~}") => self.close(2),
            '<' if rest.starts_with("<<<<<<<") => {
                self.error("the file has an unresolved merge conflict")
            }
            // The code point identifies a character that is invisible, or looks like another one.
            _ if !first.is_ascii_graphic() => self.error(format!(
                "the character U+{:04X} is not part of the language",
                u32::from(first)
            )),
            _ => match operator_length(rest) {
                Some(length) => Ok(self.take(TokenKind::Symbol, length)),
                None => self.error("this character is not part of the language"),
            },
        }
    }

    fn skip_whitespace(&mut self) -> Result<(), SyntaxError> {
        loop {
            let rest = self.rest();
            let whitespace = rest.bytes().take_while(|byte| matches!(byte, b' ' | b'\t')).count();
            self.offset += whitespace;

            let Some(comment) = rest[whitespace..].strip_prefix("/*") else {
                return Ok(());
            };
            match comment.find("*/") {
                Some(length) => self.offset += length + 4,
                None => return self.error("this comment is not closed"),
            }
        }
    }

    fn line_end(&mut self) -> Token<'t> {
        let rest = self.rest();
        let length = rest.find('\n').map_or(rest.len(), |offset| offset + 1);
        self.take(TokenKind::Newline, length)
    }

    fn open_bracket(&mut self, closing: &'static str) -> LexResult<'t> {
        self.push_open(OpenDelimiter::Bracket(closing))?;
        Ok(self.take(TokenKind::Symbol, 1))
    }

    fn close(&mut self, length: usize) -> LexResult<'t> {
        let bracket = &self.rest()[..length];
        let kind = match self.open.last() {
            Some((OpenDelimiter::Bracket(closing), _)) if *closing == bracket => TokenKind::Symbol,
            Some((OpenDelimiter::Sequence, _)) if bracket.ends_with('}') => TokenKind::SequenceEnd,
            _ => return self.error("this closing bracket does not match an opening one"),
        };

        self.open.pop();
        Ok(self.take(kind, length))
    }

    fn quoted(&mut self) -> LexResult<'t> {
        if self.rest().starts_with('"') {
            self.open.pop();
            return Ok(self.take(TokenKind::TemplateEnd, 1));
        }
        if self.rest().is_empty() || self.rest().starts_with(['\r', '\n']) {
            return self.error("a quoted string must end on the same line; expected `\"`");
        }

        self.template_part()
    }

    fn heredoc(&mut self, marker: &'t str, is_line_start: bool) -> LexResult<'t> {
        let rest = self.rest();
        if is_line_start
            && let Some((line, _)) = rest.split_once('\n')
            && line.trim() == marker
        {
            self.open.pop();
            let end = self.take(TokenKind::TemplateEnd, line.len() + 1);
            // The end of the line is read again, because it also ends the argument.
            self.offset = end.offset + line.strip_suffix('\r').unwrap_or(line).len();
            return Ok(end);
        }

        if let Some((open, offset)) = self.open.last_mut() {
            if rest.is_empty() {
                let message = "this heredoc must end with a line that contains only its marker";
                return Err(SyntaxError::new(*offset, message));
            }
            *open = OpenDelimiter::Heredoc { marker, is_line_start: false };
        }

        let part = self.template_part()?;
        if part.text.ends_with('\n')
            && let Some((OpenDelimiter::Heredoc { is_line_start, .. }, _)) = self.open.last_mut()
        {
            *is_line_start = true;
        }

        Ok(part)
    }

    /// The start of an interpolation or directive, or the text before the next one.
    fn template_part(&mut self) -> LexResult<'t> {
        let rest = self.rest();
        let kind = match rest.get(..2) {
            Some("${") => TokenKind::Interpolation,
            Some("%{") => TokenKind::Directive,
            _ => {
                let is_quoted = matches!(self.open.last(), Some((OpenDelimiter::Quoted, _)));
                let length = literal_length(rest.as_bytes(), is_quoted);
                return Ok(self.take(TokenKind::Literal, length));
            }
        };

        self.push_open(OpenDelimiter::Sequence)?;
        let length = if rest[2..].starts_with('~') { 3 } else { 2 };
        Ok(self.take(kind, length))
    }
}

/// The length of the operator or punctuation at the start of `text`.
fn operator_length(text: &str) -> Option<usize> {
    match text.as_bytes() {
        [b'.', b'.', b'.', ..] => Some(3),
        [b'=' | b'!' | b'>' | b'<', b'=', ..]
        | [b'&', b'&', ..]
        | [b'|', b'|', ..]
        | [b':', b':', ..]
        | [b'=', b'>', ..] => Some(2),
        [first, ..] if b"=.,*/%+-<>!?:".contains(first) => Some(1),
        _ => None,
    }
}

/// The length of the text before the next interpolation, directive, closing quote or line end.
fn literal_length(text: &[u8], is_quoted: bool) -> usize {
    let mut offset = 0;
    while let Some(byte) = text.get(offset) {
        let next = text.get(offset + 1);
        offset += match byte {
            b'$' | b'%' if next == Some(&b'{') => return offset,
            // `$${` and `%%{` are escapes. Skip all three bytes, or the last two would start a
            // sequence.
            b'$' | b'%' if next == Some(byte) && text.get(offset + 2) == Some(&b'{') => 3,
            b'"' | b'\r' | b'\n' if is_quoted => return offset,
            // Skip the escaped byte, so that `\"` does not end the string. A backslash cannot
            // escape a line break, which has to stay visible to `quoted`.
            b'\\' if is_quoted && !matches!(next, None | Some(b'\r' | b'\n')) => 2,
            // A heredoc is read line by line, because each line may be its closing marker.
            b'\n' => return offset + 1,
            _ => 1,
        };
    }
    offset
}

/// The marker at the start of a heredoc, and the length of its first line.
fn heredoc_start(text: &str) -> Option<(&str, usize)> {
    let rest = text.strip_prefix("<<")?;
    let rest = rest.strip_prefix('-').unwrap_or(rest);
    let (marker, rest) = rest.split_at(identifier_length(rest));

    let rest = rest.strip_prefix('\r').unwrap_or(rest);
    let rest = rest.strip_prefix('\n')?;
    (!marker.is_empty()).then_some((marker, text.len() - rest.len()))
}

/// The length of a number, including dots between its digits and exponents.
fn number_length(text: &str) -> usize {
    let text = text.as_bytes();
    let mut length = 0;
    let mut offset = 0;

    while let Some(byte) = text.get(offset) {
        let is_signed = matches!(text.get(offset + 1), Some(b'+' | b'-'));
        let exponent = offset + 1 + usize::from(is_signed);
        match byte {
            // A dot counts only if more of the number follows, so `length` does not advance here.
            b'.' => {
                offset += 1;
                continue;
            }
            b'0'..=b'9' => offset += 1,
            b'e' | b'E' if text.get(exponent).is_some_and(u8::is_ascii_digit) => {
                offset = exponent + 1;
            }
            _ => break,
        }
        length = offset;
    }

    length
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_comments_may_have_another_encoding() {
        for (bytes, is_accepted) in [
            (&b"# caf\xe9\na = 1"[..], true),
            (b"\xef\xbb\xbfa = 1 // \xf0", true),
            (b"/* \xe2\x80*/ a = 1", true),
            (b"a = \"# \xe9\"", false),
            (b"a = <<E\n# \xe9\nE\n", false),
            (b"/* */ \xe9 = 1", false),
        ] {
            assert_eq!(decode(bytes).is_ok(), is_accepted, "{}", bytes.escape_ascii());
        }
    }

    #[test]
    fn numbers_and_heredocs_end_where_the_tools_end_them() {
        for (text, length) in
            [("1.5e-3x", 6), ("1.", 1), ("1...", 1), ("1.2.3", 5), ("1e", 1), ("0x1", 1)]
        {
            assert_eq!(number_length(text), length, "{text}");
        }

        for (text, start) in [
            ("<<EOT\nx", Some(("EOT", 6))),
            ("<<-E-1\r\n", Some(("E-1", 8))),
            ("<<EOT \n", None),
            ("<< EOT\n", None),
            ("<<\n", None),
            ("<<EOT", None),
        ] {
            assert_eq!(heredoc_start(text), start, "{text}");
        }
    }
}
