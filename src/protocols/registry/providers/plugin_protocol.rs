//! The plugin protocol versions that `terraform` and `tofu` can run (facts/providers 2.10.1).

use provender_foundation::version::{Prereleases, Version, VersionConstraints};

use crate::registry::providers::response::AvailableVersion;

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
    let usable = |entry: &&AvailableVersion| {
        !entry.protocols.is_empty() && is_supported(&entry.protocols).unwrap_or(false)
    };
    let newest = |prereleases: bool| {
        offered
            .iter()
            .filter(|entry| entry.version.is_prerelease() == prereleases)
            .filter(usable)
            .map(|entry| &entry.version)
            .max()
    };

    newest(false).or_else(|| newest(true))
}

#[cfg(test)]
mod tests {
    use super::*;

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
