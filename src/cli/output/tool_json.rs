//! Errors in the machine-readable output of the tools. `validate` prints one document, and the
//! other commands print one message on each line.

use jiff::Timestamp;
use serde_json::{Value, json};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;

use crate::output::error_report::ErrorReport;

/// A message of the type `diagnostic`.
pub(crate) fn tool_message(tool: Tool, error: &Diagnostic, summary: Option<&str>) -> Value {
    json!({
        "@level": "error",
        "@message": format!("Error: {}", ErrorReport::new(error).message),
        "@module": format!("{tool}.ui"),
        "@timestamp": format!("{:.6}", Timestamp::now()),
        "diagnostic": tool_diagnostic(error, summary),
        "type": "diagnostic",
    })
}

/// The document that `validate -json` prints for a configuration with these `errors`.
pub(crate) fn validation_document(errors: &[Diagnostic], summary: Option<&str>) -> Value {
    let diagnostics: Vec<_> = errors.iter().map(|error| tool_diagnostic(error, summary)).collect();

    json!({
        "format_version": "1.0",
        "valid": false,
        "error_count": errors.len(),
        "warning_count": 0,
        "diagnostics": diagnostics,
    })
}

/// An error as both formats have it. Its `detail` has a line for each cause, problem and hint, and
/// starts with the message if another `summary` is given.
fn tool_diagnostic(error: &Diagnostic, summary: Option<&str>) -> Value {
    let report = ErrorReport::new(error);

    let mut detail = Vec::from_iter(summary.map(|_| report.message.clone()));
    detail.extend(report.causes);
    detail.extend(report.problems.into_iter().map(|problem| problem.message));
    detail.extend(report.hints);

    let summary = summary.unwrap_or(&report.message);
    json!({ "severity": "error", "summary": summary, "detail": detail.join("\n") })
}
