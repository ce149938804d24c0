//! Functions on numbers.

use std::cmp::Ordering;

use provender_foundation::hcl::Number;

use crate::eval::conversion::type_mismatch;
use crate::eval::error::{EvalError, INEXACT_RESULT};
use crate::eval::functions::arguments::{Arguments, Function, VARIADIC};
use crate::eval::value::{EvalResult, Value};

pub(super) const FUNCTIONS: &[Function] = &[
    ("abs", 1..=1, |args| Ok(args.number(0)?.abs().into())),
    ("ceil", 1..=1, |args| Ok(args.number(0)?.ceil().into())),
    ("floor", 1..=1, |args| Ok(args.number(0)?.floor().into())),
    ("max", 1..=VARIADIC, |args| extremum(args, Ordering::Greater)),
    ("min", 1..=VARIADIC, |args| extremum(args, Ordering::Less)),
    ("parseint", 2..=2, parse_integer),
    ("pow", 2..=2, power),
    ("signum", 1..=1, |args| Ok(Value::number(args.integer(0)?.cmp(&0) as i32))),
    ("sum", 1..=1, |args| {
        let numbers = args.items(0)?.iter().map(Value::to_number);
        let sum = numbers.reduce(|sum, number| sum?.checked_add(number?).ok_or(INEXACT_RESULT));
        let sum = sum.ok_or_else(|| EvalError::invalid("an empty list has no sum"))?;
        Ok(sum?.into())
    }),
];

fn extremum(arguments: &Arguments<'_>, order: Ordering) -> EvalResult {
    let mut best = arguments.number(0)?;
    for index in 1..arguments.values.len() {
        let number = arguments.number(index)?;
        if number.cmp(&best) == order {
            best = number;
        }
    }
    Ok(best.into())
}

/// A power with a non-negative integer exponent.
fn power(arguments: &Arguments<'_>) -> EvalResult {
    let base = arguments.number(0)?;
    let exponent = arguments.number(1)?;

    let exponent = exponent.as_integer().and_then(|integer| u32::try_from(integer).ok());
    let power = base.as_integer().and_then(|base| base.checked_pow(exponent?));
    let power = power.and_then(Number::from_integer);
    // Adding zero checks that the result is exact.
    let power = power.and_then(|power| power.checked_add(Number::ZERO));
    power.map(Value::from).ok_or(INEXACT_RESULT)
}

fn parse_integer(arguments: &Arguments<'_>) -> EvalResult {
    let Value::String(text) = arguments.value(0)? else {
        return Err(type_mismatch(arguments.value(0)?, "a string"));
    };

    // Above base 36, the case of letters matters.
    let base = u32::try_from(arguments.integer(1)?).ok();
    let base = base.filter(|base| (2..=36).contains(base));
    let base = base.ok_or(EvalError::Unsupported("an integer in this base"))?;

    let number = match i128::from_str_radix(text, base) {
        Err(error) if *error.kind() == std::num::IntErrorKind::InvalidDigit => {
            return Err(EvalError::invalid("the text is not an integer"));
        }
        number => number.ok().and_then(Number::from_integer),
    };
    number.map(Value::from).ok_or(EvalError::Unsupported("such a large integer"))
}
