//! Arguments that several commands share.
//!
//! `global` has the options of all commands. `exclude`, `keys` and `variables` are groups that
//! commands flatten into their own arguments, which are in `cli::commands`.

mod exclude;
mod from;
mod global;
mod keys;
mod location;
mod search;
mod size;
mod variables;

pub(crate) use exclude::ExcludeArgs;
pub(crate) use from::FromArgs;
pub(crate) use global::{ColorChoice, GlobalArgs, ToolName, parse_positive};
pub(crate) use keys::KeyArgs;
pub(crate) use location::not_a_directory;
pub(crate) use search::SearchArgs;
pub(crate) use size::parse_size;
pub(crate) use variables::VariableArgs;
