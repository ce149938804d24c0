//! The rules that a mirror has recorded, so that they also cover the versions that arrive later.
//!
//! A mirror has the list of its own operator, and the lists that transfers have brought. Each list
//! has to accept a version. `derive` gets the statuses in the catalogs from them.

use std::slice;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use provender_foundation::json::JsonError;
use provender_settings::{ReleaseRules, Rule, RuleAction};

use crate::policy::Subject;
use crate::policy::list::{Block, RuleList};

/// Catalogs have format 1, so nothing takes this file for one.
const FORMAT: u32 = 2;

/// The size limit in bytes. Every block is compared with every version that a writer changes.
pub(crate) const MAX_RULES_LEN: u64 = 2 << 20;

/// The `allow`, `deny` and `deprecate` blocks of a mirror. The default has none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordedRules {
    own: Option<ParsedList>,
    received: Vec<ParsedList>,
    /// The blocks of each project file of the server that has sent these rules. Never stored.
    server: Vec<Arc<ReleaseRules>>,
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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    server: Vec<Vec<Block>>,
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
        let server = document.server.into_iter().map(|blocks| {
            Arc::new(ReleaseRules::in_mirror(blocks.into_iter().map(|block| block.rule).collect()))
        });
        Ok(Self { server: server.collect(), ..Self::from_lists(document.own, document.received) })
    }

    fn from_lists(own: Option<RuleList>, received: Vec<RuleList>) -> Self {
        let received = received.into_iter().map(Into::into).collect();
        Self { own: own.map(Into::into), received, server: Vec::new() }
    }

    /// The stored form.
    pub fn render(&self) -> Vec<u8> {
        self.render_with(&ReleaseRules::default())
    }

    /// What a server sends to a client: the stored form, and the blocks of its own `rules`.
    pub fn render_with(&self, rules: &ReleaseRules) -> Vec<u8> {
        let blocks = |file: &[Rule]| file.iter().flat_map(Block::from_rule).collect();
        let server = rules.blocks_by_file().filter(|file| !file.is_empty()).map(blocks).collect();

        let (own, received) = self.stored_lists();
        let document = RulesDocument { format: FORMAT, own, received, server };
        serde_json::to_vec(&document).expect("texts and numbers make JSON")
    }

    /// Like [`Self::render_with`], for a client that may read only the packages of the public
    /// registries. Any other block may name a private package.
    pub fn render_public_with(&self, rules: &ReleaseRules) -> Vec<u8> {
        let blocks = |file: &[Rule]| {
            let public = file.iter().filter(|rule| rule.may_name_public_package());
            public.flat_map(Block::from_rule).collect()
        };
        let files = self.all().flat_map(|list| list.blocks_by_file()).chain(rules.blocks_by_file());

        let server = files.map(blocks).collect();
        let document = RulesDocument { format: FORMAT, own: None, received: Vec::new(), server };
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

        let blocks = named.recordable_blocks().map(Block::from_rule);
        let blocks: Vec<_> = blocks.collect::<Result<_, _>>()?;
        for list in &mut received {
            list.add_exceptions(&blocks);
        }

        Ok(Self::from_lists(RuleList::with_file(own, blocks), received))
    }

    /// The blocks of each list.
    pub fn all(&self) -> impl Iterator<Item = &Arc<ReleaseRules>> {
        self.own.iter().chain(&self.received).map(|list| &list.rules)
    }

    /// The lists that a release has to pass. Another mirror's operator does not know the releases that
    /// are published to this one.
    pub(crate) fn lists_for_clients(&self, is_own_release: bool) -> Vec<Arc<ReleaseRules>> {
        let received = if is_own_release { &[] } else { self.received.as_slice() };
        let recorded = self.own.iter().chain(received).map(|list| &list.rules);
        recorded.chain(&self.server).cloned().collect()
    }

    /// The `deny` block of the mirror's own operator that decides.
    pub(crate) fn own_denial(&self, subject: &Subject) -> Option<&Rule> {
        subject.denial(&self.own.as_ref()?.rules)
    }

    pub(crate) fn received_denial(&self, subject: &Subject) -> Option<&Rule> {
        self.received_for(subject).find_map(|list| subject.denial(&list.rules))
    }

    pub(crate) fn own_deprecation(&self, subject: &Subject) -> Option<&str> {
        self.own.as_ref()?.deprecation(subject)
    }

    pub(crate) fn received_deprecation(&self, subject: &Subject) -> Option<&str> {
        self.received_for(subject).find_map(|list| list.deprecation(subject))
    }

    /// Another mirror's operator does not know the releases that are published to this one.
    fn received_for(&self, subject: &Subject) -> slice::Iter<'_, ParsedList> {
        if subject.is_own_release { [].iter() } else { self.received.iter() }
    }
}

impl From<RuleList> for ParsedList {
    fn from(stored: RuleList) -> Self {
        let rules: Vec<_> = stored.rules().cloned().collect();

        let from_first = rules.iter().skip_while(|rule| rule.action != RuleAction::Deprecate);
        let mut deprecations: Vec<_> = from_first
            .filter(|rule| rule.action != RuleAction::Deny)
            .map(|rule| ReleaseRules::in_mirror(vec![rule.clone()]))
            .collect();
        deprecations.reverse();

        let rules = Arc::new(ReleaseRules::in_mirror(rules));
        Self { stored, rules, deprecations: deprecations.into() }
    }
}

impl ParsedList {
    fn deprecation(&self, subject: &Subject) -> Option<&str> {
        let mut blocks = self.deprecations.iter().take_while(|block| !subject.is_exempt(block));
        blocks.find_map(|block| subject.deprecation(block))
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::Release;
    use provender_settings::ProjectFile;

    use super::*;
    use crate::policy::MirrorRules;
    use crate::{Catalog, EntryId, Status};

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
        rules.updated(source, &ReleaseRules::default()).unwrap()
    }

    /// `x` for each of 1.0.0, 2.0.0 and 3.0.0 that is denied, `d` if deprecated, and otherwise `-`.
    fn states(rules: &RecordedRules) -> String {
        let catalog = Catalog::new(format!("providers/{ADDR}").parse().unwrap());
        let state = |version: &str| {
            let id = EntryId::Provider(version.parse().unwrap());
            let subject = &Subject::entry(&catalog, &id);
            let rules = MirrorRules::new(rules);
            match (rules.status(subject, &Status::Listed), rules.deprecation(subject, None)) {
                (Status::Denied { .. }, _) => 'x',
                (_, Some(_)) => 'd',
                (_, None) => '-',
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
    fn teams_whose_files_agree_do_not_change_the_list_in_turn() {
        let with_exception = "deny \"acme/dns\" {}\nallow \"acme/dns@2.0.0\" {}";

        for (first, second) in [
            (DENY_NEW, "deny \"acme/dns@1.0.0\" {}"),
            (DENY_NEW, "deny \"NET@>= 2.0\" { reason = \"in other words\" }"),
            (DENY_NEW, "deny \"NET\" {}"),
            (DENY_NEW, "allow \"NET@< 2.0\" {}"),
            (DEPRECATE, "deny \"**\" {}\nallow \"example.test/**\" {}"),
            (&[DENY_NEW, ALLOW_TWO].concat(), with_exception),
            (&[DEPRECATE, ALLOW_TWO].concat(), with_exception),
        ] {
            let rules = recorded(&[first, second]);
            for file in [first, second] {
                assert_eq!(record(rules.clone(), &[file]), rules, "{file}");
            }
        }
    }

    #[test]
    fn allow_block_with_nothing_to_override_is_not_recorded() {
        let own = recorded(&[DENY_NEW]);
        let copy = receive(&RecordedRules::default(), &own);

        for rules in [own, copy] {
            assert_eq!(record(rules.clone(), &["allow \"acme/dns\" {}"]), rules);
        }
    }

    #[test]
    fn teams_whose_files_contradict_do_not_grow_the_list_for_ever() {
        let turns = [DENY_NEW, ALLOW_TWO].repeat(crate::policy::list::MAX_REPLACED / 2 + 1);
        let mut rules = RecordedRules::default();
        let mut size_after = |files: &[&str]| {
            for text in files {
                let file = ProjectFile::parse(&text.replace("NET", ADDR), "rules.hcl").unwrap();
                rules = rules.updated(&RecordedRules::default(), &file.rules).unwrap();
            }
            rules.render().len()
        };

        assert_eq!(size_after(&turns), size_after(&turns[..2]));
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
