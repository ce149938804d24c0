//! Decides whether the mirror supplies a source, for repositories and registry modules alike.

use axum::http::StatusCode;

use provender_configuration::UnresolvedCall;
use provender_exec::Route;
use provender_foundation::address::{CallKey, GitRelease, ModuleSource, Release, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonKind, with_causes};
use provender_foundation::hash::CommitId;
use provender_foundation::version::ModuleVersion;
use provender_mirror::MirrorDownloads;
use provender_packages::gate::Purpose;
use provender_packages::module::{CatalogSource, tags_of_commit};
use provender_packages::provider::{ReleaseDate, ReleasePolicy};
use provender_protocols::git::GitSource;

use crate::error::RequestError;
use crate::sources::{SourceState, Verdicts};

/// Why a source does not come from the mirror.
pub(super) enum Refusal {
    /// No unit may run the source.
    Denied(Diagnostic),
    /// The mirror lacks the source, or cannot be read.
    Missing(Diagnostic),
    /// `direct` matches, or the mirror has been down before.
    NotAsked,
}

impl SourceState<'_> {
    /// Calls `read`, unless `source` bypasses the mirror, is denied, or the mirror is down.
    pub(super) async fn supply<T>(
        &self,
        source: &ModuleSource,
        version: Option<&ModuleVersion>,
        catalog: CatalogSource<'_>,
        read: impl AsyncFnOnce(&MirrorDownloads) -> Result<T, Diagnostic>,
    ) -> Result<T, Refusal> {
        let downloads = self.downloads().map_err(classify)?;
        let resolver = &downloads.resolver;
        let policy = &resolver.policy;

        let mut verdicts = self.verdicts.lock().await;
        self.server.served.share_outage(policy);
        if resolver.direct.has_call(source) || policy.is_mirror_unreachable() {
            return Err(Refusal::NotAsked);
        }

        // The gate soon gives up on a slow mirror, but an air gap has no origin to turn to. So read the
        // catalog first. The client retries a transient error.
        if let Err(error) = downloads.modules().denies_tags(catalog).await {
            if !ReleasePolicy::is_outage(&error) {
                return Err(Refusal::Denied(error));
            }
            if error.kind() == ErrorKind::Remote && !error.is_permanent() {
                policy.set_mirror_unreachable();
                self.server.served.share_outage(policy);
            }
            return Err(classify(error));
        }

        let denial = if let CatalogSource::Repository(git) = catalog
            && git.reference.is_none()
        {
            // A clone may name its ref only afterwards, so this stands for the whole repository.
            find_release_denial(downloads, git, Release::repository(&git.url)).await
        } else {
            find_denial(&mut verdicts, downloads, source, version, None).await
        };
        drop(verdicts);

        match denial {
            Some(denial) => Err(Refusal::Denied(denial)),
            None => read(downloads).await.map_err(classify),
        }
    }

    /// Answers the shim of a unit that has downloaded `source`; `None` if that cannot be judged here.
    pub(super) async fn keep(
        &self,
        source: &str,
        version: Option<&str>,
        commit: Option<&str>,
    ) -> Option<Route> {
        let source = ModuleSource::parse(source, Tool::default()).ok()?;
        let version: Option<ModuleVersion> = version.map(str::parse).transpose().ok()?;
        let commit: Option<CommitId> = commit.map(str::parse).transpose().ok()?;
        let downloads = self.downloads().ok()?;
        let policy = &downloads.resolver.policy;

        let mut verdicts = self.verdicts.lock().await;
        self.server.served.share_outage(policy);
        let denial =
            find_denial(&mut verdicts, downloads, &source, version.as_ref(), commit.as_ref()).await;
        self.server.served.share_outage(policy);

        let Some(denial) = denial else { return Some(Route::Mirror) };
        Some(self.route_without_mirror(Refusal::Denied(denial)))
    }

    /// Keeps the reason for the end of the run, and returns the answer for a shim.
    pub(super) fn route_without_mirror(&self, refusal: Refusal) -> Route {
        match refusal {
            Refusal::Denied(error) => {
                let reason = with_causes(&error);
                self.errors.borrow_mut().push(error);
                return Route::Denied(reason);
            }
            Refusal::Missing(error) => self.misses.borrow_mut().push(error),
            Refusal::NotAsked => {}
        }
        Route::Origin
    }

    /// Like [`Self::route_without_mirror`], for a request over HTTP.
    pub(super) fn refuse(&self, refusal: Refusal) -> RequestError {
        if let Route::Denied(reason) = self.route_without_mirror(refusal) {
            return RequestError::new(StatusCode::GONE, reason);
        }
        RequestError::not_found()
    }
}

/// The reason if the gate refuses the release of `source`, or cannot judge it.
async fn find_denial(
    verdicts: &mut Verdicts,
    downloads: &MirrorDownloads,
    source: &ModuleSource,
    version: Option<&ModuleVersion>,
    commit: Option<&CommitId>,
) -> Option<Diagnostic> {
    let key = format!("{} {version:?} {commit:?}", source.id());
    if let Some(known) = verdicts.get(&key) {
        return known.clone();
    }

    let mut call = UnresolvedCall::from_command_line(0, source.clone(), None);
    call.key = CallKey::unit_source();

    let denial = match downloads.resolver.admit_call(&call, version, commit, Purpose::Keep).await {
        Ok(Some(Err(denied))) => Some(Diagnostic::from(denied)),
        Err(error) => Some(error),
        Ok(_) => Box::pin(find_denied_tag_at_origin(downloads, source, commit)).await,
    };
    verdicts.insert(key, denial.clone());
    denial
}

/// A commit or a moving tag that the mirror lacks comes from its origin. Only that knows whether it
/// is a release that the mirror's rules deny.
async fn find_denied_tag_at_origin(
    downloads: &MirrorDownloads,
    source: &ModuleSource,
    commit: Option<&CommitId>,
) -> Option<Diagnostic> {
    let resolver = &downloads.resolver;
    let ModuleSource::Remote(module) = source else { return None };
    let open = GitRelease::from_remote(module).filter(|release| release.tags.is_none())?;
    let git = GitSource::parse(module.url()).ok().filter(|git| !git.is_local())?;

    if resolver.direct.has_call(source)
        || resolver.policy.is_mirror_unreachable()
        || !downloads.has_rule_for_tags(&git).await.ok()?
        || downloads.repository(&git).await.is_ok()
    {
        return None;
    }

    let refs = resolver.downloader.git.list_refs(&git).await.ok()?;
    for tag in tags_of_commit(&refs, &open.reference?, commit, &[]) {
        let denial = find_release_denial(downloads, &git, Release::tag(&git.url, &tag)).await;
        if denial.is_some() {
            return denial;
        }
    }
    None
}

/// Asks the gate about a `release` of the repository `git`, whose tags need no search.
async fn find_release_denial(
    downloads: &MirrorDownloads,
    git: &GitSource,
    release: Release,
) -> Option<Diagnostic> {
    let denial = downloads.modules().denial(CatalogSource::Repository(git), &release);
    let date = async { Ok(ReleaseDate::Undated) };
    let admission =
        downloads.resolver.policy.admit(release.clone(), Purpose::Keep, denial, date).await;
    admission.and_then(|admission| Ok(admission?)).err()
}

fn classify(error: Diagnostic) -> Refusal {
    // A server that pulls through may deny a release only when it is asked for it.
    if error.reason().is_some_and(|reason| reason.kind == ReasonKind::Denied) {
        return Refusal::Denied(error);
    }

    // A mirror need not have a source, but its operator has to learn that it is damaged or down.
    if error.kind() != ErrorKind::NotFound {
        tracing::warn!("cannot take a source from the mirror: {}", with_causes(&error));
    }
    Refusal::Missing(error)
}
