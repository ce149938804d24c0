//! Describes the differences between a lock file and the new locks of providers.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::{Platform, ProviderAddr};
use crate::lockfile::{Locks, ProviderLock};
use crate::project::roots::RootState;

/// The differences between the lock file of a root module and the locks that `lock` would write.
pub(crate) fn diff_provider_locks(state: &RootState<'_>, new: &Locks) -> Vec<String> {
    let (old, mut changes) = (&state.old_locks, Vec::new());
    if !state.required.lock_path.exists() {
        changes.push("it does not exist".to_owned());
    }
    for (addr, lock) in &new.providers {
        match old.providers.get(addr) {
            None => changes.push(format!("`{addr}` {} is not locked", lock.version)),
            Some(old) => changes.extend(diff_provider(addr, old, lock)),
        }
    }
    changes.extend(describe_missing_hashes(state));
    let obsolete = old.providers.keys();
    let obsolete = obsolete.filter(|addr| !new.providers.contains_key(addr));
    changes.extend(obsolete.map(|addr| format!("`{addr}` is locked for the other tool")));
    if changes.is_empty() {
        changes.push("its formatting differs from what the tool writes".to_owned());
    }
    changes
}

fn diff_provider(addr: &ProviderAddr, old: &ProviderLock, new: &ProviderLock) -> Vec<String> {
    let mut changes = Vec::new();
    if old.version != new.version {
        let (old, new) = (&old.version, &new.version);
        return vec![format!("`{addr}` is locked at {old}, but {new} is the newest")];
    }
    // `3.5` and `3.5.0` are the same in a lock file.
    let (old_text, new_text) = (old.constraints.to_string(), new.constraints.to_string());
    if old_text != new_text {
        changes.push(format!(
            "`{addr}` is locked with the constraints `{old_text}`, but `{new_text}` is required"
        ));
    }
    changes
}

/// The platforms for which the lock file has too few hashes. If a platform is new to the whole root
/// module, it is named once.
fn describe_missing_hashes(state: &RootState<'_>) -> Vec<String> {
    let mut missing = BTreeMap::<Platform, BTreeSet<ProviderAddr>>::new();
    for id in state.would_lock() {
        if state.existing_lock(&id).is_some() {
            missing.entry(id.platform).or_default().insert(id.addr);
        }
    }
    let missing = missing.into_iter().flat_map(|(platform, providers)| {
        if providers.len() == state.required.requirements.len() {
            return vec![format!("hashes for `{platform}` are missing")];
        }
        let describe = |addr| format!("`{addr}` is missing hashes for `{platform}`");
        providers.iter().map(describe).collect()
    });
    missing.collect()
}
