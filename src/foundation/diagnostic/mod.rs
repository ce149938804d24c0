//! Errors: [`Diagnostic`], its exit code and its hints.
//!
//! A message says what is wrong. Hints are separate, so that they can be printed after the message
//! and its causes. An error has a type of its own only if a caller matches on it; that type
//! implements [`Classify`].
//!
//! `value` has [`Diagnostic`], `exit_code` has [`ExitCode`], `hint` has the `hint!` macro, and
//! `source_text` finds the line of a file that an error shows. `user_path` shortens paths.

mod causes;
mod classify;
mod exit_code;
mod hint;
mod problems;
mod source_text;
mod user_path;
mod value;

pub use causes::with_causes;
pub(crate) use classify::Classification;
pub use classify::Classify;
pub use exit_code::ExitCode;
pub(crate) use hint::{CommandLine, Hint, RootOption, hint};
pub(crate) use problems::{Problem, Problems};
pub use source_text::Position;
pub(crate) use source_text::{Snippet, SourceText};
pub(crate) use user_path::{UserDisplay, UserPath, normalize_path, shorten_paths_in};
pub use value::Diagnostic;
pub(crate) use value::{Citation, Location, ResultExt, Scope};
