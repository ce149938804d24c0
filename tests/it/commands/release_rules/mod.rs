//! The rules of the project file, across all kinds of sources and commands.

mod deleted_tags;
mod first_hint;
mod hints;
mod locked_age;
#[cfg(unix)]
mod matrix;
mod mirrored_tags;
mod moved_tags;
mod moving_tags;
mod never_off;
mod public_rules;
mod tags;
