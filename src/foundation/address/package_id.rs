//! The identity of a provider package, and the standard name of its archive.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::address::platform::Platform;
use crate::address::provider::ProviderAddr;
use crate::version::Version;

/// A provider package: address, version and platform.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PackageId {
    /// The source address, which names the origin registry even for a mirrored package.
    pub addr: ProviderAddr,
    /// The exact release, including any build metadata.
    pub version: Version,
    /// The system that the plugin was compiled for.
    pub platform: Platform,
}

impl PackageId {
    /// `terraform-provider-TYPE_VERSION_OS_ARCH.zip`.
    pub fn archive_name(&self) -> String {
        let ty = self.addr.ty();
        let version = &self.version;
        format!("terraform-provider-{ty}_{version}_{}.zip", self.platform)
    }
}

/// The version and platform that `terraform` and `tofu` read from the name of an archive in a
/// mirror. They lower-case the whole name first, and ignore further parts (facts/providers 6.4).
pub fn parse_packed_name(name: &str, ty: &str) -> Option<(Version, Platform)> {
    let name = name.to_lowercase();
    let rest = name.strip_prefix("terraform-provider-")?.strip_prefix(ty)?;
    let rest = rest.strip_prefix('_')?.strip_suffix(".zip")?;

    let mut parts = rest.split('_');
    let version = parts.next()?;
    let os = parts.next()?;
    let arch = parts.next()?;

    Some((version.parse().ok()?, format!("{os}_{arch}").parse().ok()?))
}

impl fmt::Display for PackageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {} for `{}`", self.addr, self.version, self.platform)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_name_ignores_case_and_extra_parts() {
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
