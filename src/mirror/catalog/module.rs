//! The entries of registry modules, git repositories and archives.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::hash::{CommitId, PackageIdentity, Sha256Digest};
use crate::version::ModuleVersion;

/// The start of the tags that a mirror adds. The id of the object follows.
pub const KEPT_TAG_PREFIX: &str = "refs/tags/provender-kept-";

/// A version of a registry module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModuleRelease {
    pub version: ModuleVersion,
    /// `None` for a version that was denied or held back before it was mirrored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub package: Option<ModulePackage>,
}

/// A module package as one archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModulePackage {
    pub sha256: Sha256Digest,
    /// In bytes.
    pub size: u64,
    /// The directory of the module in the package, if the origin names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subdir: Option<String>,
    /// The commit that the origin served, if it was a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<CommitId>,
    /// The digest of what the origin served, if it was an archive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<Sha256Digest>,
}

/// A module source that is neither in a registry nor a repository.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archive {
    /// Its URL without secrets.
    pub source: String,
    pub package: ModulePackage,
}

/// A git repository, as bundles that grow by appending.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repository {
    /// `HOST/PATH`, which all spellings of its URL share.
    pub source: String,
    /// The spellings of its URL that were mirrored, without secrets.
    #[serde(default)]
    pub urls: BTreeSet<String>,
    /// The default branch as `refs/heads/NAME`, or a commit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub head: Option<String>,
    /// Object ids by full ref name.
    pub refs: BTreeMap<String, CommitId>,
    /// Each needs only those before it.
    pub bundles: Vec<Bundle>,
}

/// A file made by `git bundle`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    pub sha256: Sha256Digest,
    /// In bytes.
    pub size: u64,
}

impl ModulePackage {
    /// What the origin served, which is what a module lock has.
    pub fn identity(&self) -> PackageIdentity {
        match &self.commit {
            Some(commit) => PackageIdentity::Commit(commit.clone()),
            None => PackageIdentity::Archive(self.archive.unwrap_or(self.sha256)),
        }
    }
}

impl Repository {
    /// Sets a ref, and returns the objects that have lost a name: its old one, and those of refs that
    /// git cannot have beside it, such as `a` beside `a/b`.
    pub fn set_ref(&mut self, name: &str, object: &CommitId) -> Vec<CommitId> {
        let conflicts = self.conflicts(name);
        let mut lost: Vec<_> = conflicts.iter().filter_map(|it| self.refs.remove(it)).collect();
        lost.extend(self.refs.insert(name.to_owned(), object.clone()).filter(|it| it != object));
        lost
    }

    /// Whether [`Self::set_ref`] would take a name from an object.
    pub fn displaces(&self, name: &str, object: &CommitId) -> bool {
        self.refs.get(name).is_some_and(|old| old != object) || !self.conflicts(name).is_empty()
    }

    fn conflicts(&self, name: &str) -> Vec<String> {
        let parents =
            name.match_indices('/').filter_map(|(end, _)| self.refs.get_key_value(&name[..end]));
        // `0` follows `/` in ASCII.
        let children = self.refs.range(format!("{name}/")..format!("{name}0"));
        parents.chain(children).map(|(name, _)| name.clone()).collect()
    }

    /// Gives a tag to an object that no other ref leads to, so that every clone has it.
    pub fn keep(&mut self, object: CommitId) {
        self.refs.insert(format!("{KEPT_TAG_PREFIX}{object}"), object);
    }

    /// Adds a later state. Returns a tag that it has moved. If `new` was not made from this state, the
    /// objects that lose their names are kept.
    pub(super) fn add(&mut self, new: Self) -> Option<String> {
        let is_successor = self.bundles.iter().all(|it| new.bundles.contains(it));
        let mut moved_tag = None;
        for (name, object) in new.refs {
            let is_moved = self.displaces(&name, &object);
            if let Some(tag) = name.strip_prefix("refs/tags/").filter(|_| is_moved) {
                moved_tag = Some(tag.to_owned());
            }
            for lost in self.set_ref(&name, &object) {
                if !is_successor {
                    self.keep(lost);
                }
            }
        }
        for bundle in new.bundles {
            if !self.bundles.contains(&bundle) {
                self.bundles.push(bundle);
            }
        }
        self.urls.extend(new.urls);
        self.head = new.head.or(self.head.take());
        moved_tag
    }
}
