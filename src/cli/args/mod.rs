//! Arguments that several commands share.
//!
//! `global` has the options of all commands. `shared` and `format` have the options for
//! downloads and further formats, which a command declares by an attribute. The other modules are
//! groups that commands flatten into their own arguments, which are in `cli::commands`.

mod format;
mod global;
mod keys;
mod mirror;
mod preview;
mod roots;
mod shared;
mod size;
mod variables;

pub(crate) use format::{no_report, third_format};
pub(crate) use global::{ColorChoice, GlobalArgs, ToolName};
pub(crate) use keys::KeyArgs;
pub(crate) use mirror::{MirrorArg, MirrorOperand, SourceArgs};
pub(crate) use preview::PreviewArgs;
pub(crate) use roots::{RootModuleArgs, is_path, mark_directories, parse_root_path};
pub(crate) use shared::{SharedArgGroup, SharedArgs, shared_options};
pub(crate) use size::{parse_positive, parse_size};
pub(crate) use variables::VariableArgs;
