//! The top level of the JSON document, which is the same for all commands.

use serde::{Serialize, Serializer};

use crate::cli::output::error_report::ErrorReport;
use crate::diagnostic::Diagnostic;

/// Later versions may add fields, but do not remove any.
#[derive(Serialize)]
pub(crate) struct Envelope<'a, R> {
    format_version: &'static str,
    command: &'a str,
    result: &'a R,
    warnings: Vec<String>,
    errors: &'a [Diagnostic],
}

impl<'a, R> Envelope<'a, R> {
    pub(crate) fn new(
        command: &'a str,
        result: &'a R,
        warnings: Vec<String>,
        errors: &'a [Diagnostic],
    ) -> Self {
        Self { format_version: "1.0", command, result, warnings, errors }
    }
}

#[derive(Serialize)]
struct ErrorRow {
    kind: &'static str,
    exit_code: u8,
    message: String,
    /// Outermost first, followed by the problems in a file.
    causes: Vec<String>,
    hints: Vec<String>,
}

/// An error has the same parts in JSON as in text.
impl Serialize for Diagnostic {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let ErrorReport { message, mut causes, problems, hints, .. } = ErrorReport::new(self);
        causes.extend(problems.into_iter().map(|problem| problem.message));

        let code = self.exit_code();
        let row = ErrorRow { kind: code.kind(), exit_code: code.number(), message, causes, hints };
        row.serialize(serializer)
    }
}
