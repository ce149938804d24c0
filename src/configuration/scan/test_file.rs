//! Test files of a root module (facts/modules 5.1, 5.2).

use provender_foundation::address::Tool;

use crate::scan::declaration::ProviderBlock;
use crate::scan::module_call::ModuleBlock;
use crate::scan::syntax::{Block, Content};

/// The modules and providers that a test file adds to its module.
#[derive(Debug, Default)]
pub(super) struct TestFile {
    /// The modules of its `run` blocks.
    pub(super) calls: Vec<ModuleBlock>,
    /// Empty for Terraform, which does not read providers from tests.
    pub(super) providers: Vec<ProviderBlock>,
}

impl TestFile {
    /// Reads the content of the file `name`.
    pub(super) fn new(name: &str, content: &Content, tool: Tool) -> Self {
        let calls_in_run = |run: &'_ Block| -> Vec<ModuleBlock> {
            run.content
                .blocks("module")
                .map(|module| ModuleBlock::from_run_block(run, module, name))
                .collect()
        };
        let providers = match tool {
            Tool::Terraform => Vec::new(),
            Tool::Tofu => content.blocks("provider").map(ProviderBlock::new).collect(),
        };

        Self { calls: content.blocks("run").flat_map(calls_in_run).collect(), providers }
    }
}
