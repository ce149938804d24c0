//! Parses expressions of the native syntax.
//!
//! The text may be untrusted. Attacks and their defences:
//! - *Nesting and chains of operators that exhaust the stack*, here or where the tree is used:
//!   refused beyond [`MAX_DEPTH`], which also limits the depth of the tree.

use crate::hcl::MAX_HCL_BYTES;
use crate::hcl::expression::{
    BinaryOperator, Conditional, Expression, ForExpression, FunctionCall, Splat, TemplatePart,
    UnaryOperator,
};
use crate::hcl::lexer::{Lexer, MAX_DEPTH, SyntaxError, Token, TokenKind};
use crate::text;

/// Parses a text that consists of one expression, apart from whitespace, empty lines and comments.
///
/// Fails if the text has a syntax error, continues after the expression, or is longer than
/// `MAX_HCL_BYTES`.
pub fn parse_expression(text: &str) -> Result<Expression, SyntaxError> {
    if text.len() as u64 > MAX_HCL_BYTES {
        return Err(SyntaxError::new(0, "the expression is too long"));
    }

    let mut parser = Parser::new(Lexer::new(text));
    parser.skip_newlines();
    let expression = parser.expression()?;
    parser.skip_newlines();

    if parser.peek().kind == TokenKind::End {
        return Ok(expression);
    }
    parser.error("expected the end of the expression")
}

/// Parses the whole text as a template, like strings in the JSON syntax. As in the tools, a byte
/// order mark is not part of it.
///
/// Fails if an interpolation or directive has a syntax error.
pub fn parse_template(text: &str) -> Result<Expression, SyntaxError> {
    let text = text::decode(text.as_bytes());
    Parser::new(Lexer::for_template(&text)).bare_template()
}

pub(super) type ParseResult<T = Expression> = Result<T, SyntaxError>;

/// Whether line ends are significant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NewlineMode {
    Significant,
    Ignored,
}

/// The binary operators with their precedence, from the weakest to the strongest.
const OPERATORS: [(&str, u8, BinaryOperator); 13] = [
    ("||", 1, BinaryOperator::Or),
    ("&&", 2, BinaryOperator::And),
    ("==", 3, BinaryOperator::Equal),
    ("!=", 3, BinaryOperator::NotEqual),
    ("<", 4, BinaryOperator::Less),
    ("<=", 4, BinaryOperator::LessOrEqual),
    (">", 4, BinaryOperator::Greater),
    (">=", 4, BinaryOperator::GreaterOrEqual),
    ("+", 5, BinaryOperator::Add),
    ("-", 5, BinaryOperator::Subtract),
    ("*", 6, BinaryOperator::Multiply),
    ("/", 6, BinaryOperator::Divide),
    ("%", 6, BinaryOperator::Remainder),
];

pub(super) struct Parser<'t> {
    lexer: Lexer<'t>,
    /// The next token, or the lexer's error.
    next: Result<Token<'t>, SyntaxError>,
    newlines: NewlineMode,
    /// The number of nested expressions that are being parsed.
    depth: usize,
    /// The maximum depth of the tree that was parsed inside the current expression.
    height: usize,
}

impl<'t> Parser<'t> {
    fn new(mut lexer: Lexer<'t>) -> Self {
        Self {
            next: lexer.next_token(),
            lexer,
            newlines: NewlineMode::Significant,
            depth: 0,
            height: 0,
        }
    }

    pub(super) fn peek(&mut self) -> Token<'t> {
        loop {
            match &self.next {
                Ok(token)
                    if token.kind == TokenKind::Newline
                        && self.newlines == NewlineMode::Ignored =>
                {
                    self.next = self.lexer.next_token();
                }
                Ok(token) => return *token,
                Err(error) => {
                    return Token { kind: TokenKind::Invalid, text: "", offset: error.offset };
                }
            }
        }
    }

    pub(super) fn advance(&mut self) -> Token<'t> {
        let token = self.peek();
        if self.next.is_ok() {
            self.next = self.lexer.next_token();
        }
        token
    }

    /// Reports a problem at the next token, or the lexer's error if there is one.
    pub(super) fn error<T>(&mut self, message: &'static str) -> ParseResult<T> {
        let token = self.peek();
        Err(match &self.next {
            Ok(_) => token.error(message),
            Err(error) => error.clone(),
        })
    }

    fn skip_newlines(&mut self) {
        while self.peek().kind == TokenKind::Newline {
            self.advance();
        }
    }

    fn peek_keyword(&mut self, word: &str) -> bool {
        let token = self.peek();
        token.kind == TokenKind::Name && token.text == word
    }

    /// Consumes the next token if it is this operator or bracket.
    fn eat(&mut self, symbol: &str) -> bool {
        let is_next = self.peek().is_symbol(symbol);
        if is_next {
            self.advance();
        }
        is_next
    }

    fn expect(&mut self, symbol: &str, message: &'static str) -> ParseResult<()> {
        if self.eat(symbol) {
            return Ok(());
        }
        self.error(message)
    }

    pub(super) fn name(&mut self) -> ParseResult<Box<str>> {
        if self.peek().kind == TokenKind::Name {
            return Ok(self.advance().text.into());
        }
        self.error("expected a name")
    }

    fn with_newline_mode<T>(
        &mut self,
        newlines: NewlineMode,
        parse: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let outer = std::mem::replace(&mut self.newlines, newlines);
        let parsed = parse(self);
        self.newlines = outer;
        parsed
    }

    /// Parses the content of brackets, in which line ends are ignored.
    pub(super) fn ignoring_newlines<T>(&mut self, parse: impl FnOnce(&mut Self) -> T) -> T {
        self.with_newline_mode(NewlineMode::Ignored, parse)
    }

    /// Parses a part of the current expression, one level deeper.
    pub(super) fn nested<T>(
        &mut self,
        parse: impl FnOnce(&mut Self) -> ParseResult<T>,
    ) -> ParseResult<T> {
        if self.depth == MAX_DEPTH {
            return self.error("this is nested too deeply");
        }

        let sibling_height = std::mem::take(&mut self.height);
        self.depth += 1;
        let parsed = parse(self)?;
        self.depth -= 1;

        self.increase_height()?;
        self.height = self.height.max(sibling_height);
        Ok(parsed)
    }

    /// Adds a level on top of everything that was parsed inside the current expression.
    fn increase_height(&mut self) -> ParseResult<()> {
        self.height += 1;
        if self.height > MAX_DEPTH {
            return self.error("this expression has too many parts");
        }
        Ok(())
    }

    pub(super) fn expression(&mut self) -> ParseResult {
        self.nested(|parser| {
            let condition = parser.binary_expression(0)?;
            if !parser.eat("?") {
                return Ok(condition);
            }

            let then = parser.expression()?;
            parser.expect(":", "expected `:` and another value")?;
            Ok(Expression::Conditional(Box::new(Conditional {
                condition,
                then,
                otherwise: parser.expression()?,
            })))
        })
    }

    /// Parses operands with operators that bind at least as strongly as `min_precedence`.
    fn binary_expression(&mut self, min_precedence: u8) -> ParseResult {
        let mut left = self.operand()?;
        loop {
            let next = self.peek();
            let operator = OPERATORS.iter().find(|(symbol, ..)| next.is_symbol(symbol));
            let Some((_, precedence, operator)) = operator else {
                return Ok(left);
            };
            if *precedence < min_precedence {
                return Ok(left);
            }

            self.advance();
            let right = self.binary_expression(precedence + 1)?;
            left = Expression::Binary(*operator, Box::new((left, right)));
            self.increase_height()?;
        }
    }

    fn operand(&mut self) -> ParseResult {
        let mut operators = Vec::new();
        loop {
            if self.eat("!") {
                operators.push(UnaryOperator::Not);
            } else if self.eat("-") {
                operators.push(UnaryOperator::Negate);
            } else {
                break;
            }
            self.increase_height()?;
        }

        let term = self.term()?;
        let operand = self.postfix(term)?;
        let apply = |operand, operator| Expression::Unary(operator, Box::new(operand));
        Ok(operators.into_iter().rev().fold(operand, apply))
    }

    fn term(&mut self) -> ParseResult {
        let token = self.peek();
        match (token.kind, token.text) {
            (TokenKind::Name, _) => self.name_or_call(),
            (TokenKind::Number, text) if is_number(text) => {
                self.advance();
                Ok(Expression::Number(text.into()))
            }
            (TokenKind::Quote | TokenKind::Heredoc, _) => self.template(),
            (TokenKind::Symbol, "(") => {
                self.advance();
                self.ignoring_newlines(|parser| {
                    let expression = parser.expression()?;
                    parser.expect(")", "expected `)`")?;
                    Ok(expression)
                })
            }
            (TokenKind::Symbol, "[") => {
                self.advance();
                self.ignoring_newlines(Self::list)
            }
            (TokenKind::Symbol, "{") => {
                self.advance();
                if self.ignoring_newlines(|parser| parser.peek_keyword("for")) {
                    return self.ignoring_newlines(|parser| parser.for_expression("}"));
                }
                self.with_newline_mode(NewlineMode::Significant, Self::object)
            }
            _ => self.error("expected a value"),
        }
    }

    /// Parses a call, a constant or a reference, which all begin with a name.
    fn name_or_call(&mut self) -> ParseResult {
        let first = self.advance().text;
        if !self.peek().is_symbol("(") && !self.peek().is_symbol("::") {
            return Ok(match first {
                "null" => Expression::Null,
                "true" => Expression::Bool(true),
                "false" => Expression::Bool(false),
                name => Expression::Name(name.into()),
            });
        }

        let mut name = first.to_owned();
        while self.eat("::") {
            name.push_str("::");
            name.push_str(&self.name()?);
        }
        self.expect("(", "expected `(`")?;

        self.ignoring_newlines(|parser| {
            let mut arguments = Vec::new();
            let mut expands_last = false;
            while !parser.eat(")") {
                arguments.push(parser.expression()?);
                expands_last = parser.eat("...");
                if expands_last || !parser.eat(",") {
                    parser.expect(")", "expected `,` or `)`")?;
                    break;
                }
            }

            Ok(Expression::Call(FunctionCall { name: name.into(), arguments, expands_last }))
        })
    }

    /// Parses the attributes, indexes and splats that follow an expression.
    fn postfix(&mut self, mut operand: Expression) -> ParseResult {
        loop {
            if self.eat(".") {
                operand = if self.eat("*") {
                    self.attribute_splat(operand)?
                } else {
                    self.attribute(operand)?
                };
            } else if self.eat("[") {
                operand = if self.eat("*") {
                    self.expect("]", "expected `]`")?;
                    let each = self.nested(|parser| parser.postfix(splat_element()))?;
                    Expression::Splat(Box::new(Splat { source: operand, each }))
                } else {
                    let key = self.ignoring_newlines(|parser| {
                        let key = parser.expression()?;
                        parser.expect("]", "expected `]`")?;
                        Ok(key)
                    })?;
                    Expression::Index(Box::new(operand), Box::new(key))
                };
            } else {
                return Ok(operand);
            }
            self.increase_height()?;
        }
    }

    /// Parses the name or index after a dot.
    fn attribute(&mut self, operand: Expression) -> ParseResult {
        let token = self.peek();
        let is_index = token.kind == TokenKind::Number && !token.text.contains('.');
        if token.kind != TokenKind::Name && !is_index {
            return self.error("expected a name after the dot");
        }

        self.advance();
        Ok(Expression::Attribute(Box::new(operand), token.text.into()))
    }

    /// Parses the attributes after `operand.*`.
    fn attribute_splat(&mut self, operand: Expression) -> ParseResult {
        let mut each = splat_element();
        while self.eat(".") {
            each = self.attribute(each)?;
            self.increase_height()?;
        }
        Ok(Expression::Splat(Box::new(Splat { source: operand, each })))
    }

    fn list(&mut self) -> ParseResult {
        if self.peek_keyword("for") {
            return self.for_expression("]");
        }

        let mut items = Vec::new();
        while !self.eat("]") {
            items.push(self.expression()?);
            if !self.eat(",") {
                self.expect("]", "expected `,` or `]`")?;
                break;
            }
        }

        Ok(Expression::List(items))
    }

    fn object(&mut self) -> ParseResult {
        let mut members = Vec::new();
        loop {
            self.skip_newlines();
            if self.eat("}") {
                break;
            }

            let key = self.key()?;
            if !self.eat("=") {
                self.expect(":", "expected `=` or `:`")?;
            }
            members.push((key, self.expression()?));

            if self.eat("}") {
                break;
            }
            if self.peek().kind != TokenKind::Newline {
                self.expect(",", "expected `,`, `}` or the end of the line")?;
            }
        }

        Ok(Expression::Object(members))
    }

    /// Parses a key of an object. A bare name is a literal, unless it is in parentheses.
    fn key(&mut self) -> ParseResult {
        let first = self.peek();
        let key = self.expression()?;

        let is_name = matches!(key, Expression::Name(_) | Expression::Null | Expression::Bool(_));
        if is_name && !first.is_symbol("(") {
            let name = TemplatePart::Literal(first.text.into());
            return Ok(Expression::Template(vec![name]));
        }
        Ok(key)
    }

    /// Parses a `for` expression up to its closing bracket.
    fn for_expression(&mut self, closing: &str) -> ParseResult {
        let (key_name, value_name, items) = self.for_header()?;
        self.expect(":", "expected `:`")?;

        let first = self.expression()?;
        let (key, value) =
            if self.eat("=>") { (Some(first), self.expression()?) } else { (None, first) };
        let is_grouped = self.eat("...");
        let condition = if self.peek_keyword("if") {
            self.advance();
            Some(self.expression()?)
        } else {
            None
        };

        let is_object = closing == "}";
        if is_object != key.is_some() || (is_grouped && !is_object) {
            return self.error("`{for …}` needs a key, and `[for …]` cannot have one");
        }
        self.expect(closing, "expected the end of the `for` expression")?;

        Ok(Expression::For(Box::new(ForExpression {
            key_name,
            value_name,
            collection: items,
            key,
            value,
            is_grouped,
            condition,
        })))
    }

    /// Parses `for key, value in items`.
    pub(super) fn for_header(&mut self) -> ParseResult<(Option<Box<str>>, Box<str>, Expression)> {
        self.advance();
        let first = self.name()?;
        let (key, value) = if self.eat(",") { (Some(first), self.name()?) } else { (None, first) };

        if !self.peek_keyword("in") {
            return self.error("expected `in`");
        }
        self.advance();
        Ok((key, value, self.expression()?))
    }
}

/// The reference to the current element in a splat.
fn splat_element() -> Expression {
    Expression::Name("*".into())
}

/// Whether a number token is valid. The lexer also accepts texts such as `1.2.3`.
fn is_number(text: &str) -> bool {
    let (digits, exponent) = text.split_once(['e', 'E']).unwrap_or((text, ""));
    digits.matches('.').count() < 2 && !exponent.contains(['.', 'e', 'E'])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_bind_as_in_the_tools() {
        for (text, same) in [
            ("1 + 2 * 3 - 4", "(1 + (2 * 3)) - 4"),
            ("a || b && c == d", "a || (b && (c == d))"),
            ("a < b == c > d", "(a < b) == (c > d)"),
            ("-a.b + !c[0]", "(-(a.b)) + (!(c[0]))"),
            ("a ? b : c ? d : e", "a ? b : (c ? d : e)"),
            ("a ? b ? c : d : e", "a ? (b ? c : d) : e"),
            ("{ a = 1, b : 2 }", "{\n\"a\" = 1\n\"b\" = 2\n}"),
            ("f(a, b,)", "f(\na\n,\nb)"),
        ] {
            assert_eq!(parse_expression(text), parse_expression(same), "{text}");
        }
    }

    #[test]
    fn splats_apply_what_follows_to_each_element() {
        let splat = |operand, each| Expression::Splat(Box::new(Splat { source: operand, each }));
        let name = |name: &str| Expression::Name(name.into());
        let attribute = |operand, name: &str| Expression::Attribute(Box::new(operand), name.into());
        let index = |operand| {
            Expression::Index(Box::new(operand), Box::new(Expression::Number("0".into())))
        };
        let each = attribute(splat_element(), "b");

        for (text, expected) in [
            ("a[*].b[0]", splat(name("a"), index(each.clone()))),
            ("a.*.b[0]", index(splat(name("a"), each))),
            ("a.0.b", attribute(attribute(name("a"), "0"), "b")),
        ] {
            assert_eq!(parse_expression(text), Ok(expected), "{text}");
        }
    }

    #[test]
    fn only_names_without_parentheses_are_keys() {
        let Ok(Expression::Object(members)) = parse_expression("{ a = 1, (a) = 1, null = 1 }")
        else {
            panic!("it is an object");
        };

        let keys: Vec<Expression> = members.into_iter().map(|(key, _)| key).collect();
        let text = |text: &str| Expression::Template(vec![TemplatePart::Literal(text.into())]);
        assert_eq!(keys, [text("a"), Expression::Name("a".into()), text("null")]);
    }

    #[test]
    fn invalid_expressions_are_refused() {
        for text in [
            "",
            "a b",
            "1.2.3",
            "a.0.1",
            "[for x in a : k => x]",
            "{for x in a : x}",
            "[for x in a : x...]",
            "{ a = 1 b = 2 }",
            "{ a = \n 1 }",
            "f(a... , b)",
            "a.*.b.*",
            "\"${a\"",
            "(a]",
            "a & b",
            "<<E\nx\nE",
        ] {
            assert!(parse_expression(text).is_err(), "{text}");
        }
    }

    #[test]
    fn refuses_nesting_and_chains_that_would_exhaust_the_stack() {
        for (open, inner, close) in [
            ("(", "a", ")"),
            ("[", "", "]"),
            ("{a=", "a", "}"),
            ("f(", "", ")"),
            ("\"${", "a", "}\""),
            ("\"%{ if ", "a", "}%{ endif }\""),
            ("-", "a", ""),
            ("a ? ", "a", " : a"),
            ("a ? a : ", "a", ""),
            ("a + ", "a", ""),
            ("", "a", ".a"),
            ("", "a", "[0]"),
            ("", "a", "[*]"),
        ] {
            let nested = |times| format!("{}{inner}{}", open.repeat(times), close.repeat(times));
            assert!(parse_expression(&nested(50)).is_ok(), "{open}{close}");
            assert!(parse_expression(&nested(100_000)).is_err(), "{open}{close}");
        }

        let directives = "%{ if a }".repeat(100_000) + &"%{ endif }".repeat(100_000);
        assert!(parse_template(&directives).is_err());
    }
}
