//! The arguments of a function call.

use std::sync::Arc;

use crate::config::values::budget::Budget;
use crate::config::values::files::Files;
use crate::config::values::problem::ValueProblem;
use crate::config::values::value::{Mapping, Members, Sequence, Value};
use crate::document::hcl::Number;

pub(super) use crate::config::values::conversion::mismatch;

pub(super) type Outcome = Result<Value, ValueProblem>;

/// The arguments of a call, converted to the types that the function needs.
#[derive(Clone, Copy)]
pub(super) struct Arguments<'a> {
    pub(super) all: &'a [Value],
    pub(super) budget: &'a Budget,
    pub(super) files: &'a Files,
}

impl Arguments<'_> {
    /// An argument that must not be null. The function table ensures that it is present.
    pub(super) fn value(&self, at: usize) -> Result<&Value, ValueProblem> {
        match self.all.get(at) {
            Some(Value::Null | Value::NullOf(_)) | None => {
                Err(ValueProblem::invalid("an argument is null"))
            }
            Some(value) => Ok(value),
        }
    }

    pub(super) fn text(&self, at: usize) -> Result<Arc<str>, ValueProblem> {
        let value = self.value(at)?;
        value.as_text().ok_or_else(|| mismatch(value, "a string"))
    }

    /// A text that all versions of the tools split into the same characters and words.
    pub(super) fn plain_text(&self, at: usize) -> Result<Arc<str>, ValueProblem> {
        let text = self.text(at)?;
        if !is_plain(&text) {
            return Err(NOT_PLAIN);
        }
        Ok(text)
    }

    pub(super) fn number(&self, at: usize) -> Result<Number, ValueProblem> {
        self.value(at)?.as_number()
    }

    pub(super) fn integer(&self, at: usize) -> Result<i64, ValueProblem> {
        let integer = self.number(at)?.as_integer();
        let integer = integer.and_then(|it| i64::try_from(it).ok());
        integer.ok_or_else(|| ValueProblem::invalid("a number is too large or not whole"))
    }

    /// The items of a list, set or tuple.
    pub(super) fn items(&self, at: usize) -> Result<&[Value], ValueProblem> {
        Ok(self.sequence(at)?.1)
    }

    pub(super) fn sequence(&self, at: usize) -> Result<(Sequence, &[Value]), ValueProblem> {
        let value = self.value(at)?;
        value.as_sequence().ok_or_else(|| mismatch(value, "a list"))
    }

    /// The members of a map or object.
    pub(super) fn members(&self, at: usize) -> Result<&Members, ValueProblem> {
        Ok(self.mapping(at)?.1)
    }

    pub(super) fn mapping(&self, at: usize) -> Result<(Mapping, &Members), ValueProblem> {
        let value = self.value(at)?;
        value.as_mapping().ok_or_else(|| mismatch(value, "a map"))
    }

    /// Joins the parts into one text, which could otherwise exceed the memory.
    pub(super) fn joined<'p>(
        &self,
        parts: impl Iterator<Item = &'p str>,
    ) -> Result<String, ValueProblem> {
        let mut text = String::new();
        for part in parts {
            self.budget.charge(part.len())?;
            text.push_str(part);
        }
        Ok(text)
    }
}

pub(super) const NOT_PLAIN: ValueProblem = ValueProblem::ToolOnly("functions on non-ASCII text");

/// Whether each byte is one character. This holds for ASCII, except that `\r\n` is a single one.
pub(super) fn is_plain(text: &str) -> bool {
    let is_plain = |byte: u8| matches!(byte, b'\t' | b'\n' | b' '..=b'~');
    text.bytes().all(is_plain)
}
