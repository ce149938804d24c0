//! The declarations of all files of a module, with override files applied, and those of its test files
//! and of a Terraform Stack (facts/modules 5.1, 5.2).

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Location;

use crate::eval::{ExpressionText, Variable};
use crate::scan::declaration::{DeclarationDecoder, Import, ProviderBlock, Resource};
use crate::scan::module_call::ModuleBlock;
use crate::scan::problem::{ConfigProblems, escape_for_message};
use crate::scan::required_providers;
use crate::scan::required_providers::ProviderEntry;
use crate::scan::state_location::StateLocation;
use crate::scan::syntax::{Block, Content};
use crate::scan::tool_versions::ToolVersions;
use crate::scan::unknown_block::UnknownBlock;

const RESOURCES: [&str; 4] = ["resource", "data", "ephemeral", "action"];

/// Block type, resource type and name.
pub(super) type ResourceKey = (&'static str, String, String);

/// A whole module, before its requirements are collected.
#[derive(Debug, Default)]
pub(super) struct Module {
    /// The location of the `required_providers` block in the primary files.
    required_providers_location: Option<Location>,
    pub(super) required_providers: BTreeMap<String, ProviderEntry>,
    pub(super) tool_versions: ToolVersions,
    /// The `provider` blocks, by name and alias.
    pub(super) providers: BTreeMap<(String, Option<String>), ProviderBlock>,
    pub(super) resources: BTreeMap<ResourceKey, Resource>,
    pub(super) imports: Vec<Import>,
    pub(super) calls: BTreeMap<String, ModuleBlock>,
    /// The `variable` blocks, with those of override files last.
    variable_blocks: Vec<Arc<Block>>,
    pub(super) locals: BTreeMap<String, ExpressionText>,
    /// Where the state is, if there is a backend.
    pub(super) state: Option<StateLocation>,
    pub(super) unknown_blocks: Vec<UnknownBlock>,
}

impl Module {
    pub(super) fn add_file(&mut self, content: &Content, decoder: &mut DeclarationDecoder<'_>) {
        self.state = StateLocation::from_file(content).or(self.state.take());
        self.tool_versions.add_file(content);
        self.add_unknown_blocks(content);

        for block in content.blocks("required_providers") {
            decoder.report(&block.location, "`required_providers` must be in a `terraform` block");
        }
        for block in content.blocks("terraform") {
            for required in block.content.blocks("required_providers") {
                self.add_required_providers(required, decoder);
            }
        }

        for block in content.blocks("provider") {
            let Some(provider) = decoder.provider_block(block) else {
                continue;
            };
            let key = (provider.name.clone(), provider.alias.clone());
            self.providers.insert(key, provider);
        }

        for block in resource_blocks(content) {
            self.add_resource(block, decoder);
        }
        for block in content.blocks("check").flat_map(|check| check.content.blocks("data")) {
            self.add_resource(block, decoder);
        }
        self.imports.extend(content.blocks("import").map(|block| decoder.import(block)));

        self.add_variables_and_locals(content);
        for call in content.blocks("module").map(ModuleBlock::new) {
            let name = escape_for_message(&call.name);
            let location = call.location.clone();
            if let Some(ModuleBlock { location: first, .. }) =
                self.calls.insert(call.name.clone(), call)
            {
                let text = format!(
                    "`module.{name}` is declared twice; the first declaration is at {first}"
                );
                decoder.report(&location, text);
            }
        }
    }

    fn add_unknown_blocks(&mut self, file: &Content) {
        let nested = file.blocks("terraform").flat_map(|block| &block.content.unknown_blocks);

        for block in file.unknown_blocks.iter().chain(nested) {
            // Do not log the block type. The file may be a symlink to a file with secrets
            // (promise 5).
            tracing::info!("{}: skipped a block of an unknown type", block.location);
            self.unknown_blocks.push(block.clone());
        }
    }

    /// Adds the variables and locals that static evaluation needs. Override files replace earlier
    /// ones.
    fn add_variables_and_locals(&mut self, content: &Content) {
        let variables = content.blocks.iter().filter(|block| block.kind == "variable");
        self.variable_blocks.extend(variables.cloned());

        let locals = content.blocks("locals").flat_map(|block| &block.content.attributes);
        self.locals.extend(locals.map(|local| (local.name.clone(), local.text.clone())));
    }

    /// The variables, with their override blocks applied.
    pub(super) fn variables(&self) -> BTreeMap<String, Variable> {
        let mut variables = BTreeMap::<String, Variable>::new();
        for block in &self.variable_blocks {
            let earlier_type = variables.get(&block.labels[0]).map(|earlier| earlier.ty.clone());
            let variable = variables.entry(block.labels[0].clone()).or_default();
            merge_variable_block(variable, &block.content);
            if earlier_type.is_some_and(|ty| ty != variable.ty) {
                // The tools mix the original type with the overriding type, which is not reproduced
                // here.
                variable.unsupported_reason = Some("a variable whose type is overridden");
            }
        }
        variables
    }

    /// Adds a `required_providers` block. A second block outside of override files is an error.
    fn add_required_providers(&mut self, block: &Block, decoder: &mut DeclarationDecoder<'_>) {
        if let Some(first) = &self.required_providers_location {
            let text = format!(
                "a module can have only one `required_providers` block; the first one is at {first}"
            );
            decoder.report(&block.location, text);
            return;
        }

        self.required_providers_location = Some(block.location.clone());
        self.required_providers = required_providers::read(block, decoder.tool, decoder.problems);
    }

    fn add_resource(&mut self, block: &Block, decoder: &mut DeclarationDecoder<'_>) {
        self.resources.insert(resource_key(block), decoder.resource(block));
    }

    pub(super) fn override_with(
        &mut self,
        content: &Content,
        decoder: &mut DeclarationDecoder<'_>,
    ) {
        self.tool_versions.override_with(content);
        self.add_unknown_blocks(content);
        self.state = StateLocation::from_file(content).or(self.state.take());

        for block in content.blocks("terraform") {
            for required in block.content.blocks("required_providers") {
                let entries = required_providers::read(required, decoder.tool, decoder.problems);
                self.required_providers.extend(entries);
            }
        }

        for block in content.blocks("provider") {
            if let Some(provider) = decoder.provider_block(block) {
                self.override_provider(provider);
            }
        }

        // `terraform` ignores `ephemeral` blocks in override files.
        let applies = |block: &&Block| decoder.tool == Tool::Tofu || block.kind != "ephemeral";
        let blocks: Vec<&Block> = resource_blocks(content).filter(applies).collect();
        for block in blocks {
            self.override_resource(block, decoder);
        }

        self.add_variables_and_locals(content);
        for call in content.blocks("module").map(ModuleBlock::new) {
            if let Some(base) = self.calls.get_mut(&call.name) {
                base.override_with(call);
            } else {
                let name = escape_for_message(&format!("module.{}", call.name));
                decoder.report(&call.location, format!("`{name}` does not override anything"));
            }
        }
    }

    /// Applies a `provider` block of an override file, or adds the block if it overrides none.
    fn override_provider(&mut self, later: ProviderBlock) {
        let key = (later.name.clone(), later.alias.clone());
        let base = self.providers.entry(key).or_insert_with(|| later.clone());
        base.version = later.version.or(base.version.take());
    }

    fn override_resource(&mut self, block: &Block, decoder: &mut DeclarationDecoder<'_>) {
        let later = decoder.resource(block);
        let key = resource_key(block);
        if let Some(base) = self.resources.get_mut(&key) {
            base.provider = later.provider.or(base.provider.take());
        }
    }
}

/// Adds the arguments of a `variable` block, which may be in an override file.
fn merge_variable_block(variable: &mut Variable, block: &Content) {
    let text = |name: &str| block.attribute(name).map(|attribute| attribute.text.clone());
    let is_true = |name: &str| {
        let value = block.attribute(name).map(|attribute| attribute.value.as_bool());
        // A value that is not constant may be true.
        value.map(|value| value.unwrap_or(true))
    };

    let ty = text("type").map(ExpressionText::into_type);
    variable.ty = ty.or(variable.ty.take());
    variable.default = text("default").or(variable.default.take());
    variable.is_const = is_true("const").or(variable.is_const);

    variable.is_non_nullable =
        is_true("nullable").map_or(variable.is_non_nullable, |nullable| !nullable);
    if block.attribute("nullable").is_some_and(|attribute| attribute.value.as_bool().is_none()) {
        variable.unsupported_reason =
            Some("a variable whose `nullable` is neither `true` nor `false`");
    }

    let is_sensitive = is_true("sensitive") == Some(true) || is_true("ephemeral") == Some(true);
    variable.is_sensitive |= is_sensitive;
}

fn resource_blocks(content: &Content) -> impl Iterator<Item = &Block> {
    content.blocks.iter().map(Arc::as_ref).filter(|block| RESOURCES.contains(&block.kind))
}

fn resource_key(block: &Block) -> ResourceKey {
    (block.kind, block.labels[0].clone(), block.labels[1].clone())
}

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

        let calls = file.blocks("component").chain(file.blocks("stack"));
        self.calls.extend(calls.map(ModuleBlock::new));

        for block in file.blocks("removed") {
            self.removed += 1;
            let labels = vec![format!("removed-{}", self.removed)];
            self.calls.push(ModuleBlock::new(&Block { labels, ..block.clone() }));
        }
    }
}
