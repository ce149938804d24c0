//! The interface through which a running command shows notes and progress.

use provender_foundation::address::Tool;

use crate::report::Reporter;

/// Shows notes and progress. Warnings go through `tracing::warn!`.
pub trait Console: Send + Sync {
    /// Shows a message at normal verbosity.
    fn note(&self, text: &str);

    /// Shows the progress of one step until the reporter is dropped.
    fn reporter(&self, tool: Tool, is_recursive: bool) -> Box<dyn Reporter>;

    /// Names the tool whose default host messages may leave out; `None` if the run has several.
    fn set_only_tool(&self, tool: Option<Tool>);
}
