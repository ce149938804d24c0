//! Converts native syntax to blocks and arguments.

use std::sync::Arc;

use super::problem::{FoundProblems, Problem};
use super::schema::{BlockSchema, BodySchema};
use super::source_file::SourceFile;
use super::syntax::{Attribute, Block, Content};
use crate::config::values::ExpressionText;
use crate::document::hcl::{self, Body, Constant, SyntaxError};

/// Reads a file. Problems are added to `problems`, and the valid rest is returned.
pub(super) fn read(
    file: &SourceFile,
    schema: &'static BodySchema,
    problems: &mut FoundProblems,
) -> Content {
    let mut reader = Reader { file, problems };
    match hcl::scan(file.text()) {
        Ok(body) => reader.content(&body, schema),
        Err(error) => {
            reader.syntax_error(&error, 0);
            Content::default()
        }
    }
}

struct Reader<'r> {
    file: &'r SourceFile,
    problems: &'r mut FoundProblems,
}

impl Reader<'_> {
    fn problem(&mut self, at: usize, text: String) {
        self.problems.push(Problem::new(&self.file.location(at), text));
    }

    /// Reports an error in the part of the file that begins at `start`.
    fn syntax_error(&mut self, error: &SyntaxError, start: usize) {
        self.problem(start + error.at, format!("syntax error: {}", error.problem));
    }

    fn content(&mut self, body: &Body<'_>, schema: &'static BodySchema) -> Content {
        let wanted = body.attributes.iter().filter(|it| schema.wants(it.name));
        let attributes = wanted.map(|it| self.attribute(it, schema)).collect();
        let mut blocks = Vec::new();
        for block in &body.blocks {
            match schema.block(block.kind) {
                Some(schema) => blocks.extend(self.block(block, schema)),
                None => schema.pass_over(block.kind, || self.file.location(block.at)),
            }
        }
        Content { attributes, blocks }
    }

    /// An argument. It is only parsed here if its value is always needed.
    fn attribute(&mut self, attribute: &hcl::Attribute<'_>, schema: &BodySchema) -> Attribute {
        let mut value = Constant::Dynamic;
        if schema.needs(attribute.name) {
            match hcl::parse_expression(attribute.expression) {
                Ok(expression) => value = Constant::evaluate(&expression),
                Err(error) => self.syntax_error(&error, attribute.expression_at),
            }
        }
        let text = ExpressionText::Native(Arc::from(attribute.expression));
        Attribute::new(attribute.name.to_owned(), value, text, self.file.location(attribute.at))
    }

    fn block(&mut self, block: &hcl::Block<'_>, schema: &'static BlockSchema) -> Option<Block> {
        let got = block.labels.len();
        if got != schema.labels {
            let (kind, expected) = (schema.kind, schema.labels);
            let text =
                format!("wrong number of labels for `{kind}`: expected {expected}, got {got}");
            self.problem(block.at, text);
            return None;
        }
        let labels = block.labels.iter();
        Some(Block {
            kind: schema.kind,
            labels: labels.map(|label| label.clone().into_owned()).collect(),
            content: self.content(&block.body, &schema.body),
            at: self.file.location(block.at),
        })
    }
}
