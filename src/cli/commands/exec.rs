//! `provender exec`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};

use provender_exec::{ExecRequest, ShimFiles, create_shims, prepare_command};
use provender_foundation::diagnostic::Diagnostic;

use crate::args::{KeyArgs, SourceArgs};
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};
use crate::user_command::run_user_command;

#[derive(Debug, Args)]
pub(crate) struct ExecArgs {
    /// The command and its arguments, e.g. `terragrunt run --all plan`
    #[arg(value_name = "COMMAND", trailing_var_arg = true, required_unless_present = "shims")]
    #[arg(value_hint = ValueHint::CommandWithArguments)]
    pub(crate) command: Vec<OsString>,

    /// Write the shims into DIR instead, for programs that take a path, e.g. `TG_TF_PATH`
    ///
    /// DIR must be empty or hold earlier shims. The shims take their settings from the project file
    /// and the environment.
    #[arg(long, value_name = "DIR")]
    #[arg(conflicts_with_all = ["command", "mirror", "no_mirror", "expired_keys"])]
    pub(crate) shims: Option<PathBuf>,

    /// The mirror to read
    #[command(flatten)]
    pub(crate) source: SourceArgs,

    /// How to treat signing keys
    #[command(flatten)]
    pub(crate) expiry: KeyArgs,
}

impl ExecArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("exec", &[], &[]).mirrored_by_roots_if(true),
            expiry: self.expiry,
            source: self.source.source(),
            ..CommandOptions::default()
        }
    }

    /// Runs the user's command with the shims on `PATH`. Returns only after writing the shims for
    /// `--shims`, or if the command cannot start.
    pub(crate) fn run(
        &self,
        session: &Session<'_>,
        command_line: &[OsString],
    ) -> Result<ShimFiles, Diagnostic> {
        let Some((program, args)) = self.command.split_first() else {
            let dir = self.shims.as_deref().unwrap_or(Path::new(""));
            return create_shims(&session.resolve_path(dir), session.environment);
        };

        let options = &command_line[..command_line.len().saturating_sub(self.command.len())];
        let request = ExecRequest { program, args, options };
        Err(run_user_command(session, prepare_command(session, &request)?))
    }
}
