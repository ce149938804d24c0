//! Fetches git repositories on a miss, and keeps them up to date.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use tokio::sync::watch;

use provender_foundation::address::{Hostname, encode_pairs};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::CommitId;
use provender_mirror::catalog::{MovingTags, Repository};
use provender_mirror::git::{RepositoryCopy, find_moving_tags, refresh_repository};
use provender_mirror::{Catalog, Entry, EntryId, Status};
use provender_protocols::git::{GitSource, Refs};
use provender_protocols::http::SpecifiedBy;

use crate::capacity::Pull;
use crate::error::RequestError;
use crate::protocol::git::parse_repository;
use crate::pull_through::health::RequestKind;
use crate::pull_through::monitor::UpstreamMonitor;
use crate::pull_through::tasks::{UpstreamWait, wait_for};
use crate::pull_through::{PullThrough, upstream_error, upstream_not_found, upstream_timeout};
use crate::state::ServerState;

/// The timeout for listing an origin's refs. Clients share the request, so one that hangs would
/// hide that the origin has recovered.
const REFS_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug, Clone)]
pub(super) enum FetchState {
    /// The origin has listed its refs.
    Responding,
    Ended(Result<(), RequestError>),
}

type Fetch = watch::Receiver<Option<FetchState>>;

/// Fetches the refs or commits that a git client needs from the origin of `HOST/PATH`. Only the
/// first request of a `git fetch` has no `body`. Returns whether that first request found the
/// repository missing from the mirror.
pub(crate) async fn prepare(
    state: &Arc<ServerState>,
    address: &str,
    body: Option<&[u8]>,
) -> Result<bool, RequestError> {
    let Some(body) = body else { return update_refs(state, address).await };
    if state.pull_through.is_none() {
        return Ok(false);
    }

    let catalog = state.catalog_or_empty(&parse_repository(address)?).await?;
    if let Some(reference) = catalog.repository().and_then(|stored| unknown_reference(body, stored))
    {
        // Ignore a failure, because git itself tells the client which ref or object is missing.
        let _logged = update(state, address, Some(reference)).await;
    }

    Ok(false)
}

/// Like [`update`], for all refs that the origin has now.
async fn update_refs(state: &Arc<ServerState>, address: &str) -> Result<bool, RequestError> {
    let Some(upstream) = &state.pull_through else { return Ok(false) };

    // A fetch that is already running may have listed the refs before the client's push.
    let was_running = upstream.git_fetches.is_running(&(parse_repository(address)?, None));
    let is_miss = update(state, address, None).await?;
    if was_running {
        update(state, address, None).await?;
    }

    Ok(is_miss)
}

/// Fetches the repository `HOST/PATH`. Returns whether it was a miss, which means that the mirror
/// lacked the repository or `reference`. A failure of the origin is an error only on a miss.
pub(super) async fn update(
    state: &Arc<ServerState>,
    address: &str,
    reference: Option<&str>,
) -> Result<bool, RequestError> {
    let id = parse_repository(address)?;
    let Some(upstream) = &state.pull_through else { return Ok(false) };
    let Some(source) = upstream_source(upstream, address, reference) else { return Ok(false) };

    let catalog = state.catalog_or_empty(&id).await?;

    // Check the rules directly, because a repository that is not stored yet has no catalog entry
    // that could be denied.
    let checked = state.policy.current().check_repository(&source.url);
    checked.map_err(|denied| RequestError::new(StatusCode::GONE, denied.to_string()))?;

    let status = catalog.get(&EntryId::Source).map(Entry::status);
    if let Some(status) = status {
        RequestError::blocked(&catalog, &EntryId::Source, status)?;
    }
    let is_stored = status.is_some_and(Status::is_listed);

    let host = parse_host(address).ok_or_else(RequestError::not_found)?;
    let monitor = UpstreamMonitor::new(state, &host, &catalog);
    if !is_stored || reference.is_some() && !state.has_commit(&catalog, &source).await? {
        return finish(join_fetch(&monitor, source)?).await.map(|()| true);
    }

    // A stored commit cannot change.
    if source.commit().is_none() {
        let _logged = refresh(&monitor, GitSource { reference: None, ..source }).await;
    }

    Ok(false)
}

/// Updates a stored repository. Once the origin has listed its refs, the fetch may take any time.
async fn refresh(monitor: &UpstreamMonitor, source: GitSource) -> Result<(), RequestError> {
    let id = &monitor.catalog.id;
    let is_down = monitor.health().expects_failure(&monitor.host, id);
    let wait = if is_down { UpstreamWait::Brief } else { UpstreamWait::Full };
    let timeout = monitor.pull().git_fetches.timeout(&(id.clone(), None), wait)?;

    let mut fetch = join_fetch(monitor, source)?;
    let response = tokio::time::timeout(timeout, wait_for(&mut fetch, |_| true)).await;
    response.unwrap_or_else(|_| Err(upstream_timeout()))?;

    finish(fetch).await
}

/// Compares the refs of a stored repository with its origin, without fetching. Returns whether the
/// origin responds.
pub(super) async fn check_origin(state: &Arc<ServerState>, catalog: &Arc<Catalog>) -> bool {
    let Some((monitor, source)) = stored_origin(state, catalog) else { return false };
    Box::pin(list_refs(&monitor, &source)).await.is_ok_and(|refs| refs.is_some())
}

/// Like [`check_origin`], but returns whether the origin still has every stored commit. One of a deleted
/// or rewritten branch may be only in the mirror.
pub(super) async fn has_stored_commits(
    state: &Arc<ServerState>,
    catalog: &Arc<Catalog>,
) -> Result<bool, Diagnostic> {
    let Some((monitor, source)) = stored_origin(state, catalog) else { return Ok(false) };
    let Some(origin) = Box::pin(list_refs(&monitor, &source)).await? else { return Ok(false) };

    let git = monitor.pull().origins(&monitor.host).modules.downloader.git;
    Box::pin(RepositoryCopy::is_contained_in_origin(&git, &state.mirror, catalog, &source, &origin))
        .await
}

/// The origin of a stored repository; `None` if the server may not ask it.
fn stored_origin(
    state: &Arc<ServerState>,
    catalog: &Arc<Catalog>,
) -> Option<(UpstreamMonitor, GitSource)> {
    let upstream = state.pull_through.as_ref()?;
    let stored = catalog.repository()?;
    let host = parse_host(&stored.source)?;
    if state.policy.current().releases.check_source(&stored.source).is_err() {
        return None;
    }

    // Prefer a recorded URL, because `source` lacks the `.git` suffix that some hosts need.
    let spelling = stored.urls.iter().find_map(|url| url.strip_prefix("https://"));
    let source = upstream_source(upstream, spelling.unwrap_or(&stored.source), None)?;

    Some((UpstreamMonitor::new(state, &host, catalog), source))
}

/// The host of `HOST/PATH`.
pub(super) fn parse_host(address: &str) -> Option<Hostname> {
    address.split_once('/')?.0.parse().ok()
}

/// The git source for `HOST/PATH`. Returns `None` unless the host is an upstream, or clients could
/// make the server contact any host (promise 9).
fn upstream_source(
    upstream: &PullThrough,
    address: &str,
    reference: Option<&str>,
) -> Option<GitSource> {
    if address.contains(['?', '#']) {
        return None;
    }

    let (name, path) = address.split_once('/')?;
    let host: Hostname = name.parse().ok()?;

    // Other spellings of the host would have another catalog.
    let is_canonical = host.for_comparison().eq_ignore_ascii_case(name);
    if !upstream.upstreams.git_hosts.contains(&host) || !is_canonical {
        return None;
    }

    let query = encode_pairs(&[("ref".to_owned(), reference.unwrap_or_default().to_owned())]);
    let url = format!("https://{}/{}?{query}", host.for_comparison(), path.trim_matches('/'));

    // Treat the request like a source in a third party's module, or a client could read private
    // repositories with the server's credentials (promise 6).
    Some(GitSource { specified_by: SpecifiedBy::ThirdParty, ..GitSource::parse(&url).ok()? })
}

fn join_fetch(monitor: &UpstreamMonitor, source: GitSource) -> Result<Fetch, RequestError> {
    let key = (monitor.catalog.id.clone(), source.commit());
    let fetches = &monitor.pull().git_fetches;

    let monitor = monitor.clone();
    fetches.join(
        key,
        |sender| async move { FetchState::Ended(fetch(&monitor, &source, &sender).await) },
    )
}

async fn finish(mut fetch: Fetch) -> Result<(), RequestError> {
    match wait_for(&mut fetch, |state| matches!(state, FetchState::Ended(_))).await? {
        FetchState::Ended(result) => result,
        FetchState::Responding => unreachable!("the fetch has ended"),
    }
}

async fn fetch(
    monitor: &UpstreamMonitor,
    source: &GitSource,
    progress: &watch::Sender<Option<FetchState>>,
) -> Result<(), RequestError> {
    let state = &monitor.state;
    let name = monitor.catalog.name();
    let report = |error: Diagnostic| upstream_error(&state.metrics, &name, &error);
    let pull = Pull::begin(state, monitor.catalog.id.clone(), EntryId::Source).await?;

    let origin = Box::pin(list_refs(monitor, source)).await.map_err(report)?;
    let origin = origin.ok_or_else(upstream_not_found)?;
    progress.send_replace(Some(FetchState::Responding));

    let git = monitor.pull().origins(&monitor.host).modules.downloader.git;
    let rules = state.policy.current();
    let result =
        Box::pin(refresh_repository(&git, &pull.mirror(), &rules.releases, source, &origin)).await;
    pull.finish(result.as_ref().err()).await?;

    none_if_missing_or_private(result).map_err(report)?.ok_or_else(upstream_not_found)
}

/// Lists the origin's refs, and records moved tags or a withdrawn repository in the catalog.
/// Returns `None` if the repository is missing or private.
async fn list_refs(
    monitor: &UpstreamMonitor,
    source: &GitSource,
) -> Result<Option<Arc<Refs>>, Diagnostic> {
    let git = monitor.pull().origins(&monitor.host).modules.downloader.git;
    let request = Box::pin(async {
        match tokio::time::timeout(REFS_TIMEOUT, git.list_refs(source)).await {
            Ok(result) => none_if_missing_or_private(result.map_err(Into::into)),
            Err(_) => Err(ErrorKind::Remote.error(format!("`{}` does not respond", monitor.host))),
        }
    });
    let result = monitor.watch_package(RequestKind::List, monitor.watch_host(request)).await;

    let Some(stored) = monitor.catalog.repository() else { return result };
    match &result {
        Ok(Some(origin)) => {
            // The fetch follows a moving tag, and reports a repository that cannot be opened.
            let mirror = &monitor.state.mirror;
            let moving =
                Box::pin(find_moving_tags(&git, mirror, &monitor.catalog, origin, &mut None)).await;
            let moved_tags = moved_tags(stored, origin, &moving.unwrap_or_default());
            let record = monitor.record_changes(|_, changes| {
                changes.withdrawn = None;
                changes.moved_tags.clone_from(&moved_tags);
            });
            record.await;
        }
        Ok(None) => monitor.record_withdrawn(|_| false).await,
        Err(_) => {}
    }

    result
}

/// The stored tags that the origin has deleted, or moved although they are no `moving` tags.
fn moved_tags(stored: &Repository, origin: &Refs, moving: &MovingTags) -> BTreeSet<String> {
    let moved =
        origin.objects().filter_map(|(name, object)| stored.moved_tag(name, object, moving));

    let offered: BTreeSet<String> = origin.tag_names().into_iter().collect();
    let deleted =
        stored.tags().into_iter().map(|(tag, _)| tag).filter(|tag| !offered.contains(*tag));

    moved.chain(deleted).map(str::to_owned).collect()
}

/// Returns `None` if the origin lacks the repository or asks for a login. Hosts such as GitHub ask
/// for a login if a repository does not exist, so clients get the same response in both cases.
fn none_if_missing_or_private<T>(result: Result<T, Diagnostic>) -> Result<Option<T>, Diagnostic> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error)
            if error.kind().is_unavailable() || error.kind() == ErrorKind::Authentication =>
        {
            tracing::debug!("{}", with_causes(&error));
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// An object or a ref that a request names, and that no stored ref has (`gitprotocol-v2(5)`). A
/// clone names a ref only with `--branch`.
fn unknown_reference<'b>(request: &'b [u8], stored: &Repository) -> Option<&'b str> {
    let values = |key| packet_lines(request).filter_map(move |line| line.strip_prefix(key));

    let tips: BTreeSet<&CommitId> = stored.refs.values().collect();
    let mut objects = values("want ").filter_map(|line| line.split(' ').next());
    let object = objects.find(|hex| hex.parse().is_ok_and(|id: CommitId| !tips.contains(&id)));
    if object.is_some() {
        return object;
    }

    // Git sends all spellings of one name, such as `v1` and `refs/tags/v1`.
    let names = || values("ref-prefix ").filter(|name| !name.ends_with('/') && *name != "HEAD");
    let is_stored = names().any(|name| stored.refs.contains_key(name));

    if is_stored { None } else { names().next() }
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
