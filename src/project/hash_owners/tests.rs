use super::ReleaseVerdict::{
    Locked, OutsideChecksums, PartlyUnpublished, PlatformNotLocked, Replaced, Unknown,
};
use super::verdict::Replacement;
use super::*;

fn platform(name: &str) -> Platform {
    name.parse().unwrap()
}

/// Well-formed hashes from short ones, such as `zh:a`.
fn hashes(text: &str) -> Vec<PackageHash> {
    let expand = |short: &str| match short.split_once(':').unwrap() {
        ("h1", digit) => format!("h1:{}A=", digit.repeat(42)),
        (scheme, digit) => format!("{scheme}:{}", digit.repeat(64)),
    };
    text.split_whitespace().map(|short| expand(short).parse().unwrap()).collect()
}

/// A searched release, with `a` for Linux, `b` for macOS and the manifest `c`.
fn release(has_checksums: bool, has_macos: bool) -> HashOwners {
    let mut owners = HashOwners::new(&"a.b/c/d".parse().unwrap(), &"1.0.0".parse().unwrap(), []);
    owners.has_platforms = true;
    owners.has_checksums = has_checksums;

    owners.add_package(&platform("linux_amd64"), hashes("h1:a zh:a"));
    if has_macos {
        owners.add_package(&platform("darwin_arm64"), hashes("h1:b zh:b"));
    }
    if has_checksums {
        owners.listed.extend(hashes("zh:a zh:b zh:c"));
        owners.candidate(&platform("darwin_arm64")).is_published = true;
    }

    for package in owners.packages.values_mut() {
        package.availability =
            if package.is_hashed { Availability::Available } else { Availability::Unavailable };
    }
    owners
}

const WITHDRAWN: ReleaseVerdict = Replaced(Replacement::WithdrawnChecksum);
const OTHER_BUILD: ReleaseVerdict = Replaced(Replacement::NoPackageIsLocked);

/// The verdicts of a registry, a mirror without macOS, and a mirror without checksums.
fn verdicts(locked: &str, package: Option<(&Platform, &[PackageHash])>) -> [ReleaseVerdict; 3] {
    let sources = [release(true, true), release(true, false), release(false, true)];
    sources.map(|owners| owners.verdict(&hashes(locked), package))
}

#[test]
fn package_counts_as_replaced_only_with_evidence_from_the_publisher() {
    let linux = platform("linux_amd64");
    let own = hashes("h1:a zh:a");

    for (locked, expected) in [
        ("h1:a zh:f", [Locked; 3]),
        ("", [PlatformNotLocked; 3]),
        ("h9:f", [PlatformNotLocked; 3]),
        ("h1:b", [PlatformNotLocked, Unknown, PlatformNotLocked]),
        ("h1:b zh:b zh:c", [PlatformNotLocked, Unknown, OutsideChecksums]),
        ("zh:b", [PlatformNotLocked, Unknown, PlatformNotLocked]),
        ("h1:b zh:b zh:f", [WITHDRAWN, WITHDRAWN, OutsideChecksums]),
        ("h1:f", [OTHER_BUILD, Unknown, Unknown]),
        ("h1:f zh:c", [OTHER_BUILD, Unknown, Unknown]),
        ("h1:b h1:f", [PartlyUnpublished, Unknown, Unknown]),
    ] {
        assert_eq!(verdicts(locked, Some((&linux, &own))), expected, "{locked}");
    }
}

#[test]
fn entry_alone_is_locked_only_if_every_hash_is_published() {
    for (locked, expected) in [
        ("", [Locked; 3]),
        ("h1:a zh:a h9:f", [Locked; 3]),
        ("h1:a h1:b", [Locked, Unknown, Locked]),
        ("h1:a zh:a zh:c", [Locked, Locked, Unknown]),
        ("h1:a zh:a zh:f", [WITHDRAWN, WITHDRAWN, Unknown]),
        ("h1:f", [OTHER_BUILD, Unknown, Unknown]),
        ("h1:a h1:f", [PartlyUnpublished, Unknown, Unknown]),
    ] {
        assert_eq!(verdicts(locked, None), expected, "{locked}");
    }
}

#[test]
fn other_package_for_a_locked_platform_is_a_replacement() {
    let expected = Replaced(Replacement::OtherPackageForPlatform);
    assert_eq!(verdicts("zh:a", Some((&platform("linux_amd64"), &hashes("zh:f")))), [expected; 3]);
}

#[test]
fn preferred_and_common_platforms_come_first() {
    let addr = "a.b/c/d".parse().unwrap();
    let mut owners = HashOwners::new(&addr, &"1.0.0".parse().unwrap(), [platform("plan9_386")]);

    let expected = ["plan9_386", "linux_amd64", "darwin_arm64", "aix_ppc64"].map(platform);
    for platform in &expected {
        owners.candidate(platform);
    }
    assert_eq!(owners.unrequested_platforms(), expected);
}
