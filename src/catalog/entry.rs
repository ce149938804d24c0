//! One version or source in a catalog, and whether clients of the mirror see it.

use std::collections::BTreeSet;
use std::fmt;

use jiff::Timestamp;
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::TagStatuses;
use provender_settings::format_utc_minute;

use crate::unknown::StrictStatus;
use crate::{
    Archive, CatalogId, EntryId, EntryOrigin, ModuleRelease, Provenance, ProviderRelease,
    Repository, UpstreamChanges,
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
    pub(crate) status: Status,
    /// The reason why this version is deprecated. The deprecation stays until a project file allows
    /// the version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) deprecation: Option<String>,
    /// The denied and the deprecated tags of a repository. They stay until a project file allows them.
    #[serde(default, skip_serializing_if = "TagStatuses::is_empty")]
    pub(crate) tags: TagStatuses,
    /// The day, in UTC, on which a command or client last requested this entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) requested: Option<Date>,
    /// The root modules and files that have requested this entry, until `mirror prune` finds that
    /// they no longer need it; see `Requester`. Clients never see these names.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) required_by: BTreeSet<String>,
    /// When a client of `provender serve` last used this entry. Servers record the time with a
    /// delay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) used: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "EntryOrigin::is_added")]
    pub(crate) origin: EntryOrigin,
    /// Who published the entry, when, and from what; `None` unless it came from `publish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) provenance: Option<Box<Provenance>>,
    #[serde(default, skip_serializing_if = "UpstreamChanges::is_empty")]
    pub(crate) upstream: UpstreamChanges,
    /// The entry's packages. The variant must match the kind of the catalog.
    pub(crate) contents: EntryContents,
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
    pub fn published(contents: EntryContents, provenance: Option<Box<Provenance>>) -> Self {
        Self { origin: EntryOrigin::Published, provenance, ..Self::new(contents) }
    }

    /// A copy with only the entry's contents, which the catalog keeps for a removed or reserved
    /// version.
    pub(crate) fn to_record(&self) -> Self {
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
    pub fn with_status(contents: EntryContents, status: Status) -> Self {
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
    pub fn is_own_release(&self, catalog: &CatalogId) -> bool {
        self.is_published() && catalog.may_have_own_releases()
    }

    /// The key of the entry in its catalog. A module version gets its normal form.
    pub fn id(&self) -> EntryId {
        self.contents.id()
    }
}

impl EntryContents {
    /// The key of these contents in their catalog. A module version gets its normal form.
    pub fn id(&self) -> EntryId {
        match self {
            Self::Provider(release) => EntryId::Provider(release.version.clone()),
            Self::Module(release) => EntryId::Module(release.version.normalized()),
            Self::Repository(_) | Self::Archive(_) => EntryId::Source,
        }
    }

    /// The bundles and refs, if these are the contents of a repository.
    pub fn repository(&self) -> Option<&Repository> {
        if let Self::Repository(repository) = self { Some(repository) } else { None }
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
    pub fn revision_summary(&self) -> Option<String> {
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
    pub(crate) fn without_packages(&self) -> Self {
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

const MAX_REASON_LEN: usize = 300;

/// Whether index files list an entry, and if not, why.
#[derive(
    Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Status {
    /// Clients can find and download the entry's packages.
    #[default]
    Listed,
    /// A project file has denied the entry. It stays denied until a project file allows it, here or
    /// in the mirror that the denial was imported from.
    Denied {
        /// The explanation in the project file, if it has one.
        reason: Option<String>,
    },
    /// The version was too new to be mirrored, so the entry has no packages.
    HeldBack {
        /// When the release is old enough, if that is known.
        #[schemars(with = "Option<String>")]
        until: Option<Timestamp>,
    },
    /// `mirror prune` has found the entry unused. Its packages stay for a grace period, during
    /// which a request lists it again.
    Pruned {
        /// The start of the grace period.
        #[schemars(with = "String")]
        at: Timestamp,
    },
}

impl Status {
    /// Whether index files offer the entry to clients.
    pub fn is_listed(&self) -> bool {
        *self == Self::Listed
    }

    /// Whether a `deny` block or a transfer has hidden the entry from all clients.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::Denied { .. })
    }

    /// Whether the entry was held back until a time that has passed.
    pub fn is_old_enough(&self, now: Timestamp) -> bool {
        matches!(self, Self::HeldBack { until: Some(until) } if *until <= now)
    }

    pub fn is_pruned(&self) -> bool {
        matches!(self, Self::Pruned { .. })
    }

    /// The printable reason of a denial, or until when a version is held back.
    pub fn detail(&self) -> Option<String> {
        match self {
            Self::Denied { reason } => {
                let characters = reason.as_ref()?.chars();
                let printable = characters.filter(|character| !character.is_control());
                Some(printable.take(MAX_REASON_LEN).collect())
            }
            Self::HeldBack { until } => Some(format!("until {}", format_utc_minute((*until)?))),
            Self::Listed | Self::Pruned { .. } => None,
        }
    }
}

/// Completes "version 1.2.3 is …". The tools print it, so a reason has no control characters.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let detail =
            |prefix| self.detail().map(|text| format!("{prefix}{text}")).unwrap_or_default();

        match self {
            Self::Listed => f.write_str("listed"),
            Self::Denied { .. } => write!(f, "denied{}", detail(": ")),
            Self::HeldBack { .. } => write!(f, "held back{}, because it is too new", detail(" ")),
            Self::Pruned { .. } => f.write_str("no longer in this mirror"),
        }
    }
}
