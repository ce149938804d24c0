//! Converts native syntax to blocks and arguments.

use std::sync::Arc;

use provender_foundation::hcl::structure::Body;
use provender_foundation::hcl::{self, Constant, SyntaxError};

use crate::eval::ExpressionText;
use crate::scan::problem::{ConfigProblem, ConfigProblems};
use crate::scan::schema::{BlockSchema, BodySchema};
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Block, Content};
use crate::scan::unknown_block::{SourceArguments, UnknownBlock};

/// Reads a file. Problems are added to `problems`, and the valid rest is returned.
pub(super) fn parse(
    file: &SourceFile,
    schema: &'static BodySchema,
    problems: &mut ConfigProblems,
) -> Content {
    let mut reader = HclReader { file, problems };
    match hcl::scan(file.text()) {
        Ok(body) => reader.content(&body, schema),
        Err(error) => {
            reader.syntax_error(&error, 0);
            Content::default()
        }
    }
}

struct HclReader<'r> {
    file: &'r SourceFile,
    problems: &'r mut ConfigProblems,
}

impl HclReader<'_> {
    fn report(&mut self, offset: usize, text: String) {
        self.problems.push(ConfigProblem::new(&self.file.location(offset), text));
    }

    /// Reports an error in the part of the file that begins at `start`.
    fn syntax_error(&mut self, error: &SyntaxError, start: usize) {
        self.report(start + error.offset, format!("syntax error: {}", error.message));
    }

    fn content(&mut self, body: &Body<'_>, schema: &'static BodySchema) -> Content {
        let included = body.attributes.iter().filter(|attribute| schema.includes(attribute.name));
        let attributes = included.map(|attribute| self.attribute(attribute, schema)).collect();

        let mut blocks = Vec::new();
        let mut unknown_blocks = Vec::new();
        for block in &body.blocks {
            if let Some(schema) = schema.block(block.kind) {
                blocks.extend(self.block(block, schema).map(Arc::new));
            } else if schema.is_unknown_block(block.kind) {
                unknown_blocks.push(UnknownBlock {
                    kind: block.kind.to_owned(),
                    sources: SourceArguments::in_body(&block.body, 0),
                    location: self.file.location(block.offset),
                });
            }
        }

        Content { attributes, blocks, unknown_blocks }
    }

    /// Converts an argument. Its expression is only parsed here if the schema says that it is
    /// always needed.
    fn attribute(&mut self, attribute: &hcl::Attribute<'_>, schema: &BodySchema) -> Attribute {
        let mut value = Constant::Dynamic;
        if schema.is_eager(attribute.name) {
            match hcl::parse_expression(attribute.expression) {
                Ok(expression) => value = Constant::evaluate(&expression),
                Err(error) => self.syntax_error(&error, attribute.expression_offset),
            }
        }

        let text = ExpressionText::Native(Arc::from(attribute.expression));
        Attribute::new(attribute.name.to_owned(), value, text, self.file.location(attribute.offset))
    }

    fn block(&mut self, block: &hcl::Block<'_>, schema: &'static BlockSchema) -> Option<Block> {
        let got = block.labels.len();
        if got != schema.labels && !(got == 0 && schema.is_label_optional) {
            let kind = schema.kind;
            let expected = schema.labels;
            let text =
                format!("wrong number of labels for `{kind}`: expected {expected}, got {got}");
            self.report(block.offset, text);
            return None;
        }

        let labels = block.labels.iter();
        Some(Block {
            kind: schema.kind,
            labels: labels.map(|label| label.clone().into_owned()).collect(),
            content: self.content(&block.body, &schema.body),
            location: self.file.location(block.offset),
        })
    }
}
