//! Errors and warnings: [`Diagnostic`], its error kind and its hints.
//!
//! A message says what is wrong. Hints are separate, so that they can be printed after the message
//! and its causes. An error has a type of its own only if a caller matches on it; that type
//! implements [`Classify`]. The parsers of simple values share [`ParseError`].
//!
//! `value` has [`Diagnostic`], `classify` has [`ErrorKind`], `hint` has the `hint!` macro, and
//! `source_text` finds the line of a file that an error shows. `user_path` shortens paths.
//! `suggestion` has the commands in hints, and `causes` says which errors have one cause. [`shell`]
//! quotes the values in every command and option that a message shows. `warning` logs a diagnostic
//! that fails nothing.

mod causes;
mod classify;
mod hint;
mod parse_error;
pub mod shell;
mod source_text;
mod suggestion;
mod user_path;
mod value;
mod warning;

pub use causes::{
    Problem, Problems, Reason, ReasonDetail, ReasonKind, RequestFailure, with_causes,
};
pub use classify::{Classification, Classify, ErrorKind};
pub use hint::{Hint, Suggestions, hint};
pub use parse_error::ParseError;
pub use shell::ShellWords;
pub use source_text::{Position, Snippet, SourceText};
pub use suggestion::{LockGoal, LockSuggestion, MirrorAddition, Suggestion, UpgradeTarget};
pub use user_path::{UserDisplay, UserPath, normalize_path, shorten_paths_in};
pub use value::{Diagnostic, ErrorScope, Location, LocationStyle, ResultExt};
pub use warning::{NOTICE_TARGET, notice, warning};
