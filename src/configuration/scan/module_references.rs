//! Finds the references to called modules in all expressions of a module, or to dependencies in those
//! of a Terragrunt file.

use std::collections::BTreeMap;

use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::{self, Body, Reference};

use crate::scan::json;
use crate::scan::source_file::SourceFile;

/// A reference that starts with `module.CALL` or `dependency.CALL`, outside of `try` and `can`.
pub(crate) struct ModuleReference {
    pub(crate) call: String,
    /// The steps after the name of the call. See [`Reference::steps`].
    pub(crate) steps: Vec<Option<String>>,
    pub(crate) location: Location,
}

/// The references of a module, by the part that an override file replaces: the type and the labels
/// of a top-level block, and the name of an argument or nested block in it.
pub(super) struct ModuleReferences {
    root_name: &'static str,
    by_part: BTreeMap<Vec<String>, Vec<ModuleReference>>,
}

impl ModuleReferences {
    /// Collects the references that start with `root_name`.
    pub(super) fn new(root_name: &'static str) -> Self {
        Self { root_name, by_part: BTreeMap::new() }
    }

    /// Needs a large stack. Skips a file with syntax errors, which the caller reports.
    pub(super) fn add_file(&mut self, file: &SourceFile) {
        if file.is_json() {
            json::visit_strings(file, &mut |path, text, offset| {
                let found = Reference::find_in_template(text, self.root_name);
                self.add(path, &found, |_| file.location(offset));
            });
        } else if let Ok(body) = hcl::scan(file.text()) {
            self.add_body(file, &body, &[]);
        }
    }

    pub(super) fn override_with(&mut self, file: &SourceFile) {
        let mut later = Self::new(self.root_name);
        later.add_file(file);
        self.by_part.extend(later.by_part);
    }

    pub(super) fn into_references(self) -> impl Iterator<Item = ModuleReference> {
        self.by_part.into_values().flatten()
    }

    fn add_body(&mut self, file: &SourceFile, body: &Body<'_>, path: &[&str]) {
        for argument in &body.attributes {
            let found = Reference::find_in_expression(argument.expression, self.root_name);
            let locate = |offset| file.location(argument.expression_offset + offset);
            self.add(&[path, &[argument.name]].concat(), &found, locate);
        }

        for block in &body.blocks {
            let mut path = [path, &[block.kind]].concat();
            path.extend(block.labels.iter().map(|label| &**label));
            self.add_body(file, &block.body, &path);
        }
    }

    /// Adds the references in one expression. `path` has the types and labels of the blocks around
    /// it, and the name of its argument.
    fn add(&mut self, path: &[&str], found: &[Reference<'_>], locate: impl Fn(usize) -> Location) {
        let labels = match path {
            // These hold addresses, which the tools do not evaluate.
            ["moved" | "removed", ..] | ["import", "to"] | [.., "depends_on"] => return,
            ["resource" | "data" | "ephemeral" | "action", ..] => 2,
            ["locals" | "import" | "terraform", ..] => 0,
            _ => 1,
        };
        let part = path.iter().take(labels + 2).map(|name| (*name).to_owned());
        let references = self.by_part.entry(part.collect()).or_default();

        for reference in found {
            let [Some(call), steps @ ..] = &reference.steps[..] else { continue };
            references.push(ModuleReference {
                call: (*call).to_owned(),
                steps: steps.iter().map(|step| step.map(str::to_owned)).collect(),
                location: locate(reference.offset),
            });
        }
    }
}
