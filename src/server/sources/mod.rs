//! Serves the sources in a mirror to the Terragrunt that `exec` starts, for the time of that call.
//!
//! Unlike `serve`, this server only reads, so its mirror may be behind another server. It opens
//! the mirror at the first request, and keeps the errors of the sources that it cannot supply.
//!
//! - `listener` has the sockets, and the certificate for the registry.
//! - `repositories` responds to git, and `registry` to the requests for `tfr:///` sources.

mod listener;
mod registry;
mod repositories;

use std::cell::{OnceCell, RefCell};

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::Request;
use subtle::ConstantTimeEq as _;

use provender_exec::{ServedMirror, TerragruntRun, UnitSources};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs::{ConfinedPath, TempDir};
use provender_mirror::MirrorDownloads;
use provender_packages::context::{FetchRules, MirrorLocation, RunContext, SourceKind};
use provender_settings::environment;

use crate::error::RequestError;
use crate::routing::request::header_text;
use crate::startup::random_secret;
use listener::Listeners;

/// The path below which git finds a repository by its whole address.
const GIT_PATH: &str = "/git/";

/// A server that has bound its ports, but accepts no connections until [`Self::run`].
pub struct SourceServer<'s> {
    /// The context with the project files of the directory in which Terragrunt starts.
    context: RunContext<'s>,
    location: MirrorLocation,
    terragrunt: TerragruntRun,
    served: ServedMirror,
    listeners: Listeners,
    _dir: TempDir,
}

impl<'s> SourceServer<'s> {
    /// `None` if the run reads no mirror. The shims report invalid settings, so these give `None`, too.
    ///
    /// Fails if there is no temporary directory or no loopback address.
    pub fn bind(
        context: &RunContext<'s>,
        terragrunt: TerragruntRun,
    ) -> Result<Option<Self>, Diagnostic> {
        let Ok(context) = context.for_root(&terragrunt.start_dir, context.tool_choice()) else {
            return Ok(None);
        };
        let Ok(SourceKind::Mirror(location, _)) = context.source_kind(FetchRules::INSTALL) else {
            return Ok(None);
        };
        if !context.is_online() && !matches!(location, MirrorLocation::Dir(_)) {
            return Ok(None);
        }

        // Git and the shims run in other directories, and `TMPDIR` may be relative.
        let parent = context.settings.working_dir.join(context.temp_dir());
        let dir = TempDir::create_private_in(&ConfinedPath::new(&parent))?;

        let mut listeners = Listeners::bind()?;
        let mut served = ServedMirror {
            dir: dir.path().unchecked().to_owned(),
            start_dir: terragrunt.start_dir.clone(),
            git_url: format!("http://{}{GIT_PATH}", listeners.git_address),
            registry_host: None,
            token: URL_SAFE_NO_PAD.encode(random_secret()),
        };
        if context.environment.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST).is_none() {
            served.registry_host = listeners.add_registry(&served.certificate_dir())?;
        }

        Ok(Some(Self { context, location, terragrunt, served, listeners, _dir: dir }))
    }

    /// What Terragrunt has to know about this server.
    pub fn served(&self) -> &ServedMirror {
        &self.served
    }

    /// Serves until `has_failed` tells how Terragrunt has ended, and deletes all temporary files.
    /// After a failure, returns the errors of the sources that Terragrunt has got from nowhere.
    pub async fn run(self, has_failed: impl Future<Output = bool>) -> Vec<Diagnostic> {
        let state = SourceState {
            server: &self,
            downloads: OnceCell::new(),
            units: OnceCell::new(),
            misses: RefCell::default(),
        };

        let timeout = self.context.stall_timeout();
        let has_failed = tokio::select! {
            has_failed = has_failed => has_failed,
            error = self.listeners.serve(timeout, |request| state.respond(request)) => {
                return vec![error];
            }
        };
        if !has_failed {
            return Vec::new();
        }

        // Stacks may have generated further units since the first request.
        let units = UnitSources::read(&self.context, &self.terragrunt);
        units.warn_about_unserved(&self.context, &self.served);
        state.failures()
    }
}

/// What the requests of one run share. They all run on one thread.
struct SourceState<'s> {
    server: &'s SourceServer<'s>,
    downloads: OnceCell<Result<MirrorDownloads, Diagnostic>>,
    units: OnceCell<UnitSources>,
    misses: RefCell<Vec<Miss>>,
}

/// A source that the mirror could not supply.
struct Miss {
    error: Diagnostic,
    /// The shim for git that goes on to ask the origin; `None` if the download has failed for good.
    process: Option<u32>,
}

impl SourceState<'_> {
    async fn respond(&self, request: Request<Body>) -> Response {
        let (request, body) = request.into_parts();

        let response = match request.uri.path().strip_prefix(GIT_PATH) {
            Some(path) => Box::pin(repositories::respond(self, path, &request, body)).await,
            None => Box::pin(registry::respond(self, &request)).await,
        };
        response.into_response()
    }

    /// Fails unless `request` has the token of this run.
    fn check_token(&self, request: &Parts) -> Result<(), RequestError> {
        let sent = header_text(&request.headers, AUTHORIZATION).unwrap_or_default();
        check_secret(sent, &format!("Bearer {}", self.server.served.token))
    }

    fn downloads(&self) -> Result<&MirrorDownloads, Diagnostic> {
        let SourceServer { context, location, .. } = self.server;
        let downloads = self.downloads.get_or_init(|| MirrorDownloads::new(context, location));
        downloads.as_ref().map_err(Clone::clone)
    }

    /// Keeps `error` for the end of the run, and returns the response for it.
    fn add_miss(&self, error: Diagnostic, process: Option<u32>) -> RequestError {
        self.misses.borrow_mut().push(Miss { error, process });
        RequestError::not_found()
    }

    fn failures(&self) -> Vec<Diagnostic> {
        let failed = self.server.served.log().failed_processes();

        let mut errors: Vec<Diagnostic> = Vec::new();
        for Miss { error, process } in self.misses.take() {
            let is_known = errors.iter().any(|known| known.to_string() == error.to_string());
            if !is_known && process.is_none_or(|process| failed.contains(&process)) {
                errors.push(error);
            }
        }
        errors
    }
}

/// The status is not 401, after which git would ask the user for a password.
fn check_secret(sent: &str, expected: &str) -> Result<(), RequestError> {
    if sent.as_bytes().ct_eq(expected.as_bytes()).into() {
        return Ok(());
    }
    Err(RequestError::new(StatusCode::FORBIDDEN, "this server belongs to one run of `exec`"))
}

/// A mirror need not have a source, but its operator has to learn that it is damaged or down.
fn warn_unless_missing(error: &Diagnostic) {
    if error.kind() != ErrorKind::NotFound {
        tracing::warn!("cannot take a source from the mirror: {}", with_causes(error));
    }
}
