//! Turns an entry that a clean merge has left twice into a conflict between the two. Has no I/O.
//!
//! A side of a conflict can have such an entry, too: in a rebase, one commit may apply cleanly, and the
//! next one conflict.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::lock::merge::entries::Entry;
use crate::lock::merge::stages::{RESTORE_HINT, Stages};

/// The stages of a file, with one entry for each key.
pub(super) struct SplitStages<K, E> {
    pub(super) stages: Stages<BTreeMap<K, E>>,
    /// The keys that a side had twice. Their entries have no ancestor.
    pub(super) repeated: BTreeSet<K>,
}

/// Gives each side one of the entries of a repeated key. Each of `stages` has its first and its second
/// entries, which are equal unless a key is repeated.
///
/// Fails if more than two entries remain, and no version tells which two are the newest.
pub(super) fn split_repeated<K: Ord + Clone + Display, E: Entry>(
    stages: Stages<[BTreeMap<K, E>; 2]>,
) -> Result<SplitStages<K, E>, Diagnostic> {
    let mut repeated = BTreeSet::new();
    for [first, second] in [&stages.base, &stages.ours, &stages.theirs] {
        let differing = first.iter().filter(|(key, entry)| second.get(key) != Some(entry));
        repeated.extend(differing.map(|(key, _)| key.clone()));
    }

    let mut remaining = BTreeMap::new();
    for key in &repeated {
        remaining.insert(key.clone(), two_newest(key, remaining_entries(&stages, key))?);
    }

    let mut stages = stages.map(|[first, _]| first);
    for (key, entries) in remaining {
        stages.base.remove(&key);
        for (side, entry) in
            [(&mut stages.ours, entries.first()), (&mut stages.theirs, entries.last())]
        {
            side.remove(&key);
            side.extend(entry.map(|entry| (key.clone(), entry.clone())));
        }
    }
    Ok(SplitStages { stages, repeated })
}

/// The distinct entries that the sides have for `key`, without those that one has replaced or removed.
fn remaining_entries<K: Ord, E: Entry>(stages: &Stages<[BTreeMap<K, E>; 2]>, key: &K) -> Vec<E> {
    let [base, ours, theirs] = [&stages.base, &stages.ours, &stages.theirs]
        .map(|stage| -> Vec<&E> { stage.iter().filter_map(|entries| entries.get(key)).collect() });

    let mut remaining = Vec::new();
    for &entry in ours.iter().chain(&theirs) {
        let is_dropped =
            base.contains(&entry) && !(ours.contains(&entry) && theirs.contains(&entry));
        if !is_dropped && !remaining.contains(entry) {
            remaining.push(entry.clone());
        }
    }
    remaining
}

fn two_newest<E: Entry>(key: &impl Display, mut entries: Vec<E>) -> Result<Vec<E>, Diagnostic> {
    while entries.len() > 2 {
        let is_beaten_twice =
            |entry: &E| entries.iter().filter(|other| other.is_newer_than(entry)).count() >= 2;
        let Some(oldest) = entries.iter().position(is_beaten_twice) else {
            let message =
                format!("the two sides have {} different entries for `{key}`", entries.len());
            return Err(ErrorKind::Local.error(message).hint(RESTORE_HINT));
        };
        entries.remove(oldest);
    }
    Ok(entries)
}
