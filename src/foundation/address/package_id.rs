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

    /// Whether a file name has the type, version and platform of this package, in any usual
    /// spelling.
    pub fn matches_filename(&self, filename: &str) -> bool {
        matches_package(self, filename)
    }

    /// Whether a file name has the standard form, but names another package.
    pub fn is_filename_of_other_package(&self, filename: &str) -> bool {
        is_canonical(filename) && !self.matches_filename(filename)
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

const SEPARATORS: [char; 3] = ['-', '_', '.'];

/// Other names for the operating systems and architectures of Go.
const ALIASES: [(&str, &[&str]); 6] = [
    ("darwin", &["macos", "macosx", "mac", "osx"]),
    ("windows", &["win"]),
    ("amd64", &["x86_64", "x64", "64bit"]),
    ("386", &["i386", "i686", "x86", "32bit"]),
    ("arm64", &["aarch64", "arm_64", "arm64v8", "armv8"]),
    ("arm", &["arm32", "armhf", "armv5", "armv6", "armv6l", "armv7", "armv7l"]),
];

/// Words that may precede the type, besides those of the namespace.
const TOOLS: [&str; 4] = ["terraform", "opentofu", "tofu", "tf"];
/// Words that may follow the version without being part of it.
const VERSION_SUFFIXES: [&str; 4] = ["x4", "x5", "x6", "bin"];
/// Words that mark a prerelease, even after the platform.
const PRERELEASES: [&str; 8] =
    ["alpha", "beta", "dev", "nightly", "pre", "preview", "rc", "snapshot"];

/// Whether a name has the form `terraform-provider-TYPE_[v]VERSION_PLATFORM.zip`.
fn is_canonical(filename: &str) -> bool {
    let rest =
        filename.strip_prefix("terraform-provider-").and_then(|rest| rest.strip_suffix(".zip"));
    let parts: Vec<&str> = rest.unwrap_or_default().splitn(3, '_').collect();
    let [_, version, _] = parts[..] else { return false };

    version.strip_prefix('v').unwrap_or(version).parse::<Version>().is_ok()
}

/// Checks that a file name in a SHA256SUMS document belongs to a package.
///
/// A signature covers only names and digests. So the name has to show the type, the version and the
/// platform, or a registry could pass off an old release as a new one (promise 3). Any usual
/// spelling counts:
///
/// ```text
/// [DIRECTORY/][PREFIX-]TYPE-VERSION-PLATFORM[-SUFFIX].zip
/// [DIRECTORY/][PREFIX-]TYPE-PLATFORM-VERSION.zip
/// ```
///
/// Case is ignored, and `-`, `_` and `.` all separate words.
fn matches_package(id: &PackageId, filename: &str) -> bool {
    // `sha256sum` writes `*` before the names of binary files.
    let name = filename.rsplit(['/', '\\', '*']).next().unwrap_or_default().to_lowercase();
    // No file system has longer names.
    if name.len() > 255 {
        return false;
    }
    let Some(name) = name.strip_suffix(".zip") else {
        return false;
    };

    if parse_standard_name(name).is_some_and(|(ty, version)| {
        ty != id.addr.ty() || version != id.version.to_string().to_lowercase()
    }) {
        return false;
    }

    let platforms = platform_spellings(&id.platform);
    let has_version_and_platform = |rest: &str| {
        let mut splits = platforms.iter().flat_map(|platform| split_around(rest, platform));
        splits.any(|(before, after)| match before {
            "" => matches_version(after, &id.version),
            _ => matches_version(before, &id.version) && is_valid_suffix(after),
        })
    };

    split_around(name, id.addr.ty()).into_iter().any(|(prefix, rest)| {
        is_valid_prefix(prefix, id.addr.namespace()) && has_version_and_platform(rest)
    })
}

/// The type and version of a name like `terraform-provider-TYPE_VERSION_OS_ARCH`. Such a name is
/// unambiguous.
fn parse_standard_name(name: &str) -> Option<(&str, String)> {
    let parts: Vec<&str> = name.strip_prefix("terraform-provider-")?.split('_').collect();
    let [ty, version, _, _, ..] = parts[..] else { return None };

    let version = version.strip_prefix('v').unwrap_or(version);
    if !version.contains('.') {
        return None;
    }

    let version: Version = version.parse().ok()?;
    Some((ty, version.to_string()))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(SEPARATORS).filter(|word| !word.is_empty())
}

/// The texts before and after each occurrence of the whole words of `part`.
fn split_around<'t>(text: &'t str, part: &str) -> Vec<(&'t str, &'t str)> {
    let padded = format!("_{}_", text.replace(SEPARATORS, "_"));
    let part = format!("_{}_", part.replace(SEPARATORS, "_"));
    let starts = padded.match_indices('_').map(|(start, _)| start);
    let starts = starts.filter(|start| padded[*start..].starts_with(&part));

    let trimmed = |text: &'t str| text.trim_matches(SEPARATORS);
    starts
        .map(|start| (trimmed(&text[..start]), trimmed(&text[start + part.len() - 2..])))
        .collect()
}

/// Whether `prefix` may precede the provider type in a file name. It may not if both together could
/// name another provider.
fn is_valid_prefix(prefix: &str, namespace: &str) -> bool {
    let is_known = |word| TOOLS.contains(&word) || words(namespace).any(|known| known == word);
    match split_around(prefix, "provider").first() {
        Some((_, after)) => after.is_empty(),
        None => words(prefix).all(is_known),
    }
}

fn matches_version(text: &str, version: &Version) -> bool {
    let version = version.to_string().to_lowercase();
    let is_equal = |text: &str| match text.parse::<Version>() {
        Ok(parsed) => parsed.to_string() == version,
        Err(_) => words(text).eq(words(&version)),
    };

    let text = text.strip_prefix('v').unwrap_or(text);
    let shortened =
        text.rsplit_once(SEPARATORS).filter(|(_, last)| VERSION_SUFFIXES.contains(last));
    is_equal(text) || shortened.is_some_and(|(text, _)| is_equal(text))
}

/// Whether the words after the platform change neither the architecture nor the version.
fn is_valid_suffix(suffix: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let is_prerelease = |word: &str| PRERELEASES.contains(&word.trim_end_matches(is_digit));
    let is_version = suffix.matches('.').count() >= 2 && suffix.contains(is_digit);

    words(suffix).next() != Some("64") && !is_version && !words(suffix).any(is_prerelease)
}

/// `OS_ARCH` and `ARCH_OS` with all aliases, and the target triples of compilers.
fn platform_spellings(platform: &Platform) -> Vec<String> {
    let mut architectures = name_with_aliases(platform.arch());
    if platform.os() == "darwin" {
        architectures.extend(["all", "universal"]);
    }

    let mut spellings = Vec::new();
    for os in name_with_aliases(platform.os()) {
        for arch in &architectures {
            spellings.push(format!("{os}_{arch}"));
            let vendors = ["", "apple_", "pc_", "unknown_"];
            spellings.extend(vendors.map(|vendor| format!("{arch}_{vendor}{os}")));
        }
    }

    spellings
}

/// The name of an operating system or architecture, and its aliases.
fn name_with_aliases(name: &str) -> Vec<&str> {
    let aliases =
        ALIASES.iter().filter(|(known, _)| *known == name).flat_map(|(_, aliases)| *aliases);
    aliases.copied().chain([name]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::provider::ProviderAddr;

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

    /// `package` is `TYPE VERSION PLATFORM`.
    fn matches_name(package: &str, filename: &str) -> bool {
        let parts: Vec<&str> = package.split(' ').collect();
        let id = PackageId {
            addr: ProviderAddr::parse_canonical(&format!("example.com/acme/{}", parts[0])).unwrap(),
            version: parts[1].parse().unwrap(),
            platform: parts[2].parse().unwrap(),
        };

        assert!(matches_package(&id, &id.archive_name()), "{package}");
        matches_package(&id, filename)
    }

    #[test]
    fn common_spellings_match_the_package() {
        for name in [
            "terraform-provider-net_v1.2.0_linux_amd64.zip",
            "terraform-provider-net_1.2_linux_amd64.zip",
            "terraform-provider-net-v1.2.0-linux-amd64-bin.zip",
            "terraform_provider_net.1.2.0.linux.x64.zip",
            "Terraform-Provider-Net_V1.2.0_Linux_x86_64.ZIP",
            "terraform-provider-net_v1.2.0_x5_linux_amd64.zip",
            "terraform-provider-net_1.2.0_linux_amd64_v1.zip",
            "terraform-provider-net_1_2_0_linux_amd64.zip",
            "terraform-provider-net_linux_amd64_1.2.0.zip",
            "terraform-provider-net-1.2.0-x86_64-unknown-linux-gnu.zip",
            "company-opentofu-provider-net_1.2.0_linux_amd64.zip",
            "./dist/terraform-provider-net_1.2.0_linux_amd64.zip",
            "*net_1.2.0_linux_amd64.zip",
            "acme-net-1.2.0-linux-amd64.zip",
        ] {
            assert!(matches_name("net 1.2.0 linux_amd64", name), "{name}");
        }

        for (package, name) in [
            ("net 1.2.0-rc.1 linux_amd64", "net-1.2.0-RC.1-linux-amd64.zip"),
            ("net 1.2.0-Beta1+b2 darwin_arm64", "net_1.2.0-Beta1+b2_macOS_aarch64.zip"),
            ("net 1.2.0 darwin_amd64", "net_1.2.0_darwin_all.zip"),
            ("net 1.2.0 linux_arm", "net_1.2.0_linux_armv7.zip"),
            ("net-extra 1.2.0 windows_386", "terraform_provider_net_extra_1.2.0_win_x86.zip"),
            ("provider 1.2.0 linux_amd64", "terraform-provider-provider-1.2.0-linux-amd64.zip"),
            ("linux 1.2.0 linux_amd64", "terraform-provider-linux-linux-amd64-1.2.0.zip"),
        ] {
            assert!(matches_name(package, name), "{name}");
        }
    }

    #[test]
    fn name_of_another_type_version_or_platform_does_not_match() {
        for rest in [
            "dns_1.2.0_linux_amd64.zip",
            "net-extra_1.2.0_linux_amd64.zip",
            "extra-net_1.2.0_linux_amd64.zip",
            "acme-net_1.2.0_linux_amd64.zip",
            "my-provider-net_1.2.0_linux_amd64.zip",
            "network_1.2.0_linux_amd64.zip",
            "net_1.2.1_linux_amd64.zip",
            "net_11.2.0_linux_amd64.zip",
            "net_0.1.2.0_linux_amd64.zip",
            "net_1.2-0_linux_amd64.zip",
            "net-1.2.0-rc1-linux-amd64.zip",
            "net_1.2.0_rc1_linux_amd64.zip",
            "net_1.2.0-x5_linux_amd64.zip",
            "net_1.2.0-linux-amd64_darwin_arm64.zip",
            "net_1.2.0+b_linux_amd64.zip",
            "net_1.2.0_linux_amd64-rc1.zip",
            "net_1.2.0_linux_amd64_0.9.0.zip",
            "net_linux_amd64_1.2.0-rc1.zip",
            "net_1.2.0_linux_amd64/net_0.9.0_linux_amd64.zip",
            "net_linux_amd64.zip",
            "net_1.2.0_linux_arm64.zip",
            "net_1.2.0_linux_all.zip",
            "net_1.2.0_darwin_amd64.zip",
            "net_1.2.0_linux_amd64.zip.sig",
            "net_1.2.0_linux_amd64",
            "",
        ] {
            let name = format!("terraform-provider-{rest}");
            assert!(!matches_name("net 1.2.0 linux_amd64", &name), "{name}");
        }

        for (package, name) in [
            ("net 1.2.0 linux_amd64", "extra-net_1.2.0_linux_amd64.zip"),
            ("net 2.1.0-0 linux_amd64", "terraform-provider-net-2_1.0.0_linux_amd64.zip"),
            ("provider-net 1.2.0 linux_amd64", "terraform-provider-net_1.2.0_linux_amd64.zip"),
            ("net 1.2.0-rc1 linux_amd64", "net_1.2.0_linux_amd64.zip"),
            ("net 1.2.0 linux_arm", "net_1.2.0_linux_arm64.zip"),
            ("net 1.2.0 linux_arm", "net_1.2.0_linux_arm_64.zip"),
            ("net 1.2.0 linux_386", "net_1.2.0_linux_x86_64.zip"),
            ("net 1.2.0 windows_amd64", "net_1.2.0_darwin_amd64.zip"),
        ] {
            assert!(!matches_name(package, name), "{package} {name}");
        }
    }
}
