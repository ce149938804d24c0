//! Starts a server. `checks` has the request, refuses unsafe settings, and warns about those that will not
//! work. `options` resolves the request with its `access` options.

mod access;
mod checks;
mod options;

pub use access::AccessOptions;
pub(crate) use access::random_secret;
pub use checks::{PullThroughRequest, ServeRequest};

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::RunContext;

use crate::connection::Server;
use crate::settings::{BaseUrl, ClientSetup};
use crate::startup::checks::{check_own_hosts, check_pulling, check_serving};
use crate::startup::options::build_state;

/// Describes a server that has begun to accept connections.
pub struct StartupReport {
    /// The location of the mirror.
    pub mirror: String,
    /// Where a client on this machine reaches the server.
    pub url: BaseUrl,
    /// The hosts that the server pulls from; empty without pull-through.
    pub upstreams: Vec<String>,
    pub project_file: Option<PathBuf>,
    /// The steps that set up a client, as plain text.
    pub instructions: String,
}

/// Serves until `stop` resolves, then waits for the running requests.
///
/// Fails if the mirror, a file or the address cannot be used, or if the server would expose tokens
/// or private packages. `on_start` is then not called.
pub async fn serve(
    context: &RunContext<'_>,
    request: ServeRequest,
    stop: impl Future<Output = ()>,
    on_start: &dyn Fn(&StartupReport),
) -> Result<(), Diagnostic> {
    let state = build_state(context, request).await?;
    let mirror = state.mirror.clone();
    let pulls = state.pull_through.is_some();

    context.warn_if_temp_dir_is_unusable();
    if pulls {
        check_pulling(&mirror, &state.repositories.git).await;
    } else {
        check_serving(&mirror, context.environment).await;
        Box::pin(mirror.warn_about_unadopted()).await;
    }

    let access = state.access.current();
    if let Some(sign_in) = &access.sign_in {
        Box::pin(sign_in.issuer.check()).await;
    }

    let has_unsigned = !pulls && mirror.has_packages_without_checksums().await.unwrap_or(false);
    let location = mirror.backend().location();
    let public_url = state.public_url.clone();
    let hosts = state.pull_through.iter().flat_map(|pull| pull.upstreams.hosts());
    let upstreams = hosts.map(ToString::to_string).collect();

    // Without a public URL, clients may know a server that is not on loopback by any name.
    let knows_name = public_url.is_some() || state.address.ip().is_loopback();

    let server = Server::bind(state).await?;
    let url = public_url.as_ref().unwrap_or(&server.url);
    if knows_name && let Err(error) = Box::pin(check_own_hosts(&mirror, url)).await {
        tracing::info!("cannot look for own releases: {error}");
    }
    if has_unsigned {
        tracing::warn!(
            "`init` finds some providers only through a `network_mirror` block with the URL {url}, because they have no signatures; that block needs https, and {} does not",
            url.install_command()
        );
    }

    let setup = ClientSetup::new(url, &access);
    let start = StartupReport {
        mirror: location,
        url: server.url.clone(),
        upstreams,
        project_file: context.project.path().map(Path::to_owned),
        instructions: setup.instructions(pulls),
    };

    // `run` is polled first, so signal handlers are installed before the address is announced.
    tokio::join!(server.run(stop), async { on_start(&start) });
    Ok(())
}
