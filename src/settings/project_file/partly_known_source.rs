//! Applies `deny` rules to a module whose name or version is unknown. A `deny` block counts if it
//! may match, and an `allow` block only if it must.

use provender_foundation::address::ModuleAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::ModuleConstraints;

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
}

impl ReleaseRules {
    /// Applies the rules to every module that `source` may stand for.
    ///
    /// Fails if one of them may be denied. The caller adds how to name the source.
    pub fn check_uncertain(&self, source: PartlyKnownSource<'_>) -> Result<(), Diagnostic> {
        let decides = |rule: &&Rule| match rule.action {
            RuleAction::Deny => source.may_match(rule),
            RuleAction::Allow => source.must_match(rule),
            RuleAction::Deprecate => false,
        };

        for Self { file, rules, .. } in self.files() {
            if let Some(rule @ Rule { action: RuleAction::Deny, .. }) = rules.iter().rfind(decides)
            {
                return Err(ErrorKind::Denied.error(may_be_denied(file, rule)));
            }
        }

        Ok(())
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
        }
    }

    fn must_match(self, rule: &Rule) -> bool {
        match self {
            Self::Unknown => {
                matches!(&rule.releases, ReleasePattern::Path(pattern) if pattern.matches_everything())
            }
            Self::Versions(addr, _) => {
                rule.releases.names_module(addr) && rule.versions().is_none()
            }
        }
    }
}
