//! Reads the arguments of blocks in which a mistake drops only the block, not the whole file.

use crate::cli_config::decode::{as_string, type_mismatch_message};
use crate::hcl1::{Body, Value, ValueKind};

/// The arguments of one block. Their names are case-insensitive.
pub(super) struct BlockArguments<'b> {
    /// The name of the block.
    pub(super) block: &'b str,
    pub(super) body: &'b Body,
}

/// Why a block or an argument has no effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}; this `{name}` is ignored")]
pub struct IgnoredSetting {
    pub(crate) name: String,
    pub(crate) reason: String,
}

impl<'b> BlockArguments<'b> {
    /// The last value of an argument, or `None` if it is null.
    pub(super) fn value(&self, name: &str) -> Option<&'b Value> {
        let item =
            self.body.items.iter().rfind(|item| item.keys[0].text.eq_ignore_ascii_case(name))?;
        (item.value.kind != ValueKind::Null).then_some(&item.value)
    }

    /// A string, or `None` if it is empty.
    pub(super) fn non_empty_string(&self, name: &str) -> Result<Option<&'b str>, IgnoredSetting> {
        Ok(self.any_string(name)?.filter(|text| !text.is_empty()))
    }

    pub(super) fn any_string(&self, name: &str) -> Result<Option<&'b str>, IgnoredSetting> {
        self.value(name)
            .map(|value| as_string(value).ok_or_else(|| self.type_error(name, "a string", value)))
            .transpose()
    }

    pub(super) fn boolean(&self, name: &str) -> Result<Option<bool>, IgnoredSetting> {
        let Some(value) = self.value(name) else {
            return Ok(None);
        };
        if let ValueKind::Bool(flag) = value.kind {
            return Ok(Some(flag));
        }
        Err(self.type_error(name, "`true` or `false`", value))
    }

    pub(super) fn strings(&self, name: &str) -> Result<Vec<&'b str>, IgnoredSetting> {
        let Some(value) = self.value(name) else {
            return Ok(Vec::new());
        };

        let type_error = || self.type_error(name, "a list of strings", value);
        let values = value.kind.as_list().ok_or_else(type_error)?;
        let texts = values.iter().map(|value| as_string(value).ok_or_else(type_error));
        texts.collect()
    }

    fn type_error(&self, name: &str, expected_type: &str, value: &Value) -> IgnoredSetting {
        IgnoredSetting {
            name: self.block.to_owned(),
            reason: type_mismatch_message(name, expected_type, value),
        }
    }
}
