//! Reads Terraform configurations to find the providers and modules that they require.
//!
//! Start reading at [`RootModule`], which describes the directory to read. [`ModuleWalk`] reads
//! it, and follows the calls from module to module.
//!
//! - `discovery` finds the root modules below a directory (`--recursive`).
//! - `root_module` describes one of them: its repository, data directory and workspace. `tfvars`
//!   and `init_args` supply the values of its variables.
//! - `root_kind` tells Terragrunt units from plain root modules.
//! - `tool_choice` decides whether the rules of `terraform` or of `tofu` apply.
//! - `scan` reads the `.tf` files of one module, and `module_walk` follows the module calls.
//! - `eval` evaluates the `source` and `version` of module calls.
//! - `unresolved_part` describes unknown syntax, such as a block of a newer release.
//! - `backend_host` finds the host that `localterraform.com` stands for.
//! - `terragrunt` reads the source and the generated files of a Terragrunt unit.
//! - `state` reads the providers in a local state file.
//! - [`lockfile`] has the formats of `.terraform.lock.hcl` and of the module lock.

mod backend_host;
mod bounded_cache;
mod discovery;
mod eval;
mod init_args;
pub mod lockfile;
mod module_call_error;
mod module_walk;
mod root_kind;
mod root_module;
mod scan;
mod stack_catalogs;
mod state;
mod terragrunt;
mod tfvars;
mod tool_choice;
mod unresolved_part;
mod working_copy;

pub use backend_host::{find_backend_host, find_declared_backend_host};
pub use discovery::{
    ClassifiedDirectory, DirectoryRole, DiscoveredRootModule, DiscoveredRootModules, GitStatus,
    RootModuleSearch, RootModuleSearchError, find_root_modules, stale_stacks_error,
};
pub use eval::{EvalError, ModuleInputs, TypeChange, ValueChanges, ValueRestriction};
pub use init_args::{
    ParsedFlags, ToolFlag, VariableArg, has_read_only_lock_file, is_false, parse_flags,
    plugin_dirs, split_words, test_dir_arg,
};
pub use module_call_error::{ModuleCallError, ModuleCallErrorKind};
pub use module_walk::{
    DependencyGraph, GraphCall, GraphModule, ModuleWalk, PACKAGE_PLACEHOLDER, ParsedPackages,
    TreeModule, UnresolvedCall,
};
pub use root_kind::{has_module_files, has_unit_file, units_below};
pub use root_module::{RootModule, RootModuleKind, data_dir};
pub use scan::{
    CallSource, CallUsage, Declarations, DeclaredProvider, DeclaredValue, ModuleCall, ModuleFiles,
    ModuleInterface, ModuleKind, ModuleScan, Requirements, ScanError, ServiceBackend,
    StateLocation, clear_parse_cache, find_unpaired_tofu_file, has_unread_tests,
    is_configuration_file, is_override_file, literal_call_sources, scan_module,
};
pub use stack_catalogs::{CatalogCalls, StackCatalogs, StoredSource, catalogs_of_stack};
pub use state::{
    STATE_FILE, read_state_providers, read_workspace_providers, saved_backend_type, state_files,
};
pub use terragrunt::arguments as terragrunt_arguments;
pub use terragrunt::{
    DependencyOutput, GENERATED_UNITS_DIR, GenerateEffect, GenerationStatus, HookScope,
    STACK_LOCKS_DIR, STACK_MANIFEST_FILE, StoredReleases, TemplateOriginals, Unit, UnitDownload,
    UnitEnvironment, UnitSource, UnresolvedUnitPart, generating_stacks, has_configuration,
    has_stack_file, public_bucket_address, stack_generation, stack_lock_dir,
};
pub use tool_choice::{ToolChoice, ToolChoiceOrigin};
pub use unresolved_part::{UnresolvedPart, UnresolvedPartKind, UnsupportedSyntax};
pub use working_copy::{
    COPY_MANIFEST_FILE, DownloadedSource, SOURCE_VERSION_FILE, enclosing_unit, is_working_copy,
};
