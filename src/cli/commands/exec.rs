//! `provender exec`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use tokio::runtime::{Builder, Runtime};

use provender_exec::{ExecRequest, ShimFiles, UserCommand, create_shims, prepare_command};
use provender_foundation::diagnostic::{Diagnostic, warning, with_causes};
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
    command.use_project_tool(session);

    let (server, runtime) = match prepare_server(session, &mut command) {
        Ok(Some(prepared)) => prepared,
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
    command: &mut UserCommand<'_>,
) -> Result<Option<(SourceServer<'s>, Runtime)>, Diagnostic> {
    let Some(terragrunt) = command.downloading_run().cloned() else { return Ok(None) };
    let Some(server) = SourceServer::bind(session, terragrunt)? else { return Ok(None) };

    let runtime = Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| thread_start_error(&error))?;

    command.use_mirror(server.served())?;
    Ok(Some((server, runtime)))
}
