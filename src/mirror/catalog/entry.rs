//! [`Entry`]: one item of a catalog. Other modules can read its fields, but not change them.

use std::collections::BTreeSet;

use jiff::Timestamp;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::TagStatuses;

use crate::catalog::unknown::StrictStatus;
use crate::catalog::{
    Archive, CatalogId, EntryId, EntryOrigin, ModuleRelease, Provenance, ProviderRelease,
    Repository, Status, UpstreamChanges,
};

/// One item of a catalog: a version of a provider or module, a git repository, or an archive.
///
/// [`Catalog::merge`](super::Catalog::merge) creates an entry for its first package. A version that is denied or held back
/// may have an entry without packages. Clients are offered an entry only while its status is
/// [`Status::Listed`].
///
/// Code that copies a part of an entry names every field, without `..`, so that the compiler asks
/// what happens to a new one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Whether clients are offered this entry.
    #[serde(default, with = "StrictStatus", skip_serializing_if = "Status::is_listed")]
    pub(super) status: Status,
    /// The reason why this version is deprecated. The deprecation stays until a project file allows
    /// the version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) deprecation: Option<String>,
    /// The denied and the deprecated tags of a repository. They stay until a project file allows them.
    #[serde(default, skip_serializing_if = "TagStatuses::is_empty")]
    pub(super) tags: TagStatuses,
    /// The day, in UTC, on which a command or client last requested this entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) requested: Option<Date>,
    /// The root modules and files that have requested this entry, until `mirror prune` finds that
    /// they no longer need it; see `Requester`. Clients never see these names.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) required_by: BTreeSet<String>,
    /// When a client of `provender serve` last used this entry. Servers record the time with a
    /// delay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) used: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "EntryOrigin::is_added")]
    pub(super) origin: EntryOrigin,
    /// Who published the entry, when, and from what; `None` unless it came from `publish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) provenance: Option<Box<Provenance>>,
    #[serde(default, skip_serializing_if = "UpstreamChanges::is_empty")]
    pub(super) upstream: UpstreamChanges,
    /// The entry's packages. The variant must match the kind of the catalog.
    pub(super) contents: EntryContents,
}

/// The packages of an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryContents {
    /// One archive for each mirrored platform of a version.
    Provider(ProviderRelease),
    /// One version of a registry module.
    Module(ModuleRelease),
    /// The bundles and refs of a git source.
    Repository(Repository),
    /// The package of a module source that is neither in a registry nor in git.
    Archive(Archive),
}

impl Entry {
    /// A listed entry that nobody has requested.
    pub fn new(contents: EntryContents) -> Self {
        Self {
            status: Status::Listed,
            deprecation: None,
            tags: TagStatuses::default(),
            requested: None,
            required_by: BTreeSet::new(),
            used: None,
            origin: EntryOrigin::Added,
            provenance: None,
            upstream: UpstreamChanges::default(),
            contents,
        }
    }

    /// Like [`Self::new`], for a release from `provender publish`.
    pub(crate) fn published(contents: EntryContents, provenance: Option<Box<Provenance>>) -> Self {
        Self { origin: EntryOrigin::Published, provenance, ..Self::new(contents) }
    }

    /// A copy with only the entry's contents, which the catalog keeps for an evicted or reserved
    /// version.
    pub(super) fn to_record(&self) -> Self {
        let Self {
            contents,
            status: _,
            deprecation: _,
            tags: _,
            requested: _,
            required_by: _,
            used: _,
            origin: _,
            provenance: _,
            upstream: _,
        } = self;
        Self::new(contents.clone())
    }

    /// An entry without packages, which only says why its version is not offered.
    pub(crate) fn with_status(contents: EntryContents, status: Status) -> Self {
        Self { status, ..Self::new(contents) }
    }

    /// Whether clients are offered this entry.
    pub fn status(&self) -> &Status {
        &self.status
    }

    /// Why this version is deprecated, as stored. [`Self::deprecation_reason`] is safe to print.
    pub fn deprecation(&self) -> Option<&str> {
        self.deprecation.as_deref()
    }

    /// The denied and the deprecated tags of a repository.
    pub fn tags(&self) -> &TagStatuses {
        &self.tags
    }

    /// The day, in UTC, on which a command or client last requested this entry.
    pub fn requested(&self) -> Option<Date> {
        self.requested
    }

    /// The names of the root modules and files that have requested this entry.
    pub fn required_by(&self) -> &BTreeSet<String> {
        &self.required_by
    }

    /// When a client of a server last used this entry, as far as that is recorded yet.
    pub fn used(&self) -> Option<Timestamp> {
        self.used
    }

    /// How the entry came into the mirror.
    pub fn origin(&self) -> EntryOrigin {
        self.origin
    }

    /// Who published the entry, when, and from what; `None` unless it came from `publish`.
    pub fn provenance(&self) -> Option<&Provenance> {
        self.provenance.as_deref()
    }

    /// What a server has found changed at the entry's origin.
    pub fn upstream(&self) -> &UpstreamChanges {
        &self.upstream
    }

    /// The entry's packages, whatever its status.
    pub fn contents(&self) -> &EntryContents {
        &self.contents
    }

    /// When its source released the version, if the source has said so.
    pub fn released(&self) -> Option<Timestamp> {
        match &self.contents {
            EntryContents::Provider(release) => release.released,
            EntryContents::Module(release) => release.released,
            EntryContents::Repository(_) | EntryContents::Archive(_) => None,
        }
    }

    /// The reason of its deprecation, safe to print.
    pub fn deprecation_reason(&self) -> Option<String> {
        self.deprecation.as_deref().map(sanitize_server_text)
    }

    /// Whether the entry came from `publish`, whatever its status.
    pub fn is_published(&self) -> bool {
        self.origin == EntryOrigin::Published
    }

    /// Whether the entry came from `provender publish`. Always `false` for the public registries,
    /// where such a claim by another mirror cannot be true.
    pub(crate) fn is_own_release(&self, catalog: &CatalogId) -> bool {
        self.is_published() && catalog.may_have_own_releases()
    }

    /// The key of the entry in its catalog. A module version gets its normal form.
    pub fn id(&self) -> EntryId {
        self.contents.id()
    }
}

impl EntryContents {
    /// The key of these contents in their catalog. A module version gets its normal form.
    pub(crate) fn id(&self) -> EntryId {
        match self {
            Self::Provider(release) => EntryId::Provider(release.version.clone()),
            Self::Module(release) => EntryId::Module(release.version.normalized()),
            Self::Repository(_) | Self::Archive(_) => EntryId::Source,
        }
    }

    /// The names that reports show as the versions of a repository: its tags, the highest first, or
    /// else a short commit id. Empty for other contents.
    pub fn revisions(&self) -> Vec<String> {
        let Self::Repository(repository) = self else { return Vec::new() };

        let tags = repository.tags();
        if tags.is_empty() {
            return Vec::from_iter(
                repository.main_commit().map(|commit| commit.short().to_owned()),
            );
        }
        tags.into_iter().map(|(name, _)| name.to_owned()).collect()
    }

    /// Summarizes a repository's tags, such as `v1.0.0..v2.1.0`. A catalog does not record which of
    /// the tags were requested, so no single tag stands for the others.
    pub(crate) fn revision_summary(&self) -> Option<String> {
        let revisions = self.revisions();
        if revisions.len() <= 2 {
            return (!revisions.is_empty()).then(|| revisions.join(", "));
        }

        let mut releases = revisions.iter().filter(|tag| {
            let version = tag.trim_start_matches('v').parse::<ModuleVersion>();
            version.is_ok_and(|version| !version.is_prerelease())
        });
        Some(match releases.next().zip(releases.next_back()) {
            Some((highest, lowest)) => format!("{lowest}..{highest}"),
            None => format!("{} tags", revisions.len()),
        })
    }

    /// The same version or source without packages. An archive is nothing but its digest, and keeps
    /// that.
    pub(super) fn without_packages(&self) -> Self {
        match self {
            Self::Provider(release) => {
                Self::Provider(ProviderRelease::new(release.version.clone()))
            }
            Self::Module(release) => Self::Module(ModuleRelease::new(release.version.clone())),
            Self::Repository(Repository { source, .. }) => {
                Self::Repository(Repository { source: source.clone(), ..Repository::default() })
            }
            Self::Archive(_) => self.clone(),
        }
    }
}
