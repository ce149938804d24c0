//! `provender exec`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use tempfile::{NamedTempFile, TempPath};

use crate::address::Tool;
use crate::cli::args::{FromArgs, KeyArgs};
use crate::cli::output::Lines;
use crate::cli::session::{Session, resolve_mirror};
use crate::cli::stand_in::{
    Invocation, ToolSearchPath, tool_named, warn_about_tool_variables, warn_about_unused_shims,
    write_stand_ins,
};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs;
use crate::process::{replace_with, run_and_exit, user_command};
use crate::settings::{environment, user_data_dir};

#[derive(Debug, Args)]
pub struct ExecArgs {
    /// The command and its arguments, e.g. `terragrunt run --all plan`
    #[arg(value_name = "COMMAND", trailing_var_arg = true, required_unless_present = "stand_ins")]
    #[arg(value_hint = ValueHint::CommandWithArguments)]
    pub command: Vec<OsString>,

    /// Write the shims into DIR instead, for programs that take a path, e.g. `TG_TF_PATH`
    ///
    /// DIR must be empty or hold earlier shims. They take their settings from the project file
    /// and the environment.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["command", "from", "expired_keys"])]
    pub stand_ins: Option<PathBuf>,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,

    /// How to treat signing keys
    #[command(flatten)]
    pub keys: KeyArgs,
}

impl ExecArgs {
    /// Returns only with `--stand-ins`, or if the command cannot start. `args` is the whole command
    /// line.
    pub(crate) fn run(&self, session: &Session<'_>, args: &[OsString]) -> Result<(), Diagnostic> {
        let program = std::env::current_exe().map_err(|error| {
            ExitCode::Local.error("cannot determine the path of this program").caused_by(&error)
        })?;
        let Some((name, command_args)) = self.command.split_first() else {
            let dir = session.resolve_path(self.stand_ins.as_deref().unwrap_or(Path::new("")));
            let files = write_stand_ins(&program, &dir, &Tool::ALL)?;
            let lines = files.iter().map(|file| fs::normalize_path(file).display().to_string());
            session.printer.summary(lines.collect::<Lines>());
            return Ok(());
        };
        Invocation::record_call(session.environment);

        let mut command = user_command(name);
        command.args(command_args).envs(absolute_variables(session));
        if session.dir != session.settings.working_dir {
            command.current_dir(&session.dir).env_remove(environment::PWD);
        }

        let mut marker = None;
        if let Some(path) = path_with_stand_ins(session, &program)? {
            command.env(environment::PATH, path);
            marker = detect_bypass(session, Path::new(name));
        }

        let options = &args[..args.len().saturating_sub(self.command.len())];
        let invocation = Invocation::new(&session.dir, options, marker.as_deref());
        command.env(environment::PROVENDER_EXEC, invocation.encode());

        let Some(marker) = marker else {
            return Err(replace_with(command));
        };
        Err(run_and_exit(command, move |_| {
            if marker.close().is_ok() {
                warn_about_unused_shims();
            }
        }))
    }
}

/// Warns if `program` is known to bypass the shims. If only running it can tell, returns a file that
/// the first shim removes.
fn detect_bypass(session: &Session<'_>, program: &Path) -> Option<TempPath> {
    let is_shim = program.components().count() == 1 && tool_named(program).is_some();
    if is_shim || warn_about_tool_variables(session.environment, &session.dir) {
        return None;
    }

    match NamedTempFile::with_prefix_in("provender-", session.temp_dir()) {
        Ok(file) => Some(file.into_temp_path()),
        Err(error) => {
            tracing::info!("cannot check whether the command calls a shim: {error}");
            None
        }
    }
}

/// Our variables with paths, made valid for shims that run in other directories.
fn absolute_variables(session: &Session<'_>) -> Vec<(&'static str, OsString)> {
    let (base, value) = (&session.settings.working_dir, |name| session.environment.non_empty(name));
    let paths = [environment::PROVENDER_CACHE_DIR, environment::PROVENDER_CONFIG].into_iter();
    let paths = paths.filter_map(|name| Some((name, base.join(value(name)?).into())));
    let name = environment::PROVENDER_MIRROR;
    paths.chain(value(name).map(|mirror| (name, resolve_mirror(base, mirror).into()))).collect()
}

/// `PATH` with shims first. Only installed tools get one, because Terragrunt and scripts choose
/// the tool by what they find.
fn path_with_stand_ins(
    session: &Session<'_>,
    program: &Path,
) -> Result<Option<OsString>, Diagnostic> {
    let search_path = ToolSearchPath::new(session.environment);
    let tools: Vec<Tool> =
        Tool::ALL.into_iter().filter(|tool| search_path.find(*tool).is_some()).collect();
    if tools.is_empty() {
        tracing::warn!(
            "neither `terraform` nor `tofu` is on `PATH`, so there are no shims; start a version manager first, as in `mise exec -- provender exec -- COMMAND`"
        );
        return Ok(None);
    }
    let dir = stand_in_dir(session, program, &tools)?;
    search_path.join(Some(&dir)).map(Some)
}

/// A directory with the shims, which later runs reuse. A checkout must not add programs to it
/// (promise 1), and containers often have no writable home directory: then it is a new one.
fn stand_in_dir(
    session: &Session<'_>,
    program: &Path,
    tools: &[Tool],
) -> Result<PathBuf, Diagnostic> {
    let names: Vec<&str> = tools.iter().map(|tool| tool.name()).collect();
    let name = format!("{}-{}", names.join("-"), fs::sha256_path_text(program));
    let shared = user_data_dir(session.environment).map(|dir| dir.join("stand-ins").join(name));
    if let Some(dir) =
        shared.filter(|dir| dir.is_absolute() && !session.settings.checkout.contains(dir))
    {
        match write_stand_ins(program, &dir, tools) {
            Ok(_) => return Ok(dir),
            Err(error) => tracing::info!("{error}"),
        }
    }
    let dir = tempfile::TempDir::with_prefix_in("provender-", session.temp_dir());
    let dir = dir.map_err(|error| {
        let hint = "set `HOME` or `TMPDIR` to a writable directory";
        ExitCode::Local.error("cannot create the shims").caused_by(&error).hint(hint)
    })?;
    write_stand_ins(program, dir.path(), tools)?;
    Ok(dir.keep())
}
