//! `provender exec`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use tokio::runtime::Builder;

use provender_exec::{
    ExecRequest, ShimFiles, TerragruntRun, UserCommand, create_shims, prepare_command,
    refuse_denied_catalogs,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning, with_causes};
use provender_mirror::OpenMirrors;
use provender_server::SourceServer;

use crate::args::SourceArgs;
use crate::interrupt::thread_start_error;
use crate::output::RunArguments;
use crate::run_arguments::HintArguments;
use crate::session::{CommandOptions, Session};

#[derive(Debug, Args)]
pub(crate) struct ExecArgs {
    /// The command and its arguments, e.g. `terragrunt run --all plan`
    #[arg(value_name = "COMMAND", trailing_var_arg = true, required_unless_present = "shims")]
    #[arg(value_hint = ValueHint::CommandWithArguments)]
    pub(crate) command: Vec<OsString>,

    /// Write the shims into DIR instead, for programs that take a path, e.g. `TG_TF_PATH`
    ///
    /// DIR must be empty or hold earlier shims. The shims take their settings from the project file
    /// and the environment. They serve no mirror to Terragrunt.
    #[arg(long, value_name = "DIR")]
    #[arg(conflicts_with_all = ["command", "mirror", "no_mirror", "expired_keys"])]
    pub(crate) shims: Option<PathBuf>,

    /// The mirror to read
    #[command(flatten)]
    pub(crate) source: SourceArgs,
}

impl ExecArgs {
    pub(crate) fn options(&self) -> CommandOptions<'_> {
        CommandOptions {
            own: HintArguments::new("exec", &[], &[]).mirrored_by_roots_if(true),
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

/// Runs `command`, and exits as it does. Serves the mirror to it, if it is Terragrunt. Returns
/// only if it cannot start.
pub(crate) fn run_user_command(session: &Session<'_>, mut command: UserCommand<'_>) -> Diagnostic {
    let Some(run) = command.downloading_run().cloned() else { return command.run() };
    let runtime = match Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return thread_start_error(&error),
    };

    // Fail as Terragrunt would after the shim's refusal: with its hint, and with exit code 1.
    if let Err(error) = runtime.block_on(Box::pin(refuse_denied_catalogs(session, &run))) {
        return error.with_kind(ErrorKind::Local);
    }

    runtime.block_on(OpenMirrors::close(session));

    command.use_project_tool(session);
    if let Err(error) = command.use_unit_gate(session) {
        return error;
    }

    let server = match prepare_server(session, run, &mut command) {
        Ok(Some(server)) => server,
        Ok(None) => return command.run(),
        Err(error) => {
            let cause = with_causes(&error);
            warning!("Terragrunt will not get its sources from the mirror: {cause}")
                .hint("if their origins are out of reach, see the guide to the server, `docs/guides/server.md`")
                .warn();
            return command.run();
        }
    };

    command.run_beside(move |status| {
        let has_failed = async { status.await.is_ok_and(|status| !status.success()) };
        let errors = runtime.block_on(Box::pin(server.run(has_failed)));

        // The process exits next, without running destructors.
        drop(runtime);

        RunArguments::select_recursively();
        session.printer.errors(&errors);
        !errors.is_empty()
    })
}

fn prepare_server<'s>(
    session: &'s Session<'s>,
    terragrunt: TerragruntRun,
    command: &mut UserCommand<'_>,
) -> Result<Option<SourceServer<'s>>, Diagnostic> {
    let Some(server) = SourceServer::bind(session, terragrunt)? else { return Ok(None) };

    command.use_mirror(&server.served)?;
    Ok(Some(server))
}
