//! The `allow`, `deny` and `deprecate` rules of a project file, and their precedence over its age
//! rules.

use std::collections::BTreeSet;
use std::iter;

use provender_foundation::address::{
    Hostname, ModuleAddr, ModuleSource, ProviderAddr, Tool, split_versions,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleVersion, Version};

use crate::project_file::age_rules::{AgeLimit, AgeOverride, AgeRules};
use crate::project_file::blocked_release::{BlockedRelease, MissingHost, ReleaseName, Remedy};
use crate::project_file::direct::DirectSources;
use crate::project_file::release_pattern::{KnownProviders, ReleasePattern};
use crate::project_file::source_pattern::SourcePattern;

/// Limits the search for typos. It compares each rule with all providers, and an untrusted file can
/// have many rules.
const MAX_RULES_CHECKED_FOR_TYPOS: usize = 1000;

/// The rules that deny, deprecate or hold back releases of providers and modules.
///
/// `ProjectSettings::rules` combines them from all project files that apply to a directory. Within
/// a file, the last matching `allow` or `deny` block wins. Every file has to accept a release, so a
/// nested file can only be stricter. The default allows all releases.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReleaseRules {
    /// The path of the project file, for messages.
    pub(super) file: String,
    /// The blocks, in the order of the file. The last match wins.
    pub(super) rules: Vec<Rule>,
    pub(crate) age: AgeRules,
    /// Whether this file's blocks only affect which versions are selected, and never the status
    /// that a mirror records for a version.
    pub(super) is_selection_only: bool,
    /// The rules of the project files below this one. Each has to accept a release, too.
    pub(super) nested: Vec<Self>,
    /// The host that `localterraform.com` stands for. A checkout chooses it, so a rule that names
    /// the alias can block a release, but cannot allow a release that is blocked under its real
    /// host.
    pub(super) backend_host: Option<Hostname>,
    /// The sources that bypass a mirror. Those of the `nested` files do not count.
    pub direct: DirectSources,
}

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
    fn exact_release(&self, tool: Tool) -> Option<ReleaseName> {
        let (address, _) = self.label.split_once('@')?;

        match &self.releases {
            ReleasePattern::Provider(_, constraints) => {
                let addr = ProviderAddr::parse(address, tool).ok()?;
                Some(ReleaseName::Provider(addr, constraints.exact_version()?))
            }
            ReleasePattern::Module(_, constraints) => {
                let addr = ModuleAddr::parse(address, tool).ok()?;
                Some(ReleaseName::Module(addr, constraints.exact_version()?.normalized()))
            }
            ReleasePattern::Path(_) | ReleasePattern::Nothing => None,
        }
    }

    /// Whether this rule exempts its releases from the age rules of its file. An `allow` block with
    /// a path pattern does not, or a list of allowed hosts would turn the minimum age off for
    /// everything.
    pub fn allows_any_age(&self) -> bool {
        self.action == RuleAction::Allow && !matches!(self.releases, ReleasePattern::Path(_))
    }
}

impl ReleaseRules {
    /// Rules that allow all releases.
    pub const fn none() -> Self {
        Self {
            file: String::new(),
            rules: Vec::new(),
            age: AgeRules::none(),
            is_selection_only: false,
            nested: Vec::new(),
            backend_host: None,
            direct: DirectSources(Vec::new()),
        }
    }

    /// The same rules for a root module whose backend is on this host.
    #[must_use]
    pub fn with_backend_host(self, backend_host: Option<Hostname>) -> Self {
        Self { backend_host, ..self }
    }

    /// The host that `localterraform.com` stands for.
    pub fn backend_host(&self) -> Option<&Hostname> {
        self.backend_host.as_ref()
    }

    /// Whether this file has no rule of any kind.
    pub(super) fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.age == AgeRules::none() && self.direct.is_empty()
    }

    /// The rules of all project files, one for each block.
    pub fn blocks(&self) -> impl Iterator<Item = &Rule> {
        self.files().flat_map(|file| &file.rules)
    }

    /// Whether any file has a block that a mirror records.
    pub fn can_change_mirror(&self) -> bool {
        self.files().any(|file| !file.is_selection_only && !file.rules.is_empty())
    }

    /// The denials of one exact address and version that a mirror records, unless a later block
    /// overrides them. An address without a host stands for both public registries.
    pub fn exact_denials(&self) -> Vec<BlockedRelease> {
        let files = self.files().filter(|file| !file.is_selection_only);
        let blocks =
            files.flat_map(|file| &file.rules).filter(|rule| rule.action == RuleAction::Deny);
        let names: BTreeSet<_> = blocks
            .flat_map(|rule| Tool::ALL.map(|tool| rule.exact_release(tool)))
            .flatten()
            .collect();

        let denials = names.iter().filter_map(|name| match name {
            ReleaseName::Provider(addr, version) => self.check_provider(addr, version).err(),
            ReleaseName::Module(addr, version) => self.check_module(addr, version).err(),
            ReleaseName::Tag(..) => None,
        });
        denials.map(|denial| *denial).collect()
    }

    /// Whether any release could be denied or too new.
    pub fn can_block(&self) -> bool {
        let overrides = self.age.min_age_overrides.iter().map(|block| &block.min_age);

        self.can_deny()
            || self.age.not_after.is_some()
            || overrides.chain(&self.age.min_age).any(|min_age| !min_age.is_zero())
            || self.nested.iter().any(Self::can_block)
    }

    /// Whether any file has a `deny` block.
    pub fn can_deny(&self) -> bool {
        self.blocks().any(|rule| rule.action == RuleAction::Deny)
    }

    /// Whether any file has a `deprecate` block.
    pub fn can_deprecate(&self) -> bool {
        self.blocks().any(|rule| rule.action == RuleAction::Deprecate)
    }

    /// The same rules without minimum ages and cutoff dates.
    #[must_use]
    pub fn without_age_limits(&self) -> Self {
        let nested = self.nested.iter().map(Self::without_age_limits).collect();
        Self { age: AgeRules::none(), nested, ..self.clone() }
    }

    /// Applies the rules to one version of a provider.
    ///
    /// Fails if the version is denied. Its age is not checked.
    pub fn check_provider(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<(), Box<BlockedRelease>> {
        let name = || ReleaseName::provider(addr, version);
        let real = addr.resolve_alias(self.backend_host());

        let names = |releases: &ReleasePattern| {
            releases.names_provider(addr) || releases.names_provider(&real)
        };

        self.check(name, names, |releases| releases.matches_provider(&real, version))?;
        self.check(name, names, self.provider_matcher(addr, version))?;
        self.check_host(name, real.hostname(), |releases, host| {
            releases.matches_provider(&addr.with_hostname(host), version)
        })
    }

    /// Applies the rules to one version of a registry module.
    ///
    /// Fails if the version is denied. Its age is not checked.
    pub fn check_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), Box<BlockedRelease>> {
        let name = || ReleaseName::module(addr, version);

        let names = |releases: &ReleasePattern| releases.names_module(addr);

        self.check(name, names, |releases| releases.matches_module(addr, version))?;
        self.check(name, names, self.module_matcher(addr, version))?;
        self.check_host(name, addr.hostname(), |releases, host| {
            releases.matches_module(&addr.with_hostname(host), version)
        })
    }

    /// Fails if a `deny` block would deny an allowed release of `host`, if its address had that
    /// host. The block may as well be meant for a public package of the same name. `is_match` says
    /// whether a pattern matches the release under a given host.
    fn check_host(
        &self,
        name: impl Fn() -> ReleaseName,
        host: &Hostname,
        is_match: impl Fn(&ReleasePattern, &Hostname) -> bool,
    ) -> Result<(), Box<BlockedRelease>> {
        if !self.can_deny() {
            return Ok(());
        }

        let public: Hostname =
            Tool::Terraform.default_host().parse().expect("the default host is valid");
        let would_decide = |rule: &Rule| {
            let named_host = if rule.names_public_package() { &public } else { host };
            is_match(&rule.releases, named_host)
        };

        for file in self.files() {
            if let Some(rule) = file.find_denial(would_decide) {
                let address = format!("{host}/{}", rule.address());
                let remedy = Remedy::AddHost(MissingHost::new(&file.file, rule, &address));
                return Err(BlockedRelease::new(name(), file.denied_by(rule)).with_remedy(remedy));
            }
        }

        Ok(())
    }

    /// Whether the rules deny every possible version of an address. `is_match` says whether a
    /// pattern names that address.
    pub fn denies_all_versions(&self, is_match: impl Fn(&ReleasePattern) -> bool) -> bool {
        let decides = |rule: &&Rule| match rule.action {
            RuleAction::Allow => is_match(&rule.releases),
            RuleAction::Deny => rule.versions().is_none() && is_match(&rule.releases),
            RuleAction::Deprecate => false,
        };

        let mut decisive = self.files().filter_map(|file| file.rules.iter().rfind(decides));
        decisive.any(|rule| rule.action == RuleAction::Deny)
    }

    /// Applies the rules to the module of a call. A registry module without a `version` passes. So
    /// does a pinned commit that [depends on its tags](Self::depends_on_tags).
    ///
    /// Fails if it is denied.
    pub fn check_call(
        &self,
        source: &ModuleSource,
        version: Option<&ModuleVersion>,
    ) -> Result<(), Diagnostic> {
        match (source, version) {
            (ModuleSource::Registry(module), Some(version)) => {
                Ok(self.check_module(&module.addr, version)?)
            }
            (ModuleSource::Remote(module), _) => self.check_remote(module),
            (ModuleSource::Registry(_), None) | (ModuleSource::Local(_), _) => Ok(()),
        }
    }

    /// Describes the blocks that seem to have a typo. `known` lists the providers of a mirror. It
    /// includes the published versions of each provider whose registry was queried.
    pub fn likely_typos(&self, known: &KnownProviders) -> Vec<String> {
        let rules = self.rules.iter().take(MAX_RULES_CHECKED_FOR_TYPOS);
        let typos = rules.filter_map(|Rule { releases, label, line, .. }| {
            let typo = releases.likely_typo(label, known)?;
            Some(format!("{}:{line}: `{label}` matches no {typo}", self.file))
        });
        typos.chain(self.nested.iter().flat_map(|file| file.likely_typos(known))).collect()
    }

    /// The rule that decides the status of a provider's version in a mirror.
    pub fn provider_rule(&self, addr: &ProviderAddr, version: &Version) -> Option<&Rule> {
        self.mirror_rule(|rule| rule.releases.matches_provider(addr, version))
    }

    /// The rule that decides the status of a module's version in a mirror.
    pub fn module_rule(&self, addr: &ModuleAddr, version: &ModuleVersion) -> Option<&Rule> {
        self.mirror_rule(|rule| rule.releases.matches_module(addr, version))
    }

    /// The reason of the last `deprecate` block for a provider's version.
    pub fn provider_deprecation(&self, addr: &ProviderAddr, version: &Version) -> Option<&str> {
        let is_match = self.provider_matcher(addr, version);
        self.deprecation(|rule| is_match(&rule.releases))
    }

    /// The reason of the last `deprecate` block for a module's version.
    pub fn module_deprecation(&self, addr: &ModuleAddr, version: &ModuleVersion) -> Option<&str> {
        let is_match = self.module_matcher(addr, version);
        self.deprecation(|rule| is_match(&rule.releases))
    }

    /// The limit for the age of a provider's version; `None` if it may have any age.
    pub fn provider_age_limit(&self, addr: &ProviderAddr, version: &Version) -> Option<AgeLimit> {
        let real = addr.resolve_alias(self.backend_host());

        // Only a `module` block can have a path pattern.
        let applies = |block: &AgeOverride| !matches!(block.releases, ReleasePattern::Path(_));
        let limits = [
            self.age_limit(applies, |releases| releases.matches_provider(&real, version)),
            self.age_limit(applies, self.provider_matcher(addr, version)),
        ];
        limits.into_iter().flatten().reduce(AgeLimit::strictest)
    }

    /// The limit for the age of a module's version; `None` if it may have any age.
    pub fn module_age_limit(&self, addr: &ModuleAddr, version: &ModuleVersion) -> Option<AgeLimit> {
        let limits = [
            self.age_limit(|_| true, |releases| releases.matches_module(addr, version)),
            self.age_limit(|_| true, self.module_matcher(addr, version)),
        ];
        limits.into_iter().flatten().reduce(AgeLimit::strictest)
    }

    fn provider_matcher(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> impl Fn(&ReleasePattern) -> bool {
        let names = [addr.clone(), addr.resolve_alias(self.backend_host.as_ref())];
        move |releases| names.iter().any(|name| releases.matches_provider(name, version))
    }

    /// Returns a test for patterns that match the release under its real host, which `addr` has, or
    /// under an alias such as `localterraform.com`.
    fn module_matcher(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> impl Fn(&ReleasePattern) -> bool {
        let mut names = vec![addr.clone()];
        if self.backend_host.as_ref() == Some(addr.hostname()) {
            names.extend(Hostname::backend_aliases().map(|alias| addr.with_hostname(&alias)));
        }
        move |releases| names.iter().any(|name| releases.matches_module(name, version))
    }

    /// Fails if a `deny` block decides about a release. `names` says whether a pattern has its
    /// address, and `is_match` whether it has its version, too.
    fn check(
        &self,
        name: impl Fn() -> ReleaseName,
        names: impl Fn(&ReleasePattern) -> bool,
        is_match: impl Fn(&ReleasePattern) -> bool,
    ) -> Result<(), Box<BlockedRelease>> {
        let denial = self.files().find_map(|file| {
            Some(file.denied_by(file.find_denial(|rule| is_match(&rule.releases))?))
        });
        let Some(reason) = denial else { return Ok(()) };

        let remedy =
            if self.denies_all_versions(names) { Remedy::Exception } else { Remedy::OtherVersion };
        Err(BlockedRelease::new(name(), reason).with_remedy(remedy))
    }

    pub(super) fn deprecation(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&str> {
        let rules = self.blocks().filter(|rule| rule.action == RuleAction::Deprecate);
        rules.filter(|rule| is_match(rule)).last()?.reason.as_deref()
    }

    /// The limit for a release. `applies` selects the `provider` and `module` blocks for its kind.
    fn age_limit(
        &self,
        applies: impl Fn(&AgeOverride) -> bool,
        is_match: impl Fn(&ReleasePattern) -> bool,
    ) -> Option<AgeLimit> {
        let limits =
            self.files().filter_map(|file| match file.find_rule(|rule| is_match(&rule.releases)) {
                Some(rule) if rule.allows_any_age() => None,
                Some(_) | None => {
                    file.age.limit(|block| applies(block) && is_match(&block.releases))
                }
            });
        limits.reduce(AgeLimit::strictest)
    }

    /// The rule that decides the status of a release in a mirror. A nested file can deny a release,
    /// but only the outermost file can lift a denial.
    pub(super) fn mirror_rule(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&Rule> {
        if self.is_selection_only {
            return None;
        }

        let mut files = self.files().filter(|rules| !rules.is_selection_only);
        files.find_map(|rules| rules.find_denial(&is_match)).or_else(|| self.find_rule(&is_match))
    }

    /// The rules of each file, the outermost first.
    pub(super) fn files(&self) -> impl Iterator<Item = &Self> {
        iter::once(self).chain(&self.nested)
    }

    pub(super) fn find_denial(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&Rule> {
        self.find_rule(is_match).filter(|rule| rule.action == RuleAction::Deny)
    }

    /// The last `allow` or `deny` block that matches.
    pub(super) fn find_rule(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&Rule> {
        self.rules.iter().rfind(|rule| rule.action != RuleAction::Deprecate && is_match(rule))
    }
}
