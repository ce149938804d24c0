//! Judges each unit before Terragrunt downloads its source or starts a hook, which could run a file of
//! a denied release (promise 3).
//!
//! Terragrunt runs its command for credentials in each unit first, and fails only that unit and its
//! dependents if the command does. So a shim takes the place of that command, and then calls the user's.
//!
//! - [`add_gate`] sets that up, and [`GateCall`] is one call of the shim.
//! - `judge` applies the rules, and `credentials` answers Terragrunt.

mod credentials;
mod judge;

use std::fs::File;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

use provender_configuration::terragrunt_arguments::UnitSelection;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, DiskError};
use provender_foundation::process::user_command;
use provender_packages::context::RunContext;
use provender_settings::{Environment, environment};

use crate::files::{ShimLocation, put_first_on_path};
use crate::invocation::{Invocation, UnitGate, as_text};
use crate::program::file_name;
use crate::terragrunt::{TerragruntRun, own_binary};

pub use judge::refuse_denied_catalogs;

const GATE_NAME: &str = "provender-unit-gate";
const NO_DISCOVERY_OPTION: &str = "no-discovery-auth-provider-cmd";

/// Whether the file name of `path` is that of the gate's shim.
pub fn is_unit_gate(path: &Path) -> bool {
    path.file_stem() == Some(GATE_NAME.as_ref())
}

/// Makes `terragrunt` call the gate for each unit of `run`, if one may be denied. Returns a directory
/// that the gate needs until the end. Blocks the thread.
pub(super) fn add_gate(
    context: &RunContext<'_>,
    run: &TerragruntRun,
    terragrunt: &mut Command,
    invocation: &mut Invocation,
) -> Result<Option<TempDir>, Diagnostic> {
    if run.dirs().iter().all(|dir| matches!(judge::denying_context(context, dir), Ok(None))) {
        return Ok(None);
    }

    let environment = context.environment;
    let user_command = run.options.get("auth-provider-cmd", environment).map(str::to_owned);
    let mut set = |terragrunt: &mut Command, name, value: &str| {
        invocation.replaced.set(terragrunt, name, value.to_owned(), environment);
    };

    // The user's command may supply what Terragrunt needs to read the units.
    let mut temp_dir = None;
    if run.has_discovery() && !run.options.is_on(NO_DISCOVERY_OPTION, environment) {
        if user_command.is_none() && can_skip_discovery(context, terragrunt) {
            set(terragrunt, environment::TG_NO_DISCOVERY_AUTH_PROVIDER_CMD, "true");
        } else {
            let parent = context.settings.working_dir.join(context.temp_dir());
            let dir = TempDir::with_prefix_in("provender-", &parent);
            temp_dir = Some(dir.map_err(DiskError::wrap("write to", &parent))?);
        }
    }

    // A path may have a space, and Terragrunt reads quotes only since 0.88.1.
    let shims = ShimLocation::new(context).create(&[file_name(GATE_NAME)], None)?;
    put_first_on_path(terragrunt, shims, environment)?;
    terragrunt.env_remove(environment::TG_CTX_AUTH_PROVIDER_CACHE_KEY);
    for name in [environment::TG_AUTH_PROVIDER_CMD, environment::TERRAGRUNT_AUTH_PROVIDER_CMD] {
        set(terragrunt, name, GATE_NAME);
    }

    let discovered_dir = temp_dir.as_ref().map(|dir| as_text(dir.path()));
    let run = TerragruntRun { start_dir: as_text(&run.start_dir), ..run.clone() };
    invocation.gate = Some(UnitGate { run, user_command, discovered_dir });
    Ok(temp_dir)
}

/// Whether the help of `terragrunt` has the option, and not as an experiment, as in 1.0. The cache
/// remembers that for Terragrunt's own binary.
fn can_skip_discovery(context: &RunContext<'_>, terragrunt: &Command) -> bool {
    let program = Path::new(terragrunt.get_program());
    let ask = || {
        let mut command = user_command(program.as_os_str());
        command.envs(terragrunt.get_envs().filter_map(|(name, value)| Some((name, value?))));
        let output = command.args(["run", "--help"]).stdin(Stdio::null()).output().ok()?;

        let help = String::from_utf8_lossy(&output.stdout);
        Some(help.lines().filter(|line| line.contains(NO_DISCOVERY_OPTION)).collect())
    };

    let line = match own_binary(program, context.environment).zip(context.writable_cache()) {
        Some((file, cache)) => cache.tool_version(&file, ask),
        None => ask(),
    };
    line.is_some_and(|line| !line.is_empty() && !line.contains("experiment"))
}

/// A call of the gate's shim, in the directory of a unit.
pub struct GateCall {
    pub invocation: Invocation,
    /// The unit's directory, as Terragrunt spells it.
    pub dir: PathBuf,
    gate: UnitGate,
}

impl GateCall {
    /// Fails unless `exec` has set up the gate. Blocks the thread.
    pub fn new(environment: &Environment) -> Result<Self, Diagnostic> {
        let invocation = Invocation::from_environment(environment)?;
        let gate = invocation.gate.clone().ok_or_else(Invocation::invalid)?;

        // Terragrunt does not resolve the links in its start.
        let real = fs::canonicalize(".").map_err(DiskError::wrap("read", Path::new(".")))?;
        let start = &gate.run.start_dir;
        let below = fs::canonicalize(start)
            .ok()
            .and_then(|top| Some(start.join(real.strip_prefix(top).ok()?)));
        let mut dir = below.map_or(real, |dir| fs::normalize_path(&dir));

        // It calls from its start, even if `--config` names the file of another directory.
        if let Some(file) = gate.run.options.get("config", environment)
            && dir == *start
        {
            dir = fs::normalize_path(&start.join(file).join(".."));
        }
        Ok(Self { invocation, dir, gate })
    }

    /// Whether the call needs no verdict, because another one for the unit has had or will have it.
    /// Blocks the thread.
    pub fn is_repeated(&self, environment: &Environment) -> bool {
        let UnitGate { run, discovered_dir, .. } = &self.gate;
        let mut hasher = DefaultHasher::new();
        self.dir.hash(&mut hasher);

        // A call with a key is the second step of a request, and may stand for several units.
        let has_key = environment.non_empty(environment::TG_CTX_AUTH_PROVIDER_CACHE_KEY).is_some();
        let is_named = self.dir == run.start_dir || run.options.is_on("config", environment);
        let may_run_alone = run.units != UnitSelection::All && is_named;
        let is_first =
            |dir: &PathBuf| File::create_new(dir.join(hasher.finish().to_string())).is_ok();
        has_key || (!may_run_alone && discovered_dir.as_ref().is_some_and(is_first))
    }
}
