//! Lists a directory, and finds the entries that matter to the search.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::Path;

use provender_foundation::fs::DiskError;
use provender_settings::PROJECT_FILE_NAME;

use crate::discovery::candidate::is_config_file;
use crate::discovery::classification::RootModuleReason;
use crate::discovery::git_status::is_lock_file;
use crate::scan::{LocalCalls, is_stack_file};
use crate::terragrunt::{GENERATED_UNITS_DIR, STACK_FILE, unit_file};
use crate::tfvars::is_default_tfvars;

/// The local state of the default workspace, and the directory with those of the others.
const STATE_NAMES: [&str; 2] = ["terraform.tfstate", "terraform.tfstate.d"];

/// The entries of a directory that matter to the search for root modules.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each stands for a name, in any combination")]
pub(super) struct DirEntries {
    /// Directories that are neither hidden nor links.
    pub(super) dirs: Vec<OsString>,
    /// Hidden directories that are not links.
    pub(super) hidden_dirs: Vec<OsString>,
    /// Links to files and directories that are not hidden.
    pub(super) links: Vec<OsString>,
    /// The local states and the variables files.
    pub(super) root_files: Vec<OsString>,
    pub(super) has_lock_file: bool,
    /// Whether an `init` has left lock files that do not count, and so neither does its data directory.
    pub(super) has_leftovers: bool,
    pub(super) has_config_files: bool,
    pub(super) has_project_file: bool,
    /// Whether the directory has a Terragrunt stack file.
    pub(super) has_stack_file: bool,
    /// Whether `.git` is a file, as in a submodule or a worktree.
    pub(super) has_git_file: bool,
    /// Set if the file names show that the directory is a Terragrunt unit or a Terraform Stack.
    pub(super) marker: Option<RootModuleReason>,
}

impl DirEntries {
    /// The strongest reason to take the directory for a root module.
    pub(super) fn root_reason(&self, calls: &LocalCalls, has_data_dir: bool) -> RootModuleReason {
        let has_loaded_file = self.root_files.iter().any(|name| is_loaded_by_default(name));

        self.marker.unwrap_or(match calls.evidence {
            Some(evidence) if evidence.has_backend => RootModuleReason::Backend,
            _ if self.has_lock_file => RootModuleReason::LockFile,
            Some(evidence) if evidence.has_provider_block => RootModuleReason::ProviderBlock,
            Some(_) if has_data_dir => RootModuleReason::DataDir,
            Some(_) if has_loaded_file => RootModuleReason::RootFile,
            Some(_) => RootModuleReason::Uncalled,
            None => RootModuleReason::Invalid,
        })
    }
}

pub(super) fn list_dir(dir: &Path) -> Result<DirEntries, DiskError> {
    let unreadable = || DiskError::wrap("read the directory", dir);
    let mut entries = DirEntries::default();
    for entry in fs::read_dir(dir).map_err(unreadable())? {
        let entry = entry.map_err(unreadable())?;
        let name = entry.file_name();
        let kind = entry.file_type().map_err(unreadable())?;

        if is_lock_file(&name) {
            // A broken link counts, because it may lead somewhere when the tools run.
            entries.has_lock_file |= !kind.is_dir();
        }
        if is_loaded_by_default(&name) || is_variables_file(&name) {
            entries.root_files.push(name.clone());
        }
        entries.has_git_file |= name == ".git" && kind.is_file();
        if is_skipped_as_hidden(&name) {
            if kind.is_dir() {
                entries.hidden_dirs.push(name);
            }
            continue;
        }

        if kind.is_dir() {
            entries.dirs.push(name);
        } else {
            if kind.is_symlink() {
                entries.links.push(name.clone());
            }
            let name = name.to_string_lossy();
            entries.has_config_files |= is_config_file(&name);
            entries.has_project_file |= name == PROJECT_FILE_NAME;
            entries.has_stack_file |= name == STACK_FILE;
            entries.marker =
                entries.marker.or(is_stack_file(&name).then_some(RootModuleReason::Stack));
        }
    }

    entries.marker = unit_file(dir).map(|_| RootModuleReason::Unit).or(entries.marker);
    Ok(entries)
}

/// Whether the tools load a state or a variables file of this name without an option.
fn is_loaded_by_default(name: &OsStr) -> bool {
    name.to_str().is_some_and(|name| STATE_NAMES.contains(&name) || is_default_tfvars(name))
}

fn is_variables_file(name: &OsStr) -> bool {
    let name = name.as_encoded_bytes();
    name.ends_with(b".tfvars") || name.ends_with(b".tfvars.json")
}

/// Whether `name` is hidden, and is not where Terragrunt generates the units of a stack.
pub(super) fn is_skipped_as_hidden(name: &OsStr) -> bool {
    is_hidden(name) && name != GENERATED_UNITS_DIR
}

pub(super) fn is_hidden(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".")
}
