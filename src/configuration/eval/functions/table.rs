//! Looks up a function by name, checks the number of arguments and calls it.

use provender_foundation::hash::Sha256Digest;

use crate::bounded_cache::BoundedCache;
use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::file_access::FileAccess;
use crate::eval::functions::arguments::{Arguments, Function};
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

/// The functions whose result depends only on the text that they get, and takes long to compute.
const DECODERS: [&str; 2] = ["jsondecode", "yamldecode"];

/// Each decoded document with its cost, because hundreds of Terragrunt units may decode one file.
///
/// The key is the name of the function and the digest of the text, so an entry cannot be stale, and
/// cannot reveal a file that the caller may not read (promise 5).
static CACHE: BoundedCache<(&str, Sha256Digest), (Value, usize)> = BoundedCache::new();

/// The value that the function `name` has returned for `text` before, or else that of `decode`.
/// `limit` is charged in both cases, so that no module's result depends on which was read first.
fn decode_once(
    name: &'static str,
    text: &str,
    limit: &CostLimit,
    decode: impl FnOnce() -> EvalResult,
) -> EvalResult {
    let key = (name, Sha256Digest::compute(text.as_bytes()));
    if let Some((value, cost)) = CACHE.get(&key) {
        limit.charge(cost)?;
        return Ok(value);
    }

    let spent_before = limit.spent();
    let value = decode()?;
    let cost = limit.spent() - spent_before;

    CACHE.insert(key, (value.clone(), cost), cost);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn text_is_decoded_once_by_each_function_and_always_charged() {
        let calls = Cell::new(0);

        for (name, text, expected_calls) in
            [("one", "a", 1), ("one", "a", 1), ("one", "b", 2), ("other", "a", 3)]
        {
            let limit = CostLimit::default();
            let decode = || {
                calls.set(calls.get() + 1);
                limit.charge(10)?;
                Ok(Value::from(text))
            };

            assert_eq!(decode_once(name, text, &limit, decode), Ok(Value::from(text)));
            assert_eq!((calls.get(), limit.spent()), (expected_calls, 10), "{name} {text}");
        }
    }
}
