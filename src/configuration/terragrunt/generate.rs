//! `generate` blocks: files that Terragrunt writes beside the module's own files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_foundation::address::clean_path;
use provender_foundation::fs::to_slash_string;

use crate::eval::{EvalError, EvalResult, Unknown, Value};
use crate::lockfile::LOCK_FILE_NAME;
use crate::scan::{GeneratedText, is_json};
use crate::terragrunt::scope::{Scope, member};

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
    pub(crate) contents: GeneratedText,
    /// Why it is unknown whether the file would replace one at the same path. If there is none, that
    /// makes no difference.
    pub(crate) unknown_precedence: Option<EvalError>,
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
/// affect requirements. Fails with the reasons of the unknown values that can.
type GenerateResult = Result<Option<GeneratedFile>, Vec<EvalError>>;

/// The generated files of the merged `scopes`, by label.
pub(super) fn generated_files(scopes: &[Option<Scope<'_>>]) -> BTreeMap<String, GenerateResult> {
    let read = |needed: &BTreeSet<String>| -> BTreeMap<_, _> {
        scopes.iter().flatten().flat_map(|scope| read_blocks(scope, needed)).collect()
    };

    let files = read(&BTreeSet::new());
    if files.values().all(Result::is_ok) {
        return files;
    }

    // One block often configures a provider, and another one adds aliases for unknown regions.
    let known = files.values().flatten().flatten();
    let written =
        known.filter(|file| file.if_exists == IfExists::Overwrite && !file.path.contains('/'));
    let needed: BTreeSet<_> =
        written.flat_map(|file| file.contents.provider_names(&file.path)).collect();
    if needed.is_empty() { files } else { read(&needed) }
}

fn read_blocks(scope: &Scope<'_>, needed: &BTreeSet<String>) -> Vec<(String, GenerateResult)> {
    let (mut files, unknown) = decode_blocks(scope, |label, argument| {
        (label.to_owned(), GenerateBlock { scope, label, argument, needed }.decode())
    });
    files.extend(unknown.map(|reason| (String::new(), Err(vec![reason]))));
    files
}

/// Decodes the `generate` blocks of a file, and the members of its argument `generate`, each from
/// its label and its arguments. Also returns why the members are unknown, if they are.
pub(super) fn decode_blocks<T>(
    scope: &Scope<'_>,
    decode: impl Fn(&str, BlockArguments<'_>) -> T,
) -> (Vec<T>, Option<EvalError>) {
    let mut decoded = Vec::new();
    for (label, block) in &scope.file.generate {
        decoded.push(decode(label, &|name| {
            if !block.contains_key(name) {
                return Ok(Value::Null);
            }
            scope.block(&format!("generate.{label}"), block, &[name], 0)
        }));
    }

    if scope.file.arguments.contains_key("generate") {
        match scope.argument(&["generate"], 0).and_then(|value| value.require_shape().cloned()) {
            Ok(value) => {
                for (label, block) in value.as_mapping().into_iter().flat_map(|(_, all)| all) {
                    decoded.push(decode(label, &|name| member(block, name)));
                }
            }
            Err(reason) => return (decoded, Some(reason)),
        }
    }

    (decoded, None)
}

/// Gives the value of an argument, which is null if it is missing.
pub(super) type BlockArguments<'b> = &'b dyn Fn(&str) -> EvalResult;

/// A `generate` block, or a member of the argument `generate`.
struct GenerateBlock<'b> {
    scope: &'b Scope<'b>,
    label: &'b str,
    argument: BlockArguments<'b>,
    /// The local names of the providers that other generated files need.
    needed: &'b BTreeSet<String>,
}

impl GenerateBlock<'_> {
    fn decode(&self) -> GenerateResult {
        let is_disabled = self.has("disable", "true");
        let removes = self.has("if_disabled", "remove");
        if is_disabled == Ok(true) && removes == Ok(false) {
            return Ok(None);
        }

        let Some(written) = self.path().map_err(|reason| vec![reason])? else { return Ok(None) };
        let unit_dir = to_slash_string(self.scope.context.unit_dir);
        let in_unit = written.strip_prefix(&unit_dir).and_then(|rest| rest.strip_prefix('/'));
        let path = in_unit.unwrap_or(&written).to_owned();
        if path.starts_with('/') || path.starts_with("../") || path.contains(['\\', ':']) {
            return Err(vec![EvalError::Unsupported("a file outside the module")]);
        }

        // Terragrunt copies a file of the unit over that of the source.
        let mut skips = self.has("if_exists", "skip");
        if in_unit.is_some() && !Path::new(&written).exists() {
            skips = Ok(false);
        }

        let (contents, replaces) = match is_disabled {
            Ok(true) => (empty_contents(&path), removes),
            Ok(false) => (self.contents(&path)?, skips.map(|skips| !skips)),
            Err(reason) => {
                let contents = self.contents(&path)?;
                if !contents.declares_nothing(&path) {
                    return Err(vec![reason]);
                }

                // The other values of `if_exists` make Terragrunt fail for a file of the source.
                let may_replace =
                    removes != Ok(false) || self.has("if_exists", "overwrite") != Ok(false);
                (contents, if may_replace { Err(reason) } else { Ok(false) })
            }
        };

        Ok(Some(GeneratedFile {
            name: self.label.to_owned(),
            declared_in: self.scope.file.path.clone(),
            path,
            if_exists: if replaces == Ok(true) { IfExists::Overwrite } else { IfExists::Skip },
            contents,
            unknown_precedence: replaces.err(),
        }))
    }

    fn has(&self, name: &str, expected: &str) -> Result<bool, EvalError> {
        let text = self.scope.known_text(&(self.argument)(name)?)?;
        Ok(text.as_deref() == Some(expected))
    }

    /// The clean path of the file; `None` if its name shows that the tool does not read it.
    fn path(&self) -> Result<Option<String>, EvalError> {
        let value = (self.argument)("path")?;
        let mut suffixes = SUFFIXES
            .iter()
            .flat_map(|suffix| [(*suffix).to_owned(), format!("{suffix}.json")])
            .chain([LOCK_FILE_NAME.to_owned()]);

        if let Some(Unknown::Text(parts)) = value.as_unknown()
            && let Some(end) = parts.last().and_then(Value::to_text)
            && !suffixes.clone().any(|suffix| end.ends_with(&suffix) || suffix.ends_with(&*end))
        {
            return Ok(None);
        }

        let path = self.scope.known_text(&value)?;
        let path = clean_path(&path.ok_or_else(|| EvalError::invalid("`path` is missing"))?);
        Ok(suffixes.any(|suffix| path.ends_with(&suffix)).then_some(path))
    }

    fn contents(&self, path: &str) -> Result<GeneratedText, Vec<EvalError>> {
        let value = Value::or_unknown((self.argument)("contents"), "contents");
        let value = value.map_err(|reason| vec![reason])?;
        if value.is_null() {
            return Err(vec![EvalError::invalid("`contents` is missing")]);
        }

        let text = if path.ends_with(LOCK_FILE_NAME) {
            self.scope.known_text(&value).map(|text| text.unwrap_or_default().to_string().into())
        } else if path.trim_end_matches(".json").ends_with(".tfvars") {
            GeneratedText::for_variables(path, &value)
        } else {
            return GeneratedText::for_configuration(
                path,
                &value,
                self.needed,
                &self.scope.context.limit,
            );
        };
        text.map_err(|reason| vec![reason])
    }
}

/// The text that has the same effect as removing the file at `path`.
pub(super) fn empty_contents(path: &str) -> GeneratedText {
    if is_json(path) { "{}" } else { "" }.to_owned().into()
}
