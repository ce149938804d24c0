//! Writes to stdout and stderr. Each text becomes one line, as described in [`Lines`].

use std::collections::HashMap;
use std::io::{self, Write};
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::ValueEnum;
use indicatif::{MultiProgress, ProgressDrawTarget};
use jiff::Timestamp;
use parking_lot::Mutex;
use serde::Serialize;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::secret::Secret;
use provender_packages::report::{PackageOutcome, PackageRow};

use crate::output::abbreviation::shorten_sources;
use crate::output::bar_target::stderr_target;
use crate::output::changes::PackageChanges;
use crate::output::error_report::ErrorReport;
use crate::output::lines::{Lines, sanitize_json, sanitize_line, sanitize_url};
use crate::output::snippet;
use crate::output::style::{Colour, paint, result_line};
use crate::output::terminal::{stderr_width, stdout_width};
use crate::output::wrap::{message_lines, wrap};

/// How long a repeated warning is suppressed. A server runs for months, so it must warn again.
const WARNING_INTERVAL: Duration = Duration::from_mins(10);
const MAX_REMEMBERED_WARNINGS: usize = 1000;

const DETAIL_INDENT: &str = "  ";

/// How much is printed, from least to most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verbosity {
    /// `-q`: only results and errors.
    Quiet,
    Normal,
    /// `-v`: decisions and requests.
    Verbose,
    /// `-vv`: headers, too.
    Debug,
}

/// The value of `--format`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Text for people
    Text,
    /// One JSON document, even if the command fails
    Json,
    /// A description for a pull request
    Markdown,
    /// A Mermaid flowchart
    Mermaid,
    /// A software bill of materials (SBOM)
    Cyclonedx,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct PrinterOptions {
    pub(crate) verbosity: Verbosity,
    /// Whether stderr is coloured.
    pub(crate) colour: Colour,
    pub(crate) stdout_colour: Colour,
    /// Whether to show progress bars on stderr.
    pub(crate) bars: bool,
    /// The format of results on stdout.
    pub(crate) format: Format,
}

/// Writes all output of the program. Clones share the streams and the state.
///
/// `run` creates the printer from the global options, and the other crates reach it through
/// `Console` and `tracing`. Results go to stdout; notes, warnings and errors go to stderr. Text is
/// masked and escaped unless a method says otherwise. A failed write to stdout does not stop the
/// command, but is kept for [`Self::take_write_error`].
#[derive(Clone)]
pub(crate) struct Printer {
    options: PrinterOptions,
    bars: Option<MultiProgress>,
    stdout: Arc<Mutex<dyn Write + Send>>,
    stderr: Arc<Mutex<dyn Write + Send>>,
    /// The column at which messages on stderr wrap; `None` if stderr is not a terminal.
    stderr_width: Option<usize>,
    has_timestamps: bool,
    write_error: Arc<Mutex<Option<io::Error>>>,
    finished: Arc<Mutex<Vec<PackageRow>>>,
    changes: Arc<Mutex<PackageChanges>>,
    /// The warnings for the JSON document, or the description of a pull request.
    warnings: Arc<Mutex<Vec<String>>>,
    warned: Arc<Mutex<HashMap<String, Instant>>>,
}

impl Printer {
    /// A printer for stdout and stderr of the process.
    pub(crate) fn new(options: PrinterOptions) -> Self {
        let stdout = Mutex::new(io::stdout());
        let stderr = Mutex::new(io::stderr());

        let printer = Self::with_streams(options, Arc::new(stdout), Arc::new(stderr));
        Self { stderr_width: stderr_width(), ..printer }
    }

    /// A printer that writes to the given streams, and does not wrap messages on `stderr`.
    pub(crate) fn with_streams(
        options: PrinterOptions,
        stdout: Arc<Mutex<dyn Write + Send>>,
        stderr: Arc<Mutex<dyn Write + Send>>,
    ) -> Self {
        // Log lines would interrupt the bars.
        let bars = options.bars && options.verbosity == Verbosity::Normal;

        Self {
            options,
            bars: bars.then(|| MultiProgress::with_draw_target(stderr_target())),
            stdout,
            stderr,
            stderr_width: None,
            has_timestamps: false,
            write_error: Arc::default(),
            finished: Arc::default(),
            changes: Arc::default(),
            warnings: Arc::default(),
            warned: Arc::default(),
        }
    }

    /// A printer for a log: each message on stderr is one line that starts with the time.
    pub(crate) fn with_timestamps(&self) -> Self {
        Self { has_timestamps: true, stderr_width: None, ..self.clone() }
    }

    /// A copy of this printer that writes results to stderr instead of stdout.
    pub(crate) fn with_output_on_stderr(&self) -> Self {
        Self { stdout: Arc::clone(&self.stderr), ..self.clone() }
    }

    pub(crate) fn verbosity(&self) -> Verbosity {
        self.options.verbosity
    }

    pub(crate) fn format(&self) -> Format {
        self.options.format
    }

    /// The container for progress bars, if they are enabled.
    pub(crate) fn bars(&self) -> Option<&MultiProgress> {
        self.bars.as_ref()
    }

    /// Hides the progress bars, or shows them again.
    pub(crate) fn show_bars(&self, show: bool) {
        let Some(bars) = &self.bars else { return };
        if let Err(error) = bars.clear() {
            tracing::debug!("cannot remove the progress bars: {error}");
        }

        let target = if show { stderr_target } else { ProgressDrawTarget::hidden };
        bars.set_draw_target(target());
    }

    /// Prints a result on stdout, even with `-q`.
    pub(crate) fn output(&self, lines: impl Into<Lines>) {
        self.document(&lines.into().to_string());
    }

    /// Like [`Self::output`], for text that people read: names are bold instead of quoted.
    pub(crate) fn result(&self, lines: impl Into<Lines>) {
        let styled = |line: String| result_line(&line, self.options.stdout_colour) + "\n";
        self.document(&lines.into().into_iter().map(styled).collect::<String>());
    }

    /// Like [`Self::result`], for sentences, which wrap in a terminal.
    pub(crate) fn sentences(&self, lines: impl Into<Lines>) {
        let width = stdout_width();
        let wrapped = lines.into().into_iter().flat_map(|line| wrap(&sanitize_line(&line), width));
        self.result(wrapped.collect::<Lines>());
    }

    /// Like [`Self::sentences`], and shortens their addresses.
    pub(crate) fn messages(&self, lines: impl IntoIterator<Item = String>) {
        let width = stdout_width();
        let wrapped = lines.into_iter().flat_map(|line| message_lines("", &line, width));
        self.result(wrapped.collect::<Lines>());
    }

    /// Records a package change, which [`Self::print_changes`] prints later.
    pub(super) fn record_change(&self, add: impl FnOnce(&mut PackageChanges)) {
        add(&mut self.changes.lock());
    }

    /// Whether the recorded changes move a module to another major version.
    pub(super) fn has_major_module_change(&self) -> bool {
        self.changes.lock().has_major_module_change()
    }

    /// Prints and clears the recorded package changes on stderr. Prints nothing with `-q`, or with
    /// `-v`, which has already logged each change.
    pub(crate) fn print_changes(&self) {
        let changes = std::mem::take(&mut *self.changes.lock());
        if self.options.verbosity == Verbosity::Normal {
            self.note_result(changes.into_lines());
        }
    }

    /// Prints lines in the style of a result on stderr, unless `-q` is given.
    pub(crate) fn note_result(&self, lines: impl IntoIterator<Item = String>) {
        if self.options.verbosity == Verbosity::Quiet {
            return;
        }

        for line in lines.into_iter().flat_map(|line| message_lines("", &line, self.stderr_width)) {
            self.write_stderr_line(&result_line(&line, self.options.colour));
        }
    }

    /// Prints the JSON document on stdout, with secrets masked.
    pub(crate) fn json(&self, report: &impl Serialize) {
        self.write_json(serde_json::to_string_pretty(report));
    }

    /// Prints a JSON value as one line on stdout, with secrets masked.
    pub(crate) fn json_line(&self, value: &impl Serialize) {
        self.write_json(serde_json::to_string(value));
    }

    fn write_json(&self, document: serde_json::Result<String>) {
        match document {
            Ok(document) => self.document(&format!("{}\n", sanitize_json(&document))),
            Err(error) => self.record_write_error(error.into()),
        }
    }

    /// Prints the summary of a run on stdout, unless `-q` or another format than text is given.
    pub(crate) fn summary(&self, lines: impl Into<Lines>) {
        if self.shows_summary() {
            self.messages(lines.into());
        }
    }

    /// Like [`Self::summary`], for a shell command. It stays on one line, so that it can be pasted.
    pub(crate) fn command(&self, line: &str) {
        if self.shows_summary() {
            self.output(line);
        }
    }

    fn shows_summary(&self) -> bool {
        self.options.verbosity >= Verbosity::Normal && self.options.format == Format::Text
    }

    /// Prints trusted text, such as a man page, on stdout without escaping.
    pub(crate) fn document(&self, text: &str) {
        // A closed pipe means that the reader has stopped reading, which is not an error.
        if let Err(error) = self.without_bars(|| Self::write(&self.stdout, text))
            && error.kind() != io::ErrorKind::BrokenPipe
        {
            self.record_write_error(error);
        }
    }

    fn record_write_error(&self, error: io::Error) {
        *self.write_error.lock() = Some(error);
    }

    /// Remembers a finished package for the JSON document, in case the run is interrupted.
    pub(super) fn record_finished(&self, outcome: &PackageOutcome) {
        if self.options.format == Format::Json {
            self.finished.lock().push(PackageRow::from_provider(outcome));
        }
    }

    /// The packages finished so far, if the output is JSON.
    pub(super) fn take_finished(&self) -> Vec<PackageRow> {
        std::mem::take(&mut *self.finished.lock())
    }

    fn record_warning(&self, text: &str) {
        if !matches!(self.options.format, Format::Json | Format::Markdown) {
            return;
        }

        let mut warnings = self.warnings.lock();
        if warnings.len() < MAX_REMEMBERED_WARNINGS && !warnings.iter().any(|known| known == text) {
            warnings.push(text.to_owned());
        }
    }

    /// The distinct warnings so far, if the output is JSON or Markdown. `-q` does not hide them.
    pub(super) fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.warnings.lock())
    }

    /// The error that prevented a result from being written to stdout, if any.
    pub(crate) fn take_write_error(&self) -> Option<io::Error> {
        self.write_error.lock().take()
    }

    /// Prints a line on stderr, unless `-q` is given.
    pub(crate) fn note(&self, text: &str) {
        if self.options.verbosity >= Verbosity::Normal {
            self.write_stderr_line(&self.message("", &shorten_sources(text)));
        }
    }

    /// Prints the details that the user needs to answer a prompt, on stderr. Like the prompt, they
    /// appear even with `-q`.
    pub(crate) fn prompt_details(&self, lines: &Lines) {
        self.write_stderr_line(lines.to_string().trim_end());
    }

    /// Prints a URL that the user must open on a line of its own on stderr, including its secrets.
    /// Ignores `-q`, because the command cannot continue otherwise.
    pub(crate) fn print_url(&self, url: &str) {
        self.write_stderr_line(&sanitize_url(url));
    }

    /// Prints a question on stderr, without a line break. Hides the progress bars, which would draw
    /// over it.
    pub(crate) fn prompt(&self, question: &str) {
        self.show_bars(false);
        // If stderr fails, there is nowhere to report it.
        drop(Self::write(&self.stderr, &sanitize_line(question)));
    }

    /// Prints a secret that the user asked for, unmasked, on stdout.
    pub(crate) fn print_secret(&self, secret: &Secret) {
        let written = Self::write(&self.stdout, &format!("{}\n", secret.expose()));
        if let Err(error) = written {
            self.record_write_error(error);
        }
    }

    /// Prints a warning on stderr, unless `-q` is given. Repeated warnings, for example from
    /// several root modules, are printed once. Other modules use [`Diagnostic::warn`].
    pub(super) fn warning(&self, message: &str, hints: &[String]) {
        // JSON and a log have one text for each warning.
        let text = &[&[message.to_owned()], hints].concat().join("; ");
        if !self.is_news(text) {
            return;
        }

        if self.has_timestamps {
            return self.write_stderr_line(&self.labelled("warning:", "33", text));
        }

        let mut lines = vec![self.labelled("warning:", "33", message)];
        lines.extend(hints.iter().map(|hint| self.labelled("hint:", "36", hint)));
        self.write_stderr_line(&lines.join("\n"));
    }

    /// Like [`Self::warning`], for a text that asks for nothing.
    pub(super) fn notice(&self, text: &str) {
        if self.is_news(text) {
            self.write_stderr_line(&self.message("note: ", text));
        }
    }

    /// Records a warning, and returns whether to print it.
    fn is_news(&self, text: &str) -> bool {
        self.record_warning(text);

        let mut warned = self.warned.lock();
        if warned.get(text).is_some_and(|printed| printed.elapsed() < WARNING_INTERVAL) {
            return false;
        }

        if warned.len() >= MAX_REMEMBERED_WARNINGS {
            warned.clear();
        }
        warned.insert(text.to_owned(), Instant::now());
        self.options.verbosity > Verbosity::Quiet
    }

    /// Prints an error on stderr: message, causes, a blank line, hints.
    pub(crate) fn error(&self, error: &Diagnostic) {
        self.errors([error]);
    }

    /// Prints one error for each cause on stderr. If there are several, the blank lines stand
    /// between them, so that each hint stays with its error.
    pub(crate) fn errors<'e>(&self, errors: impl IntoIterator<Item = &'e Diagnostic>) {
        let reports = ErrorReport::deduplicate(errors);
        let separator = if reports.len() == 1 { "\n\n" } else { "\n" };

        let texts: Vec<_> =
            reports.iter().map(|report| self.error_text(report, separator)).collect();
        if !texts.is_empty() {
            self.write_stderr_line(&texts.join("\n\n"));
        }
    }

    /// The escaped lines of an error. `separator` precedes its hints.
    fn error_text(&self, report: &ErrorReport, separator: &str) -> String {
        let mut text = self.labelled("error:", "31;1", &report.message);
        for cause in &report.causes {
            text.extend(["\n", &self.message("  caused by: ", cause)]);
        }

        let reason = report.causes.last().unwrap_or(&report.message);
        let mut details = snippet::render(report.snippet.as_ref(), reason);
        for problem in &report.problems {
            let width = self.stderr_width.map(|width| width.saturating_sub(DETAIL_INDENT.len()));
            details.extend(message_lines("", &problem.message, width));
            details.extend(snippet::render(problem.snippet.as_ref(), &problem.message));
        }
        text.extend(details.iter().flat_map(|line| ["\n", DETAIL_INDENT, line]));

        for (index, hint) in report.hints.iter().enumerate() {
            text.push_str(if index == 0 { separator } else { "\n" });
            text.push_str(&self.labelled("hint:", "36", hint));
        }

        text
    }

    /// Prints a decision or request with `-v`, or only with `-vv` if `is_debug`.
    pub(crate) fn detail(&self, text: &str, is_debug: bool) {
        let required = if is_debug { Verbosity::Debug } else { Verbosity::Verbose };
        if self.options.verbosity >= required {
            self.write_stderr_line(&sanitize_line(text));
        }
    }

    /// A message that starts with a label. Only the label is coloured.
    fn labelled(&self, label: &str, colour: &str, text: &str) -> String {
        let painted = paint(label, colour, self.options.colour);
        self.message(&format!("{label} "), text).replacen(label, &painted, 1)
    }

    /// A message for stderr, escaped, on as many lines as the terminal needs.
    fn message(&self, label: &str, text: &str) -> String {
        message_lines(label, text, self.stderr_width).join("\n")
    }

    /// Writes text that has already been escaped.
    fn write_stderr_line(&self, text: &str) {
        let line = if self.has_timestamps {
            format!("{:.3} {text}\n", Timestamp::now())
        } else {
            format!("{text}\n")
        };

        // If stderr fails, there is nowhere to report it.
        drop(self.without_bars(|| Self::write(&self.stderr, &line)));
    }

    fn without_bars<T>(&self, write: impl FnOnce() -> T) -> T {
        match &self.bars {
            Some(bars) => bars.suspend(write),
            None => write(),
        }
    }

    fn write(stream: &Mutex<dyn Write + Send>, text: &str) -> io::Result<()> {
        let mut stream = stream.lock();
        stream.write_all(text.as_bytes())?;
        stream.flush()
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::{ErrorKind, Problems};

    use super::*;
    use crate::output::Table;

    fn capture(options: PrinterOptions, act: impl Fn(&Printer)) -> (String, String) {
        let out = Arc::new(Mutex::new(Vec::new()));
        let err = Arc::new(Mutex::new(Vec::new()));
        let stdout: Arc<Mutex<dyn Write + Send>> = out.clone();
        let stderr: Arc<Mutex<dyn Write + Send>> = err.clone();

        act(&Printer::with_streams(options, stdout, stderr));

        let text = |stream: &Mutex<Vec<u8>>| String::from_utf8(stream.lock().clone()).unwrap();
        (text(&out), text(&err))
    }

    fn options(verbosity: Verbosity, colour: Colour) -> PrinterOptions {
        PrinterOptions {
            verbosity,
            colour,
            stdout_colour: colour,
            bars: false,
            format: Format::Text,
        }
    }

    fn broken() -> Diagnostic {
        let problems = Problems::from_messages(&["line 1", "::error::line 2\nhint: run it"]);
        let cause = ErrorKind::Local.error("it has 2 problems\nhint: forged").caused_by(&problems);
        cause.context("broken").hint("mend it")
    }

    #[test]
    fn quiet_still_prints_results_and_errors() {
        let (out, err) = capture(options(Verbosity::Quiet, Colour::Off), |printer| {
            printer.output("42");
            printer.note("not shown");
            printer.detail("not shown", false);
            printer.warning("not shown", &[]);
            printer.error(&broken());
        });

        assert_eq!(out, "42\n");
        assert!(err.starts_with("error: broken\n"), "{err}");
    }

    #[test]
    fn each_problem_takes_exactly_one_line() {
        let (_, err) = capture(options(Verbosity::Normal, Colour::On), |printer| {
            printer.error(&broken());
        });

        let expected = [
            "\u{1b}[31;1merror:\u{1b}[0m broken",
            "  caused by: it has 2 problems\\nhint: forged",
            "  line 1",
            "  \\u{3a}:error::line 2\\nhint: run it",
            "",
            "\u{1b}[36mhint:\u{1b}[0m mend it",
            "",
        ];
        assert_eq!(err, expected.join("\n"));
    }

    #[test]
    fn untrusted_text_stays_on_one_line_in_every_kind_of_output() {
        let (out, err) = capture(options(Verbosity::Debug, Colour::Off), |printer| {
            let text = "\n::error::forged\n##vso[x]\u{2028}";
            printer.output(text);
            printer.note(text);
            printer.detail(text, true);
            printer.warning(text, &[]);
            printer.print_url(text);
            let mut table = Table::new(&["a"]);
            table.add_row(vec![text.to_owned()]);
            printer.output(table.render());
        });

        for line in out.lines().chain(err.lines()) {
            assert!(!line.trim_start().starts_with("::"), "{out}{err}");
            assert!(!line.contains("##") && !line.contains('\u{2028}'), "{out}{err}");
        }
        assert_eq!((out.lines().count(), err.lines().count()), (3, 4));
    }
}
