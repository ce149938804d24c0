//! What all commands share: arguments, settings, output and errors.

mod advice;
mod company_network;
mod errors;
mod help;
mod hinted_commands;
mod hints;
mod json;
mod many_roots;
mod one_cause;
mod options;
mod other_tools;
mod output;
mod paths;
#[cfg(unix)]
mod project_file;
mod root_settings;
#[cfg(target_os = "linux")]
mod screens;
mod tool_choice;
mod usage;
#[cfg(target_os = "linux")]
mod waiting;
