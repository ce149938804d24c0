//! The two responses of the provider registry protocol: `versions` and `download` (facts/providers
//! 2).
//!
//! The responses may be hostile. The caller limits their size, and [`json`] checks their types.
//!
//! - *An invalid version that hides valid ones*: skipped and reported.
//! - *A null key*, which crashes the tools: an error.
//! - *A `filename` that is a path*: only looked up in SHA256SUMS, never used as a path.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::hash::PackageHash;
use provender_foundation::json::{self, JsonError};
use provender_foundation::version::{Prereleases, Version, VersionConstraints};

use crate::registry::release::Deprecation;

/// The maximum number of warnings and invalid versions that are kept.
const MAX_REPORTED: usize = 5;

/// The response to `NAMESPACE/TYPE/versions`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VersionsResponse {
    #[serde(deserialize_with = "json::null_as_default")]
    pub versions: Vec<ListedVersion>,
    /// Messages from the registry to the user.
    #[serde(deserialize_with = "json::null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// An entry of [`VersionsResponse`]. Its strings have not been validated yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListedVersion {
    #[serde(deserialize_with = "json::null_as_default")]
    pub version: String,
    #[serde(deserialize_with = "json::null_as_default")]
    pub protocols: Vec<String>,
    #[serde(deserialize_with = "json::null_as_default")]
    pub platforms: Vec<ListedPlatform>,
    /// When OpenTofu's registry found the release. The tools do not read it.
    #[serde(deserialize_with = "json::invalid_as_none", skip_serializing_if = "Option::is_none")]
    pub discovered: Option<Timestamp>,
    #[serde(deserialize_with = "json::invalid_as_none", skip_serializing_if = "Option::is_none")]
    pub deprecation: Option<Deprecation>,
}

/// A platform of a [`ListedVersion`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListedPlatform {
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) os: String,
    #[serde(deserialize_with = "json::null_as_default")]
    pub(crate) arch: String,
}

impl From<&Platform> for ListedPlatform {
    fn from(platform: &Platform) -> Self {
        Self { os: platform.os().to_owned(), arch: platform.arch().to_owned() }
    }
}

/// A valid version that a source offers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AvailableVersion {
    /// The version number, which is unique within [`AvailableVersions`].
    pub version: Version,
    /// Plugin protocol versions as written, e.g. `5.0`. Empty if not listed.
    pub protocols: Vec<String>,
    /// The listed platforms. Empty if not listed. Informative, because the tools do not read them.
    pub platforms: Vec<Platform>,
    /// When OpenTofu's registry found the release (facts/serving 5.2).
    pub discovered: Option<Timestamp>,
    /// Why the package source advises against this version. The text is sanitized for printing.
    pub deprecation: Option<String>,
}

impl AvailableVersion {
    /// A version of which nothing else is known.
    pub fn new(version: Version) -> Self {
        Self {
            version,
            protocols: Vec::new(),
            platforms: Vec::new(),
            discovered: None,
            deprecation: None,
        }
    }

    /// Whether this version lists only plugin protocols that neither `terraform` nor `tofu`
    /// supports.
    pub fn is_unsupported(&self) -> bool {
        is_supported(&self.protocols) == Ok(false)
    }
}

/// The versions of a provider that a registry or mirror offers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AvailableVersions {
    /// The versions in ascending order, without duplicates.
    pub versions: Vec<AvailableVersion>,
    /// The first few versions that cannot be parsed, as received.
    pub unparsable: Vec<String>,
    /// The total number of versions that cannot be parsed.
    pub unparsable_count: usize,
    /// The first few warnings from the registry to the user.
    pub warnings: Vec<String>,
    /// The total number of warnings.
    pub warning_count: usize,
    /// The local directories that were used instead of the registry, formatted for messages.
    pub shadowed_by: Vec<String>,
    /// The mirror that lists these versions, formatted for messages; `None` if a registry does.
    pub mirror: Option<String>,
    /// The location of that mirror, if a hint can suggest adding a version to it.
    pub mirror_location: Option<String>,
    /// The versions that a mirror does not offer, and why. The text completes "version 1.2.3 is".
    pub unlisted: BTreeMap<Version, String>,
    /// Those of `unlisted` that the mirror has pruned, and can bring back without their registry.
    pub pruned: Vec<Version>,
}

/// The versions of a list of packages.
impl FromIterator<(Version, Platform)> for AvailableVersions {
    fn from_iter<I: IntoIterator<Item = (Version, Platform)>>(packages: I) -> Self {
        let mut versions: BTreeMap<Version, Vec<Platform>> = BTreeMap::new();
        for (version, platform) in packages {
            let platforms = versions.entry(version).or_default();
            if !platforms.contains(&platform) {
                platforms.push(platform);
            }
        }

        let entry =
            |(version, platforms)| AvailableVersion { platforms, ..AvailableVersion::new(version) };
        Self { versions: versions.into_iter().map(entry).collect(), ..Self::default() }
    }
}

impl AvailableVersions {
    /// Parses a `versions` response. Invalid versions are counted and skipped.
    ///
    /// Fails if the JSON is invalid, or a member has the wrong type.
    pub fn parse(body: &[u8]) -> Result<Self, JsonError> {
        let VersionsResponse { versions, mut warnings } = json::from_first_value(body)?;
        let warning_count = warnings.len();
        warnings.truncate(MAX_REPORTED);
        warnings.shrink_to_fit();

        let mut available = Self { warnings, warning_count, ..Self::default() };
        for ListedVersion { version, protocols, platforms, discovered, deprecation } in versions {
            match version.parse() {
                Ok(version) => {
                    let platforms = valid_platforms(&platforms);
                    available.versions.push(AvailableVersion {
                        version,
                        protocols,
                        platforms,
                        discovered,
                        deprecation: deprecation.and_then(Deprecation::into_reason),
                    });
                }
                Err(_) => available.record_unparsable(version),
            }
        }

        // The sort is stable, so the first of several equal versions is kept.
        available.versions.sort_by(|a, b| a.version.cmp(&b.version));
        available.versions.dedup_by(|a, b| a.version == b.version);
        Ok(available)
    }

    /// The entry for exactly this version, if it is listed.
    pub fn get(&self, version: &Version) -> Option<&AvailableVersion> {
        let index = self.versions.binary_search_by(|entry| entry.version.cmp(version));
        self.versions.get(index.ok()?)
    }

    fn record_unparsable(&mut self, text: String) {
        self.unparsable_count += 1;
        if self.unparsable.len() < MAX_REPORTED {
            self.unparsable.push(text);
        }
    }
}

/// The hashes and size that OpenTofu's registry reports for one platform (facts/providers 2.12).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReportedPackage {
    #[serde(deserialize_with = "json::null_as_default")]
    pub hashes: Vec<PackageHash>,
    /// The size of the archive in bytes as reported. Values below 1 are refused when it is checked.
    #[serde(rename = "package_size", deserialize_with = "json::null_as_default")]
    pub size: i64,
}

/// The response to `NAMESPACE/TYPE/VERSION/download/OS/ARCH`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PackageResponse {
    /// Plugin protocol versions as written. If empty, they are not checked.
    #[serde(deserialize_with = "json::null_as_default")]
    pub protocols: Vec<String>,
    /// The operating system according to the registry.
    #[serde(deserialize_with = "json::null_as_default")]
    pub os: String,
    /// The architecture according to the registry.
    #[serde(deserialize_with = "json::null_as_default")]
    pub arch: String,
    /// The name to look up in SHA256SUMS.
    #[serde(deserialize_with = "json::null_as_default")]
    pub filename: String,
    /// The URL of the archive, which may be relative.
    #[serde(deserialize_with = "json::null_as_default")]
    pub download_url: String,
    /// The URL of SHA256SUMS, which may be relative.
    #[serde(deserialize_with = "json::null_as_default")]
    pub shasums_url: String,
    /// The URL of the detached signature, which may be relative.
    #[serde(deserialize_with = "json::null_as_default")]
    pub shasums_signature_url: String,
    /// The archive's SHA-256 digest as written. It is checked later, in the order of
    /// facts/providers 2.10.
    #[serde(deserialize_with = "json::null_as_default")]
    pub shasum: String,
    /// The keys that may have signed SHA256SUMS, in order.
    #[serde(deserialize_with = "json::null_as_default")]
    pub signing_keys: SigningKeys,
    /// OpenTofu's hashes and sizes for all platforms. Empty if not reported.
    #[serde(
        deserialize_with = "json::null_as_default",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub packages: BTreeMap<Platform, ReportedPackage>,
    /// Whether the release came from `provender publish`. This field is our extension of the
    /// protocol.
    #[serde(rename = "provender_published", skip_serializing_if = "std::ops::Not::not")]
    pub own_release: bool,
}

/// The `signing_keys` of a [`PackageResponse`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SigningKeys {
    #[serde(deserialize_with = "json::null_as_default")]
    pub gpg_public_keys: Vec<GpgPublicKey>,
}

/// An entry of [`SigningKeys`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GpgPublicKey {
    /// The key id, which our server sends. It is ignored in responses, because clients compute the
    /// id from the key (facts/providers 2.10.7).
    #[serde(skip_deserializing)]
    pub key_id: String,
    #[serde(deserialize_with = "json::null_as_default")]
    pub ascii_armor: String,
}

impl PackageResponse {
    /// Parses the first JSON value of `body`. Missing fields are empty; the client validates them.
    ///
    /// Fails if the JSON is invalid, or a member has the wrong type.
    pub fn parse(body: &[u8]) -> Result<Self, JsonError> {
        json::from_first_value(body)
    }
}

/// The valid platforms in `listed`, sorted and without duplicates. Invalid entries are skipped,
/// since the list is only informative.
fn valid_platforms(listed: &[ListedPlatform]) -> Vec<Platform> {
    let names = listed.iter().map(|platform| format!("{}_{}", platform.os, platform.arch));
    let mut platforms: Vec<Platform> = names.filter_map(|name| name.parse().ok()).collect();

    platforms.sort();
    platforms.dedup();
    platforms
}

/// The supported versions, in the form that messages show.
pub(crate) const SUPPORTED_PROTOCOLS: &str = ">= 5.0.0, < 7.0.0";

/// Whether a package with these `protocols` can be used. An empty list is accepted; otherwise at
/// least one entry must be supported.
///
/// Fails if an entry is not a version. The error is the first such entry.
pub fn is_supported(protocols: &[String]) -> Result<bool, String> {
    let supported: VersionConstraints = SUPPORTED_PROTOCOLS.parse().expect("a valid constraint");

    let mut usable = protocols.is_empty();
    for text in protocols {
        let version: Version = text.parse().map_err(|_| text.clone())?;
        usable |= supported.allows(&version, Prereleases::ExactOnly);
    }

    Ok(usable)
}

/// The newest of `offered` that lists a supported protocol. Prereleases count only if no other
/// version does.
pub(crate) fn newest_supported(offered: &[AvailableVersion]) -> Option<&Version> {
    let usable = offered
        .iter()
        .filter(|entry| !entry.protocols.is_empty() && is_supported(&entry.protocols) == Ok(true));
    usable.map(|entry| &entry.version).max_by_key(|version| (!version.is_prerelease(), *version))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_sorted_and_unparsable_ones_reported() {
        let available = AvailableVersions::parse(
            br#"{"warnings": ["moved"], "versions": [
                {"version": "2.0", "platforms": [{"os": "linux", "arch": "amd64"}, {"os": "", "arch": "x"}]},
                {"version": "v1.0.0"}, {"version": "1.0.0", "protocols": ["5.0"]}, {"version": "2.0.0"}]}"#,
        )
        .unwrap();

        let versions: Vec<String> =
            available.versions.iter().map(|entry| entry.version.to_string()).collect();
        assert_eq!(versions, ["1.0.0", "2.0.0"]);
        assert_eq!(available.unparsable, ["v1.0.0"]);
        assert_eq!(available.warnings, ["moved"]);
        assert_eq!(available.versions[0].protocols, ["5.0"]);
    }

    #[test]
    fn null_signing_key_is_rejected() {
        let body = br#"{"signing_keys": {"gpg_public_keys": [null]}}"#;
        let error = PackageResponse::parse(body).unwrap_err();
        assert_eq!(error.to_string(), "`signing_keys.gpg_public_keys[0]` is invalid");
    }

    #[test]
    fn packages_need_platform_keys_and_hash_schemes() {
        let good = PackageResponse::parse(
            br#"{"packages": {"linux_amd64": {"hashes": ["zh:aa"], "package_size": 7}}}"#,
        )
        .unwrap();
        let platform: Platform = "linux_amd64".parse().unwrap();
        assert_eq!(good.packages[&platform].size, 7);

        assert!(PackageResponse::parse(br#"{"packages": {"linux": {}}}"#).is_err());
        assert!(PackageResponse::parse(br#"{"packages": {"a_b": {"hashes": ["x"]}}}"#).is_err());
    }

    fn strings(protocols: &[&str]) -> Vec<String> {
        protocols.iter().map(|&text| text.to_owned()).collect()
    }

    #[test]
    fn protocols_five_and_six_are_supported() {
        for (protocols, expected) in [
            (&[][..], Ok(true)),
            (&["5"][..], Ok(true)),
            (&["6.9"][..], Ok(true)),
            (&["4.0", "5.0"][..], Ok(true)),
            (&["4.0"][..], Ok(false)),
            (&["7.0"][..], Ok(false)),
            (&["5.0-beta1"][..], Ok(false)),
            (&["5.0", "x"][..], Err("x".to_owned())),
        ] {
            assert_eq!(is_supported(&strings(protocols)), expected, "{protocols:?}");
        }
    }

    #[test]
    fn suggests_the_newest_supported_version() {
        let entry = |version: &str, protocol: &str| AvailableVersion {
            discovered: None,
            deprecation: None,
            version: version.parse().unwrap(),
            protocols: strings(&[protocol]),
            platforms: Vec::new(),
        };
        let offered = [entry("3.11.0", "6.0"), entry("3.12.0", "4.0"), entry("3.9.0", "5.1")];

        assert_eq!(newest_supported(&offered).unwrap().to_string(), "3.11.0");
        assert_eq!(
            newest_supported(&[entry("1.0.0-rc1", "6.0")]).unwrap().to_string(),
            "1.0.0-rc1"
        );
        assert_eq!(newest_supported(&[]), None);
    }
}
