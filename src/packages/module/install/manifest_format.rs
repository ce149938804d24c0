//! The format of `modules.json`, the manifest of installed modules (facts/modules 3.2).
//! `modules_dir` reads and writes the file.
//!
//! It is rendered exactly as the tools write it, and parsed as they read it: the case of keys is
//! ignored, unknown keys are skipped, and sources and versions are normalised again.
//!
//! The file decides which directories are used as modules, and it may be hostile. The caller limits
//! its size and checks the directories. As in the tools, a repeated key, invalid JSON and an
//! invalid version are errors.

use std::collections::BTreeMap;
use std::ops::Bound;

use serde::{Deserialize, Serialize};

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{
    CallKey, ModuleSource, ModuleSourceId, Tool, clean_path, split_subdir,
};
use provender_foundation::diagnostic::{Classification, Classify, ErrorKind, ParseError};
use provender_foundation::json::{self, JsonError};
use provender_foundation::version::{ModuleConstraints, ModuleVersion};

/// The name of the manifest in the directory of installed modules.
pub(crate) const MODULES_MANIFEST_NAME: &str = "modules.json";

/// The contents of `.terraform/modules/modules.json`. Records are written in bytewise key order.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ModulesManifest {
    /// By key. The root module's key is empty.
    pub records: BTreeMap<CallKey, ModuleRecord>,
    /// The records whose keys no module call can have, such as OpenTofu's `symbols:NAME`. They are
    /// not understood, and are written back as they were read.
    foreign: BTreeMap<String, RawRecord>,
}

/// The location of one module in the tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleRecord {
    /// The normalised source, or empty for the root module.
    pub source: String,
    /// The version, for modules from registries.
    pub version: Option<ModuleVersion>,
    /// The directory, separated by `/`, either absolute or relative to the root module's directory.
    pub dir: String,
}

impl ModuleRecord {
    /// The record of the root module, which is always the same.
    pub(crate) fn root() -> Self {
        Self { source: String::new(), version: None, dir: ".".to_owned() }
    }

    /// Whether this record has the source `locked`. A locked source has no secrets, and the real
    /// host in place of an alias.
    pub fn has_locked_source(&self, locked: &ModuleSourceId, tool: Tool) -> bool {
        let parse = |text| ModuleSource::parse(text, tool);

        match (parse(&self.source), parse(locked.as_str())) {
            (Ok(recorded), Ok(locked)) if recorded.backend_alias().is_some() => {
                locked.with_registry(recorded.backend_alias()) == recorded
            }
            (recorded, _) => recorded.is_ok_and(|recorded| recorded.id() == *locked),
        }
    }

    /// Whether the module in this record satisfies a call of `source` with these constraints (facts
    /// 3.3).
    pub fn satisfies(
        &self,
        source: &ModuleSource,
        constraints: Option<&ModuleConstraints>,
    ) -> bool {
        let is_allowed = |version: &ModuleVersion| {
            constraints.is_none_or(|constraints| constraints.allows(version))
        };
        self.source == source.to_string() && self.version.as_ref().is_none_or(is_allowed)
    }

    /// Whether this is the module of `call`, but from the other tool's registry.
    pub fn is_counterpart_of(&self, call: &UnresolvedCall) -> bool {
        ModuleSourceId::from_locked(&self.source).is_counterpart_of(&call.source.id())
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct RawManifest {
    #[serde(deserialize_with = "json::null_as_default")]
    modules: Vec<RawRecord>,
}

/// One record of `modules.json` before validation. The fields are in the order in which the tools
/// write them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct RawRecord {
    #[serde(deserialize_with = "json::null_as_default")]
    key: String,
    #[serde(deserialize_with = "json::null_as_default")]
    source: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    #[serde(deserialize_with = "json::null_as_default")]
    dir: String,
}

impl ModulesManifest {
    /// The version that the other tool has installed for `call`, if the call still allows it.
    pub(crate) fn counterpart_version(&self, call: &UnresolvedCall) -> Option<&ModuleVersion> {
        let record = self.records.get(&call.key).filter(|record| record.is_counterpart_of(call))?;
        let version = record.version.as_ref()?;
        call.constraints.as_ref().is_none_or(|allowed| allowed.allows(version)).then_some(version)
    }

    /// Reads the contents of the file. An empty file is an empty manifest.
    ///
    /// Fails if the JSON is invalid, a key is repeated, or a record has an invalid directory or
    /// version.
    pub fn parse(bytes: &[u8], tool: Tool) -> Result<Self, ModulesManifestError> {
        if bytes.is_empty() {
            return Ok(Self::default());
        }

        let mut manifest = Self::default();
        for raw in json::from_slice::<RawManifest>(bytes)?.modules {
            let Some(key) = parse_call_key(&raw.key) else {
                manifest.foreign.insert(raw.key.clone(), raw);
                continue;
            };
            if manifest.records.insert(key.clone(), parse_record(raw, tool)?).is_some() {
                return Err(ModulesManifestError::DuplicateKey(key.to_string()));
            }
        }

        Ok(manifest)
    }

    /// The contents of the file: a single line without a line break at its end.
    pub fn render(&self) -> String {
        let raw = |(key, record): (&CallKey, &ModuleRecord)| RawRecord {
            key: key.as_str().to_owned(),
            source: record.source.clone(),
            version: record.version.as_ref().map(ToString::to_string),
            dir: record.dir.clone(),
        };

        let own = self.records.iter().map(raw);
        let mut modules: Vec<_> = own.chain(self.foreign.values().cloned()).collect();
        modules.sort_unstable_by(|a, b| a.key.cmp(&b.key));
        json::to_go_string(&RawManifest { modules })
    }

    /// The keys of the records that are not understood.
    pub fn foreign_keys(&self) -> impl Iterator<Item = &str> {
        self.foreign.keys().map(String::as_str)
    }

    /// All records by their keys, including those that are not understood.
    pub fn all_records(&self) -> BTreeMap<String, ModuleRecord> {
        let mut all = BTreeMap::new();
        all.extend(self.records.iter().map(|(key, record)| (key.to_string(), record.clone())));

        for RawRecord { key, source, version, dir } in self.foreign.values().cloned() {
            let version = version.and_then(|version| version.parse().ok());
            all.insert(key, ModuleRecord { source, version, dir });
        }
        all
    }

    /// Removes the record `key`, even if it is not the record of a module call.
    pub(crate) fn remove(&mut self, key: &str) {
        self.records.remove(key);
        self.foreign.remove(key);
    }

    /// The keys of all records below `key`.
    pub fn descendants(&self, key: &str) -> impl Iterator<Item = &CallKey> {
        // Use a range of the sorted keys, because scanning a huge manifest for each call would be
        // slow.
        let prefix = format!("{key}.");
        let later = self.records.range::<str, _>((Bound::Included(&*prefix), Bound::Unbounded));
        later.map(|(other, _)| other).take_while(move |other| other.starts_with(&prefix))
    }

    /// The keys of all records with the same package as `key`, including that one.
    pub(crate) fn uses_of_package(&self, key: &CallKey) -> Vec<&CallKey> {
        let package =
            |record: &ModuleRecord| (split_subdir(&record.source).package, record.version.clone());
        let own = self.records.get(key).map(package);

        let uses = self.records.iter().filter(|(_, record)| Some(package(record)) == own);
        uses.map(|(key, _)| key).collect()
    }

    /// Removes the record of `key` and all records below it.
    pub fn remove_subtree(&mut self, key: &str) {
        self.records.remove(key);
        let descendants: Vec<_> = self.descendants(key).cloned().collect();
        for other in descendants {
            self.records.remove(other.as_str());
        }
    }
}

fn parse_call_key(text: &str) -> Option<CallKey> {
    if text.is_empty() {
        return Some(CallKey::root());
    }
    text.parse().ok()
}

fn parse_record(raw: RawRecord, tool: Tool) -> Result<ModuleRecord, ModulesManifestError> {
    let RawRecord { key, source, version, dir } = raw;
    let version = version.filter(|text| !text.is_empty()).map(|text| text.parse()).transpose();
    let version =
        version.map_err(|source| ModulesManifestError::Version { key: key.clone(), source })?;

    // Refuse a path that is not normalized. The tools never write one, but would use its text as
    // `path.module`.
    if !key.is_empty() && dir != clean_path(&dir) {
        return Err(ModulesManifestError::Dir(key));
    }

    Ok(ModuleRecord {
        // An invalid source is kept as it is. It cannot be equal to the source of any call.
        source: ModuleSource::parse(&source, tool).map_or(source, |source| source.to_string()),
        version,
        dir: clean_path(&dir),
    })
}

/// Why `modules.json` cannot be parsed.
#[derive(Debug, thiserror::Error)]
pub enum ModulesManifestError {
    /// Invalid JSON, or a value of the wrong type.
    #[error(transparent)]
    Json(#[from] JsonError),
    #[error("module `{0}` is listed twice")]
    DuplicateKey(String),
    #[error("module `{0}` has an invalid directory")]
    Dir(String),
    #[error("module `{key}` has an invalid version")]
    Version { key: String, source: ParseError },
}

impl Classify for ModulesManifestError {
    fn classify(&self) -> Classification {
        ErrorKind::Local.hint("delete the file; it is recreated from the configuration")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<ModulesManifest, ModulesManifestError> {
        ModulesManifest::parse(text.as_bytes(), Tool::Terraform)
    }

    fn keys(manifest: &ModulesManifest) -> Vec<&str> {
        manifest.records.keys().map(CallKey::as_str).collect()
    }

    #[test]
    fn output_matches_the_tools_byte_for_byte() {
        let text = "{\"Modules\":[{\"Key\":\"\",\"Source\":\"\",\"Dir\":\".\"},\
            {\"Key\":\"B\",\"Source\":\"https://example.com/a.zip?x=1\\u0026y=\\u003cé\\u003e\",\"Dir\":\".terraform/modules/B\"},\
            {\"Key\":\"a\",\"Source\":\"registry.terraform.io/a/b/c\",\"Version\":\"1.2.3\",\"Dir\":\".terraform/modules/a\"}]}";
        assert_eq!(parse(text).unwrap().render(), text);
        assert_eq!(ModulesManifest::default().render(), "{\"Modules\":[]}");
    }

    #[test]
    fn records_are_normalized_when_read() {
        let text = "{\"x\":1,\"modules\":[{\"key\":\"m\",\"SOURCE\":\"hashicorp/a/b\",\"version\":\"v1.5\",\"dir\":\"x/y\"}]}";
        let manifest = parse(text).unwrap();

        let record = &manifest.records["m"];
        assert_eq!(record.source, "registry.terraform.io/hashicorp/a/b");
        assert_eq!(record.version.as_ref().unwrap().to_string(), "1.5.0");
        assert_eq!(record.dir, "x/y");
    }

    #[test]
    fn refuses_repeated_keys_bad_versions_and_other_shapes() {
        for text in [
            "nope",
            "{\"Modules\":[{\"Key\":\"a\",\"Dir\":\"d\"},{\"Key\":\"a\",\"Dir\":\"d\"}]}",
            "{\"Modules\":[{\"Key\":\"a\",\"Version\":\"banana\"}]}",
            "{\"Modules\":[{\"Key\":1}]}",
            "{\"Modules\":{}}",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }

        assert_eq!(parse("").unwrap(), ModulesManifest::default());
    }

    #[test]
    fn records_with_paths_as_keys_are_skipped() {
        let text = "{\"Modules\":[{\"Key\":\"/../../x\",\"Dir\":\"d\"},{\"Key\":\"a/b\",\"Dir\":\"d\"},{\"Key\":\"a\",\"Dir\":\"d\"}]}";
        assert_eq!(keys(&parse(text).unwrap()), ["a"]);
    }

    #[test]
    fn removing_a_module_removes_its_descendants() {
        let text = "{\"Modules\":[{\"Key\":\"a\",\"Dir\":\"d\"},{\"Key\":\"a.b\",\"Dir\":\"d\"},{\"Key\":\"ab\",\"Dir\":\"d\"}]}";
        let mut manifest = parse(text).unwrap();

        manifest.remove_subtree("a");

        assert_eq!(keys(&manifest), ["ab"]);
    }

    #[test]
    fn directories_that_the_tools_would_not_write_are_refused() {
        let refused = ["x/../a", "", "a/", "a/.", "./a", "a//b"].map(|dir| (dir, false));
        for (dir, is_read) in [("../a", true), ("/a", true), (".", true)].into_iter().chain(refused)
        {
            let text = format!(r#"{{"Modules":[{{"Key":"a","Dir":"{dir}"}}]}}"#);
            assert_eq!(
                ModulesManifest::parse(text.as_bytes(), Tool::Tofu).is_ok(),
                is_read,
                "{dir}"
            );
        }
    }
}
