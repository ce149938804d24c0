//! The ways in which a fake OCI registry falls behind what it has accepted.

use std::collections::{BTreeMap, VecDeque};

/// With [`OciLag::LateTags`], a change shows after this many further requests for manifests.
const LATE_REQUESTS: usize = 4;

/// How a registry differs from what its responses say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OciLag {
    /// Keeps a repository's first list of tags until something is deleted there, as Quay does for
    /// two minutes.
    CachedList,
    /// Shows each push and each deletion of a tag late. Requests by digest are current.
    LateTags,
    /// Accepts the deletion of a digest and keeps its tags, as Nexus does.
    KeepsTagsOfDigests,
    /// Accepts every deletion, and does none.
    KeepsAllTags,
}

/// A tag's new digest, or its deletion.
pub(super) struct TagChange {
    pub(super) repository: String,
    pub(super) tag: String,
    pub(super) digest: Option<String>,
}

#[derive(Default)]
pub(super) struct LagState {
    pub(super) kind: Option<OciLag>,
    /// The cached lists of tags, by repository.
    pub(super) lists: BTreeMap<String, Vec<String>>,
    requests: usize,
    /// The changes that do not show yet, each with the number of the request from which it does.
    pending: VecDeque<(usize, TagChange)>,
}

impl LagState {
    pub(super) fn add(&mut self, change: TagChange) {
        let delay = if self.kind == Some(OciLag::LateTags) { LATE_REQUESTS } else { 0 };
        self.pending.push_back((self.requests + delay, change));
    }

    pub(super) fn count_request(&mut self) {
        self.requests += 1;
    }

    /// Removes the next change that shows by now.
    pub(super) fn next_due(&mut self) -> Option<TagChange> {
        let (due, _) = self.pending.front()?;
        let change = if *due <= self.requests { self.pending.pop_front() } else { None };
        change.map(|(_, change)| change)
    }

    pub(super) fn end(&mut self) {
        self.kind = None;
        self.lists.clear();
        self.requests += LATE_REQUESTS;
    }

    /// Whether the deletion of a tag or digest has no effect.
    pub(super) fn ignores_deletion(&self, reference: &str) -> bool {
        self.kind == Some(OciLag::KeepsAllTags)
            || (self.kind == Some(OciLag::KeepsTagsOfDigests) && reference.starts_with("sha256:"))
    }
}
