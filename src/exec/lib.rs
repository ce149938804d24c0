//! `exec` and its shims. A shim is this program under the name `terraform` or `tofu`. On `init` and
//! `get` it installs modules and providers first. Then it runs the real tool.
//!
//! - `command` starts the user's command, and `invocation` passes the options on to the shims.
//! - `program` tells which tool a program is. `files` writes shims and tells them from the real tools.
//!   `redirect` puts them in front of a tool that is named by its path.
//! - `terragrunt` reads Terragrunt's command line, and `guessed_tool` handles its default program.
//!   `served` sends its downloads to the mirror.
//! - `command_line` finds the tool's directory and command, `tool_call` says what that command needs,
//!   and `real_tool` finds and starts the tool.
//! - `install` installs packages in the `working_dir`, and decides whether the tool may run.
//! - For a Terragrunt unit, `unit_gate` judges the source before its download, `unit_source` checks the
//!   download, and `lock_sync` the lock file.
//! - `installed` reads what is there, and `denied` applies the `deny` rules to everything that would run.
//! - `checkpoint` checks what the tool has added. It undoes that, or the shim's changes if the tool
//!   fails. `damaged` then looks for providers that have changed.
//! - `wrapper` finds the data directory in which a wrapper has let the tool install.

mod checkpoint;
mod command;
mod command_line;
mod damaged;
mod denied;
mod files;
mod guessed_tool;
mod install;
mod installed;
mod invocation;
mod lock_sync;
mod program;
mod real_tool;
mod redirect;
mod served;
mod terragrunt;
mod tool_call;
mod unit_gate;
mod unit_source;
mod working_dir;
mod wrapper;

pub use checkpoint::{InstallCheckpoint, PostRunAudit};
pub use command::{ShimFiles, UserCommand, create_shims, prepare_command, prepare_terragrunt};
pub use damaged::remove_damaged_providers;
pub use denied::Violation;
pub use install::{ImpliedMirror, NextStep, ShimProgress, ToolRun, install_for_call};
pub use invocation::{ExecRequest, Invocation};
pub use program::{ToolProgram, is_git, is_terragrunt};
pub use real_tool::RealTool;
pub use served::{
    DownloadLog, DownloadOutcome, GIT_CALL_HEADER, Question, Route, ServedMirror, WantedRefs,
    module_name, repository_name, run_git,
};
pub use terragrunt::TerragruntRun;
pub use tool_call::ToolCall;
pub use unit_gate::{GateCall, is_unit_gate, refuse_denied_catalogs};
pub use unit_source::verify_unit_source;
pub use working_dir::WorkingDir;
