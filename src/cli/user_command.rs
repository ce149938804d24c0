//! Runs the command of `exec`. If that is Terragrunt and there is a mirror, serves the mirror to it.

use tokio::runtime::{Builder, Runtime};

use provender_exec::UserCommand;
use provender_foundation::diagnostic::{Diagnostic, warning, with_causes};
use provender_server::SourceServer;

use crate::output::RunArguments;
use crate::runtime::thread_start_error;
use crate::session::Session;

/// Runs `command`, and exits as it does. Returns only if it cannot start.
pub(crate) fn run_user_command(session: &Session<'_>, mut command: UserCommand<'_>) -> Diagnostic {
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
    })
}

fn prepare_server<'s>(
    session: &'s Session<'s>,
    command: &mut UserCommand<'_>,
) -> Result<Option<(SourceServer<'s>, Runtime)>, Diagnostic> {
    let Some(terragrunt) = command.terragrunt.clone() else { return Ok(None) };
    let Some(server) = SourceServer::bind(session, terragrunt)? else { return Ok(None) };

    let runtime = Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| thread_start_error(&error))?;

    command.use_mirror(server.served(), session.environment)?;
    Ok(Some((server, runtime)))
}
