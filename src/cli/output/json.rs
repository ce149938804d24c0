//! The top level of the JSON document, which is the same for all commands. `cli::json_reference`
//! describes its fields for users.

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

use crate::exit_codes::exit_code;
use crate::output::error_report::ErrorReport;

/// The top-level object of the JSON output. Later versions may add fields, but do not remove any.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Envelope<'a, R: Serialize> {
    /// `1.0`.
    format_version: &'static str,
    /// Such as `mirror prune`; empty if the command line names none.
    command: &'a str,
    /// Depends on the command. If that stopped early, it has the `packages` that were finished and
    /// their `summary`, or is null.
    result: &'a R,
    /// Messages that are on stderr too, unless you pass `--quiet`.
    warnings: Vec<String>,
    /// Empty on success. The first has the exit code of the run.
    errors: Vec<ErrorRow>,
}

impl<'a, R: Serialize> Envelope<'a, R> {
    pub(crate) fn new(
        command: &'a str,
        result: &'a R,
        warnings: Vec<String>,
        errors: &[Diagnostic],
    ) -> Self {
        Self { format_version: "1.0", command, result, warnings, errors: error_rows(errors) }
    }
}

#[derive(Serialize, JsonSchema)]
struct ErrorRow {
    kind: &'static str,
    exit_code: u8,
    message: String,
    /// Outermost first, followed by the problems found in a file.
    causes: Vec<String>,
    hints: Vec<String>,
}

impl ErrorRow {
    /// Splits `error` into the same message, causes and hints as the text output.
    fn new(error: &Diagnostic) -> Self {
        let ErrorReport { message, mut causes, problems, hints, .. } = ErrorReport::new(error);
        causes.extend(problems.into_iter().map(|problem| problem.message));

        let kind = error.kind();
        Self { kind: kind.name(), exit_code: exit_code(kind), message, causes, hints }
    }
}

/// Converts `errors` for JSON. The most severe errors come first, since they explain the exit code.
fn error_rows(errors: &[Diagnostic]) -> Vec<ErrorRow> {
    let kind = ErrorKind::most_severe(errors.iter().map(Diagnostic::kind));
    let (most_severe, others): (Vec<_>, Vec<_>) =
        errors.iter().partition(|error| Some(error.kind()) == kind);

    most_severe.into_iter().chain(others).map(ErrorRow::new).collect()
}
