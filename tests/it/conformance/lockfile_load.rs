//! `lockfile-load.json`: lock file text to locks, or to the problems that the tools name.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_configuration::lockfile::{ProviderLock, ProviderLocks};
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::hcl::HclFileError;
use provender_test_support::vectors::cases;
use serde_json::{Value, json};

use super::support::{Report, check_eq, flag, text_at, texts};

const ABOUT_OTHER_BLOCKS: &str =
    "the tools refuse or lose blocks of other releases, which are kept here";

const ABOUT_MIGRATION: &str =
    "OpenTofu keeps only the versions of `hashicorp` providers, while a move here keeps all";

#[test]
fn lock_files_are_read_as_the_tools_read_them() {
    let mut report = Report::new("lockfile-load.json");
    for case in cases("lockfile-load.json") {
        let name = text_at(&case, "name");
        if has_other_blocks(&case) {
            report.skip(name, ABOUT_OTHER_BLOCKS);
        } else if case["after_migration"].is_object() {
            report.skip(name, ABOUT_MIGRATION);
        } else {
            report.case(name, load(&input(&case), &case));
        }
    }

    report.finish();
}

/// The lock file of a case. Invalid UTF-8 is replaced, as it is when we read a file.
fn input(case: &Value) -> String {
    if let Some(text) = case["input"].as_str() {
        return text.to_owned();
    }

    let latin1 = text_at(case, "input_latin1");
    let bytes: Vec<u8> = latin1.chars().map(|c| u8::try_from(c).unwrap()).collect();
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Whether the case is about blocks other than `provider`.
fn has_other_blocks(case: &Value) -> bool {
    case["warnings"].is_array() || case["name"] == "nested block"
}

fn tool(case: &Value) -> Tool {
    match case["product"].as_str() {
        Some("opentofu") => Tool::Tofu,
        _ => Tool::Terraform,
    }
}

fn load(input: &str, case: &Value) -> Result<(), String> {
    let locks = match ProviderLocks::parse(input, tool(case)) {
        Ok(locks) if flag(case, "ok") => locks,
        Ok(locks) => return Err(format!("got {locks:?}, expected a refusal")),
        Err(error) if flag(case, "ok") => return Err(format!("refused: {error}")),
        Err(error) => return compare_problems(&error, case),
    };

    if !case["locks"].is_null() {
        check_eq(&as_json(&locks), &case["locks"])?;
    }
    match case["resaved"].as_str() {
        Some(resaved) => check_eq(&locks.render(tool(case)).as_str(), &resaved),
        None => Ok(()),
    }
}

fn as_json(locks: &ProviderLocks) -> Value {
    let lock = |(addr, lock): (&ProviderAddr, &Arc<ProviderLock>)| {
        let hashes: Vec<&str> = lock.sorted_hashes().iter().map(|hash| hash.as_str()).collect();
        json!({
            "address": addr.to_string(), "version": lock.version.to_string(),
            "constraints": lock.constraints.to_string(), "hashes": hashes,
        })
    };
    locks.providers.iter().map(lock).collect()
}

fn compare_problems(error: &HclFileError, case: &Value) -> Result<(), String> {
    // The tools report a second error for a function call, and may repeat a syntax error. Our
    // parser reports each once.
    let mut expected: BTreeSet<String> = texts(case, "errors").into_iter().collect();
    expected.remove("Function calls not allowed");
    let got = error.problems.iter().map(|problem| summary_of(&problem.message.text).to_owned());
    check_eq(&got.collect(), &expected)
}

/// The tools' summary line for the same problem. The first entry that matches `message` wins.
fn summary_of(message: &str) -> &'static str {
    const SUMMARIES: [(&str, &str); 17] = [
        ("set twice", "Attribute redefined"),
        ("syntax error: ", "Argument or block definition required"),
        ("unexpected block", "Unsupported block type"),
        ("unexpected argument", "Unsupported argument"),
        ("one label, the provider's address, not 0", "Missing source_addr for provider"),
        ("one label, the provider's address", "Extraneous label for provider"),
        ("is not in its canonical form", "Non-normalized provider source address"),
        ("is locked twice", "Duplicate provider lock"),
        ("`version` is missing", "Missing required argument"),
        ("expected a string", "Unsuitable value type"),
        ("expected a list", "Invalid expression"),
        ("cannot be an empty list", "Invalid provider hash set"),
        ("is not a package hash", "Invalid provider hash string"),
        ("is not a version constraint", "Invalid provider version constraints"),
        ("`constraints` has", "Invalid provider version constraints"),
        ("version", "Invalid provider version number"),
        ("provider", "Invalid provider source address"),
    ];

    let found = SUMMARIES.iter().find(|(text, _)| message.contains(text));
    found.map_or("a problem that the tools have no word for", |(_, summary)| summary)
}
