//! Keeps decoded documents in memory, because hundreds of Terragrunt units may decode one file.
//!
//! The key is the digest of the text, so an entry cannot be stale, and cannot reveal a file that the
//! caller may not read (promise 5).

use provender_foundation::hash::Sha256Digest;

use crate::bounded_cache::BoundedCache;
use crate::eval::cost_limit::CostLimit;
use crate::eval::value::{EvalResult, Value};

/// The functions whose result depends only on the text that they get, and takes long to compute.
pub(super) const DECODERS: [&str; 2] = ["jsondecode", "yamldecode"];

/// Each value with its cost, by the name of the function and the digest of the text.
static CACHE: BoundedCache<(&str, Sha256Digest), (Value, usize)> = BoundedCache::new();

/// The value that the function `name` has returned for `text` before, or else that of `decode`.
/// `limit` is charged in both cases, so that no module's result depends on which was read first.
pub(super) fn decode_once(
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
