//! Packages and their versions, in one form for providers, registry modules and git repositories.

use std::cmp::Ordering;
use std::fmt;

use serde::{Serialize, Serializer};

use provender_foundation::address::{
    self, GitRelease, ModuleAddr, ModuleSource, Platform, ProviderAddr, Tool, short_source,
    split_query, split_subdir,
};
use provender_foundation::hash::CommitId;
use provender_foundation::version::{MajorMinor, ModuleVersion, Version, VersionTag};

/// The address of a provider, a registry module or another module source. `Display` prints its
/// short spelling.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum DependencyAddr {
    Provider(ProviderAddr),
    Module(ModuleAddr),
    /// The source of any other module, without its query and without secrets.
    Remote(String),
}

impl DependencyAddr {
    pub fn from_source(source: &ModuleSource) -> Self {
        match source {
            ModuleSource::Registry(module) => Self::Module(module.addr.clone()),
            ModuleSource::Remote(_) | ModuleSource::Local(_) => {
                Self::Remote(split_query(source.id().as_str()).0.to_owned())
            }
        }
    }

    /// The same package in the other tool's registry, if this one is in that of either tool.
    pub(crate) fn counterpart(&self) -> Option<Self> {
        Tool::ALL.into_iter().find_map(|tool| match self {
            Self::Provider(addr) => addr.with_default_registry(tool).map(Self::Provider),
            Self::Module(addr) => {
                let path = addr.to_string().strip_prefix(tool.other().default_host())?.to_owned();
                ModuleAddr::parse(path.strip_prefix('/')?, tool).ok().map(Self::Module)
            }
            Self::Remote(_) => None,
        })
    }

    /// The full address, for JSON.
    pub fn address(&self) -> String {
        match self {
            Self::Provider(_) | Self::Module(_) => self.to_string(),
            Self::Remote(source) => source.clone(),
        }
    }
}

impl fmt::Display for DependencyAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Provider(addr) => addr.fmt(f),
            Self::Module(addr) => addr.fmt(f),
            Self::Remote(source) => f.write_str(&short_source(source)),
        }
    }
}

/// A version, a tag or a commit. Releases are ordered by version, and then by name. `Display`
/// shortens a commit id, and adds its tag if that is known.
#[derive(Debug, Clone)]
pub struct DependencyRelease {
    /// The normal form of a version, a whole tag, or a full commit id.
    pub name: String,
    /// Used for comparisons. Every provider version is also a valid module version. 0.0.0 if the
    /// name has no version.
    pub version: ModuleVersion,
    /// Whether the project file or a mirror denies this release.
    pub is_denied: bool,
    /// Why the project file or the package source marks this release as deprecated.
    pub deprecation: Option<String>,
    /// The git tags by which rules judge it. They differ from the name of a tag that moves.
    pub judged_as: Vec<String>,
    pub kind: DependencyReleaseKind,
}

#[derive(Debug, Clone)]
pub enum DependencyReleaseKind {
    /// `platforms` is empty if the source does not list them.
    Provider {
        version: Version,
        platforms: Vec<Platform>,
    },
    Module,
    Tag {
        tag: VersionTag,
        commit: CommitId,
    },
    /// A tag that the configuration names, and that the repository no longer has.
    LostTag,
    /// A commit of a branch, or of a tag that has moved.
    Commit,
    /// A `ref` that is not compared with others.
    Reference,
}

impl DependencyRelease {
    fn new(name: String, version: Option<ModuleVersion>, kind: DependencyReleaseKind) -> Self {
        let version = version.unwrap_or_else(|| ModuleVersion::from_numbers([0; 3]));
        Self { name, version, is_denied: false, deprecation: None, judged_as: Vec::new(), kind }
    }

    /// Whether a move from `current` to this release is an upgrade. Commits have no order, but the
    /// head of a branch is its newest one.
    pub fn is_newer_than(&self, current: Option<&Self>) -> bool {
        match self.kind {
            DependencyReleaseKind::Commit | DependencyReleaseKind::Reference => {
                Some(self) != current
            }
            DependencyReleaseKind::Provider { .. }
            | DependencyReleaseKind::Module
            | DependencyReleaseKind::Tag { .. }
            | DependencyReleaseKind::LostTag => Some(self) > current,
        }
    }

    pub fn from_provider(version: &Version) -> Self {
        Self::with_platforms(version, Vec::new())
    }

    pub fn with_platforms(version: &Version, platforms: Vec<Platform>) -> Self {
        let name = version.to_string();
        let comparable = name.parse().ok();
        let kind = DependencyReleaseKind::Provider { version: version.clone(), platforms };
        Self::new(name, comparable, kind)
    }

    pub fn from_module(version: &ModuleVersion) -> Self {
        Self::new(version.to_string(), Some(version.clone()), DependencyReleaseKind::Module)
    }

    pub fn from_tag(tag: VersionTag, commit: CommitId) -> Self {
        let name = tag.to_string();
        let version = tag.version().clone();
        Self::new(name, Some(version), DependencyReleaseKind::Tag { tag, commit })
    }

    pub fn from_lost_tag(tag: &VersionTag) -> Self {
        let release =
            Self::new(tag.to_string(), Some(tag.version().clone()), DependencyReleaseKind::LostTag);
        Self { judged_as: vec![tag.name().to_owned()], ..release }
    }

    pub fn from_commit(commit: &CommitId) -> Self {
        Self::new(commit.to_string(), None, DependencyReleaseKind::Commit)
    }

    pub fn from_reference(name: &str) -> Self {
        let version = VersionTag::parse(name).map(|tag| tag.version().clone());
        Self::new(name.to_owned(), version, DependencyReleaseKind::Reference)
    }

    /// This release of `package` as the rules and the gate know it. `None` for a branch or another
    /// ref that is not compared.
    pub fn identity(&self, package: &DependencyAddr) -> Option<address::Release> {
        let source = match package {
            DependencyAddr::Provider(addr) => {
                return Some(address::Release::provider(addr, self.provider_version()?));
            }
            DependencyAddr::Module(addr) => {
                return Some(address::Release::module(addr, &self.version));
            }
            DependencyAddr::Remote(source) => split_subdir(source),
        };

        if self.judged_as.is_empty() {
            return None;
        }
        let git = GitRelease::at(&source.package, &self.name, self.judged_as.clone());
        Some(address::Release::Git(GitRelease { subdir: Some(source.subdir), ..git }))
    }

    /// Whether [`Self::version`] comes from the name, which a branch or a commit does not have.
    pub fn has_version(&self) -> bool {
        match self.kind {
            DependencyReleaseKind::Commit => false,
            DependencyReleaseKind::Reference => VersionTag::parse(&self.name).is_some(),
            DependencyReleaseKind::Provider { .. }
            | DependencyReleaseKind::Module
            | DependencyReleaseKind::Tag { .. }
            | DependencyReleaseKind::LostTag => true,
        }
    }

    /// The version of a provider release; `None` for a module.
    pub fn provider_version(&self) -> Option<&Version> {
        let DependencyReleaseKind::Provider { version, .. } = &self.kind else { return None };
        Some(version)
    }

    /// The listed platforms of a provider.
    pub fn platforms(&self) -> &[Platform] {
        let DependencyReleaseKind::Provider { platforms, .. } = &self.kind else { return &[] };
        platforms
    }

    /// The tag of a release from git.
    pub fn tag(&self) -> Option<&VersionTag> {
        let DependencyReleaseKind::Tag { tag, .. } = &self.kind else { return None };
        Some(tag)
    }

    /// Whether this release is a git tag whose name or commit id is `reference`.
    pub fn is_tag_at(&self, reference: &str) -> bool {
        let DependencyReleaseKind::Tag { commit, .. } = &self.kind else { return false };
        self.name == reference || commit.to_string() == reference
    }
}

impl PartialEq for DependencyRelease {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for DependencyRelease {}

impl PartialOrd for DependencyRelease {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for DependencyRelease {
    fn cmp(&self, other: &Self) -> Ordering {
        self.version.total_cmp(&other.version).then_with(|| self.name.cmp(&other.name))
    }
}

impl fmt::Display for DependencyRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tag = self.tag().map(ToString::to_string).or_else(|| self.judged_as.first().cloned());
        match (self.name.parse::<CommitId>(), tag) {
            (Ok(commit), Some(tag)) => write!(f, "{tag}@{}", commit.short()),
            (Ok(commit), None) => f.write_str(commit.short()),
            (Err(_), _) => f.write_str(&self.name),
        }
    }
}

impl From<&DependencyRelease> for MajorMinor {
    fn from(release: &DependencyRelease) -> Self {
        Self::from(&release.version)
    }
}

impl Serialize for DependencyRelease {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.name)
    }
}
