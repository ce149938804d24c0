//! The type of an entry in the tables of functions.

use std::ops::RangeInclusive;

use crate::eval::functions::arguments::Arguments;
use crate::eval::value::EvalResult;

/// The name of a function, its number of arguments, and its implementation.
pub(super) type Function = (&'static str, RangeInclusive<usize>, fn(&Arguments<'_>) -> EvalResult);

/// The maximum argument count of a function that takes any number of arguments.
pub(super) const VARIADIC: usize = usize::MAX;
