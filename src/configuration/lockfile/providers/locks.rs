//! The parsed contents of a dependency lock file.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::version::{Version, VersionConstraints};

/// The lock file, which is in the root module's directory, not in `TF_DATA_DIR` (facts/providers
/// 5.1).
pub const LOCK_FILE_NAME: &str = ".terraform.lock.hcl";

/// The contents of `.terraform.lock.hcl`, in the file's order (facts/providers 5.8). Clones share
/// the entries, since a run can have thousands of lock files open.
///
/// # Examples
///
/// ```
/// use provender_foundation::address::{ProviderAddr, Tool};
/// use provender_configuration::lockfile::ProviderLocks;
///
/// let text = r#"
/// provider "registry.terraform.io/hashicorp/random" {
///   version     = "3.6.0"
///   constraints = "~> 3.5"
/// }
/// "#;
/// let locks = ProviderLocks::parse(text, Tool::Terraform)?;
///
/// let random = ProviderAddr::parse_canonical("registry.terraform.io/hashicorp/random")?;
/// assert_eq!(locks.providers[&random].version.to_string(), "3.6.0");
/// assert!(locks.render(Tool::Terraform).ends_with(text));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ProviderLocks {
    /// One entry for each `provider` block, by its label.
    pub providers: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// The tool that the header of the file names; `None` if it has no such comment.
    pub header: Option<Tool>,
    /// Text that is not interpreted, and is written back as it was read.
    pub other_blocks: UnknownLockBlocks,
}

/// The text of blocks that only other releases of the tools understand, e.g. `module`.
///
/// They stay before or after the providers, so that two programs that both write the file
/// do not move them. Each block has a blank line before it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UnknownLockBlocks {
    /// The blocks before the first provider.
    pub(crate) before: String,
    /// The blocks after the first provider.
    pub(crate) after: String,
    /// The text of unknown arguments and blocks inside each `provider` block, with the version that
    /// was locked. The text is dropped when that version changes.
    pub(crate) nested: BTreeMap<ProviderAddr, (Version, String)>,
}

impl UnknownLockBlocks {
    /// The providers whose entries have parts that are not understood.
    pub fn extended_providers(&self) -> impl Iterator<Item = &ProviderAddr> {
        self.nested.keys()
    }
}

/// One `provider` block: the locked version and the hashes of its packages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderLock {
    /// The selected version, which is the same for all platforms.
    pub version: Version,
    /// The constraints that led to this version. They are informative and never checked against it.
    pub constraints: VersionConstraints,
    /// The accepted hashes as they were read, possibly unsorted and with duplicates. See
    /// [`ProviderLock::sorted_hashes`].
    pub hashes: Vec<PackageHash>,
}

impl ProviderLock {
    /// The hashes as they are written: sorted bytewise and without duplicates.
    pub fn sorted_hashes(&self) -> Vec<&PackageHash> {
        let mut hashes: Vec<&PackageHash> = self.hashes.iter().collect();
        hashes.sort();
        hashes.dedup();
        hashes
    }

    /// The number of distinct hashes with this scheme.
    pub fn count_hashes(&self, scheme: HashScheme) -> usize {
        self.sorted_hashes().iter().filter(|hash| hash.scheme() == scheme).count()
    }
}

impl ProviderLocks {
    /// Whether the tools would replace a lock file that contains these locks with `next` (facts
    /// 5.9).
    ///
    /// They do if a provider, a version or a list of hashes differs. A list that was read unsorted
    /// or with duplicates differs from its sorted form. Differences in constraints alone do not
    /// count.
    pub fn is_outdated_by(&self, next: &Self) -> bool {
        let is_outdated = |(addr, lock): (&ProviderAddr, &Arc<ProviderLock>)| {
            let Some(next) = next.providers.get(addr) else { return true };
            lock.version != next.version || !lock.hashes.iter().eq(next.sorted_hashes())
        };
        self.providers.len() != next.providers.len() || self.providers.iter().any(is_outdated)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn locks(version: &str, constraints: &str, hashes: &str) -> ProviderLocks {
        let text = format!(
            "provider \"a.b/c/d\" {{\n version = \"{version}\"\n constraints = \"{constraints}\"\n hashes = [{hashes}]\n}}\n"
        );
        ProviderLocks::parse(&text, Tool::Terraform).unwrap()
    }

    #[test]
    fn file_is_outdated_by_versions_and_hashes_but_not_by_constraints() {
        let before = locks("1.0.0", "~> 1.0", "\"h1:a\", \"h1:b\"");
        let cases = [
            (locks("1.0.0", "~> 1.0", "\"h1:a\", \"h1:b\""), false),
            (locks("1.0.0", ">= 1.0.0", "\"h1:b\", \"h1:a\""), false),
            (locks("1.0.1", "~> 1.0", "\"h1:a\", \"h1:b\""), true),
            (locks("1.0.0", "~> 1.0", "\"h1:a\""), true),
            (ProviderLocks::default(), true),
        ];

        for (next, outdated) in cases {
            assert_eq!(before.is_outdated_by(&next), outdated, "{next:?}");
        }
    }

    #[test]
    fn unsorted_or_repeated_hashes_outdate_the_file() {
        let sorted = locks("1.0.0", "", "\"h1:a\", \"h1:b\"");
        for hashes in ["\"h1:b\", \"h1:a\"", "\"h1:a\", \"h1:b\", \"h1:b\""] {
            let read = locks("1.0.0", "", hashes);
            assert!(read.is_outdated_by(&read), "{hashes}");
            assert!(read.is_outdated_by(&sorted), "{hashes}");
        }
        assert!(!sorted.is_outdated_by(&sorted));
    }
}
