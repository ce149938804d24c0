//! [`RuleList`]: the blocks that the operator of one mirror has recorded, as they are stored.

use serde::{Deserialize, Serialize};

use provender_foundation::address::split_versions;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::JsonError;
use provender_foundation::secret::without_credentials;
use provender_settings::{Rule, RuleAction, RuleScope};

/// How many of its earlier states a list knows. A copy that has missed more changes keeps its old
/// list beside the new one, and so denies too much rather than too little.
pub(super) const MAX_REPLACED: usize = 1000;

/// The blocks of one mirror, in the order of a project file: the last match decides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RuleList {
    /// A random name, which changes with `blocks`.
    id: Sha256Digest,
    /// The names of the list's latest earlier states, the newest first. They tell a copy which of its
    /// lists a transfer updates, and that a late export is outdated. A counter could not tell the
    /// lists of a mirror and of its restored backup apart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    replaces: Vec<Sha256Digest>,
    blocks: Vec<Block>,
    /// The `allow` blocks that the operators of copies have recorded since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    exceptions: Vec<Block>,
}

/// An `allow`, `deny` or `deprecate` block.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "StoredBlock", into = "StoredBlock")]
pub(super) struct Block {
    pub(super) rule: Rule,
    scope: RuleScope,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StoredBlock {
    #[serde(with = "StoredAction")]
    action: RuleAction,
    label: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "RuleAction", rename_all = "snake_case")]
enum StoredAction {
    Allow,
    Deny,
    Deprecate,
}

impl RuleList {
    /// The list after the blocks of a `file` were added to `earlier`. It stays as it is if the file
    /// would change no decision.
    pub(super) fn with_file(earlier: Option<Self>, mut file: Vec<Block>) -> Option<Self> {
        // An `allow` block ends the deprecations of earlier files, but not those of its own.
        file.sort_by_key(|block| block.rule.action == RuleAction::Deprecate);
        let file = append(Vec::new(), file);

        let old = earlier.as_ref().map_or(&[][..], |list| &list.blocks);
        if is_in_effect(&file, old) {
            return earlier;
        }

        let mut blocks = Vec::new();
        for block in append(old.to_vec(), file) {
            if !block.is_allow() || block.conflicts_with_any(&blocks) {
                blocks.push(block);
            }
        }

        let names = earlier.iter().flat_map(|list| [&list.id].into_iter().chain(&list.replaces));
        let replaces = names.copied().take(MAX_REPLACED).collect();
        Some(Self { id: random_id(), replaces, blocks, exceptions: Vec::new() })
    }

    /// The blocks, followed by the exceptions.
    pub(super) fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.blocks.iter().chain(&self.exceptions).map(|block| &block.rule)
    }

    /// Whether `other` is this list, or one of its earlier states.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.id == other.id || self.replaces.contains(&other.id)
    }

    /// Adds the `allow` blocks among `blocks` as exceptions, if they have something to override.
    pub(super) fn add_exceptions(&mut self, blocks: &[Block]) {
        for block in blocks {
            if block.is_allow()
                && block.conflicts_with_any(&self.blocks)
                && !self.exceptions.contains(block)
            {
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

/// `blocks` followed by `new`, without those that a later one supersedes.
fn append(mut blocks: Vec<Block>, new: Vec<Block>) -> Vec<Block> {
    for block in new {
        blocks.retain(|old| !block.supersedes(old));
        blocks.push(block);
    }
    blocks
}

/// Whether `list` already decides like `file` wherever that decides: it has each of the file's blocks,
/// and only the file's own later blocks override one. An `allow` block may be absent.
fn is_in_effect(file: &[Block], list: &[Block]) -> bool {
    file.iter().enumerate().all(|(index, block)| {
        let later = match list.iter().rposition(|other| other == block) {
            Some(position) => &list[position..],
            None if block.is_allow() => list,
            None => return false,
        };
        later.iter().all(|other| !block.conflicts_with(other) || file[index..].contains(other))
    })
}

impl Block {
    /// The block of a project file. The login in a URL names no package, and must not reach the
    /// mirror (promise 5).
    pub(super) fn from_rule(rule: &Rule) -> Result<Self, JsonError> {
        let (address, _) = split_versions(rule.label());

        let mut label = rule.label().to_owned();
        if address.contains("://") {
            label.replace_range(..address.len(), &without_credentials(address));
        }

        StoredBlock { action: rule.action, label, reason: rule.reason.clone() }.try_into()
    }

    fn is_allow(&self) -> bool {
        self.rule.action == RuleAction::Allow
    }

    /// Whether this block leaves nothing for an `earlier` one to decide. Two teams may deny one
    /// version for different reasons, so a block with another reason stays.
    fn supersedes(&self, earlier: &Self) -> bool {
        let is_lifted = self.is_allow() && earlier.rule.action == RuleAction::Deny;
        self.rule.label() == earlier.rule.label() && (is_lifted || self == earlier)
    }

    /// Whether the order of the two blocks may decide about a release.
    fn conflicts_with(&self, other: &Self) -> bool {
        let overrides = |allow: &Rule, rule: &Rule| match rule.action {
            RuleAction::Allow => false,
            RuleAction::Deny => allow.action == RuleAction::Allow,
            RuleAction::Deprecate => allow.allows_any_age() || allow.allows_tag_of_any_age(),
        };

        (overrides(&self.rule, &other.rule) || overrides(&other.rule, &self.rule))
            && self.scope.may_overlap(&other.scope)
    }

    fn conflicts_with_any(&self, others: &[Self]) -> bool {
        others.iter().any(|other| self.conflicts_with(other))
    }
}

impl TryFrom<StoredBlock> for Block {
    type Error = JsonError;

    fn try_from(StoredBlock { action, label, reason }: StoredBlock) -> Result<Self, JsonError> {
        let rule = Rule::parse(action, &label, reason)
            .ok_or_else(|| JsonError::invalid("label", &"a block is not understood"))?;
        Ok(Self { scope: RuleScope::new(&rule), rule })
    }
}

impl From<Block> for StoredBlock {
    fn from(Block { rule, .. }: Block) -> Self {
        Self { action: rule.action, label: rule.label().to_owned(), reason: rule.reason }
    }
}

fn random_id() -> Sha256Digest {
    let random = getrandom::u64().unwrap_or_default();
    Sha256Digest::compute(format!("{random} {}", jiff::Timestamp::now()).as_bytes())
}
