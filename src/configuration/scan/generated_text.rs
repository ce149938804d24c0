//! The text of a file that Terragrunt generates, if parts of it are unknown.
//!
//! Most such files configure a provider or a backend with a region or a secret. Each unknown value
//! is replaced with a placeholder, and each unknown condition gives one text for each branch. The
//! file can be read if all these texts have the same requirements, and none has a placeholder in one.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::eval::{CostLimit, EvalError, ExpressionText, Unknown, Value, expect_string};
use crate::scan::file_set::{is_json, is_override_file};
use crate::scan::parse_cache::parse;
use crate::scan::problem::ConfigProblems;
use crate::scan::schema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::{Attribute, Block, Content};
use crate::scan::unknown_block::SourceArguments;

/// The start of a placeholder, which is valid in a string and as a name. It has no underscore, since
/// that ends the provider's name in the type of a resource.
const PLACEHOLDER: &str = "provenderunknown";

/// The text of a generated file, with a placeholder for each unknown part.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct GeneratedText {
    pub(crate) text: String,
    /// Why each placeholder is unknown, by its number.
    reasons: Vec<EvalError>,
    /// Why the file may have other locals, variables or arguments of module calls than `text`.
    open_choice: Option<EvalError>,
}

/// What a placeholder stands for if it starts a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineStart {
    Expression,
    /// Whole arguments or blocks.
    Statements,
}

impl From<String> for GeneratedText {
    fn from(text: String) -> Self {
        Self { text, ..Self::default() }
    }
}

impl GeneratedText {
    /// The text of a variables file.
    pub(crate) fn for_variables(path: &str, contents: &Value) -> Result<Self, EvalError> {
        let mut text = Self::default();
        text.append(contents, is_json(path), LineStart::Expression)?;
        Ok(text)
    }

    /// The text of a configuration file. Fails with the reasons of those unknown parts that can
    /// change a requirement. The unit needs the providers with the local names `needed` in any case.
    /// Needs a [large stack](provender_foundation::task::with_large_stack).
    pub(crate) fn for_configuration(
        path: &str,
        contents: &Value,
        needed: &BTreeSet<String>,
        limit: &CostLimit,
    ) -> Result<Self, Vec<EvalError>> {
        let all_reasons = || contents.unknown_reasons().into_iter().cloned().collect::<Vec<_>>();
        if contents.as_unknown().is_none() {
            return Ok(expect_string(contents).map_err(|error| vec![error])?.to_string().into());
        }

        let alternatives = contents.alternatives(limit).map_err(|error| vec![error])?;
        let parsed: Option<Vec<_>> =
            alternatives.iter().map(|value| Self::parse(path, value)).collect();
        // Conditions that belong together may give invalid texts if they are varied separately.
        let mut parsed =
            parsed.or_else(|| Some(vec![Self::parse(path, contents)?])).ok_or_else(all_reasons)?;

        let mut reasons = Vec::new();
        for (text, outline) in &mut parsed {
            outline
                .requirements
                .retain(|pieces| !provider_name(pieces).is_some_and(|name| needed.contains(name)));

            let pieces = outline.requirements.iter().flatten();
            reasons.extend(pieces.flat_map(|piece| text.reasons_in(piece)).cloned());
        }

        let (mut text, first) = parsed.remove(0);
        let others = || parsed.iter().map(|(_, outline)| outline);
        let has_other_values = others().any(|other| other.values != first.values);
        // A value that an override file lacks would be taken from the file that it overrides.
        if reasons.is_empty()
            && (others().any(|other| other.requirements != first.requirements)
                || (has_other_values && is_override_file(path)))
        {
            reasons = choice_reasons(contents);
        }
        if !reasons.is_empty() {
            return Err(reasons);
        }

        if has_other_values {
            text.open_choice = choice_reasons(contents).into_iter().next();
        }
        Ok(text)
    }

    /// The text of `contents`, in the first form that is valid.
    fn parse(path: &str, contents: &Value) -> Option<(Self, Outline)> {
        [LineStart::Expression, LineStart::Statements].into_iter().find_map(|line_start| {
            let mut text = Self::default();
            text.append(contents, is_json(path), line_start).ok()?;
            let outline = Outline::read(path, &text.text)?;
            Some((text, outline))
        })
    }

    fn append(
        &mut self,
        value: &Value,
        is_json: bool,
        line_start: LineStart,
    ) -> Result<(), EvalError> {
        if let Some(Unknown::Text(parts)) = value.as_unknown() {
            return parts.iter().try_for_each(|part| self.append(part, is_json, line_start));
        }
        let Err(reason) = value.require_shape() else {
            self.text.push_str(&expect_string(value)?);
            return Ok(());
        };

        let name = format!("{PLACEHOLDER}{}x", self.reasons.len());
        let before = self.text.trim_end_matches([' ', '\t']);
        let starts_line = before.is_empty() || before.ends_with('\n');
        let placeholder = if is_json && !ends_in_string(&self.text) {
            format!("\"{name}\"")
        } else if starts_line && line_start == LineStart::Statements {
            // The schema keeps unknown arguments in some bodies, and unknown blocks in others.
            format!("{name} = null\n{name} {{}}\n")
        } else {
            name
        };

        self.text.push_str(&placeholder);
        self.reasons.push(reason);
        Ok(())
    }

    /// Why the placeholders in `piece`, a part of the text, are unknown.
    pub(crate) fn reasons_in<'t>(&'t self, piece: &'t str) -> impl Iterator<Item = &'t EvalError> {
        let numbers = piece.split(PLACEHOLDER).skip(1);
        numbers.filter_map(|rest| self.reasons.get(rest.split_once('x')?.0.parse::<usize>().ok()?))
    }

    /// Whether the file at `path` is valid, and neither requires nor defines anything.
    pub(crate) fn declares_nothing(&self, path: &str) -> bool {
        Outline::read(path, &self.text).is_some_and(|outline| outline == Outline::default())
    }

    /// The local names of the providers that the file at `path` configures or uses.
    pub(crate) fn provider_names(&self, path: &str) -> Vec<String> {
        let requirements = Outline::read(path, &self.text).unwrap_or_default().requirements;
        requirements.iter().filter_map(|pieces| provider_name(pieces).map(str::to_owned)).collect()
    }

    /// Makes the values in `content` that are not known fail if a module source uses them.
    pub(super) fn hide_unknown_values(&self, content: &mut Content) {
        for block in content.blocks.iter_mut().map(Arc::make_mut) {
            let kind = block.kind;
            for attribute in &mut block.content.attributes {
                let reason = self.reasons_in(expression(attribute)).next();
                let reason = reason.or(self.open_choice.as_ref()).cloned();
                if let Some(reason) = reason
                    && is_value(kind, &attribute.name)
                {
                    attribute.text = ExpressionText::Unknown(Box::new(reason));
                }
            }
            self.hide_unknown_values(&mut block.content);
        }
    }
}

/// Why the conditions in `value` are unknown.
fn choice_reasons(value: &Value) -> Vec<EvalError> {
    match value.as_unknown() {
        Some(Unknown::Text(parts)) => parts.iter().flat_map(choice_reasons).collect(),
        Some(Unknown::OneOf { reason, values }) => {
            [reason.clone()].into_iter().chain(values.iter().flat_map(choice_reasons)).collect()
        }
        Some(Unknown::Any(_) | Unknown::Object { .. }) | None => Vec::new(),
    }
}

/// The local name in a requirement of an [`Outline`], if it says only that this provider is needed.
fn provider_name(pieces: &[String]) -> Option<&str> {
    match pieces {
        [kind, name] if kind == "provider" => Some(name),
        _ => None,
    }
}

/// Whether the start of a JSON document ends inside a string.
fn ends_in_string(json: &str) -> bool {
    let mut is_in_string = false;
    let mut is_escaped = false;
    for byte in json.bytes() {
        is_in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
    is_in_string
}

/// Whether the argument `name` of a block matters only if a module source refers to it.
fn is_value(kind: &str, name: &str) -> bool {
    match kind {
        "locals" | "_" => true,
        "module" => !matches!(name, "source" | "version"),
        "variable" => matches!(name, "default" | "type"),
        _ => false,
    }
}

fn expression(attribute: &Attribute) -> &str {
    match &attribute.text {
        ExpressionText::Native(text) | ExpressionText::Json(text, _) => text,
        ExpressionText::External { .. } | ExpressionText::Unit(_) | ExpressionText::Unknown(_) => {
            ""
        }
    }
}

/// The pieces of a file's text that the scanner uses, in a form that can be compared.
#[derive(Default, PartialEq, Eq)]
struct Outline {
    requirements: BTreeSet<Vec<String>>,
    /// The arguments for which [`is_value`] holds.
    values: BTreeSet<Vec<String>>,
}

impl Outline {
    /// `None` if the text is invalid, or has a block that may name packages and is not understood.
    fn read(path: &str, text: &str) -> Option<Self> {
        let file = SourceFile::generated(Path::new(path), text);
        let mut problems = ConfigProblems::default();
        let content = parse(&file, &schema::CONFIGURATION, &mut problems);

        let mut outline = Self::default();
        outline.add_content(&content)?;
        problems.is_empty().then_some(outline)
    }

    fn add_content(&mut self, content: &Content) -> Option<()> {
        for block in &content.unknown_blocks {
            if block.sources != SourceArguments::None {
                return None;
            }
            self.requirements.insert(vec![block.kind.clone()]);
        }

        for block in &content.blocks {
            self.add_block(block);
            self.add_content(&block.content)?;
        }
        Some(())
    }

    fn add_block(&mut self, block: &Block) {
        let Block { kind, labels, content, .. } = block;
        let label = labels.first().cloned().unwrap_or_default();

        match *kind {
            "provider" => {
                self.requirements.insert(vec!["provider".to_owned(), label.clone()]);
            }
            "resource" | "data" | "ephemeral" | "action" => {
                let named = content.attribute("provider").map(expression);
                let named = named.and_then(|text| text.trim_matches('"').split('.').next());
                let provider = named.or(label.split('_').next()).unwrap_or_default();
                self.requirements.insert(vec!["provider".to_owned(), provider.to_owned()]);
            }
            "variable" => {
                self.values.insert(vec![label.clone()]);
            }
            _ => {}
        }

        for attribute in &content.attributes {
            let name = attribute.name.as_str();
            let is_requirement = match *kind {
                // Unknown arguments of a call may include its `version`.
                "module" => !is_value(kind, name) || name.contains(PLACEHOLDER),
                // The scanner refuses an alias that is not a string.
                "provider" => {
                    name == "version" || (name == "alias" && attribute.value.to_text().is_none())
                }
                "required_providers" | "import" | "variable" => !is_value(kind, name),
                _ => false,
            };

            let pieces = [*kind, &label, name, expression(attribute)].map(str::to_owned).to_vec();
            if is_requirement {
                self.requirements.insert(pieces);
            } else if is_value(kind, name) {
                self.values.insert(pieces);
            }
        }
    }
}
