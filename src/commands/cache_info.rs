//! `provender cache info`.

use crate::commands::cache::Cache;
use crate::commands::context::Context;
use crate::failure::{Diagnostic, ExitCode};
use crate::store::PackageCache;
use crate::ui::{CacheReport, JsonReport, cache_lines, cache_totals};

pub(super) fn run(context: &Context<'_>, cache: &Cache) -> Result<Option<ExitCode>, Diagnostic> {
    let contents = cache.packages.as_ref().map(PackageCache::contents);
    let contents = contents.transpose()?.unwrap_or_default();
    if context.printer.is_json() {
        let report = CacheReport::of(&cache.dir, &contents);
        let report = JsonReport::of_cache("cache info", &report);
        context.printer.json(&report);
    } else {
        let mut lines = cache_lines(&contents);
        lines.push(cache_totals(&cache.dir, &contents));
        context.printer.answer(lines);
    }
    Ok(None)
}
