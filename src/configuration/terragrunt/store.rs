//! The releases in Terragrunt's content-addressed store, which lists each as `git ls-tree` does. They
//! show whether a file of a download is that of another release. All functions block.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use sha1::{Digest as _, Sha1};

use provender_foundation::fs::{self, WalkLimits};
use provender_foundation::hcl::MAX_CONFIG_BYTES;
use provender_settings::{Environment, terragrunt_store_dir};

use crate::eval::hex;

const MAX_TREE_BYTES: u64 = 64 << 20;

/// The stored releases of one source. Each has the git ids of its files, by name.
#[derive(Default)]
pub struct StoredReleases(Vec<BTreeMap<String, String>>);

impl StoredReleases {
    /// Reads the releases that have at least half of the files with these `names`.
    pub fn read(names: &BTreeSet<String>, environment: &Environment) -> Self {
        let Some(store) = terragrunt_store_dir(environment) else { return Self::default() };

        let files = fs::walk_unsorted(&store.join("trees"), WalkLimits::default()).flatten();
        let texts = files.filter_map(|file| fs::read_capped(file.path(), MAX_TREE_BYTES).ok());
        let is_related = |tree: &BTreeMap<String, String>| {
            2 * names.iter().filter(|name| tree.contains_key(*name)).count() >= names.len().max(1)
        };
        Self(texts.map(|text| parse_tree(&text)).filter(is_related).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a release has the file `name` of `download`, with the same content.
    pub fn has_file(&self, download: &Path, name: &str) -> bool {
        let ids: Vec<_> = self.0.iter().filter_map(|tree| tree.get(name)).collect();
        !ids.is_empty() && blob_id(&download.join(name)).is_some_and(|id| ids.contains(&&id))
    }

    /// Whether `download` has all files of a release that lacks `name`.
    pub fn has_release_without(&self, download: &Path, name: &str) -> bool {
        let is_present = |(name, id): (&String, &String)| {
            let path = download.join(name);
            path.exists() && blob_id(&path).is_none_or(|own| own == *id)
        };
        self.0.iter().any(|tree| !tree.contains_key(name) && tree.iter().all(is_present))
    }
}

/// Parses lines of the form `MODE TYPE ID<tab>NAME`.
fn parse_tree(text: &[u8]) -> BTreeMap<String, String> {
    let text = String::from_utf8_lossy(text);
    let entries = text.lines().filter_map(|line| line.split_once(" blob ")?.1.split_once('\t'));

    // Terragrunt misspells a name that git has quoted, also in a download of the right release.
    let entries = entries.filter(|(_, name)| !name.starts_with('"'));
    entries.map(|(id, name)| (name.to_owned(), id.to_owned())).collect()
}

/// The id that git gives the content of `file`; `None` for a link or a very large file.
fn blob_id(file: &Path) -> Option<String> {
    let content = (!file.is_symlink()).then(|| fs::read_capped(file, MAX_CONFIG_BYTES))?.ok()?;
    let digest =
        Sha1::new().chain_update(format!("blob {}\0", content.len())).chain_update(content);
    Some(hex(&digest.finalize()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_name_is_no_file_of_a_release() {
        let tree = parse_tree(b"100644 blob 1\tapp/main.tf\n100644 blob 2\t\"\\303\\274.md\"\n");
        assert_eq!(tree.into_keys().collect::<Vec<_>>(), ["app/main.tf"]);
    }
}
