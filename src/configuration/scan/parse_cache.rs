//! Parses files of either syntax, and keeps the results in memory, so that a run parses each text once.
//!
//! The search for root modules, the choice of their tools and the module walks read the same files,
//! and a package is installed in many directories. The key is the digest of the text, so an entry
//! cannot be stale, and cannot reveal a file that the caller may not read (promise 5).

use std::sync::Arc;

use provender_foundation::diagnostic::{Location, Position};
use provender_foundation::hash::Sha256Digest;

use crate::bounded_cache::BoundedCache;
use crate::scan::problem::ConfigProblems;
use crate::scan::schema::BodySchema;
use crate::scan::source_file::SourceFile;
use crate::scan::syntax::Content;
use crate::scan::{json, native};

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

/// Like [`parse`], with the cache for files in the native syntax that have no problems, and are
/// neither large nor outside the repository.
pub(super) fn parse_cached(
    file: &SourceFile,
    schema: &'static BodySchema,
    problems: &mut ConfigProblems,
) -> Content {
    if file.is_json() || file.is_external() || file.text().len() > MAX_FILE_BYTES {
        return parse(file, schema, problems);
    }

    let key = (Sha256Digest::compute(file.text().as_bytes()), std::ptr::from_ref(schema).addr());
    if let Some(content) = CACHE.get(&key) {
        return content.with_locations(&|old| {
            file.location_at(Position { line: old.line, column: old.column.unwrap_or(1) })
        });
    }

    let content = parse(file, schema, problems);
    if problems.is_empty() {
        // A snippet would keep the whole text in memory.
        let kept = content.with_locations(&|old| Location { snippet: None, ..old.clone() });
        CACHE.insert(key, Arc::new(kept), file.text().len());
    }
    content
}

/// Reads a file. Problems are added to `problems`, and the valid rest is returned.
pub(super) fn parse(
    file: &SourceFile,
    schema: &'static BodySchema,
    problems: &mut ConfigProblems,
) -> Content {
    let parse = if file.is_json() { json::read } else { native::parse };
    parse(file, schema, problems)
}
