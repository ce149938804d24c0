//! Patterns that match repositories and archives, or some tags of a repository.

use provender_foundation::address::{
    Getter, ModuleSource, PathPattern, Release, Tool, split_subdir,
};
use provender_foundation::version::{TagConstraint, VersionTag};

/// What the label of a block says about sources that are not registries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SourcePattern {
    names: PathPattern,
    /// Whether the label is written like the address of a package, and so names no archive.
    is_git_only: bool,
    /// The module's directory in the repository, in lower case. Empty for all of them.
    subdir: String,
    /// `None` for the whole repository, with its branches and commits.
    tags: Option<TagConstraint>,
}

impl SourcePattern {
    /// Matches everything in the sources that `names` matches.
    pub(super) fn whole(names: PathPattern) -> Self {
        Self { names, is_git_only: false, subdir: String::new(), tags: None }
    }

    /// Parses a repository in any spelling, and the text after its `@`. The error is a reason for
    /// use after a colon.
    pub(super) fn for_repository(address: &str, tags: Option<&str>) -> Result<Self, String> {
        let Some(tags) = tags else {
            return Ok(Self { is_git_only: true, ..Self::whole(PathPattern::parse(address)?) });
        };

        let tags = TagConstraint::parse(tags)
            .ok_or("expected a tag with a version, or a version constraint, after the `@`")?;
        Self::for_refs(address, tags)
    }

    /// Like [`Self::for_repository`], for the refs that meet `tags`.
    pub(super) fn for_refs(address: &str, tags: TagConstraint) -> Result<Self, String> {
        let (package, subdir) = match ModuleSource::parse(address, Tool::Tofu) {
            Ok(ModuleSource::Remote(module)) => match module.getter() {
                Getter::Git => (module.package().to_owned(), module.subdir().to_owned()),
                Getter::Http | Getter::Https | Getter::File => split(address),
                Getter::Unknown(_) if !address.contains("::") => split(address),
                Getter::Hg | Getter::S3 | Getter::Gcs | Getter::Oci | Getter::Unknown(_) => {
                    return Err("only a git repository can have a version".into());
                }
            },
            Ok(ModuleSource::Local(_) | ModuleSource::Registry(_)) | Err(_) => split(address),
        };
        if package.contains("**") {
            return Err("a pattern with `**` cannot have a version".into());
        }

        let names = PathPattern::parse(&package)?;
        Ok(Self { names, is_git_only: true, subdir: subdir.to_lowercase(), tags: Some(tags) })
    }

    /// The tag of `release` that the pattern singles out; `None` if it has the whole repository.
    ///
    /// A label that is written as a moving tag has that tag, wherever it points.
    pub(super) fn matching_tag<'r>(&self, release: &'r Release) -> Option<&'r String> {
        let (Some(constraint), Release::Git(git)) = (&self.tags, release) else { return None };

        let tag = git.tags.iter().flatten().find(|tag| constraint.allows(tag));
        tag.or(git.reference.as_ref().filter(|reference| constraint.names(reference)))
    }

    /// The release that the pattern names exactly, if it does.
    pub(super) fn exact_tag(&self) -> Option<VersionTag> {
        self.tags.as_ref()?.exact_tag()
    }

    /// Whether the pattern has only one directory of its repository.
    pub(super) fn has_directory(&self) -> bool {
        !self.subdir.is_empty()
    }

    /// Whether the pattern is certain to name the repository or archive of `release`.
    pub(super) fn names(&self, release: &Release) -> bool {
        self.source_of(release).is_some_and(|source| self.names.matches(source))
    }

    /// Like [`Self::names`], but an ambiguous address counts.
    pub(super) fn may_name(&self, release: &Release) -> bool {
        self.source_of(release).is_some_and(|source| self.names.may_match(source))
    }

    fn source_of<'r>(&self, release: &'r Release) -> Option<&'r str> {
        let has_kind = matches!(release, Release::Git(_)) || !self.is_git_only;
        if has_kind { release.source() } else { None }
    }

    /// Whether the pattern has the directory and a tag of `release`; `None` if that depends on what
    /// `release` leaves open.
    pub(super) fn covers(&self, release: &Release) -> Option<bool> {
        let (Some(_), Release::Git(git)) = (&self.tags, release) else { return Some(true) };

        let has_tag = match self.matching_tag(release) {
            Some(_) => Some(true),
            None => git.tags.is_some().then_some(false),
        };
        let has_subdir = match &git.subdir {
            _ if self.subdir.is_empty() => Some(true),
            // A glob in a source may select any directory.
            Some(subdir) => Some(subdir.contains(['*', '?', '[']) || self.has_subdir(subdir)),
            None => None,
        };

        match (has_tag, has_subdir) {
            (Some(false), _) | (_, Some(false)) => Some(false),
            (has_tag, has_subdir) => has_tag.and(has_subdir),
        }
    }

    /// Whether the pattern is certain to match `release`.
    pub(super) fn matches(&self, release: &Release) -> bool {
        self.covers(release) == Some(true) && self.names(release)
    }

    fn has_subdir(&self, subdir: &str) -> bool {
        let subdir = subdir.trim_start_matches('/').to_lowercase();
        subdir
            .strip_prefix(&self.subdir)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

fn split(address: &str) -> (String, String) {
    let split = split_subdir(address);
    (split.package, split.subdir)
}
