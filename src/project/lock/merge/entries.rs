//! Merges the entries of a lock file three ways. Has no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ProviderLock};
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::report::compared_revisions;

use crate::lock::merge::stages::Stages;

/// An entry of either lock file.
pub(super) trait Entry: Clone + PartialEq {
    /// Whether both select the same package. Any other difference is no change of version.
    fn has_same_pin(&self, other: &Self) -> bool;
    fn is_newer_than(&self, other: &Self) -> bool;
    /// What tells this entry and `other` apart, for messages.
    fn pins(&self, other: &Self) -> [String; 2];
}

impl Entry for Arc<ProviderLock> {
    fn has_same_pin(&self, other: &Self) -> bool {
        self.version == other.version
    }

    fn is_newer_than(&self, other: &Self) -> bool {
        self.version.is_newer_than(&other.version)
    }

    fn pins(&self, other: &Self) -> [String; 2] {
        [self, other].map(|entry| entry.version.to_string())
    }
}

impl Entry for LockedModule {
    /// A mirror repacks archives, so only commits and hashes count.
    fn has_same_pin(&self, other: &Self) -> bool {
        let commits = self.identity.commit().zip(other.identity.commit());
        self.version == other.version
            && commits.map_or(self.hash == other.hash, |(own, other)| own == other)
    }

    fn is_newer_than(&self, other: &Self) -> bool {
        let versions = self.version.as_ref().zip(other.version.as_ref());
        versions.is_some_and(|(own, other)| own.total_cmp(other).is_gt())
    }

    fn pins(&self, other: &Self) -> [String; 2] {
        let sources = [self, other].map(|entry| (entry.source.as_str(), entry.identity.commit()));
        let [own, others] = compared_revisions(sources);
        [own.unwrap_or_else(|| self.pin()), others.unwrap_or_else(|| other.pin())]
    }
}

/// The result of a merge, as far as the two sides alone decide it.
#[derive(Debug)]
pub(super) struct MergedEntries<K, E> {
    pub(super) chosen: BTreeMap<K, E>,
    /// The entries of the side that has lost, for the case that the merged configuration or a
    /// denial rules out the chosen ones.
    pub(super) alternatives: BTreeMap<K, E>,
    /// The entries that both sides have changed, and not alike.
    pub(super) contested: BTreeSet<K>,
    /// The keys that have taken their alternative. That happens at most once.
    swapped: BTreeSet<K>,
}

impl<K: Ord + Clone, E: Entry> MergedEntries<K, E> {
    /// An entry that only one side has changed takes that change. If both have, the newer version
    /// wins, and a removal wins over both.
    pub(super) fn new(stages: &Stages<BTreeMap<K, E>>) -> Self {
        let is_same = |one: Option<&E>, other: Option<&E>| match one.zip(other) {
            Some((one, other)) => one.has_same_pin(other),
            None => one == other,
        };

        let mut chosen = BTreeMap::new();
        let mut alternatives = BTreeMap::new();
        let mut contested = BTreeSet::new();
        for key in stages.ours.keys().chain(stages.theirs.keys()) {
            let [base, ours, theirs] = stages.get(key);

            let takes_theirs = if is_same(ours, theirs) {
                ours == base
            } else if is_same(ours, base) || is_same(theirs, base) {
                is_same(ours, base)
            } else {
                contested.insert(key.clone());
                theirs.is_none_or(|theirs| ours.is_some_and(|ours| theirs.is_newer_than(ours)))
            };

            let [first, second] = if takes_theirs { [theirs, ours] } else { [ours, theirs] };
            chosen.extend(first.map(|entry| (key.clone(), entry.clone())));
            if second != first {
                alternatives.extend(second.map(|entry| (key.clone(), entry.clone())));
            }
        }
        Self { chosen, alternatives, contested, swapped: BTreeSet::new() }
    }

    /// The alternatives that may still be taken.
    pub(super) fn open_alternatives(&self) -> impl Iterator<Item = (&K, &E)> {
        self.alternatives.iter().filter(|(key, _)| !self.swapped.contains(key))
    }

    pub(super) fn take_alternative(&mut self, key: K) {
        let Some(alternative) = self.alternatives.remove(&key) else { return };
        if let Some(replaced) = self.chosen.insert(key.clone(), alternative) {
            self.alternatives.insert(key.clone(), replaced);
        }
        self.swapped.insert(key);
    }

    /// A sentence for each entry that gives up the change of a side. `name` is its subject.
    pub(super) fn describe_losses(&self, name: impl Fn(&K, &E) -> String) -> Vec<String> {
        let mut sentences = Vec::new();
        for (key, lost) in &self.alternatives {
            let Some(chosen) = self.chosen.get(key).filter(|chosen| !chosen.has_same_pin(lost))
            else {
                continue;
            };

            let name = name(key, chosen);
            let [chosen, lost] = chosen.pins(lost);
            if self.swapped.contains(key) && !self.contested.contains(key) {
                sentences.push(format!("{name} stays at {chosen}: {lost} is ruled out"));
            } else if self.contested.contains(key) {
                sentences
                    .push(format!("both sides have changed {name}: {chosen} wins over {lost}"));
            }
        }
        sentences
    }
}

pub(super) type ProviderEntries = BTreeMap<ProviderAddr, Arc<ProviderLock>>;

impl MergedEntries<ProviderAddr, Arc<ProviderLock>> {
    /// Gives a version that both sides have the hashes of both, less those that one has removed.
    /// Returns the providers for which the sides have the checksums of different builds.
    pub(super) fn merge_hashes(&mut self, stages: &Stages<ProviderEntries>) -> Vec<ProviderAddr> {
        let mut contradictory = Vec::new();
        for (addr, chosen) in &mut self.chosen {
            let [base, Some(ours), Some(theirs)] = stages.get(addr) else { continue };
            if !ours.has_same_pin(theirs) {
                continue;
            }

            let base = base.filter(|base| base.has_same_pin(ours));
            let old = base.map_or(&[][..], |base| &base.hashes);
            let is_changed = |side: &ProviderLock| side.hashes != old;
            if is_changed(ours) && is_changed(theirs) && has_other_checksums(ours, theirs) {
                contradictory.push(addr.clone());
            }

            let is_kept = |hash: &&PackageHash| {
                !old.contains(hash) || (ours.hashes.contains(hash) && theirs.hashes.contains(hash))
            };
            let hashes: BTreeSet<_> =
                ours.hashes.iter().chain(&theirs.hashes).filter(is_kept).cloned().collect();
            Arc::make_mut(chosen).hashes = Vec::from_iter(hashes);
            self.alternatives.remove(addr);
        }
        contradictory
    }

    /// Keeps the change of a version where the other side has moved the provider to `tool`. The
    /// entry is then moved again, at that version.
    pub(super) fn keep_changes_across_move(&mut self, base: &ProviderEntries, tool: Tool) {
        for old in self.contested.clone() {
            let Some(new) = old.with_default_registry(tool) else { continue };
            let Some((moved, changed)) = self.chosen.get(&new).zip(self.alternatives.get(&old))
            else {
                continue;
            };

            let is_only_moved = base.get(&old).is_some_and(|base| base.has_same_pin(moved));
            if !moved.has_same_pin(changed) && (is_only_moved || changed.is_newer_than(moved)) {
                self.chosen.remove(&new);
                self.take_alternative(old);
            }
        }
    }
}

/// A registry publishes all checksums of a release at once. A single one may come from a mirror,
/// which has it only for the platform of that side.
fn has_other_checksums(one: &ProviderLock, other: &ProviderLock) -> bool {
    let [one, other] = [one, other].map(|lock| -> BTreeSet<_> {
        lock.hashes.iter().filter(|hash| hash.scheme() == HashScheme::Zh).collect()
    });
    one.len() > 1 && other.len() > 1 && !one.is_subset(&other) && !other.is_subset(&one)
}

impl<K: Ord + Clone, E: Entry> Stages<BTreeMap<K, E>> {
    /// Adds to the base what both sides have alike. That is all the base that a file with repeated
    /// entries has.
    pub(super) fn with_common_entries(mut self) -> Self {
        let common = self.ours.iter().filter(|(key, entry)| self.theirs.get(key) == Some(entry));
        self.base.extend(common.map(|(key, entry)| (key.clone(), entry.clone())));
        self
    }

    /// The entry in the base, on our side and on theirs.
    pub(super) fn get(&self, key: &K) -> [Option<&E>; 3] {
        [&self.base, &self.ours, &self.theirs].map(|entries| entries.get(key))
    }
}

#[cfg(test)]
mod tests {
    use provender_configuration::lockfile::ProviderLocks;

    use super::*;

    /// The entries for `VERSION HASH...`, or none for `-`.
    fn entries(text: &str) -> ProviderEntries {
        let mut words = text.split(' ');
        let Some(version) = words.next().filter(|word| *word != "-") else {
            return ProviderEntries::new();
        };

        let hashes: Vec<_> = words.collect();
        let text =
            format!("provider \"a.b/c/d\" {{\nversion = \"{version}\"\nhashes = {hashes:?}\n}}\n");
        ProviderLocks::parse(&text, Tool::Terraform).unwrap().providers
    }

    #[test]
    fn merge_is_the_same_from_either_side() {
        for (base, one, other, expected) in [
            ("2.0.0 h1:a", "2.0.0 h1:a h1:b", "1.0.0 h1:c", Some("1.0.0 h1:c")),
            ("1.0.0 h1:a", "1.2.0 h1:b", "1.10.0 h1:c", Some("1.10.0 h1:c")),
            ("-", "1.0.0 h1:a", "-", Some("1.0.0 h1:a")),
            ("1.0.0 h1:a", "-", "1.1.0 h1:b", Some("-")),
            ("1.0.0 h1:a h1:b", "1.0.0 h1:a", "1.0.0 h1:a h1:b h1:c", Some("1.0.0 h1:a h1:c")),
            ("-", "1.0.0 h1:a zh:a", "1.0.0 h1:b zh:b", Some("1.0.0 h1:a h1:b zh:a zh:b")),
            ("1.0.0 zh:a zh:b", "1.0.0 zh:a zh:b", "1.0.0 zh:a zh:c", Some("1.0.0 zh:a zh:c")),
            ("-", "1.0.0 zh:a zh:b", "1.0.0 zh:a zh:c", None),
        ] {
            for [ours, theirs] in [[one, other], [other, one]] {
                let stages =
                    Stages { base: entries(base), ours: entries(ours), theirs: entries(theirs) };

                let mut merged = MergedEntries::new(&stages);
                let is_possible = merged.merge_hashes(&stages).is_empty();

                let chosen = is_possible.then_some(merged.chosen);
                assert_eq!(chosen, expected.map(entries), "{base} to {ours} and {theirs}");
            }
        }
    }
}
