//! Keeps parsed files in memory, so that a run parses each text once.
//!
//! The search for root modules, the choice of their tools and the module walks read the same files,
//! and a package is installed in many directories. The key is the digest of the text, so an entry
//! cannot be stale, and cannot reveal a file that the caller may not read (promise 5).

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Location, Position};
use provender_foundation::hash::Sha256Digest;

use crate::scan::schema::BodySchema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::Content;

/// The maximum total size of the cached files. A parsed file takes up to four times as much memory
/// as its text.
const MAX_TOTAL_BYTES: usize = 16 << 20;

/// The maximum size of a cached file. Larger files are usually generated, and would displace many
/// others.
const MAX_FILE_BYTES: usize = 512 << 10;

static CACHE: Mutex<ParseCache> = Mutex::new(ParseCache::new());

/// The digest of a text, and the address of the schema that selected its content.
type Key = (Sha256Digest, usize);

struct ParseCache {
    contents: BTreeMap<Key, Arc<Content>>,
    bytes: usize,
}

impl ParseCache {
    const fn new() -> Self {
        Self { contents: BTreeMap::new(), bytes: 0 }
    }

    /// Adds an entry, and first clears the cache if it is full. Frequently read files soon return.
    fn insert(&mut self, key: Key, content: Content, bytes: usize) {
        if self.bytes + bytes > MAX_TOTAL_BYTES {
            *self = Self::new();
        }

        self.contents.insert(key, Arc::new(content));
        self.bytes += bytes;
    }
}

/// Frees all parsed files, for a caller that will not read them again.
pub fn clear_parse_cache() {
    *CACHE.lock() = ParseCache::new();
}

/// The entry of a file in the cache, which may be vacant.
pub(super) struct ParseCacheEntry<'f> {
    file: &'f SourceFile,
    key: Key,
}

impl<'f> ParseCacheEntry<'f> {
    /// The cache entry for `file`. `None` if the file is not cached, because it is large or outside
    /// the repository.
    pub(super) fn new(file: &'f SourceFile, schema: &'static BodySchema) -> Option<Self> {
        if file.is_external() || file.text().len() > MAX_FILE_BYTES {
            return None;
        }

        let digest = Sha256Digest::compute(file.text().as_bytes());
        Some(Self { file, key: (digest, std::ptr::from_ref(schema).addr()) })
    }

    /// The content of an earlier file with the same text, with locations in this file.
    pub(super) fn get(&self) -> Option<Content> {
        let content = Arc::clone(CACHE.lock().contents.get(&self.key)?);

        Some(content.with_locations(&|old| {
            self.file.location_at(Position { line: old.line, column: old.column.unwrap_or(1) })
        }))
    }

    /// Stores the content of a file that has no problems.
    pub(super) fn insert(&self, content: &Content) {
        // A snippet would keep the whole text in memory.
        let content = content.with_locations(&|old| Location { snippet: None, ..old.clone() });
        CACHE.lock().insert(self.key, content, self.file.text().len());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_cache_drops_its_entries() {
        let mut cache = ParseCache::new();

        let counts = [1, 2, 3, 4].map(|number| {
            let key = (Sha256Digest::compute(&[number]), 0);
            cache.insert(key, Content::default(), MAX_TOTAL_BYTES / 2);
            cache.contents.len()
        });

        assert_eq!(counts, [1, 2, 1, 2]);
    }
}
