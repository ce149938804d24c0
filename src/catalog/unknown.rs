//! The parts of a catalog that a newer version of this program has written.
//!
//! Readers skip an unknown field, and take the safest meaning of an unknown variant. Writers refuse
//! such a catalog: the part may forbid their change, and they would drop it.

use jiff::Timestamp;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::JsonError;
use provender_protocols::signature::Verdict;

use crate::{Catalog, EntryOrigin, FORMAT, ReservationState, Status};

pub const UPGRADE_HINT: &str = "upgrade `provender` on this machine";

/// The names of the variants of [`EntryContents`](super::EntryContents).
const CONTENTS_KINDS: [&str; 4] = ["provider", "module", "repository", "archive"];

/// How many characters of an unknown field's or variant's name an error message shows.
const MAX_NAME_LEN: usize = 60;

/// Describes the first unknown part of a catalog, such as ``the field `legal_hold` ``.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UnknownCatalogPart(Option<String>);

impl Catalog {
    /// Checks that the catalog may be changed or copied. Reading needs no such check.
    ///
    /// Fails if a newer version of this program has written a part that this version does not know.
    pub fn check_understood(&self) -> Result<(), Diagnostic> {
        let Some(part) = &self.unknown.0 else { return Ok(()) };

        let name = self.name();
        Err(ErrorKind::Local
            .error(format!(
                "the catalog of `{name}` has {part}, which needs a newer version of `provender`"
            ))
            .hint(UPGRADE_HINT))
    }
}

/// Deserializes a catalog, and returns its first unknown field or variant as well. Only a catalog
/// with unknown variants is parsed twice.
pub(crate) fn read<T: DeserializeOwned>(
    document: &[u8],
) -> Result<(T, UnknownCatalogPart), JsonError> {
    let mut unknown = UnknownCatalogPart::default();

    let mut parser = serde_json::Deserializer::from_slice(document);
    let error = match unknown.deserialize(&mut parser) {
        Ok(value) => return parser.end().map(|()| (value, unknown)).map_err(JsonError::Syntax),
        Err(error) => JsonError::Syntax(error),
    };

    let Ok(mut tree) = serde_json::from_slice::<Value>(document) else { return Err(error) };
    if let Some(format) = tree["format"].as_u64().filter(|format| *format != u64::from(FORMAT)) {
        return Err(JsonError::FormatVersion { found: format.to_string() });
    }

    unknown.replace_variants(&mut tree);
    match unknown.deserialize(tree) {
        Ok(value) if unknown.0.is_some() => Ok((value, unknown)),
        // Return the error of the first pass, because it has a line and a column.
        Ok(_) | Err(_) => Err(error),
    }
}

impl UnknownCatalogPart {
    fn record(&mut self, kind: &str, name: &str) {
        self.0.get_or_insert_with(|| {
            let name: String = name.escape_debug().take(MAX_NAME_LEN).collect();
            format!("the {kind} `{name}`")
        });
    }

    fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
        &mut self,
        from: D,
    ) -> Result<T, D::Error> {
        serde_ignored::deserialize(from, |path| {
            if let serde_ignored::Path::Map { key, .. } = &path {
                self.record("field", key);
            }
        })
    }

    /// Rewrites a document so that it has only known variants.
    fn replace_variants(&mut self, document: &mut Value) {
        for name in ["entries", "evicted"] {
            if let Some(Value::Array(entries)) = document.get_mut(name) {
                entries.retain_mut(|entry| self.replace_in_entry(entry));
            }
        }

        if let Some(Value::Array(reserved)) = document.get_mut("reserved") {
            reserved.retain_mut(|reservation| {
                self.replace(reservation, "state", &ReservationState::Pending);
                reservation.get_mut("entry").is_none_or(|entry| self.replace_in_entry(entry))
            });
        }
    }

    /// Replaces the unknown variants in one entry with safe defaults. Returns `false` if the entry
    /// is of an unknown kind, and has to be left out.
    fn replace_in_entry(&mut self, entry: &mut Value) -> bool {
        let kind = entry["contents"].as_object().and_then(|contents| contents.keys().next());
        if let Some(kind) = kind.filter(|kind| !CONTENTS_KINDS.contains(&kind.as_str())) {
            self.record("kind of entry", kind);
            return false;
        }

        // Treat an unknown status as a denial, because every known status except `Listed` hides its
        // entry.
        let reason = Some("its status needs a newer version of `provender`".to_owned());
        self.replace(entry, "status", &Status::Denied { reason });
        self.replace(entry, "origin", &EntryOrigin::Adopted);

        if let Some(Value::Object(packages)) = entry.pointer_mut("/contents/provider/packages") {
            for package in packages.values_mut() {
                self.replace(package, "verdict", &Verdict::Unauthenticated);
            }
        }

        true
    }

    /// Reduces the enum in a `field` of `parent` to what `T` knows, or replaces it with `fallback`.
    fn replace<T: Serialize + DeserializeOwned>(
        &mut self,
        parent: &mut Value,
        field: &str,
        fallback: &T,
    ) {
        let Some(stored) = parent.get_mut(field) else { return };
        let Some(variant) = stored.as_str().or(stored["kind"].as_str()) else { return };

        let known = if let Ok(known) = T::deserialize(&*stored) {
            json!(known)
        } else {
            self.record(field, variant);
            json!(fallback)
        };

        let mut keys = stored.as_object().into_iter().flat_map(|object| object.keys());
        if let Some(key) = keys.find(|key| known.get(key.as_str()).is_none()) {
            self.record("field", key);
        }
        *stored = known;
    }
}

/// Reads a [`Status`], and fails for an unknown field. `serde_ignored` cannot look into an enum
/// with an internal tag. It also writes, so that the compiler notices a missing variant.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Status", tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum StrictStatus {
    #[serde(deserialize_with = "no_fields")]
    Listed,
    Denied {
        reason: Option<String>,
    },
    HeldBack {
        until: Option<Timestamp>,
    },
    Pruned {
        at: Timestamp,
    },
}

/// Like [`StrictStatus`], for a [`Verdict`].
#[derive(Serialize, Deserialize)]
#[serde(remote = "Verdict", tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub(crate) enum StrictVerdict {
    Signed {
        key_id: String,
        #[serde(default)]
        expired: bool,
    },
    #[serde(deserialize_with = "no_fields")]
    Checksum,
    #[serde(deserialize_with = "no_fields")]
    Unauthenticated,
}

/// Rejects any field in a unit variant, where `deny_unknown_fields` has no effect.
fn no_fields<'de, D: Deserializer<'de>>(from: D) -> Result<(), D::Error> {
    let fields = serde_json::Map::deserialize(from)?;
    fields.keys().next().map_or(Ok(()), |field| Err(D::Error::unknown_field(field, &[])))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document() -> Value {
        let entry = |version: &str, status: Value, verdict: Value| {
            let sha256 = "0".repeat(64);
            let package = json!({ "filename": "a", "sha256": sha256, "size": 1, "h1": "h1:a", "verdict": verdict });
            let release = json!({
                "version": version,
                "checksums": { "document": "", "signature": "" },
                "packages": { "linux_arm": package },
            });
            json!({ "status": status, "origin": "added", "upstream": {}, "contents": { "provider": release } })
        };
        let listed =
            |version| entry(version, json!({ "kind": "listed" }), json!({ "kind": "checksum" }));
        let signed = json!({ "kind": "signed", "key_id": "A" });

        json!({
            "format": 1,
            "id": "providers/a.test/acme/net",
            "keys": [{ "fingerprint": "A", "key_id": "A", "ascii_armor": "" }],
            "entries": [listed("1.0.0"), entry("2.0.0", json!({ "kind": "denied" }), signed)],
            "evicted": [listed("3.0.0")],
            "reserved": [{ "state": "deleted", "entry": listed("4.0.0") }],
        })
    }

    fn parse(document: &Value) -> Result<Catalog, JsonError> {
        Catalog::parse(document.to_string().as_bytes())
    }

    /// The JSON pointers of all objects that have fields, rather than platforms or a variant.
    fn objects(value: &Value, path: &str) -> Vec<String> {
        let mut found = Vec::new();
        if value.is_object() && !path.ends_with("/packages") && !path.ends_with("/contents") {
            found.push(path.to_owned());
        }

        for (key, child) in value.as_object().into_iter().flatten() {
            found.extend(objects(child, &format!("{path}/{key}")));
        }
        for (index, child) in value.as_array().into_iter().flatten().enumerate() {
            found.extend(objects(child, &format!("{path}/{index}")));
        }
        found
    }

    #[test]
    fn unknown_field_at_any_level_is_read_but_not_written() {
        let original = parse(&document()).unwrap();
        assert!(original.render_checked().is_ok());

        for path in objects(&document(), "") {
            let mut document = document();
            document.pointer_mut(&path).unwrap()["legal_hold"] = json!({ "until": null });

            let catalog = parse(&document).expect(&path);
            assert_eq!(catalog.render_public(), original.render_public(), "{path}");

            let error = catalog.render_checked().expect_err(&path).to_string();
            assert!(error.contains("the field `legal_hold`"), "{path}: {error}");
        }
    }

    #[test]
    fn unknown_variant_is_read_but_not_written() {
        let verdict = "/entries/0/contents/provider/packages/linux_arm/verdict";
        for (path, value, listed) in [
            ("/entries/0/status", json!({ "kind": "novel", "by": "a" }), 0),
            ("/entries/0/contents", json!({ "novel": {} }), 0),
            ("/entries/0/origin", json!("novel"), 1),
            (verdict, json!({ "kind": "novel" }), 1),
            ("/evicted/0/origin", json!("novel"), 1),
            ("/reserved/0/state", json!("novel"), 1),
        ] {
            let mut document = document();
            *document.pointer_mut(path).unwrap() = value;

            let catalog = parse(&document).expect(path);
            let count = catalog.entries().filter(|entry| entry.status.is_listed()).count();
            assert_eq!(count, listed, "{path}");
            assert!(catalog.has_own_releases(), "{path}");

            let error = catalog.render_checked().expect_err(path).to_string();
            assert!(error.contains("`novel`"), "{path}: {error}");
        }
    }

    #[test]
    fn newer_format_is_told_from_damage() {
        let newer = json!({ "format": 2, "entries": {} });
        assert!(matches!(parse(&newer), Err(JsonError::FormatVersion { .. })));

        let mut damaged = document();
        damaged["entries"][0]["contents"]["provider"]["version"] = json!("x");
        assert!(matches!(parse(&damaged), Err(JsonError::Syntax(_))));
    }
}
