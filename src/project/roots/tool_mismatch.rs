//! Explains a failed check of a root module that is for another tool than the user has named.
//!
//! The user's choice holds for all root modules, so that a pull request cannot choose what a check
//! reads (promise 3). A repository with both tools therefore needs one run for each.

use provender_configuration::{ToolChoice, ToolChoiceOrigin};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, UserDisplay, hint, shell, warning,
};
use provender_packages::context::RunContext;
use provender_packages::report::Summary;

use crate::roots::configured_root::ConfiguredRoot;

/// Adds a hint to the failed checks in `result` if `root` is written for another tool than the user
/// has selected. Warns if the run has written lock files against the project file. Blocks the thread.
pub(crate) fn explain_other_tool(
    context: &RunContext<'_>,
    root: &ConfiguredRoot<'_>,
    result: Result<&mut Summary, &mut Diagnostic>,
) {
    let mut errors = match result {
        Ok(summary) => {
            if !summary.written_lock_files.is_empty() {
                warn_about_project_tool(context, root);
            }

            let modules = summary.modules.iter_mut().filter_map(|module| module.error.as_mut());
            modules.chain(&mut summary.failures).collect()
        }
        Err(error) => vec![error],
    };
    errors.retain(|error| error.kind() == ErrorKind::Difference);

    if !errors.is_empty()
        && let Some((hint, replaces_lock)) = find_other_tool(context, root)
    {
        for error in errors {
            *error = if replaces_lock && error.is_outdated_lock() {
                error.clone().map_hints(|_| hint.clone())
            } else {
                error.clone().hint_first(hint.clone())
            };
        }
    }
}

/// Warns if a project file names another tool than the one for which `root` is now locked. That file
/// would start a move back in the next run without an option.
fn warn_about_project_tool(context: &RunContext<'_>, root: &ConfiguredRoot<'_>) {
    let tool = root.module.tool;

    if let Ok(project) = context.settings.project_files.for_dir(&root.module.dir)
        && let Some((named, path)) = project.tool()
        && named != tool
    {
        warning!("`{}` still names `{named}`", path.user_display())
            .hint(format!(
                "change its `tool` to `{tool}`, or the next run moves the lock files back"
            ))
            .warn();
    }
}

/// The hint, and whether it replaces the advice to run `lock`. It does if the run has several root
/// modules and a project file names the other tool. Otherwise the user may be switching tools.
fn find_other_tool(context: &RunContext<'_>, root: &ConfiguredRoot<'_>) -> Option<(Hint, bool)> {
    let ConfiguredRoot { name, module: root, .. } = root;
    if root.tool_choice().chosen_by != ToolChoiceOrigin::User {
        return None;
    }

    let project = context.settings.project_files.for_dir(&root.dir).ok()?;
    let (own, evidence) = if let Some((tool, path)) = project.tool() {
        (tool, hint!("the tool is `{tool}` in ").item(format!("`{}`", path.user_display())))
    } else {
        let tool = ToolChoice::detect_in_repository(&root.dir)?.tool;
        (tool, hint!("its files are for `{tool}`"))
    };

    let named = root.tool;
    if own == named {
        return None;
    }

    let cause = evidence.text(format_args!(", but `--tool` or `PROVENDER_TOOL` selects `{named}`"));
    let own_tool = shell::option("--tool", own);
    let hint = cause.and(match name {
        Some(name) => hint!("leave it out with ")
            .item(shell::option("--exclude", name).to_string())
            .text(format_args!(", and check it in a second run with {own_tool}")),
        None => hint!("check it with {own_tool}"),
    });
    Some((hint, name.is_some() && project.tool().is_some()))
}
