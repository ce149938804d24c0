//! The results for the root modules of a tree.

use crate::address::Tool;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::roots::root_context::RootContext;
use crate::report::Summary;

/// The results of a command for all of its root modules.
#[derive(Debug, Default)]
pub struct RootsSummary {
    /// In the order of the request.
    pub roots: Vec<RootOutcome>,
}

/// The result for one root module.
#[derive(Debug)]
pub struct RootOutcome {
    /// The name in reports; empty if the run has only one root module.
    pub name: String,
    pub tool: Tool,
    pub summary: Summary,
}

impl RootsSummary {
    /// Combines the results for `roots`, in the same order. `verb` is for error messages.
    pub fn new(
        verb: &'static str,
        roots: &[RootContext<'_>],
        results: Vec<Result<Summary, Diagnostic>>,
    ) -> Self {
        let outcome =
            |(root, result): (&RootContext<'_>, Result<Summary, Diagnostic>)| RootOutcome {
                name: root.name.clone().unwrap_or_default(),
                tool: root.module.tool,
                summary: result.unwrap_or_else(|error| Summary {
                    failures: vec![error.in_root(verb, root.name.as_deref())],
                    ..Summary::default()
                }),
            };
        Self { roots: roots.iter().zip(results).map(outcome).collect() }
    }

    pub fn summaries(&self) -> impl Iterator<Item = &Summary> {
        self.roots.iter().map(|root| &root.summary)
    }

    /// The exit code of the most serious failure; `None` if there was no failure.
    pub fn exit_code(&self) -> Option<ExitCode> {
        let errors = self.summaries().flat_map(Summary::errors);
        ExitCode::most_severe(errors.map(Diagnostic::exit_code))
    }
}
