//! The names by which Terragrunt's units, stacks and downloads are recognised.

/// The directory in a unit below which Terragrunt makes working copies by default.
pub const DOWNLOAD_DIR: &str = ".terragrunt-cache";

/// The directory beside a stack file into which Terragrunt generates units.
pub const GENERATED_UNITS_DIR: &str = ".terragrunt-stack";

/// The names of a unit's file, in Terragrunt's order of preference.
pub const UNIT_FILES: [&str; 2] = ["terragrunt.hcl", "terragrunt.hcl.json"];

/// The file from which `terragrunt stack generate` makes units and further stacks.
pub const STACK_FILE: &str = "terragrunt.stack.hcl";

/// The file that `terragrunt stack generate` writes into each directory that it copies from this
/// machine.
pub const STACK_MANIFEST_FILE: &str = ".terragrunt-stack-manifest";
