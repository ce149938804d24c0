//! Reads files as bodies of arguments and blocks. Expressions are skipped, because only a few of
//! them are needed.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::hcl::lexer::{Lexer, SyntaxError, Token, TokenKind};
use crate::hcl::template::{Quoting, unescape};
use crate::text::PartCount;

/// A file, or the content of a block.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Body<'t> {
    /// The arguments, whose names are unique.
    pub attributes: Vec<Attribute<'t>>,
    /// The blocks in order.
    pub blocks: Vec<Block<'t>>,
}

/// `name = expression`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attribute<'t> {
    /// The identifier before `=`.
    pub name: &'t str,
    /// The byte offset of the argument's name.
    pub offset: usize,
    /// The text of the expression, for [`parse_expression`](crate::hcl::parser::parse_expression).
    pub expression: &'t str,
    /// The byte offset of the expression.
    pub expression_offset: usize,
}

/// `kind "label" { … }`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block<'t> {
    /// The block type.
    pub kind: &'t str,
    /// The labels, without quotes.
    pub labels: Vec<Cow<'t, str>>,
    /// The byte offset at which the block starts.
    pub offset: usize,
    /// The byte offset of the token after its type.
    pub labels_offset: usize,
    /// The arguments and blocks between the braces.
    pub body: Body<'t>,
    /// The whole block, from its type to its `}`.
    pub text: &'t str,
}

/// Parses the structure of a file, and stops at the first syntax error. Expressions are only
/// tokenised, so an invalid one is not always an error.
///
/// Fails if the text is not a sequence of arguments and blocks, or has too many. The error has the
/// byte offset.
pub fn scan(text: &str) -> Result<Body<'_>, SyntaxError> {
    let lexer = Lexer::new(text);
    Scanner { lexer, parts: PartCount::default() }.body()
}

/// The offsets of the items in the text of a list expression.
pub fn list_item_offsets(list: &str) -> Vec<usize> {
    let mut offsets = Vec::new();
    let mut lexer = Lexer::new(list);
    let mut is_before_item = false;
    loop {
        let depth = lexer.depth();
        match lexer.next_token() {
            Ok(token) if token.kind == TokenKind::Newline => {}
            Ok(token) if depth == 0 && token.is_symbol("[") => is_before_item = true,
            Ok(token) if depth == 1 && token.is_symbol(",") => is_before_item = true,
            Ok(token) if depth == 1 && !token.is_symbol("]") => {
                if std::mem::take(&mut is_before_item) {
                    offsets.push(token.offset);
                }
            }
            Ok(_) if depth > 1 => {}
            // The end of the text, or an expression that is not a list.
            Ok(_) | Err(_) => return offsets,
        }
    }
}

struct Scanner<'t> {
    lexer: Lexer<'t>,
    parts: PartCount,
}

impl<'t> Scanner<'t> {
    /// Counts the argument, block or label that begins with `first`.
    fn count_part(&self, first: Token<'t>) -> Result<(), SyntaxError> {
        self.parts.add(1).map_err(|error| SyntaxError::new(first.offset, error.to_string()))
    }

    /// Reads up to the end of the file or the `}` of the block.
    fn body(&mut self) -> Result<Body<'t>, SyntaxError> {
        let mut body = Body::default();
        let mut names = BTreeSet::new();
        loop {
            let first = self.lexer.next_token()?;
            if first.kind == TokenKind::Newline {
                continue;
            }

            // The lexer matches the brackets. It returns neither `End` inside a block nor `}`
            // outside of one, so both can end any body.
            if first.kind == TokenKind::End || first.is_symbol("}") {
                return Ok(body);
            }
            if first.kind != TokenKind::Name {
                return Err(first.error("expected an argument or a block"));
            }

            let second = self.lexer.next_token()?;
            let end = if second.is_symbol("=") {
                if !names.insert(first.text) {
                    return Err(first.error("this argument is set twice"));
                }
                let (attribute, end) = self.attribute(first)?;
                body.attributes.push(attribute);
                end
            } else {
                body.blocks.push(self.block(first, second)?);
                self.lexer.next_token()?
            };

            // `}` is not enough here: only a block on a single line may end right after its
            // argument.
            if !matches!(end.kind, TokenKind::Newline | TokenKind::End) {
                return Err(end.error("expected the end of the line"));
            }
        }
    }

    /// Reads an expression and the token after it: the end of the line, or the `}` of the block.
    fn attribute(&mut self, name: Token<'t>) -> Result<(Attribute<'t>, Token<'t>), SyntaxError> {
        self.count_part(name)?;

        let depth = self.lexer.depth();
        let first = self.lexer.next_token()?;

        let mut last = first;
        let mut next = first;
        loop {
            // A line break inside brackets or a template does not end the expression. A smaller
            // depth means that the `}` of the block was read.
            let is_line_end = matches!(next.kind, TokenKind::Newline | TokenKind::End);
            if self.lexer.depth() < depth || (self.lexer.depth() == depth && is_line_end) {
                break;
            }
            last = next;
            next = self.lexer.next_token()?;
        }

        if next.offset == first.offset {
            return Err(first.error("expected a value"));
        }

        let attribute = Attribute {
            name: name.text,
            offset: name.offset,
            expression: self.lexer.between(first, last),
            expression_offset: first.offset,
        };
        Ok((attribute, next))
    }

    /// Reads a block, starting with its second token.
    fn block(&mut self, kind: Token<'t>, second: Token<'t>) -> Result<Block<'t>, SyntaxError> {
        self.count_part(kind)?;

        let mut labels = Vec::new();
        let mut next = second;
        while !next.is_symbol("{") {
            self.count_part(next)?;
            labels.push(if next.kind == TokenKind::Name {
                Cow::Borrowed(next.text)
            } else if next.kind == TokenKind::Quote {
                self.quoted_label()?
            } else {
                return Err(next.error("expected `=`, a label or `{`"));
            });
            next = self.lexer.next_token()?;
        }

        Ok(Block {
            kind: kind.text,
            labels,
            offset: kind.offset,
            labels_offset: second.offset,
            body: self.block_body()?,
            text: self.lexer.since(kind),
        })
    }

    fn quoted_label(&mut self) -> Result<Cow<'t, str>, SyntaxError> {
        let mut label = Cow::default();
        loop {
            let part = self.lexer.next_token()?;
            if part.kind == TokenKind::TemplateEnd {
                return Ok(label);
            }
            if part.kind != TokenKind::Literal {
                return Err(part.error("a label cannot contain `${` or `%{`"));
            }

            label = unescape(part, Quoting::Quoted)?;
        }
    }

    /// Reads the body of a block, which may be a single argument on the same line.
    fn block_body(&mut self) -> Result<Body<'t>, SyntaxError> {
        let first = self.lexer.next_token()?;
        if first.kind == TokenKind::Newline {
            return self.body();
        }
        if first.is_symbol("}") {
            return Ok(Body::default());
        }

        // A block on a single line has exactly one argument, and no nested block.
        if first.kind != TokenKind::Name {
            return Err(first.error("expected an argument, `}` or the end of the line"));
        }
        let equals = self.lexer.next_token()?;
        if !equals.is_symbol("=") {
            return Err(equals.error("expected `=`; a block inside a block begins on its own line"));
        }

        let (attribute, end) = self.attribute(first)?;
        if !end.is_symbol("}") {
            return Err(end.error("expected `}` on the line of the block"));
        }
        Ok(Body { attributes: vec![attribute], blocks: Vec::new() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Blocks and arguments, each as `name=expression;` or `kind label{…}`.
    fn render(body: &Body<'_>) -> String {
        let attributes = body.attributes.iter();
        let attributes =
            attributes.map(|attribute| format!("{}={};", attribute.name, attribute.expression));
        let blocks = body.blocks.iter().map(|block| {
            let words = [&[Cow::Borrowed(block.kind)], &*block.labels].concat();
            format!("{}{{{}}}", words.join(" "), render(&block.body))
        });

        attributes.chain(blocks).collect()
    }

    #[test]
    fn expressions_end_where_the_tools_end_them() {
        for (text, expected) in [
            ("a = 1 # b = 2\nb = 3", "a=1;b=3;"),
            ("a = [\n1, # ]\n2 /* ] */ ]\n", "a=[\n1, # ]\n2 /* ] */ ];"),
            ("a = \"}${ \"}\" }\"\nb {}", "a=\"}${ \"}\" }\";b{}"),
            ("b { a = { c = 1 } }\n", "b{a={ c = 1 };}"),
            ("b \"x\" y {\n  a = 1\n  c {\n  }\n}\n", "b x y{a=1;c{}}"),
            ("a = <<E\nb {\nE\n\nc {}\n", "a=<<E\nb {\nE\n;c{}"),
            ("a = f(<<E\nE\"\n)\nE\n, <<E\nE\n)", "a=f(<<E\nE\"\n)\nE\n, <<E\nE\n);"),
            // Expressions are not checked until they are needed.
            ("a = 1 + * 2\n", "a=1 + * 2;"),
        ] {
            let body = scan(text).unwrap_or_else(|error| panic!("{text}: {error:?}"));
            assert_eq!(render(&body), expected, "{text}");
        }
    }

    #[test]
    fn blocks_end_with_their_brace() {
        for text in [
            "a {}",
            "a { b = \"}\" }",
            "a \"b\" {\r\n  c {\n  }\n  d = <<E\n}\nE\n/* } */ }",
            "a {\n  # }\n}",
        ] {
            let file = format!("# {{\n\n{text} # }}\nb {{}}");
            let body = scan(&file).unwrap_or_else(|error| panic!("{text}: {error:?}"));
            assert_eq!(body.blocks[0].text, text);
        }
    }

    #[test]
    fn invalid_structure_is_reported_with_its_offset() {
        for (text, offset) in [
            ("a = 1\na = 2", 6),
            ("a =\n1", 3),
            ("a = 1 +\n2", 8),
            ("a {", 2),
            ("a\n{}", 1),
            ("a {} b {}", 5),
            ("a { b {} }", 6),
            ("a { b = 1\n}", 9),
            ("a {\nb = 1 }", 10),
            ("a \"${b}\" {}", 3),
            ("\"a\" = 1", 0),
            ("}", 0),
            ("a = (]", 5),
            ("a = \"x\n\"", 6),
            ("a = <<E\nE", 4),
            ("a = 1 /* b", 6),
        ] {
            let error = scan(text).unwrap_err();
            assert_eq!(error.offset, offset, "{text}: {error}");
        }
    }

    #[test]
    fn list_items_have_offsets() {
        for (list, offsets) in [
            ("[]", vec![]),
            ("[1, [2, 3],\n f(4, 5), # 6, 7\n]", vec![1, 4, 13]),
            ("[\"a,${[1, 2]}\", b", vec![1, 16]),
            ("a[1]", vec![]),
        ] {
            assert_eq!(list_item_offsets(list), offsets, "{list}");
        }
    }

    #[test]
    fn refuses_blocks_that_would_exhaust_the_stack() {
        assert!(scan(&"a {\n".repeat(100_000)).is_err());
    }
}
