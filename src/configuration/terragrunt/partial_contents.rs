//! The `contents` of a `generate` block, if parts of it are unknown.
//!
//! Most such blocks configure a provider with a region or a secret, which affects no requirement.
//! An unknown value is replaced with a placeholder. An unknown condition gives one text for each
//! branch, and these must all have the same requirements.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_foundation::hcl::{self, Attribute, Block, Conditional, Expression, TemplatePart};

use crate::eval::{EvalError, expect_string};
use crate::scan::Expressions;
use crate::terragrunt::scope::Scope;

/// Replaces an unknown part of a template. It is valid both in a string and as an expression.
const PLACEHOLDER: &str = "provender_unknown_";

/// The maximum number of texts for one template. Each unknown condition doubles them.
const MAX_TEXTS: usize = 64;

/// The template in `contents` with placeholders, if no unknown part can affect a requirement.
pub(super) fn partial_contents(scope: &Scope<'_>, block: &Expressions) -> Option<Arc<str>> {
    let limit = &scope.context.limit;
    let Expression::Template(parts) = block.get("contents")?.parse(limit).ok()? else {
        return None;
    };

    // Inside a block, a whole condition can be a placeholder, which works for any number of them.
    [Conditions::Follow, Conditions::Replace].into_iter().find_map(|conditions| {
        let texts = Renderer { scope, conditions }.append_all(vec![String::new()], &parts)?;

        let requirements: BTreeSet<_> =
            texts.iter().map(|text| requirement_texts(text)).collect::<Option<_>>()?;
        (requirements.len() == 1).then(|| Arc::from(&*texts[0]))
    })
}

/// What happens to a condition that is unknown, or has an unknown value in its branch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Conditions {
    Follow,
    Replace,
}

/// Appends the parts of a template to all texts that are possible so far. Its methods return `None`
/// beyond a limit.
struct Renderer<'r, 's> {
    scope: &'r Scope<'s>,
    conditions: Conditions,
}

impl Renderer<'_, '_> {
    fn append_all(&self, texts: Vec<String>, parts: &[TemplatePart]) -> Option<Vec<String>> {
        parts.iter().try_fold(texts, |texts, part| self.append(texts, part))
    }

    fn append(&self, mut texts: Vec<String>, part: &TemplatePart) -> Option<Vec<String>> {
        let value = match self.evaluate(part.clone()) {
            Ok(value) => value,
            Err(EvalError::TooLarge) => return None,
            Err(_) if self.conditions == Conditions::Follow => return self.follow(texts, part),
            Err(_) => return Some(with_placeholder(texts)),
        };

        self.scope.context.limit.charge(value.len() * (texts.len() - 1)).ok()?;
        for text in &mut texts {
            text.push_str(&value);
        }
        Some(texts)
    }

    /// Appends what is known of a `part` that has no value as a whole.
    fn follow(&self, texts: Vec<String>, part: &TemplatePart) -> Option<Vec<String>> {
        match part {
            TemplatePart::If { condition, then, otherwise } => {
                self.append_branches(texts, condition, then, otherwise)
            }
            TemplatePart::Interpolation(Expression::Conditional(conditional)) => {
                let Conditional { condition, then, otherwise } = &**conditional;
                let then = [TemplatePart::Interpolation(then.clone())];
                let otherwise = [TemplatePart::Interpolation(otherwise.clone())];
                self.append_branches(texts, condition, &then, &otherwise)
            }
            TemplatePart::Interpolation(Expression::Template(parts)) => {
                self.append_all(texts, parts)
            }
            TemplatePart::Literal(_)
            | TemplatePart::Interpolation(_)
            | TemplatePart::For { .. } => Some(with_placeholder(texts)),
        }
    }

    fn append_branches(
        &self,
        texts: Vec<String>,
        condition: &Expression,
        then: &[TemplatePart],
        otherwise: &[TemplatePart],
    ) -> Option<Vec<String>> {
        match self.evaluate(TemplatePart::Interpolation(condition.clone())).as_deref() {
            Ok("true") => return self.append_all(texts, then),
            Ok("false") => return self.append_all(texts, otherwise),
            Ok(_) | Err(_) => {}
        }

        self.scope.context.limit.charge(texts.iter().map(String::len).sum()).ok()?;
        let mut both = self.append_all(texts.clone(), then)?;
        both.extend(self.append_all(texts, otherwise)?);
        (both.len() <= MAX_TEXTS).then_some(both)
    }

    fn evaluate(&self, part: TemplatePart) -> Result<Arc<str>, EvalError> {
        // The empty literal makes HCL convert the value to a string, which it does not do for a
        // lone interpolation.
        let template = Expression::Template(vec![TemplatePart::Literal("".into()), part]);
        expect_string(&self.scope.evaluate(&template, &[], 0)?)
    }
}

fn with_placeholder(mut texts: Vec<String>) -> Vec<String> {
    for text in &mut texts {
        // An unknown part at the start of a line stands for whole arguments or blocks.
        let starts_line = text.trim_end_matches([' ', '\t']).ends_with('\n');
        let value = if starts_line { " = null\n" } else { "" };

        // The offset makes the name unique.
        let offset = text.len().to_string();
        text.extend([PLACEHOLDER, &offset, value]);
    }
    texts
}

/// For each block of a file, the pieces of its text that can affect a requirement. `None` if the
/// file is invalid, or a placeholder can affect one.
fn requirement_texts(text: &str) -> Option<BTreeSet<Vec<String>>> {
    let body = hcl::scan(text).ok()?;

    let blocks = body.blocks.iter().map(requirement_pieces);
    let arguments = body.attributes.iter().map(argument_pieces);
    let texts: BTreeSet<_> = blocks.chain(arguments).filter(|pieces| !pieces.is_empty()).collect();

    let is_known = !texts.iter().flatten().any(|piece| piece.contains(PLACEHOLDER));
    is_known.then_some(texts)
}

fn requirement_pieces(block: &Block<'_>) -> Vec<String> {
    let arguments = block.body.attributes.iter();
    let inner_blocks = block.body.blocks.iter();

    match block.kind {
        "provider" | "resource" | "data" => {
            // The first label names the provider, or the type that implies it.
            let name = block.labels.iter().take(1).map(ToString::to_string);
            let arguments =
                arguments.filter(|argument| ["provider", "version"].contains(&argument.name));
            name.chain(arguments.flat_map(argument_pieces)).collect()
        }
        "terraform" => {
            let unknown = arguments.filter(|argument| argument.name.contains(PLACEHOLDER));
            let required = inner_blocks.filter(|inner| inner.kind == "required_providers");
            let texts =
                unknown.map(|argument| argument.name).chain(required.map(|inner| inner.text));
            texts.map(str::to_owned).collect()
        }
        "output" => Vec::new(),
        _ => vec![block.text.to_owned()],
    }
}

fn argument_pieces(argument: &Attribute<'_>) -> Vec<String> {
    vec![argument.name.to_owned(), argument.expression.to_owned()]
}
