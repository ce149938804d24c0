//! Collects the result of a template, in which some interpolations may be unknown.

use std::mem;

use crate::eval::cost_limit::CostLimit;
use crate::eval::error::EvalError;
use crate::eval::evaluator::expect_string;
use crate::eval::unknown::Unknown;
use crate::eval::value::{MAX_VALUE_BYTES, Value};

#[derive(Default)]
pub(super) struct TextBuilder {
    /// The parts up to the last unknown one.
    parts: Vec<Value>,
    /// The text after them.
    tail: String,
}

impl TextBuilder {
    pub(super) fn push_str(&mut self, text: &str, limit: &CostLimit) -> Result<(), EvalError> {
        limit.charge(text.len() + 1)?;
        if self.tail.len() + text.len() > MAX_VALUE_BYTES {
            return Err(EvalError::TooLarge);
        }

        self.tail.push_str(text);
        Ok(())
    }

    /// Appends an unknown value, or one that converts to a string.
    pub(super) fn push(&mut self, value: Value, limit: &CostLimit) -> Result<(), EvalError> {
        if value.as_unknown().is_none() {
            return self.push_str(&expect_string(&value)?, limit);
        }

        self.parts.extend([mem::take(&mut self.tail).into(), value]);
        Ok(())
    }

    pub(super) fn finish(mut self) -> Value {
        if self.parts.is_empty() {
            return self.tail.into();
        }

        self.parts.push(self.tail.into());
        Unknown::Text(self.parts).into()
    }
}
