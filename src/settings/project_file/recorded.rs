//! The blocks of a project file apart from that file, as a mirror records them.

use std::slice;

use provender_foundation::address::{RepositoryName, Tool, split_subdir};
use provender_foundation::version::ModuleConstraints;

use crate::project_file::blocked_release::IN_THIS_MIRROR;
use crate::project_file::label::{Label, read_rule_label};
use crate::project_file::release_pattern::ReleasePattern;
use crate::project_file::release_rules::ReleaseRules;
use crate::project_file::rule::{Rule, RuleAction};

impl Rule {
    /// The block with these parts; `None` if the label is invalid.
    pub fn parse(action: RuleAction, label: &str, reason: Option<String>) -> Option<Self> {
        let Label { releases, sources } = read_rule_label(label, action).ok()?;
        Some(Self { action, releases, sources, reason, label: label.to_owned(), line: 0 })
    }

    /// The label of the block, as it is written. A URL in it may have a password.
    pub fn label(&self) -> &str {
        &self.label
    }
}

impl ReleaseRules {
    /// The rules of a mirror that has these `blocks`.
    pub fn in_mirror(blocks: Vec<Rule>) -> Self {
        Self { file: IN_THIS_MIRROR.to_owned(), rules: blocks, ..Self::default() }
    }

    /// The blocks of each file, the outermost first.
    pub fn blocks_by_file(&self) -> impl Iterator<Item = &[Rule]> {
        self.files().map(|file| &*file.rules)
    }

    /// The blocks that a mirror records, in the order of their file.
    pub fn recordable_blocks(&self) -> impl Iterator<Item = &Rule> {
        self.files().filter(|file| !file.is_selection_only).flat_map(|file| &file.rules)
    }
}

/// An upper bound for the releases that a block matches, to tell whether two blocks are unrelated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleScope {
    /// For each tool, the host and the segments with which all matching names begin.
    prefixes: [Vec<String>; 2],
    /// `None` if any version may match.
    versions: Option<ModuleConstraints>,
}

impl RuleScope {
    /// The scope of the label of `rule`.
    pub fn new(rule: &Rule) -> Self {
        let prefix = |tool| {
            let address = match &rule.releases {
                ReleasePattern::Provider(pattern, _) => pattern.get(tool)?.to_string(),
                ReleasePattern::Module(pattern, _) => pattern.get(tool)?.to_string(),
                ReleasePattern::Path(_) | ReleasePattern::Nothing => {
                    split_subdir(rule.address()).package
                }
            };
            let name = RepositoryName::parse(&address)?.canonical()?;

            let path = name.path();
            let parts = [name.host()].into_iter().chain(path.split_terminator('/'));
            let is_plain = |part: &&str| *part == "*" || !part.contains(['*', '?', '[', '{']);
            Some(parts.take_while(is_plain).map(str::to_owned).collect())
        };

        // Constraints are compared by their releases with three numbers.
        let versions = rule.versions().filter(|text| !text.contains('-'));
        let versions = versions.and_then(|text| text.parse().ok());
        let versions =
            versions.filter(|own| ModuleConstraints::have_common_version(slice::from_ref(own)));

        Self { prefixes: Tool::ALL.map(|tool| prefix(tool).unwrap_or_default()), versions }
    }

    /// Returns `false` only if no release matches both blocks.
    pub fn may_overlap(&self, other: &Self) -> bool {
        let is_match = |(one, other): (&String, &String)| {
            one == "*"
                || other == "*"
                || one.trim_start_matches("ssh.") == other.trim_start_matches("ssh.")
        };
        let mut prefixes = self.prefixes.iter().zip(&other.prefixes);
        if !prefixes.any(|(one, other)| one.iter().zip(other).all(is_match)) {
            return false;
        }

        let versions: Vec<_> = self.versions.iter().chain(&other.versions).cloned().collect();
        ModuleConstraints::have_common_version(&versions)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_are_unrelated_only_if_their_names_or_versions_exclude_each_other() {
        let scope = |label| RuleScope::new(&Rule::parse(RuleAction::Deny, label, None).unwrap());

        for (one, other, expected) in [
            ("acme/net", "acme/dns", false),
            ("acme/*", "other/*", false),
            ("acme/net", "example.test/acme/net", false),
            ("github.com/a/**", "git@github.com:b/vpc.git@v1.0.0", false),
            ("acme/net@< 2.0", "acme/net@>= 2.0", false),
            ("github.com/a/vpc@v1.0.0", "github.com/a/vpc@v1.1.0", false),
            ("acme/net", "Acme/*@1.0.0", true),
            ("acme/net", "registry.opentofu.org/acme/net", true),
            ("acme/net", "**", true),
            ("acme/vpc/aws", "**/aws", true),
            ("acme/net@< 2.0", "acme/net@2.0.0-rc1", true),
            ("example.test./acme/net", "example.test:8443/acme/**", true),
            ("git.test/acme/**", "https://ssh.git.test/acme/vpc", true),
            ("github.com/a/terraform-*", "git::https://www.github.com/A/terraform-vpc.git", true),
            ("github.com/a/vpc//subnets@2.5.0", "github.com/a/vpc@subnets/v2.5.0", true),
            ("dev.azure.com/acme/**", "https://acme.visualstudio.com/infra/_git/vpc", true),
        ] {
            assert_eq!(scope(one).may_overlap(&scope(other)), expected, "{one} {other}");
            assert_eq!(scope(other).may_overlap(&scope(one)), expected, "{other} {one}");
        }
    }
}
