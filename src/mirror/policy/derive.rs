//! [`MirrorRules`]: derives the status of every entry and tag from the blocks. No I/O.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use provender_foundation::address::GitRef;
use provender_foundation::secret::sanitize_server_text;
use provender_packages::module::TagStatuses;
use provender_packages::report::{PolicyDecision, PolicyOutcome};
use provender_protocols::git::BRANCH_PREFIX;
use provender_settings::{ReleaseRules, Rule};

use crate::policy::{HEAD, Subject};
use crate::{Catalog, Entry, EntryId, RecordedRules, Status};

/// The blocks that decide in a mirror. The default has none.
///
/// A catalog may also have a denial or a deprecation without a block: from a transfer, from
/// `mirror delete`, or from an earlier release. It holds until the operator names a file that
/// allows the version. An `allow` block that was recorded before does not lift it, or a list of
/// allowed hosts would undo every denial that a transfer brings.
#[derive(Debug, Clone, Copy, Default)]
pub struct MirrorRules<'r> {
    /// The mirror's blocks, with those that this run records.
    pub recorded: Option<&'r RecordedRules>,
    /// The file whose `allow` blocks lift what a catalog has stored.
    pub named: Option<&'r ReleaseRules>,
    /// A file that denies and deprecates without being recorded, like that of a server.
    pub unrecorded: Option<&'r ReleaseRules>,
}

impl<'r> MirrorRules<'r> {
    /// The rules of any writer. They lift nothing.
    pub fn new(recorded: &'r RecordedRules) -> Self {
        Self { recorded: Some(recorded), ..Self::default() }
    }

    /// The rules of a run that has added the blocks of the `named` file to `recorded`.
    pub(crate) fn recording(recorded: &'r RecordedRules, named: &'r ReleaseRules) -> Self {
        Self { named: Some(named), ..Self::new(recorded) }
    }

    /// The rules that show what recording `file` would change.
    pub(crate) fn from_file(file: &'r ReleaseRules) -> Self {
        Self { recorded: None, named: Some(file), unrecorded: Some(file) }
    }

    /// Gives each entry and tag of `catalog` its status and deprecation. Returns the changes that
    /// clients notice.
    pub(crate) fn apply(self, catalog: &mut Catalog) -> Vec<PolicyOutcome> {
        let mut outcomes = Vec::new();
        if self.blocks().next().is_none() {
            return outcomes;
        }

        for id in catalog.entries().map(Entry::id).collect::<Vec<_>>() {
            let Some(entry) = catalog.get(&id) else { continue };
            let subject = &Subject::entry(catalog, &id);
            let status = self.status(subject, entry.status());
            let deprecation = self.deprecation(subject, entry.deprecation());
            if status == *entry.status() && deprecation.as_deref() == entry.deprecation() {
                continue;
            }

            let old = outcome(catalog, &id, entry.status(), entry.deprecation());
            let new = outcome(catalog, &id, &status, deprecation.as_deref());
            outcomes.extend((new != old).then_some(new));

            // The status comes last, because an allowed entry without packages is dropped.
            catalog.deprecate(&id, deprecation);
            catalog.apply_status(&id, status);
        }

        let tags = self.tag_statuses(catalog);
        outcomes.extend(tag_outcomes(catalog, &tags));
        catalog.set_tag_statuses(tags);
        outcomes
    }

    /// The status of `subject`, for which its catalog has `stored`.
    pub fn status(self, subject: &Subject, stored: &Status) -> Status {
        let is_lifted = self.named.is_some_and(|named| match stored {
            Status::Denied { .. } => subject.is_allowed(named),
            Status::HeldBack { .. } => subject.is_exempt(named),
            Status::Listed | Status::Pruned { .. } => false,
        });
        let stored = if is_lifted { &Status::Listed } else { stored };

        // Only the mirror's own operator replaces the reason of a stored denial.
        let own = self.recorded.and_then(|recorded| recorded.own_denial(subject));
        let other = || {
            let unrecorded = self.unrecorded.and_then(|rules| subject.denial(rules));
            unrecorded.or_else(|| self.recorded?.received_denial(subject))
        };
        let denial = if stored.is_denied() { own } else { own.or_else(other) };

        denial.map_or_else(|| stored.clone(), |rule| Status::Denied { reason: rule.reason.clone() })
    }

    /// Why `subject` is deprecated, for which its catalog has the reason `stored`.
    pub fn deprecation(self, subject: &Subject, stored: Option<&str>) -> Option<String> {
        let is_exempt = self.named.is_some_and(|named| subject.is_exempt(named));
        let stored = if is_exempt { None } else { stored };

        self.unrecorded
            .and_then(|rules| subject.deprecation(rules))
            .or_else(|| self.recorded?.own_deprecation(subject))
            .or(stored)
            .or_else(|| self.recorded?.received_deprecation(subject))
            .map(str::to_owned)
    }

    /// The statuses of the refs of a repository, each judged by its own name.
    pub fn tag_statuses(self, catalog: &Catalog) -> TagStatuses {
        let stored = catalog.tag_statuses();
        let Some(repository) = catalog.repository() else { return stored };

        // The status of the entry covers a repository that is denied as a whole.
        let whole = &Subject::entry(catalog, &EntryId::Source);
        let is_denied = |entry: &Entry| self.status(whole, entry.status()).is_denied();
        if !self.blocks().any(|rule| whole.is_named_by(rule)) || catalog.entries().any(is_denied) {
            return stored;
        }

        // Each name, and whether it is a tag. A branch is no release.
        let tags: Vec<_> = repository.tags().into_iter().map(|(name, _)| name).collect();
        let known = stored.denied.keys().chain(stored.deprecated.keys());
        let branches = repository.refs.keys().filter_map(|name| name.strip_prefix(BRANCH_PREFIX));
        let mut names: BTreeMap<&str, bool> = known.map(|name| (&**name, true)).collect();
        names.extend(branches.chain([HEAD]).map(|name| (name, false)));
        names.extend(tags.iter().map(|name| (*name, true)));

        let mut statuses = TagStatuses::default();
        for (name, is_tag) in names {
            let subject = &if is_tag { whole.at(name, Some(name)) } else { whole.branch(name) };
            let (status, deprecation) = tag_status(&stored, name);

            if let Status::Denied { reason } = self.status(subject, &status) {
                statuses.denied.insert(name.to_owned(), reason);
            }
            if let Some(reason) = self.deprecation(subject, deprecation) {
                statuses.deprecated.insert(name.to_owned(), reason);
            }
        }

        // Only the recorded blocks explain these, so they stay if the caller lacks them.
        if self.recorded.is_none() {
            statuses.moving.clone_from(&stored.moving);
        }
        for name in tags.iter().filter(|name| self.names_moving_tag(whole, name)) {
            let denials =
                tags.iter().filter_map(|tag| self.denial_through(whole, name, tag, &stored));
            statuses.moving.insert((*name).to_owned(), denials.collect());
        }
        statuses
    }

    /// Whether a block has the name of a tag such as `v1`, which then need not share the status of
    /// its release.
    fn names_moving_tag(self, repository: &Subject, name: &str) -> bool {
        GitRef::parse(name).is_alias() && {
            let subject = repository.at(name, None);
            self.lists()
                .filter_map(|rules| subject.rule(rules))
                .any(|rule| rule.versions().is_some())
        }
    }

    /// `tag` and a reason, if the moving tag `name` is denied while it points to `tag`.
    fn denial_through(
        self,
        repository: &Subject,
        name: &str,
        tag: &str,
        stored: &TagStatuses,
    ) -> Option<(String, Option<String>)> {
        // A stored denial counts unless it comes from a block, which a later one may override.
        let has_block = self.status(&repository.at(tag, Some(tag)), &Status::Listed).is_denied();
        let stored = if has_block { Status::Listed } else { tag_status(stored, tag).0 };

        match self.status(&repository.at(name, Some(tag)), &stored) {
            Status::Denied { reason } => Some((tag.to_owned(), reason)),
            Status::Listed | Status::HeldBack { .. } | Status::Pruned { .. } => None,
        }
    }

    fn lists(self) -> impl Iterator<Item = &'r ReleaseRules> {
        let recorded = self.recorded.into_iter().flat_map(RecordedRules::all).map(AsRef::as_ref);
        recorded.chain(self.named).chain(self.unrecorded)
    }

    fn blocks(self) -> impl Iterator<Item = &'r Rule> {
        self.lists().flat_map(ReleaseRules::blocks)
    }
}

/// The status and the deprecation of one tag.
fn tag_status<'t>(tags: &'t TagStatuses, name: &str) -> (Status, Option<&'t str>) {
    let denied = tags.denied.get(name).map(|reason| Status::Denied { reason: reason.clone() });
    (denied.unwrap_or_default(), tags.deprecated.get(name).map(String::as_str))
}

/// Reports the tags for which `new` differs from the catalog.
fn tag_outcomes(catalog: &Catalog, new: &TagStatuses) -> Vec<PolicyOutcome> {
    let old = catalog.tag_statuses();
    let describe = |tags: &TagStatuses, name: &String| {
        let (status, deprecation) = tag_status(tags, name);
        let described = outcome(catalog, &EntryId::Source, &status, deprecation);
        PolicyOutcome { version: name.clone(), ..described }
    };

    let names: BTreeSet<_> = [&old, new]
        .into_iter()
        .flat_map(|tags| tags.denied.keys().chain(tags.deprecated.keys()))
        .collect();
    let changed = names.into_iter().filter(|name| describe(&old, name) != describe(new, name));
    changed.map(|name| describe(new, name)).collect()
}

/// Reports that the entry `id` gets `status`.
pub(crate) fn outcome(
    catalog: &Catalog,
    id: &EntryId,
    status: &Status,
    deprecation: Option<&str>,
) -> PolicyOutcome {
    let (decision, description) = match status {
        Status::Denied { .. } => (PolicyDecision::Denied, status.to_string()),
        Status::HeldBack { .. } => (PolicyDecision::HeldBack, status.to_string()),
        Status::Listed | Status::Pruned { .. } => match deprecation.map(sanitize_server_text) {
            Some(reason) => (PolicyDecision::Deprecated, format!("deprecated: {reason}")),
            None => (PolicyDecision::Allowed, "allowed".to_owned()),
        },
    };

    let version = id.version().unwrap_or_default();
    PolicyOutcome { address: catalog.name(), decision, description, version }
}

/// Adds entries without packages for versions that were skipped, and removes those that are no
/// longer too new. Returns the skipped versions that clients cannot select.
pub(crate) fn record_skipped(
    catalog: &mut Catalog,
    skipped: &[Entry],
    now: Timestamp,
) -> Vec<PolicyOutcome> {
    let expired: Vec<_> = catalog
        .entries()
        .filter(|entry| entry.status().is_old_enough(now))
        .map(Entry::id)
        .collect();
    for id in &expired {
        catalog.allow(id);
    }

    let mut outcomes = Vec::new();
    for entry in skipped {
        let stored = catalog.get(&entry.id()).map(Entry::status);
        let is_new = stored.is_none_or(|status| matches!(status, Status::HeldBack { .. }));
        if is_new || stored == Some(entry.status()) {
            outcomes.push(outcome(catalog, &entry.id(), entry.status(), None));
        }
        if is_new {
            catalog.apply_status(&entry.id(), entry.status().clone());
        }
    }

    outcomes
}
