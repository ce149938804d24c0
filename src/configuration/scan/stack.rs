//! The providers and components in the files of a Terraform Stack.

use provender_foundation::address::Tool;

use crate::scan::module_call::ModuleBlock;
use crate::scan::problem::ConfigProblems;
use crate::scan::required_providers::{self, ProviderEntry};
use crate::scan::syntax::{Block, Content};

/// The declarations of a Terraform Stack. Components and embedded stacks count as module calls.
#[derive(Debug, Default)]
pub(super) struct Stack {
    pub(super) providers: Vec<ProviderEntry>,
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
            self.calls.push(ModuleBlock::new(block));
        }

        for block in file.blocks("removed") {
            self.removed += 1;
            let labels = vec![format!("removed-{}", self.removed)];
            self.calls.push(ModuleBlock::new(&Block { labels, ..block.clone() }));
        }
    }
}
