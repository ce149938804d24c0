//! The entries of registry modules, git repositories and archives.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use provender_foundation::address::GitRef;
use provender_foundation::hash::{CommitId, PackageIdentity, Sha256Digest};
use provender_foundation::version::ModuleVersion;
use provender_protocols::git::TAG_PREFIX;

/// Stands for the default branch in [`Repository::updated`].
const HEAD: &str = "HEAD";

/// The prefix of the tags with which a mirror keeps otherwise unreachable git objects. The object
/// id follows the prefix.
pub const KEPT_TAG_PREFIX: &str = "refs/tags/provender-kept-";

/// A version of a registry module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModuleRelease {
    pub version: ModuleVersion,
    /// The release date, to which the minimum age applies. `None` if the source had no date, or the
    /// version came from `provender publish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub released: Option<Timestamp>,
    /// The version's archive; `None` for a version that was denied or held back before it was
    /// mirrored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub package: Option<ModulePackage>,
}

impl ModuleRelease {
    /// A version without a package.
    pub fn new(version: ModuleVersion) -> Self {
        Self { version, released: None, package: None }
    }
}

/// A module package as one archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModulePackage {
    pub sha256: Sha256Digest,
    /// The size of the archive, in bytes.
    pub size: u64,
    /// The directory of the module in the package, if the origin names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subdir: Option<String>,
    /// Whether the file is named after `subdir`; see [`Self::file_name`]. It describes one mirror's
    /// storage, so no transfer takes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub named_by_subdir: bool,
    /// The commit that the origin served, if it was a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<CommitId>,
    /// The digest of the origin's archive, which differs from `sha256` if the mirror has repacked
    /// it. May be `None` if the two are equal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<Sha256Digest>,
}

/// A module source that is neither in a registry nor a repository.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archive {
    /// The module source's URL without secrets.
    pub source: String,
    pub package: ModulePackage,
}

/// A mirrored git repository: its refs, and the bundles that hold its objects. An update with new
/// objects appends a bundle.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repository {
    /// The repository's name as `HOST/PATH`, which all spellings of its URL share.
    pub source: String,
    /// The spellings of the repository's URL that were mirrored, without secrets.
    #[serde(default)]
    pub urls: BTreeSet<String>,
    /// The default branch as `refs/heads/NAME`, or a commit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub head: Option<String>,
    /// Object ids by full ref name.
    pub refs: BTreeMap<String, CommitId>,
    /// When a mirror first found the current value of a ref at the origin: for `HEAD`, the
    /// branches, the tags that may be moving tags, and those that have moved.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub updated: BTreeMap<String, Timestamp>,
    /// The git bundles, in the order of creation. A bundle depends only on earlier bundles.
    pub bundles: Vec<Bundle>,
    /// For a state that is to be merged: the stored tags that it may move. Only a writer can tell
    /// them, so no document has them.
    #[serde(skip)]
    pub moving_tags: MovingTags,
}

/// Tags that were found to be moving tags: their old objects, by their full names.
pub type MovingTags = BTreeMap<String, CommitId>;

/// A file made by `git bundle`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    pub sha256: Sha256Digest,
    /// The size of the bundle, in bytes.
    pub size: u64,
}

impl ModulePackage {
    /// The commit or archive that the origin served, as a module lock records it.
    pub fn identity(&self) -> PackageIdentity {
        match &self.commit {
            Some(commit) => PackageIdentity::Commit(commit.clone()),
            None => PackageIdentity::Archive(self.archive.unwrap_or(self.sha256)),
        }
    }
}

impl Repository {
    pub fn has_tag(&self, name: &str) -> bool {
        self.refs.contains_key(&format!("{TAG_PREFIX}{name}"))
    }

    /// The publisher's tags with their objects: the highest version first, other names last.
    pub fn tags(&self) -> Vec<(&str, String)> {
        let refs = self.refs.iter().filter(|(name, _)| !name.starts_with(KEPT_TAG_PREFIX));
        let mut tags: Vec<_> = refs
            .filter_map(|(name, id)| Some((name.strip_prefix("refs/tags/")?, id.to_string())))
            .collect();

        tags.sort_by_cached_key(|(name, _)| {
            let version = name.trim_start_matches('v').parse::<ModuleVersion>().ok();
            std::cmp::Reverse(version.map(|version| (!version.is_prerelease(), version)))
        });
        tags
    }

    /// The commit of the default branch, or else of any ref.
    pub(crate) fn main_commit(&self) -> Option<CommitId> {
        let head = self.head.as_deref().unwrap_or_default();
        let commit = self.refs.get(head).cloned().or_else(|| head.parse().ok());
        commit.or_else(|| self.refs.values().next().cloned())
    }

    /// Sets a ref, and removes the refs that git cannot store beside it, such as `a` beside `a/b`.
    /// Returns the objects that the overwritten and the removed refs pointed to.
    pub fn set_ref(&mut self, name: &str, object: &CommitId) -> Vec<CommitId> {
        let conflicts = self.conflicts(name);
        let mut lost: Vec<_> =
            conflicts.iter().filter_map(|conflict| self.refs.remove(conflict)).collect();
        lost.extend(self.refs.insert(name.to_owned(), object.clone()).filter(|old| old != object));
        lost
    }

    /// Whether [`Self::set_ref`] would move or remove an existing ref.
    fn displaces(&self, name: &str, object: &CommitId) -> bool {
        self.refs.get(name).is_some_and(|old| old != object) || !self.conflicts(name).is_empty()
    }

    /// The rule that only the `moving` tags move: the name of any other tag that setting the ref `name`
    /// to `object` would move or remove.
    pub fn moved_tag<'n>(
        &self,
        name: &'n str,
        object: &CommitId,
        moving: &MovingTags,
    ) -> Option<&'n str> {
        let tag = name.strip_prefix(TAG_PREFIX)?;
        (self.displaces(name, object) && !self.has_moving_tag(name, moving)).then_some(tag)
    }

    fn has_moving_tag(&self, name: &str, moving: &MovingTags) -> bool {
        self.refs.get(name).is_some_and(|object| moving.get(name) == Some(object))
    }

    fn conflicts(&self, name: &str) -> Vec<String> {
        let parents =
            name.match_indices('/').filter_map(|(end, _)| self.refs.get_key_value(&name[..end]));
        // This range covers all refs below `NAME/`, because `0` follows `/` in ASCII.
        let children = self.refs.range(format!("{name}/")..format!("{name}0"));
        parents.chain(children).map(|(name, _)| name.clone()).collect()
    }

    /// Tags an otherwise unreachable object, so that every clone has it.
    pub fn keep(&mut self, object: CommitId) {
        self.refs.insert(format!("{KEPT_TAG_PREFIX}{object}"), object);
    }

    /// Records the time for the refs that the origin has changed since `old`.
    pub fn record_updates(&mut self, old: &Self) {
        let now = time_after(old.updated.values().max().copied());

        for (name, object) in &self.refs {
            let may_move = name.starts_with("refs/heads/")
                || !(name.starts_with(KEPT_TAG_PREFIX)
                    || GitRef::parse(name).is_named_like_release());
            if (may_move && !old.refs.contains_key(name)) || old.displaces(name, object) {
                self.updated.insert(name.clone(), now);
            }
        }
        if self.head != old.head {
            self.updated.insert(HEAD.to_owned(), now);
        }
    }

    /// Whether the ref `name`, or one that it would remove, was updated after `time`.
    fn is_updated_after(&self, name: &str, time: Option<&Timestamp>) -> bool {
        let is_later = |name: &str| self.updated.get(name) > time;
        is_later(name) || self.conflicts(name).iter().any(|conflict| is_later(conflict))
    }

    /// Merges another state of the repository, and returns the name of a tag that has moved or is
    /// gone, if any. A branch or a moving tag gets the later of its two values. Unless one state was derived from
    /// the other, the objects that lose their refs are tagged.
    pub(crate) fn add(&mut self, new: Self) -> Option<String> {
        let is_successor = self.bundles.iter().all(|bundle| new.bundles.contains(bundle));
        let is_predecessor = new.bundles.iter().all(|bundle| self.bundles.contains(bundle));
        let earlier = self.clone();
        let moving = &new.moving_tags;
        let mut moved = None;

        for (name, object) in new.refs {
            if self.displaces(&name, &object) {
                let is_outdated = self.is_updated_after(&name, new.updated.get(&name));
                if is_outdated && is_predecessor {
                    continue;
                }

                if is_outdated && self.moved_tag(&name, &object, moving).is_none() {
                    self.keep(object);
                    continue;
                }
            }

            moved = moved.or(earlier.moved_tag(&name, &object, moving).map(str::to_owned));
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

        if !self.is_updated_after(HEAD, new.updated.get(HEAD)) {
            self.head = new.head.or(self.head.take());
        }
        for (name, time) in new.updated {
            let stored = self.updated.entry(name).or_insert(time);
            *stored = time.max(*stored);
        }

        self.urls.extend(new.urls);

        // Keeping an object can move a tag, too, if the origin has used the name of that tag.
        let mut refs = self.refs.iter();
        let displaced = refs.find_map(|(name, object)| earlier.moved_tag(name, object, moving));
        moved.or(displaced.map(str::to_owned))
    }
}

/// The current time, or just after `earlier` if this machine's clock has not passed it.
fn time_after(earlier: Option<Timestamp>) -> Timestamp {
    let step = SignedDuration::from_nanos(1);
    let next = earlier.map(|time| time.checked_add(step).unwrap_or(time));

    Timestamp::now().max(next.unwrap_or(Timestamp::MIN))
}
