//! OpenTofu's `packages` in `registry-responses.json`: the archive is checked against the hashes
//! and the size that the registry reports for its platform.

use std::path::PathBuf;
use std::time::SystemTime;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_packages::provider::verify::{
    AuthenticationError, PackageExpectation, RegistryExpectation, ReportedEntry, UnverifiedPackage,
    authenticate,
};
use provender_protocols::signature::{SigningPolicy, VerifiedChecksums};
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, flag, text_at, texts};

#[test]
fn reported_packages_are_compared_as_by_the_tool() {
    let mut report = Report::new("registry-responses.json");
    for case in cases("registry-responses.json") {
        let name = case["name"].as_str().unwrap_or_default();
        if name.starts_with("opentofu_packages") {
            report.case(name, compare(&case));
        }
    }

    report.finish();
}

fn compare(case: &Value) -> Result<(), String> {
    let digest: Sha256Digest = text_at(case, "shasum").parse().unwrap();
    let platform = text_at(case, "platform");
    let package = UnverifiedPackage {
        id: PackageId {
            addr: ProviderAddr::parse_canonical("registry.example.com/acme/demo").unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: platform.parse().unwrap(),
        },
        path: PathBuf::new(),
        digest,
        size: case["received_archive_size"].as_u64().unwrap(),
    };

    let policy = SigningPolicy::OptionalWithoutKeys;
    let shasums =
        VerifiedChecksums::verify(Vec::new(), b"", &[], policy, SystemTime::UNIX_EPOCH).unwrap();

    let entry = &case["packages"][platform];
    let hashes: Vec<PackageHash> = if entry.is_null() {
        Vec::new()
    } else {
        texts(entry, "hashes").iter().map(|hash| hash.parse().unwrap()).collect()
    };
    let reported = match case["packages"].as_object() {
        None => ReportedEntry::Nothing,
        Some(packages) if packages.is_empty() => ReportedEntry::Nothing,
        Some(_) if entry.is_null() => ReportedEntry::OtherPlatforms,
        Some(_) => ReportedEntry::Package {
            hashes: &hashes,
            size: entry["package_size"].as_i64().unwrap(),
        },
    };

    let registry =
        RegistryExpectation { shasums: &shasums, listed: &Ok(digest), announced: digest, reported };
    let kind = match authenticate(package, PackageExpectation::Registry(registry)) {
        Ok(_) => return check_eq(&true, &flag(&case["expect"], "ok")),
        Err(AuthenticationError::PlatformNotReported) => "platform-missing-from-packages",
        Err(AuthenticationError::ReportedSize(_)) => "invalid-package-size",
        Err(AuthenticationError::Size { .. }) => "size-mismatch",
        Err(AuthenticationError::ReportedHash { .. }) => "zh-mismatch",
        Err(other) => return Err(format!("refused: {other}")),
    };

    check_eq(&kind, &case["expect"]["error_kind"].as_str().unwrap_or("no error"))
}
