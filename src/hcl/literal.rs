//! Finds the bytes of string literals, for commands that edit a file.

use std::ops::Range;

use crate::hcl::lexer::{Lexer, TokenKind};
use crate::hcl::structure::{Attribute, Body, scan};

/// The literal text in the argument that begins within the bytes `line` of `text`. The argument
/// must be a quoted template or an object of such; what is inside of `${…}` is left out.
pub(crate) fn argument_literals(text: &str, line: &Range<usize>) -> Option<Vec<Range<usize>>> {
    let body = scan(text).ok()?;
    let argument = find_argument(&body, line)?;
    let depth = ['"', '{'].iter().position(|start| argument.expression.starts_with(*start))? + 1;
    let (mut lexer, mut literals) = (Lexer::new(argument.expression), Vec::new());
    loop {
        let token = lexer.next_token().ok()?;
        if token.kind == TokenKind::End {
            return Some(literals);
        }
        if token.kind == TokenKind::Literal && lexer.depth() == depth {
            let start = argument.expression_offset + token.offset;
            literals.push(start..start + token.text.len());
        }
    }
}

fn find_argument<'b>(body: &'b Body<'b>, line: &Range<usize>) -> Option<&'b Attribute<'b>> {
    let own = body.attributes.iter().find(|argument| line.contains(&argument.offset));
    own.or_else(|| body.blocks.iter().find_map(|block| find_argument(&block.body, line)))
}
