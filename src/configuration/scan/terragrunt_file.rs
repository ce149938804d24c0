//! Reads a file in Terragrunt's language. All expressions are kept as text.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::fs::ReadRoot;

use crate::eval::ExpressionText;
use crate::scan::file_set::ConfigFile;
use crate::scan::parse_cache::parse_cached;
use crate::scan::problem::{ConfigProblems, ScanError};
use crate::scan::schema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Block, Content};

const HOOKS: [&str; 3] = ["before_hook", "after_hook", "error_hook"];
const MEMBERS: [&str; 2] = ["unit", "stack"];

/// The arguments of a block, by name.
pub(crate) type Expressions = BTreeMap<String, ExpressionText>;

/// The parts of a Terragrunt file that can affect which packages are required.
#[derive(Debug)]
pub(crate) struct TerragruntFile {
    pub(crate) path: PathBuf,
    /// The arguments outside of blocks, such as `inputs`.
    pub(crate) arguments: Expressions,
    pub(crate) locals: Expressions,
    pub(crate) terraform: Expressions,
    /// The lines of the arguments in the `terraform` block, by name.
    pub(crate) terraform_lines: BTreeMap<String, usize>,
    /// The hooks in the `terraform` block, each named `TYPE.LABEL`.
    pub(crate) hooks: Vec<(String, Expressions)>,
    /// The `extra_arguments` blocks in the `terraform` block, each named `TYPE.LABEL`.
    pub(crate) extra_arguments: Vec<(String, Expressions)>,
    pub(crate) remote_state: Expressions,
    pub(crate) exclude: Expressions,
    pub(crate) has_dependencies: bool,
    /// The `include` blocks with their labels, which may be empty.
    pub(crate) includes: Vec<(String, Expressions)>,
    /// The `generate` blocks with their labels.
    pub(crate) generate: Vec<(String, Expressions)>,
    /// The `unit` and `stack` blocks of a stack file, each named `TYPE.LABEL`.
    pub(crate) members: Vec<(String, Expressions)>,
    /// The blocks that `autoinclude` adds to a nested stack, by the name of that stack in `members`.
    pub(crate) added_members: BTreeMap<String, Vec<(String, Expressions)>>,
}

impl TerragruntFile {
    /// Reads the file at `path`. Needs a [large
    /// stack](provender_foundation::task::with_large_stack).
    pub(crate) fn read(path: &Path, read_root: &ReadRoot) -> Result<Self, ScanError> {
        let directory = path.parent().unwrap_or(path);
        let name = path.file_name().unwrap_or_default();
        let file = ConfigFile { name: name.to_string_lossy().into(), path: name.into() };

        let mut problems = ConfigProblems::default();
        let content = match SourceFile::read(directory, &file, Some(read_root)) {
            Ok(text) => parse_cached(&text, &schema::TERRAGRUNT, &mut problems),
            Err(problem) => {
                problems.push(*problem);
                Content::default()
            }
        };
        problems.into_result(directory)?;

        Ok(Self::new(path, &content))
    }

    fn new(path: &Path, content: &Content) -> Self {
        let merged = |kind| content.blocks(kind).flat_map(|block| &block.content.attributes);
        let labelled =
            |block: &Block| (block.labels.concat(), expressions(&block.content.attributes));

        Self {
            path: path.to_owned(),
            arguments: expressions(&content.attributes),
            locals: expressions(merged("locals")),
            terraform: expressions(merged("terraform")),
            terraform_lines: merged("terraform")
                .map(|attribute| (attribute.name.clone(), attribute.location.line))
                .collect(),
            hooks: content
                .blocks("terraform")
                .flat_map(|block| named_blocks(&block.content, &HOOKS))
                .collect(),
            extra_arguments: content
                .blocks("terraform")
                .flat_map(|block| named_blocks(&block.content, &["extra_arguments"]))
                .collect(),
            remote_state: expressions(merged("remote_state")),
            exclude: expressions(merged("exclude")),
            has_dependencies: content.blocks("dependency").next().is_some(),
            includes: content.blocks("include").map(labelled).collect(),
            generate: content.blocks("generate").map(labelled).collect(),
            members: named_blocks(content, &MEMBERS),
            added_members: content.blocks("stack").map(added_members).collect(),
        }
    }

    pub(crate) fn dir(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }
}

fn added_members(stack: &Block) -> (String, Vec<(String, Expressions)>) {
    let patches = stack.content.blocks("autoinclude");
    let added = patches.flat_map(|patch| named_blocks(&patch.content, &MEMBERS));
    (format!("stack.{}", stack.labels.concat()), added.collect())
}

fn named_blocks(content: &Content, kinds: &[&'static str]) -> Vec<(String, Expressions)> {
    let mut named = Vec::new();
    for kind in kinds {
        named.extend(content.blocks(kind).map(|block| {
            (format!("{kind}.{}", block.labels.concat()), expressions(&block.content.attributes))
        }));
    }
    named
}

fn expressions<'a>(attributes: impl IntoIterator<Item = &'a Attribute>) -> Expressions {
    attributes.into_iter().map(Attribute::to_name_and_text).collect()
}
