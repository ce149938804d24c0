//! Patterns that match repositories and archives, or some tags of a repository.

use provender_foundation::address::{
    Getter, ModuleSource, PathPattern, RemoteModule, Tool, commit_prefix, split_subdir,
};
use provender_foundation::version::TagConstraint;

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

/// A repository or an archive, and the part of it that is wanted.
#[derive(Debug, Clone)]
pub(super) struct SourcePart {
    /// The address in any spelling, without a subdirectory.
    pub(super) package: String,
    pub(super) is_git: bool,
    /// The module's directory; `None` if it may be any.
    subdir: Option<String>,
    /// The tags that name the wanted commit; `None` if it may have any.
    pub(super) tags: Option<Vec<String>>,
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

        let tags = TagConstraint::parse(tags)
            .ok_or("expected a tag with a version, or a version constraint, after the `@`")?;
        let names = PathPattern::parse(&package)?;
        Ok(Self { names, is_git_only: true, subdir: subdir.to_lowercase(), tags: Some(tags) })
    }

    /// Whether the pattern singles out some tags.
    pub(super) fn has_tags(&self) -> bool {
        self.tags.is_some()
    }

    /// Whether the pattern is certain to name the package of `source`.
    pub(super) fn names(&self, source: &SourcePart) -> bool {
        (source.is_git || !self.is_git_only) && self.names.matches(&source.package)
    }

    /// Like [`Self::names`], but an ambiguous address counts.
    pub(super) fn may_name(&self, source: &SourcePart) -> bool {
        (source.is_git || !self.is_git_only) && self.names.may_match(&source.package)
    }

    /// Whether the pattern has the directory and a tag of `source`; `None` if that depends on what
    /// `source` leaves open.
    pub(super) fn covers(&self, source: &SourcePart) -> Option<bool> {
        let Some(constraint) = &self.tags else { return Some(true) };

        let has_tag =
            source.tags.as_ref().map(|tags| tags.iter().any(|tag| constraint.allows(tag)));
        let has_subdir = match &source.subdir {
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

    /// Whether the pattern is certain to match `source`.
    pub(super) fn matches(&self, source: &SourcePart) -> bool {
        self.covers(source) == Some(true) && self.names(source)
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

impl SourcePart {
    /// Any part of the repository at `package`.
    pub(super) fn repository(package: &str) -> Self {
        Self { package: package.to_owned(), is_git: true, subdir: None, tags: None }
    }

    pub(super) fn archive(package: &str) -> Self {
        Self { is_git: false, ..Self::repository(package) }
    }

    /// The commit with these `tags` in `source`, which is a repository and may have a subdirectory.
    pub(super) fn tagged(source: &str, tags: Vec<String>) -> Self {
        let (package, subdir) = split(source);
        Self { package, is_git: true, subdir: Some(subdir), tags: Some(tags) }
    }

    /// Any module at one tag of a repository.
    pub(super) fn tag(package: &str, tag: &str) -> Self {
        Self { tags: Some(vec![tag.to_owned()]), ..Self::repository(package) }
    }

    /// What the source of a call says. Only the repository knows the tags of a pinned commit.
    pub(super) fn from_module(module: &RemoteModule) -> Self {
        let tags = match module.git_ref() {
            Some(reference) if commit_prefix(&reference).is_some() => None,
            reference => Some(Vec::from_iter(reference)),
        };

        Self {
            package: module.package().to_owned(),
            is_git: module.getter() == Getter::Git,
            subdir: Some(module.subdir().to_owned()),
            tags,
        }
    }
}
