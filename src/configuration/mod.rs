//! Reads Terraform configurations to find the providers and modules that they require.
//!
//! - `root_modules` finds the root modules below a directory (`--recursive`).
//! - `root_module` describes one of them: its repository, data directory and workspace. `tfvars`
//!   and `init_args` supply the values of its variables.
//! - `tool_choice` decides whether the rules of `terraform` or of `tofu` apply.
//! - `scan` reads the `.tf` files of one module, and `module_walk` follows the module calls.
//! - `eval` evaluates the `source` and `version` of module calls.
//! - `state` reads the providers in a local state file.

mod eval;
mod init_args;
mod module_call_error;
mod module_walk;
mod root_module;
mod root_modules;
mod scan;
mod state;
mod state_address_mode;
mod tfvars;
mod tool_choice;

pub use eval::ModuleInputs;
pub(crate) use init_args::{VariableArg, plugin_dirs};
pub(crate) use module_call_error::ModuleCallError;
pub use module_call_error::ModuleCallErrorKind;
pub(crate) use module_walk::TreeModule;
pub use module_walk::{ModuleWalk, UnresolvedCall};
pub use root_module::RootModule;
pub(crate) use root_module::data_dir;
pub(crate) use root_modules::{
    DiscoveredRootModule, DiscoveredRootModules, RootModuleSearch, RootModulesError,
    find_root_modules,
};
pub(crate) use scan::StateLocation;
pub use scan::{CallSource, ModuleKind, ScanError, scan_module};
pub(crate) use state::state_files;
pub use state::{STATE_FILE, read_state_providers};
pub(crate) use tool_choice::ChosenBy;
pub use tool_choice::ToolChoice;
