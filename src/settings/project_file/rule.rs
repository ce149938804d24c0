//! One `allow`, `deny` or `deprecate` block, and the releases that it matches.
//!
//! If a git release leaves open which tag or directory is wanted, it passes as long as any of them
//! could. The gate asks again once the tags are known.

use provender_foundation::address::{
    GitRelease, Hostname, ModuleAddr, ProviderAddr, Release, RepositoryName, Tool, split_versions,
};
use provender_foundation::version::TagConstraint;

use crate::project_file::release_pattern::ReleasePattern;
use crate::project_file::source_pattern::SourcePattern;

/// An `allow`, `deny` or `deprecate` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    pub action: RuleAction,
    /// The providers and registry modules that the label names.
    pub releases: ReleasePattern,
    /// The repositories and archives that the label names.
    pub(crate) sources: Option<SourcePattern>,
    pub reason: Option<String>,
    /// The label of the block.
    pub(crate) label: String,
    /// Where the block begins.
    pub(crate) line: usize,
}

/// What a rule does to the releases that it matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RuleAction {
    /// Overrides the earlier `deny` blocks of its own file. See also [`Rule::allows_any_age`].
    Allow,
    Deny,
    /// Marks the releases as deprecated. This does not affect whether they are allowed.
    Deprecate,
}

impl Rule {
    /// The constraint in its label, if it has one.
    pub fn versions(&self) -> Option<&str> {
        split_versions(&self.label).1
    }

    /// Whether the label names only one directory of a repository.
    pub fn has_directory(&self) -> bool {
        self.sources.as_ref().is_some_and(SourcePattern::has_directory)
    }

    /// Whether the label names one provider or module without a host, and so names it on the public
    /// registries.
    pub(super) fn names_public_package(&self) -> bool {
        let address = self.address();
        let parts_without_host = match self.releases {
            ReleasePattern::Provider(..) => 2,
            ReleasePattern::Module(..) => 3,
            ReleasePattern::Path(_) | ReleasePattern::Nothing => return false,
        };

        address.split('/').count() == parts_without_host && !address.contains('*')
    }

    /// The label without its constraint.
    pub(super) fn address(&self) -> &str {
        split_versions(&self.label).0
    }

    /// The one release that the label names for `tool`; `None` for a range or a pattern.
    pub(super) fn exact_release(&self, tool: Tool) -> Option<Release> {
        let (address, _) = self.label.split_once('@')?;

        match &self.releases {
            ReleasePattern::Provider(_, constraints) => {
                let addr = ProviderAddr::parse(address, tool).ok()?;
                Some(Release::Provider(addr, constraints.exact_version()?))
            }
            ReleasePattern::Module(_, constraints) => {
                let addr = ModuleAddr::parse(address, tool).ok()?;
                Some(Release::Module(addr, constraints.exact_version()?.normalized()))
            }
            ReleasePattern::Path(_) | ReleasePattern::Nothing => None,
        }
    }

    /// Whether the label names the package of `release`, whatever the version or tag.
    pub fn names(&self, release: &Release) -> bool {
        self.releases.names(release) || self.sources.as_ref().is_some_and(|own| own.names(release))
    }

    /// Whether the label is certain to match `release`.
    pub(super) fn matches(&self, release: &Release) -> bool {
        self.releases.matches(release)
            || self.sources.as_ref().is_some_and(|own| own.matches(release))
    }

    /// Whether this `allow` or `deny` block applies to `release`. For an ambiguous address, a `deny`
    /// block does if it may match, and an `allow` block only if it must.
    pub(super) fn decides(&self, release: &Release) -> bool {
        let is_branch = matches!(release, Release::Git(git) if git.is_branch);
        let has_source = |own: &SourcePattern| match self.action {
            // Anybody who may push a branch can name it like an allowed release.
            RuleAction::Allow if is_branch && self.versions().is_some() => false,
            RuleAction::Allow => own.covers(release) != Some(false) && own.names(release),
            RuleAction::Deny => own.covers(release) == Some(true) && own.may_name(release),
            RuleAction::Deprecate => false,
        };
        self.releases.matches(release) || self.sources.as_ref().is_some_and(has_source)
    }

    /// Like [`Self::decides`], but as if a label without a host had the host of `release`, and for a
    /// module also its target system.
    pub(super) fn decides_on_any_host(&self, release: &Release) -> bool {
        if !self.names_public_package() {
            return self.decides(release);
        }

        if let Release::Module(addr, _) = release
            && let Some(completed) = self.with_target_system(addr)
        {
            return completed.decides_on_any_host(release);
        }

        let public: Hostname =
            Tool::Terraform.default_host().parse().expect("the default host is valid");
        match release {
            Release::Provider(addr, version) => {
                self.decides(&Release::provider(&addr.with_hostname(&public), version))
            }
            Release::Module(addr, version) => {
                self.decides(&Release::module(&addr.with_hostname(&public), version))
            }
            Release::Git(git) if self.action == RuleAction::Deny && self.has_tag_of(git) => {
                let name = release.source().and_then(|url| RepositoryName::parse(url)?.canonical());
                name.is_some_and(|name| name.path().eq_ignore_ascii_case(self.address()))
                    || self.decides(release)
            }
            Release::Git(_) | Release::Archive(_) => self.decides(release),
        }
    }

    /// This block for the module `addr`, if the label has only its namespace and its name.
    fn with_target_system(&self, addr: &ModuleAddr) -> Option<Self> {
        let name = format!("{}/{}", addr.namespace(), addr.name());
        if !self.address().eq_ignore_ascii_case(&name) {
            return None;
        }

        let versions = &self.label[self.address().len()..];
        Self::parse(self.action, &format!("{name}/{}{versions}", addr.target_system()), None)
    }

    /// Whether the label may match a provider or a module of the two public registries.
    pub fn may_name_public_package(&self) -> bool {
        Tool::ALL.into_iter().any(|tool| {
            let address = match &self.releases {
                ReleasePattern::Provider(pattern, _) => pattern.get(tool).map(ToString::to_string),
                ReleasePattern::Module(pattern, _) => pattern.get(tool).map(ToString::to_string),
                ReleasePattern::Path(pattern) => return pattern.may_be_on(tool.default_host()),
                ReleasePattern::Nothing => None,
            };
            let host = address.as_deref().and_then(|address| address.split('/').next());
            host.is_some_and(|host| ["*", tool.default_host()].contains(&host))
        })
    }

    fn has_tag_of(&self, git: &GitRelease) -> bool {
        let Some(versions) = self.versions() else { return true };

        let mut tags = git.tags.as_deref().unwrap_or(git.reference.as_slice()).iter();
        TagConstraint::parse(versions).is_some_and(|own| tags.any(|tag| own.allows(tag)))
    }

    /// Whether this rule exempts its releases from the age rules of its file. An `allow` block with
    /// a path pattern does not, or a list of allowed hosts would turn the minimum age off for
    /// everything.
    pub fn allows_any_age(&self) -> bool {
        self.action == RuleAction::Allow && !matches!(self.releases, ReleasePattern::Path(_))
    }

    /// Like [`Self::allows_any_age`], for the tags that it matches. A list of allowed owners must
    /// not turn the minimum age off.
    pub fn allows_tag_of_any_age(&self) -> bool {
        self.action == RuleAction::Allow && (self.versions().is_some() || !self.label.contains('*'))
    }
}

/// The message for a source that the `deny` block `rule` of `file` may match.
pub(super) fn may_be_denied(file: &str, rule: &Rule) -> String {
    format!("it may be denied by the rule for `{}` ({file})", rule.label.escape_debug())
}
