//! The program that a shim starts in the end.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::OnceLock;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::canonicalize;
use provender_foundation::process::{replace_with, run_and_exit, user_command};
use provender_packages::context::{ReattachProviders, RunContext};
use provender_settings::{Environment, environment};

use crate::files::{ToolSearchPath, shim_target};
use crate::invocation::Invocation;
use crate::program::ToolProgram;
use crate::redirect::is_script;
use crate::tool_version::{ToolVersion, version_output};

/// Each release of the tools is larger than this. The scripts and proxies of version managers are
/// much smaller.
const MIN_TOOL_BYTES: u64 = 50_000_000;

/// The `terraform` or `tofu` that a shim stands for.
pub struct RealTool {
    /// The tool that the name of the program's file suggests. It may differ from the shim's name,
    /// since some systems have `terraform` as a symlink to `tofu`.
    pub tool: Tool,
    /// What the program has said about itself, once it has been asked.
    version: OnceLock<Option<ToolVersion>>,
    program: PathBuf,
    /// Whether the program is a script that runs with the shims on `PATH`, and so may call one.
    keeps_shims: bool,
    /// The providers that the tool takes as running; `None` if the user's variable is invalid.
    reattach: Option<ReattachProviders>,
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
        let reattach = ReattachProviders::from_environment(environment);
        Ok(Self { tool, version: OnceLock::new(), program, keeps_shims, reattach, variables })
    }

    /// What the program says about itself. A wrapper or a copy may have the name of the other tool.
    /// Starts the program at most once, and blocks the thread.
    pub(super) fn version(&self, context: &RunContext<'_>) -> Option<&ToolVersion> {
        let ask = || version_output(self.command(&[]));

        let version = self.version.get_or_init(|| {
            let output = match (self.real_file(), context.writable_cache()) {
                (Some(file), Some(cache)) => cache.tool_version(&file, ask),
                (None, _) | (_, None) => ask(),
            };
            ToolVersion::parse(&output?)
        });
        version.as_ref()
    }

    /// Whether the program may run the tool elsewhere, or with other arguments. It then reaches a
    /// shim again.
    pub(super) fn keeps_shims(&self) -> bool {
        self.keeps_shims
    }

    /// The file of the program if that is the tool itself. The version that a version manager
    /// starts depends on the directory, so it cannot be remembered.
    fn real_file(&self) -> Option<PathBuf> {
        let file = canonicalize(&self.program).ok()?;
        let is_large = file.metadata().ok()?.len() >= MIN_TOOL_BYTES;
        (is_large && ToolProgram::parse(&file).is_some()).then_some(file)
    }

    /// Makes the tool's `init` skip the providers of `packages`.
    pub fn skip_providers(&mut self, packages: &[PackageId]) {
        let Some(reattach) = &mut self.reattach else { return };
        for id in packages {
            reattach.add_checked(&id.addr);
        }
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

        if let Some(reattach) = self.reattach.as_ref().filter(|reattach| reattach.is_changed()) {
            match reattach.to_value() {
                Some(value) => command.env(environment::TF_REATTACH_PROVIDERS, value),
                None => command.env_remove(environment::TF_REATTACH_PROVIDERS),
            };
        }
        command
    }
}
