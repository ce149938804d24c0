//! The rules that a mirror has recorded, so that they also cover the versions that arrive later.
//!
//! A mirror has the list of its own operator, and the lists that transfers have brought. Each list
//! has to accept a version. Recorded rules only deny and deprecate: a stored denial ends when the
//! user names a file that allows the version (`policy`).
//!
//! - `list` is the stored form of one list, and how it changes.
//! - `store` reads and writes the file, and keeps older releases of this program out.

mod list;
mod store;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub(crate) use store::{RulesCache, is_rules_id};

use provender_foundation::address::Release;
use provender_foundation::json::JsonError;
use provender_settings::{BlockReason, IN_THIS_MIRROR, ReleaseRules, Rule, RuleAction};

use crate::git::{stored_tag_statuses, tag_statuses};
use crate::policy::{find_deprecation, find_rule};
use crate::recorded::list::{Block, RuleList};
use crate::{Catalog, Entry, EntryId};

/// Catalogs have format 1, so a release that knows no rules takes this file for a newer catalog.
const FORMAT: u32 = 2;

/// The size limit in bytes. Every block is compared with every version that a writer changes.
pub(crate) const MAX_RULES_LEN: u64 = 2 << 20;

/// The `allow`, `deny` and `deprecate` blocks of a mirror. The default has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordedRules {
    own: Option<ParsedList>,
    received: Vec<ParsedList>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct ParsedList {
    stored: RuleList,
    rules: Arc<ReleaseRules>,
    /// Each block that can begin or end a deprecation, the last one first.
    deprecations: Arc<[ReleaseRules]>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RulesDocument {
    format: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    own: Option<RuleList>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    received: Vec<RuleList>,
}

#[derive(Deserialize)]
struct DocumentHeader {
    format: u32,
}

impl RecordedRules {
    /// Reads the stored form. Fails unless all of it is understood, since any part may deny a
    /// version.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, JsonError> {
        if bytes.len() as u64 > MAX_RULES_LEN {
            return Err(JsonError::invalid("own", &"the rules are too large"));
        }

        let DocumentHeader { format } = serde_json::from_slice(bytes).map_err(JsonError::Syntax)?;
        if format != FORMAT {
            return Err(JsonError::FormatVersion { found: format.to_string() });
        }

        let document: RulesDocument = serde_json::from_slice(bytes).map_err(JsonError::Syntax)?;
        Self::from_lists(document.own, document.received)
    }

    fn from_lists(own: Option<RuleList>, received: Vec<RuleList>) -> Result<Self, JsonError> {
        Ok(Self {
            own: own.map(ParsedList::new).transpose()?,
            received: received.into_iter().map(ParsedList::new).collect::<Result<_, _>>()?,
        })
    }

    pub(crate) fn render(&self) -> Vec<u8> {
        let (own, received) = self.stored_lists();
        let document = RulesDocument { format: FORMAT, own, received };
        serde_json::to_vec(&document).expect("texts and numbers make JSON")
    }

    fn stored_lists(&self) -> (Option<RuleList>, Vec<RuleList>) {
        let stored = |list: &ParsedList| list.stored.clone();
        (self.own.as_ref().map(stored), self.received.iter().map(stored).collect())
    }

    /// Whether nothing was ever recorded or received.
    pub fn is_empty(&self) -> bool {
        self.own.is_none() && self.received.is_empty()
    }

    /// These rules after a transfer from a mirror that has `source`, and after recording the blocks
    /// of the `named` file.
    ///
    /// A transfer never changes the mirror's own list, so it lifts none of its denials.
    pub(crate) fn updated(&self, source: &Self, named: &ReleaseRules) -> Result<Self, JsonError> {
        let (own, mut received) = self.stored_lists();

        for ParsedList { stored: incoming, .. } in source.own.iter().chain(&source.received) {
            // Keep only the newest state of a list, and ignore this mirror's own list when it comes
            // back.
            if let Some(known) = received.iter_mut().find(|known| known.covers(incoming)) {
                known.merge_exceptions(incoming);
            } else if !own.as_ref().is_some_and(|own| own.covers(incoming)) {
                received.retain(|old| !incoming.covers(old));
                received.push(incoming.clone());
            }
        }

        let blocks: Vec<_> = named.recordable_blocks().map(Block::from_rule).collect();
        for list in &mut received {
            list.add_exceptions(&blocks);
        }

        Self::from_lists(RuleList::with_file(own.as_ref(), &blocks), received)
    }

    /// The lists that apply to an entry. Another mirror's operator does not know the releases that
    /// are published to this one.
    fn lists(&self, catalog: &Catalog, id: &EntryId) -> impl Iterator<Item = &ParsedList> {
        let is_own = catalog.get(id).is_some_and(|entry| entry.is_own_release(&catalog.id));
        self.own.iter().chain(self.received.iter().filter(move |_| !is_own))
    }

    /// The blocks of each list.
    pub fn all(&self) -> impl Iterator<Item = &Arc<ReleaseRules>> {
        self.own.iter().chain(&self.received).map(|list| &list.rules)
    }

    /// The `deny` block that decides about a version, which need not be in `catalog`.
    pub fn denial(&self, catalog: &Catalog, id: &EntryId) -> Option<&Rule> {
        self.lists(catalog, id).find_map(|list| list.denial(catalog, id))
    }

    /// Why a version may not be published to this mirror.
    pub(crate) fn own_denial(&self, catalog: &Catalog, id: &EntryId) -> Option<BlockReason> {
        let reason = self.own.as_ref()?.denial(catalog, id)?.reason.clone();
        Some(BlockReason::Denied { reason, file: IN_THIS_MIRROR.to_owned() })
    }

    /// Why a version, which need not be in `catalog`, is deprecated.
    pub fn deprecation(&self, catalog: &Catalog, id: &EntryId) -> Option<&str> {
        self.lists(catalog, id).find_map(|list| list.deprecation(catalog, id))
    }

    /// Denies and deprecates the entries of `catalog` that a rule covers. Returns these entries.
    pub(crate) fn enforce(&self, catalog: &mut Catalog) -> Vec<EntryId> {
        let mut changed = Vec::new();
        if self.is_empty() {
            return changed;
        }

        // The flag stops releases that know no rules from changing the catalog (see `store`).
        if !catalog.is_empty() {
            catalog.has_rules = true;
        }

        for id in catalog.entries().map(Entry::id).collect::<Vec<_>>() {
            let Some(entry) = catalog.get(&id) else { continue };

            // Recorded rules only add: an entry keeps the denial or deprecation that it has, with
            // its reason.
            let denial = if entry.status().is_denied() { None } else { self.denial(catalog, &id) };
            let deprecation = if entry.deprecation_reason().is_none() {
                self.deprecation(catalog, &id)
            } else {
                None
            };

            if let Some(rule) = denial {
                catalog.deny(&id, rule.reason.clone());
            }
            if let Some(reason) = deprecation {
                catalog.deprecate(&id, Some(reason.to_owned()));
            }

            // A deprecation is not reported for an entry that clients do not see.
            if denial.is_some() || (deprecation.is_some() && !catalog.is_unlisted(&id)) {
                changed.push(id);
            }
        }

        // A repository is one entry, so the loop above does not cover its single tags.
        for list in self.own.iter().chain(&self.received) {
            list.enforce_for_tags(catalog);
        }

        changed
    }
}

impl ParsedList {
    fn new(stored: RuleList) -> Result<Self, JsonError> {
        let parse = |Block { action, label, reason }: &Block| {
            Rule::parse(*action, label, reason.clone())
                .ok_or_else(|| JsonError::invalid("label", &"a block is not understood"))
        };
        let rules: Vec<_> = stored.blocks().map(parse).collect::<Result<_, _>>()?;

        let from_first = rules.iter().skip_while(|rule| rule.action != RuleAction::Deprecate);
        let mut deprecations: Vec<_> = from_first
            .filter(|rule| rule.action != RuleAction::Deny)
            .map(|rule| ReleaseRules::from_blocks(IN_THIS_MIRROR, vec![rule.clone()]))
            .collect();
        deprecations.reverse();

        let rules = Arc::new(ReleaseRules::from_blocks(IN_THIS_MIRROR, rules));
        Ok(Self { stored, rules, deprecations: deprecations.into() })
    }

    fn denial(&self, catalog: &Catalog, id: &EntryId) -> Option<&Rule> {
        find_rule(catalog, id, &self.rules).filter(|rule| rule.action == RuleAction::Deny)
    }

    /// Denies and deprecates the tags of a repository.
    fn enforce_for_tags(&self, catalog: &mut Catalog) {
        let stored = stored_tag_statuses(catalog);
        let mut tags = tag_statuses(catalog, &self.rules);

        tags.deprecated.retain(|tag, _| {
            let source = catalog.name();
            let mut blocks = self.deprecations.iter().take_while(|block| {
                !block
                    .mirror_rule(&Release::tag(&source, tag))
                    .is_some_and(Rule::allows_tag_of_any_age)
            });
            blocks.any(|block| block.deprecation(&Release::tag(&source, tag)).is_some())
        });
        tags.add(&stored);
        catalog.set_tag_statuses(tags);
    }

    fn deprecation(&self, catalog: &Catalog, id: &EntryId) -> Option<&str> {
        let is_lifted_by =
            |block: &ReleaseRules| find_rule(catalog, id, block).is_some_and(Rule::allows_any_age);

        let mut blocks = self.deprecations.iter().take_while(|block| !is_lifted_by(block));
        blocks.find_map(|block| find_deprecation(&catalog.id, id, block))
    }
}

#[cfg(test)]
mod tests {
    use provender_settings::ProjectFile;

    use super::*;

    const ADDR: &str = "example.test/acme/net";

    /// Records files in which `NET` stands for the provider.
    fn record(mut rules: RecordedRules, files: &[&str]) -> RecordedRules {
        for text in files {
            let file = ProjectFile::parse(&text.replace("NET", ADDR), "rules.hcl").unwrap();
            rules = rules.updated(&RecordedRules::default(), &file.rules).unwrap();
        }

        assert_eq!(RecordedRules::parse(&rules.render()).unwrap(), rules);
        rules
    }

    fn recorded(files: &[&str]) -> RecordedRules {
        record(RecordedRules::default(), files)
    }

    fn receive(rules: &RecordedRules, source: &RecordedRules) -> RecordedRules {
        rules.updated(source, &ReleaseRules::none()).unwrap()
    }

    /// `x` for each of 1.0.0, 2.0.0 and 3.0.0 that is denied, `d` if deprecated, and otherwise `-`.
    fn states(rules: &RecordedRules) -> String {
        let catalog = Catalog::new(format!("providers/{ADDR}").parse().unwrap());
        let state = |version: &str| {
            let id = EntryId::Provider(version.parse().unwrap());
            match (rules.denial(&catalog, &id), rules.deprecation(&catalog, &id)) {
                (Some(_), _) => 'x',
                (None, Some(_)) => 'd',
                (None, None) => '-',
            }
        };
        ["1.0.0", "2.0.0", "3.0.0"].map(state).iter().collect()
    }

    const DENY_ALL: &str = "deny \"**\" {}\n";
    const DENY_NEW: &str = "deny \"NET@>= 2.0\" {}\n";
    const ALLOW_TWO: &str = "allow \"NET@2.0.0\" {}\n";
    const DEPRECATE: &str = "deprecate \"NET@< 3.0\" { reason = \"old\" }\n";

    #[test]
    fn later_files_add_to_the_earlier_ones() {
        for (files, expected) in [
            (&[DENY_NEW][..], "-xx"),
            (&[DENY_NEW, ""], "-xx"),
            (&[DENY_NEW, ALLOW_TWO], "--x"),
            (&[DENY_NEW, ALLOW_TWO, DENY_NEW], "-xx"),
            (&[&[DENY_ALL, ALLOW_TWO].concat()], "x-x"),
            (&[DEPRECATE, ALLOW_TWO], "d--"),
            (&[&[DEPRECATE, ALLOW_TWO].concat()], "dd-"),
        ] {
            let rules = recorded(files);
            assert_eq!(states(&rules), expected, "{files:?}");
            assert_eq!(record(rules.clone(), &files[files.len() - 1..]), rules, "{files:?}");
        }

        assert!(recorded(&[ALLOW_TWO]).is_empty());
    }

    #[test]
    fn transfer_updates_the_list_of_its_source_and_no_other() {
        let old = recorded(&[DENY_ALL]);
        let new = record(old.clone(), &["allow \"NET\" {}"]);

        let copy = receive(&recorded(&[DENY_NEW]), &old);
        assert_eq!(states(&copy), "xxx");

        let copy = receive(&copy, &new);
        assert_eq!(states(&copy), "-xx");
        assert_eq!(receive(&copy, &old), copy, "a late export");
        assert_eq!(states(&receive(&old, &new)), "xxx", "a mirror that began as a backup");
        assert_eq!(receive(&new, &receive(&RecordedRules::default(), &old)), new, "a restore");
    }

    #[test]
    fn exception_of_a_copy_stays_and_reaches_further_copies() {
        let source = recorded(&[DENY_NEW]);
        let further = receive(&RecordedRules::default(), &source);
        let copy = receive(&record(further.clone(), &[ALLOW_TWO]), &source);

        assert_eq!(states(&copy), "--x");
        assert_eq!(states(&receive(&further, &copy)), "--x");
        assert_eq!(states(&receive(&source, &copy)), "-xx");
    }

    #[test]
    fn password_in_a_label_is_not_stored() {
        let rules = recorded(&["deny \"https://me:hunter2@files.example.test/**\" {}"]);

        assert!(!String::from_utf8(rules.render()).unwrap().contains("hunter2"));
        assert!(rules.all().all(|list| {
            list.mirror_rule(&Release::archive("https://files.example.test/a")).is_some()
        }));
    }

    #[test]
    fn rules_that_are_not_understood_are_refused() {
        let text = String::from_utf8(recorded(&[DENY_NEW]).render()).unwrap();

        for (from, to) in [(":2", ":3"), ("\"deny\"", "\"hold\""), (">= 2", "?"), ("own", "more")] {
            assert!(RecordedRules::parse(text.replace(from, to).as_bytes()).is_err(), "{to}");
        }
    }
}
