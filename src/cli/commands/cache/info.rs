//! `provender cache info`.

use crate::cache::PackageCache;
use crate::cli::commands::cache::dir::CacheDir;
use crate::cli::output::{CacheReport, JsonReport, cache_lines, cache_totals};
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};

pub(crate) fn run(session: &Session<'_>, cache: &CacheDir) -> Result<Option<ExitCode>, Diagnostic> {
    let contents = cache.packages.as_ref().map(PackageCache::contents);
    let contents = contents.transpose()?.unwrap_or_default();
    if session.printer.is_json() {
        let report = CacheReport::new(&cache.dir, &contents);
        let report = JsonReport::from_cache("cache info", &report);
        session.printer.json(&report);
    } else {
        let mut lines = cache_lines(&contents);
        lines.push(cache_totals(&cache.dir, &contents));
        session.printer.output(lines);
    }
    Ok(None)
}
