//! Runs `serve` inside another program, so that a fuzzer sees its coverage.

use std::future::pending;

use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_server::serve;
use provender_settings::Environment;

use crate::definition::{Cli, Command};
use crate::output::Format;
use crate::runtime::plain_printer;
use crate::session::Session;

/// Runs the command line `args` of `serve` until the future is dropped, and passes the server's URL
/// to `on_start`. Sets neither a logger nor a panic hook.
///
/// Fails if `args` is not a valid `serve` command line, the settings are invalid, or the server
/// cannot start.
pub async fn serve_embedded(
    args: &[&str],
    environment: &Environment,
    on_start: &dyn Fn(&Url),
) -> Result<(), Diagnostic> {
    let cli: Cli = clap::Parser::try_parse_from(args)
        .map_err(|error| Diagnostic::from_error(ErrorKind::Usage, &error))?;
    let Command::Serve(command) = &cli.command else {
        return Err(ErrorKind::Usage.error("the command is not `serve`"));
    };

    let printer = plain_printer(Format::Text);
    let session = Session::new(&cli.global, &cli.command.options(), environment, printer)?;
    let request = command.request(&session);

    Box::pin(serve(&session, request, pending(), &|start| on_start(start.url.as_url()))).await
}
