//! The output of a shim whose progress is hidden.

use provender_packages::report::{ModuleOutcome, PackageOutcome, Reporter};

/// Passes on only what changes a locked version, or the tool of the lock files. The tool cannot
/// report that, because it finds the new lock file and says that it reuses its versions.
pub(super) struct LockChangeReporter(pub(super) Box<dyn Reporter>);

impl Reporter for LockChangeReporter {
    fn on_finish(&self, outcome: &PackageOutcome) {
        if outcome.previous.is_some() {
            self.0.on_finish(outcome);
        }
    }

    fn on_module_change(&self, outcome: &ModuleOutcome) {
        if outcome.previous.is_some() {
            self.0.on_module_change(outcome);
        }
    }

    fn on_tool_change(&self, line: &str) {
        self.0.on_tool_change(line);
    }

    fn note(&self, _: &str) {}
}
