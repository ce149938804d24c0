//! Parses the tokens of native HCL 1, and chooses between the two syntaxes.

use crate::diagnostic::{Position, SourceText};
use crate::hcl::v1::json;
use crate::hcl::v1::lexer::{Dialect, Lexer, Token};
use crate::hcl::v1::syntax_error::SyntaxError;
use crate::hcl::v1::tree::{Body, Item, Key, Value, ValueKind};

/// The maximum size of a text in bytes. Real files have a few hundred.
pub(crate) const MAX_BYTES: u64 = 4 << 20;

/// The maximum nesting of objects and lists.
pub(crate) const MAX_DEPTH: usize = 64;

/// Parses a text in either syntax. It is JSON if its first non-blank character is `{` (facts/login
/// 6.2).
pub fn parse(bytes: &[u8]) -> Result<Body, SyntaxError> {
    let start = Position { line: 1, column: 1 };
    if bytes.len() as u64 > MAX_BYTES {
        return Err(SyntaxError::new(start, format!("the file has more than {MAX_BYTES} bytes")));
    }
    let text = match std::str::from_utf8(bytes) {
        Ok(text) => text,
        Err(error) => {
            let position =
                SourceText::new(String::from_utf8_lossy(bytes)).position(error.valid_up_to());
            return Err(SyntaxError::new(position, "the file is not UTF-8 text"));
        }
    };
    if text.trim_start().starts_with('{') {
        return json::parse(text);
    }
    Parser::new(text, Dialect::Native)?.file()
}

/// A parser that looks one token ahead.
pub(super) struct Parser<'t> {
    lexer: Lexer<'t>,
    pub(super) token: Token,
    pub(super) position: Position,
    depth: usize,
}

impl<'t> Parser<'t> {
    pub(super) fn new(text: &'t str, dialect: Dialect) -> Result<Self, SyntaxError> {
        let mut lexer = Lexer::new(text, dialect);
        let (token, position) = lexer.next_token()?;
        Ok(Self { lexer, token, position, depth: 0 })
    }

    /// Moves to the next token and returns the previous one.
    pub(super) fn advance(&mut self) -> Result<Token, SyntaxError> {
        let (token, position) = self.lexer.next_token()?;
        self.position = position;
        Ok(std::mem::replace(&mut self.token, token))
    }

    pub(super) fn expected<T>(&self, what: &str) -> Result<T, SyntaxError> {
        let message = format!("expected {what}, found {}", self.token.name());
        Err(SyntaxError::new(self.position, message))
    }

    /// Runs `inner` one level deeper.
    pub(super) fn nested<T>(
        &mut self,
        inner: impl FnOnce(&mut Self) -> Result<T, SyntaxError>,
    ) -> Result<T, SyntaxError> {
        if self.depth == MAX_DEPTH {
            let message = format!("more than {MAX_DEPTH} levels of nesting");
            return Err(SyntaxError::new(self.position, message));
        }
        self.depth += 1;
        let result = inner(self);
        self.depth -= 1;
        result
    }

    /// Whether the current object or list is not inside another one.
    pub(super) fn is_outermost(&self) -> bool {
        self.depth <= 1
    }

    fn file(&mut self) -> Result<Body, SyntaxError> {
        let body = self.items()?;
        if self.token == Token::End { Ok(body) } else { self.expected("a setting or block") }
    }

    /// Parses items up to the end or a closing brace. Commas between them are optional.
    fn items(&mut self) -> Result<Body, SyntaxError> {
        let mut body = Body::default();
        while !matches!(self.token, Token::End | Token::CloseBrace) {
            body.items.extend(self.item()?);
            if self.token == Token::Comma {
                self.advance()?;
            }
        }
        Ok(body)
    }

    /// Parses an item. Returns `None` for `key =` at the end of the file, which the tools accept
    /// (facts/login 6.4).
    fn item(&mut self) -> Result<Option<Item>, SyntaxError> {
        let keys = self.keys()?;
        let assigned = self.token == Token::Assign;
        if assigned {
            if keys.len() > 1 {
                return self.expected("`{` after a label");
            }
            self.advance()?;
            if self.token == Token::End {
                return Ok(None);
            }
        } else if self.token != Token::OpenBrace {
            return self.expected("`=` or `{`");
        }
        let value = self.value()?;
        Ok(Some(Item { keys, value, assigned }))
    }

    fn keys(&mut self) -> Result<Vec<Key>, SyntaxError> {
        let mut keys = Vec::new();
        loop {
            let position = self.position;
            let text = match &self.token {
                Token::Identifier(text) | Token::String(text) => text.clone(),
                // `true` and `false` are valid names too.
                Token::Bool(value) => value.to_string(),
                Token::End
                | Token::Number(_)
                | Token::Null
                | Token::Assign
                | Token::Colon
                | Token::Comma
                | Token::OpenBrace
                | Token::CloseBrace
                | Token::OpenBracket
                | Token::CloseBracket => break,
            };
            self.advance()?;
            keys.push(Key { text, position });
        }
        if keys.is_empty() { self.expected("a name") } else { Ok(keys) }
    }

    fn value(&mut self) -> Result<Value, SyntaxError> {
        let position = self.position;
        let kind = match self.token {
            Token::OpenBrace => self.nested(Self::object)?,
            Token::OpenBracket => self.nested(Self::list)?,
            Token::String(_) | Token::Number(_) | Token::Bool(_) => self.scalar()?,
            Token::End
            | Token::Identifier(_)
            | Token::Null
            | Token::Assign
            | Token::Colon
            | Token::Comma
            | Token::CloseBrace
            | Token::CloseBracket => return self.expected("a value"),
        };
        Ok(Value { kind, position })
    }

    /// Parses a string, number, boolean or null.
    pub(super) fn scalar(&mut self) -> Result<ValueKind, SyntaxError> {
        let kind = match &self.token {
            Token::String(text) => ValueKind::String(text.clone()),
            Token::Number(text) => ValueKind::Number(text.clone()),
            Token::Bool(value) => ValueKind::Bool(*value),
            Token::Null => ValueKind::Null,
            Token::End
            | Token::Identifier(_)
            | Token::Assign
            | Token::Colon
            | Token::Comma
            | Token::OpenBrace
            | Token::CloseBrace
            | Token::OpenBracket
            | Token::CloseBracket => return self.expected("a value"),
        };
        self.advance()?;
        Ok(kind)
    }

    fn object(&mut self) -> Result<ValueKind, SyntaxError> {
        self.advance()?;
        let body = self.items()?;
        if self.token != Token::CloseBrace {
            return self.expected("`}`");
        }
        self.advance()?;
        Ok(ValueKind::Object(body))
    }

    fn list(&mut self) -> Result<ValueKind, SyntaxError> {
        self.advance()?;
        let mut values = Vec::new();
        while self.token != Token::CloseBracket {
            values.push(self.value()?);
            if self.token == Token::Comma {
                self.advance()?;
            } else if self.token != Token::CloseBracket {
                return self.expected("`,` or `]`");
            }
        }
        self.advance()?;
        Ok(ValueKind::List(values))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tree on a single line, for comparison.
    fn render(body: &Body) -> String {
        let item = |item: &Item| {
            let keys: Vec<&str> = item.keys.iter().map(|key| key.text.as_str()).collect();
            format!("{}={}", keys.join("/"), render_value(&item.value))
        };
        body.items.iter().map(item).collect::<Vec<_>>().join(" ")
    }

    fn render_value(value: &Value) -> String {
        match &value.kind {
            ValueKind::Null => "null".to_owned(),
            ValueKind::Bool(value) => value.to_string(),
            ValueKind::Number(text) => text.clone(),
            ValueKind::String(text) => format!("{text:?}"),
            ValueKind::List(values) => {
                format!("[{}]", values.iter().map(render_value).collect::<Vec<_>>().join(" "))
            }
            ValueKind::Object(body) => format!("{{{}}}", render(body)),
        }
    }

    #[test]
    fn both_syntaxes_parse_to_the_same_tree() {
        for (input, expected) in [
            ("", ""),
            ("a = 1\nb = \"x\"", "a=1 b=\"x\""),
            ("host \"h\" { services = {} }", "host/h={services={}}"),
            ("a { b = [1, true, \"x\",] }", "a={b=[1 true \"x\"]}"),
            ("\"a\" { \"k.v1\" = \"x\", l = 2 }", "a={k.v1=\"x\" l=2}"),
            ("a = \n", ""),
            ("a = [{b = 1}, [2]]", "a=[{b=1} [2]]"),
            ("{\"a\": {\"b\": null}, \"a\": [1,],}", "a={b=null} a=[1]"),
            ("\n {} x", ""),
            ("{} '", ""),
        ] {
            assert_eq!(
                parse(input.as_bytes()).map(|body| render(&body)).as_deref(),
                Ok(expected),
                "{input}"
            );
        }
    }

    #[test]
    fn syntax_errors_have_a_position() {
        for (input, line, column) in [
            ("a = b", 1, 5),
            ("a \"b\" = {}", 1, 7),
            ("a \"b\" {\n", 2, 1),
            ("a = [1 2]", 1, 8),
            ("a\n", 2, 1),
            ("}", 1, 1),
            ("= 1", 1, 1),
            ("[1]", 1, 1),
            ("{\"a\" 1}", 1, 6),
            ("{\"a\":1 /* x */}", 1, 8),
            ("{\"a\":{}", 1, 8),
            ("{,}", 1, 2),
        ] {
            let error = parse(input.as_bytes()).unwrap_err();
            assert_eq!(error.position, Position { line, column }, "{input:?}: {error}");
        }
    }

    #[test]
    fn refuses_nesting_that_would_exhaust_the_stack() {
        for (open, inner) in [("a {", ""), ("a = [", "["), ("{\"a\":", "[")] {
            let hostile =
                format!("{open}{}", if inner.is_empty() { open } else { inner }.repeat(100_000));
            let error = parse(hostile.as_bytes()).unwrap_err();
            assert!(error.message.contains("nesting"), "{open}: {error}");
        }
        let deep = format!("a = {}{}", "[".repeat(MAX_DEPTH), "]".repeat(MAX_DEPTH));
        assert!(parse(deep.as_bytes()).is_ok());
    }

    #[test]
    fn refuses_a_file_that_is_too_large() {
        let large = vec![b' '; usize::try_from(MAX_BYTES).unwrap() + 1];
        assert!(parse(&large).is_err());
    }

    #[test]
    fn rejects_bytes_that_are_not_text() {
        let error = parse(b"a = 1\nb = \"\xe9\"").unwrap_err();
        assert_eq!(error.position, Position { line: 2, column: 6 });
        for input in ["\u{feff}a = 1", "a = 1\0", "{\"a\": \"\\ud800\"}"] {
            assert!(parse(input.as_bytes()).is_err(), "{input:?}");
        }
    }

    #[test]
    fn refuses_text_that_ends_too_early() {
        for input in ["a = \"x", "a = <<E\nx", "/* a", "a {", "a = [", "{\"a\"", "{\"a\":\"b"] {
            assert!(parse(input.as_bytes()).is_err(), "{input:?}");
        }
    }
}
