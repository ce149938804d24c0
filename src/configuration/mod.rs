//! Everything that the user configures: root modules, CLI configuration, settings and environment.

mod eval;
mod init_args;
mod module_call_error;
mod module_walk;
mod root_module;
mod root_modules;
mod scan;
mod state;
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
