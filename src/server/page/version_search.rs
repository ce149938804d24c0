//! Finds the version of a catalog that a search names, exactly or by a constraint.

use provender_foundation::version::{
    ModuleConstraints, ModuleVersion, PrereleaseSyntax, Prereleases, VersionConstraints,
};
use provender_mirror::catalog::Repository;
use provender_mirror::{Catalog, Entry, EntryId};

use crate::monitoring::damage::DamagedEntries;
use crate::page::search::OPERATORS;
use crate::page::widgets::{best, newest_first};

/// A version or a tag, with its entry.
pub(super) struct FoundVersion<'c> {
    pub(super) name: String,
    pub(super) entry: &'c Entry,
}

/// The version or tag that equals `text` but for a leading `v`, or else the newest one that meets it as
/// a constraint. A denied or damaged version meets it only if no other does.
pub(super) fn find_version<'c>(
    catalog: &'c Catalog,
    text: &str,
    damaged: &DamagedEntries,
) -> Option<FoundVersion<'c>> {
    if let Some(repository) = catalog.repository() {
        let entry = catalog.get(&EntryId::Source)?;
        return Some(FoundVersion { name: find_tag(repository, entry, text)?.to_owned(), entry });
    }

    let mut entries = newest_first(catalog);
    let is_named = |entry: &&Entry| entry.id().version().is_some_and(|name| is_same(&name, text));
    let entry = entries.iter().copied().find(is_named).or_else(|| {
        entries.retain(|entry| meets(&entry.id(), text));
        best(&entries, damaged)
    })?;
    Some(FoundVersion { name: entry.id().version()?, entry })
}

fn is_same(name: &str, text: &str) -> bool {
    name.trim_start_matches('v') == text.trim_start_matches(['v', 'V'])
}

/// Whether the tools could select `id` for `constraint`, whose rules differ for providers and modules.
fn meets(id: &EntryId, constraint: &str) -> bool {
    match id {
        EntryId::Provider(version) => constraint
            .parse::<VersionConstraints>()
            .is_ok_and(|constraints| constraints.allows(version, Prereleases::ExactOnly)),
        EntryId::Module(version) => module_meets(version, constraint),
        EntryId::Source => false,
    }
}

fn module_meets(version: &ModuleVersion, constraint: &str) -> bool {
    constraint.parse::<ModuleConstraints>().is_ok_and(|constraints| {
        constraints.allows(version) && constraints.is_selectable(version, PrereleaseSyntax::WithV)
    })
}

/// Only a text with an operator is a constraint here, since `v1` is another tag than `v1.0.0`.
fn find_tag<'r>(repository: &'r Repository, entry: &Entry, text: &str) -> Option<&'r str> {
    let mut tags = repository.tags().into_iter().map(|(tag, _)| tag);
    if !text.starts_with(OPERATORS) {
        return tags.find(|tag| is_same(tag, text));
    }

    tags.filter(|tag| tag.parse().is_ok_and(|version| module_meets(&version, text)))
        .min_by_key(|tag| entry.tags().denied.contains_key(*tag))
}
