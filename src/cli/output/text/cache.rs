//! The text output of the `cache` commands: entries, totals, findings.

use std::path::Path;

use crate::cache::{CacheContents, CacheFinding, CachedModule, CachedProvider};
use crate::cli::output::lines::Lines;
use crate::cli::output::progress::describe_verdict;
use crate::cli::output::table::Table;
use crate::cli::output::text::source_order::SourceSortKey;
use crate::cli::output::{format_bytes, pluralize};

/// Tables of all cached packages. Empty if there are none.
pub(crate) fn cache_lines(contents: &CacheContents) -> Lines {
    let mut lines = provider_lines(&contents.archives);
    lines.extend(cached_module_lines(&contents.modules));
    lines
}

/// A table of the cached module packages. Empty if there are none.
pub(crate) fn cached_module_lines(modules: &[CachedModule]) -> Lines {
    if modules.is_empty() {
        return Lines::default();
    }
    let mut table = Table::new(&["module source", "package", "files"]);
    let mut rows: Vec<_> = modules.iter().collect();
    rows.sort_by_cached_key(|module| (SourceSortKey::new(&module.source), &module.identity));
    for module in rows {
        table.add_row(vec![
            module.source.clone(),
            module.identity.to_string(),
            format_bytes(module.bytes),
        ]);
    }
    table.render()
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
    let mut table = Table::new(&["address", "version", "platform", "archive", "verification"]);
    for ((id, verdict), entry) in rows {
        table.add_row(vec![
            id.addr.to_string(),
            id.version.to_string(),
            id.platform.to_string(),
            format_bytes(entry.archive_bytes),
            describe_verdict(verdict),
        ]);
    }
    table.render()
}

/// The size and the location of the cache.
pub(crate) fn cache_totals(dir: &Path, contents: &CacheContents) -> String {
    let CacheContents { archives, modules } = contents;
    let packed = archives.iter().map(|entry| entry.archive_bytes).sum();
    let files = archives.iter().map(|entry| entry.unpacked_bytes).sum();
    let modules_suffix = if modules.is_empty() {
        String::new()
    } else {
        let files = modules.iter().map(|module| module.bytes).sum();
        let count = pluralize(modules.len(), "module package");
        format!(", {count} ({})", format_bytes(files))
    };
    format!(
        "{} ({}, unpacked {}){modules_suffix} in `{}`",
        pluralize(archives.len(), "archive"),
        format_bytes(packed),
        format_bytes(files),
        dir.display()
    )
}

/// One line for a problem, with the actual and the expected value.
pub(crate) fn cache_finding_line(finding: &CacheFinding) -> String {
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
        damage.path.display(),
        damage.expected
    )
}
