//! Versions and Terraform's constraint language (facts/providers 11).
//!
//! Providers use [`Version`] and [`VersionConstraints`]. Modules have a looser grammar and other
//! rules: [`ModuleVersion`] and [`ModuleConstraints`]. `latest` selects the newest N versions.
//!
//! Selection gives the same version as the tools, including the flaws of their precedence rules,
//! because a mirror with any other version would be useless to them.

mod constraint;
mod constraints;
mod label;
mod latest;
mod module_constraints;
mod module_version;
mod provider_version;
mod scan;
mod tag;

use std::cmp::Ordering;

pub use constraint::{Constraint, ConstraintOp, Prereleases};
pub use constraints::{ConstraintsError, VersionConstraints};
pub use latest::{LatestVersions, MajorMinor, VersionGrouping};
pub use module_constraints::{ModuleConstraints, PrereleaseSyntax};
pub use module_version::ModuleVersion;
pub use provider_version::Version;
pub use tag::{TagConstraint, VersionTag};

/// Sorts any text by the version at its end: `v1.9.0` before `v1.10.0-rc1` before `v1.10.0`. The
/// text before the version counts first, except for a `v`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VersionSortKey {
    prefix: String,
    version: Option<ModuleVersion>,
    text: String,
}

impl VersionSortKey {
    /// The sort key of any text. A text without a version sorts before the versions with the same
    /// prefix.
    pub fn new(text: &str) -> Self {
        // The first number of a version is followed by a dot, unlike the `3` in `s3-v1.0.0`.
        let head = text.split('.').next().unwrap_or(text);
        let prefix = head.trim_end_matches(|c: char| c.is_ascii_digit());

        Self {
            prefix: prefix.strip_suffix('v').unwrap_or(prefix).to_owned(),
            version: text[prefix.len()..].parse().ok(),
            text: text.to_owned(),
        }
    }
}

impl Ord for VersionSortKey {
    fn cmp(&self, other: &Self) -> Ordering {
        let versions = match (&self.version, &other.version) {
            (Some(own), Some(other)) => own.total_cmp(other),
            (own, other) => own.is_some().cmp(&other.is_some()),
        };

        self.prefix.cmp(&other.prefix).then(versions).then_with(|| self.text.cmp(&other.text))
    }
}

impl PartialOrd for VersionSortKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_sort_by_their_versions() {
        let texts = ["", "v1.9.0", "1.10.0-rc1", "1.10.0", "main", "s3-v9.0.0", "s3-v10.0.0"];
        assert!(texts.map(VersionSortKey::new).is_sorted());
    }
}
