//! The warning about new lock entries that have fewer platforms than those that they replace.
//!
//! A lock file does not say which platform a hash is for, and a warning is not worth a download. So
//! a lost platform has a name only if the package cache has seen its old package.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{Hint, LockSuggestion, Suggestion, hint, warning};
use provender_foundation::hash::HashScheme;
use provender_packages::cache::PackageCache;
use provender_packages::report::{Action, PackageOutcome, format_names, pluralize};

use crate::roots::configured_root::ConfiguredRoot;

/// A written lock entry that has fewer platforms than the one that it has replaced.
#[derive(Clone)]
pub(super) struct ShrunkEntry {
    addr: ProviderAddr,
    new: Arc<ProviderLock>,
    /// Differs from `addr` if the lock file has moved to the other tool.
    old_addr: ProviderAddr,
    old: Arc<ProviderLock>,
    /// The platforms that the run has locked.
    locked: BTreeSet<Platform>,
    /// The platforms for which the new version has no package.
    unpublished: BTreeSet<Platform>,
}

impl ShrunkEntry {
    /// `None` unless `new` has fewer platforms than `old`. `outcomes` are those of the root module.
    pub(super) fn new(
        (old_addr, old): (&ProviderAddr, &Arc<ProviderLock>),
        (addr, new): (&ProviderAddr, &Arc<ProviderLock>),
        outcomes: &[PackageOutcome],
    ) -> Option<Self> {
        let platforms = |actions: &[Action]| {
            let own = outcomes.iter().filter(|outcome| outcome.id.addr == *addr);
            let matching = own.filter(|outcome| actions.contains(&outcome.action));
            matching.map(|outcome| outcome.id.platform.clone()).collect()
        };

        (count_platforms(new) < count_platforms(old)).then(|| Self {
            addr: addr.clone(),
            new: Arc::clone(new),
            old_addr: old_addr.clone(),
            old: Arc::clone(old),
            locked: platforms(&[Action::Locked, Action::Installed, Action::Kept]),
            unpublished: platforms(&[Action::Skipped]),
        })
    }

    /// Whether `locked` has every platform of the new entry. A registry may add hashes for others.
    fn knows_new_platforms(&self) -> bool {
        self.locked.len() >= count_platforms(&self.new)
    }

    /// The platforms that only the old entry has; `None` unless all of them are known.
    fn lost_platforms(&self, cache: &PackageCache) -> Option<Vec<Platform>> {
        let known = cache.locked_platforms(&self.old_addr, &self.old.version, &self.old.hashes);
        let known = known.inspect_err(|error| tracing::info!("{error}")).ok()?;

        let count = count_platforms(&self.old) - count_platforms(&self.new);
        let lost: Vec<_> = known.into_keys().filter(|old| !self.locked.contains(old)).collect();
        (self.knows_new_platforms() && lost.len() >= count).then_some(lost)
    }

    /// Names the `lost` platforms, or else those that are left.
    fn describe(&self, lost: Option<&[Platform]>) -> String {
        let release = format!("`{}` {}", self.addr, self.new.version);
        if let Some(lost) = lost {
            return format!(
                "{release} lacks {}",
                format_names(lost.iter().map(ToString::to_string))
            );
        }

        let left = if self.knows_new_platforms() && !self.locked.is_empty() {
            format_names(self.locked.iter().map(ToString::to_string))
        } else {
            count_platforms(&self.new).to_string()
        };
        let before = pluralize(count_platforms(&self.old), "platform");
        format!("{release} has {left} instead of {before}")
    }
}

fn count_platforms(lock: &ProviderLock) -> usize {
    lock.count_hashes(HashScheme::H1)
}

/// Warns once about all `entries`. Reads the `cache`, which blocks the thread.
pub(super) fn warn_about_lost_platforms(
    entries: &[(&ConfiguredRoot<'_>, ShrunkEntry)],
    cache: Option<&PackageCache>,
) {
    let mut roots_by_loss = BTreeMap::<String, Vec<&String>>::new();
    let mut hints = Vec::new();
    for (root, entry) in entries {
        let lost = cache.and_then(|cache| entry.lost_platforms(cache));
        roots_by_loss.entry(entry.describe(lost.as_deref())).or_default().extend(&root.name);
        hints.extend(remedy(root, entry, lost.as_deref()));
    }
    if roots_by_loss.is_empty() {
        return;
    }

    let losses = roots_by_loss.into_iter().map(|(loss, roots)| {
        if roots.is_empty() { loss } else { format!("{loss} (in {})", format_names(roots)) }
    });
    let losses = losses.collect::<Vec<_>>().join("; ");
    warning!("the new lock entries lack platforms that the old ones had: {losses}")
        .with_hints(Hint::merge(hints))
        .warn();
}

/// How to get the `lost` platforms back. `None` if the new version has no package for any of them.
fn remedy(
    root: &ConfiguredRoot<'_>,
    entry: &ShrunkEntry,
    lost: Option<&[Platform]>,
) -> Option<Hint> {
    if root.project_platforms.is_some() {
        return Some(hint!(
            "new entries get the `platforms` of `provender.hcl`, so add any that you need there, and run ",
            Suggestion::lock()
        ));
    }

    // The wording differs, so that no merged command has both a placeholder and real platforms.
    let Some(lost) = lost else {
        let lock = LockSuggestion::default().platform(&"OS_ARCH");
        return Some(hint!("run ", lock, " to add a platform"));
    };

    let published = lost.iter().filter(|platform| !entry.unpublished.contains(*platform));
    let lock = published.fold(LockSuggestion::default(), LockSuggestion::platform);
    (!lock.platforms.is_empty()).then(|| hint!("run ", lock, " to add them"))
}
