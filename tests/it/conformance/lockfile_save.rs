//! `lockfile-save.json`: locks to the exact text that the tools write.

use provender_configuration::lockfile::{ProviderLock, ProviderLocks};
use provender_foundation::address::Tool;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, text_at, texts};

#[test]
fn lock_files_are_written_byte_for_byte() {
    let mut report = Report::new("lockfile-save.json");
    for case in cases("lockfile-save.json") {
        report.case(text_at(&case, "name"), save(&case));
    }

    report.finish();
}

fn save(case: &Value) -> Result<(), String> {
    let tool = match text_at(case, "product") {
        "opentofu" => Tool::Tofu,
        _ => Tool::Terraform,
    };

    let mut locks = ProviderLocks::default();
    for lock in case["locks"].as_array().unwrap() {
        let hashes = texts(lock, "hashes");
        let provider = ProviderLock {
            version: text_at(lock, "version").parse().unwrap(),
            constraints: text_at(lock, "constraints").parse().unwrap(),
            hashes: hashes.iter().map(|hash| hash.parse().unwrap()).collect(),
        };
        locks.providers.insert(text_at(lock, "address").parse().unwrap(), provider.into());
    }

    let written = locks.render(tool);
    check_eq(&written.as_str(), &text_at(case, "text"))?;

    let read = ProviderLocks::parse(&written, tool).map_err(|error| error.to_string())?;
    check_eq(&read.render(tool), &written)
}
