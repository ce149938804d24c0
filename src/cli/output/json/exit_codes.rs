//! Fills in the `exit_code` of the errors and findings inside a result. The crates that serialize
//! results know no exit codes, so they write the name of the [`ErrorKind`] there.

use serde::ser::{Error as _, SerializeMap as _};
use serde::{Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::json::json_members;

use crate::exit_codes::exit_code;

pub(super) fn with_exit_codes<S: Serializer>(
    result: &impl Serialize,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let json = to_raw_value(result).map_err(S::Error::custom)?;
    WithExitCodes(&json).serialize(serializer)
}

/// A part of a result. It is raw JSON, because `serde_json::Value` would sort the fields.
struct WithExitCodes<'j>(&'j RawValue);

impl Serialize for WithExitCodes<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = self.0.get();
        if json.starts_with('[') {
            let items: Vec<&RawValue> = serde_json::from_str(json).map_err(S::Error::custom)?;
            return serializer.collect_seq(items.into_iter().map(WithExitCodes));
        }
        if !json.starts_with('{') {
            return self.0.serialize(serializer);
        }

        let members = json_members(json.as_bytes()).map_err(S::Error::custom)?;
        let mut object = serializer.serialize_map(Some(members.len()))?;
        for (key, value) in members {
            if key == "exit_code"
                && let Some(kind) = parse_kind(value)
            {
                object.serialize_entry(&key, &exit_code(kind))?;
            } else {
                object.serialize_entry(&key, &WithExitCodes(value))?;
            }
        }
        object.end()
    }
}

fn parse_kind(value: &RawValue) -> Option<ErrorKind> {
    let name: &str = serde_json::from_str(value.get()).ok()?;
    ErrorKind::ALL.into_iter().find(|kind| kind.name() == name)
}
