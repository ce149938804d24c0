//! The providers and components in the files of a Terraform Stack.

use crate::address::{Tool, clean_path};
use crate::configuration::scan::module_call::ModuleBlock;
use crate::configuration::scan::problem::ConfigProblems;
use crate::configuration::scan::required_providers::{self, RequiredProvider};
use crate::configuration::scan::syntax::{Block, Content};

/// What a stack declares. Components and embedded stacks count as module calls.
#[derive(Debug, Default)]
pub(super) struct Stack {
    pub(super) providers: Vec<RequiredProvider>,
    pub(super) calls: Vec<ModuleBlock>,
    /// The number of `removed` blocks, which have a source but no name.
    removed: usize,
}

impl Stack {
    pub(super) fn add_file(&mut self, file: &Content, tool: Tool, problems: &mut ConfigProblems) {
        for block in file.blocks("required_providers") {
            self.providers.extend(required_providers::read(block, tool, problems).into_values());
        }
        for block in file.blocks("component").chain(file.blocks("stack")) {
            self.add_call(block);
        }
        for block in file.blocks("removed") {
            self.removed += 1;
            let labels = vec![format!("removed-{}", self.removed)];
            self.add_call(&Block { labels, ..block.clone() });
        }
    }

    /// A component may be the stack's own directory, whose `.tf` files are read anyway.
    fn add_call(&mut self, block: &Block) {
        let source = block.content.attribute("source").and_then(|it| it.value.to_text());
        if source.is_none_or(|source| clean_path(&source) != ".") {
            self.calls.push(ModuleBlock::new(block));
        }
    }
}
