//! Arranges catalogs for tests.

use serde_json::{Value, json};

use crate::{Catalog, Entry};

/// Adds any entry that a stored catalog may have.
pub(crate) fn insert(catalog: &mut Catalog, entry: &Entry) {
    let mut document: Value = serde_json::from_slice(&catalog.render()).unwrap();
    document["entries"].as_array_mut().unwrap().push(json!(entry));
    *catalog = Catalog::parse(document.to_string().as_bytes()).unwrap();
}
