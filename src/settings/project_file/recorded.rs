//! The blocks of a project file apart from that file, as a mirror records them.

use crate::project_file::label::{Label, read_label};
use crate::project_file::release_rules::ReleaseRules;
use crate::project_file::rule::{Rule, RuleAction};

impl Rule {
    /// The block with these parts; `None` if the label is invalid.
    pub fn parse(action: RuleAction, label: &str, reason: Option<String>) -> Option<Self> {
        let Label { releases, sources } = read_label(label).ok()?;
        Some(Self { action, releases, sources, reason, label: label.to_owned(), line: 0 })
    }

    /// The label of the block, as it is written. A URL in it may have a password.
    pub fn label(&self) -> &str {
        &self.label
    }
}

impl ReleaseRules {
    /// The rules of a file with these `blocks`. `origin` stands for its path in messages.
    pub fn from_blocks(origin: &str, blocks: Vec<Rule>) -> Self {
        Self { file: origin.to_owned(), rules: blocks, ..Self::none() }
    }

    /// The blocks that a mirror records, in the order of their file.
    pub fn recordable_blocks(&self) -> impl Iterator<Item = &Rule> {
        self.files().filter(|file| !file.is_selection_only).flat_map(|file| &file.rules)
    }
}
