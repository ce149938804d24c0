//! What all commands share: arguments, settings, output and errors.

mod advice;
mod company_network;
mod errors;
mod file_encodings;
mod help;
mod hinted_commands;
mod hints;
mod json;
mod many_roots;
mod markdown;
mod one_cause;
mod options;
mod other_tools;
mod output;
#[cfg(target_os = "linux")]
mod screens;
mod usage;
#[cfg(target_os = "linux")]
mod waiting;
