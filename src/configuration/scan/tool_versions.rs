//! The versions of the tool that a module allows.

use provender_foundation::address::Tool;
use provender_foundation::version::ModuleConstraints;

use crate::scan::file_set::strip_any_suffix;
use crate::scan::syntax::{Attribute, Content};

/// The constraints of one module on the version of Terraform or OpenTofu. Invalid constraints are
/// ignored here; the tools report them.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct ToolVersions {
    /// Each `required_version` in a file that both tools read.
    shared: Vec<ModuleConstraints>,
    /// Each `required_version` in a `.tofu` file.
    tofu_files: Vec<ModuleConstraints>,
    /// The constraints on OpenTofu in `language` blocks; `None` without such a block.
    language: Option<Vec<ModuleConstraints>>,
}

impl ToolVersions {
    pub(super) fn add_file(&mut self, content: &Content) {
        for argument in required_versions(content) {
            let file = argument.location.file.to_string_lossy();
            let is_tofu_file = strip_any_suffix(&file, &[".tofu", ".tofu.json"]).is_some();

            let list = if is_tofu_file { &mut self.tofu_files } else { &mut self.shared };
            list.extend(parse(argument));
        }

        for language in content.blocks("language") {
            let blocks = language.content.blocks("compatible_with");
            let constraints =
                blocks.filter_map(|block| parse(block.content.attribute("opentofu")?));
            self.language.get_or_insert_default().extend(constraints);
        }
    }

    /// A `required_version` in an override file replaces all earlier ones.
    pub(super) fn override_with(&mut self, content: &Content) {
        if required_versions(content).any(|argument| parse(argument).is_some()) {
            self.shared.clear();
            self.tofu_files.clear();
        }
        self.add_file(content);
    }

    /// The constraints that `tool` obeys in this module of the root module `root`.
    ///
    /// OpenTofu 1.12 added `language`, and ignores `required_version` in `.tf` files. A `language`
    /// block in this module or in `root` rules out older releases, so that rule then applies.
    pub(crate) fn constraints(&self, tool: Tool, root: Option<&Self>) -> Vec<ModuleConstraints> {
        if tool == Tool::Terraform {
            return self.shared.clone();
        }

        let has_language =
            self.language.is_some() || root.is_some_and(|root| root.language.is_some());
        let shared = if has_language { &[][..] } else { &self.shared };
        shared
            .iter()
            .chain(&self.tofu_files)
            .chain(self.language.iter().flatten())
            .cloned()
            .collect()
    }
}

fn required_versions(content: &Content) -> impl Iterator<Item = &Attribute> {
    content.blocks("terraform").filter_map(|block| block.content.attribute("required_version"))
}

fn parse(argument: &Attribute) -> Option<ModuleConstraints> {
    argument.value.to_text()?.parse().ok()
}
