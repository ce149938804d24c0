//! `exec` and its shims. A shim is this program under the name `terraform` or `tofu`. On `init` and
//! `get` it installs modules and providers first. Then it runs the real tool.
//!
//! - `command` starts the user's command, and `invocation` passes the options on to the shims.
//! - `files` writes shims and tells them from the real tools. `bypass` warns if they are not used.
//! - `tool_call` reads the tool's command line, and `real_tool` finds and starts the tool.
//! - `install` does the work, `working_dir` says where, and `from_module` fills that directory first.
//! - `restrictions` applies if the installation fails, and `rollback` if the tool does.

mod bypass;
mod command;
mod files;
mod from_module;
mod install;
mod invocation;
mod real_tool;
mod restrictions;
mod rollback;
mod tool_call;
mod working_dir;

pub(crate) use command::{ExecRequest, ShimFiles, create_shims, exec};
pub(crate) use files::tool_named;
pub(crate) use install::{NextStep, ShimProgress, install_for_call};
pub(crate) use invocation::Invocation;
pub(crate) use real_tool::RealTool;
pub(crate) use tool_call::ToolCall;
pub(crate) use working_dir::WorkingDir;
