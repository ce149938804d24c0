//! Shows the progress of a run: bars on a terminal, and with `-v` one line per package. A run over
//! several root modules has a single bar. The changes are collected for the end of the run.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use parking_lot::Mutex;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::Hint;
use provender_packages::report::{
    ModuleOutcome, PackageOutcome, PackageStage, Reporter, format_bytes,
};

use crate::output::changes::{action_verb, describe_verdict};
use crate::output::hints::hint_text;
use crate::output::printer::{Printer, Verbosity};
use crate::output::version_change::move_mark;

/// Draws bars if the printer supports them, and records each finished package.
pub(crate) struct ProgressReporter {
    printer: Printer,
    /// The tool whose default registry is left out of addresses.
    tool: Tool,
    is_recursive: bool,
    bars: Option<ProgressBars>,
    /// The notes that were already printed. Several root modules often cause the same note, which
    /// is repeated only with `-v`.
    printed: Mutex<BTreeSet<String>>,
}

const PACKAGE_TEMPLATE: &str = "{prefix:36} {wide_bar} {bytes:>10}/{total_bytes:<10}";
const UNKNOWN_SIZE_TEMPLATE: &str = "{prefix:36} {spinner} {bytes:>10}";
const STAGE_TEMPLATE: &str = "{prefix:36} {spinner} {msg}";
const TOTAL_TEMPLATE: &str = "{prefix} {wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {eta} left";
const ROOTS_TEMPLATE: &str = "modules of {pos}/{len} root modules {wide_bar} {eta} left";

/// How often the bars are redrawn while no data arrives.
const TICK_INTERVAL: Duration = Duration::from_millis(200);

struct ProgressBars {
    multi: MultiProgress,
    total: ProgressBar,
    planned: AtomicUsize,
    finished: AtomicUsize,
    /// The number of root modules, or 0 unless there are several.
    roots: AtomicUsize,
    /// The number of root modules that wait for packages.
    pending_roots: AtomicUsize,
    active: Mutex<HashMap<PackageId, ProgressBar>>,
}

impl ProgressBars {
    fn new(multi: &MultiProgress) -> Self {
        Self {
            multi: multi.clone(),
            total: ProgressBar::hidden(),
            planned: AtomicUsize::new(0),
            finished: AtomicUsize::new(0),
            roots: AtomicUsize::new(0),
            pending_roots: AtomicUsize::new(0),
            active: Mutex::default(),
        }
    }

    fn show_total(&self, template: &str) {
        self.multi.add(self.total.clone());
        self.total.set_style(style(template));
        self.total.enable_steady_tick(TICK_INTERVAL);
    }

    fn has_roots(&self) -> bool {
        self.roots.load(Ordering::Relaxed) > 0
    }

    fn show_count(&self) {
        let finished = self.finished.load(Ordering::Relaxed);
        let planned = self.planned.load(Ordering::Relaxed);
        let roots = self.roots.load(Ordering::Relaxed);
        let pending = self.pending_roots.load(Ordering::Relaxed);

        self.total.set_prefix(match roots {
            0 => format!("{finished}/{planned} packages"),
            _ => format!("{}/{roots} root modules", roots.saturating_sub(pending)),
        });
    }
}

impl ProgressReporter {
    pub(crate) fn new(printer: Printer, tool: Tool, is_recursive: bool) -> Self {
        let bars = printer.bars().map(ProgressBars::new);
        Self { printer, tool, is_recursive, bars, printed: Mutex::default() }
    }

    /// Whether the lines about single root modules are left out.
    fn is_brief(&self) -> bool {
        self.is_recursive && self.printer.verbosity() < Verbosity::Verbose
    }

    fn with_active_bar(&self, id: &PackageId, update: impl FnOnce(&ProgressBars, &ProgressBar)) {
        let Some(bars) = &self.bars else { return };
        let bar = bars.active.lock().get(id).cloned();
        if let Some(bar) = bar {
            update(bars, &bar);
        }
    }
}

impl Reporter for ProgressReporter {
    fn on_plan(&self, packages: usize) {
        let Some(bars) = &self.bars else { return };
        if bars.has_roots() {
            // The total bar has counted root modules so far, and counts bytes from now on.
            bars.total.reset();
            bars.total.set_length(0);
        }

        bars.planned.store(packages, Ordering::Relaxed);
        bars.show_count();
        bars.show_total(TOTAL_TEMPLATE);
    }

    fn on_root_start(&self, index: usize, total: usize) {
        let Some(bars) = &self.bars else { return };
        if total <= 1 {
            return;
        }

        bars.total.set_length(total as u64);
        bars.total.set_position(index as u64);
        if index == 0 {
            bars.roots.store(total, Ordering::Relaxed);
            bars.show_total(ROOTS_TEMPLATE);
        }
    }

    fn on_root_pending(&self) {
        if let Some(bars) = &self.bars {
            bars.pending_roots.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn on_root_finish(&self) {
        if let Some(bars) = &self.bars {
            bars.pending_roots.fetch_sub(1, Ordering::Relaxed);
            bars.show_count();
        }
    }

    fn on_download_start(&self, id: &PackageId, _: &Path) {
        let Some(bars) = &self.bars else { return };
        if bars.has_roots() {
            // The hidden bar only counts the bytes for the total.
            bars.active.lock().insert(id.clone(), ProgressBar::hidden());
            return;
        }

        let bar = ProgressBar::new_spinner().with_style(style(UNKNOWN_SIZE_TEMPLATE));
        let bar = bars.multi.insert_before(&bars.total, bar);
        bar.set_prefix(short_name(id));
        bar.enable_steady_tick(TICK_INTERVAL);
        bars.active.lock().insert(id.clone(), bar);
    }

    fn on_download_size(&self, id: &PackageId, bytes: u64) {
        self.with_active_bar(id, |bars, bar| {
            let before = bar.length().unwrap_or(0);
            let total = bars.total.length().unwrap_or(0);
            bars.total.set_length(total.saturating_add(bytes).saturating_sub(before));

            bar.set_length(bytes);
            bar.set_style(style(PACKAGE_TEMPLATE));
        });
    }

    fn on_download_progress(&self, id: &PackageId, bytes: u64) {
        self.with_active_bar(id, |bars, bar| {
            bar.inc(bytes);
            bars.total.inc(bytes);
        });
    }

    fn on_download_resume(&self, id: &PackageId, bytes: u64) {
        self.on_download_progress(id, bytes);
        // Bytes kept from an earlier download would distort the estimate of the remaining time.
        self.with_active_bar(id, |bars, _| bars.total.reset_eta());
    }

    fn on_download_restart(&self, id: &PackageId) {
        self.with_active_bar(id, |bars, bar| {
            bars.total.set_position(bars.total.position().saturating_sub(bar.position()));
            bar.set_position(0);
        });
    }

    fn on_upload_start(&self, size: u64) {
        if let Some(bars) = &self.bars {
            bars.total.set_length(size);
            bars.total.set_prefix("uploading");
            bars.show_total(TOTAL_TEMPLATE);
        }
    }

    fn on_upload_progress(&self, sent: u64) {
        if let Some(bars) = &self.bars {
            bars.total.set_position(sent);
        }
    }

    fn on_stage(&self, id: &PackageId, stage: PackageStage) {
        self.with_active_bar(id, |_, bar| {
            bar.set_style(style(STAGE_TEMPLATE));
            bar.set_message(match stage {
                PackageStage::Verifying => "verifying",
                PackageStage::Unpacking => "unpacking",
            });
        });
    }

    fn on_download_end(&self, id: &PackageId) {
        let Some(bars) = &self.bars else { return };

        let bar = bars.active.lock().remove(id);
        if let Some(bar) = bar {
            bar.finish_and_clear();
            bars.multi.remove(&bar);
        }
    }

    fn on_finish(&self, outcome: &PackageOutcome) {
        self.printer.record_finished(outcome);
        self.on_download_end(&outcome.id);
        if let Some(bars) = &self.bars {
            bars.finished.fetch_add(1, Ordering::Relaxed);
            bars.show_count();
        }

        self.printer.record_change(|changes| changes.add_provider(outcome));
        self.printer.detail(&outcome_line(outcome, self.tool), false);
    }

    fn on_locks_discarded(&self, root: Option<&str>) {
        self.printer.record_change(|changes| changes.remove_locked_providers(root));
    }

    fn on_module_change(&self, outcome: &ModuleOutcome) {
        self.printer.record_change(|changes| changes.add_module(outcome, self.is_recursive));
        self.printer.detail(&module_line(outcome), false);
    }

    fn note(&self, text: &str) {
        let is_new = self.printed.lock().insert(text.to_owned());
        if is_new || self.printer.verbosity() >= Verbosity::Verbose {
            self.printer.note(text);
        }
    }

    fn suggest(&self, note: &Hint) {
        self.note(&hint_text(note));
    }

    fn note_in_root(&self, note: &Hint, for_all: Option<&str>) {
        if !self.is_brief() {
            self.suggest(note);
        } else if let Some(text) = for_all {
            self.note(text);
        }
    }
}

impl Drop for ProgressReporter {
    fn drop(&mut self) {
        if let Some(bars) = &self.bars {
            bars.total.finish_and_clear();
        }
    }
}

/// One line with the action, the call and its source.
fn module_line(outcome: &ModuleOutcome) -> String {
    let ModuleOutcome { key, source, previous, action, .. } = outcome;

    let mut words = vec![action_verb(*action).to_owned(), "module".to_owned()];
    words.extend((!key.is_empty()).then(|| format!("`{key}` from")));
    words.push(format!("`{source}`"));
    words.extend(previous.as_ref().map(|previous| format!("{previous} ->")));
    words.extend(outcome.version_label());

    let versions = previous.as_ref().zip(outcome.version_label());
    words.extend(
        versions.and_then(|(old, new)| move_mark(old, &new)).map(|mark| format!("({mark})")),
    );
    words.join(" ")
}

/// One line with the action, the package, its root module, how it was verified, and its size.
fn outcome_line(outcome: &PackageOutcome, tool: Tool) -> String {
    let verb = action_verb(outcome.action);
    let verdict = outcome.verdict.as_ref().map(describe_verdict);

    let size = outcome.size.map(format_bytes);
    let new = outcome.id.version.to_string();
    let mark = outcome.previous.as_ref().and_then(|old| move_mark(&old.to_string(), &new));
    let details: Vec<_> = mark.map(str::to_owned).into_iter().chain(verdict).chain(size).collect();
    let details =
        if details.is_empty() { String::new() } else { format!(" ({})", details.join(", ")) };

    let root = outcome.root.as_ref().map(|root| format!(" in `{root}`")).unwrap_or_default();
    let previous =
        outcome.previous.as_ref().map_or_else(String::new, |version| format!("{version} -> "));

    let PackageId { addr, version, platform } = &outcome.id;
    let addr = addr.for_display(tool);
    format!("{verb} `{addr}` {previous}{version} for `{platform}`{root}{details}")
}

fn short_name(id: &PackageId) -> String {
    format!("{}/{} {} {}", id.addr.namespace(), id.addr.ty(), id.version, id.platform)
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

#[cfg(test)]
mod tests {
    use provender_packages::report::Action;
    use provender_protocols::signature::Verdict;

    use super::*;

    #[test]
    fn templates_are_valid() {
        for template in [
            PACKAGE_TEMPLATE,
            UNKNOWN_SIZE_TEMPLATE,
            STAGE_TEMPLATE,
            TOTAL_TEMPLATE,
            ROOTS_TEMPLATE,
        ] {
            ProgressStyle::with_template(template).unwrap();
        }
    }

    #[test]
    fn outcome_line_shows_action_verdict_and_size() {
        let id = PackageId {
            addr: provender_foundation::address::ProviderAddr::parse_canonical(
                "registry.terraform.io/acme/net",
            )
            .unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let verdict = Verdict::Signed { key_id: "0123456789ABCDEF".to_owned(), expired: false };
        let outcome = PackageOutcome::new(id, Action::Mirrored, Some(verdict), Some(2048));
        let outcome = PackageOutcome {
            previous: "0.9.0".parse().ok(),
            root: Some("envs/prod".to_owned()),
            ..outcome
        };

        assert_eq!(
            outcome_line(&outcome, Tool::Terraform),
            "mirrored `acme/net` 0.9.0 -> 1.0.0 for `linux_amd64` in `envs/prod` (major, signed by 0123456789ABCDEF, 2.0 KiB)"
        );
    }
}
