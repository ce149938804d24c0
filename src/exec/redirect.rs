//! Puts a shim in front of a tool that `PATH` does not lead to, because it is named by its path or
//! has another name.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use provender_configuration::terragrunt_arguments::option_name;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::process::user_command;
use provender_settings::{Environment, environment};

use crate::command_line::starts_with_command;
use crate::files::{NamedProgram, ShimLocation, is_program};
use crate::program::{ToolProgram, ToolVersion, file_name, version_output};

/// The variables that tell other programs where the tool is.
const TOOL_VARIABLES: [&str; 3] = [
    environment::TG_TF_PATH,
    environment::TERRAGRUNT_TFPATH,
    environment::ATMOS_COMPONENTS_TERRAFORM_COMMAND,
];

/// The commands that show that the path before them is run, as in `timeout 9m /bin/tofu plan`.
const TOOL_COMMANDS: &[&str] = &[
    "apply",
    "console",
    "destroy",
    "get",
    "graph",
    "import",
    "init",
    "plan",
    "providers",
    "query",
    "refresh",
    "show",
    "state",
    "test",
    "validate",
];

/// Replaces real tools with shims, for a command that runs in `dir`. All methods block the thread,
/// and fail if a shim cannot be created.
pub(super) struct ToolRedirector<'r, 'e> {
    pub(super) shims: &'r ShimLocation,
    pub(super) dir: &'r Path,
    pub(super) environment: &'e Environment,
}

impl ToolRedirector<'_, '_> {
    /// The new values of the variables that name a real tool.
    pub(super) fn variables(&self) -> Result<Vec<(&'static str, OsString)>, Diagnostic> {
        let mut variables = Vec::new();
        for name in TOOL_VARIABLES {
            if let Some(value) = self.environment.non_empty(name)
                && let Some(shim) = self.shim_for_setting(value)?
            {
                variables.push((name, shim));
            }
        }
        Ok(variables)
    }

    /// The shim for `program`, if its name shows that it is a real tool.
    pub(super) fn shim_for_command(&self, program: &OsStr) -> Result<Option<OsString>, Diagnostic> {
        match NamedProgram::find(Path::new(program), self.dir, self.environment) {
            NamedProgram::Tool(tool, path) => self.create_shim(&tool, &path).map(Some),
            NamedProgram::Covered | NamedProgram::Binary(_) => Ok(None),
        }
    }

    /// `args` with shims in place of the tools that they name.
    pub(super) fn args(&self, args: &[OsString]) -> Result<Vec<OsString>, Diagnostic> {
        let words: Vec<_> =
            args.iter().map(|arg| arg.to_str().unwrap_or_default().to_owned()).collect();

        let mut redirected = Vec::new();
        for (index, arg) in args.iter().enumerate() {
            let previous = words[..index].last().map_or("", String::as_str);
            let new = self.redirect_arg(previous, &words[index], &words[index + 1..])?;
            redirected.push(new.unwrap_or_else(|| arg.clone()));
        }
        Ok(redirected)
    }

    fn redirect_arg(
        &self,
        previous: &str,
        arg: &str,
        following: &[String],
    ) -> Result<Option<OsString>, Diagnostic> {
        let is_tool_option = |word| option_name(word) == Some("tf-path");

        if is_tool_option(previous) && !previous.contains('=') {
            return self.shim_for_setting(arg);
        }

        // A variable is an argument in `env TG_TF_PATH=/bin/tofu terragrunt`.
        if let Some((name, value)) = arg.split_once('=')
            && (is_tool_option(name) || TOOL_VARIABLES.contains(&name))
        {
            let shim = self.shim_for_setting(value)?;
            return Ok(shim.map(|shim| [OsStr::new(name), &shim].join(OsStr::new("="))));
        }

        if is_program(&self.dir.join(arg)) && starts_with_command(following, TOOL_COMMANDS) {
            return self.shim_for_command(arg.as_ref());
        }
        Ok(None)
    }

    /// The shim for the value of a setting that names the tool. Unlike any other program, this one
    /// can be asked whether it is a tool.
    fn shim_for_setting(&self, value: &str) -> Result<Option<OsString>, Diagnostic> {
        let (tool, path) = match NamedProgram::find(Path::new(value), self.dir, self.environment) {
            NamedProgram::Covered => return Ok(None),
            NamedProgram::Tool(tool, path) => (tool, path),
            NamedProgram::Binary(path) => {
                let command = user_command(self.dir.join(&path).as_os_str());
                let version = version_output(command).as_deref().and_then(ToolVersion::parse);
                let Some(version) = version else { return Ok(None) };
                (version.tool.into(), path)
            }
        };

        self.create_shim(&tool, &path).map(Some)
    }

    /// A relative `target` stays relative, since the shim runs where the tool would have run.
    fn create_shim(&self, tool: &ToolProgram, target: &Path) -> Result<OsString, Diagnostic> {
        let dir = self.shims.create(&[file_name(tool)], Some(target))?;
        Ok(dir.join(file_name(tool)).into())
    }
}
