//! Chooses the tool of each root module that the search has found.

use std::ffi::OsStr;

use provender_foundation::task::parallel_map;

use crate::discovery::DiscoveredRootModule;
use crate::discovery::entries::is_skipped_as_hidden;
use crate::tool_choice::{ToolChoice, ToolChoiceOrigin};

/// Chooses the tool of each root module. If all root modules with tool hints agree on a tool, the
/// root modules without hints use it too.
pub(super) fn choose_tools(roots: &mut [DiscoveredRootModule]) {
    let detect = |root: &DiscoveredRootModule| {
        if root.tool.is_named() {
            Some(root.tool.clone())
        } else {
            ToolChoice::detect_in_repository(&root.dir)
        }
    };
    let detected = parallel_map(roots, detect);

    // Ignore tools that project files have selected, since such a file does not apply to sibling
    // directories. Ignore hidden root modules, too, which may be retired, as in `.archive`.
    let is_visible = |root: &DiscoveredRootModule| {
        root.name == "." || !root.name.split('/').map(OsStr::new).any(is_skipped_as_hidden)
    };
    let visible = roots.iter().zip(&detected).filter(|(root, _)| is_visible(root));
    let mut known = visible
        .filter_map(|(_, tool)| tool.as_ref())
        .filter(|tool| tool.chosen_by == ToolChoiceOrigin::Hints);
    let common = known.next().filter(|first| known.all(|other| other.tool == first.tool));
    let cause = "the other root modules".into();
    let common = common.map(|first| ToolChoice { cause, ..first.clone() });

    for (root, detected) in roots.iter_mut().zip(detected) {
        let detected = detected.or_else(|| common.clone());
        root.tool = detected.unwrap_or_else(|| root.tool.without_hints_in(&root.dir));
    }
}
