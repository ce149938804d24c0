//! Arguments that several commands share.
//!
//! `global` has the options of all commands. `shared` and `output` have the options for downloads and
//! further formats, which a command declares by an attribute. The structs of `roots`, `shared` and
//! `output` are groups that commands flatten into their own arguments, which are in `cli::commands`.

mod global;
mod output;
mod roots;
mod shared;

pub(crate) use global::{ColorChoice, GlobalArgs, ToolName};
pub(crate) use output::{PreviewArgs, no_report, third_format, write_mode};
pub(crate) use roots::{RootModuleArgs, VariableArgs, is_path, mark_directories, parse_root_path};
pub(crate) use shared::{
    CACHE, CACHE_DIR, DOWNLOAD, ExpiredKeys, FILENAMES, HOSTS, INSTALL, JOBS, MIN_AGE, MirrorArg,
    MirrorOperand, RESOLVE, SIGNATURES, SharedArgs, SourceArgs, TLS, parse_positive, parse_size,
    shared_options,
};
