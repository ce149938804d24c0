//! Reads what a module uses of the modules that it calls: their inputs, provider configurations and
//! outputs (facts/modules 5.6).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Location;
use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::{Constant, Expression};
use provender_foundation::task::with_large_stack;

use crate::eval::{
    CostLimit, EvalError, EvalResult, Evaluator, ExpressionText, FileAccess, ReferenceResolver,
    TypeChange, Unknown, Value, ValueChanges,
};
use crate::scan::file_set::{FileSet, ModuleKind};
use crate::scan::module_call::input_arguments;
use crate::scan::module_references::{ModuleReference, ModuleReferences};
use crate::scan::parse_cache::parse_cached;
use crate::scan::problem::{ConfigProblems, ScanError};
use crate::scan::schema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Block};

/// What one `module` block or Terragrunt unit uses of its module, with override files applied.
#[derive(Debug, Default)]
pub struct CallUsage {
    /// The inputs that it sets. One that several files set appears for each.
    pub inputs: Vec<(String, Location)>,
    /// The values of the inputs, as far as they are known. An input has several only if Terragrunt
    /// merges them deeply.
    pub(crate) values: BTreeMap<String, Vec<(Value, Location)>>,
    /// The provider configurations that it passes, as the called module names them.
    pub providers: BTreeSet<String>,
    /// The outputs that the calling module reads outside of `try` and `can`.
    pub outputs: Vec<(String, Location)>,
    /// Whether it may set more inputs or providers, whose names cannot be computed.
    pub is_incomplete: bool,
    /// Whether it has `count` or `for_each`.
    pub(crate) has_instances: bool,
    /// Whether the values reach the tool as text, as the inputs of a unit do.
    pub(crate) passes_text: bool,
}

impl CallUsage {
    /// Reads the `module` blocks in `dir`, by name. Blocks the thread.
    ///
    /// Fails if a file is unreadable or invalid.
    pub fn read_all(
        dir: &Path,
        repository: &ReadRoot,
        tool: Tool,
    ) -> Result<BTreeMap<String, Self>, ScanError> {
        let unreadable = |source| ScanError::Directory { directory: dir.to_owned(), source };
        let files = FileSet::list(dir, tool, ModuleKind::Child).map_err(unreadable)?;

        let mut problems = ConfigProblems::default();
        let calls = with_large_stack(|| read_files(dir, &files, repository, &mut problems));
        problems.into_result(dir)?;
        calls.map_err(unreadable)
    }

    /// What `change` does to the input `name`, for each place that sets it. Needs a large stack.
    pub fn value_changes(&self, name: &str, change: &TypeChange) -> Vec<(ValueChanges, &Location)> {
        let values = self.values.get(name).map_or(&[][..], Vec::as_slice);

        let mut all = Vec::new();
        for (value, location) in values {
            let mut changes = if self.passes_text {
                change.apply_to_text(name, value)
            } else {
                change.apply(name, value)
            };
            // The other values may supply what this one lacks.
            if values.len() > 1 {
                changes.missing.clear();
            }
            all.push((changes, location));
        }
        all
    }

    fn add_block(&mut self, block: &Block, locals: &Locals) {
        for Attribute { name, text, location, .. } in input_arguments(block) {
            self.inputs.push((name.clone(), location.clone()));

            let value = locals.evaluate(name, text, &[], 0);
            let value = value.unwrap_or_else(|reason| Unknown::Any(reason).into());
            self.values.insert(name.clone(), vec![(value, location.clone())]);
        }

        let content = &block.content;
        self.has_instances |=
            content.attribute("count").or(content.attribute("for_each")).is_some();

        if let Some(argument) = content.attribute("providers") {
            let providers = passed_providers(argument);
            self.is_incomplete = providers.is_none();
            self.providers = providers.unwrap_or_default();
        }
    }

    fn add_reference(&mut self, reference: ModuleReference) {
        let mut steps = reference.steps.into_iter().peekable();
        // A splat also works on a call without instances.
        if self.has_instances || steps.peek() == Some(&None) {
            steps.next();
        }

        if let Some(Some(output)) = steps.next() {
            self.outputs.push((output, reference.location));
        }
    }
}

/// The locals of a module. Every other name is unknown, and no file is read.
#[derive(Default)]
struct Locals {
    texts: BTreeMap<String, ExpressionText>,
    limit: CostLimit,
}

impl Locals {
    /// The part at `path` of the expression `text`, which defines `name`.
    fn evaluate(
        &self,
        name: &str,
        text: &ExpressionText,
        path: &[&str],
        depth: usize,
    ) -> EvalResult {
        let files = FileAccess::default();
        let evaluator = Evaluator::new(self, &files, &self.limit).with_unknown_values(name);
        evaluator.evaluate_part(&text.parse(&self.limit)?, path, depth)
    }
}

impl ReferenceResolver for Locals {
    fn resolve(&self, root: &str, path: &[&str], depth: usize) -> EvalResult {
        if let ("local", [name, rest @ ..]) = (root, path)
            && let Some(text) = self.texts.get(*name)
        {
            return self.evaluate(name, text, rest, depth);
        }
        Err(EvalError::not_static(root, path))
    }

    fn allows_unknown_keys(&self) -> bool {
        true
    }
}

fn read_files(
    dir: &Path,
    files: &FileSet,
    repository: &ReadRoot,
    problems: &mut ConfigProblems,
) -> BTreeMap<String, CallUsage> {
    let mut blocks = Vec::new();
    let mut locals = Locals::default();
    let mut references = ModuleReferences::new("module");

    for (index, file) in files.primary.iter().chain(&files.overrides).enumerate() {
        let source = match SourceFile::read(dir, file, Some(repository)) {
            Ok(source) => source,
            Err(problem) => {
                problems.push(*problem);
                continue;
            }
        };

        let content = parse_cached(&source, &schema::CONFIGURATION, problems);
        let own_locals = content.blocks("locals").flat_map(|block| &block.content.attributes);
        locals.texts.extend(own_locals.map(Attribute::to_name_and_text));
        blocks.extend(content.blocks("module").cloned());

        if index < files.primary.len() {
            references.add_file(&source);
        } else {
            references.override_with(&source);
        }
    }

    let mut calls = BTreeMap::<String, CallUsage>::new();
    for block in &blocks {
        // One large call must not use up the limit of the others.
        locals.limit = CostLimit::default();
        calls.entry(block.labels[0].clone()).or_default().add_block(block, &locals);
    }

    for reference in references.into_references() {
        if let Some(call) = calls.get_mut(&reference.call) {
            call.add_reference(reference);
        }
    }
    calls
}

/// The keys of a `providers` argument; `None` if it has an unknown form.
fn passed_providers(argument: &Attribute) -> Option<BTreeSet<String>> {
    let Ok(Expression::Object(members)) = argument.text.parse(&CostLimit::default()) else {
        return None;
    };
    let keys = members.iter().map(|(key, _)| Constant::evaluate(key).reference_names());
    keys.map(|names| Some(names?.join("."))).collect()
}
