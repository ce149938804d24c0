//! `shasums.json`: which archives a SHA256SUMS document lists, and which hashes it yields.
//!
//! The tools crash on blank lines. We skip those lines.

use std::collections::BTreeSet;

use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_protocols::signature::Shasums;
use provender_test_support::vectors::{self, cases};
use serde_json::Value;

use super::support::{Report, check_eq, text_at, texts};

#[test]
fn shasums_documents_are_accepted_as_by_the_tools() {
    let mut report = Report::new("shasums.json");
    for case in cases("shasums.json") {
        report.case(text_at(&case, "name"), check(&case));
    }
    report.finish();
}

/// The document as text, or as the file that has it byte for byte.
fn document(case: &Value) -> Vec<u8> {
    match case["document_file"].as_str() {
        Some(file) => std::fs::read(vectors::path(file)).unwrap(),
        None => text_at(case, "document").as_bytes().to_vec(),
    }
}

fn check(case: &Value) -> Result<(), String> {
    let shasums = Shasums::parse(&document(case));
    let digest: Sha256Digest = text_at(case, "shasum").parse().unwrap();
    let found = shasums.file_digest(text_at(case, "filename"));
    let is_listed = found == Ok(digest);
    let tools_crash = case["match_ok"].is_null();
    check_eq(&is_listed, &case["match_ok"].as_bool().unwrap_or(true))?;

    if !is_listed || (case["lock_zh"].is_null() && !tools_crash) {
        return Ok(());
    }

    let own = vec![PackageHash::zh(digest)];
    let locked = shasums.package_hashes().unwrap_or(own);
    let expected = if tools_crash { every_line(case) } else { set(texts(case, "lock_zh")) };
    check_eq(&set(locked.iter().map(ToString::to_string)), &expected)
}

/// The hashes of every line that is not blank.
fn every_line(case: &Value) -> BTreeSet<String> {
    let lines = text_at(case, "document").lines();
    set(lines.filter_map(|line| Some(format!("zh:{}", line.split_whitespace().next()?))))
}

fn set(items: impl IntoIterator<Item = String>) -> BTreeSet<String> {
    items.into_iter().collect()
}
