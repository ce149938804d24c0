//! Everything that the user configures: root modules, CLI configuration, settings and environment.
mod aws_profile;
mod checkout;
mod clean_dir;
pub mod cli_config;
pub mod environment;
mod given_variables;
mod implied_mirrors;
mod module_problem;
mod module_request;
mod module_walk;
mod netrc;
mod project_file;
mod request;
mod root_module;
mod root_modules;
mod root_modules_error;
pub mod scan;
mod settings;
pub mod state;
mod static_files;
mod tool_choice;
mod user_dirs;
mod values;

pub use aws_profile::{aws_profile_variables, is_valid_aws_region, named_aws_profile_variables};
pub use checkout::{Checkout, display_path_in_repository};
pub use cli_config::{CliConfig, HostServices, ServiceValue};
pub use environment::Environment;
pub use given_variables::{VariableArg, plugin_dirs};
pub use implied_mirrors::implied_mirror_dirs;
pub use module_problem::{ModuleCallError, ModuleCallErrorKind};
pub use module_request::ModuleRequest;
pub use module_walk::{
    MAX_DEPTH, MAX_MODULES, ModuleWalk, ResolvedModuleDir, TreeModule, UnresolvedCall,
};
pub use netrc::{NetrcEntry, netrc_passwords, read_netrc};
pub use project_file::LoadedProjectFile;
pub use request::ProviderRequest;
pub use root_module::{RootModule, data_dir};
pub use root_modules::{
    DiscoveredRootModule, DiscoveredRootModules, RootModuleSearch, find_root_modules,
};
pub use root_modules_error::{RootModulesError, SkippedDirectory};
pub use scan::{CallSource, ModuleCall, ModuleKind, ModuleScan, ScanError, scan_module};
pub use settings::{RetrySettings, find_invalid_numeric_variable};
pub use state::{StateAddressMode, StateProviders, read_state_providers, state_files};
pub use tool_choice::{ChosenBy, ToolChoice};
pub use user_dirs::{default_cache_dir, home_dir, temp_dir, user_data_dir};
pub use values::{EvalError, ModuleInputs, ValueRestriction};
