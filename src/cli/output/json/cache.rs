//! The package cache in the JSON document.

use std::path::Path;

use serde::Serialize;

use crate::cache::{CacheContents, CacheFinding, CachedModule};
use crate::diagnostic::Diagnostic;
use crate::report::Summary;

/// The result of a `cache` command.
#[derive(Debug, Clone, Copy)]
pub struct CacheReport<'r> {
    pub dir: &'r Path,
    /// The contents at the end of the command.
    pub contents: &'r CacheContents,
    /// The deleted packages. `None` lists the cached packages instead.
    pub summary: Option<&'r Summary>,
    /// The problems, if the command looked for any.
    pub findings: Option<&'r [CacheFinding]>,
    /// The error that the findings lead to.
    pub failure: Option<&'r Diagnostic>,
}

impl<'r> CacheReport<'r> {
    /// A report without summary and findings.
    pub fn new(dir: &'r Path, contents: &'r CacheContents) -> Self {
        Self { dir, contents, summary: None, findings: None, failure: None }
    }
}

#[derive(Debug, Serialize)]
pub(crate) struct JsonCache {
    directory: String,
    archives: usize,
    archive_bytes: u64,
    unpacked_bytes: u64,
    module_bytes: u64,
    modules: Vec<JsonCachedModule>,
}

#[derive(Debug, Serialize)]
struct JsonCachedModule {
    source: String,
    package: String,
    bytes: u64,
}

impl JsonCache {
    pub(crate) fn new(report: &CacheReport<'_>) -> Self {
        let CacheContents { archives, modules } = report.contents;
        Self {
            directory: report.dir.display().to_string(),
            archives: archives.len(),
            archive_bytes: archives.iter().map(|entry| entry.archive_bytes).sum(),
            unpacked_bytes: archives.iter().map(|entry| entry.unpacked_bytes).sum(),
            module_bytes: modules.iter().map(|module| module.bytes).sum(),
            modules: modules.iter().map(JsonCachedModule::new).collect(),
        }
    }
}

impl JsonCachedModule {
    fn new(module: &CachedModule) -> Self {
        Self {
            source: module.source.clone(),
            package: module.identity.to_string(),
            bytes: module.bytes,
        }
    }
}
