//! The rules of the project file, across all kinds of sources and commands.

mod hints;
#[cfg(unix)]
mod matrix;
mod moving_tags;
mod tags;
