//! The text output of the `cache` commands: entries, totals, findings.

use provender_foundation::diagnostic::{Diagnostic, UserDisplay as _};
use provender_foundation::hash::PackageIdentity;
use provender_packages::cache::{
    CacheFinding, CacheGcReport, CacheListing, CacheLocation, CacheTotals, CacheVerifyReport,
    CachedModule, CachedProvider,
};
use provender_packages::report::{WriteMode, format_bytes, git_revision, pluralize};

use crate::output::abbreviation::{is_verbose, unversioned_source};
use crate::output::lines::Lines;
use crate::output::table::Table;
use crate::output::text::mirror::verdict_cell;
use crate::output::text::source_order::SourceSortKey;
use crate::output::text::summary::plan_lines;
use crate::output::{Printer, Report};

impl Report for CacheLocation {
    fn print_text(&self, printer: &Printer) {
        printer.output(self.directory.display().to_string());
    }
}

impl Report for CacheListing {
    fn print_text(&self, printer: &Printer) {
        printer.output(provider_lines(&self.contents.archives));
        printer.output(cached_module_lines(&self.contents.modules));
        printer.sentences(cache_totals(&self.cache));
    }
}

impl Report for CacheVerifyReport {
    fn print_text(&self, printer: &Printer) {
        if self.findings.is_empty() {
            printer.sentences(format!("no problems found: {}", cache_totals(&self.cache)));
        } else {
            printer.sentences(self.findings.iter().map(cache_finding_line).collect::<Lines>());
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failure.iter().cloned().collect()
    }
}

impl Report for CacheGcReport {
    fn print_text(&self, printer: &Printer) {
        let is_dry_run = self.write_mode == WriteMode::DryRun;
        if is_dry_run {
            if !self.summary.packages.is_empty() {
                printer.output(plan_lines(&self.summary));
            }
            printer.output(cached_module_lines(&self.removed.modules));
        }

        let has_packages = !self.summary.packages.is_empty() || !self.summary.modules.is_empty();
        if has_packages || self.redundant_bytes == 0 {
            self.summary.print_summary(printer);
        }
        if self.redundant_bytes > 0 {
            let verb = if is_dry_run { "would remove" } else { "removed" };
            let size = format_bytes(self.redundant_bytes);
            printer.sentences(format!("{verb} {size} of redundant files"));
        }

        let label = if is_dry_run { "would remain" } else { "remaining" };
        printer.note_result([format!("{label}: {}", cache_totals(&self.cache))]);
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failure.iter().cloned().collect()
    }
}

/// A table of the cached module packages. Empty if there are none.
fn cached_module_lines(modules: &[CachedModule]) -> Lines {
    if modules.is_empty() {
        return Lines::default();
    }

    let mut rows: Vec<_> = modules.iter().collect();
    rows.sort_by_cached_key(|module| (SourceSortKey::new(&module.source), &module.identity));

    let mut table = Table::new(&["module source", "version", "size"]);
    for module in rows {
        table.add_row(vec![
            unversioned_source(&module.source),
            version_cell(module),
            format_bytes(module.bytes),
        ]);
    }

    table.render()
}

/// The tag or commit, or the start of an archive's digest. With `-v`, the whole commit or digest.
fn version_cell(CachedModule { source, identity, .. }: &CachedModule) -> String {
    match identity {
        _ if is_verbose() => identity.to_string(),
        PackageIdentity::Commit(commit) => {
            git_revision(source, Some(commit)).unwrap_or_else(|| commit.short().to_owned())
        }
        PackageIdentity::Archive(digest) => format!("sha256:{}", &digest.to_string()[..7]),
        PackageIdentity::Directory => "-".to_owned(),
    }
}

fn provider_lines(entries: &[CachedProvider]) -> Lines {
    let mut rows: Vec<_> = entries
        .iter()
        .flat_map(|entry| entry.packages.iter().map(move |package| (package, entry)))
        .collect();
    if rows.is_empty() {
        return Lines::default();
    }

    rows.sort_by_key(|((id, _), entry)| (id, entry.digest));
    let mut table = Table::new(&["address", "version", "platform", "size", "verification"]);
    for ((id, verdict), entry) in rows {
        table.add_row(vec![
            id.addr.to_string(),
            id.version.to_string(),
            id.platform.to_string(),
            format_bytes(entry.bytes()),
            verdict_cell(verdict),
        ]);
    }

    table.render()
}

/// The size and the location of the cache.
fn cache_totals(totals: &CacheTotals) -> String {
    let modules_suffix = if totals.modules.is_empty() {
        String::new()
    } else {
        let count = pluralize(totals.modules.len(), "module package");
        format!(", {count} ({})", format_bytes(totals.module_bytes))
    };

    format!(
        "{} (zipped {}, unpacked {}){modules_suffix} in `{}`",
        pluralize(totals.providers, "provider package"),
        format_bytes(totals.archive_bytes),
        format_bytes(totals.unpacked_bytes),
        totals.directory.user_display()
    )
}

/// One line for a problem, with the actual and the expected value.
fn cache_finding_line(finding: &CacheFinding) -> String {
    let packages = finding.packages.iter().map(ToString::to_string);
    let module = finding.module.iter().map(|source| format!("`{source}`"));
    let packages: Vec<String> = packages.chain(module).collect();
    let subject =
        if packages.is_empty() { String::new() } else { format!(" of {}", packages.join(", ")) };

    let damage = &finding.corruption;
    let got = match &damage.actual {
        Some(got) => format!("has `{got}`"),
        None => "is missing or cannot be hashed".to_owned(),
    };

    format!(
        "{}: `{}`{subject} {got}, expected `{}`",
        finding.kind(),
        damage.path.user_display(),
        damage.expected
    )
}
