//! Fetches git repositories on a miss, and keeps them up to date.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::address::{Hostname, encode_pairs};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::git::GitSource;
use crate::hash::CommitId;
use crate::http::SpecifiedBy;
use crate::mirror::catalog::Repository;
use crate::mirror::git::{refresh_repository, stored_repository};
use crate::mirror::{CatalogId, EntryId, Status};
use crate::server::git::parse_repository;
use crate::server::pull_through::tasks::SharedTasks;
use crate::server::pull_through::{PullThrough, upstream_refusal};
use crate::server::refusal::Refusal;
use crate::server::routes::ServerState;

const MAX_FETCHES: usize = 8;
/// How long a client waits for the origin if the stored state can answer it.
const MAX_REFRESH_WAIT: Duration = Duration::from_secs(4);

/// The fetches of repositories.
#[derive(Debug)]
pub(super) struct GitUpstream {
    fetches: SharedTasks<(CatalogId, Option<CommitId>), Result<(), Refusal>>,
    /// When the origins were last asked. Has only stored repositories.
    checked: Mutex<HashMap<CatalogId, Instant>>,
    ttl: Duration,
}

impl GitUpstream {
    pub(super) fn new(ttl: Duration) -> Self {
        Self { fetches: SharedTasks::new(MAX_FETCHES), checked: Mutex::default(), ttl }
    }

    fn is_fresh(&self, id: &CatalogId) -> bool {
        self.checked.lock().get(id).is_some_and(|it| it.elapsed() < self.ttl)
    }
}

/// Prepares the mirror for a request of git for the repository `HOST/PATH`. Only the first request
/// of a fetch has no `body`. Returns whether it was a miss.
pub(in crate::server) async fn prepare(
    state: &Arc<ServerState>,
    address: &str,
    body: Option<&[u8]>,
) -> Result<bool, Refusal> {
    let Some(body) = body else { return update(state, address, None).await };
    if state.pull_through.is_none() {
        return Ok(false);
    }
    let catalog = state.catalog_or_empty(&parse_repository(address)?).await?;
    if let Some(reference) = stored_repository(&catalog).and_then(|it| unknown_reference(body, it))
    {
        // Git itself tells the client what is missing.
        let _logged = update(state, address, Some(reference)).await;
    }
    Ok(false)
}

/// Fetches the repository `HOST/PATH` if the mirror lacks it or `reference`, or if the time to live
/// has passed. Returns whether it was a miss.
pub(super) async fn update(
    state: &Arc<ServerState>,
    address: &str,
    reference: Option<&str>,
) -> Result<bool, Refusal> {
    let id = parse_repository(address)?;
    let Some(upstream) = &state.pull_through else { return Ok(false) };
    let Some(source) = upstream_source(upstream, address, reference) else { return Ok(false) };
    let catalog = state.catalog_or_empty(&id).await?;
    let status = catalog.get(&EntryId::Source).map(|it| &it.status);
    status.map_or(Ok(()), |status| Refusal::blocked(&catalog, &EntryId::Source, status))?;
    let is_stored = status.is_some_and(Status::is_listed);
    if !is_stored || reference.is_some() && !state.has_commit(&catalog, &source).await? {
        return fetch(state, upstream, id, source, is_stored).await.map(|()| true);
    }
    if !upstream.git.is_fresh(&id) {
        let source = GitSource { reference: None, ..source };
        let refresh = fetch(state, upstream, id, source, is_stored);
        let _logged = tokio::time::timeout(MAX_REFRESH_WAIT, refresh).await;
    }
    Ok(false)
}

/// The origin of `HOST/PATH`, if clients may name its host (promise 9).
fn upstream_source(
    upstream: &PullThrough,
    address: &str,
    reference: Option<&str>,
) -> Option<GitSource> {
    let (name, path) = address.split_once('/').filter(|_| !address.contains(['?', '#']))?;
    let host: Hostname = name.parse().ok()?;
    // Other spellings of the host would have another catalog.
    if !upstream.upstreams.has_git_host(&host) || !host.for_comparison().eq_ignore_ascii_case(name)
    {
        return None;
    }
    let query = encode_pairs(&[("ref".to_owned(), reference.unwrap_or_default().to_owned())]);
    let url = format!("https://{}/{}?{query}", host.for_comparison(), path.trim_matches('/'));
    // Promise 6: a client gets no more than a third party's module.
    Some(GitSource { specified_by: SpecifiedBy::ThirdParty, ..GitSource::parse(&url).ok()? })
}

async fn fetch(
    state: &Arc<ServerState>,
    upstream: &PullThrough,
    id: CatalogId,
    source: GitSource,
    is_stored: bool,
) -> Result<(), Refusal> {
    let (key, state) = ((id.clone(), source.commit()), Arc::clone(state));
    let git = upstream.origins().modules.getter.git;
    let work = async move {
        let result = refresh_repository(&git, &state.mirror, &source).await;
        if let Some(upstream) = state.pull_through.as_ref().filter(|_| is_stored || result.is_ok())
        {
            upstream.git.checked.lock().insert(id, Instant::now());
        }
        result.map_err(|error| upstream_refusal(&state.metrics, &hide_private(error)))
    };
    upstream.git.fetches.run(key, work).await?
}

/// Hosts such as GitHub ask for a login if a repository does not exist.
fn hide_private(error: Diagnostic) -> Diagnostic {
    let needs_login = error.exit_code() == ExitCode::Authentication;
    if needs_login { error.with_exit_code(ExitCode::NotFound) } else { error }
}

/// An object or a ref that a request names, and that no stored ref has (`gitprotocol-v2(5)`). A
/// clone names a ref only with `--branch`.
fn unknown_reference<'b>(request: &'b [u8], stored: &Repository) -> Option<&'b str> {
    let values = |key| packet_lines(request).filter_map(move |line| line.strip_prefix(key));
    let tips: BTreeSet<&CommitId> = stored.refs.values().collect();
    let mut objects = values("want ").filter_map(|it| it.split(' ').next());
    let object = objects.find(|it| it.parse().is_ok_and(|id: CommitId| !tips.contains(&id)));
    // These are all spellings of a name, such as `v1` and `refs/tags/v1`.
    let names = || values("ref-prefix ").filter(|it| !it.ends_with('/') && *it != "HEAD");
    object.or_else(|| names().next().filter(|_| !names().any(|it| stored.refs.contains_key(it))))
}

/// The lines of a request, each of which starts with its length (`gitprotocol-common(5)`).
fn packet_lines(mut rest: &[u8]) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let len = usize::from_str_radix(str::from_utf8(rest.get(..4)?).ok()?, 16).ok()?;
        let (packet, after) = rest.split_at_checked(len.max(4))?;
        rest = after;
        Some(str::from_utf8(&packet[4..]).ok()?.trim_end())
    })
}
