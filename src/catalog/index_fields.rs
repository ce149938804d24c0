//! The members of a provider's index files that another program has written, and that this one does
//! not know, such as OpenTofu's `use_mirror_credentials`. Like an adopted archive's name, they apply
//! only to the storage that has them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The known members at the top of `index.json` and of `VERSION.json`. Each has an object for every
/// version or platform.
const LISTS: [&str; 2] = ["versions", "archives"];

/// The known members of such an object.
const ITEM_MEMBERS: [&str; 2] = ["url", "hashes"];

/// The unknown members of one index file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexFields {
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    top: Map<String, Value>,
    /// By version or platform.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    items: BTreeMap<String, Map<String, Value>>,
}

impl IndexFields {
    /// Finds the unknown members of an index file. An invalid file has none.
    pub fn parse(document: &[u8]) -> Self {
        let mut values = serde_json::Deserializer::from_slice(document).into_iter();
        let Some(Ok(Value::Object(members))) = values.next() else { return Self::default() };

        let mut fields = Self::default();
        for (name, value) in members {
            if !is_among(&name, LISTS) {
                fields.top.insert(name, value);
                continue;
            }

            for (key, item) in value.as_object().into_iter().flatten() {
                let mut members = item.as_object().cloned().unwrap_or_default();
                members.retain(|name, _| !is_among(name, ITEM_MEMBERS));
                if !members.is_empty() {
                    fields.items.insert(key.clone(), members);
                }
            }
        }
        fields
    }

    pub fn is_empty(&self) -> bool {
        self.top.is_empty() && self.items.is_empty()
    }

    /// Adds the members to the text of an index file, for the versions or platforms that it lists.
    pub fn add_to(&self, document: &str) -> String {
        let mut members: Map<String, Value> = serde_json::from_str(document).unwrap_or_default();
        for (key, item) in members.values_mut().filter_map(Value::as_object_mut).flatten() {
            if let (Some(item), Some(added)) = (item.as_object_mut(), self.items.get(key)) {
                add_unknown(item, added, ITEM_MEMBERS);
            }
        }

        add_unknown(&mut members, &self.top, LISTS);
        format!("{:#}", Value::Object(members))
    }
}

/// A catalog may be hostile, so its fields replace no `known` member.
fn add_unknown(members: &mut Map<String, Value>, added: &Map<String, Value>, known: [&str; 2]) {
    members.extend(added.clone().into_iter().filter(|(name, _)| !is_among(name, known)));
}

/// The tools ignore the case of a member's name.
fn is_among(name: &str, known: [&str; 2]) -> bool {
    known.iter().any(|known| name.to_uppercase() == known.to_uppercase())
}
