//! Parses the text of `.tfvars` and `.tfvars.json` files.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::de::IgnoredAny;

use provender_foundation::diagnostic::SourceText;
use provender_foundation::hcl;
use provender_foundation::json::json_members;
use provender_foundation::task::with_large_stack;
use provender_foundation::text::PartCount;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::evaluate_constant;
use crate::eval::expression_text::ExpressionText;
use crate::eval::functions::decode_json;
use crate::eval::inputs::InputValue;

/// The values in a file such as `terraform.tfvars`, or the reason why it cannot be parsed. The
/// reason never quotes the file, because it may contain secrets.
pub(crate) fn parse_tfvars(
    text: &str,
    is_json: bool,
) -> Result<BTreeMap<String, InputValue>, String> {
    if is_json {
        return parse_json(text);
    }

    let read = || {
        let body = hcl::scan(text).map_err(|error| {
            line_message(SourceText::new(text).position(error.offset).line, &error.message)
        })?;

        let limit = CostLimit::for_text(text);
        let value = |attribute: &hcl::Attribute<'_>| {
            let text = ExpressionText::Native(Arc::from(attribute.expression));
            let value = text
                .parse(&limit)
                .map_err(suggest_quotes_for_syntax)
                .and_then(|expression| evaluate_constant(&expression, &limit))
                .map_err(suggest_quotes);
            (attribute.name.to_owned(), InputValue::Evaluated(value))
        };
        Ok(body.attributes.iter().map(value).collect())
    };

    with_large_stack(read).map_err(|error| error.to_string())?
}

fn parse_json(text: &str) -> Result<BTreeMap<String, InputValue>, String> {
    let parts = PartCount::default();
    let members =
        serde_json::from_str(text).and_then(|IgnoredAny| json_members(text.as_bytes(), &parts));

    let values = members.map(|members| {
        let decode = |raw: &str| InputValue::Evaluated(decode_json(raw, &parts));
        members.into_iter().map(|(name, value)| (name, decode(value.get()))).collect()
    });

    parts.check().map_err(|error| error.to_string())?;
    values.map_err(|error| line_message(error.line(), "it is not a JSON object"))
}

/// Adds advice to a syntax error in a variables file, whose usual cause is a version without
/// quotes.
fn suggest_quotes_for_syntax(problem: EvalError) -> EvalError {
    if problem.is_invalid() {
        return EvalError::invalid(format!("{problem}; strings need quotes"));
    }
    problem
}

/// Turns the error for a reference into advice to add quotes. In a variables file, a reference is
/// usually an unquoted string.
fn suggest_quotes(problem: EvalError) -> EvalError {
    let EvalError::NotStatic { name } = &problem else {
        return problem;
    };
    let name = name.escape_debug();
    EvalError::invalid(format!("`{name}` is not a value; strings need quotes"))
}

fn line_message(line: usize, problem: &str) -> String {
    format!("line {line}: {problem}")
}
