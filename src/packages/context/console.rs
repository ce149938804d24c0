//! The interface through which a running command shows notes and progress.

use url::Url;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Hint;

use crate::report::Reporter;

/// Shows notes and progress. Warnings go through `tracing`.
pub trait Console: Send + Sync {
    /// Shows a message at normal verbosity.
    fn note(&self, text: &str);

    /// Shows a note that suggests a command.
    fn suggest(&self, note: &Hint);

    /// Shows the progress of one step until the reporter is dropped.
    fn reporter(&self, tool: Tool, is_recursive: bool) -> Box<dyn Reporter>;

    /// Names the tool whose default host messages may leave out; `None` if the run has several.
    fn set_only_tool(&self, tool: Option<Tool>);

    /// Says how many root modules the run has, so that a hint for all of them need not name each.
    fn set_root_count(&self, count: usize);

    /// Names the root modules that the search has only assumed to be such, so that an error in one
    /// can say how to skip it.
    fn set_assumed_roots(&self, names: Vec<String>);

    /// Says that the run reads from this `network_mirror` of the CLI configuration, so that hints
    /// neither send modules there nor need the registry.
    fn set_network_mirror(&self, url: &Url);
}
