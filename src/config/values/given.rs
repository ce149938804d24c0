//! Reads variable values from the text of files.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::value::RawValue;

use super::budget::Budget;
use super::functions::of_json;
use super::inputs::Given;
use super::problem::ValueProblem;
use super::text::ExpressionText;
use super::variable::constant_within;
use crate::document::{hcl, on_deep_stack};
use crate::failure::SourceText;

/// The values in a file such as `terraform.tfvars`, or the reason why it cannot be parsed. The
/// reason never quotes the file, because it may contain secrets.
pub(in crate::config) fn values_of_file(
    text: &str,
    is_json: bool,
) -> Result<BTreeMap<String, Given>, String> {
    if is_json {
        let members: BTreeMap<String, &RawValue> = serde_json::from_str(text)
            .map_err(|error| not_valid(error.line(), "it is not a JSON object"))?;
        let value = |(key, value): (_, &RawValue)| (key, Given::Value(of_json(value.get())));
        return Ok(members.into_iter().map(value).collect());
    }
    let read = || {
        let body = hcl::scan(text).map_err(|error| {
            not_valid(SourceText::new(text).position(error.at).line, error.problem)
        })?;
        let budget = Budget::of_text(text);
        let value = |attribute: &hcl::Attribute<'_>| {
            let text = ExpressionText::Native(Arc::from(attribute.expression));
            let value = text
                .parse(&budget)
                .and_then(|it| constant_within(&it, &budget))
                .map_err(needs_quotes);
            (attribute.name.to_owned(), Given::Value(value))
        };
        Ok(body.attributes.iter().map(value).collect())
    };
    on_deep_stack(read).map_err(|error| error.to_string())?
}

/// A word without quotes is parsed as a reference, which is not allowed here.
fn needs_quotes(problem: ValueProblem) -> ValueProblem {
    let ValueProblem::NotStatic { name } = &problem else {
        return problem;
    };
    let name = name.escape_debug();
    ValueProblem::invalid(format!("`{name}` is not a value; strings need quotes"))
}

fn not_valid(line: usize, problem: &str) -> String {
    format!("line {line}: {problem}")
}
