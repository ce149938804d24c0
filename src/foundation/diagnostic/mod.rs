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
pub use classify::{Classification, Classify};
pub use exit_code::ExitCode;
pub use hint::{CommandLine, Hint, HintTarget, hint, shell_word};
pub use problems::{Problem, Problems};
pub use source_text::{Position, Snippet, SourceText};
pub use user_path::{UserDisplay, UserPath, normalize_path, shorten_paths_in};
pub use value::{Citation, Diagnostic, Location, ResultExt, Scope};
