//! `lockfile-save.json`: locks to the exact text that the tools write.

use provender_configuration::lockfile::{Locks, ProviderLock};
use provender_foundation::address::Tool;
use serde_json::Value;

use super::support::{Report, cases, check_eq, text, texts};

#[test]
fn lock_files_are_written_byte_for_byte() {
    let mut report = Report::new("lockfile-save.json");
    for case in cases("lockfile-save.json") {
        report.case(text(&case, "name"), save(&case));
    }

    report.finish();
}

fn save(case: &Value) -> Result<(), String> {
    let tool = match text(case, "product") {
        "opentofu" => Tool::Tofu,
        _ => Tool::Terraform,
    };

    let mut locks = Locks::default();
    for lock in case["locks"].as_array().unwrap() {
        let hashes = texts(lock, "hashes");
        let provider = ProviderLock {
            version: text(lock, "version").parse().unwrap(),
            constraints: text(lock, "constraints").parse().unwrap(),
            hashes: hashes.iter().map(|hash| hash.parse().unwrap()).collect(),
        };
        locks.providers.insert(text(lock, "address").parse().unwrap(), provider.into());
    }

    let written = locks.render(tool);
    check_eq(&written.as_str(), &text(case, "text"))?;

    let read = Locks::parse(&written, tool).map_err(|error| error.to_string())?;
    check_eq(&read.render(tool), &written)
}
