//! `generate` blocks: files that Terragrunt writes beside the module's own files.
//!
//! Most of them configure a provider with a region or a secret, which is often unknown here but
//! affects no requirement. Such a part of a template is replaced with a placeholder.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::clean_path;
use provender_foundation::hcl::{self, Block, Expression, TemplatePart};

use crate::eval::{EvalError, Value, expect_string};
use crate::lockfile::LOCK_FILE_NAME;
use crate::scan::Expressions;
use crate::terragrunt::scope::{Scope, optional_text};

/// The suffixes of the files that can affect requirements. Each may be followed by `.json`.
const SUFFIXES: [&str; 5] = [".tf", ".tofu", ".tfvars", ".tftest.hcl", ".tofutest.hcl"];

/// Replaces an unknown part of a template. It is valid both in a string and as an expression.
const PLACEHOLDER: &str = "provender_unknown_";

/// A generated file that the tool reads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The label of the block.
    pub name: String,
    /// The file that has the block.
    pub declared_in: PathBuf,
    /// A clean path below the module's directory, separated by `/`.
    pub(crate) path: String,
    pub(crate) if_exists: IfExists,
    /// The text of the file. Unknown values that affect no requirement are replaced by
    /// placeholders.
    pub(crate) contents: String,
}

/// What happens if the module or the unit has a file at the same path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IfExists {
    /// The generated file wins. Also used for the `if_exists` values that make Terragrunt fail if
    /// the file exists.
    Overwrite,
    Skip,
}

/// The file that a `generate` block writes; `None` if the block is disabled, or the file cannot
/// affect requirements.
type GenerateResult = Result<Option<GeneratedFile>, EvalError>;

/// The `generate` blocks of a file, and the members of its argument `generate`, by label.
pub(super) fn generated_files(scope: &Scope<'_>) -> Vec<(String, GenerateResult)> {
    let from_block = |(label, block): &(String, Expressions)| {
        let argument = |name: &str| match scope.text(&format!("generate.{label}"), block, name, 0) {
            Err(reason) if name == "contents" => {
                partial_contents(scope, block).map(Some).ok_or(reason)
            }
            text => text,
        };
        (label.clone(), decode(label, &scope.file.path, argument))
    };
    let mut files: Vec<_> = scope.file.generate.iter().map(from_block).collect();

    if scope.file.arguments.contains_key("generate") {
        match scope.argument(&["generate"], 0) {
            Ok(value) => files.extend(from_argument(&value, &scope.file.path)),
            Err(reason) => files.push((String::new(), Err(reason))),
        }
    }

    files
}

fn from_argument(value: &Value, declared_in: &Path) -> Vec<(String, GenerateResult)> {
    let blocks = value.as_mapping().into_iter().flat_map(|(_, blocks)| blocks);
    let files = blocks.map(|(label, block)| {
        let argument = |name: &str| {
            let value = block.as_mapping().and_then(|(_, arguments)| arguments.get(name));
            value.map_or(Ok(None), optional_text)
        };
        (label.to_string(), decode(label, declared_in, argument))
    });
    files.collect()
}

fn decode(
    label: &str,
    declared_in: &Path,
    argument: impl Fn(&str) -> Result<Option<Arc<str>>, EvalError>,
) -> GenerateResult {
    let has = |name, value| argument(name).map(|text| text.as_deref() == Some(value));
    let required =
        |name| argument(name)?.ok_or_else(|| EvalError::Invalid(format!("`{name}` is missing")));

    let path = clean_path(&required("path")?);
    let stem = path.strip_suffix(".json").unwrap_or(&path);
    if path != LOCK_FILE_NAME && !SUFFIXES.iter().any(|suffix| stem.ends_with(suffix)) {
        return Ok(None);
    }

    let (if_exists, contents) = if !has("disable", "true")? {
        let if_exists =
            if has("if_exists", "skip")? { IfExists::Skip } else { IfExists::Overwrite };
        (if_exists, required("contents")?.to_string())
    } else if has("if_disabled", "remove")? {
        (IfExists::Overwrite, empty_contents(&path))
    } else {
        return Ok(None);
    };
    if path.starts_with('/') || path.starts_with("../") || path.contains(['\\', ':']) {
        return Err(EvalError::Unsupported("a file outside the module"));
    }

    let declared_in = declared_in.to_owned();
    Ok(Some(GeneratedFile { name: label.to_owned(), declared_in, path, if_exists, contents }))
}

/// The text that has the same effect as removing the file at `path`.
pub(super) fn empty_contents(path: &str) -> String {
    let is_json = Path::new(path).extension().is_some_and(|extension| extension == "json");
    if is_json { "{}" } else { "" }.to_owned()
}

/// The template in `contents` with placeholders, if none of them can affect a requirement.
fn partial_contents(scope: &Scope<'_>, block: &Expressions) -> Option<Arc<str>> {
    let limit = &scope.context.limit;
    let Expression::Template(parts) = block.get("contents")?.parse(limit).ok()? else {
        return None;
    };

    let mut text = String::new();
    for (index, part) in parts.into_iter().enumerate() {
        // The empty literal makes HCL convert the value to a string, which it does not do for a
        // lone interpolation.
        let template = Expression::Template(vec![TemplatePart::Literal("".into()), part]);
        let starts_line = || text.trim_end_matches([' ', '\t']).ends_with('\n');
        let part = match scope.evaluate(&template, &[], 0).and_then(|value| expect_string(&value)) {
            Ok(part) => part.to_string(),
            Err(EvalError::TooLarge) => return None,
            // An unknown part at the start of a line stands for whole arguments or blocks.
            Err(_) if starts_line() => format!("{PLACEHOLDER}{index} = null\n"),
            Err(_) => format!("{PLACEHOLDER}{index}"),
        };
        text.push_str(&part);
    }

    let harmless: usize = hcl::scan(&text).ok()?.blocks.iter().map(harmless_placeholders).sum();
    (harmless == placeholders(&text)).then(|| text.into())
}

/// The number of placeholders in a top-level block that cannot affect a requirement.
fn harmless_placeholders(block: &Block<'_>) -> usize {
    let arguments = block.body.attributes.iter();
    let blocks = block.body.blocks.iter();
    let texts: Vec<&str> = match block.kind {
        "provider" | "resource" | "data" | "output" => arguments
            .filter(|argument| !["alias", "provider", "version"].contains(&argument.name))
            .flat_map(|argument| [argument.name, argument.expression])
            .chain(blocks.map(|inner| inner.text))
            .collect(),
        "terraform" => arguments
            .map(|argument| argument.expression)
            .chain(
                blocks.filter(|inner| inner.kind != "required_providers").map(|inner| inner.text),
            )
            .collect(),
        _ => Vec::new(),
    };

    texts.into_iter().map(placeholders).sum()
}

fn placeholders(text: &str) -> usize {
    text.matches(PLACEHOLDER).count()
}
