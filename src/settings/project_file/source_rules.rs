//! Applies the rules to repositories, their tags, and archives.
//!
//! If it is open which tag or directory is wanted, a source passes as long as any of them could.
//! The caller checks again once the tag is known.

use provender_foundation::address::{RemoteModule, RepositoryName, short_repository};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::secret::redact_url;
use provender_foundation::version::TagConstraint;

use crate::project_file::age_rules::AgeLimit;
use crate::project_file::blocked_release::{
    BlockReason, BlockedRelease, MissingHost, ReleaseName, with_source_hints,
};
use crate::project_file::partly_known_source::may_be_denied_error;
use crate::project_file::release_rules::{ReleaseRules, Rule, RuleAction};
use crate::project_file::source_pattern::{SourcePart, SourcePattern};

impl Rule {
    /// Whether the label names the repository `package`, or some of its tags.
    pub fn names_repository(&self, package: &str) -> bool {
        self.names(&SourcePart::repository(package))
    }

    /// Whether the label names the archive `package`.
    pub fn names_archive(&self, package: &str) -> bool {
        self.names(&SourcePart::archive(package))
    }

    fn names(&self, source: &SourcePart) -> bool {
        self.sources.as_ref().is_some_and(|pattern| pattern.names(source))
    }

    /// Whether this `allow` or `deny` block applies to `source`. For an ambiguous address, a `deny`
    /// block does if it may match, and an `allow` block only if it must.
    fn decides(&self, source: &SourcePart) -> bool {
        let Some(pattern) = &self.sources else { return false };

        match self.action {
            RuleAction::Allow => pattern.covers(source) != Some(false) && pattern.names(source),
            RuleAction::Deny => pattern.covers(source) == Some(true) && pattern.may_name(source),
            RuleAction::Deprecate => false,
        }
    }

    /// Whether this is a `deny` block without a host that would match `source` with its host.
    fn lacks_host_of(&self, source: &SourcePart) -> bool {
        if self.action != RuleAction::Deny || !source.is_git || !self.names_public_package() {
            return false;
        }

        let has_path = RepositoryName::parse(&source.package)
            .and_then(|name| name.canonical())
            .is_some_and(|name| name.path().eq_ignore_ascii_case(self.address()));
        let has_tag = |versions| {
            let constraint = TagConstraint::parse(versions);
            let mut tags = source.tags.iter().flatten();
            constraint.is_some_and(|constraint| tags.any(|tag| constraint.allows(tag)))
        };
        has_path && self.versions().is_none_or(has_tag)
    }

    /// Whether this rule exempts the tags that it matches from the age rules of its file. A list of
    /// allowed owners must not turn the minimum age off.
    pub fn allows_tag_of_any_age(&self) -> bool {
        self.action == RuleAction::Allow && (self.versions().is_some() || !self.label.contains('*'))
    }
}

impl ReleaseRules {
    /// Applies the rules to a repository as a whole, if it is not a registry's download location.
    ///
    /// Fails if all of it is denied, or if its URL is ambiguous and a `deny` block may match.
    pub fn check_source(&self, package: &str) -> Result<(), Diagnostic> {
        self.check_part(&SourcePart::repository(package))
    }

    /// Applies the rules to the source of a call. A pinned commit passes if any tag would; see
    /// [`Self::depends_on_tags`].
    pub(super) fn check_remote(&self, module: &RemoteModule) -> Result<(), Diagnostic> {
        self.check_part(&SourcePart::from_module(module))
    }

    /// Whether `module` pins a commit, and it takes the tags of that commit to tell whether it is
    /// denied. Pass them to [`Self::check_commit`].
    pub fn depends_on_tags(&self, module: &RemoteModule) -> bool {
        if !self.can_deny() {
            return false;
        }

        let source = SourcePart::from_module(module);
        let is_open = |pattern: &SourcePattern| {
            pattern.covers(&source).is_none() && pattern.may_name(&source)
        };
        let blocks = self.blocks().filter(|rule| rule.action != RuleAction::Deprecate);
        blocks.filter_map(|rule| rule.sources.as_ref()).any(is_open)
    }

    /// Applies the rules to the commit that `module` pins, which has these `tags`.
    ///
    /// Fails if it is denied.
    pub fn check_commit(&self, module: &RemoteModule, tags: Vec<String>) -> Result<(), Diagnostic> {
        let mut source = SourcePart::from_module(module);
        source.tags = Some(tags);
        self.check_part(&source)
    }

    /// The `deny` block that matches a tag of `source`, which may have a subdirectory.
    pub fn tag_denial(&self, source: &str, tag: &str) -> Option<Box<BlockedRelease>> {
        let source = SourcePart::tagged(source, vec![tag.to_owned()]);
        let (file, rule) = self.source_denial(&source)?;
        Some(BlockedRelease::new(ReleaseName::tag(&source.package, tag), file.denied_by(rule)))
    }

    /// The reason of the last `deprecate` block for a tag of `source`.
    pub fn tag_deprecation(&self, source: &str, tag: &str) -> Option<&str> {
        let source = SourcePart::tagged(source, vec![tag.to_owned()]);
        self.deprecation(|rule| rule.sources.as_ref().is_some_and(|own| own.matches(&source)))
    }

    /// The limit for the age of a tag of `source`; `None` if it may have any age.
    pub fn tag_age_limit(&self, source: &str, tag: &str) -> Option<AgeLimit> {
        let source = SourcePart::tagged(source, vec![tag.to_owned()]);
        let is_match = |pattern: &SourcePattern| pattern.matches(&source);

        let limits =
            self.files().filter_map(|file| match file.find_rule(|rule| rule.decides(&source)) {
                Some(rule) if rule.allows_tag_of_any_age() => None,
                Some(_) | None => {
                    file.age.limit(|block| block.sources.as_ref().is_some_and(is_match))
                }
            });
        limits.reduce(AgeLimit::strictest)
    }

    /// The rule that decides the status of a whole repository in a mirror.
    pub fn repository_rule(&self, package: &str) -> Option<&Rule> {
        let source = SourcePart::repository(package);
        self.mirror_rule(|rule| rule.decides(&source))
    }

    /// The rule that decides the status of one tag in a mirror.
    pub fn tag_rule(&self, package: &str, tag: &str) -> Option<&Rule> {
        let source = SourcePart::tag(package, tag);
        self.mirror_rule(|rule| rule.decides(&source))
    }

    /// The rule that decides the status of an archive in a mirror.
    pub fn archive_rule(&self, package: &str) -> Option<&Rule> {
        let source = SourcePart::archive(package);
        self.mirror_rule(|rule| rule.decides(&source))
    }

    fn check_part(&self, source: &SourcePart) -> Result<(), Diagnostic> {
        let package = &source.package;
        let Some((file, rule)) = self.source_denial(source) else {
            return self.check_missing_host(source);
        };
        if !rule.names(source) {
            return Err(with_source_hints(may_be_denied_error(&file.file, rule), package));
        }

        let reason = file.denied_by(rule);
        match denied_tag(rule, source) {
            Some(tag) => Err(BlockedRelease::new(ReleaseName::tag(package, tag), reason).into()),
            None => Err(reason.source_error(package)),
        }
    }

    /// Fails if a `deny` block has the path of the repository, but no host.
    fn check_missing_host(&self, source: &SourcePart) -> Result<(), Diagnostic> {
        for file in self.files() {
            let rule = file.find_rule(|rule| rule.decides(source) || rule.lacks_host_of(source));
            if let Some(rule) = rule.filter(|rule| rule.action == RuleAction::Deny) {
                let name = short_repository(&redact_url(&source.package).to_string());
                return Err(MissingHost::new(&file.file, rule, &name).into());
            }
        }

        Ok(())
    }

    fn source_denial(&self, source: &SourcePart) -> Option<(&Self, &Rule)> {
        self.files().find_map(|file| Some((file, file.find_denial(|rule| rule.decides(source))?)))
    }

    pub fn denied_by(&self, rule: &Rule) -> BlockReason {
        BlockReason::Denied { reason: rule.reason.clone(), file: self.file.clone() }
    }
}

/// The tag of `source` that `rule` singles out; `None` if it denies the whole repository.
fn denied_tag<'s>(rule: &Rule, source: &'s SourcePart) -> Option<&'s str> {
    rule.sources.as_ref().filter(|pattern| pattern.has_tags())?;

    let constraint = TagConstraint::parse(rule.versions()?)?;
    source.tags.iter().flatten().map(String::as_str).find(|tag| constraint.allows(tag))
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::{ModuleSource, Tool};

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
            assert_eq!(rules.tag_age_limit(VPC, "v1.0.0").is_none(), is_exempt, "{block}");
        }
    }

    #[test]
    fn mirror_denies_an_ambiguous_archive_that_a_block_may_match() {
        let rules = rules("deny \"h.test/bad/**\" {}");

        assert!(rules.archive_rule("http://h.test/bad/a;b/m.zip").is_some());
        assert!(rules.archive_rule("http://other.test/bad/a;b/m.zip").is_none());
    }
}
