//! The results for the root modules of a tree.

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::RunContext;
use provender_packages::report::{ErrorRow, Summary, SummaryDocument, Totals, WriteMode};

use crate::roots::configured_root::ConfiguredRoot;
use crate::roots::lock_location::update_copies;

/// The results of a command for all of its root modules.
#[derive(Debug, Default, JsonSchema)]
#[schemars(with = "RunSummaryDocument<'static>")]
pub struct RunSummary {
    /// In the order of the request.
    pub roots: Vec<RootModuleOutcome>,
}

/// The result for one root module.
#[derive(Debug)]
pub struct RootModuleOutcome {
    /// The name in reports; empty if the run has only one root module.
    pub name: String,
    pub(crate) tool: Tool,
    pub summary: Summary,
}

impl RunSummary {
    /// Combines the results for `roots`, in the same order. `verb` is for error messages.
    pub fn new(
        verb: &'static str,
        roots: &[ConfiguredRoot<'_>],
        results: Vec<Result<Summary, Diagnostic>>,
    ) -> Self {
        let outcome = |(root, result): (&ConfiguredRoot<'_>, Result<Summary, Diagnostic>)| {
            RootModuleOutcome {
                name: root.name.clone().unwrap_or_default(),
                tool: root.module.tool,
                summary: result.unwrap_or_else(|error| Summary {
                    failures: vec![root.error(verb, error)],
                    ..Summary::default()
                }),
            }
        };
        Self { roots: roots.iter().zip(results).map(outcome).collect() }
    }

    /// Updates the lock file copies of the `roots` of this summary. One that cannot be written fails its
    /// unit, since Terragrunt would run the old versions.
    pub async fn update_copies(&mut self, context: &RunContext<'_>, roots: &[ConfiguredRoot<'_>]) {
        let modules = || roots.iter().map(|root| &root.module);
        for (unit, copy) in update_copies(context, modules(), WriteMode::Write).await {
            let found = modules().zip(&mut self.roots).find(|(root, _)| root.dir == unit);
            if let Some((_, outcome)) = found {
                outcome.summary.failures.extend(copy.err());
            }
        }
    }

    /// The summary of a run with one root module, which reports do not name.
    pub fn only(&self) -> Option<&Summary> {
        match self.roots.as_slice() {
            [only] if only.name.is_empty() => Some(&only.summary),
            _ => None,
        }
    }

    /// The summary of each root module, in the order of the request.
    pub fn summaries(&self) -> impl Iterator<Item = &Summary> {
        self.roots.iter().map(|root| &root.summary)
    }

    /// The error kind of the most serious failure; `None` if there was no failure.
    pub fn error_kind(&self) -> Option<ErrorKind> {
        let errors = self.summaries().flat_map(Summary::errors);
        ErrorKind::most_severe(errors.map(Diagnostic::kind))
    }
}

#[derive(Serialize, JsonSchema)]
struct RunSummaryDocument<'r> {
    #[serde(flatten)]
    all: SummaryDocument,
    /// Only for several root modules.
    #[schemars(with = "Option<Vec<RootModuleRow<'static>>>")]
    roots: Vec<RootModuleRow<'r>>,
}

#[derive(Serialize, JsonSchema)]
struct RootModuleRow<'r> {
    /// The relative path, or `.`.
    root: &'r str,
    tool: &'static str,
    summary: Totals,
    /// Those that are not about a single package.
    errors: Vec<ErrorRow>,
}

impl Serialize for RunSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(only) = self.only() {
            return only.serialize(serializer);
        }

        let all = SummaryDocument::new(&self.summaries().collect::<Vec<_>>());
        let roots = self.roots.iter().map(|root| RootModuleRow {
            root: &root.name,
            tool: root.tool.name(),
            summary: SummaryDocument::new(&[&root.summary]).totals,
            errors: root.summary.failures.iter().map(ErrorRow::new).collect(),
        });

        RunSummaryDocument { all, roots: roots.collect() }.serialize(serializer)
    }
}
