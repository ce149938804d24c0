//! [`RuleList`]: the blocks that the operator of one mirror has recorded, as they are stored.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use provender_foundation::address::split_versions;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::without_credentials;
use provender_settings::{Rule, RuleAction};

/// The blocks of one mirror, in the order of a project file: the last match decides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RuleList {
    /// A random name, which changes with `blocks`.
    id: Sha256Digest,
    /// The names of the list's earlier states. They tell a copy which of its lists a transfer
    /// updates, and that a late export is outdated.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    replaces: BTreeSet<Sha256Digest>,
    blocks: Vec<Block>,
    /// The `allow` blocks that the operators of copies have recorded since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    exceptions: Vec<Block>,
}

/// An `allow`, `deny` or `deprecate` block.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Block {
    #[serde(with = "StoredAction")]
    pub(super) action: RuleAction,
    pub(super) label: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "RuleAction", rename_all = "snake_case")]
enum StoredAction {
    Allow,
    Deny,
    Deprecate,
}

impl RuleList {
    /// The list after the blocks of a file were added to `earlier`; `None` if it would have no
    /// effect. The result equals `earlier` if the file changes nothing.
    pub(super) fn with_file(earlier: Option<&Self>, file: &[Block]) -> Option<Self> {
        // An `allow` block ends the deprecations of earlier files, but not those of its own.
        let mut file = file.to_vec();
        file.sort_by_key(|block| block.action == RuleAction::Deprecate);

        let mut blocks = earlier.map(|list| list.blocks.clone()).unwrap_or_default();
        for block in file {
            blocks.retain(|old| !block.supersedes(old));
            blocks.push(block);
        }

        // An exception that precedes all other blocks has nothing to override.
        let leading = blocks.iter().take_while(|block| block.action == RuleAction::Allow).count();
        blocks.drain(..leading);

        match earlier {
            None if blocks.is_empty() => None,
            Some(earlier) if earlier.blocks == blocks => Some(earlier.clone()),
            None | Some(_) => {
                let names = earlier.iter().flat_map(|list| list.replaces.iter().chain([&list.id]));
                let replaces = names.copied().collect();
                Some(Self { id: random_id(), replaces, blocks, exceptions: Vec::new() })
            }
        }
    }

    /// The blocks, followed by the exceptions.
    pub(super) fn blocks(&self) -> impl Iterator<Item = &Block> {
        self.blocks.iter().chain(&self.exceptions)
    }

    /// Whether `other` is this list, or one of its earlier states.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.id == other.id || self.replaces.contains(&other.id)
    }

    /// Adds the `allow` blocks among `blocks` as exceptions.
    pub(super) fn add_exceptions(&mut self, blocks: &[Block]) {
        for block in blocks {
            if block.action == RuleAction::Allow && !self.exceptions.contains(block) {
                self.exceptions.push(block.clone());
            }
        }
    }

    /// Adds the exceptions of `other`, if it is the same state of this list.
    pub(super) fn merge_exceptions(&mut self, other: &Self) {
        if self.id == other.id {
            self.add_exceptions(&other.exceptions);
        }
    }
}

impl Block {
    /// The block of a project file. The login in a URL names no package, and must not reach the
    /// mirror (promise 5).
    pub(super) fn from_rule(rule: &Rule) -> Self {
        let (address, _) = split_versions(rule.label());

        let mut label = rule.label().to_owned();
        if address.contains("://") {
            label.replace_range(..address.len(), &without_credentials(address));
        }

        Self { action: rule.action, label, reason: rule.reason.clone() }
    }

    /// Whether this block leaves nothing for an `earlier` one to decide.
    fn supersedes(&self, earlier: &Self) -> bool {
        // An earlier `allow` block may also end a deprecation, which `deny` does not.
        self.label == earlier.label
            && (self.action == earlier.action
                || (self.action, earlier.action) == (RuleAction::Allow, RuleAction::Deny))
    }
}

fn random_id() -> Sha256Digest {
    let random = getrandom::u64().unwrap_or_default();
    Sha256Digest::compute(format!("{random} {}", jiff::Timestamp::now()).as_bytes())
}
