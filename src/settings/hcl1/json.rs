//! Reads the JSON syntax as leniently as the tools do: trailing commas and trailing text are
//! accepted (facts/login 6.4), comments and bare words are not. Strict JSON parsers would refuse
//! such files.

use crate::hcl1::lexer::{Dialect, Token};
use crate::hcl1::parser::Parser;
use crate::hcl1::syntax_error::SyntaxError;
use crate::hcl1::tree::{Body, Item, Key, Value, ValueKind};

/// Reads a text whose first non-blank character is `{`. Text after the closing brace is ignored.
pub(super) fn parse(text: &str) -> Result<Body, SyntaxError> {
    let mut parser = Parser::new(text, Dialect::Json)?;
    match value(&mut parser)?.kind {
        ValueKind::Object(body) => Ok(body),
        ValueKind::Null
        | ValueKind::Bool(_)
        | ValueKind::Number(_)
        | ValueKind::String(_)
        | ValueKind::List(_) => parser.expected("an object"),
    }
}

fn value(parser: &mut Parser<'_>) -> Result<Value, SyntaxError> {
    let position = parser.position;
    let kind = if parser.token == Token::OpenBrace {
        parser.nested(object)?
    } else if parser.token == Token::OpenBracket {
        parser.nested(list)?
    } else {
        parser.scalar()?
    };
    Ok(Value { kind, position })
}

fn object(parser: &mut Parser<'_>) -> Result<ValueKind, SyntaxError> {
    let mut body = Body::default();
    parser.advance()?;

    while parser.token != Token::CloseBrace {
        let position = parser.position;
        let Token::String(text) = parser.token.clone() else {
            return parser.expected("a key in quotes");
        };
        parser.advance()?;

        if parser.token != Token::Colon {
            return parser.expected("`:`");
        }
        parser.advance()?;

        let value = value(parser)?;
        body.items.push(Item { keys: vec![Key { text, position }], value, assigned: true });
        separator(parser, &Token::CloseBrace)?;
    }

    close(parser)?;
    Ok(ValueKind::Object(body))
}

fn list(parser: &mut Parser<'_>) -> Result<ValueKind, SyntaxError> {
    let mut values = Vec::new();
    parser.advance()?;

    while parser.token != Token::CloseBracket {
        values.push(value(parser)?);
        separator(parser, &Token::CloseBracket)?;
    }

    close(parser)?;
    Ok(ValueKind::List(values))
}

fn separator(parser: &mut Parser<'_>, closing: &Token) -> Result<(), SyntaxError> {
    if parser.token == Token::Comma {
        parser.advance()?;
    } else if parser.token != *closing {
        return parser.expected(&format!("`,` or {}", closing.name()));
    }
    Ok(())
}

/// Consumes the closing bracket. The text after the outermost one does not have to be JSON, so it
/// is not read.
fn close(parser: &mut Parser<'_>) -> Result<(), SyntaxError> {
    if parser.is_outermost() {
        return Ok(());
    }
    parser.advance().map(drop)
}
