//! Decodes `module` blocks, and evaluates their source, version and arguments (facts/modules 5.4).

use std::collections::BTreeMap;

use provender_foundation::address::{ModuleSource, Tool, is_identifier};
use provender_foundation::diagnostic::Location;
use provender_foundation::hcl::Constant;
use provender_foundation::version::ModuleConstraints;

use crate::eval::{EvalError, EvalScope, ExpressionText, InputValue, Value};
use crate::scan::problem::{
    CONSTRAINT_NOT_STRING, ConfigProblem, escape_for_message, invalid_constraint_message,
};
use crate::scan::syntax::{Attribute, Block};
use crate::unresolved_part::UnsupportedSyntax;

/// The `source` of a module call after static evaluation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallSource {
    /// The evaluated source address, not normalised.
    Literal(String),
    /// The source or version is not known before `plan`.
    Unknown(EvalError),
    /// The source uses syntax that this program does not know, but a newer release of the tools
    /// may.
    UnsupportedSyntax(UnsupportedSyntax),
}

/// A module call, with override files applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleCall {
    /// The name of the call, or of the `run` block in a test file.
    pub(crate) name: String,
    /// The result of evaluating the `source` argument.
    pub source: CallSource,
    /// The version constraint, with valid syntax.
    pub(crate) version: Option<String>,
    /// The first line of the `module` block, without a column.
    pub(crate) location: Location,
    /// The location of the `version` argument, or else of the `source` argument.
    pub(crate) version_location: Location,
    /// The location of the `source` argument.
    pub(crate) source_location: Location,
    /// The test file's path below the module directory, if the module is called by a `run` block.
    pub(crate) test_file: Option<String>,
}

impl ModuleCall {
    /// The key of the call within its module: its name, or `test.DIRECTORY.FILE.RUN` for tests.
    /// Only the suffix `.tftest.hcl` is removed from file names (facts/modules 3.1).
    pub fn key(&self) -> String {
        match &self.test_file {
            None => self.name.clone(),
            Some(file) => {
                let file = file.strip_suffix(".tftest.hcl").unwrap_or(file);
                format!("test.{}.{}", file.replace('/', "."), self.name)
            }
        }
    }

    /// The path of a local module, relative to the caller's directory: `./x` or `../x`
    /// (facts/modules 1).
    pub(crate) fn local_path(&self) -> Option<&str> {
        match &self.source {
            CallSource::Literal(source) => ModuleSource::is_local(source).then_some(source),
            CallSource::Unknown(_) | CallSource::UnsupportedSyntax(_) => None,
        }
    }
}

/// Arguments of a call that do not set variables of the module.
const META_ARGUMENTS: [&str; 6] =
    ["source", "version", "providers", "count", "for_each", "depends_on"];

/// The arguments of a `module` block that set variables.
pub(super) fn input_arguments(block: &Block) -> impl Iterator<Item = &Attribute> {
    let arguments = block.content.attributes.iter();
    let arguments = arguments.filter(|argument| !META_ARGUMENTS.contains(&argument.name.as_str()));
    let escaped = block.content.blocks("_").flat_map(|inner| &inner.content.attributes);

    // If an argument is also in the `_` block, `init` takes the plain argument. Only `plan` fails.
    escaped.chain(arguments)
}

/// A call as written in its file, before override files are applied.
#[derive(Debug, Clone)]
pub(super) struct ModuleBlock {
    pub(super) name: String,
    pub(super) source: Option<Attribute>,
    pub(super) version: Option<Attribute>,
    /// The values for the module's variables. Later ones replace earlier ones.
    pub(super) arguments: Vec<(String, ExpressionText)>,
    pub(super) location: Location,
    pub(super) test_file: Option<String>,
}

impl ModuleBlock {
    pub(super) fn new(block: &Block) -> Self {
        Self {
            name: block.labels[0].clone(),
            source: block.content.attribute("source").cloned(),
            version: block.content.attribute("version").cloned(),
            arguments: input_arguments(block).map(Attribute::to_name_and_text).collect(),
            location: block.location.clone(),
            test_file: None,
        }
    }

    /// Reads the `module` block inside a `run` block.
    pub(super) fn from_run_block(run: &Block, module: &Block, test_file: &str) -> Self {
        let variables = run.content.blocks("variables");
        let variables = variables.flat_map(|block| &block.content.attributes);

        Self {
            name: run.labels[0].clone(),
            source: module.content.attribute("source").cloned(),
            version: module.content.attribute("version").cloned(),
            arguments: variables.map(Attribute::to_name_and_text).collect(),
            location: module.location.clone(),
            test_file: Some(test_file.to_owned()),
        }
    }

    pub(super) fn override_with(&mut self, later: Self) {
        self.source = later.source.or(self.source.take());
        self.version = later.version.or(self.version.take());
        self.arguments.extend(later.arguments);
    }

    /// Evaluates the source and version of the call. Fails if the call is invalid.
    pub(super) fn evaluate(&self, scope: &EvalScope<'_>) -> Result<ModuleCall, Box<ConfigProblem>> {
        let (source, version) = self.evaluate_source_and_version(scope)?;

        let Location { file, line, snippet, .. } = &self.location;
        let source_location =
            self.source.as_ref().map_or(&self.location, |source| &source.location);
        let argument = self.version.as_ref().filter(|version| version.value != Constant::Null);
        let version_location = argument.map_or(source_location, |version| &version.location);

        Ok(ModuleCall {
            name: self.name.clone(),
            source,
            version,
            location: Location { snippet: snippet.clone(), ..Location::new(file, *line) },
            version_location: version_location.clone(),
            source_location: source_location.clone(),
            test_file: self.test_file.clone(),
        })
    }

    pub(super) fn evaluate_arguments(&self, scope: &EvalScope<'_>) -> BTreeMap<String, InputValue> {
        let scope = match &self.source {
            Some(source) => scope.for_arguments(&source.text, source.value.to_text().is_some()),
            None => scope,
        };

        let values = self.arguments.iter().map(|(name, text)| {
            let value = scope.charge(name.len()).and_then(|()| scope.evaluate(text));
            (name.clone(), InputValue::Evaluated(value))
        });
        values.collect()
    }

    fn evaluate_source_and_version(
        &self,
        scope: &EvalScope<'_>,
    ) -> Result<(CallSource, Option<String>), Box<ConfigProblem>> {
        let name = escape_for_message(&self.name);
        let problem =
            |location: &Location, text: String| Box::new(ConfigProblem::new(location, text));

        if !is_identifier(&self.name) {
            let text = format!(
                "`{name}` is not a valid name; use letters, digits, `_` and `-`, and begin with a letter or `_`"
            );
            return Err(problem(&self.location, text));
        }
        let Some(source) = &self.source else {
            let text = format!("the module call `{name}` has no `source`");
            return Err(problem(&self.location, text));
        };

        let version = self.version.as_ref();
        let values = scope.evaluate_source(&source.text).and_then(|address| {
            let version = version.map(|version| scope.evaluate(&version.text)).transpose()?;
            // Count the source and version against the cost limit, because the call keeps copies of
            // them.
            let sizes = [&address].into_iter().chain(&version).map(|value| value.size().bytes);
            scope.charge(self.name.len() + sizes.sum::<usize>())?;
            Ok((address, version))
        });
        let (address, constraint) = match values {
            Ok(values) => values,
            Err(problem) => {
                let source = UnsupportedSyntax::from_evaluation(&problem)
                    .map_or(CallSource::Unknown(problem), CallSource::UnsupportedSyntax);
                return Ok((source, None));
            }
        };

        let Value::String(address) = address else {
            let text = format!("the `source` of the module call `{name}` must be a string");
            return Err(problem(&source.location, text));
        };
        if let Some(kind) = unknown_kind(&address, source.location.is_external) {
            return Ok((CallSource::UnsupportedSyntax(kind), None));
        }
        // OpenTofu has accepted any source in a test since 1.10.
        if self.test_file.is_some()
            && scope.tool() == Tool::Terraform
            && !ModuleSource::is_local(&address)
            && !ModuleSource::is_registry(&address)
        {
            let text = format!(
                "the module of the `run` block `{name}` must have a local or registry source; only OpenTofu accepts others"
            );
            return Err(problem(&source.location, text));
        }

        // Null has the same effect as no argument.
        let constraint = constraint.filter(|constraint| !constraint.is_null());
        let constraint = match (version, constraint) {
            (Some(version), Some(_)) if !ModuleSource::is_registry(&address) => {
                let text = format!(
                    "the module call `{name}` has a `version`, but its source is not a registry address"
                );
                let problem = ConfigProblem::new(&version.location, text);
                return Err(Box::new(problem.with_hint(versioned_source_hint(&address))));
            }
            (Some(version), Some(constraint)) => {
                let text = constraint.to_text().ok_or_else(|| CONSTRAINT_NOT_STRING.to_owned());
                let text = text.and_then(|text| validate_constraint(text.to_string()));
                Some(text.map_err(|text| problem(&version.location, text))?)
            }
            (_, _) => None,
        };

        Ok((CallSource::Literal(address.to_string()), constraint))
    }
}

/// The hint for a call with `version` whose source `address` is not a registry address.
fn versioned_source_hint(address: &str) -> &'static str {
    if ModuleSource::is_local(address) {
        "remove `version`, since a local module has none"
    } else if address.contains("::") || address.contains(['?', '@']) {
        "remove `version`; to select a tag of a git repository, add `?ref=TAG` to the source"
    } else {
        "write a registry address as `[HOST/]NAMESPACE/NAME/SYSTEM`, without `https://` or further parts such as a subgroup; for any other source, remove `version`"
    }
}

/// Describes a module source whose getter this program does not support; `None` for other sources.
/// The getter is not named if the file is outside the repository, since its text may be secret
/// (promise 5).
fn unknown_kind(address: &str, is_external: bool) -> Option<UnsupportedSyntax> {
    // OpenTofu has all the getters of Terraform.
    let Ok(ModuleSource::Remote(module)) = ModuleSource::parse(address, Tool::Tofu) else {
        return None;
    };

    // Common mistakes, such as a repository without `git::`, are reported as errors later, and not
    // as unsupported syntax.
    let has_kind = address.contains("://") || address.contains("::");
    if !has_kind || module.getter().name() == "ssh" {
        return None;
    }

    let kind = UnsupportedSyntax::from_source(&module, Tool::Tofu)?;
    Some(if is_external { UnsupportedSyntax::new("its kind of source") } else { kind })
}

fn validate_constraint(text: String) -> Result<String, String> {
    match text.parse::<ModuleConstraints>() {
        Ok(_) => Ok(text),
        Err(_) => Err(invalid_constraint_message(&text)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_call_keys_contain_the_file_and_run_name() {
        for (file, key) in [
            (None, "r"),
            (Some("t.tftest.hcl"), "test.t.r"),
            (Some("tests/t.tftest.json"), "test.tests.t.tftest.json.r"),
        ] {
            let call = ModuleCall {
                name: "r".to_owned(),
                source: CallSource::Literal(String::new()),
                version: None,
                location: Location::new("", 1),
                version_location: Location::new("", 1),
                source_location: Location::new("", 1),
                test_file: file.map(str::to_owned),
            };

            assert_eq!(call.key(), key);
        }
    }
}
