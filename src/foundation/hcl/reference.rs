//! Finds references and keys in the tokens of an expression. Unlike the syntax tree, tokens have
//! positions.

use std::collections::BTreeMap;

use crate::hcl::lexer::{Lexer, Token, TokenKind};
use crate::hcl::literal::split_step;

/// The number of steps that are kept of a reference: enough for `module.NAME[KEY].OUTPUT`.
const MAX_STEPS: usize = 3;

/// A name with the attributes and indexes after it, such as `module.vpc[0].id`.
#[derive(Debug, PartialEq, Eq)]
pub struct Reference<'t> {
    /// The byte offset of its first name.
    pub offset: usize,
    /// The first three steps after that name. A splat, and an index that is not a string literal,
    /// are `None`.
    pub steps: Vec<Option<&'t str>>,
}

impl<'t> Reference<'t> {
    /// The references in `expression` that start with the name `root`, up to the first syntax error.
    /// Leaves out those inside `try` and `can`, which catch their errors.
    pub fn find_in_expression(expression: &'t str, root: &str) -> Vec<Self> {
        Self::find(&tokenize(Lexer::new(expression)), root)
    }

    /// Like [`Self::find_in_expression`], for a string of the JSON syntax.
    pub fn find_in_template(template: &'t str, root: &str) -> Vec<Self> {
        Self::find(&tokenize(Lexer::for_template(template)), root)
    }

    fn find(tokens: &[Token<'t>], root: &str) -> Vec<Self> {
        let mut references = Vec::new();
        // For each open parenthesis, whether it belongs to `try` or `can`.
        let mut guards = Vec::new();

        for (index, token) in tokens.iter().enumerate() {
            let previous = tokens[..index].last();
            if token.is_symbol("(") {
                guards.push(previous.is_some_and(|name| matches!(name.text, "try" | "can")));
            } else if token.is_symbol(")") {
                guards.pop();
            } else if token.kind == TokenKind::Name
                && token.text == root
                && !previous.is_some_and(|previous| previous.is_symbol("."))
                && !guards.contains(&true)
            {
                let steps = leading_steps(&tokens[index + 1..]);
                references.push(Self { offset: token.offset, steps });
            }
        }

        references
    }
}

/// The keys of the objects in `expression` that are not inside another object, each with the number
/// of lines before it.
pub fn key_lines(expression: &str) -> BTreeMap<&str, usize> {
    let line_ends: Vec<_> = expression.match_indices('\n').map(|(offset, _)| offset).collect();
    let mut tokens = tokenize(Lexer::new(expression));
    tokens.retain(|token| token.kind != TokenKind::TemplateEnd);

    let mut keys = BTreeMap::new();
    let mut depth = 0;
    for (token, next) in tokens.iter().zip(tokens.iter().skip(1)) {
        depth += i32::from(token.is_symbol("{")) - i32::from(token.is_symbol("}"));
        if depth == 1 && (next.is_symbol("=") || next.is_symbol(":")) {
            keys.insert(token.text, line_ends.partition_point(|end| *end < token.offset));
        }
    }
    keys
}

/// The tokens up to the end or the first error, without line ends.
fn tokenize(mut lexer: Lexer<'_>) -> Vec<Token<'_>> {
    let next = || lexer.next_token().ok().filter(|token| token.kind != TokenKind::End);
    std::iter::from_fn(next).filter(|token| token.kind != TokenKind::Newline).collect()
}

fn leading_steps<'t>(mut tokens: &[Token<'t>]) -> Vec<Option<&'t str>> {
    let mut steps = Vec::new();
    while steps.len() < MAX_STEPS {
        if let Some((name, rest)) = split_step(tokens) {
            steps.push(Some(name));
            tokens = rest;
        } else if let Some(rest) = skip_index(tokens) {
            steps.push(None);
            tokens = rest;
        } else {
            break;
        }
    }
    steps
}

/// The tokens after a leading `.0`, `.*` or `[…]`.
fn skip_index<'a, 't>(tokens: &'a [Token<'t>]) -> Option<&'a [Token<'t>]> {
    match tokens {
        [dot, _, rest @ ..] if dot.is_symbol(".") => Some(rest),
        [open, ..] if open.is_symbol("[") => {
            let mut depth = 0;
            let end = tokens.iter().position(|token| {
                depth += i32::from(token.is_symbol("[")) - i32::from(token.is_symbol("]"));
                depth == 0
            })?;
            Some(&tokens[end + 1..])
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(reference: &Reference<'_>) -> String {
        let steps: Vec<_> = reference.steps.iter().map(|step| step.unwrap_or("*")).collect();
        steps.join(".")
    }

    #[test]
    fn references_are_found_in_code_but_not_in_text() {
        for (expression, expected) in [
            ("module.a.b.c.d", "a.b.c"),
            ("module.a[\"k\"].b", "a.k.b"),
            ("[module.a[0].b, module.a.0.b]", "a.*.b a.*.b"),
            ("[module.a[*].b, module.a.*.b]", "a.*.b a.*.b"),
            ("module.a[module.k.v[0]].b", "a.*.b k.v.*"),
            ("(module\n.a\n.b)", "a.b"),
            ("\"module.a.b ${module.c.d} $${module.e.f}\"", "c.d"),
            ("<<E\n%{ if module.a.b }x%{ endif }\nE\n", "a.b"),
            ("[path.module.a, var.module.b] # module.a.b", ""),
            ("[try(f(module.a.b), 1), can(module.c.d), f(module.e.f)]", "e.f"),
        ] {
            let references = Reference::find_in_expression(expression, "module");
            let found: Vec<_> = references.iter().map(describe).collect();
            assert_eq!(found.join(" "), expected, "{expression}");
        }
    }

    #[test]
    fn only_keys_of_outer_objects_are_found() {
        for (expression, expected) in [
            ("{ a = 1 }", Some(0)),
            ("{\n\"a\" : 1 }", Some(1)),
            ("merge(x, {\na = 2\nb = { a = 1 }\n})", Some(1)),
            ("{ b = a }", None),
            ("local.a", None),
        ] {
            assert_eq!(key_lines(expression).get("a").copied(), expected, "{expression}");
        }
    }
}
