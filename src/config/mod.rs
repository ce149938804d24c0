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

pub use aws_profile::{is_region, variables_of_aws_profile, variables_of_named_profile};
pub use checkout::{Checkout, place_in_repository};
pub use cli_config::{CliConfig, HostServices, ServiceValue};
pub use environment::Environment;
pub use given_variables::GivenVariable;
pub use implied_mirrors::implied_mirror_dirs;
pub use module_problem::{CallPlace, ModuleFailure, ModuleProblem};
pub use module_request::{ModuleRequest, ModuleRequestError};
pub use module_walk::{MAX_DEPTH, MAX_MODULES, ModuleWalk, OpenCall, PlacedModule, TreeModule};
pub use netrc::{NetrcEntry, NetrcError, netrc_of_git, read_netrc};
pub use project_file::{FoundProjectFile, ProjectFileError};
pub use request::{ProviderRequest, RequestError};
pub use root_module::{RootModule, data_dir};
pub use root_modules::{FoundRootModule, FoundRootModules, RootModuleSearch, find_root_modules};
pub use root_modules_error::{RootModulesError, SkippedDirectory};
pub use scan::{CallSource, ModuleCall, ModuleKind, ModuleScan, ScanError, scan_module};
pub use settings::Patience;
pub use state::{
    StateAddresses, StateError, StateProviders, providers_in_state, saved_state_place,
};
pub use tool_choice::{ChosenBy, ToolChoice};
pub use user_dirs::{default_cache_dir, home_dir, temp_dir, user_data_dir};
pub use values::{Inputs, ValueProblem, Withheld};
