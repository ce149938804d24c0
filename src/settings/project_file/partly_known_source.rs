//! Applies `deny` rules to a module whose name or version is unknown. A `deny` block counts if it
//! may match, and an `allow` block only if it must.

use provender_foundation::address::{ModuleAddr, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::{ModuleConstraints, ModuleVersion};

use crate::project_file::blocked_release::IN_THIS_MIRROR;
use crate::project_file::release_pattern::ReleasePattern;
use crate::project_file::release_rules::ReleaseRules;
use crate::project_file::rule::{Rule, RuleAction, may_be_denied};

/// What is known about a module that cannot be named exactly.
#[derive(Debug, Clone, Copy)]
pub enum PartlyKnownSource<'s> {
    /// The source may be any module.
    Unknown,
    /// Any version of a registry module that the constraints allow.
    Versions(&'s ModuleAddr, Option<&'s ModuleConstraints>),
    /// Any ref of a repository, or an archive with any query. A git release has no ref and no tags.
    Refs(&'s Release),
}

impl ReleaseRules {
    /// Applies the rules to every module that `source` may stand for.
    ///
    /// Fails if one of them may be denied. The caller adds how to name the source.
    pub fn check_uncertain(&self, source: PartlyKnownSource<'_>) -> Result<(), Diagnostic> {
        for file in self.files() {
            if let Some(rule) = file.possible_denial(source) {
                return Err(ErrorKind::Denied.error(may_be_denied(&file.file, rule)));
            }
        }

        Ok(())
    }

    /// The `deny` block that may apply to `source`. Those of nested files do not count.
    pub fn possible_denial(&self, source: PartlyKnownSource<'_>) -> Option<&Rule> {
        // As in `check`, a project's block without a host may be meant for any host.
        let may_lack_host = self.file != IN_THIS_MIRROR;
        let decides = |rule: &&Rule| match rule.action {
            RuleAction::Deny => {
                source.may_match(rule) || (may_lack_host && source.is_on_other_host(rule))
            }
            RuleAction::Allow => source.must_match(rule),
            RuleAction::Deprecate => false,
        };

        self.rules.iter().rfind(decides).filter(|rule| rule.action == RuleAction::Deny)
    }
}

impl PartlyKnownSource<'_> {
    fn may_match(self, rule: &Rule) -> bool {
        match (self, &rule.releases) {
            (Self::Unknown, ReleasePattern::Provider(..)) => rule.sources.is_some(),
            (Self::Unknown, _) => true,
            (Self::Versions(addr, Some(allowed)), ReleasePattern::Module(_, denied))
                if rule.versions().is_some() =>
            {
                rule.releases.names_module(addr)
                    && ModuleConstraints::have_common_version(&[allowed.clone(), denied.clone()])
            }
            (Self::Versions(addr, _), releases) => releases.names_module(addr),
            (Self::Refs(release), _) => (rule.sources.as_ref())
                .is_some_and(|own| own.may_name(release) && own.covers(release) != Some(false)),
        }
    }

    /// Whether `rule` would name the address if its label had a host.
    fn is_on_other_host(self, rule: &Rule) -> bool {
        let release = match self {
            Self::Unknown => None,
            Self::Versions(addr, _) => {
                let any: Option<ModuleVersion> = "1.0.0".parse().ok();
                any.map(|any| Release::module(addr, &any))
            }
            Self::Refs(release) => Some(release.clone()),
        };

        release.is_some_and(|release| {
            rule.names_public_package()
                && !rule.names(&release)
                && Rule::parse(RuleAction::Deny, rule.address(), None)
                    .is_some_and(|all_versions| all_versions.decides_on_any_host(&release))
        })
    }

    fn must_match(self, rule: &Rule) -> bool {
        match self {
            Self::Unknown => {
                matches!(&rule.releases, ReleasePattern::Path(pattern) if pattern.matches_everything())
            }
            Self::Versions(addr, _) => {
                rule.releases.names_module(addr) && rule.versions().is_none()
            }
            Self::Refs(release) => rule.matches(release),
        }
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::Tool;

    use crate::ProjectFile;

    use super::*;

    #[test]
    fn known_address_is_stopped_only_by_its_own_rules() {
        let repository = Release::repository("git::https://git.test/acme/vpc.git");
        let module: ModuleAddr = ModuleAddr::parse("reg.test/acme/vpc/aws", Tool::Tofu).unwrap();
        let sources = [
            PartlyKnownSource::Refs(&repository),
            PartlyKnownSource::Versions(&module, None),
            PartlyKnownSource::Unknown,
        ];

        for (blocks, expected) in [
            ("deny hashicorp/aws@1.0.0", [false, false, false]),
            ("deny git.test/acme/vpc@1.0.0", [true, false, true]),
            ("deny git.test/acme/vpc//net@1.0.0", [true, false, true]),
            ("deny git.test/acme/dns@1.0.0", [false, false, true]),
            ("deny reg.test/acme/vpc/aws@1.0.0", [false, true, true]),
            ("deny acme/vpc/aws@1.0.0", [false, true, true]),
            ("deny acme/vpc@1.0.0", [true, true, false]),
            ("deny **,allow git.test/acme/vpc", [false, true, true]),
            ("deny **,allow git.test/acme/vpc@1.0.0", [true, true, true]),
        ] {
            let text = blocks.replace(' ', " \"").replace(',', "\" {}\n") + "\" {}";
            let rules = ProjectFile::parse(&text, "provender.hcl").unwrap().rules;

            let is_stopped = sources.map(|source| rules.check_uncertain(source).is_err());
            assert_eq!(is_stopped, expected, "{blocks}");
        }
    }
}
