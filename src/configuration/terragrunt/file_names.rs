//! The names of Terragrunt's files and directories.

use std::path::{Path, PathBuf};

/// The directory beside a stack file into which Terragrunt generates units.
pub const GENERATED_UNITS_DIR: &str = ".terragrunt-stack";

/// The names of a unit's file, in Terragrunt's order of preference.
pub(super) const UNIT_FILES: [&str; 2] = ["terragrunt.hcl.json", "terragrunt.hcl"];

/// The file in which a stack patches a generated unit.
pub(super) const AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.hcl";

/// The file in which a stack adds or replaces the blocks of a nested stack.
pub(super) const STACK_AUTOINCLUDE_FILE: &str = "terragrunt.autoinclude.stack.hcl";

/// The file from which `terragrunt stack generate` makes units and further stacks.
pub(crate) const STACK_FILE: &str = "terragrunt.stack.hcl";

/// The file that `terragrunt stack generate` writes beside a unit's file.
pub(super) const VALUES_FILE: &str = "terragrunt.values.hcl";

/// The file that `terragrunt stack generate` writes into each directory that it copies from this
/// machine.
pub const STACK_MANIFEST_FILE: &str = ".terragrunt-stack-manifest";

/// The file that makes `dir` a unit, unless other units include it.
pub(crate) fn unit_file(dir: &Path) -> Option<PathBuf> {
    UNIT_FILES.iter().map(|name| dir.join(name)).find(|file| file.is_file())
}
