//! Reads the module sources of single files in memory, such as those of a commit. Nothing is
//! evaluated, and no other file is read.

use std::path::Path;

use provender_foundation::hcl;
use provender_foundation::hcl::Constant;
use provender_settings::terragrunt_names::UNIT_FILES;

use crate::eval::ExpressionText;
use crate::scan::file_set::{Syntax, is_configuration_file, is_ignored};
use crate::scan::problem::ConfigProblems;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Content};
use crate::scan::{json, native, schema};

/// What a file says about the modules that its directory uses, and about being a root module.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct FileOutline {
    /// The `source` of each `module` block, or of a Terragrunt unit. `None` if it is computed, or if
    /// the file is invalid.
    pub sources: Vec<Option<String>>,
    /// Whether the file has a `backend` or `cloud` block.
    pub has_backend: bool,
    pub has_provider_block: bool,
    /// Whether the file is that of a Terragrunt unit.
    pub is_unit: bool,
    /// Whether the unit includes another file, which may have its source.
    pub has_include: bool,
}

impl FileOutline {
    /// Whether a file with this name has an outline.
    pub fn accepts(name: &str) -> bool {
        (is_configuration_file(name) && !is_ignored(name)) || UNIT_FILES.contains(&name)
    }

    /// Reads the content of the file `name`. Needs a [large
    /// stack](provender_foundation::task::with_large_stack).
    pub fn parse(name: &str, bytes: &[u8]) -> Self {
        let is_unit = UNIT_FILES.contains(&name);
        let schema = if is_unit { &schema::TERRAGRUNT } else { &schema::CONFIGURATION };
        let path = Path::new(name);
        let is_json = path.extension().is_some_and(|extension| extension == "json");
        let syntax = if is_json { Syntax::Json } else { Syntax::Native };

        let mut problems = ConfigProblems::default();
        let content = match SourceFile::from_bytes(path, syntax, bytes) {
            Ok(file) if is_json => json::read(&file, schema, &mut problems),
            Ok(file) => native::parse(&file, schema, &mut problems),
            Err(problem) => {
                problems.push(*problem);
                Content::default()
            }
        };

        let calls = content.blocks(if is_unit { "terraform" } else { "module" });
        let sources = calls.filter_map(|block| block.content.attribute("source"));
        let mut sources: Vec<_> = sources.map(literal_text).collect();
        if !problems.is_empty() {
            sources.push(None);
        }

        let mut settings = content.blocks("terraform").flat_map(|block| &block.content.blocks);
        Self {
            sources,
            has_backend: settings.any(|block| matches!(block.kind, "backend" | "cloud")),
            has_provider_block: content.blocks("provider").next().is_some(),
            is_unit,
            has_include: content.blocks("include").next().is_some(),
        }
    }
}

/// The value of an argument, unless it is computed. The arguments of a unit are not yet parsed.
fn literal_text(attribute: &Attribute) -> Option<String> {
    attribute.value.to_text().or_else(|| {
        let ExpressionText::Native(text) = &attribute.text else { return None };
        Constant::evaluate(&hcl::parse_expression(text).ok()?).to_text()
    })
}
