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

#[test]
fn mismatch_needs_evidence_from_the_publisher() {
    use LockCoverage::{Locked, Mismatch, PlatformNotLocked, Unknown};

    // A registry, a mirror without macOS, and a mirror without checksums.
    let sources = [release(true, true), release(true, false), release(false, true)];

    for (locked, expected) in [
        ("h1:a zh:f", [Locked; 3]),
        ("", [PlatformNotLocked; 3]),
        ("h9:f", [PlatformNotLocked; 3]),
        ("h1:b", [PlatformNotLocked, Unknown, PlatformNotLocked]),
        ("h1:b zh:b zh:c", [PlatformNotLocked, Unknown, Unknown]),
        ("zh:b", [PlatformNotLocked, Unknown, PlatformNotLocked]),
        ("h1:b zh:b zh:f", [Mismatch, Mismatch, Unknown]),
        ("h1:f", [Mismatch, Unknown, Unknown]),
        ("h1:f zh:c", [Mismatch, Unknown, Unknown]),
        // The second hash may be that of an own build.
        ("h1:b h1:f", [Unknown; 3]),
    ] {
        let actual = sources.each_ref().map(|owners| {
            owners.compare(&platform("linux_amd64"), &hashes("h1:a zh:a"), &hashes(locked))
        });
        assert_eq!(actual, expected, "{locked}");
    }
}

#[test]
fn other_package_for_a_locked_platform_is_a_mismatch() {
    let owners = release(true, false);
    let coverage = owners.compare(&platform("linux_amd64"), &hashes("zh:f"), &hashes("zh:a"));
    assert_eq!(coverage, LockCoverage::Mismatch);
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
