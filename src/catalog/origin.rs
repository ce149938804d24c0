//! Where an entry comes from: how it came into the mirror, who has published it, and what has
//! changed at its origin since. Clients of the mirror see none of this.

use std::collections::BTreeSet;

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use provender_foundation::address::RepositoryName;
use provender_foundation::hash::CommitId;

/// How an entry came into a mirror.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryOrigin {
    /// `mirror`, `mirror copy` or `mirror import` has added the entry. `mirror prune` may remove
    /// it.
    #[default]
    Added,
    /// Another program has stored the entry's packages, so they may have users that the mirror does
    /// not know.
    Adopted,
    /// A pull-through server has fetched the entry, and no command has requested it. The server may
    /// evict it to meet its size limit.
    Pulled,
    /// The entry came from `publish`. It is never pruned or changed, because the mirror may have
    /// the only copy (promise 9).
    Published,
}

impl EntryOrigin {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(crate) fn is_added(&self) -> bool {
        *self == Self::Added
    }
}

const MAX_NAME_LEN: usize = 300;

/// Describes the first successful `publish` of a version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Provenance {
    /// By the clock of the machine that wrote to the mirror.
    #[schemars(with = "String")]
    pub date: Timestamp,
    /// The name of the token in the server's token file; `None` without a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    #[serde(default)]
    pub source: ReleaseSource,
}

/// Where the files came from, according to the publisher. Nothing verifies it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReleaseSource {
    /// The git repository, as `HOST[:PORT]/PATH`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repository: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub commit: Option<CommitId>,
    /// Whether tracked files differed from `commit`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_changes: bool,
    /// The address under which another registry had the release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moved_from: Option<String>,
}

impl ReleaseSource {
    /// Reduces a git URL to `HOST[:PORT]/PATH`, so that its credentials are not written to the
    /// mirror (promise 5). `None` for a local path.
    pub fn repository_name(url: &str) -> Option<String> {
        // A one-letter host is a Windows drive.
        if url.find(':') == Some(1) {
            return None;
        }

        let name = RepositoryName::from_git_address(url)?;
        name.short().filter(|name| is_plain(name))
    }

    /// Removes credentials, and drops names that are too long or have unusual characters, because
    /// the uploading client is not trusted.
    #[must_use]
    pub fn sanitized(self) -> Self {
        let repository = self.repository.map(|name| format!("https://{name}"));

        Self {
            repository: repository.as_deref().and_then(Self::repository_name),
            moved_from: self.moved_from.filter(|name| is_plain(name)),
            ..self
        }
    }
}

fn is_plain(name: &str) -> bool {
    name.len() <= MAX_NAME_LEN
        && name.chars().all(|c| c.is_alphanumeric() || "-._~/:%+".contains(c))
}

/// How the origin differs from the mirrored entry. Unless this is empty, the mirror may have the
/// only copy. No index file depends on it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UpstreamChanges {
    /// When the version or the repository was first missing at its origin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<Timestamp>,
    /// The tags of a repository that its origin has moved or deleted, without `refs/tags/`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub moved_tags: BTreeSet<String>,
    /// Whether the origin has other content for this version.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub replaced: bool,
}

impl UpstreamChanges {
    /// Whether no difference from the origin is recorded.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repository_name_has_no_credentials_and_no_local_path() {
        for (url, expected) in [
            ("https://ci:hunter2@git.test/acme/vpc.git", Some("git.test/acme/vpc")),
            ("https://hunter2@git.test:8443/acme/vpc?token=a#b", Some("git.test:8443/acme/vpc")),
            ("git@git.test:acme/vpc.git", Some("git.test/acme/vpc")),
            ("ssh://git@git.test/acme/vpc", Some("git.test/acme/vpc")),
            ("ci:hunter2@git.test:acme/vpc", None),
            ("ext::ssh -i key git.test", None),
            ("/home/ada/vpc", None),
            ("file:///home/ada/vpc", None),
            ("C:/Users/ada/vpc", None),
        ] {
            assert_eq!(ReleaseSource::repository_name(url).as_deref(), expected, "{url}");
        }
    }
}
