//! The program that a shim starts in the end.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::OnceLock;

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::canonicalize;
use provender_foundation::process::{replace_with, run_and_exit, user_command};
use provender_settings::{Environment, environment};

use crate::exec::files::{ToolSearchPath, shim_target};
use crate::exec::invocation::Invocation;
use crate::exec::program::ToolProgram;
use crate::exec::redirect::is_script;

/// The `terraform` or `tofu` that a shim stands for.
pub struct RealTool {
    /// The tool that the name of the program's file suggests. It may differ from the shim's name,
    /// since some systems have `terraform` as a symlink to `tofu`.
    pub tool: Tool,
    /// The tool that the program says it is, once it has been asked.
    reported_tool: OnceLock<Tool>,
    program: PathBuf,
    /// The variables that differ from those of this process.
    variables: Vec<(&'static str, OsString)>,
}

impl RealTool {
    /// Finds the program for a call of the shim for `tool` at `shim_path`, and records that a shim
    /// was used.
    ///
    /// Fails if the program is not on `PATH`.
    pub fn for_call(
        tool: &ToolProgram,
        shim_path: &Path,
        args: &[OsString],
        environment: &Environment,
    ) -> Result<Self, Diagnostic> {
        // A `-version` call does not count as a use of the shim. Terragrunt probes for its default
        // tool with it, even if it then runs another program.
        if args != ["-version"] {
            Invocation::record_call(environment);
        }

        let search_path = ToolSearchPath::new(environment);
        let target = shim_target(shim_path)?;

        // A script that only has the tool's name may run it elsewhere, or with other arguments. So it
        // keeps the shims, unless it is the program that they would start.
        let keeps_shims = target.as_ref().is_some_and(|target| {
            let on_path =
                search_path.find(tool.file_name()).and_then(|path| canonicalize(path).ok());
            is_script(target) && on_path != canonicalize(target).ok()
        });
        let program = target.map_or_else(|| search_path.require(&tool.file_name()), Ok)?;

        // The program may be a wrapper that searches `PATH` for the tool.
        let mut variables = Vec::new();
        if !keeps_shims {
            variables.push((environment::PATH, search_path.join(&[])?));
        }

        let target = canonicalize(&program).ok().and_then(|path| ToolProgram::parse(&path));
        let tool = target.as_ref().unwrap_or(tool).tool;
        Ok(Self { tool, reported_tool: OnceLock::new(), program, variables })
    }

    /// The tool that the program names in the output of `version`, or else [`Self::tool`]. A wrapper
    /// or a copy may have the name of the other tool. Starts the program only once, and blocks the
    /// thread.
    pub(super) fn identify(&self) -> Tool {
        *self.reported_tool.get_or_init(|| reported_tool(self.command(&[])).unwrap_or(self.tool))
    }

    /// Sets `XDG_DATA_DIRS` for the tool.
    pub fn set_data_dirs(&mut self, dirs: &str) {
        self.variables.push((environment::XDG_DATA_DIRS, dirs.into()));
    }

    /// Runs the tool in place of this process. Returns only if it cannot start.
    pub fn replace_process(self, args: &[OsString]) -> Diagnostic {
        replace_with(self.command(args))
    }

    /// Runs the tool, and exits as it does unless `after` returns another code. Returns only if it
    /// cannot start.
    pub fn run(
        self,
        args: &[OsString],
        after: impl FnOnce(ExitStatus) -> Option<u8>,
    ) -> Diagnostic {
        run_and_exit(self.command(args), after)
    }

    fn command(&self, args: &[OsString]) -> Command {
        let mut command = user_command(self.program.as_os_str());
        command.args(args).envs(self.variables.iter().cloned());
        command
    }
}

/// The tool that the program of `command` names in the output of `version`. Blocks the thread.
pub(super) fn reported_tool(mut command: Command) -> Option<Tool> {
    // Terraform would ask its maker for the newest version, and the user's arguments for all
    // commands may not suit this one.
    command.arg("version").env("CHECKPOINT_DISABLE", "1").env_remove("TF_CLI_ARGS");

    // The real call reports a program that cannot start.
    let output = command.stdin(Stdio::null()).output().ok()?;
    parse_version_output(&String::from_utf8_lossy(&output.stdout))
}

/// The tool of a line such as `OpenTofu v1.11.5`. A version manager or a wrapper may print other
/// lines first.
fn parse_version_output(output: &str) -> Option<Tool> {
    output.lines().find_map(|line| {
        let (name, version) = line.split_once(" v")?;
        if !version.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }

        match name {
            "Terraform" => Some(Tool::Terraform),
            "OpenTofu" => Some(Tool::Tofu),
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_with_a_version_names_the_tool() {
        for (output, expected) in [
            ("Terraform v1.11.4\non linux_amd64\n", Some(Tool::Terraform)),
            ("Terraform variables loaded\nOpenTofu v1.12.0-rc1\n", Some(Tool::Tofu)),
            ("OpenTofu version manager\nTerraform v1.5.7\n", Some(Tool::Terraform)),
            ("Terraform validation is off\n", None),
        ] {
            assert_eq!(parse_version_output(output), expected, "{output}");
        }
    }
}
