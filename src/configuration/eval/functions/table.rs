//! Looks up a function by name, checks the number of arguments and calls it.

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::file_access::FileAccess;
use crate::eval::functions::arguments::{Arguments, Function};
use crate::eval::functions::decode_cache::{DECODERS, decode_once};
use crate::eval::functions::{
    collections, conversions, encodings, files, format, numbers, partial, regexes, sets, strings,
    yaml,
};
use crate::eval::value::{EvalResult, Value};

const TABLES: [&[Function]; 10] = [
    collections::FUNCTIONS,
    conversions::FUNCTIONS,
    encodings::FUNCTIONS,
    files::FUNCTIONS,
    format::FUNCTIONS,
    numbers::FUNCTIONS,
    regexes::FUNCTIONS,
    sets::FUNCTIONS,
    strings::FUNCTIONS,
    yaml::FUNCTIONS,
];

/// The functions whose cost does not depend on the size of their first argument, unless that
/// argument is a string.
const CONSTANT_TIME_FUNCTIONS: [&str; 3] = ["element", "length", "lookup"];

/// Calls the function `name` with these arguments.
pub(crate) fn call(
    name: &str,
    values: &[Value],
    limit: &CostLimit,
    files: &FileAccess,
) -> EvalResult {
    let mut functions = TABLES.iter().copied().flatten();
    let Some((name, count, function)) = functions.find(|(candidate, ..)| *candidate == name) else {
        let name = name.to_owned();
        return Err(EvalError::UnsupportedFunction { name });
    };
    if !count.contains(&values.len()) {
        let message = format!("`{name}` does not accept {} arguments", values.len());
        return Err(EvalError::Invalid(message));
    }

    let is_text = matches!(values.first(), Some(Value::String(_)));
    let is_first_free = CONSTANT_TIME_FUNCTIONS.contains(name) && !is_text;
    for value in values.iter().skip(usize::from(is_first_free)) {
        limit.charge(value.size().bytes)?;
    }

    let arguments = Arguments { values, limit, files };
    let result = match (values, values.iter().find_map(Value::unknown_reason)) {
        (_, Some(reason)) => partial::call(name, values, reason, |values| {
            function(&Arguments { values, limit, files })
        }),
        ([Value::String(text)], None) if DECODERS.contains(name) => {
            decode_once(name, text, limit, || function(&arguments))
        }
        _ => function(&arguments),
    };
    result.map_err(|problem| problem.in_function(name))
}
