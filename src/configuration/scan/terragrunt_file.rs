//! Reads a file in Terragrunt's language. All expressions are kept as text.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::Location;
use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::key_lines;

use crate::eval::{ExpressionText, Variable};
use crate::scan::file_set::ConfigFile;
use crate::scan::module_references::{ModuleReference, ModuleReferences};
use crate::scan::parse_cache::parse_cached;
use crate::scan::problem::{ConfigProblem, ConfigProblems, ScanError};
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
    /// The line of `inputs`, or 1 if there are none.
    pub(crate) inputs_line: usize,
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
    /// The `dependency` blocks with their labels.
    pub(crate) dependencies: Vec<(String, Expressions)>,
    /// The `include` blocks with their labels, which may be empty.
    pub(crate) includes: Vec<(String, Expressions)>,
    /// The `generate` blocks with their labels.
    pub(crate) generate: Vec<(String, Expressions)>,
    /// The `unit` and `stack` blocks of a stack file.
    pub(crate) members: Vec<MemberBlock>,
    /// The declarations of the `values` block, if there is one.
    pub(crate) values: Option<BTreeMap<String, Variable>>,
    /// The type of a block that this program does not know. It may change the inputs and the values.
    pub(crate) unknown_block: Option<String>,
}

/// A `unit` or `stack` block.
#[derive(Debug)]
pub(crate) struct MemberBlock {
    /// `TYPE.LABEL`
    pub(crate) name: String,
    pub(crate) arguments: Expressions,
    pub(crate) expansion: Option<Expressions>,
    /// The `autoinclude` block, which Terragrunt writes as a file into the generated directory.
    pub(crate) autoinclude: Option<TerragruntFile>,
    /// The type of a nested block that this program does not know.
    pub(crate) unknown_block: Option<String>,
}

impl TerragruntFile {
    /// Reads the file at `path`. Needs a [large
    /// stack](provender_foundation::task::with_large_stack).
    pub(crate) fn read(path: &Path, read_root: &ReadRoot) -> Result<Self, ScanError> {
        let directory = path.parent().unwrap_or(path);

        let mut problems = ConfigProblems::default();
        let content = match problems.record(read_text(path, read_root)) {
            Some(text) => parse_cached(&text, &schema::TERRAGRUNT, &mut problems),
            None => Content::default(),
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
            inputs_line: content.attribute("inputs").map_or(1, |inputs| inputs.location.line),
            locals: expressions(merged("locals")),
            terraform: expressions(merged("terraform")),
            terraform_lines: merged("terraform")
                .map(|attribute| (attribute.name.clone(), attribute.location.line))
                .collect(),
            hooks: blocks_in_terraform(content, &HOOKS),
            extra_arguments: blocks_in_terraform(content, &["extra_arguments"]),
            remote_state: expressions(merged("remote_state")),
            exclude: expressions(merged("exclude")),
            dependencies: content.blocks("dependency").map(labelled).collect(),
            includes: content.blocks("include").map(labelled).collect(),
            generate: content.blocks("generate").map(labelled).collect(),
            members: (MEMBERS.iter().flat_map(|kind| content.blocks(kind)))
                .map(|block| MemberBlock::new(path, block))
                .collect(),
            values: (content.blocks("values").next())
                .map(|block| block.content.blocks("value").map(declared_value).collect()),
            unknown_block: unknown_block(content),
        }
    }

    pub(crate) fn dir(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    /// Reads the file again, for its references to `dependency` blocks. Needs a large stack.
    pub(crate) fn dependency_references(
        &self,
        read_root: &ReadRoot,
    ) -> impl Iterator<Item = ModuleReference> {
        let mut references = ModuleReferences::new("dependency");
        if let Ok(text) = read_text(&self.path, read_root) {
            references.add_file(&text);
        }
        references.into_references()
    }

    /// Pairs each of `names` with the line of its key in `inputs`, or with that of `inputs` itself if
    /// the key is written elsewhere.
    pub(crate) fn locate_inputs<'n>(
        &self,
        names: impl Iterator<Item = &'n str>,
    ) -> Vec<(String, Location)> {
        let mut keys = BTreeMap::new();
        if let Some(ExpressionText::Native(text)) = self.arguments.get("inputs") {
            keys = key_lines(text);
        }

        let line = |name: &str| self.inputs_line + keys.get(name).copied().unwrap_or(0);
        names.map(|name| (name.to_owned(), Location::new(&self.path, line(name)))).collect()
    }

    /// The arguments of the file and of its blocks that can decide packages, by the name of their block.
    pub(crate) fn settings(&self) -> impl Iterator<Item = (&str, &Expressions)> {
        let named = self.generate.iter().chain(&self.hooks).chain(&self.extra_arguments);
        let members = self.members.iter().map(|member| (&*member.name, &member.arguments));

        let unnamed = [("", &self.arguments), ("terraform", &self.terraform)];
        unnamed.into_iter().chain(named.map(|(name, block)| (&**name, block))).chain(members)
    }
}

impl MemberBlock {
    fn new(path: &Path, block: &Block) -> Self {
        let nested = |kind| block.content.blocks(kind).next().map(|nested| &nested.content);

        Self {
            name: format!("{}.{}", block.kind, block.labels.concat()),
            arguments: expressions(&block.content.attributes),
            expansion: nested("expansion").map(|content| expressions(&content.attributes)),
            autoinclude: nested("autoinclude").map(|content| TerragruntFile::new(path, content)),
            unknown_block: block.content.unknown_blocks.first().map(|block| block.kind.clone()),
        }
    }
}

fn read_text(path: &Path, read_root: &ReadRoot) -> Result<SourceFile, Box<ConfigProblem>> {
    let name = path.file_name().unwrap_or_default();
    let file = ConfigFile { name: name.to_string_lossy().into(), path: name.into() };
    SourceFile::read(path.parent().unwrap_or(path), &file, Some(read_root))
}

fn declared_value(block: &Block) -> (String, Variable) {
    let text = |name| block.content.attribute(name).map(|attribute| attribute.text.clone());
    let nullable = block.content.attribute("nullable").and_then(|own| own.value.as_bool());

    let variable = Variable {
        ty: text("type").map(ExpressionText::into_type),
        default: text("default"),
        is_non_nullable: nullable != Some(true),
        ..Variable::default()
    };
    (block.labels.concat(), variable)
}

/// The type of the first unknown block, which is `variables` only if there is no other. In the JSON
/// syntax, any other object may be one.
fn unknown_block(content: &Content) -> Option<String> {
    let nested = ["terraform", "values"].into_iter().flat_map(|kind| content.blocks(kind));
    let bodies = [content].into_iter().chain(nested.map(|block| &block.content));
    let blocks = bodies.flat_map(|body| &body.unknown_blocks).map(|block| &block.kind);

    let is_object = |json: &str| json.trim_start_matches('[').trim_start().starts_with('{');
    let objects = content.attributes.iter().filter(|Attribute { name, text, .. }| {
        matches!(text, ExpressionText::Json(json, _) if is_object(json))
            && name != "inputs"
            && !schema::UNUSED_TERRAGRUNT_BLOCKS.contains(&&**name)
    });
    blocks
        .chain(objects.map(|attribute| &attribute.name))
        .min_by_key(|kind| *kind == "variables")
        .cloned()
}

/// The blocks of these `kinds` in the `terraform` blocks of a file, each named `TYPE.LABEL`.
fn blocks_in_terraform(content: &Content, kinds: &[&str]) -> Vec<(String, Expressions)> {
    let mut named = Vec::new();
    for terraform in content.blocks("terraform") {
        for block in kinds.iter().flat_map(|kind| terraform.content.blocks(kind)) {
            let name = format!("{}.{}", block.kind, block.labels.concat());
            named.push((name, expressions(&block.content.attributes)));
        }
    }
    named
}

fn expressions<'a>(attributes: impl IntoIterator<Item = &'a Attribute>) -> Expressions {
    attributes.into_iter().map(Attribute::to_name_and_text).collect()
}
