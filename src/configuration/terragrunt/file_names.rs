//! The names of Terragrunt's files and directories, and what they say about a directory.

use std::path::{Path, PathBuf};

use provender_foundation::fs;

use crate::scan::is_configuration_file;

pub(crate) use provender_settings::terragrunt_names::STACK_FILE;
pub(super) use provender_settings::terragrunt_names::UNIT_FILES;
pub use provender_settings::terragrunt_names::{GENERATED_UNITS_DIR, STACK_MANIFEST_FILE};

/// The file in which a stack patches a generated unit.
pub(super) const AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.hcl";

/// The file in which a stack adds or replaces the blocks of a nested stack.
pub(super) const STACK_AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.stack.hcl";

/// The file that `terragrunt stack generate` writes beside a unit's file.
pub(super) const VALUES_FILE: &str = "terragrunt.values.hcl";

/// The file that makes `dir` a unit, unless other units include it.
pub(crate) fn unit_file(dir: &Path) -> Option<PathBuf> {
    UNIT_FILES.iter().map(|name| dir.join(name)).find(|file| file.is_file())
}

/// Whether `dir` has the files of any kind of root module.
pub fn has_configuration(dir: &Path) -> bool {
    let names = fs::file_names(dir).unwrap_or_default();

    unit_file(dir).is_some() || names.iter().any(|name| is_configuration_file(name))
}
