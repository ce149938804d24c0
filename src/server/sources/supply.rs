//! Decides whether the mirror supplies a source, for repositories and registry modules alike.

use axum::http::StatusCode;

use provender_configuration::UnresolvedCall;
use provender_exec::Route;
use provender_foundation::address::{CallKey, ModuleSource, Release, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonKind, with_causes};
use provender_foundation::hash::CommitId;
use provender_foundation::version::ModuleVersion;
use provender_mirror::MirrorDownloads;
use provender_packages::gate::Purpose;
use provender_packages::module::{CatalogSource, ModuleResolver};
use provender_packages::provider::ReleaseDate;

use super::SourceState;
use crate::error::RequestError;

/// Why a source does not come from the mirror.
pub(super) enum Refusal {
    /// The source must not come from its origin either.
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

        let turn = self.turn.lock().await;
        self.server.served.share_outage(policy);
        if resolver.direct.has_call(source) || policy.is_mirror_unreachable() {
            return Err(Refusal::NotAsked);
        }

        // The gate soon gives up on a slow mirror, but an air gap has no origin to turn to. So read the
        // catalog first. The client retries a transient error.
        if let Err(error) = downloads.modules().denies_tags(catalog).await {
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
            let release = Release::repository(&git.url);
            let denial = downloads.modules().denial(catalog, &release);
            let date = async { Ok(ReleaseDate::Undated) };
            let admission = policy.admit(release.clone(), Purpose::Keep, denial, date).await;
            admission.map_err(classify)?.err().map(Diagnostic::from)
        } else {
            find_denial(resolver, source.clone(), version, None).await
        };
        drop(turn);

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
        let resolver = &self.downloads().ok()?.resolver;

        let _turn = self.turn.lock().await;
        self.server.served.share_outage(&resolver.policy);
        let denial = find_denial(resolver, source, version.as_ref(), commit.as_ref()).await;
        self.server.served.share_outage(&resolver.policy);
        Some(
            denial
                .map_or(Route::Mirror, |denial| self.route_without_mirror(Refusal::Denied(denial))),
        )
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

/// The reason if the gate refuses this release.
async fn find_denial(
    resolver: &ModuleResolver,
    source: ModuleSource,
    version: Option<&ModuleVersion>,
    commit: Option<&CommitId>,
) -> Option<Diagnostic> {
    let mut call = UnresolvedCall::from_command_line(0, source, None);
    call.key = CallKey::unit_source();

    // Only the minimum age can make this fail, and that does not apply.
    let admission = resolver.admit_call(&call, version, commit, Purpose::Keep).await.ok()??;
    admission.err().map(Diagnostic::from)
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
