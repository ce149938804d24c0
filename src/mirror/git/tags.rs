//! The denials and deprecations of single tags.
//!
//! A mirror stores a repository as a whole, so it keeps a denied tag with all the others. Its catalog
//! names the tag, and readers and the server refuse it.

use provender_foundation::address::Release;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::{TagStatuses, tags_of_commit};
use provender_protocols::git::{BRANCH_PREFIX, GitSource, TAG_PREFIX};
use provender_settings::{
    BlockReason, BlockedRelease, IN_THIS_MIRROR, ReleaseRules, Rule, RuleAction,
};

use crate::catalog::KEPT_TAG_PREFIX;
use crate::git::copy::{RepositoryCopy, stored_repository};
use crate::{Catalog, EntryId};

const HEAD: &str = "HEAD";

/// What the catalog says about the tags of its repository.
pub(crate) fn stored_tag_statuses(catalog: &Catalog) -> TagStatuses {
    catalog.get(&EntryId::Source).map(|entry| entry.tags().clone()).unwrap_or_default()
}

/// The stored statuses of the tags, with the denials and deprecations that `rules` add.
pub fn tag_statuses(catalog: &Catalog, rules: &ReleaseRules) -> TagStatuses {
    let mut statuses = stored_tag_statuses(catalog);
    let Some(repository) = stored_repository(catalog) else { return statuses };
    let source = &repository.source;

    // The status of the entry covers a repository that is denied as a whole.
    let is_denial = |rule: &&Rule| rule.action == RuleAction::Deny;
    if !rules.blocks().any(|rule| rule.names(&Release::repository(source)))
        || rules.mirror_rule(&Release::repository(source)).as_ref().is_some_and(is_denial)
    {
        return statuses;
    }

    let refs = repository.refs.keys().filter(|name| !name.starts_with(KEPT_TAG_PREFIX));
    for name in refs.map(|name| short_name(name)).chain([HEAD]) {
        if let Some(rule) = rules.mirror_rule(&Release::tag(source, name)).filter(is_denial) {
            statuses.denied.insert(name.to_owned(), rule.reason.clone());
        }
        if let Some(reason) = rules.deprecation(&Release::tag(source, name)) {
            statuses.deprecated.insert(name.to_owned(), reason.to_owned());
        }
    }

    statuses
}

/// Like [`tag_statuses`], for rules that the mirror records. Their `allow` blocks lift what is stored.
pub(crate) fn recorded_tag_statuses(catalog: &Catalog, rules: &ReleaseRules) -> TagStatuses {
    let source = catalog.name();
    let exception = |name: &str| allow_block(&source, name, rules);

    let mut statuses = tag_statuses(catalog, rules);
    statuses.denied.retain(|name, _| exception(name).is_none());
    statuses.deprecated.retain(|name, _| {
        rules.deprecation(&Release::tag(&source, name)).is_some()
            || !exception(name).is_some_and(Rule::allows_tag_of_any_age)
    });
    statuses
}

/// The full names of the refs that a server hides from git clients.
pub fn hidden_refs(catalog: &Catalog) -> impl Iterator<Item = String> {
    let denied = stored_tag_statuses(catalog).denied;
    let refs = stored_repository(catalog).into_iter().flat_map(|stored| stored.refs.keys());

    let names = refs.map(String::as_str).chain([HEAD]);
    names.filter(move |name| denied.contains_key(short_name(name))).map(str::to_owned)
}

impl RepositoryCopy {
    /// Fails if `catalog` denies the tag of `source`, or the tag of the commit that it pins, unless
    /// `rules` allow that tag.
    pub(crate) async fn check_tag(
        &self,
        catalog: &Catalog,
        source: &GitSource,
        rules: &ReleaseRules,
    ) -> Result<(), Diagnostic> {
        let denied = stored_tag_statuses(catalog).denied;
        if denied.is_empty() {
            return Ok(());
        }

        let reference = source.reference.as_deref().unwrap_or(HEAD);
        let names = if source.may_pin_commit() {
            tags_of_commit(&self.repository.peeled_tags().await?, reference, None, &[])
        } else {
            vec![short_name(reference.split(['~', '^']).next().unwrap_or_default()).to_owned()]
        };

        let repository = catalog.name();
        for name in names.iter().filter(|name| allow_block(&repository, name, rules).is_none()) {
            if let Some(reason) = denied.get(name) {
                let file = IN_THIS_MIRROR.to_owned();
                let reason = BlockReason::Denied { reason: reason.clone(), file };
                return Err(BlockedRelease::new(Release::tag(&source.url, name), reason).into());
            }
        }
        Ok(())
    }
}

fn allow_block<'r>(repository: &str, tag: &str, rules: &'r ReleaseRules) -> Option<&'r Rule> {
    rules
        .mirror_rule(&Release::tag(repository, tag))
        .filter(|rule| rule.action == RuleAction::Allow)
}

/// The name of a tag or a branch, without the prefixes that git accepts before it.
fn short_name(name: &str) -> &str {
    let prefixes = [TAG_PREFIX, BRANCH_PREFIX, "tags/", "heads/", "origin/"];
    prefixes.iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name)
}
