//! `provender cache verify`.

use crate::cache::{CacheContents, CacheVerification, verify_cache};
use crate::cli::commands::cache::dir::CacheDir;
use crate::cli::output::{CacheReport, JsonReport, Lines, cache_finding_line, cache_totals};
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};

pub(crate) async fn run(
    session: &Session<'_>,
    cache: &CacheDir,
) -> Result<Option<ExitCode>, Diagnostic> {
    let verified = match &cache.packages {
        Some(packages) => verify_cache(packages, session.settings.jobs).await?,
        None => CacheVerification { contents: CacheContents::default(), findings: Vec::new() },
    };
    let failure = verified.failure();
    if session.printer.is_json() {
        let report = CacheReport {
            findings: Some(&verified.findings),
            failure: failure.as_ref(),
            ..CacheReport::new(&cache.dir, &verified.contents)
        };
        let report = JsonReport::from_cache("cache verify", &report);
        session.printer.json(&report);
    } else {
        print_findings(session, cache, &verified);
        if let Some(failure) = &failure {
            session.printer.error(failure);
        }
    }
    Ok(failure.map(|failure| failure.exit_code()))
}

fn print_findings(session: &Session<'_>, cache: &CacheDir, verified: &CacheVerification) {
    let mut lines: Lines = verified.findings.iter().map(cache_finding_line).collect();
    if verified.findings.is_empty() {
        let totals = cache_totals(&cache.dir, &verified.contents);
        lines.push(format!("no problems found: {totals}"));
    }
    session.printer.output(lines);
}
