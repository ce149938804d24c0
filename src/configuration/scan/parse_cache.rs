//! Keeps parsed files in memory, so that a run parses each text once.
//!
//! The search for root modules, the choice of their tools and the module walks read the same files,
//! and a package is installed in many directories. The key is the digest of the text, so an entry
//! cannot be stale, and cannot reveal a file that the caller may not read (promise 5).

use std::sync::Arc;

use provender_foundation::diagnostic::{Location, Position};
use provender_foundation::hash::Sha256Digest;

use crate::bounded_cache::BoundedCache;
use crate::scan::schema::BodySchema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::Content;

/// The maximum size of a cached file. Larger files are usually generated, and would displace many
/// others.
const MAX_FILE_BYTES: usize = 512 << 10;

/// Counts each file by its text. A parsed file takes up to four times as much memory.
static CACHE: BoundedCache<Key, Arc<Content>> = BoundedCache::new();

/// The digest of a text, and the address of the schema that selected its content.
type Key = (Sha256Digest, usize);

/// Frees all parsed files, for a caller that will not read them again.
pub fn clear_parse_cache() {
    CACHE.clear();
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
        let content = CACHE.get(&self.key)?;

        Some(content.with_locations(&|old| {
            self.file.location_at(Position { line: old.line, column: old.column.unwrap_or(1) })
        }))
    }

    /// Stores the content of a file that has no problems.
    pub(super) fn insert(&self, content: &Content) {
        // A snippet would keep the whole text in memory.
        let content = content.with_locations(&|old| Location { snippet: None, ..old.clone() });
        CACHE.insert(self.key, Arc::new(content), self.file.text().len());
    }
}
