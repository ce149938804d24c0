//! Root modules, the project file and the choice of the tool, across all commands.

mod path_arguments;
#[cfg(unix)]
mod project_file;
#[cfg(unix)]
mod provider_requirements;
mod root_settings;
mod tool_choice;
#[cfg(unix)]
mod unknown_features;
