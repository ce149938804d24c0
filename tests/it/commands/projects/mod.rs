//! Root modules, the project file and the choice of the tool, across all commands.

#[cfg(unix)]
mod ignored_files;
mod path_arguments;
#[cfg(unix)]
pub(super) mod project_file;
#[cfg(unix)]
mod provider_requirements;
pub(super) mod root_settings;
mod tool_choice;
#[cfg(unix)]
pub(super) mod unknown_features;
