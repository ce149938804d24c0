//! The `allow`, `deny` and `deprecate` rules of a project file, and their precedence over its age
//! rules.

use std::collections::BTreeSet;
use std::iter;

use provender_foundation::address::{
    GitRelease, Hostname, ModuleAddr, ModuleSource, ProviderAddr, Release, Tool,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleVersion, Version, VersionTag};

use crate::project_file::age_rules::{AgeLimit, AgeRules};
use crate::project_file::blocked_release::{BlockReason, BlockedRelease, IN_THIS_MIRROR, Remedy};
use crate::project_file::release_pattern::{DirectSources, KnownProviders, ReleasePattern};
use crate::project_file::rule::{Rule, RuleAction, may_be_denied};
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

impl ReleaseRules {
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
        self.rules.is_empty() && self.age == AgeRules::default() && self.direct.is_empty()
    }

    /// The rules of all project files, one for each block.
    pub fn blocks(&self) -> impl Iterator<Item = &Rule> {
        self.files().flat_map(|file| &file.rules)
    }

    /// Whether any file has a block that a mirror records.
    pub fn can_change_mirror(&self) -> bool {
        self.recordable_blocks().next().is_some()
    }

    /// The denials of one exact address and version that a mirror records, unless a later block
    /// overrides them. An address without a host stands for both public registries.
    pub fn exact_denials(&self) -> Vec<BlockedRelease> {
        let blocks = self.recordable_blocks().filter(|rule| rule.action == RuleAction::Deny);
        let names: BTreeSet<_> = blocks
            .flat_map(|rule| Tool::ALL.map(|tool| rule.exact_release(tool)))
            .flatten()
            .collect();

        names.iter().filter_map(|name| Some(*self.check(name).err()?)).collect()
    }

    /// Whether any release could be denied or too new.
    pub fn can_block(&self) -> bool {
        self.can_deny() || self.can_hold_back()
    }

    /// Whether any release could be too new.
    pub fn can_hold_back(&self) -> bool {
        let overrides = self.age.min_age_overrides.iter().map(|block| &block.min_age);

        self.age.not_after.is_some()
            || overrides.chain(&self.age.min_age).any(|min_age| !min_age.is_zero())
            || self.nested.iter().any(Self::can_hold_back)
    }

    /// Whether any file has a `deny` block.
    pub fn can_deny(&self) -> bool {
        self.blocks().any(|rule| rule.action == RuleAction::Deny)
    }

    /// The same rules without minimum ages and cutoff dates.
    #[must_use]
    pub fn without_age_limits(&self) -> Self {
        let nested = self.nested.iter().map(Self::without_age_limits).collect();
        Self { age: AgeRules::default(), nested, ..self.clone() }
    }

    /// Applies the `allow` and `deny` blocks to a release, but not its age. A git release passes if
    /// that [depends on its tags](Self::depends_on_tags).
    ///
    /// Fails if it is denied, or if its URL is ambiguous and a `deny` block may match.
    pub fn check(&self, release: &Release) -> Result<(), Box<BlockedRelease>> {
        if !self.can_deny() {
            return Ok(());
        }

        // An alias can get a release denied, but not allowed.
        let names = self.names_of(release);
        let real = &names[0];
        let mut denial = self.first_denial(|rule| rule.decides(real));
        if denial.is_none() && names.len() > 1 {
            denial = self.first_denial(|rule| names.iter().any(|name| rule.decides(name)));
        }
        if let Some((file, rule)) = denial {
            return Err(self.denied(release, file, rule));
        }

        // A block without a host may as well be meant for a public package of the same name. A mirror
        // serves many projects, so there it always is.
        if self.file == IN_THIS_MIRROR {
            return Ok(());
        }
        let Some((file, rule)) = self.first_denial(|rule| rule.decides_on_any_host(real)) else {
            return Ok(());
        };
        let address = match (real, real.hostname()) {
            (Release::Module(addr, _), Some(host)) => {
                format!("{host}/{}/{}/{}", addr.namespace(), addr.name(), addr.target_system())
            }
            (_, Some(host)) => format!("{host}/{}", rule.address().escape_debug()),
            (_, None) => real.address(),
        };
        let remedy = Remedy::add_host(&file.file, rule, &address);
        Err(BlockedRelease::new(release.clone(), file.denied_by(rule)).with_remedy(remedy))
    }

    /// The error for a `release` that `rule` of `file` denies. It names the tag that is denied.
    fn denied(&self, release: &Release, file: &Self, rule: &Rule) -> Box<BlockedRelease> {
        let reason = file.denied_by(rule);
        if release.hostname().is_some() {
            let names = self.names_of(release);
            let is_total = self.denies_all_versions(|own| names.iter().any(|name| own.names(name)));
            let remedy = if is_total { Remedy::Exception } else { Remedy::OtherVersion };
            return BlockedRelease::new(release.clone(), reason).with_remedy(remedy);
        }

        let mut name = release.clone();
        if let Release::Git(GitRelease { tags, .. }) = &mut name {
            let tag = rule.sources.as_ref().and_then(|own| own.matching_tag(release));
            *tags = tag.map(|tag| vec![tag.clone()]);
        }

        let denied = BlockedRelease::new(name, reason);
        if rule.names(release) {
            return denied;
        }
        denied.with_remedy(Remedy::UnambiguousUrl(may_be_denied(&file.file, rule)))
    }

    /// [`Self::check`] for a version of a provider.
    pub fn check_provider(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<(), Box<BlockedRelease>> {
        self.check(&Release::provider(addr, version))
    }

    /// [`Self::check`] for a version of a registry module.
    pub fn check_module(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<(), Box<BlockedRelease>> {
        self.check(&Release::module(addr, version))
    }

    /// [`Self::check`] for a repository as a whole.
    pub fn check_source(&self, package: &str) -> Result<(), Diagnostic> {
        Ok(self.check(&Release::repository(package))?)
    }

    /// [`Self::check`] for the module of a call. A registry module without a `version` passes.
    pub fn check_call(
        &self,
        source: &ModuleSource,
        version: Option<&ModuleVersion>,
    ) -> Result<(), Diagnostic> {
        Release::from_call(source, version).map_or(Ok(()), |release| Ok(self.check(&release)?))
    }

    /// Whether it takes the tags of the commit of `release` to tell whether it is denied.
    pub fn depends_on_tags(&self, release: &Release) -> bool {
        let is_open = |own: &SourcePattern| own.covers(release).is_none() && own.may_name(release);

        let blocks = self.blocks().filter(|rule| rule.action != RuleAction::Deprecate);
        self.can_deny() && blocks.filter_map(|rule| rule.sources.as_ref()).any(is_open)
    }

    /// The tags that `deny` blocks name exactly, in the repository of `release`.
    pub fn exactly_denied_tags(&self, release: &Release) -> Vec<VersionTag> {
        let blocks = self.blocks().filter(|rule| rule.action == RuleAction::Deny);
        let patterns = blocks.filter_map(|rule| rule.sources.as_ref());
        patterns.filter(|own| own.may_name(release)).filter_map(SourcePattern::exact_tag).collect()
    }

    /// Whether an `allow` block names the very ref of `release`, such as its commit.
    pub fn allows_by_name(&self, release: &Release) -> bool {
        let blocks = self.blocks().filter(|rule| rule.action == RuleAction::Allow);
        let mut patterns = blocks.filter_map(|rule| rule.sources.as_ref());
        patterns.any(|own| own.matching_tag(release).is_some() && own.matches(release))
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

    /// The reason of the last `deprecate` block for a release.
    pub fn deprecation(&self, release: &Release) -> Option<&str> {
        let names = self.names_of(release);

        let rules = self.blocks().filter(|rule| rule.action == RuleAction::Deprecate);
        rules.filter(|rule| names.iter().any(|name| rule.matches(name))).last()?.reason.as_deref()
    }

    /// The limit for the age of a release; `None` if it may have any age.
    pub fn age_limit(&self, release: &Release) -> Option<AgeLimit> {
        let is_tag = matches!(release, Release::Git(_));
        let is_exemption = if is_tag { Rule::allows_tag_of_any_age } else { Rule::allows_any_age };

        let limit = |file: &Self, names: &[Release]| {
            let rule = file.find_rule(|rule| names.iter().any(|name| rule.decides(name)));
            if rule.is_some_and(is_exemption) {
                return None;
            }
            file.age.limit(|block| names.iter().any(|name| block.matches(name)))
        };

        // An alias can make the limit stricter, but not lift it.
        let names = self.names_of(release);
        let limits = self.files().flat_map(|file| [limit(file, &names[..1]), limit(file, &names)]);
        limits.flatten().reduce(AgeLimit::strictest)
    }

    /// The rule that decides the status of a release in a mirror. A nested file can deny a release,
    /// but only the outermost file can lift a denial.
    pub fn mirror_rule(&self, release: &Release) -> Option<&Rule> {
        if self.is_selection_only {
            return None;
        }

        let decides = |rule: &Rule| rule.decides(release);
        let mut files = self.files().filter(|rules| !rules.is_selection_only);
        files.find_map(|rules| rules.find_denial(decides)).or_else(|| self.find_rule(decides))
    }

    /// The reason that the `deny` block `rule` of this file gives.
    pub fn denied_by(&self, rule: &Rule) -> BlockReason {
        BlockReason::Denied { reason: rule.reason.clone(), file: self.file.clone() }
    }

    /// `release` under its real host, and then under aliases such as `localterraform.com`.
    pub fn names_of(&self, release: &Release) -> Vec<Release> {
        let mut names = vec![release.clone()];
        match release {
            Release::Provider(addr, version) => {
                let real = addr.resolve_alias(self.backend_host());
                names.insert(0, Release::provider(&real, version));
                names.dedup();
            }
            Release::Module(addr, version) if self.backend_host() == Some(addr.hostname()) => {
                let alias = |host| Release::module(&addr.with_hostname(&host), version);
                names.extend(Hostname::backend_aliases().map(alias));
            }
            Release::Module(..) | Release::Archive(_) | Release::Git(_) => {}
        }
        names
    }

    /// The first file whose last matching block is a `deny` block, and that block.
    fn first_denial(&self, is_match: impl Fn(&Rule) -> bool) -> Option<(&Self, &Rule)> {
        self.files().find_map(|file| Some((file, file.find_denial(&is_match)?)))
    }

    /// The rules of each file, the outermost first.
    pub(super) fn files(&self) -> impl Iterator<Item = &Self> {
        iter::once(self).chain(&self.nested)
    }

    fn find_denial(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&Rule> {
        self.find_rule(is_match).filter(|rule| rule.action == RuleAction::Deny)
    }

    /// The last `allow` or `deny` block that matches.
    fn find_rule(&self, is_match: impl Fn(&Rule) -> bool) -> Option<&Rule> {
        self.rules.iter().rfind(|rule| rule.action != RuleAction::Deprecate && is_match(rule))
    }
}

#[cfg(test)]
mod tests {
    use crate::ProjectFile;

    use super::*;

    const VPC: &str = "git::https://git.test/acme/vpc.git";

    fn rules(text: &str) -> ReleaseRules {
        ProjectFile::parse(text, "provender.hcl").unwrap_or_else(|error| panic!("{error:?}")).rules
    }

    fn is_denied(rules: &ReleaseRules, source: &str) -> bool {
        rules.check_call(&ModuleSource::parse(source, Tool::Tofu).unwrap(), None).is_err()
    }

    #[test]
    fn tag_is_denied_in_every_spelling() {
        for (source, addresses) in [
            (
                VPC,
                &[
                    "git.test/acme/vpc",
                    "git.test/Acme/VPC.git",
                    "git.test:2222/acme/vpc",
                    "git.test/acme/*",
                    "https://git.test/acme/vpc",
                    "git::ssh://git@git.test/acme/vpc.git",
                    "ssh://git@git.test/acme/vpc.git",
                    "git@git.test:acme/vpc.git",
                ][..],
            ),
            ("github.com/acme/terraform-aws-vpc", &["github.com/acme/terraform-aws-vpc"]),
            ("github.com/acme/vpc", &["github.com/acme/*", "git@github.com:acme/*"]),
            ("git@git.test:vpc.git", &["git.test/vpc", "git@git.test:vpc.git"]),
            ("git::https://git.test/a/b/c/d.git", &["git.test/a/b/c/d"]),
            ("git::https://git.test/a/b/c.git", &["git.test/a/b/c"]),
            ("git::file:///srv/vpc", &["file:///srv/vpc", "git::file:///srv/vpc"]),
        ] {
            for address in addresses {
                for versions in ["v2.5.0", "2.5.0", ">= 2.5.0", "~> v2.5"] {
                    let rules = rules(&format!("deny \"{address}@{versions}\" {{}}"));
                    let label = format!("{address}@{versions}");

                    assert!(is_denied(&rules, &format!("{source}?ref=v2.5.0")), "{label}");
                    assert!(!is_denied(&rules, &format!("{source}?ref=v2.4.0")), "{label}");
                    assert!(!is_denied(&rules, source), "{label}");
                }
            }
        }
    }

    #[test]
    fn label_selects_tags_and_directories() {
        for (label, rest, expected) in [
            ("@v2.5.0", "?ref=2.5.0", true),
            ("@v2.5.0", "?ref=refs/tags/v2.5.0", true),
            ("@v2.5.0", "?ref=v2.5.0^{}", true),
            ("@v2.5.0", "//a?ref=a/v2.5.0&depth=1", true),
            ("@v2.5.0", "?ref=v2.5.0-rc1", false),
            ("@v2.5.0", "?ref=main", false),
            ("@>= 2.5.0", "?ref=v2.6.0-rc1", true),
            ("@a/v2.5.0", "?ref=a/v2.5.0", true),
            ("@a/2.5.0", "?ref=a/v2.5.0", true),
            ("@a/v2.5.0", "?ref=b/v2.5.0", false),
            ("@2.5.0-aws", "?ref=v2.5.0-aws", true),
            ("@2.5.0-aws", "?ref=v2.5.0-gcp", false),
            ("//a@2.5.0", "//a/b?ref=v2.5.0", true),
            ("//a@2.5.0", "//*?ref=v2.5.0", true),
            ("//a@2.5.0", "//ab?ref=v2.5.0", false),
            ("", "?ref=main", true),
        ] {
            let rules = rules(&format!("deny \"git.test/acme/vpc{label}\" {{}}"));
            assert_eq!(is_denied(&rules, &format!("{VPC}{rest}")), expected, "{label} {rest}");
        }
    }

    #[test]
    fn moving_tag_is_judged_as_the_release_that_it_points_to() {
        for (label, expected) in [
            ("v1.1.0", true),
            (">= 1.1.0", true),
            ("v1", true),
            ("v1.0.0", false),
            ("< 1.1.0", false),
        ] {
            let rules = rules(&format!("deny \"git.test/acme/vpc@{label}\" {{}}"));
            let release = Release::Git(GitRelease::at(VPC, "v1", vec!["v1.1.0".to_owned()]));

            assert_eq!(rules.check(&release).is_err(), expected, "{label}");
            assert_eq!(is_denied(&rules, &format!("{VPC}?ref=v1")), label == "v1", "{label}");
        }
    }

    #[test]
    fn allowed_tag_keeps_its_repository_available() {
        let rules = rules("deny \"**\" {}\nallow \"git.test/acme/vpc@v1.0.0\" {}");

        assert!(rules.check_source(VPC).is_ok());
        assert!(!is_denied(&rules, &format!("{VPC}?ref=v1.0.0")));
        assert!(is_denied(&rules, &format!("{VPC}?ref=v1.1.0")) && is_denied(&rules, VPC));
    }

    #[test]
    fn label_in_the_shape_of_an_address_names_both() {
        let rules = rules("deny \"git.test/acme/vpc@v1.0.0\" {}\ndeny \"git.test/other/*\" {}");
        let provider = "git.test/acme/vpc".parse().unwrap();

        assert!(rules.check_provider(&provider, &"1.0.0".parse().unwrap()).is_err());
        assert!(is_denied(&rules, "git::https://git.test/other/dns.git"));
        assert!(!is_denied(&rules, "https://git.test/other/dns.zip"));
    }

    #[test]
    fn pattern_for_any_registry_names_no_repository() {
        assert!(!is_denied(&rules("deny \"*/*/*\" {}"), VPC));
        assert!(is_denied(&rules("deny \"**\" {}\nallow \"*/*/*\" {}"), VPC));
    }

    #[test]
    fn mistyped_label_is_refused() {
        for label in [
            "git.test/acme/vpc@main",
            "git.test/acme/vpc@1.x",
            "git.test/acme/vpc@^1.2",
            "git.test/**@1.0.0",
            "git.test/*",
            "registry.terraform.io/acme",
            "oci://git.test/acme/vpc@1.0.0",
            "https://h.test/net@1.0.0.zip",
        ] {
            let text = format!("deny \"{label}\" {{}}");
            assert!(ProjectFile::parse(&text, "provender.hcl").is_err(), "{label}");
        }
    }

    #[test]
    fn tag_is_exempt_from_the_minimum_age_only_on_request() {
        for (block, is_exempt) in [
            ("", false),
            ("allow \"git.test/acme/vpc@v1.0.0\" {}", true),
            ("allow \"git.test/acme/vpc@v1.1.0\" {}", false),
            ("allow \"git@git.test:acme/vpc.git\" {}", true),
            ("allow \"git.test/acme/**\" {}", false),
            ("module \"git.test/acme/*\" { min_age = \"0d\" }", true),
            ("module \"git.test/**\" { min_age = \"0d\" }", true),
            ("module \"git.test/other/**\" { min_age = \"0d\" }", false),
            ("provider \"git.test/acme/*\" { min_age = \"0d\" }", false),
        ] {
            let rules = rules(&format!("min_age = \"7d\"\n{block}"));
            assert_eq!(
                rules.age_limit(&Release::tag(VPC, "v1.0.0")).is_none(),
                is_exempt,
                "{block}"
            );
        }
    }

    #[test]
    fn mirror_denies_an_ambiguous_archive_that_a_block_may_match() {
        let rules = rules("deny \"h.test/bad/**\" {}");

        assert!(rules.mirror_rule(&Release::archive("http://h.test/bad/a;b/m.zip")).is_some());
        assert!(rules.mirror_rule(&Release::archive("http://other.test/bad/a;b/m.zip")).is_none());
    }
}
