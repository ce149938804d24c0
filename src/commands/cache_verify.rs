//! `provender cache verify`.

use crate::commands::cache::Cache;
use crate::commands::context::Context;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{VerifiedCache, verify_cache};
use crate::store::CacheContents;
use crate::ui::{CacheReport, JsonReport, Lines, cache_totals, finding_line};

pub(super) async fn run(
    context: &Context<'_>,
    cache: &Cache,
) -> Result<Option<ExitCode>, Diagnostic> {
    let verified = match &cache.packages {
        Some(packages) => verify_cache(packages, context.jobs).await?,
        None => VerifiedCache { contents: CacheContents::default(), findings: Vec::new() },
    };
    let failure = verified.failure();
    if context.printer.is_json() {
        let report = CacheReport {
            findings: Some(&verified.findings),
            failure: failure.as_ref(),
            ..CacheReport::of(&cache.dir, &verified.contents)
        };
        let report = JsonReport::of_cache("cache verify", &report);
        context.printer.json(&report);
    } else {
        show(context, cache, &verified);
        if let Some(failure) = &failure {
            context.printer.error(failure);
        }
    }
    Ok(failure.map(|failure| failure.exit_code()))
}

fn show(context: &Context<'_>, cache: &Cache, verified: &VerifiedCache) {
    let mut lines: Lines = verified.findings.iter().map(finding_line).collect();
    if verified.findings.is_empty() {
        let totals = cache_totals(&cache.dir, &verified.contents);
        lines.push(format!("no problems found: {totals}"));
    }
    context.printer.answer(lines);
}
