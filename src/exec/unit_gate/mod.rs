//! Judges each unit before Terragrunt downloads its source or starts a hook, which could run a file of
//! a denied release (promise 3).
//!
//! Terragrunt runs its command for credentials in each unit first, and fails only that unit and its
//! dependents if the command does. So a shim takes the place of that command, and then calls the user's.
//!
//! - [`UnitGate`] sets that up, and [`GateCall`] is one call of the shim.
//! - `judge` applies the rules, and `credentials` answers Terragrunt.

mod credentials;
mod judge;

use std::ffi::OsStr;
use std::fs::File;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{self, DiskError};
use provender_foundation::process::user_command;
use provender_packages::context::RunContext;
use provender_settings::{Environment, environment};

use crate::files::ShimLocation;
use crate::invocation::{Invocation, as_text};
use crate::program::file_name;
use crate::terragrunt::TerragruntRun;

pub use judge::refuse_denied_catalogs;

const GATE_NAME: &str = "provender-unit-gate";

/// The variables that name Terragrunt's command for credentials.
pub(super) const COMMAND_VARIABLES: [&str; 2] =
    [environment::TG_AUTH_PROVIDER_CMD, environment::TERRAGRUNT_AUTH_PROVIDER_CMD];

pub(super) const NO_DISCOVERY_OPTION: &str = "no-discovery-auth-provider-cmd";

/// Whether the file name of `path` is that of the gate's shim.
pub fn is_unit_gate(path: &Path) -> bool {
    path.file_stem() == Some(OsStr::new(GATE_NAME))
}

/// What the gate knows about the call of Terragrunt. It has no `Debug`, because the user's command may
/// have a secret.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct UnitGate {
    run: TerragruntRun,
    user_command: Option<String>,
    /// Has a file for each unit that has called the gate, if Terragrunt also calls it while it looks for
    /// units. A refusal would then fail the whole run.
    discovered_dir: Option<PathBuf>,
}

/// A gate, and what Terragrunt needs to use it.
pub(super) struct PreparedGate {
    pub(super) gate: UnitGate,
    /// The command line of the shim.
    pub(super) command: String,
    pub(super) skips_discovery: bool,
    pub(super) temp_dir: Option<TempDir>,
}

impl UnitGate {
    /// The gate for `run`, which `terragrunt` starts; `None` if nothing can deny one of its units. Blocks
    /// the thread.
    pub(super) fn prepare(
        context: &RunContext<'_>,
        run: &TerragruntRun,
        terragrunt: &Command,
    ) -> Result<Option<PreparedGate>, Diagnostic> {
        if !run.dirs().iter().any(|dir| judge::denying_context(context, dir).is_some()) {
            return Ok(None);
        }

        let environment = context.environment;
        let user_command = run.options.auth_command(environment).map(str::to_owned);
        let has_discovery = run.has_discovery() && !run.options.skips_discovery_auth(environment);

        // The user's command may supply what Terragrunt needs to read the units.
        let skips_discovery =
            has_discovery && user_command.is_none() && can_skip_discovery(terragrunt);
        let parent = context.settings.working_dir.join(context.temp_dir());
        let temp_dir = (has_discovery && !skips_discovery)
            .then(|| TempDir::with_prefix_in("provender-", &parent));
        let temp_dir = temp_dir.transpose().map_err(DiskError::wrap("write to", &parent))?;

        let name = file_name(GATE_NAME);
        let shim = ShimLocation::new(context).create(std::slice::from_ref(&name), None)?.join(name);
        let command = format!("'{}'", fs::to_slash_string(&shim).replace('\'', r"'\''"));

        let discovered_dir = temp_dir.as_ref().map(|dir| as_text(dir.path()));
        let run = TerragruntRun { start_dir: as_text(&run.start_dir), ..run.clone() };
        let gate = Self { run, user_command, discovered_dir };
        Ok(Some(PreparedGate { gate, command, skips_discovery, temp_dir }))
    }
}

/// Whether the help of `terragrunt` has the option, and not as an experiment, as in 1.0.
fn can_skip_discovery(terragrunt: &Command) -> bool {
    let mut command = user_command(terragrunt.get_program());
    command.envs(terragrunt.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let Ok(output) = command.args(["run", "--help"]).stdin(Stdio::null()).output() else {
        return false;
    };

    let help = String::from_utf8_lossy(&output.stdout);
    help.lines().any(|line| line.contains(NO_DISCOVERY_OPTION) && !line.contains("experiment"))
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
        let dir = below.map_or(real, |dir| fs::normalize_path(&dir));
        Ok(Self { invocation, dir, gate })
    }

    /// Whether Terragrunt only reads the unit now, and will call again before it runs it. Blocks the
    /// thread.
    pub fn is_discovery(&self) -> bool {
        let mut hasher = DefaultHasher::new();
        self.dir.hash(&mut hasher);

        let name = hasher.finish().to_string();
        self.gate
            .discovered_dir
            .as_ref()
            .is_some_and(|dir| File::create_new(dir.join(name)).is_ok())
    }

    /// Whether the run's command is one that a denial stops in any case, unlike `state` or `output`.
    pub fn evaluates(&self) -> bool {
        self.gate.run.evaluates() && self.gate.run.covers(&self.dir)
    }
}
