//! Reads the JSON syntax as leniently as the tools do: trailing commas and trailing text are
//! accepted (facts/login 6.4), comments and bare words are not. Strict JSON parsers would refuse
//! such files.
//!
//! The tools also read what comes before a missing comma or the end of a truncated file. That is an
//! error here, because the rest of the file is lost.

use crate::hcl1::lexer::{SyntaxError, Token};
use crate::hcl1::parser::Parser;
use crate::hcl1::tree::{Body, Dialect, Item, Key, ValueKind};

/// Reads a text whose first non-blank character is `{`. Text after the closing brace is ignored.
pub(super) fn parse(text: &str) -> Result<Body, SyntaxError> {
    let mut parser = Parser::new(text, Dialect::Json)?;
    let ValueKind::Object(body) = parser.value(object, list)?.kind else {
        return parser.expected("an object");
    };
    Ok(body)
}

fn object(parser: &mut Parser<'_>) -> Result<ValueKind, SyntaxError> {
    let mut body = Body::default();
    parser.advance()?;

    while parser.token != Token::CloseBrace {
        let position = parser.position;
        let Token::String(text) = parser.token.clone() else {
            return expected_in_object(parser, "a key in quotes");
        };
        parser.advance()?;

        if parser.token != Token::Colon {
            return expected_in_object(parser, "`:`");
        }
        parser.advance()?;

        // `value` would report the end of the file as an error for the tools too, but they accept a
        // truncated object (facts/login 6.4).
        if parser.token == Token::End {
            return expected_in_object(parser, "a value");
        }

        let value = parser.value(object, list)?;
        body.items.push(Item { keys: vec![Key { text, position }], value, assigned: true });

        if parser.token == Token::Comma {
            parser.advance()?;
        } else if parser.token != Token::CloseBrace {
            // The tools end the object at a missing comma, and lose the rest (facts/login 6.4).
            return parser.expected("`,` or `}`").map_err(SyntaxError::tolerated_by_tools);
        }
    }

    close(parser)?;
    Ok(ValueKind::Object(body))
}

/// The error for an unexpected token in an object. The tools accept the end of the file there, and
/// a second key.
fn expected_in_object<T>(parser: &Parser<'_>, what: &str) -> Result<T, SyntaxError> {
    let is_tolerated = matches!(parser.token, Token::End | Token::String(_));
    parser
        .expected(what)
        .map_err(|error| if is_tolerated { error.tolerated_by_tools() } else { error })
}

fn list(parser: &mut Parser<'_>) -> Result<ValueKind, SyntaxError> {
    let mut values = Vec::new();
    parser.advance()?;

    while parser.token != Token::CloseBracket {
        // The tools neither need nor count the commas of a list.
        if parser.token == Token::Comma {
            parser.advance()?;
        } else {
            values.push(parser.value(object, list)?);
        }
    }

    close(parser)?;
    Ok(ValueKind::List(values))
}

/// Consumes the closing bracket. The text after the outermost one does not have to be JSON, so it
/// is not read.
fn close(parser: &mut Parser<'_>) -> Result<(), SyntaxError> {
    if parser.is_outermost() {
        return Ok(());
    }
    parser.advance().map(drop)
}
