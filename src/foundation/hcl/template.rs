//! Templates: quoted strings, heredocs and strings in the JSON syntax.

use std::borrow::Cow;

use crate::hcl::expression::{Expression, TemplatePart};
use crate::hcl::lexer::{SyntaxError, Token, TokenKind};
use crate::hcl::parser::{ParseResult, Parser};

/// How the text of a template is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Quoting {
    /// In quotes, where `\` begins an escape.
    Quoted,
    Plain,
}

/// A part of a template whose directives have not been matched yet.
enum RawPart {
    Literal(String),
    Interpolation(Expression),
    If(Expression),
    Else,
    EndIf,
    For(Option<Box<str>>, Box<str>, Expression),
    EndFor,
}

impl<'t> Parser<'t> {
    /// Parses a template, starting with its opening token.
    pub(super) fn template(&mut self) -> ParseResult {
        let opening = self.advance();
        let quoting =
            if opening.kind == TokenKind::Quote { Quoting::Quoted } else { Quoting::Plain };

        let mut raw = self.raw_parts(quoting)?;
        if opening.text.starts_with("<<-") {
            remove_indentation(&mut raw);
        }
        self.match_directives(raw)
    }

    /// Parses a template that ends with the text.
    pub(super) fn bare_template(&mut self) -> ParseResult {
        let raw = self.raw_parts(Quoting::Plain)?;
        self.match_directives(raw)
    }

    fn match_directives(&mut self, raw: Vec<RawPart>) -> ParseResult {
        let mut raw = join_literals(raw).into_iter();
        let (parts, end) = self.parts(&mut raw)?;
        match end {
            None => Ok(Expression::Template(parts)),
            Some(_) => self.error("a directive in this template does not match an opening one"),
        }
    }

    /// Reads up to the end of the template, and applies strip markers.
    fn raw_parts(&mut self, quoting: Quoting) -> ParseResult<Vec<RawPart>> {
        let mut raw = Vec::new();
        let mut strips_next = false;
        loop {
            let strips = std::mem::take(&mut strips_next);
            let token = self.peek();
            if token.kind == TokenKind::Literal {
                let text = unescape(token, quoting)?;
                if token.text.trim_end_matches("\r\n").contains('\r') {
                    // After a lone carriage return, the tools treat the rest of the template as
                    // literal text. Refuse it instead of computing another value.
                    return self.error("a carriage return must be followed by a line feed");
                }

                let text = if strips { text.trim_start() } else { &text };
                raw.push(RawPart::Literal(text.to_owned()));
                self.advance();
            } else if matches!(token.kind, TokenKind::Interpolation | TokenKind::Directive) {
                if token.text.ends_with('~')
                    && let Some(RawPart::Literal(text)) = raw.last_mut()
                {
                    let kept = text.trim_end().len();
                    if text.ends_with('\n') && text[..kept].ends_with(['$', '%']) {
                        // The tools sometimes keep one whitespace character here. Refuse the
                        // template instead of computing another value.
                        return self.error("`~` cannot remove a line break after `$` or `%`");
                    }
                    text.truncate(kept);
                }

                let (raw_part, end) = self.ignoring_newlines(Self::sequence)?;
                strips_next = end.text.starts_with('~');
                raw.push(raw_part);
            } else if matches!(token.kind, TokenKind::TemplateEnd | TokenKind::End) {
                self.advance();
                return Ok(raw);
            } else {
                return self.error("expected the end of the template");
            }
        }
    }

    /// Parses an interpolation or a directive, and returns it with its closing token.
    fn sequence(&mut self) -> ParseResult<(RawPart, Token<'t>)> {
        let raw_part = if self.advance().kind == TokenKind::Interpolation {
            RawPart::Interpolation(self.expression()?)
        } else {
            self.directive()?
        };

        if self.peek().kind != TokenKind::SequenceEnd {
            return self.error("expected `}`");
        }
        Ok((raw_part, self.advance()))
    }

    fn directive(&mut self) -> ParseResult<RawPart> {
        let raw_part = match self.peek().text {
            "for" => {
                let (key, value, items) = self.for_header()?;
                return Ok(RawPart::For(key, value, items));
            }
            "if" => {
                self.advance();
                return Ok(RawPart::If(self.expression()?));
            }
            "else" => RawPart::Else,
            "endif" => RawPart::EndIf,
            "endfor" => RawPart::EndFor,
            _ => return self.error("expected `if`, `else`, `endif`, `for` or `endfor`"),
        };

        self.advance();
        Ok(raw_part)
    }

    /// Collects parts up to the next `else`, `endif` or `endfor` of this level. Returns the parts
    /// and that directive.
    fn parts(
        &mut self,
        raw: &mut std::vec::IntoIter<RawPart>,
    ) -> ParseResult<(Vec<TemplatePart>, Option<RawPart>)> {
        let mut parts = Vec::new();
        while let Some(raw_part) = raw.next() {
            let part = match raw_part {
                RawPart::Literal(text) => TemplatePart::Literal(text.into()),
                RawPart::Interpolation(expression) => TemplatePart::Interpolation(expression),
                RawPart::If(condition) => self.nested(|parser| parser.branches(condition, raw))?,
                RawPart::For(key, value, items) => {
                    let (body, end) = self.nested(|parser| parser.parts(raw))?;
                    let Some(RawPart::EndFor) = end else {
                        return self.error("a `%{ for }` in this template has no `%{ endfor }`");
                    };
                    TemplatePart::For { key, value, collection: items, body }
                }
                end @ (RawPart::Else | RawPart::EndIf | RawPart::EndFor) => {
                    return Ok((parts, Some(end)));
                }
            };
            parts.push(part);
        }

        Ok((parts, None))
    }

    fn branches(
        &mut self,
        condition: Expression,
        raw: &mut std::vec::IntoIter<RawPart>,
    ) -> ParseResult<TemplatePart> {
        let (then, mut end) = self.parts(raw)?;
        let mut otherwise = Vec::new();
        if let Some(RawPart::Else) = end {
            (otherwise, end) = self.parts(raw)?;
        }

        let Some(RawPart::EndIf) = end else {
            return self.error("an `%{ if }` in this template has no `%{ endif }`");
        };
        Ok(TemplatePart::If { condition, then, otherwise })
    }
}

/// Joins adjacent literals. Empty literals are kept, because they make the result a string.
fn join_literals(raw: Vec<RawPart>) -> Vec<RawPart> {
    let mut joined = Vec::new();
    for raw_part in raw {
        if let RawPart::Literal(next) = &raw_part
            && let Some(RawPart::Literal(text)) = joined.last_mut()
        {
            text.push_str(next);
        } else {
            joined.push(raw_part);
        }
    }

    joined
}

/// Removes the indentation that all lines have in common. Blank lines are ignored.
fn remove_indentation(raw: &mut [RawPart]) {
    let mut lines: Vec<&mut String> = Vec::new();
    let mut min_indent = usize::MAX;
    let mut is_line_start = true;
    for raw_part in raw {
        let was_line_start = std::mem::replace(&mut is_line_start, false);
        let RawPart::Literal(text) = raw_part else {
            if was_line_start {
                min_indent = 0;
            }
            continue;
        };

        is_line_start = text.ends_with('\n');
        let indentation = text.len() - text.trim_start().len();
        if was_line_start && !(is_line_start && indentation == text.len()) {
            min_indent = min_indent.min(text[..indentation].chars().count());
            lines.push(text);
        }
    }

    for text in lines {
        let rest = text.char_indices().nth(min_indent).map_or(text.len(), |(offset, _)| offset);
        text.drain(..rest);
    }
}

/// The text of a literal token with its escapes replaced.
pub(super) fn unescape(token: Token<'_>, quoting: Quoting) -> Result<Cow<'_, str>, SyntaxError> {
    let is_special = |c: char| c == '$' || c == '%' || (c == '\\' && quoting == Quoting::Quoted);

    let mut text = String::new();
    let mut rest = token.text;
    while let Some(offset) = rest.find(is_special) {
        text.push_str(&rest[..offset]);
        rest = &rest[offset..];

        let (c, length) = parse_escape(rest).ok_or_else(|| {
            SyntaxError::new(token.end() - rest.len(), "this is not an escape sequence")
        })?;
        text.push(c);
        rest = &rest[length..];
    }

    if text.is_empty() {
        return Ok(Cow::Borrowed(rest));
    }
    text.push_str(rest);
    Ok(Cow::Owned(text))
}

/// The character that an escape stands for, and the length of the text that it replaces. `$${`
/// stands for `${`, and a lone `$` for itself.
fn parse_escape(text: &str) -> Option<(char, usize)> {
    let mut chars = text.chars();
    let first = chars.next()?;
    if first != '\\' {
        // Consume only the doubled sign. The `{` after it is then copied as plain text.
        let is_doubled = text.starts_with("$${") || text.starts_with("%%{");
        return Some((first, if is_doubled { 2 } else { 1 }));
    }

    let digits = match chars.next()? {
        'n' => return Some(('\n', 2)),
        'r' => return Some(('\r', 2)),
        't' => return Some(('\t', 2)),
        c @ ('"' | '\\') => return Some((c, 2)),
        'u' => 4,
        'U' => 8,
        _ => return None,
    };

    // `from_str_radix` alone would also accept a leading `+`.
    let code = text.get(2..2 + digits)?;
    if !code.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }

    let code = u32::from_str_radix(code, 16).ok()?;
    Some((char::from_u32(code)?, 2 + digits))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hcl::parser::{parse_expression, parse_template};

    /// Interpolations are shown as `•`.
    fn text(expression: &Expression) -> String {
        let Expression::Template(parts) = expression else {
            panic!("not a template: {expression:?}");
        };

        let part = |part: &TemplatePart| match part {
            TemplatePart::Literal(text) => text.to_string(),
            TemplatePart::Interpolation(_) => "•".to_owned(),
            TemplatePart::If { .. } | TemplatePart::For { .. } => panic!("a directive"),
        };
        parts.iter().map(part).collect()
    }

    #[test]
    fn escapes_are_replaced() {
        for (quoted, expected) in [
            (r#""\n\t\"\\\u00e9\U0001F600""#, "\n\t\"\\é😀"),
            (r#""$${a} %%{b} $a $$ $$${c}""#, "${a} %{b} $a $$ $${c}"),
            (r#""${a}$""#, "•$"),
        ] {
            assert_eq!(text(&parse_expression(quoted).unwrap()), expected);
        }

        for invalid in [r#""\q""#, r#""\u12""#, r#""\ud800""#, r#""\u+123""#, "\"a\nb\""] {
            assert!(parse_expression(invalid).is_err(), "{invalid}");
        }

        assert_eq!(text(&parse_template("\u{feff}a\r\n").unwrap()), "a\r\n");
        assert!(parse_template("\r${a}").is_err());
        assert_eq!(text(&parse_template("\\n \"${a}\" $${b}").unwrap()), "\\n \"•\" ${b}");
    }

    #[test]
    fn strip_markers_remove_whitespace_on_the_same_line() {
        for (template, expected) in [
            ("\"a  ${~ x ~}  b\"", "a•b"),
            ("\"a ${~ x ~} ${ x } b\"", "a•• b"),
            ("<<E\na\n  ${~ x ~}\n  b\nE\n", "a\n•  b\n"),
        ] {
            assert_eq!(text(&parse_expression(template).unwrap()), expected);
        }
    }

    #[test]
    fn strip_markers_are_refused_where_the_tools_keep_blanks() {
        assert!(parse_expression("<<E\na$ \n${~ x }\nE\n").is_err());
        assert!(parse_expression("<<E\na$b \n${~ x }\nE\n").is_ok());
    }

    #[test]
    fn heredocs_end_at_a_line_with_only_their_marker() {
        for (heredoc, expected) in [
            ("<<E\nE\n", ""),
            ("<<E\nE\"\nE # x\n E \t\n", "E\"\nE # x\n"),
            ("<<E\n${x}E\nE\n", "•E\n"),
            ("<<E\r\na\r\nE\r\n", "a\r\n"),
            ("<<-E\n    a\n  \n   ${x}\n  b\n  E\n", "  a\n  \n •\nb\n"),
            ("<<-E\n  a\n${x}\n  E\n", "  a\n•\n"),
        ] {
            assert_eq!(text(&parse_expression(heredoc).unwrap()), expected);
        }
    }

    #[test]
    fn directives_are_matched() {
        for (template, is_valid) in [
            ("%{ if a }x%{ else }y%{ endif }", true),
            ("%{ for k, v in a }%{ if k }${v}%{ endif }%{ endfor }", true),
            ("%{ if a }", false),
            ("%{ endif }", false),
            ("%{ if a }%{ endfor }", false),
            ("%{ if a }%{ else }%{ else }%{ endif }", false),
            ("%{ while a }", false),
        ] {
            assert_eq!(parse_template(template).is_ok(), is_valid, "{template}");
        }
    }
}
