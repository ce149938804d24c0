//! How web servers and browsers treat the objects of a mirror (facts/serving 4.3).

use object_store::path::Path as Key;
use object_store::{Attribute, Attributes};

/// How long an object stays the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CacheLifetime {
    /// A package never changes under its name.
    Forever,
    /// Clients see a new version after a minute.
    Minute,
}

/// The type of documents is set because clients check it. Everything else is plain bytes, so that no
/// browser displays it.
pub(crate) fn attributes(key: &Key, lifetime: CacheLifetime) -> Attributes {
    let content_type = match key.extension() {
        Some("json") => "application/json",
        Some("zip") => "application/zip",
        Some(_) | None => "application/octet-stream",
    };
    let cache = match lifetime {
        CacheLifetime::Forever => "max-age=31536000, immutable",
        CacheLifetime::Minute => "max-age=60",
    };
    let values = [(Attribute::ContentType, content_type), (Attribute::CacheControl, cache)];
    Attributes::from_iter(values)
}
