//! Explains a failed check of a root module that is for another tool than the user has named.
//!
//! The user's choice holds for all root modules, so that a pull request cannot choose what a check
//! reads (promise 3). A repository with both tools therefore needs one run for each.

use provender_configuration::{ChosenBy, ToolChoice};
use provender_foundation::diagnostic::{Diagnostic, ExitCode, Hint, hint, shell_word};
use provender_packages::context::RunContext;
use provender_settings::PROJECT_FILE_NAME;

use crate::roots::outcome::RootsSummary;
use crate::roots::root_context::RootContext;

impl RootsSummary {
    /// Adds a hint to the differences in such root modules. `roots` are those of this summary. Blocks.
    pub(crate) fn explain_other_tools(
        &mut self,
        context: &RunContext<'_>,
        roots: &[RootContext<'_>],
    ) {
        let is_difference = |error: &&mut Diagnostic| error.exit_code() == ExitCode::Difference;

        for (outcome, root) in self.roots.iter_mut().zip(roots) {
            let summary = &mut outcome.summary;
            let modules = summary.modules.iter_mut().filter_map(|module| module.error.as_mut());

            if let Some(error) = modules.chain(&mut summary.failures).find(is_difference)
                && let Some(hint) = other_tool_hint(context, root)
            {
                *error = error.clone().hint_first(hint);
            }
        }
    }
}

fn other_tool_hint(context: &RunContext<'_>, root: &RootContext<'_>) -> Option<Hint> {
    let RootContext { name, module: root, .. } = root;
    if root.tool_choice().chosen_by != ChosenBy::User {
        return None;
    }

    let project = context.settings.project_files.for_dir(&root.dir).ok()?;
    let (own, evidence) = match project.tool() {
        Some((tool, _)) => (tool, format!("`{PROJECT_FILE_NAME}` names")),
        None => (ToolChoice::detect_in_repository(&root.dir)?.tool, "its files are for".to_owned()),
    };

    let named = root.tool;
    if own == named {
        return None;
    }

    let cause = hint!("{evidence} `{own}`, but `--tool` or `PROVENDER_TOOL` selects `{named}`");
    Some(
        cause.and(match name {
            Some(name) => hint!("leave it out with ")
                .item(format!("`--exclude {}`", shell_word(name)))
                .text(format_args!(", and check it in a second run with `--tool {own}`")),
            None => hint!("check it with `--tool {own}`"),
        }),
    )
}
