//! Warns if a command of `exec` does not use the shims.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitStatus;

use tempfile::{NamedTempFile, TempPath};

use provender_foundation::diagnostic::warning;
use provender_settings::Environment;

use crate::redirect::NamedProgram;
use crate::terragrunt::TerragruntRun;

const VERSION_MANAGER_ADVICE: &str =
    "start a version manager first, as in `mise exec -- provender exec -- COMMAND`";

/// The check, after a command, that it has called a shim.
pub(super) struct BypassCheck {
    /// A file that the first shim of a tool removes.
    pub(super) marker: TempPath,
    /// That of [`tool_path_advice`].
    advice: Option<String>,
}

impl BypassCheck {
    pub(super) fn new(temp_dir: &Path, advice: Option<String>) -> Option<Self> {
        let file = NamedTempFile::with_prefix_in("provender-", temp_dir).inspect_err(|error| {
            tracing::info!("cannot check whether the command calls a shim: {error}");
        });
        Some(Self { marker: file.ok()?.into_temp_path(), advice })
    }

    /// Returns an exit code if a unit of `terragrunt` has run past the shims.
    pub(super) fn finish(
        self,
        status: ExitStatus,
        terragrunt: Option<&TerragruntRun>,
        environment: &Environment,
    ) -> Option<u8> {
        self.marker.close().ok()?;
        if terragrunt.is_none_or(TerragruntRun::runs_units) {
            warn_about_unused_shims(status, self.advice.as_deref());
        }

        // The units of a stack may exist only now.
        terragrunt?.refuse_unit_programs(environment).err()?.warn();
        Some(1)
    }
}

/// The advice for a command with the path of a real tool in an argument that is not redirected.
pub(super) fn tool_path_advice(
    args: &[OsString],
    dir: &Path,
    environment: &Environment,
) -> Option<String> {
    args.iter().find_map(|word| {
        let path = word.to_str()?.rsplit('=').next().filter(|path| dir.join(path).is_file())?;
        let NamedProgram::Tool(tool, _) = NamedProgram::find(Path::new(path), dir, environment)
        else {
            return None;
        };
        Some(format!("write `{tool}` instead of `{path}`, and put its directory on `PATH`"))
    })
}

/// Warns that no tool is on `PATH`. `advice` is that of [`tool_path_advice`].
pub(super) fn warn_about_missing_shims(advice: Option<&str>) {
    let advice = advice.unwrap_or(VERSION_MANAGER_ADVICE);
    warning!("neither `terraform` nor `tofu` is on `PATH`, so there are no shims")
        .hint(advice)
        .warn();
}

/// Warns that the command has ended without calling a shim. `advice` is that of
/// [`tool_path_advice`].
fn warn_about_unused_shims(status: ExitStatus, advice: Option<&str>) {
    let effect = "the cache, the mirror, the module lock and the release policy did not apply";
    let bypass =
        format!("the command did not run `terraform` or `tofu` through a shim, so {effect}");

    match advice {
        Some(advice) => warning!("{bypass}")
            .hint(advice)
            .warn(),
        None if status.success() => warning!("{bypass}")
            .hint(format!("{VERSION_MANAGER_ADVICE}, or replace the tool's path with one from `provender exec --shims DIR`"))
            .warn(),
        // The command may not have got as far as the tool, and its own error says why.
        None => tracing::warn!(
            "the command failed without running `terraform` or `tofu` through a shim, so {effect}"
        ),
    }
}
