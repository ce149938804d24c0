//! `modules-manifest.json`: reading and rewriting a given `modules.json`.
//!
//! Each case compares the calls that we find installed with Terraform's result. If Terraform
//! succeeded without a network, every call must have a usable record.

use std::path::Path;

use provender_configuration::{ModuleInputs, ModuleWalk, RootModule, ToolChoice, UnresolvedCall};
use provender_foundation::address::Tool;
use provender_packages::module::{ModuleRecord, ModulesManifest, ModulesManifestError};
use provender_settings::Environment;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, flag, text_at, texts};

#[test]
fn manifests_are_read_and_written_as_by_terraform() {
    let mut report = Report::new("modules-manifest.json");
    for case in cases("modules-manifest.json") {
        let id = text_at(&case, "id");
        match skip_reason(&case) {
            Some(reason) => report.skip(id, reason),
            None => report.case(id, manifest(&case)),
        }
    }

    report.finish();
}

fn skip_reason(case: &Value) -> Option<&'static str> {
    match text_at(case, "command") {
        "terraform init" | "terraform validate" => None,
        "terraform init -get=false" => {
            Some("no command of this program refuses to look for local modules")
        }
        "terraform init -upgrade" => {
            Some("`--upgrade` asks for everything, and no network is here")
        }
        other => panic!("unknown command `{other}`"),
    }
}

fn manifest(case: &Value) -> Result<(), String> {
    let before = case["manifest_before"].as_str().unwrap_or_default();
    let parsed = ModulesManifest::parse(before.as_bytes(), Tool::Terraform);
    let mut manifest = match parsed {
        Err(error) => {
            return check_eq(&vec![error_kind(&error).to_owned()], &texts(case, "errors"));
        }
        Ok(manifest) => manifest,
    };

    let dir = tempfile::tempdir().unwrap();
    for (name, content) in case["files"].as_object().unwrap() {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content.as_str().unwrap()).unwrap();
    }

    let missing = install(dir.path(), &mut manifest);
    if flag(case, "ok") {
        check_eq(&missing, &Vec::new())?;
    } else if missing.is_empty() {
        return Err(format!("accepted, expected {:?}", case["errors"]));
    }

    match case["manifest_after"].as_str() {
        Some("unchanged") | None => Ok(()),
        Some(after) => check_eq(&manifest.render().as_str(), &after),
    }
}

/// Walks the module tree using the manifest, and updates the manifest. Returns the keys of the
/// calls that are not installed.
fn install(dir: &Path, manifest: &mut ModulesManifest) -> Vec<String> {
    let inputs = ModuleInputs::for_root();
    let root = RootModule::new(dir, &Environment::default(), ToolChoice::explicit(Tool::Terraform));
    let mut walk = ModuleWalk::start(&root, &inputs).unwrap();
    let mut missing = Vec::new();

    walk.run(|call: &UnresolvedCall| {
        let has_dir = |record: &&ModuleRecord| dir.join(&record.dir).is_dir();
        let record = manifest.records.get(&call.key);
        let record =
            record.filter(|record| record.satisfies(&call.source, call.constraints.as_ref()));
        let is_replaced = record.is_none();
        let found =
            record.filter(has_dir).map(|record| (None, record.dir.clone(), record.version.clone()));

        if found.is_none() {
            missing.push(call.key.to_string());
        }
        // A record whose directory alone is missing stays until the module is there again.
        if is_replaced {
            manifest.remove_subtree(&call.key);
        }
        found
    });

    for (key, module) in &walk.modules {
        let record = ModuleRecord {
            source: module.source.as_ref().map(ToString::to_string).unwrap_or_default(),
            version: module.version.clone(),
            dir: module.dir.clone(),
        };
        manifest.records.insert(key.clone(), record);
    }

    missing
}

fn error_kind(error: &ModulesManifestError) -> &'static str {
    match error {
        ModulesManifestError::Dir(_) => "dir",
        ModulesManifestError::Json(_) => "bad_json",
        ModulesManifestError::DuplicateKey(_) => "duplicate_key",
        ModulesManifestError::Version { .. } => "bad_version_in_manifest",
    }
}
