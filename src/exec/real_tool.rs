//! The program that a shim starts in the end.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::canonicalize;
use provender_foundation::process::{replace_with, user_command};
use provender_packages::context::{ReattachProviders, RunContext};
use provender_settings::{Environment, environment};

use crate::files::{ToolSearchPath, is_large_binary, is_script, shim_target};
use crate::invocation::{Invocation, as_text};
use crate::program::{ToolProgram, ToolVersion, ask_for_version, file_name, version_output};
use crate::served::ServedMirror;

/// The starts of the variables that may change what `init` installs, or where.
const INIT_VARIABLES: [&str; 5] = ["TF_", "TOFU_", "TERRAFORM_", "XDG_", "HOME"];

/// The `terraform` or `tofu` that a shim stands for.
pub struct RealTool {
    /// The tool that the name of the program's file suggests. It may differ from the shim's name,
    /// since some systems have `terraform` as a symlink to `tofu`.
    pub tool: Tool,
    /// What the program has said about itself, once it has been asked.
    version: OnceLock<Option<ToolVersion>>,
    program: PathBuf,
    real_file: OnceLock<Option<PathBuf>>,
    environment: Environment,
    /// `PATH` without the shims; `None` for a script that keeps them.
    path: Option<OsString>,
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
                search_path.find(file_name(tool)).and_then(|path| canonicalize(path).ok());
            is_script(target) && on_path != canonicalize(target).ok()
        });
        let program = target.map_or_else(|| search_path.require(&file_name(tool)), Ok)?;

        // The program may be a wrapper that searches `PATH` for the tool.
        let path = (!keeps_shims).then(|| search_path.join(&[])).transpose()?;

        let target = canonicalize(&program).ok().and_then(|path| ToolProgram::parse(&path));
        let tool = target.as_ref().unwrap_or(tool).tool;
        Ok(Self {
            tool,
            version: OnceLock::new(),
            program,
            real_file: OnceLock::new(),
            environment: environment.clone(),
            path,
        })
    }

    /// What the program says about itself. A wrapper or a copy may have the name of the other tool.
    /// Starts the program at most once, and blocks the thread.
    pub(super) fn version(&self, context: &RunContext<'_>) -> Option<&ToolVersion> {
        let parse = || ToolVersion::parse(&self.version_text(context)?);
        self.version.get_or_init(parse).as_ref()
    }

    /// The lines of `version` that name the tool and its platform. The cache remembers those of the
    /// tool's own binary. Blocks the thread.
    pub fn version_text(&self, context: &RunContext<'_>) -> Option<String> {
        let ask = || version_output(self.command(&[], &[]));

        match (self.real_file(), context.writable_cache()) {
            (Some(file), Some(cache)) => cache.tool_version(file, ask),
            (None, _) | (_, None) => ask(),
        }
    }

    /// Whether the program answers `version` without naming a tool, as a stand-in in a test does.
    /// Blocks the thread.
    pub(super) fn is_stand_in(&self) -> bool {
        let names_tool = |text: &[u8]| ToolVersion::parse(&String::from_utf8_lossy(text)).is_some();

        ask_for_version(self.command(&[], &[])).is_some_and(|output| {
            output.status.success() && !names_tool(&output.stdout) && !names_tool(&output.stderr)
        })
    }

    /// Whether Terragrunt asks the tool's own binary for its version, which the cache can answer.
    /// All units wait for that answer. Blocks the thread.
    pub fn is_version_probe(&self, args: &[OsString]) -> bool {
        args == ["-version"]
            && Invocation::is_under_terragrunt(&self.environment)
            && self.environment.get(environment::TG_CTX_HOOK_NAME).is_none()
            && self.real_file().is_some()
    }

    /// Whether the program may run the tool elsewhere, or with other arguments. It then reaches a
    /// shim again.
    pub(super) fn keeps_shims(&self) -> bool {
        self.path.is_none()
    }

    /// The tool's own binary, if the program is that, or is known to start it with our settings.
    /// What any other wrapper starts may depend on the directory and the arguments. Blocks the thread.
    pub(super) fn real_file(&self) -> Option<&Path> {
        let find = || {
            let mut file = canonicalize(&self.program).ok()?;
            if file.file_name()? == "mise" {
                file = self.behind_mise(&file)?;
            }

            (is_large_binary(&file) && ToolProgram::parse(&file).is_some()).then_some(file)
        };
        self.real_file.get_or_init(find).as_deref()
    }

    /// The file that a shim of `mise` starts; `None` if its `[env]` changes a setting of the tool.
    fn behind_mise(&self, mise: &Path) -> Option<PathBuf> {
        let mut command = self.command_for(mise.as_os_str());
        let output =
            command.args(["exec", "--", "env", "-0"]).stdin(Stdio::null()).output().ok()?;

        let text = String::from_utf8(output.stdout).ok()?;
        let variables = text.split('\0').filter_map(|variable| variable.split_once('='));
        let theirs: Environment =
            variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();

        if init_settings(&theirs) != init_settings(&self.environment) {
            return None;
        }

        let program = ToolSearchPath::new(&theirs).find(self.program.file_name()?)?;
        canonicalize(program).ok()
    }

    /// Runs the tool in place of this process. Returns only if it cannot start.
    pub fn replace_process(&self, args: &[OsString]) -> Diagnostic {
        replace_with(self.command(args, &[]))
    }

    /// The command that starts the tool with `args`, and lets it skip the providers `skipped`.
    pub(super) fn command(&self, args: &[OsString], skipped: &[PackageId]) -> Command {
        let mut command = self.command_for(self.program.as_os_str());
        command.args(args);

        // The tool reports an invalid variable.
        let Some(mut reattach) = ReattachProviders::from_environment(&self.environment) else {
            return command;
        };
        for id in skipped {
            reattach.add_checked(&id.addr);
        }
        if reattach.is_changed() {
            match reattach.to_value() {
                Some(value) => command.env(environment::TF_REATTACH_PROVIDERS, value),
                None => command.env_remove(environment::TF_REATTACH_PROVIDERS),
            };
        }
        command
    }

    /// Lets a shim that `command` calls remove the file `marker`.
    pub(super) fn watch_for_shims(&self, command: &mut Command, marker: &Path) {
        if self.keeps_shims()
            && let Ok(mut invocation) = Invocation::from_environment(&self.environment)
        {
            invocation.unused_marker = Some(as_text(marker));
            command.env(environment::PROVENDER_EXEC, invocation.encode());
        }
    }

    /// A command for `program` with the user's environment.
    fn command_for(&self, program: &OsStr) -> Command {
        let mut command = user_command(program);
        Invocation::replaced_variables(&self.environment).restore(&mut command, &self.environment);

        // A script passes the server on to the shim that it calls.
        if let Some(path) = &self.path {
            command.env(environment::PATH, path);
            let served = ServedMirror::from_environment(&self.environment);
            for name in served.iter().flat_map(ServedMirror::secret_variables) {
                command.env_remove(name);
            }
        }
        command
    }
}

/// The variables that matter to `init`. A token only decides whether a download succeeds.
fn init_settings(environment: &Environment) -> BTreeMap<&str, &str> {
    let matters = |name: &str| {
        INIT_VARIABLES.iter().any(|start| name.starts_with(start)) && !name.starts_with("TF_TOKEN_")
    };
    environment.iter().filter(|(name, _)| matters(name)).collect()
}
