//! The directories that the search finds, and that may be root modules.

use std::path::PathBuf;

use crate::configuration::scan::LocalCalls;
use crate::configuration::tool_choice::ToolChoice;

/// A root module that `find_root_modules` found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DiscoveredRootModule {
    /// The path from the top, separated by `/` on every system. `.` is the top itself.
    pub name: String,
    /// The directory, below the top as given.
    pub dir: PathBuf,
    /// The tool for which it is read.
    pub tool: ToolChoice,
}

/// A symlink to a directory.
#[derive(Clone)]
pub(super) struct Link {
    /// Relative to the top.
    pub(super) relative: PathBuf,
    pub(super) target: PathBuf,
}

/// A directory with configuration or a lock file.
pub(super) struct Candidate {
    pub(super) root: DiscoveredRootModule,
    pub(super) real: PathBuf,
    /// Whether it has a lock file or a backend, so that it is a root module even if others call it.
    pub(super) has_root_marker: bool,
    pub(super) link: Option<Link>,
    pub(super) calls: LocalCalls,
}
