//! [`Release`]: what a rule denies, a lock entry pins, and a catalog lists.
//!
//! A git release has many names: any spelling of its repository, with its tag, a shorter tag that
//! moves, or its commit id. [`SourceAddr`] makes the spellings equal, and [`release_tags`] leads
//! from the other names to the tag.

use std::fmt;

use crate::address::getter::Getter;
use crate::address::git_ref::{GitRef, RefKind};
use crate::address::module::{ModuleAddr, ModuleSource, RemoteModule, short_repository};
use crate::address::{Hostname, ProviderAddr, RepositoryName};
use crate::macros::compare_by;
use crate::secret::redact_url;
use crate::version::{ModuleVersion, Version, VersionTag};

/// A release of any kind of package. `Display` prints the address in backticks, then the version.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Release {
    /// A version of a provider, for all of its platforms.
    Provider(ProviderAddr, Version),
    /// A version of a registry module.
    Module(ModuleAddr, ModuleVersion),
    /// A module from any source other than a registry or git.
    Archive(SourceAddr),
    Git(GitRelease),
}

/// A commit of a repository, as far as it is known.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct GitRelease {
    pub repository: SourceAddr,
    /// The `ref` of the source; `None` for the default branch.
    pub reference: Option<String>,
    /// The tags by which rules judge the commit, from [`release_tags`]. `None` if the commit may have
    /// any, until the repository has been asked.
    pub tags: Option<Vec<String>>,
    /// Whether the ref is known to be a branch, which is no release.
    pub is_branch: bool,
    /// The module's directory; `None` if it may be any.
    pub subdir: Option<String>,
}

/// The address of a repository or an archive. All spellings of one repository are equal. `Display`
/// and `Debug` print it without secrets.
#[derive(Clone)]
pub struct SourceAddr {
    written: String,
    /// `None` if only the same text is the same source.
    shared_name: Option<String>,
}

impl Release {
    pub fn provider(addr: &ProviderAddr, version: &Version) -> Self {
        Self::Provider(addr.clone(), version.clone())
    }

    pub fn module(addr: &ModuleAddr, version: &ModuleVersion) -> Self {
        Self::Module(addr.clone(), version.clone())
    }

    /// The archive at `package`, which has no subdirectory.
    pub fn archive(package: &str) -> Self {
        Self::Archive(SourceAddr { written: package.to_owned(), shared_name: None })
    }

    /// Any commit of the repository at `package`.
    pub fn repository(package: &str) -> Self {
        Self::Git(GitRelease::any(package))
    }

    /// Any module at one tag of the repository at `package`, judged by the tag's own name.
    pub fn tag(package: &str, tag: &str) -> Self {
        Self::Git(GitRelease::at(package, tag, vec![tag.to_owned()]))
    }

    /// What a remote source says about its release.
    pub fn from_remote(module: &RemoteModule) -> Self {
        match GitRelease::from_remote(module) {
            Some(git) => Self::Git(git),
            None => Self::archive(module.package()),
        }
    }

    /// The release of a call; `None` for a local module, and a registry module without a `version`.
    pub fn from_call(source: &ModuleSource, version: Option<&ModuleVersion>) -> Option<Self> {
        match source {
            ModuleSource::Registry(module) => Some(Self::module(&module.addr, version?)),
            ModuleSource::Remote(module) => Some(Self::from_remote(module)),
            ModuleSource::Local(_) => None,
        }
    }

    /// The host of the release's registry.
    pub fn hostname(&self) -> Option<&Hostname> {
        match self {
            Self::Provider(addr, _) => Some(addr.hostname()),
            Self::Module(addr, _) => Some(addr.hostname()),
            Self::Archive(_) | Self::Git(_) => None,
        }
    }

    /// The repository or the archive as it was written, with its secrets.
    pub fn source(&self) -> Option<&str> {
        match self {
            Self::Provider(..) | Self::Module(..) => None,
            Self::Archive(addr) | Self::Git(GitRelease { repository: addr, .. }) => {
                Some(&addr.written)
            }
        }
    }

    /// The package for people, as `upgrade` takes it.
    pub fn address(&self) -> String {
        match self {
            Self::Provider(addr, _) => addr.to_string(),
            Self::Module(addr, _) => addr.to_string(),
            Self::Archive(addr) | Self::Git(GitRelease { repository: addr, .. }) => {
                addr.to_string()
            }
        }
    }

    /// The version or the tag for people; `None` for an archive, and a commit without a known tag.
    pub fn version(&self) -> Option<String> {
        match self {
            Self::Provider(_, version) => Some(version.to_string()),
            Self::Module(_, version) => Some(version.to_string()),
            Self::Archive(_) => None,
            Self::Git(git) => Some(git.tags.as_ref()?.first()?.escape_debug().to_string()),
        }
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.address())?;
        self.version().map_or(Ok(()), |version| write!(f, " {version}"))
    }
}

impl GitRelease {
    fn any(package: &str) -> Self {
        let repository = SourceAddr::repository(package);
        Self { repository, reference: None, tags: None, is_branch: false, subdir: None }
    }

    /// Any module at `reference`, which is judged by `tags`.
    pub fn at(package: &str, reference: &str, tags: Vec<String>) -> Self {
        Self { reference: Some(reference.to_owned()), tags: Some(tags), ..Self::any(package) }
    }

    /// What a git source says; `None` for any other source. A name with three numbers is taken for
    /// a tag, until the repository shows it to be a branch.
    pub fn from_remote(module: &RemoteModule) -> Option<Self> {
        let release = (module.getter() == Getter::Git).then(|| Self {
            reference: module.git_ref(),
            subdir: Some(module.subdir().to_owned()),
            ..Self::any(module.package())
        })?;

        Some(match release.git_ref().kind() {
            RefKind::Release => release.as_tag(),
            RefKind::Branch => release.as_branch(),
            RefKind::MovingTag | RefKind::Commit => release,
        })
    }

    pub fn git_ref(&self) -> GitRef<'_> {
        GitRef::or_default_branch(self.reference.as_deref())
    }

    /// This release, if its commit has `tags`; `None` leaves that open.
    #[must_use]
    pub fn with_tags(&self, tags: Option<Vec<String>>) -> Self {
        Self { tags, is_branch: false, ..self.clone() }
    }

    /// This release, if its ref is a tag that is judged by its own name.
    #[must_use]
    pub fn as_tag(&self) -> Self {
        self.with_tags(Some(vec![self.git_ref().name().to_owned()]))
    }

    /// This release, if its ref is a branch.
    #[must_use]
    pub fn as_branch(&self) -> Self {
        Self { tags: Some(Vec::new()), is_branch: true, ..self.clone() }
    }

    /// Whether the ref is a tag such as `v1`, which points to a release with another name.
    pub fn is_behind_moving_tag(&self) -> bool {
        let reference = self.git_ref();
        reference.kind() == RefKind::MovingTag
            && self.tags.iter().flatten().any(|tag| tag != reference.name())
    }

    /// Whether both have one repository and one ref, and so share a locked commit (promise 4).
    pub fn has_same_pin(&self, other: &Self) -> bool {
        self.repository == other.repository && self.git_ref().is_same(other.git_ref())
    }

    /// A text that is equal whenever [`Self::has_same_pin`] holds. It may contain secrets.
    pub fn pin_key(&self) -> String {
        let SourceAddr { written, shared_name } = &self.repository;
        let name = self.git_ref().name().to_ascii_lowercase();
        format!("{} {name}", shared_name.as_ref().unwrap_or(written))
    }
}

impl SourceAddr {
    fn repository(package: &str) -> Self {
        let shared_name = RepositoryName::parse(package).and_then(|name| {
            let canonical = name.canonical()?;

            // Unlike a server, a disk may have two repositories whose names differ in case.
            if name.is_local() {
                return Some(format!("file:{}", name.stored()?));
            }
            Some(format!("{}/{}", canonical.host(), canonical.path()))
        });
        Self { written: package.to_owned(), shared_name }
    }

    fn identity(&self) -> Result<&str, &str> {
        self.shared_name.as_deref().ok_or(&self.written)
    }
}

compare_by!(SourceAddr, identity());

impl fmt::Display for SourceAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        short_repository(&redact_url(&self.written).to_string()).escape_debug().fmt(f)
    }
}

impl fmt::Debug for SourceAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The tags by which rules judge `reference`, which is a tag or a commit id. `at_commit` are all
/// tags of its commit, and `commented` those in the comment after the source.
///
/// - A tag with three numbers is its own release.
/// - A shorter tag is the release that it points to. One commit may be a release of several modules,
///   so `vpc/v1` looks only at its own series. Without a longer tag, it is its own release.
/// - Any other name has the longest tags of its commit. If the comment names one of them, only
///   those of that series count.
pub fn release_tags(
    reference: &str,
    at_commit: &[String],
    commented: &[VersionTag],
) -> Vec<String> {
    let reference = GitRef::parse(reference);
    let name = reference.name();
    let is_tag = reference.kind() != RefKind::Commit || at_commit.iter().any(|tag| tag == name);
    let named = if is_tag { VersionTag::parse(name) } else { None };

    let mut tags: Vec<_> = at_commit.iter().filter_map(|tag| VersionTag::parse(tag)).collect();
    if let Some(named) = named {
        tags.retain(|tag| {
            tag.precision() > named.precision()
                && tag.series() == named.series()
                && tag.suffix() == named.suffix()
        });
        tags.push(named);
    } else if let Some(chosen) = commented.iter().find(|word| tags.iter().any(|tag| tag.is(word))) {
        tags.retain(|tag| tag.series() == chosen.series());
    }

    let highest = tags.iter().map(VersionTag::precision).max();
    tags.iter().filter(|tag| Some(tag.precision()) == highest).map(ToString::to_string).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::Tool;

    #[test]
    fn every_name_of_a_commit_leads_to_its_release() {
        let commit = "2734b8e";

        for (reference, at_commit, comment, expected) in [
            ("v1.2.0", "v1 v1.2.0 v2.0.0", "", "v1.2.0"),
            ("refs/tags/v1.2.0", "v1.2.0", "", "v1.2.0"),
            ("v1", "v1 v1.2 v1.2.0", "", "v1.2.0"),
            ("tags/v1.2", "v1 v1.2 1.2.3", "", "1.2.3"),
            ("v1", "v1 v1.2", "", "v1.2"),
            ("v1.2", "v1 v1.2 v1.3", "", "v1.2"),
            ("v1", "v1.1.0", "", "v1.1.0"),
            ("v1", "", "", "v1"),
            ("vpc/v1", "vpc/v1 vpc/v1.0.0 dns/v2.0.0 v3.0.0", "", "vpc/v1.0.0"),
            ("v1-aws", "v1-aws v1.1.0-aws v1.2.0-gcp", "", "v1.1.0-aws"),
            ("stable", "stable v1 v1.2.0", "", "v1.2.0"),
            ("stable", "stable", "", ""),
            (commit, "v1 v1.2.0 dns/v2.0.0", "", "v1.2.0 dns/v2.0.0"),
            (commit, "v1 v1.2.0 dns/v2.0.0", "1.2.0", "v1.2.0"),
            (commit, "v1.2.0", "dns/v1.2.0", "v1.2.0"),
            ("v1.0.0-3-g2734b8e", "v1.2.0", "", "v1.2.0"),
        ] {
            let at_commit: Vec<_> = at_commit.split_whitespace().map(str::to_owned).collect();
            let commented = Vec::from_iter(VersionTag::parse(comment));

            let tags = release_tags(reference, &at_commit, &commented);
            assert_eq!(tags.join(" "), expected, "{reference} among {at_commit:?}");
        }
    }

    #[test]
    fn release_is_printed_without_secrets() {
        let source = "git::https://me:hunter2@git.test/acme/vpc.git//sub?ref=v1.2.0";
        let release = Release::from_call(&ModuleSource::parse(source, Tool::Tofu).unwrap(), None);

        assert_eq!(release.as_ref().unwrap().to_string(), "`git.test/acme/vpc` v1.2.0");
        assert!(!format!("{release:?}").contains("hunter2"));
    }
}
