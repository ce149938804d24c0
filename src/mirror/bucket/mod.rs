//! A mirror in an object store.

mod content;
mod document_cache;
mod listing;
mod pack;
mod tree;

pub(crate) use tree::Bucket;
