//! Serves the sources in a mirror to the Terragrunt that `exec` starts, for the time of that call.
//!
//! Unlike `serve`, this server only reads, so its mirror may be behind another server. It opens
//! the mirror at the first request, and keeps the errors of the sources that it cannot supply.
//!
//! - `listener` has the sockets, and the certificate for the registry.
//! - `supply` decides whether the mirror supplies a source, denies it, or leaves it to its origin.
//! - `repositories` responds to git, and `registry` to the requests for `tfr:///` sources.
//! - `units` knows the tools, refs and locked commits that these requests do not name.

mod listener;
mod registry;
mod repositories;
mod supply;
mod units;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::Request;
use subtle::ConstantTimeEq as _;
use tokio::sync::Mutex;

use provender_exec::{Question, Route, ServedMirror, TerragruntRun};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{ConfinedPath, TempDir};
use provender_foundation::hash::CommitId;
use provender_foundation::task::SingleFlightCache;
use provender_mirror::git::RepositoryCopy;
use provender_mirror::{Catalog, LocalCopy, MirrorDownloads};
use provender_packages::context::{Clients, FetchRules, MirrorLocation, RunContext, SourceKind};
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::UncatalogedModules;
use provender_settings::{ReleaseRules, environment};

use crate::error::RequestError;
use crate::routing::request::header_text;
use crate::startup::random_secret;
use listener::Listeners;
use units::UnitSources;

/// The path below which git finds a repository by its whole address.
const GIT_PATH: &str = "/git/";

/// A server that has bound its ports, but accepts no connections until [`Self::run`].
pub struct SourceServer<'s> {
    /// The context with the project files of the directory in which Terragrunt starts.
    context: RunContext<'s>,
    location: MirrorLocation,
    terragrunt: TerragruntRun,
    /// What Terragrunt has to know about this server.
    pub served: ServedMirror,
    listeners: Listeners,
    _dir: TempDir,
}

impl<'s> SourceServer<'s> {
    /// `None` if the run reads no mirror. The gate and the shims report invalid settings.
    ///
    /// Fails if there is no temporary directory or no loopback address.
    pub fn bind(
        context: &RunContext<'s>,
        terragrunt: TerragruntRun,
    ) -> Result<Option<Self>, Diagnostic> {
        let at_start = context.for_root(&terragrunt.start_dir, context.tool_choice());
        let context = at_start.unwrap_or_else(|_| context.clone());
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
            mirror_id: location.digest().to_string(),
            start_dir: terragrunt.start_dir.clone(),
            git_url: format!("http://{}{GIT_PATH}", listeners.git_address),
            route_address: listeners.route_address,
            registry_host: None,
            token: URL_SAFE_NO_PAD.encode(random_secret()),
        };
        if context.environment.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST).is_none() {
            served.registry_host = listeners.add_registry(&served.certificate_file())?;
        }

        Ok(Some(Self { context, location, terragrunt, served, listeners, _dir: dir }))
    }

    /// Serves until `has_failed` tells how Terragrunt has ended, and deletes all temporary files.
    /// After a failure, returns the errors of the sources that Terragrunt has got from nowhere.
    pub async fn run(self, has_failed: impl Future<Output = bool>) -> Vec<Diagnostic> {
        let state = SourceState {
            server: &self,
            downloads: OnceCell::new(),
            origins: OnceCell::new(),
            units: RefCell::default(),
            decisions: Decisions::default(),
            copies: RefCell::default(),
            archives: RefCell::default(),
            verdicts: Mutex::default(),
            has_client_without_token: Cell::new(false),
            errors: RefCell::default(),
            misses: RefCell::default(),
        };

        let timeout = self.context.stall_timeout();
        let respond = |request| state.respond(request);
        let has_failed = tokio::select! {
            has_failed = has_failed => has_failed,
            error = self.listeners.serve(timeout, respond, |token, question| state.answer(token, question)) => {
                return vec![error];
            }
        };

        self.served.log().warn_about_git_errors();
        if !has_failed {
            return Vec::new();
        }

        // Stacks may have generated further units since the first request.
        let units = UnitSources::read(&self.context, &self.terragrunt);
        let serves_registry =
            self.served.registry_host.is_some() && !state.has_client_without_token.get();
        units.warn_about_missing_downloads(&self.context, serves_registry);
        state.failures()
    }
}

/// What the requests of one run share. They all run on one thread.
struct SourceState<'s> {
    server: &'s SourceServer<'s>,
    downloads: OnceCell<Result<MirrorDownloads, Diagnostic>>,
    origins: OnceCell<Result<Clients, Diagnostic>>,
    units: RefCell<UnitSources>,
    decisions: Decisions,
    copies: RefCell<Copies>,
    /// The packages whose location the registry has named, by their signature.
    archives: RefCell<HashMap<String, LocalCopy>>,
    /// Locked while the mirror is asked, so that only one source waits for a mirror that is down.
    verdicts: Mutex<Verdicts>,
    /// Whether Terragrunt is too old for the registry.
    has_client_without_token: Cell<bool>,
    /// The errors of the downloads that have failed for good.
    errors: RefCell<Vec<Diagnostic>>,
    /// Why the mirror has left repositories to their origins.
    misses: RefCell<Vec<Diagnostic>>,
}

/// The decision of this run for each URL and ref.
type Decisions = SingleFlightCache<(String, Option<String>), Decision>;

/// The catalog and the copy of each repository that has been opened, by URL.
type Copies = HashMap<String, (Arc<Catalog>, Arc<Mutex<Option<RepositoryCopy>>>)>;

/// The verdict on each source, version and commit that the gate has judged in this run.
type Verdicts = HashMap<String, supply::Verdict>;

struct Decision {
    route: Route,
    /// The commit that the mirror has for the ref.
    commit: Option<CommitId>,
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

    /// `None` unless `token` is that of this run.
    async fn answer(&self, token: String, question: Question) -> Option<Route> {
        check_secret(&token, &self.server.served.token).ok()?;

        match question {
            Question::Download { url, refs, dir } => {
                Some(Box::pin(repositories::route(self, &url, &refs, &dir)).await)
            }
            Question::Module { name, version } => {
                Box::pin(registry::route(self, &name, &version)).await
            }
            Question::Keep { source, version, commit } => {
                Box::pin(self.keep(&source, version.as_deref(), commit.as_deref())).await
            }
        }
    }

    /// Fails unless `request` has the token of this run.
    fn check_token(&self, request: &Parts) -> Result<(), RequestError> {
        let sent = header_text(&request.headers, AUTHORIZATION).unwrap_or_default();
        check_secret(sent, &format!("Bearer {}", self.server.served.token))
    }

    fn downloads(&self) -> Result<&MirrorDownloads, Diagnostic> {
        let SourceServer { context, location, .. } = self.server;
        let downloads = self.downloads.get_or_init(|| {
            // The shims apply the project's rules, since each unit may have its own.
            let mut downloads = MirrorDownloads::new(context, location)?;
            downloads.resolver.policy = Arc::new(ReleasePolicy::new(ReleaseRules::default()));
            downloads.resolver.uncataloged = UncatalogedModules::FetchFromOrigin;
            Ok(downloads)
        });
        downloads.as_ref().map_err(Clone::clone)
    }

    /// Reads the units if `find` finds nothing in those known so far. A stack generates its units
    /// during the run.
    fn search_units<T>(&self, find: impl Fn(&UnitSources) -> Option<T>) -> Option<T> {
        let mut units = self.units.borrow_mut();
        find(&units).or_else(|| {
            *units = UnitSources::read(&self.server.context, &self.server.terragrunt);
            find(&units)
        })
    }

    fn failures(&self) -> Vec<Diagnostic> {
        let mut errors = self.errors.take();
        if self.server.served.log().has_failure() {
            errors.extend(self.misses.take());
        }

        let mut messages = HashSet::new();
        errors.retain(|error| messages.insert(error.to_string()));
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
