//! Reads the inputs, outputs and providers of a module, for its documentation and for comparing
//! two of its versions.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::fs::ReadRoot;
use provender_foundation::hcl::{Constant, MAX_CONFIG_BYTES};
use provender_foundation::task::with_large_stack;
use provender_foundation::version::VersionConstraints;

use crate::eval::ExpressionText;
use crate::scan::declaration::DeclarationDecoder;
use crate::scan::file_set::{FileSet, ModuleKind, is_ignored};
use crate::scan::module::Module;
use crate::scan::parse_cache::parse;
use crate::scan::problem::ConfigProblems;
use crate::scan::required_providers::member;
use crate::scan::requirements::RequirementCollector;
use crate::scan::schema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::Content;

/// The directory of a module in a package, which may be temporary.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ModuleFiles {
    pub dir: PathBuf,
    pub package: ReadRoot,
}

/// The declarations of one module, with override files applied. Nothing is evaluated.
#[derive(Debug, Default)]
pub struct ModuleInterface {
    pub inputs: BTreeMap<String, DeclaredValue>,
    pub outputs: BTreeMap<String, DeclaredValue>,
    /// The required providers, including those that resources only imply, but not computed ones.
    /// Addresses have the default host of the tool.
    pub providers: BTreeMap<ProviderAddr, VersionConstraints>,
    /// The `configuration_aliases` that a call has to pass, such as `aws.west`, by the local name
    /// of their provider.
    pub provider_aliases: BTreeMap<String, BTreeSet<String>>,
    /// The first error in the files, with its location. The other fields may then be incomplete.
    pub problem: Option<String>,
}

/// A `variable` or `output` block.
#[derive(Debug, Default)]
pub struct DeclaredValue {
    pub description: Option<String>,
    /// The `type` expression as written.
    pub ty: Option<String>,
    /// The `default` expression as written. An input without a default is required.
    pub default: Option<String>,
    pub is_sensitive: bool,
    /// The message of the `deprecated` argument.
    pub deprecation: Option<String>,
}

impl ModuleInterface {
    /// The tool whose rules apply in [`Self::parse`]. OpenTofu reads the files of both tools.
    pub const TOOL: Tool = Tool::Tofu;

    /// Reads the contents of one directory's files, by name. Blocks the thread.
    ///
    /// Fails if no thread can be started. Invalid files are not an error.
    pub fn parse(files: BTreeMap<String, Vec<u8>>) -> io::Result<Self> {
        with_large_stack(move || Self::parse_files(files, Self::TOOL))
    }

    /// Reads the files that `tool` would read in a module on disk. Blocks the thread.
    ///
    /// Fails if a file cannot be read, or is a symlink out of the package.
    pub fn read(module: &ModuleFiles, tool: Tool) -> io::Result<Self> {
        Self::read_with(module, tool, BTreeMap::new())
    }

    /// Like [`Self::read`], with further `files` that are not on disk, by their names.
    pub(crate) fn read_with(
        module: &ModuleFiles,
        tool: Tool,
        mut files: BTreeMap<String, Vec<u8>>,
    ) -> io::Result<Self> {
        let set = FileSet::list(&module.dir, tool, ModuleKind::Child)?;
        for file in set.primary.into_iter().chain(set.overrides) {
            let bytes = module.package.read_capped(&module.dir.join(file.path), MAX_CONFIG_BYTES);
            files.insert(file.name, bytes.map_err(io::Error::other)?);
        }
        with_large_stack(move || Self::parse_files(files, tool))
    }

    fn parse_files(mut files: BTreeMap<String, Vec<u8>>, tool: Tool) -> Self {
        let names = files.keys().filter(|name| !is_ignored(name));
        let names: Vec<_> = names.map(|name| (name.clone(), PathBuf::from(name))).collect();
        let set = FileSet::from_names(&names, tool, ModuleKind::Child);

        let mut interface = Self::default();
        let mut module = Module::default();
        let mut problems = ConfigProblems::default();
        for (index, file) in set.primary.iter().chain(&set.overrides).enumerate() {
            let bytes = files.remove(&file.name).unwrap_or_default();
            let source = SourceFile::from_bytes(&file.path, &bytes);
            let Some(source) = problems.record(source) else { continue };

            // Bypass the parse cache: a server would fill it with files that it never reads again.
            interface.add_values(&parse(&source, &schema::INTERFACE, &mut problems));

            let content = parse(&source, &schema::CONFIGURATION, &mut problems);
            interface.add_provider_aliases(&content);

            let mut decoder = DeclarationDecoder { tool, problems: &mut problems };
            if index < set.primary.len() {
                module.add_file(&content, &mut decoder);
            } else {
                module.override_with(&content, &mut decoder);
            }
        }

        let collector = RequirementCollector::new(&module, tool, &mut problems);
        interface.providers = collector.requirements.providers;
        if let Err(error) = problems.into_result(Path::new(".")) {
            interface.problem = error.problems().first().map(ToString::to_string);
        }
        interface
    }

    fn add_values(&mut self, file: &Content) {
        for (kind, values) in [("variable", &mut self.inputs), ("output", &mut self.outputs)] {
            for block in file.blocks(kind) {
                values.entry(block.labels[0].clone()).or_default().merge(&block.content);
            }
        }
    }

    /// An entry in an override file replaces the whole entry.
    fn add_provider_aliases(&mut self, file: &Content) {
        let blocks = file.blocks("terraform");
        let blocks = blocks.flat_map(|block| block.content.blocks("required_providers"));
        for entry in blocks.flat_map(|block| &block.content.attributes) {
            self.provider_aliases.insert(entry.name.clone(), configuration_aliases(&entry.value));
        }
    }
}

fn configuration_aliases(requirement: &Constant) -> BTreeSet<String> {
    let Constant::Object(members) = requirement else { return BTreeSet::new() };
    let Some(Constant::List(aliases)) = member(members, "configuration_aliases") else {
        return BTreeSet::new();
    };
    aliases.iter().filter_map(|alias| Some(alias.reference_names()?.join("."))).collect()
}

impl DeclaredValue {
    /// A block in an override file replaces only the arguments that it has.
    fn merge(&mut self, block: &Content) {
        if let Some(description) = block.attribute("description") {
            self.description = description.value.to_text();
        }
        if let Some(ty) = block.attribute("type") {
            self.ty = as_written(&ty.text.clone().into_type());
        }
        if let Some(default) = block.attribute("default") {
            self.default = as_written(&default.text);
        }
        if let Some(sensitive) = block.attribute("sensitive") {
            self.is_sensitive = sensitive.value.to_text().as_deref() != Some("false");
        }
        if let Some(deprecated) = block.attribute("deprecated") {
            self.deprecation = deprecated.value.to_text();
        }
    }
}

/// The text of an expression, without the indentation of its block.
fn as_written(expression: &ExpressionText) -> Option<String> {
    let (ExpressionText::Native(text) | ExpressionText::Json(text, _)) = expression else {
        return None;
    };

    let indentation = |line: &str| line.len() - line.trim_ascii_start().len();
    let later_lines = text.lines().skip(1).filter(|line| !line.trim().is_empty());
    let common = later_lines.map(indentation).min().unwrap_or(0);

    let lines: Vec<_> = text.lines().map(|line| &line[indentation(line).min(common)..]).collect();
    Some(lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(files: &[(&str, &str)]) -> ModuleInterface {
        let files = files.iter().map(|&(name, text)| (name.to_owned(), text.as_bytes().to_vec()));
        ModuleInterface::parse(files.collect()).unwrap()
    }

    #[test]
    fn both_syntaxes_give_the_same_input() {
        let native = "variable \"a\" {\n  type = list(number)\n  default = [\n    1\n  ]\n  \
            description = <<-E\n    Ports\n  E\n}\n";
        let json = r#"{"variable": {"a": {
            "type": "list(number)",
            "description": "Ports\n",
            "default": [
              1
            ]
        }}}"#;

        for file in [("a.tf", native), ("a.tofu", native), ("a.tf.json", json)] {
            let interface = parse(&[file]);
            let input = &interface.inputs["a"];

            assert_eq!(input.ty.as_deref(), Some("list(number)"), "{file:?}");
            assert_eq!(input.default.as_deref(), Some("[\n  1\n]"), "{file:?}");
            assert_eq!(input.description.as_deref(), Some("Ports\n"), "{file:?}");
        }
    }

    #[test]
    fn files_are_selected_and_merged_as_by_the_tool() {
        let interface = parse(&[
            (".hidden.tf", "variable \"hidden\" {}"),
            ("a_override.tf", "variable \"a\" { default = 2 }"),
            ("main.tf", "variable \"shadowed\" {}"),
            ("main.tofu", "variable \"a\" {\n  type = number\n  default = 1\n}"),
        ]);

        assert_eq!(interface.inputs.len(), 1);
        assert_eq!(interface.inputs["a"].ty.as_deref(), Some("number"));
        assert_eq!(interface.inputs["a"].default.as_deref(), Some("2"));
    }

    #[test]
    fn invalid_file_does_not_hide_the_others() {
        let interface = parse(&[
            ("broken.tf", "variable {"),
            ("main.tf", "resource \"random_id\" \"a\" {}\noutput \"id\" { sensitive = true }"),
        ]);

        assert!(interface.outputs["id"].is_sensitive);
        assert_eq!(interface.providers.keys().next().unwrap().ty(), "random");
        assert!(interface.problem.unwrap().starts_with("broken.tf:1"));
    }
}
