//! The directories and stacks that a search for root modules has to leave out, and their errors.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay, hint, shell,
};
use provender_foundation::fs::DiskError;

/// A directory that the tools would read but this program skips.
#[derive(Debug, thiserror::Error)]
pub enum SkippedDirectory {
    #[error("{}: {}", .0, .0.source)]
    Unreadable(DiskError),
    /// Configuration that is only reachable through a symlink. Treating it as a root module could
    /// write files outside the searched directory (promise 2).
    #[error("the link `{link}` to configuration in `{}` is not followed; if that is a root module, use {}", target.user_display(), shell::option("--chdir", link))]
    Linked {
        /// The path of the symlink, relative to the searched directory.
        link: String,
        target: PathBuf,
    },
    /// A directory with the lock files of a unit that was removed from its Terragrunt stack.
    #[error("no unit of the stack uses the lock files in `{0}`; delete them if the unit is gone")]
    UnusedLocks(String),
    /// A directory that Terragrunt generated for a `unit` or `stack` block that no longer exists.
    #[error("the stack no longer names `{0}`; delete it, or Terragrunt may still run it")]
    RemovedMember(String),
}

/// A Terragrunt stack whose units are missing or out of date.
#[derive(Debug)]
pub struct UngeneratedStack {
    /// The stack's directory, relative to the searched directory.
    pub name: String,
    /// The stack's directory, with symlinks resolved.
    pub(super) dir: PathBuf,
    /// `true` if the units were generated before the stack changed; `false` if they are missing.
    pub is_stale: bool,
    /// The canonical directories from which the stack and its nested stacks copy their units.
    pub templates: Vec<PathBuf>,
    /// Whether the stack has a directory for the lock files of its units.
    pub has_lock_files: bool,
}

pub(super) const TEMPLATE_HINT: &str =
    "if a stack is only a template, add it to `exclude` in `provender.hcl`";

/// The hint for stacks in `dir`, or in the current directory, whose units are missing or out of date.
pub(super) fn generate_hint(dir: Option<&str>) -> Hint {
    hint!("run ", Suggestion::GenerateStacks(dir.map(str::to_owned)), " first")
}

/// A message that lists the `stacks` whose units are missing; `None` if there are no such stacks.
pub(super) fn describe_ungenerated(stacks: &[UngeneratedStack]) -> Option<String> {
    let missing = stacks.iter().filter(|stack| !stack.is_stale);
    let names: Vec<_> = missing.map(|stack| format!("`{}`", stack.name)).collect();

    match &names[..] {
        [] => None,
        [name] => Some(format!("the Terragrunt stack in {name} is not generated")),
        _ => Some(format!("the Terragrunt stacks in {} are not generated", names.join(", "))),
    }
}

pub(super) fn ungenerated_error(stacks: &[UngeneratedStack]) -> Option<Diagnostic> {
    let Some(message) = describe_ungenerated(stacks) else { return stale_error(stacks) };
    Some(ErrorKind::Local.error(message).hint(generate_hint(None)).hint(TEMPLATE_HINT))
}

pub(super) fn stale_error(stacks: &[UngeneratedStack]) -> Option<Diagnostic> {
    let stale = stacks.iter().filter(|stack| stack.is_stale);
    stale_stacks_error(&stale.map(|stack| stack.dir.as_path()).collect::<Vec<_>>())
}

/// The error for the stacks in `dirs`, whose units are out of date; `None` if there are none.
pub fn stale_stacks_error(dirs: &[&Path]) -> Option<Diagnostic> {
    let names: Vec<_> = dirs.iter().map(|dir| dir.user_display().to_string()).collect();

    let message = match &names[..] {
        [] => return None,
        [name] => format!("the Terragrunt stack in `{name}` has changed since it was generated"),
        _ => format!(
            "the Terragrunt stacks in `{}` have changed since they were generated",
            names.join("`, `")
        ),
    };
    let hint = match &names[..] {
        [name] if name != "." => generate_hint(Some(name)),
        _ => generate_hint(None),
    };
    Some(ErrorKind::Local.error(message).hint(hint))
}
