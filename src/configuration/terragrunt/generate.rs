//! `generate` blocks: files that Terragrunt writes beside the module's own files.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::clean_path;

use crate::eval::{EvalError, Value};
use crate::lockfile::LOCK_FILE_NAME;
use crate::scan::Expressions;
use crate::terragrunt::partial_contents::partial_contents;
use crate::terragrunt::scope::{Scope, optional_text};

/// The suffixes of the files that can affect requirements. Each may be followed by `.json`.
const SUFFIXES: [&str; 5] = [".tf", ".tofu", ".tfvars", ".tftest.hcl", ".tofutest.hcl"];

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
