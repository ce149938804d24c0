//! What all commands share: arguments, settings, output and errors.

mod advice;
mod company_network;
mod errors;
mod file_encodings;
mod grouped_errors;
mod help;
pub(super) mod hinted_commands;
mod hints;
mod json;
mod many_roots;
mod markdown;
mod options;
mod output;
#[cfg(target_os = "linux")]
mod progress;
#[cfg(target_os = "linux")]
mod terminal;
mod terraform_syntax;
mod usage;
