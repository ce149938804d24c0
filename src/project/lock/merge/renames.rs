//! Follows the calls that a side has renamed, so that the other side's change reaches the new name.
//! Has no I/O.

use std::collections::BTreeMap;

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::CallKey;
use provender_packages::report::module_fact;

use crate::lock::merge::entries::Entry;
use crate::lock::merge::stages::Stages;

pub(super) type ModuleEntries = BTreeMap<CallKey, LockedModule>;

/// Gives the base and the other side an entry under each new name, if that side has changed the entry
/// under the old one. The old name stays, since the merged configuration may still have it.
pub(super) fn follow_renames(mut stages: Stages<ModuleEntries>) -> Stages<ModuleEntries> {
    let by_ours = changes_for_new_names(&stages.base, &stages.ours, &stages.theirs);
    let by_theirs = changes_for_new_names(&stages.base, &stages.theirs, &stages.ours);

    for (key, changed) in by_ours {
        stages.base.insert(key.clone(), stages.ours[&key].clone());
        stages.theirs.insert(key, changed);
    }
    for (key, changed) in by_theirs {
        stages.base.insert(key.clone(), stages.theirs[&key].clone());
        stages.ours.insert(key, changed);
    }
    stages
}

/// The entries that `other` has changed, by the names that `renaming` has given to their calls.
///
/// A call counts as renamed if its key is gone, and a new key has its entry. If several keys may be the
/// old one, `other` must have changed them alike.
fn changes_for_new_names(
    base: &ModuleEntries,
    renaming: &ModuleEntries,
    other: &ModuleEntries,
) -> ModuleEntries {
    let mut gone = BTreeMap::<_, Vec<_>>::new();
    for (key, entry) in base.iter().filter(|(key, _)| !renaming.contains_key(*key)) {
        gone.entry(entry.source.as_str()).or_default().push((key, entry));
    }

    let mut changes = ModuleEntries::new();
    for (key, entry) in renaming {
        if base.contains_key(key) || other.contains_key(key) {
            continue;
        }

        let of_source = gone.get(entry.source.as_str()).into_iter().flatten();
        let mut old_keys: Vec<_> =
            of_source.filter(|(_, old)| old.has_same_pin(entry)).map(|(old, _)| *old).collect();

        // The calls inside a renamed module keep their own names.
        let longest = old_keys.iter().map(|old| common_names(old, key)).max();
        old_keys.retain(|old| Some(common_names(old, key)) == longest);

        let mut current = old_keys.iter().map(|old| other.get(*old));
        if let Some(Some(changed)) = current.next()
            && !changed.has_same_pin(entry)
            && current.all(|next| next == Some(changed))
        {
            changes.insert(key.clone(), changed.clone());
        }
    }
    changes
}

/// How many names both keys end with.
fn common_names(one: &CallKey, other: &CallKey) -> usize {
    let pairs = one.rsplit('.').zip(other.rsplit('.'));
    pairs.take_while(|(one, other)| one == other).count()
}

/// A sentence for each change of a side whose call is gone, if the other side has a new call of that
/// source with another pin. That may be a rename which cannot be told. `merged` has the entries of the
/// calls in the merged configuration.
pub(super) fn describe_lost_changes(
    stages: &Stages<ModuleEntries>,
    merged: &ModuleEntries,
) -> Vec<String> {
    let mut sentences = Vec::new();
    for side in [&stages.ours, &stages.theirs] {
        let is_new = |key: &CallKey| !stages.base.contains_key(key) && !side.contains_key(key);
        let new_calls: Vec<_> = merged.iter().filter(|(key, _)| is_new(key)).collect();

        for (key, lost) in side.iter().filter(|(key, _)| !merged.contains_key(*key)) {
            if stages.base.get(key).is_some_and(|old| old.has_same_pin(lost)) {
                continue;
            }

            for (new_key, kept) in &new_calls {
                if kept.source == lost.source && !kept.has_same_pin(lost) {
                    let module = module_fact(lost.source.as_str(), None, "").subject;
                    let [kept, lost] = kept.pins(lost);
                    sentences.push(format!(
                        "a side has locked {module} at {lost} for the call `{key}`, which is gone; the new call `{new_key}` has {kept}"
                    ));
                }
            }
        }
    }
    sentences
}
