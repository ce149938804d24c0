//! The signature of a function, and the arguments of a call.

use std::ops::RangeInclusive;
use std::sync::Arc;

use provender_foundation::hcl::Number;

use crate::eval::conversion::{expect_string, type_mismatch};
use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::file_access::FileAccess;
use crate::eval::value::{EvalResult, MappingKind, ObjectMap, SequenceKind, Value};

/// The arguments of a call, converted to the types that the function needs.
#[derive(Clone, Copy)]
pub(super) struct Arguments<'a> {
    pub(super) values: &'a [Value],
    pub(super) limit: &'a CostLimit,
    pub(super) files: &'a FileAccess,
}

impl Arguments<'_> {
    /// An argument that must not be null. The function table ensures that it is present.
    pub(super) fn value(&self, index: usize) -> Result<&Value, EvalError> {
        match self.values.get(index) {
            Some(Value::Null | Value::TypedNull(_)) | None => {
                Err(EvalError::invalid("an argument is null"))
            }
            Some(value) => Ok(value),
        }
    }

    pub(super) fn string(&self, index: usize) -> Result<Arc<str>, EvalError> {
        expect_string(self.value(index)?)
    }

    /// The string argument at `index`. Fails unless it is plain ASCII, because versions of the
    /// tools split other text into characters differently.
    pub(super) fn ascii_string(&self, index: usize) -> Result<Arc<str>, EvalError> {
        let text = self.string(index)?;
        if !is_plain_ascii(&text) {
            return Err(NON_ASCII_TEXT);
        }
        Ok(text)
    }

    pub(super) fn number(&self, index: usize) -> Result<Number, EvalError> {
        self.value(index)?.to_number()
    }

    pub(super) fn integer(&self, index: usize) -> Result<i64, EvalError> {
        let integer = self.number(index)?.as_integer();
        let integer = integer.and_then(|integer| i64::try_from(integer).ok());
        integer.ok_or_else(|| EvalError::invalid("a number is too large or not whole"))
    }

    /// The items of a list, set or tuple.
    pub(super) fn items(&self, index: usize) -> Result<&[Value], EvalError> {
        Ok(self.sequence(index)?.1)
    }

    pub(super) fn sequence(&self, index: usize) -> Result<(SequenceKind, &[Value]), EvalError> {
        let value = self.value(index)?;
        value.as_sequence().ok_or_else(|| type_mismatch(value, "a list"))
    }

    /// The members of a map or object.
    pub(super) fn members(&self, index: usize) -> Result<&ObjectMap, EvalError> {
        Ok(self.mapping(index)?.1)
    }

    pub(super) fn mapping(&self, index: usize) -> Result<(MappingKind, &ObjectMap), EvalError> {
        let value = self.value(index)?;
        value.as_mapping().ok_or_else(|| type_mismatch(value, "a map"))
    }
}

pub(super) const NON_ASCII_TEXT: EvalError = EvalError::Unsupported("functions on non-ASCII text");

/// Whether each byte is one character. This holds for ASCII, except that `\r\n` is a single one.
pub(super) fn is_plain_ascii(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b'\t' | b'\n' | b' '..=b'~'))
}

/// The name of a function, its number of arguments, and its implementation.
pub(super) type Function = (&'static str, RangeInclusive<usize>, fn(&Arguments<'_>) -> EvalResult);

/// The maximum argument count of a function that takes any number of arguments.
pub(super) const VARIADIC: usize = usize::MAX;
