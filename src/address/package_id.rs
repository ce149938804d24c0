//! The identity, signing keys and verification result of a package.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::address::archive_name::matches_package;
use crate::address::platform::Platform;
use crate::address::provider::ProviderAddr;
use crate::version::Version;

/// A provider package: address, version and platform.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PackageId {
    pub addr: ProviderAddr,
    pub version: Version,
    pub platform: Platform,
}

impl PackageId {
    pub fn archive_name(&self) -> String {
        let (ty, version) = (self.addr.ty(), &self.version);
        format!("terraform-provider-{ty}_{version}_{}.zip", self.platform)
    }

    /// Whether a file name has the type, version and platform of this package, in any usual spelling.
    pub fn matches_filename(&self, filename: &str) -> bool {
        matches_package(self, filename)
    }

    /// Whether a file name stands for another package, so that it never means this one.
    pub fn is_filename_of_other_package(&self, filename: &str) -> bool {
        is_canonical(filename) && !self.matches_filename(filename)
    }
}

/// Whether a name has the form `terraform-provider-TYPE_[v]VERSION_PLATFORM.zip`.
fn is_canonical(filename: &str) -> bool {
    let rest = filename.strip_prefix("terraform-provider-").and_then(|it| it.strip_suffix(".zip"));
    let parts: Vec<&str> = rest.unwrap_or_default().splitn(3, '_').collect();
    let [_, version, _] = parts[..] else { return false };
    version.strip_prefix('v').unwrap_or(version).parse::<Version>().is_ok()
}

/// The version and platform that `terraform` and `tofu` read from the name of an archive in a mirror. They
/// lower-case the whole name before, and ignore further parts (facts/providers 6.4).
pub(crate) fn parse_packed_name(name: &str, ty: &str) -> Option<(Version, Platform)> {
    let name = name.to_lowercase();
    let rest = name.strip_prefix("terraform-provider-")?.strip_prefix(ty)?;
    let rest = rest.strip_prefix('_')?.strip_suffix(".zip")?;
    let mut parts = rest.split('_');
    let (version, os, arch) = (parts.next()?, parts.next()?, parts.next()?);
    Some((version.parse().ok()?, format!("{os}_{arch}").parse().ok()?))
}

impl fmt::Display for PackageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {} for `{}`", self.addr, self.version, self.platform)
    }
}

/// An OpenPGP public key as listed by a registry. Only the armor is used (facts/providers 2.10.7).
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SigningKey {
    /// The ASCII-armored key block, as received.
    pub ascii_armor: String,
}

/// The result of verifying a package.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Verdict {
    /// The SHA256SUMS document is signed.
    Signed {
        /// The id of the primary key, in 16 upper-case hex digits.
        key_id: String,
        /// Whether the key or the signature had expired at the time of the check.
        #[serde(default)]
        expired: bool,
    },
    /// Only a checksum from the source matched.
    Checksum,
    /// There was nothing to check against.
    Unauthenticated,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_of_an_archive_is_read_as_the_tools_read_it() {
        let read = |name: &str| {
            parse_packed_name(name, "kube")
                .map(|(version, platform)| format!("{version} {platform}"))
        };
        for name in [
            "terraform-provider-kube_1.1.0-rc1_linux_amd64.zip",
            "Terraform-Provider-KUBE_1.1-RC1_Linux_amd64.ZIP",
            "terraform-provider-kube_1.1.0-rc1_linux_amd64_x.zip",
            // The sign for kelvin.
            "terraform-provider-\u{212a}ube_1.1.0-rc1_linux_amd64.zip",
        ] {
            assert_eq!(read(name).as_deref(), Some("1.1.0-rc1 linux_amd64"), "{name}");
        }
        for name in [
            "terraform-provider-kube_1.1.0_linux.zip",
            "terraform-provider-net_1.1.0_linux_amd64.zip",
        ] {
            assert_eq!(read(name), None, "{name}");
        }
    }
}
