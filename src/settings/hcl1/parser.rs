//! Parses the native syntax of HCL 1. The reader of the JSON syntax uses the same `Parser`.

use provender_foundation::diagnostic::Position;

use crate::hcl1::lexer::{Lexer, SyntaxError, Token};
use crate::hcl1::tree::{Body, Dialect, Item, Key, Value, ValueKind};

/// The maximum nesting of objects and lists.
pub(super) const MAX_DEPTH: usize = 64;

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
    fn nested<T>(
        &mut self,
        inner: impl FnOnce(&mut Self) -> Result<T, SyntaxError>,
    ) -> Result<T, SyntaxError> {
        if self.depth == MAX_DEPTH {
            let message = format!("more than {MAX_DEPTH} levels of nesting");
            return Err(SyntaxError::new(self.position, message).tolerated_by_tools());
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

    /// Parses a whole file in the native syntax.
    pub(super) fn file(&mut self) -> Result<Body, SyntaxError> {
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

        let value = self.value(Self::object, Self::list).map_err(|error| self.classify(error))?;
        Ok(Some(Item { keys, value, assigned }))
    }

    /// The tools skip a `}` that cuts a value short. So they read the file if that brace is one too
    /// many, and the others close all objects.
    fn classify(&mut self, error: SyntaxError) -> SyntaxError {
        // The error has to be about this very `}`, and inside an object (facts/login 6.4).
        if self.depth == 0 || self.token != Token::CloseBrace || self.position != error.position {
            return error;
        }

        // The first `advance` skips the spare brace. Consuming the rest is harmless, because
        // parsing fails either way.
        let mut open = self.depth;
        while self.advance().is_ok() {
            if self.token == Token::OpenBrace {
                open += 1;
            } else if self.token == Token::CloseBrace {
                open = open.saturating_sub(1);
            } else if self.token == Token::End {
                return if open == 0 { error.tolerated_by_tools() } else { error };
            }
        }
        error
    }

    fn keys(&mut self) -> Result<Vec<Key>, SyntaxError> {
        let mut keys = Vec::new();
        loop {
            let position = self.position;
            let text = if let Token::Identifier(text) | Token::String(text) = &self.token {
                text.clone()
            } else if let Token::Bool(value) = self.token {
                // `true` and `false` are valid names too.
                value.to_string()
            } else {
                break;
            };

            self.advance()?;
            keys.push(Key { text, position });
        }

        if keys.is_empty() { self.expected("a name") } else { Ok(keys) }
    }

    /// Parses a value, with the syntax's own rules for an `object` and a `list`.
    pub(super) fn value(
        &mut self,
        object: impl FnOnce(&mut Self) -> Result<ValueKind, SyntaxError>,
        list: impl FnOnce(&mut Self) -> Result<ValueKind, SyntaxError>,
    ) -> Result<Value, SyntaxError> {
        let position = self.position;
        let kind = match &self.token {
            Token::OpenBrace => return Ok(Value { kind: self.nested(object)?, position }),
            Token::OpenBracket => return Ok(Value { kind: self.nested(list)?, position }),
            Token::String(text) | Token::Heredoc(text) => ValueKind::String(text.clone()),
            Token::Number(text) => ValueKind::Number(text.clone()),
            Token::Bool(value) => ValueKind::Bool(*value),
            Token::Null => ValueKind::Null,
            Token::End
            | Token::Identifier(_)
            | Token::Assign
            | Token::Colon
            | Token::Comma
            | Token::CloseBrace
            | Token::CloseBracket => return self.expected("a value"),
        };
        self.advance()?;
        Ok(Value { kind, position })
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
            if self.token == Token::Comma {
                self.advance()?;
                continue;
            }

            // The tools need no comma after a nested list.
            let needs_comma = self.token != Token::OpenBracket;
            values.push(self.value(Self::object, Self::list)?);
            if needs_comma && !matches!(self.token, Token::Comma | Token::CloseBracket) {
                return self.expected("`,` or `]`");
            }
        }

        self.advance()?;
        Ok(ValueKind::List(values))
    }
}
