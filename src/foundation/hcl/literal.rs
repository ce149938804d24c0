//! Finds the bytes of string literals and comments, for commands that edit a file.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::hcl::lexer::{Lexer, TokenKind};
use crate::hcl::structure::scan;
use crate::text;

/// The byte range of each argument's expression in a file, keyed by the line of the argument's
/// name. Lines are counted from 1.
pub struct ArgumentSpans(BTreeMap<usize, Range<usize>>);

impl ArgumentSpans {
    /// Finds the arguments in the text `file`, including those in blocks; none if it is invalid.
    /// The text may start with a byte order mark.
    pub fn scan(file: &str) -> Self {
        let text = &*text::decode(file.as_bytes());
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();

        let body = scan(text);
        let mut bodies: Vec<_> = body.iter().collect();
        let mut expressions = BTreeMap::new();
        while let Some(body) = bodies.pop() {
            bodies.extend(body.blocks.iter().map(|block| &block.body));

            for argument in &body.attributes {
                let line = line_ends.partition_point(|end| *end < argument.offset) + 1;
                let start = file.len() - text.len() + argument.expression_offset;
                expressions.insert(line, start..start + argument.expression.len());
            }
        }

        Self(expressions)
    }

    /// The byte ranges of the literal text in the argument on `line`. The argument must be a quoted
    /// template or an object of quoted templates. Text inside `${…}` is left out.
    pub fn literals(&self, file: &str, line: usize) -> Option<Vec<Range<usize>>> {
        let range = self.0.get(&line)?;
        let expression = &file[range.clone()];
        let depth = ['"', '{'].iter().position(|start| expression.starts_with(*start))? + 1;

        let mut lexer = Lexer::new(expression);
        let mut literals = Vec::new();
        loop {
            let token = lexer.next_token().ok()?;
            if token.kind == TokenKind::End {
                return Some(literals);
            }
            if token.kind == TokenKind::Literal && lexer.depth() == depth {
                literals.push(range.start + token.offset..range.start + token.end());
            }
        }
    }

    /// The rest of the line after the argument in `line`. The syntax allows only comments there,
    /// and the brace of a block with one line.
    pub fn comment(&self, file: &str, line: usize) -> Option<Range<usize>> {
        let start = self.0.get(&line)?.end;
        Some(start..start + file[start..].lines().next()?.len())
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
