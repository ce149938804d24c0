//! Blocks and arguments from either syntax, as far as this program needs them.

use std::sync::Arc;

use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::Constant;

use crate::eval::{ExpressionText, ValueRestriction};
use crate::scan::unknown_block::UnknownBlock;

/// The part of a file or block that the schema selects.
#[derive(Debug, Clone, Default)]
pub(super) struct Content {
    pub(super) attributes: Vec<Attribute>,
    pub(super) blocks: Vec<Arc<Block>>,
    pub(super) unknown_blocks: Vec<UnknownBlock>,
}

impl Content {
    /// A copy in which `map` has replaced each location. `variable` blocks are shared instead: they
    /// make up much of a module, and no message shows their locations.
    pub(super) fn with_locations(&self, map: &dyn Fn(&Location) -> Location) -> Self {
        let attributes = self.attributes.iter().map(|attribute| Attribute {
            name: attribute.name.clone(),
            value: attribute.value.clone(),
            text: attribute.text.clone(),
            location: map(&attribute.location),
        });
        let blocks = self.blocks.iter().map(|block| match block.kind {
            "variable" => Arc::clone(block),
            kind => Arc::new(Block {
                kind,
                labels: block.labels.clone(),
                content: block.content.with_locations(map),
                location: map(&block.location),
            }),
        });
        let unknown_blocks = (self.unknown_blocks.iter())
            .map(|block| UnknownBlock { location: map(&block.location), ..block.clone() });

        Self {
            attributes: attributes.collect(),
            blocks: blocks.collect(),
            unknown_blocks: unknown_blocks.collect(),
        }
    }

    /// Marks all expressions as [`ExpressionText::Unit`].
    pub(super) fn mark_as_unit(&mut self) {
        for attribute in &mut self.attributes {
            attribute.text = ExpressionText::Unit(Box::new(attribute.text.clone()));
        }
        for block in &mut self.blocks {
            Arc::make_mut(block).content.mark_as_unit();
        }
    }

    pub(super) fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.iter().find(|attribute| attribute.name == name)
    }

    pub(super) fn blocks(&self, kind: &str) -> impl Iterator<Item = &Block> {
        self.blocks.iter().map(Arc::as_ref).filter(move |block| block.kind == kind)
    }
}

/// A block with as many labels as the schema requires.
#[derive(Debug, Clone)]
pub(super) struct Block {
    pub(super) kind: &'static str,
    pub(super) labels: Vec<String>,
    pub(super) content: Content,
    pub(super) location: Location,
}

#[derive(Debug, Clone)]
pub(super) struct Attribute {
    pub(super) name: String,
    pub(super) value: Constant,
    /// The unparsed expression, which is evaluated if a module source depends on it.
    pub(super) text: ExpressionText,
    pub(super) location: Location,
}

impl Attribute {
    /// An argument with its `value`, as far as that is constant, and its `text`.
    ///
    /// In a file outside the repository, only constants can be evaluated, so that none of its
    /// values can reach a server as part of a computed module source (promise 5).
    pub(super) fn new(
        name: String,
        value: Constant,
        text: ExpressionText,
        location: Location,
    ) -> Self {
        let is_constant = value == Constant::Null || value.to_text().is_some();
        let text = if location.is_external && !is_constant {
            text.into_external(ValueRestriction::ExternalFile { file: location.file.to_path_buf() })
        } else {
            text
        };

        Self { name, value, text, location }
    }

    pub(super) fn to_name_and_text(&self) -> (String, ExpressionText) {
        (self.name.clone(), self.text.clone())
    }
}
