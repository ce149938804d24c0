//! The reports and the questions of `mirror` and its subcommands.

use futures_util::future::BoxFuture;
use jiff::tz::Offset;

use provender_foundation::address::short_source;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::task::run_blocking;
use provender_mirror::catalog::{Provenance, ReleaseSource};
use provender_mirror::list::{ListedEntry, Listing};
use provender_mirror::{
    AdoptedProvider, ExportReport, PruneReport, ReceiptReport, Status, UpdateReport,
};
use provender_packages::report::{Summary, format_bytes, pluralize};
use provender_protocols::login::LoginDialog;
use provender_protocols::signature::Verdict;
use provender_server::SettingsReport;

use crate::output::abbreviation::{is_verbose, join_at_most};
use crate::output::changes::describe_verdict;
use crate::output::lines::Lines;
use crate::output::table::{Detail, Table, shows_everything};
use crate::output::text::omitted::{omitted_lines, skipped_match_lines};
use crate::output::text::summary::{SummaryFormat, plan_lines, update_lines};
use crate::output::wrap::message_lines;
use crate::output::{Printer, Report, TerminalDialog, format_list, stdout_width};

/// The column header for the day on which a version was last requested. A catalog keeps one such
/// date for both `mirror` runs and downloads from `serve`.
const DATE_HEADER: &str = "mirrored/served";

impl Report for UpdateReport {
    fn replaces_changes(&self) -> bool {
        self.dry_run
    }

    fn print_text(&self, printer: &Printer) {
        if self.dry_run {
            printer.result(adopted_lines("would adopt", &self.adopted));

            // If the run would only adopt packages, the table of the plan would have no rows.
            let Summary { packages, modules, .. } = &self.summary;
            if self.adopted.is_empty() || !packages.is_empty() || !modules.is_empty() {
                printer.output(plan_lines(&self.summary));
            }
        }
    }

    fn print_summary(&self, printer: &Printer) {
        // For a dry run, `print_text` has already listed the adopted packages.
        if !self.dry_run {
            printer.summary(adopted_lines("adopted", &self.adopted));
        }

        if let Some(matches) = self.matches {
            printer.summary(skipped_match_lines(matches));
        }

        // A run that only records rules or adopts packages prints no totals, since they would all
        // be zero.
        let Summary { packages, modules, policy, .. } = &self.summary;
        let is_empty = packages.is_empty() && modules.is_empty() && policy.is_empty();
        if is_empty && self.changes_rules && self.summary.failures.is_empty() {
            let verb = if self.dry_run { "would record" } else { "recorded" };
            printer.summary(omitted_lines(&self.omitted));
            printer.summary(format!("{verb} the rules; they change no stored version"));
        } else if self.adopted.is_empty() || !is_empty {
            printer.summary(update_lines(&self.summary, &self.omitted));
        } else {
            printer.summary(omitted_lines(&self.omitted));
        }

        if self.has_unresolved_modules {
            printer.note("note: new modules may require more providers and modules");
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        let failures = self.summary.errors().chain(self.omitted.errors());
        failures.chain(&self.difference).cloned().collect()
    }
}

impl Report for Listing {
    fn print_text(&self, printer: &Printer) {
        printer.result(mirror_lines(&self.entries));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.summary.failures.clone()
    }
}

impl Report for PruneReport {
    fn print_text(&self, printer: &Printer) {
        if self.kept_adopted > 0 {
            let versions = pluralize(self.kept_adopted, "adopted version");
            printer.note(&format!(
                "note: keeping {versions} that others may use; to remove such versions, pass `--include-adopted`"
            ));
        }

        printer.note_result(kept_lines(self));

        let Listing { entries, summary } = &self.listing;
        if entries.is_empty() {
            return printer.summary(SummaryFormat::Packages.lines(summary));
        }

        // If the user had to confirm, `confirm_prune` has already shown this table.
        if self.dry_run {
            printer.output(prune_lines(entries));
        } else if !self.was_shown {
            printer.summary(prune_lines(entries));
        }

        // The entries have their status from before the run, so an unlisted one was pruned earlier.
        let deleted = entries.iter().filter(|entry| !entry.status.is_listed()).count();
        if deleted < entries.len() {
            printer.summary(SummaryFormat::Packages.lines(summary));
        }
        if deleted > 0 {
            let verb = if self.dry_run { "would delete" } else { "deleted" };
            let versions = pluralize(deleted, "version");
            printer.summary(format!("{verb} the files of {versions} pruned earlier"));
        }

        if self.keeps_files {
            printer.note(
                "note: pruned files stay until a prune after the grace period; to delete them at once, pass `--grace 0d`",
            );
        }
        if self.needs_allow_empty {
            printer.note("note: nothing would remain in the mirror, so this needs `--allow-empty`");
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.listing.summary.failures.iter().chain(&self.difference).cloned().collect()
    }
}

/// Says which unused versions stay for lack of evidence, and for whom.
fn kept_lines(report: &PruneReport) -> Vec<String> {
    let list = |names: &[String]| sanitize_server_text(&join_at_most(names, 5));

    let mut lines = Vec::new();
    for (name, versions) in &report.kept_for {
        let name = sanitize_server_text(name);
        lines.push(format!(
            "note: keeping for `{name}`, which this run has not read: {}",
            list(versions)
        ));
    }
    if report.lacks_remote {
        lines.push("note: a name without a host was recorded without a git remote, so it may be another team's".to_owned());
    }
    if !report.kept_for.is_empty() {
        lines.push("note: to remove such versions, prune where they are required, or pass `--unused-for 90d`".to_owned());
    }
    if !report.kept_withdrawn.is_empty() {
        let versions = list(&report.kept_withdrawn);
        lines.push(format!("note: keeping what its origin has withdrawn or changed: {versions}"));
    }

    lines
}

impl Report for ExportReport {
    /// Standard output has only the digest, for scripts.
    fn print_text(&self, printer: &Printer) {
        let Self { file, contents } = self;
        printer.note_result(omitted_lines(&contents.omitted));

        let packages = pluralize(contents.provider_packages, "provider package");
        let modules = pluralize(contents.modules, "module");
        let size = format_bytes(contents.bytes);
        let description = match (contents.provider_packages, contents.modules) {
            (0, 0) => "no packages; import it for its denials and dates".to_owned(),
            (_, 0) => format!("{packages} ({size})"),
            (0, _) => format!("{modules} ({size})"),
            (_, _) => format!("{packages} and {modules} ({size})"),
        };
        printer.note_result([format!("wrote `{file}` with {description}")]);
        printer.output(contents.digest.as_str());
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.contents.omitted.errors().cloned().collect()
    }
}

impl Report for ReceiptReport {
    fn print_text(&self, printer: &Printer) {
        if let Some(receipt) = &self.receipt {
            printer.json_line(receipt);
        }

        if let Some(file) = &self.file {
            let packages = pluralize(self.packages, "package");
            printer.summary(format!("wrote `{file}`, which lists {packages}"));
        }
    }
}

impl Report for SettingsReport {
    fn print_text(&self, printer: &Printer) {
        printer.output(self.content.lines().collect::<Lines>());

        if self.has_repositories {
            printer.note(
                "a web server cannot serve the mirror's git repositories to git; use `provender \
                 serve` or `provender install --mirror URL`",
            );
        }
    }
}

/// Lists the versions that `mirror prune` is about to remove, even with `--quiet` or `--json`, and
/// asks for confirmation.
pub(crate) fn confirm_prune(
    printer: &Printer,
    entries: &[ListedEntry],
) -> BoxFuture<'static, bool> {
    printer.prompt_details(&prune_lines(entries));

    let versions = pluralize(entries.len(), "version");
    confirm(printer, format!("Remove {versions} from the mirror? [y/N]"))
}

/// Lists the entries that `mirror delete` is about to delete, and asks for confirmation.
pub(crate) fn confirm_delete(
    printer: &Printer,
    entries: &[ListedEntry],
) -> BoxFuture<'static, bool> {
    printer.prompt_details(&mirror_lines(entries));

    let question = if entries.iter().any(|entry| entry.published) {
        "Delete this version? It cannot be published again. [y/N]"
    } else {
        "Delete the files of this package? [y/N]"
    };
    confirm(printer, question.to_owned())
}

/// Asks whether an export has the expected digest.
pub(crate) fn confirm_digest(printer: &Printer, digest: Sha256Digest) -> BoxFuture<'static, bool> {
    let question = format!("Did `mirror export` print sha256:{digest}? Enter `yes` to import it:");
    confirm(printer, question)
}

/// Asks the user a yes-or-no question. The end of input counts as "no".
pub(super) fn confirm(printer: &Printer, question: String) -> BoxFuture<'static, bool> {
    let dialog = TerminalDialog { printer: printer.clone() };

    Box::pin(async move {
        let input = run_blocking(move || dialog.prompt(&question)).await;
        input.is_ok_and(|input| matches!(input.trim().to_lowercase().as_str(), "y" | "yes"))
    })
}

fn adopted_lines(verb: &str, providers: &[AdoptedProvider]) -> Lines {
    let mut lines = Lines::default();
    for AdoptedProvider { address, packages, external, size } in providers {
        let packages = pluralize(*packages, "provider package");
        let size = format_bytes(*size);
        let external =
            if *external == 0 { String::new() } else { format!(", {external} external") };
        lines.push(format!("{verb} {packages} of `{address}` ({size}{external})"));
    }

    lines
}

/// A table of the mirrored entries that clients see, and a table of the releases from
/// `provender publish`. A sentence follows for each entry that is deprecated or hidden from
/// clients.
fn mirror_lines(entries: &[ListedEntry]) -> Lines {
    let (own, mirrored): (Vec<_>, Vec<_>) =
        entries.iter().partition(|entry| entry.provenance.is_some());
    let listed: Vec<_> = mirrored.into_iter().filter(|entry| entry.status.is_listed()).collect();

    let mut lines = Lines::default();
    if own.is_empty() || !listed.is_empty() {
        let table = Detail::fitting_table(|detail| mirrored_table(&listed, detail));
        lines.extend(table.render_fitted(&["address", "version"]));
    }
    if !own.is_empty() {
        if !listed.is_empty() {
            lines.push("");
        }
        let table = Detail::fitting_table(|detail| own_table(&own, detail));
        lines.extend(table.render_fitted(&["address"]));
    }

    let sentences = entries.iter().filter_map(status_sentence);
    lines.extend(sentences.flat_map(|sentence| message_lines("", &sentence, stdout_width())));
    lines
}

/// With `-v` and in a pipe, also says who has published each release, and from where.
fn own_table(entries: &[&ListedEntry], detail: Detail) -> Table {
    let mut headers = vec!["address", "version", "platforms", "size", "published"];
    if shows_everything() {
        headers.extend(["by", "from"]);
    }

    let mut table = Table::new(&headers);
    for entry in entries {
        let Some(Provenance { date, token, source }) = &entry.provenance else { continue };

        let mut cells = Vec::from(content_cells(entry, detail));
        cells.push(Offset::UTC.to_datetime(*date).date().to_string());
        if shows_everything() {
            cells.extend([or_dash(token.as_ref()), source_cell(source)]);
        }
        table.add_row(cells);
    }

    table
}

fn source_cell(source: &ReleaseSource) -> String {
    let mut words = Vec::from_iter(source.moved_from.clone().or(source.repository.clone()));
    words.extend(source.commit.as_ref().map(|commit| commit.short().to_owned()));
    words.extend(source.has_changes.then(|| "(changed)".to_owned()));

    or_dash((!words.is_empty()).then(|| words.join(" ")))
}

/// With `-v` and in a pipe, also says when each entry was signed and requested, and by whom.
fn mirrored_table(listed: &[&ListedEntry], detail: Detail) -> Table {
    let mut headers = vec!["address", "version", "platforms", "size", "verified as"];
    if shows_everything() {
        headers.extend(["signed", DATE_HEADER, "requested by"]);
    }

    let mut table = Table::new(&headers);
    for entry in listed {
        let mut cells = Vec::from(content_cells(entry, detail));
        cells.push(match (&entry.verdict, detail) {
            (Some(Verdict::Signed { expired: true, .. }), Detail::Brief) => {
                "expired key".to_owned()
            }
            (verdict, _) => or_dash(verdict.as_ref().map(verdict_cell)),
        });
        if shows_everything() {
            cells.push(or_dash(entry.signed.map(|time| Offset::UTC.to_datetime(time).date())));
            cells.extend(request_cells(entry));
        }
        table.add_row(cells);
    }

    table
}

/// One line for each entry that `prune` removes from the index files, or whose files it deletes.
fn prune_lines(entries: &[ListedEntry]) -> Lines {
    let table = Detail::fitting_table(|detail| {
        let mut headers = vec!["action", "address", "version", "platforms", "size"];
        let has_requests = detail == Detail::Full;
        if has_requests {
            headers.extend([DATE_HEADER, "requested by"]);
        }

        let mut table = Table::new(&headers);
        for entry in entries {
            let mut cells =
                vec![if entry.status.is_listed() { "remove" } else { "delete" }.to_owned()];
            cells.extend(content_cells(entry, detail));
            cells.extend(has_requests.then(|| request_cells(entry)).into_iter().flatten());
            table.add_row(cells);
        }
        table
    });
    table.render_fitted(&["address", "version"])
}

fn content_cells(entry: &ListedEntry, detail: Detail) -> [String; 4] {
    let platforms: Vec<_> = entry.platforms.iter().map(ToString::to_string).collect();
    let platforms = match (platforms.len(), detail) {
        (0, _) => None,
        (count @ 2.., Detail::Brief) => Some(pluralize(count, "platform")),
        (_, _) => Some(format_list(&platforms)),
    };
    let version = match entry.revisions.as_slice() {
        [] => or_dash(entry.version.as_ref()),
        all if is_verbose() => all.join(", "),
        _ => or_dash(entry.revision_summary.as_ref()),
    };

    [entry.name.clone(), version, or_dash(platforms), format_bytes(entry.size)]
}

fn request_cells(entry: &ListedEntry) -> [String; 2] {
    let required_by: Vec<_> = entry.required_by.iter().cloned().collect();
    let by = if entry.adopted { "(adopted)".to_owned() } else { format_list(&required_by) };
    [or_dash(entry.requested), by]
}

fn status_sentence(entry: &ListedEntry) -> Option<String> {
    let version = entry.version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
    let status = match &entry.status {
        Status::Pruned { at } => format!("pruned since {}", Offset::UTC.to_datetime(*at).date()),
        Status::Listed => format!("deprecated: {}", entry.deprecation.as_ref()?),
        status @ (Status::Denied { .. } | Status::HeldBack { .. }) => status.to_string(),
    };

    Some(format!("`{}`{version} is {status}", short_source(&entry.name)))
}

/// The table cell that says how a package was verified. To save width, a terminal shows the id of a
/// valid signing key only with `-v`.
pub(super) fn verdict_cell(verdict: &Verdict) -> String {
    let is_brief = stdout_width().is_some() && !is_verbose();
    if is_brief && matches!(verdict, Verdict::Signed { expired: false, .. }) {
        return "signed".to_owned();
    }

    describe_verdict(verdict)
}

pub(super) fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}
