//! Errors in the machine-readable output of the tools, which has one JSON object on each line.

use jiff::Timestamp;
use serde_json::{Value, json};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;

use crate::output::error_report::ErrorReport;

/// A message of the type `diagnostic`. Its `detail` has a line for each cause, problem and hint.
pub(crate) fn tool_diagnostic(tool: Tool, error: &Diagnostic) -> Value {
    let report = ErrorReport::new(error);

    let mut detail = report.causes;
    detail.extend(report.problems.into_iter().map(|problem| problem.message));
    detail.extend(report.hints);

    json!({
        "@level": "error",
        "@message": format!("Error: {}", report.message),
        "@module": format!("{tool}.ui"),
        "@timestamp": format!("{:.6}", Timestamp::now()),
        "diagnostic": { "severity": "error", "summary": report.message, "detail": detail.join("\n") },
        "type": "diagnostic",
    })
}
