//! Documents that need no request: those that this run has read or written, and those in packs. Also
//! notes where a new pack would save the next run requests.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::mirror::bucket::pack::{ContentMd5, Pack, content_md5};

/// From this many documents that were in no pack, a directory gets a new one.
const WORTH_PACKING: usize = 8;

/// How many packs are in memory. Each task reads those of one provider.
const PACKS: usize = 32;

/// The size of all documents that are remembered. Views are made from the same records several times
/// while a mirror is filled.
const ROOM: usize = 16 << 20;

#[derive(Debug, Default)]
pub(crate) struct DocumentCache(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// By directory; the oldest leave first.
    packs: BTreeMap<String, (u64, Arc<Pack>)>,
    count: u64,
    recent: HashMap<ContentMd5, Vec<u8>>,
    /// Of all in `recent`.
    size: usize,
    /// The documents that were read but in no pack, by the directory of their pack.
    missed: BTreeMap<String, HashSet<ContentMd5>>,
}

impl DocumentCache {
    /// The pack of a directory, which is read once. Without one, it is empty.
    pub(crate) fn pack(
        &self,
        dir: &str,
        may_exist: bool,
        read: impl FnOnce() -> Option<Vec<u8>>,
    ) -> Arc<Pack> {
        if let Some((_, pack)) = self.state().packs.get(dir) {
            return Arc::clone(pack);
        }
        let bytes = if may_exist { read() } else { None };
        let pack = Arc::new(bytes.map(Pack::parse).unwrap_or_default());
        let mut state = self.state();
        if state.packs.len() >= PACKS {
            let oldest = state.packs.iter().min_by_key(|(_, (at, _))| *at);
            let oldest = oldest.map(|(dir, _)| dir.clone());
            oldest.map(|dir| state.packs.remove(&dir));
        }
        state.count += 1;
        let at = state.count;
        state.packs.insert(dir.to_owned(), (at, Arc::clone(&pack)));
        pack
    }

    /// Remembers a document that this run has read or written.
    pub(crate) fn insert(&self, document: &[u8]) {
        let mut state = self.state();
        if state.size + document.len() > ROOM {
            (state.recent, state.size) = (HashMap::new(), 0);
        }
        if document.len() <= ROOM / 16 {
            let replaced = state.recent.insert(content_md5(document), document.to_owned());
            state.size += if replaced.is_none() { document.len() } else { 0 };
        }
    }

    pub(crate) fn recent(&self, tag: &ContentMd5) -> Option<Vec<u8>> {
        self.state().recent.get(tag).cloned()
    }

    /// Notes that a document is not in the pack of `dir`.
    pub(crate) fn record_miss(&self, dir: &str, tag: ContentMd5) {
        self.state().missed.entry(dir.to_owned()).or_default().insert(tag);
    }

    /// The directories that need a new pack, and what their old ones lack.
    pub(crate) fn take_missed(&self) -> BTreeMap<String, HashSet<ContentMd5>> {
        let mut missed = std::mem::take(&mut self.state().missed);
        missed.retain(|_, tags| tags.len() >= WORTH_PACKING);
        missed
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}
