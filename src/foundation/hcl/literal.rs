//! Finds the bytes of string literals, references and comments, for commands that edit a file.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::hcl::lexer::{Lexer, Token, TokenKind};
use crate::hcl::structure::scan;
use crate::text;

/// The arguments of a file, keyed by the line of their names. Lines are counted from 1.
pub struct ArgumentSpans(BTreeMap<usize, Argument>);

/// An argument at any depth of a file.
pub struct Argument {
    /// The type of the outermost block around it; empty at the top level.
    pub block: String,
    /// The type of the innermost one.
    pub inner_block: String,
    pub name: String,
    /// The bytes of its expression.
    range: Range<usize>,
}

impl ArgumentSpans {
    /// Finds the arguments in the text `file`, including those in blocks; none if it is invalid.
    /// The text may start with a byte order mark.
    pub fn scan(file: &str) -> Self {
        let text = &*text::decode(file.as_bytes());
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();

        let body = scan(text);
        let mut bodies: Vec<_> = body.iter().map(|body| (None, "", body)).collect();
        let mut expressions = BTreeMap::new();
        while let Some((outer, inner, body)) = bodies.pop() {
            for block in &body.blocks {
                bodies.push((outer.or(Some(block.kind)), block.kind, &block.body));
            }

            for argument in &body.attributes {
                let line = line_ends.partition_point(|end| *end < argument.offset) + 1;
                let start = file.len() - text.len() + argument.expression_offset;
                let range = start..start + argument.expression.len();
                let argument = Argument {
                    block: outer.unwrap_or_default().to_owned(),
                    inner_block: inner.to_owned(),
                    name: argument.name.to_owned(),
                    range,
                };
                expressions.insert(line, argument);
            }
        }

        Self(expressions)
    }

    /// Each argument with its line.
    pub fn all(&self) -> impl Iterator<Item = (usize, &Argument)> {
        self.0.iter().map(|(line, argument)| (*line, argument))
    }

    /// The byte ranges of the literal text in the argument on `line`. The argument must be a quoted
    /// template or an object of quoted templates. Text inside `${…}` is left out.
    pub fn literals(&self, file: &str, line: usize) -> Option<Vec<Range<usize>>> {
        let argument = self.0.get(&line)?;
        let expression = &file[argument.range.clone()];
        let depth = ['"', '{'].iter().position(|start| expression.starts_with(*start))? + 1;

        let tokens = argument.tokens(file).into_iter();
        let literals =
            tokens.filter(|(token, own)| token.kind == TokenKind::Literal && *own == depth);
        Some(literals.map(|(token, _)| token.offset..token.end()).collect())
    }

    /// The rest of the line after the argument in `line`. The syntax allows only comments there,
    /// and the brace of a block with one line.
    pub fn comment(&self, file: &str, line: usize) -> Option<Range<usize>> {
        let start = self.0.get(&line)?.range.end;
        Some(start..start + file[start..].lines().next()?.len())
    }
}

impl Argument {
    /// The tokens of the expression with their offsets in `file`, and their depths.
    fn tokens<'f>(&self, file: &'f str) -> Vec<(Token<'f>, usize)> {
        let mut lexer = Lexer::new(&file[self.range.clone()]);
        let next = || {
            let token = lexer.next_token().ok().filter(|token| token.kind != TokenKind::End)?;
            Some((Token { offset: self.range.start + token.offset, ..token }, lexer.depth()))
        };
        std::iter::from_fn(next).collect()
    }

    /// The byte range of all literal text, each with the argument's name and the keys that lead to it.
    pub fn strings(&self, file: &str) -> Vec<(Vec<String>, Range<usize>)> {
        let mut keys = vec![(0, self.name.as_str())];
        let mut word = "";

        let mut strings = Vec::new();
        for (token, depth) in self.tokens(file) {
            keys.retain(|(outer, _)| *outer <= depth);
            if token.is_symbol("=") {
                keys.retain(|(outer, _)| *outer < depth);
                keys.push((depth, word));
            } else if token.kind == TokenKind::Literal {
                let path = keys.iter().map(|(_, key)| (*key).to_owned()).collect();
                strings.push((path, token.offset..token.end()));
            }
            if matches!(token.kind, TokenKind::Name | TokenKind::Literal) {
                word = token.text;
            }
        }
        strings
    }

    /// The names in each reference, as far as they are constant: `local`, `a` and `b` for
    /// `local.a["b"][var.c]`. One that follows a function call starts with `)`.
    pub fn references<'f>(&self, file: &'f str) -> Vec<Vec<&'f str>> {
        let tokens: Vec<_> = self.tokens(file).into_iter().map(|(token, _)| token).collect();

        let mut references = Vec::new();
        let mut rest = &tokens[..];
        while let [first, tail @ ..] = rest {
            rest = tail;
            if first.kind != TokenKind::Name && !first.is_symbol(")") {
                continue;
            }

            let mut names = vec![first.text];
            while let Some((name, tail)) = split_step(rest) {
                names.push(name);
                rest = tail;
            }
            references.push(names);
        }
        references
    }
}

/// The name in a leading `.name` or `["name"]`, and the tokens after it.
pub(super) fn split_step<'t, 'f>(tokens: &'t [Token<'f>]) -> Option<(&'f str, &'t [Token<'f>])> {
    match tokens {
        [dot, name, tail @ ..] if dot.is_symbol(".") && name.kind == TokenKind::Name => {
            Some((name.text, tail))
        }
        [open, _, key, end, _, tail @ ..]
            if open.is_symbol("[") && end.kind == TokenKind::TemplateEnd =>
        {
            Some((key.text, tail))
        }
        _ => None,
    }
}

/// The comments and blank lines before the first block or argument.
pub fn leading_comments(text: &str) -> &str {
    let mut lexer = Lexer::new(text);
    loop {
        match lexer.next_token() {
            Ok(token) if token.kind == TokenKind::Newline => {}
            Ok(token) => return &text[..token.offset],
            Err(_) => return "",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(expression: &str, list: impl Fn(&Argument, &str) -> Vec<String>) -> String {
        let file = format!("\u{feff}locals {{\n  v = {expression}\n}}\n");
        let arguments = ArgumentSpans::scan(&file);
        list(arguments.all().next().unwrap().1, &file).join(" ")
    }

    #[test]
    fn string_comes_with_its_keys() {
        for (expression, expected) in [
            (r#""1""#, "v=1"),
            (r#"{ a = "1", b = { c = "2" }, d = "3" }"#, "v.a=1 v.b.c=2 v.d=3"),
            (r#"merge({ a = "1" }, f("2"))"#, "v.a=1 v=2"),
        ] {
            let strings = describe(expression, |argument, file| {
                let strings = argument.strings(file).into_iter();
                strings
                    .map(|(path, range)| format!("{}={}", path.join("."), &file[range]))
                    .collect()
            });
            assert_eq!(strings, expected);
        }
    }

    #[test]
    fn reference_ends_at_its_first_computed_step() {
        for (expression, expected) in [
            (r#"local.a["b"][var.c]"#, "local.a.b var.c"),
            (r#""local.a ${local.b}" # local.c"#, "local.b"),
            (r#"read("a").locals.b"#, "read ).locals.b"),
            (r#"[local.a, ["b"]]"#, "local.a"),
        ] {
            let references = describe(expression, |argument, file| {
                argument.references(file).iter().map(|names| names.join(".")).collect()
            });
            assert_eq!(references, expected);
        }
    }
}
