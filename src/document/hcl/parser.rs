//! Parses expressions of the native syntax.
//!
//! The text may be untrusted. Known attacks, and the answer to each:
//! - *Nesting and chains of operators that exhaust the stack*, here or where the tree is used:
//!   refused beyond [`MAX_DEPTH`], which also limits the depth of the tree.

use super::expression::{
    BinaryOperator, Call, Conditional, Expression, For, Splat, TemplatePart, UnaryOperator,
};
use super::lexer::{Lexer, MAX_DEPTH, SyntaxError, Token, TokenKind};

/// Parses a text that consists of one expression, apart from whitespace, empty lines and comments.
pub fn parse_expression(text: &str) -> Result<Expression, SyntaxError> {
    let mut parser = Parser::new(Lexer::new(text));
    parser.skip_lines();
    let expression = parser.expression()?;
    parser.skip_lines();
    if parser.peek().kind == TokenKind::End {
        return Ok(expression);
    }
    parser.refuse("expected the end of the expression")
}

/// Parses the whole text as a template, like strings in the JSON syntax. As in the tools, a byte
/// order mark is not part of it.
pub fn parse_template(text: &str) -> Result<Expression, SyntaxError> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    Parser::new(Lexer::of_template(text)).bare_template()
}

pub(super) type Parsed<T = Expression> = Result<T, SyntaxError>;

/// Whether line ends are significant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Lines {
    Count,
    Ignored,
}

/// From the weakest to the strongest.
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
    /// The next token, or the error in its place.
    next: Result<Token<'t>, SyntaxError>,
    lines: Lines,
    /// The number of nested expressions that are being parsed.
    depth: usize,
    /// The maximum depth of the tree that was parsed inside the current expression.
    height: usize,
}

impl<'t> Parser<'t> {
    fn new(mut lexer: Lexer<'t>) -> Self {
        Self { next: lexer.next(), lexer, lines: Lines::Count, depth: 0, height: 0 }
    }

    pub(super) fn peek(&mut self) -> Token<'t> {
        loop {
            match &self.next {
                Ok(token) if token.kind == TokenKind::Newline && self.lines == Lines::Ignored => {
                    self.next = self.lexer.next();
                }
                Ok(token) => return *token,
                Err(error) => {
                    return Token { kind: TokenKind::Bad, text: "", at: error.at };
                }
            }
        }
    }

    pub(super) fn advance(&mut self) -> Token<'t> {
        let token = self.peek();
        if self.next.is_ok() {
            self.next = self.lexer.next();
        }
        token
    }

    /// Reports a problem at the next token, or the lexer's error if there is one.
    pub(super) fn refuse<T>(&mut self, problem: &'static str) -> Parsed<T> {
        let token = self.peek();
        Err(match &self.next {
            Ok(_) => token.refuse(problem),
            Err(error) => error.clone(),
        })
    }

    fn skip_lines(&mut self) {
        while self.peek().kind == TokenKind::Newline {
            self.advance();
        }
    }

    fn is_word(&mut self, word: &str) -> bool {
        let token = self.peek();
        token.kind == TokenKind::Name && token.text == word
    }

    /// Consumes the next token if it is this operator or bracket.
    fn take(&mut self, symbol: &str) -> bool {
        let is_next = self.peek().is(symbol);
        if is_next {
            self.advance();
        }
        is_next
    }

    fn expect(&mut self, symbol: &str, problem: &'static str) -> Parsed<()> {
        if self.take(symbol) {
            return Ok(());
        }
        self.refuse(problem)
    }

    pub(super) fn name(&mut self) -> Parsed<Box<str>> {
        if self.peek().kind == TokenKind::Name {
            return Ok(self.advance().text.into());
        }
        self.refuse("expected a name")
    }

    fn with_lines<T>(&mut self, lines: Lines, parse: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.lines, lines);
        let parsed = parse(self);
        self.lines = outer;
        parsed
    }

    /// Parses the content of brackets, in which line ends are ignored.
    pub(super) fn across_lines<T>(&mut self, parse: impl FnOnce(&mut Self) -> T) -> T {
        self.with_lines(Lines::Ignored, parse)
    }

    /// Parses a part of the current expression, one level deeper.
    pub(super) fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        if self.depth == MAX_DEPTH {
            return self.refuse("this is nested too deeply");
        }
        let beside = std::mem::take(&mut self.height);
        self.depth += 1;
        let parsed = parse(self)?;
        self.depth -= 1;
        self.grow()?;
        self.height = self.height.max(beside);
        Ok(parsed)
    }

    /// Adds a level on top of everything that was parsed inside the current expression.
    fn grow(&mut self) -> Parsed<()> {
        self.height += 1;
        if self.height > MAX_DEPTH {
            return self.refuse("this expression has too many parts");
        }
        Ok(())
    }

    pub(super) fn expression(&mut self) -> Parsed {
        self.nested(|parser| {
            let condition = parser.operation(0)?;
            if !parser.take("?") {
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

    /// Parses operands with operators that bind at least as strongly as `weakest`.
    fn operation(&mut self, weakest: u8) -> Parsed {
        let mut left = self.operand()?;
        loop {
            let next = self.peek();
            let operator = OPERATORS.iter().find(|(symbol, ..)| next.is(symbol));
            let Some((_, strength, operator)) = operator.filter(|it| it.1 >= weakest) else {
                return Ok(left);
            };
            self.advance();
            let right = self.operation(strength + 1)?;
            left = Expression::Binary(*operator, Box::new((left, right)));
            self.grow()?;
        }
    }

    fn operand(&mut self) -> Parsed {
        let mut operators = Vec::new();
        loop {
            if self.take("!") {
                operators.push(UnaryOperator::Not);
            } else if self.take("-") {
                operators.push(UnaryOperator::Negate);
            } else {
                break;
            }
            self.grow()?;
        }
        let term = self.term()?;
        let operand = self.parts_of(term)?;
        let apply = |operand, operator| Expression::Unary(operator, Box::new(operand));
        Ok(operators.into_iter().rev().fold(operand, apply))
    }

    fn term(&mut self) -> Parsed {
        let token = self.peek();
        match (token.kind, token.text) {
            (TokenKind::Name, _) => self.starting_with_name(),
            (TokenKind::Number, text) if is_number(text) => {
                self.advance();
                Ok(Expression::Number(text.into()))
            }
            (TokenKind::Quote | TokenKind::Heredoc, _) => self.template(),
            (TokenKind::Symbol, "(") => {
                self.advance();
                self.across_lines(|parser| {
                    let expression = parser.expression()?;
                    parser.expect(")", "expected `)`")?;
                    Ok(expression)
                })
            }
            (TokenKind::Symbol, "[") => {
                self.advance();
                self.across_lines(Self::list)
            }
            (TokenKind::Symbol, "{") => {
                self.advance();
                if self.across_lines(|parser| parser.is_word("for")) {
                    return self.across_lines(|parser| parser.for_each("}"));
                }
                self.with_lines(Lines::Count, Self::object)
            }
            _ => self.refuse("expected a value"),
        }
    }

    /// Parses a call, a constant or a reference, which all begin with a name.
    fn starting_with_name(&mut self) -> Parsed {
        let first = self.advance().text;
        if !self.peek().is("(") && !self.peek().is("::") {
            return Ok(match first {
                "null" => Expression::Null,
                "true" => Expression::Bool(true),
                "false" => Expression::Bool(false),
                name => Expression::Name(name.into()),
            });
        }
        let mut name = first.to_owned();
        while self.take("::") {
            name.push_str("::");
            name.push_str(&self.name()?);
        }
        self.expect("(", "expected `(`")?;
        self.across_lines(|parser| {
            let mut arguments = Vec::new();
            let mut expands_last = false;
            while !parser.take(")") {
                arguments.push(parser.expression()?);
                expands_last = parser.take("...");
                if expands_last || !parser.take(",") {
                    parser.expect(")", "expected `,` or `)`")?;
                    break;
                }
            }
            Ok(Expression::Call(Call { name: name.into(), arguments, expands_last }))
        })
    }

    /// Parses the attributes, indexes and splats that follow an expression.
    fn parts_of(&mut self, mut of: Expression) -> Parsed {
        loop {
            if self.take(".") {
                of = if self.take("*") { self.attribute_splat(of)? } else { self.attribute(of)? };
            } else if self.take("[") {
                of = if self.take("*") {
                    self.expect("]", "expected `]`")?;
                    let each = self.nested(|parser| parser.parts_of(element()))?;
                    Expression::Splat(Box::new(Splat { of, each }))
                } else {
                    let key = self.across_lines(|parser| {
                        let key = parser.expression()?;
                        parser.expect("]", "expected `]`")?;
                        Ok(key)
                    })?;
                    Expression::Index(Box::new(of), Box::new(key))
                };
            } else {
                return Ok(of);
            }
            self.grow()?;
        }
    }

    /// Parses the name or index after a dot.
    fn attribute(&mut self, of: Expression) -> Parsed {
        let token = self.peek();
        let is_index = token.kind == TokenKind::Number && !token.text.contains('.');
        if token.kind != TokenKind::Name && !is_index {
            return self.refuse("expected a name after the dot");
        }
        self.advance();
        Ok(Expression::Attribute(Box::new(of), token.text.into()))
    }

    /// Parses the attributes after `of.*`.
    fn attribute_splat(&mut self, of: Expression) -> Parsed {
        let mut each = element();
        while self.take(".") {
            each = self.attribute(each)?;
            self.grow()?;
        }
        Ok(Expression::Splat(Box::new(Splat { of, each })))
    }

    fn list(&mut self) -> Parsed {
        if self.is_word("for") {
            return self.for_each("]");
        }
        let mut items = Vec::new();
        while !self.take("]") {
            items.push(self.expression()?);
            if !self.take(",") {
                self.expect("]", "expected `,` or `]`")?;
                break;
            }
        }
        Ok(Expression::List(items))
    }

    fn object(&mut self) -> Parsed {
        let mut members = Vec::new();
        loop {
            self.skip_lines();
            if self.take("}") {
                break;
            }
            let key = self.key()?;
            if !self.take("=") {
                self.expect(":", "expected `=` or `:`")?;
            }
            members.push((key, self.expression()?));
            if self.take("}") {
                break;
            }
            if self.peek().kind != TokenKind::Newline {
                self.expect(",", "expected `,`, `}` or the end of the line")?;
            }
        }
        Ok(Expression::Object(members))
    }

    /// Parses a key of an object. A bare name is a literal, unless it is in parentheses.
    fn key(&mut self) -> Parsed {
        let first = self.peek();
        let key = self.expression()?;
        let is_name = matches!(key, Expression::Name(_) | Expression::Null | Expression::Bool(_));
        if is_name && !first.is("(") {
            let name = TemplatePart::Literal(first.text.into());
            return Ok(Expression::Template(vec![name]));
        }
        Ok(key)
    }

    /// Parses a `for` expression up to its closing bracket.
    fn for_each(&mut self, closing: &str) -> Parsed {
        let (key_name, value_name, items) = self.loop_head()?;
        self.expect(":", "expected `:`")?;
        let first = self.expression()?;
        let (key, value) =
            if self.take("=>") { (Some(first), self.expression()?) } else { (None, first) };
        let is_grouped = self.take("...");
        let condition = if self.is_word("if") {
            self.advance();
            Some(self.expression()?)
        } else {
            None
        };
        let is_object = closing == "}";
        if is_object != key.is_some() || (is_grouped && !is_object) {
            return self.refuse("`{for …}` needs a key, and `[for …]` cannot have one");
        }
        self.expect(closing, "expected the end of the `for` expression")?;
        Ok(Expression::For(Box::new(For {
            key_name,
            value_name,
            items,
            key,
            value,
            is_grouped,
            condition,
        })))
    }

    /// Parses `for key, value in items`.
    pub(super) fn loop_head(&mut self) -> Parsed<(Option<Box<str>>, Box<str>, Expression)> {
        self.advance();
        let first = self.name()?;
        let (key, value) = if self.take(",") { (Some(first), self.name()?) } else { (None, first) };
        if !self.is_word("in") {
            return self.refuse("expected `in`");
        }
        self.advance();
        Ok((key, value, self.expression()?))
    }
}

/// The reference to the current element in a splat.
fn element() -> Expression {
    Expression::Name("*".into())
}

/// The lexer also reads texts such as `1.2.3` as numbers.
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
        let splat = |of, each| Expression::Splat(Box::new(Splat { of, each }));
        let name = |name: &str| Expression::Name(name.into());
        let attribute = |of, name: &str| Expression::Attribute(Box::new(of), name.into());
        let index = |of| Expression::Index(Box::new(of), Box::new(Expression::Number("0".into())));
        let each = attribute(element(), "b");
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
    fn refuses_what_the_tools_refuse() {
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
