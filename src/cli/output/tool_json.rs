//! Errors in the machine-readable output of the tools. `validate` prints one document, and the
//! other commands print one message on each line.

use jiff::Timestamp;
use serde_json::{Value, json};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;

use crate::output::error_report::ErrorReport;

/// A message of the type `diagnostic`.
pub(crate) fn tool_message(tool: Tool, error: &Diagnostic) -> Value {
    json!({
        "@level": "error",
        "@message": format!("Error: {}", ErrorReport::new(error).message),
        "@module": format!("{tool}.ui"),
        "@timestamp": format!("{:.6}", Timestamp::now()),
        "diagnostic": tool_diagnostic(error),
        "type": "diagnostic",
    })
}

/// The document that `validate -json` prints for a configuration with these `errors`.
pub(crate) fn validation_document(errors: &[Diagnostic]) -> Value {
    json!({
        "format_version": "1.0",
        "valid": false,
        "error_count": errors.len(),
        "warning_count": 0,
        "diagnostics": errors.iter().map(tool_diagnostic).collect::<Vec<_>>(),
    })
}

/// An error as both formats have it. Its `detail` has a line for each cause, problem and hint.
fn tool_diagnostic(error: &Diagnostic) -> Value {
    let report = ErrorReport::new(error);

    let mut detail = report.causes;
    detail.extend(report.problems.into_iter().map(|problem| problem.message));
    detail.extend(report.hints);

    json!({ "severity": "error", "summary": report.message, "detail": detail.join("\n") })
}
