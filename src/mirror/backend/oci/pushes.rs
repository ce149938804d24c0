//! [`OwnPushes`]: what this process has pushed to tags, since a registry may show that late.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use provender_foundation::address::OciRepository;
use provender_foundation::hash::Sha256Digest;

use crate::backend::oci::tags::is_catalog_tag;

/// After this time, a tag that differs from our push was changed by somebody else.
const MAX_LAG: Duration = Duration::from_mins(5);

/// A repository, and one of its tags.
pub(super) type TagId = (OciRepository, String);

/// For each tag, the pushes that the registry has not shown yet, oldest first.
#[derive(Debug, Default)]
pub(super) struct OwnPushes(Mutex<BTreeMap<TagId, Vec<(Sha256Digest, Instant)>>>);

impl OwnPushes {
    pub(super) fn record(&self, tag: TagId, digest: Sha256Digest) {
        self.0.lock().entry(tag).or_default().push((digest, Instant::now()));
    }

    pub(super) fn forget(&self, tag: &TagId) {
        self.0.lock().remove(tag);
    }

    /// The digest of our last push to `tag`, if the registry is behind by showing `shown`.
    pub(super) fn pending(&self, tag: &TagId, shown: Option<Sha256Digest>) -> Option<Sha256Digest> {
        let mut tags = self.0.lock();
        let pushes = tags.get(tag)?;
        let (last, time) = *pushes.last()?;
        if shown == Some(last) || time.elapsed() > MAX_LAG {
            tags.remove(tag);
            return None;
        }

        // Another writer's catalog must never be overlooked. If it is only an old one, the
        // compare-and-swap repeats until ours shows. All other tags follow from the catalogs.
        let is_foreign = shown.is_some_and(|shown| pushes.iter().all(|(own, _)| *own != shown));
        (!is_foreign || !is_catalog_tag(&tag.1)).then_some(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_push_counts_until_the_registry_shows_it_or_another_catalog() {
        let digest = |number| Sha256Digest([number; 32]);

        for (tag, shown, expected) in [
            ("1.0.0", None, Some(2)),
            ("1.0.0", Some(1), Some(2)),
            ("1.0.0", Some(2), None),
            ("1.0.0", Some(9), Some(2)),
            ("catalog_a", None, Some(2)),
            ("catalog_a", Some(1), Some(2)),
            ("catalog_a", Some(9), None),
        ] {
            let id = ("example.com/acme/net".parse().unwrap(), tag.to_owned());
            let pushes = OwnPushes::default();
            pushes.record(id.clone(), digest(1));
            pushes.record(id.clone(), digest(2));

            assert_eq!(pushes.pending(&id, shown.map(digest)), expected.map(digest), "{tag}");

            pushes.pending(&id, Some(digest(2)));
            assert_eq!(pushes.pending(&id, None), None, "a later deletion is real");
        }
    }
}
