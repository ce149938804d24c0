//! `provender cache gc`.

use std::time::{Duration, SystemTime};

use clap::Args;

use crate::cache::{CacheGcOutcome, CacheGcRequest, collect_cache_garbage};
use crate::cli::args::parse_size;
use crate::cli::commands::cache::dir::CacheDir;
use crate::cli::output::{CacheReport, JsonReport, cache_totals, cached_module_lines, plan_lines};
use crate::cli::print_summary::report;
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::report::WriteMode;
use crate::settings::parse_age;

#[derive(Debug, Args)]
pub struct CacheGcArgs {
    /// Delete the least recently used packages until the cache is at most SIZE, e.g. `5GiB`
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    pub max_size: Option<u64>,

    /// Delete packages that were not used for this long, e.g. `30d` or `2h`; a number alone means
    /// days
    #[arg(long, value_name = "AGE", value_parser = parse_age)]
    pub unused_for: Option<Duration>,

    /// Print what would be deleted, without deleting anything
    #[arg(long)]
    pub dry_run: bool,
}

impl CacheGcArgs {
    pub(crate) async fn run(
        &self,
        session: &Session<'_>,
        cache: &CacheDir,
    ) -> Result<Option<ExitCode>, Diagnostic> {
        let request = CacheGcRequest {
            max_size: self.max_size,
            max_module_size: None,
            unused_for: self.unused_for,
            now: SystemTime::now(),
            write_mode: if self.dry_run { WriteMode::DryRun } else { WriteMode::Write },
        };
        let outcome = match &cache.packages {
            Some(packages) => collect_cache_garbage(packages, request).await?,
            None => CacheGcOutcome::default(),
        };
        if session.printer.is_json() {
            let cache = CacheReport {
                summary: Some(&outcome.summary),
                ..CacheReport::new(&cache.dir, &outcome.kept)
            };
            let report = JsonReport::from_cache("cache gc", &cache);
            session.printer.json(&report);
            return Ok(None);
        }
        if self.dry_run {
            if !outcome.summary.packages.is_empty() {
                session.printer.output(plan_lines(&outcome.summary));
            }
            let modules = cached_module_lines(&outcome.removed.modules);
            session.printer.output(modules);
        }
        let code = report(session, "cache gc", &outcome.summary);
        let label = if self.dry_run { "would remain" } else { "remaining" };
        let totals = cache_totals(&cache.dir, &outcome.kept);
        session.printer.note(&format!("{label}: {totals}"));
        Ok(code)
    }
}
