//! Selects the entries to evict so that a new package fits.

use std::collections::BTreeMap;
use std::fmt;

use jiff::Timestamp;

use provender_mirror::{Entry, EntryOrigin, Status};
use provender_packages::report::format_bytes;

/// Why a catalog entry must not be evicted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EvictionProtection {
    Published,
    Added,
    /// The version is denied, and evicting its entry would also delete the denial.
    Denied,
    /// The upstream has withdrawn or changed the release, so the mirror may have the only copy.
    ChangedUpstream,
    UpstreamDown,
    /// The upstream did not confirm that it still offers the entry.
    NotOffered,
    InUse,
}

/// A stored entry, with all its platforms or bundles.
#[derive(Debug, Clone, Copy)]
pub(super) struct EvictionCandidate {
    /// The total size of the entry's packages, in bytes.
    pub(super) size: u64,
    pub(super) used: Option<Timestamp>,
    pub(super) protection: Option<EvictionProtection>,
}

/// Why a package does not fit. Sizes are in bytes. Names no package, so any client may see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct InsufficientSpace {
    limit: u64,
    pub(super) needed: u64,
    protected: BTreeMap<EvictionProtection, u64>,
}

/// The position of the next of the `candidates` to evict, which is the least recently used one. `None`
/// once `needed` more bytes fit within `limit`. Fails if evicting all unprotected candidates would not
/// be enough.
pub(super) fn select_eviction(
    candidates: &[EvictionCandidate],
    limit: u64,
    needed: u64,
) -> Result<Option<usize>, InsufficientSpace> {
    if needed + candidates.iter().map(|candidate| candidate.size).sum::<u64>() <= limit {
        return Ok(None);
    }

    let mut evictable = Vec::new();
    let mut protected = BTreeMap::<EvictionProtection, u64>::new();
    for (position, candidate) in candidates.iter().enumerate() {
        match candidate.protection {
            Some(reason) => *protected.entry(reason).or_default() += candidate.size,
            None => evictable.push(position),
        }
    }

    if needed + protected.values().sum::<u64>() > limit {
        return Err(InsufficientSpace { limit, needed, protected });
    }
    Ok(evictable.into_iter().min_by_key(|&position| candidates[position].used))
}

impl EvictionProtection {
    /// The reason not to evict `entry` that its catalog records, if any.
    pub(super) fn from_entry(entry: &Entry) -> Option<Self> {
        if entry.is_published() {
            Some(Self::Published)
        } else if entry.origin() != EntryOrigin::Pulled {
            Some(Self::Added)
        } else if matches!(entry.status(), Status::Denied { .. }) {
            Some(Self::Denied)
        } else if !entry.upstream().is_empty() {
            Some(Self::ChangedUpstream)
        } else {
            None
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Published => "published",
            Self::Added => "added or imported",
            Self::Denied => "denied",
            Self::ChangedUpstream => "withdrawn or changed upstream",
            Self::UpstreamDown => "from an upstream that is down",
            Self::NotOffered => "not available upstream",
            Self::InUse => "in use",
        }
    }
}

impl InsufficientSpace {
    pub(crate) const REMEDY: &'static str =
        "raise `--max-size`, or remove packages with `provender mirror prune`";
}

impl fmt::Display for InsufficientSpace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let limit = format_bytes(self.limit);
        if self.needed > self.limit {
            let needed = format_bytes(self.needed);
            return write!(f, "a package of {needed} is larger than the size limit of {limit}");
        }

        let reasons: Vec<String> = self
            .protected
            .iter()
            .map(|(reason, size)| format!("{} {}", format_bytes(*size), reason.description()))
            .collect();
        let reasons = reasons.join(", ");
        write!(f, "the size limit of {limit} is reached, and these must stay: {reasons}")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use provender_mirror::EntryContents;
    use provender_mirror::catalog::Repository;

    use super::EvictionProtection::{Added, ChangedUpstream, Denied, InUse, UpstreamDown};
    use super::*;

    fn pulled(size: u64, second: i64) -> EvictionCandidate {
        EvictionCandidate {
            size,
            used: Some(Timestamp::from_second(second).unwrap()),
            protection: None,
        }
    }

    fn protected(size: u64, reason: EvictionProtection) -> EvictionCandidate {
        EvictionCandidate { protection: Some(reason), ..pulled(size, 0) }
    }

    #[test]
    fn least_recently_used_entries_are_evicted_until_the_package_fits() {
        for (candidates, needed, expected) in [
            (vec![], 10, Some(None)),
            (vec![pulled(4, 2), pulled(4, 1)], 2, Some(None)),
            (vec![pulled(4, 2), pulled(4, 1)], 3, Some(Some(1))),
            (vec![pulled(4, 2), pulled(4, 1)], 7, Some(Some(1))),
            (vec![pulled(4, 2)], 7, Some(Some(0))),
            (vec![pulled(4, 2), pulled(4, 1)], 11, None),
            (vec![pulled(8, 2), pulled(8, 1)], 0, Some(Some(1))),
            (vec![protected(4, Added), pulled(4, 1)], 6, Some(Some(1))),
            (vec![protected(4, Added), pulled(4, 1)], 7, None),
            (vec![protected(5, InUse), protected(5, UpstreamDown)], 1, None),
        ] {
            let selected = select_eviction(&candidates, 10, needed).ok();
            assert_eq!(selected, expected, "{candidates:?} + {needed}");
        }
    }

    #[test]
    fn shortage_sums_the_sizes_by_reason() {
        let candidates =
            [protected(3, Added), protected(2, InUse), protected(4, Added), pulled(1, 1)];

        let insufficient_space = select_eviction(&candidates, 10, 2).unwrap_err();

        assert_eq!(insufficient_space.protected, BTreeMap::from([(Added, 7), (InUse, 2)]));
    }

    #[test]
    fn entries_that_cannot_be_pulled_again_are_protected() {
        let time = Timestamp::UNIX_EPOCH;
        for (field, value, expected) in [
            ("origin", json!("pulled"), None),
            ("status", json!({ "kind": "pruned", "at": time }), None),
            ("origin", json!("published"), Some(EvictionProtection::Published)),
            ("origin", json!("added"), Some(Added)),
            ("status", json!({ "kind": "denied" }), Some(Denied)),
            ("upstream", json!({ "withdrawn": time }), Some(ChangedUpstream)),
            ("upstream", json!({ "moved_tags": ["v1"] }), Some(ChangedUpstream)),
        ] {
            let contents = EntryContents::Repository(Repository::default());
            let mut entry = json!({ "origin": "pulled", "contents": contents });
            entry[field] = value;
            let entry: Entry = serde_json::from_value(entry).unwrap();

            assert_eq!(EvictionProtection::from_entry(&entry), expected, "{entry:?}");
        }
    }
}
