//! The program that a shim starts in the end.

use std::ffi::OsString;
use std::process::{Command, ExitStatus};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::canonicalize;
use provender_foundation::process::{replace_with, run_and_exit, user_command};
use provender_settings::{Environment, environment};

use crate::exec::files::ToolSearchPath;
use crate::exec::invocation::Invocation;
use crate::exec::program::ToolProgram;

/// The `terraform` or `tofu` on `PATH` that is not a shim.
pub struct RealTool {
    /// The tool that the program really is. It may differ from the shim's name, since some systems
    /// have `terraform` as a symlink to `tofu`.
    pub tool: Tool,
    command: Command,
}

impl RealTool {
    /// Finds the program for a call of the shim for `tool`, and records that a shim was used.
    ///
    /// Fails if the program is not on `PATH`.
    pub fn for_call(
        tool: &ToolProgram,
        args: &[OsString],
        environment: &Environment,
    ) -> Result<Self, Diagnostic> {
        // A `-version` call does not count as a use of the shim. Terragrunt probes for its default
        // tool with it, even if it then runs another program.
        if args != ["-version"] {
            Invocation::record_call(environment);
        }

        let search_path = ToolSearchPath::new(environment);
        let program = search_path.find(tool).ok_or_else(|| {
            let message = format!("this `{tool}` is a shim, and the real one is not on `PATH`");
            ErrorKind::Local.error(message).hint(format!("add the directory of `{tool}` to `PATH`"))
        })?;

        let mut command = user_command(program.as_os_str());
        // The program may be a wrapper that searches `PATH` for the tool.
        command.env(environment::PATH, search_path.join(None)?);

        let target = canonicalize(&program).ok().and_then(|path| ToolProgram::parse(&path));
        Ok(Self { tool: target.as_ref().unwrap_or(tool).tool, command })
    }

    /// Sets `XDG_DATA_DIRS` for the tool.
    pub fn set_data_dirs(&mut self, dirs: &str) {
        self.command.env(environment::XDG_DATA_DIRS, dirs);
    }

    /// Runs the tool in place of this process. Returns only if it cannot start.
    pub fn replace_process(mut self, args: &[OsString]) -> Diagnostic {
        self.command.args(args);
        replace_with(self.command)
    }

    /// Runs the tool, and exits as it does unless `after` returns another code. Returns only if it
    /// cannot start.
    pub fn run(
        mut self,
        args: &[OsString],
        after: impl FnOnce(ExitStatus) -> Option<u8>,
    ) -> Diagnostic {
        self.command.args(args);
        run_and_exit(self.command, after)
    }
}
