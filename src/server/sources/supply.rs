//! Decides whether the mirror supplies a source, for repositories and registry modules alike.

use provender_configuration::UnresolvedCall;
use provender_exec::Route;
use provender_foundation::address::{CallKey, ModuleSource, Release, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::hash::CommitId;
use provender_foundation::version::ModuleVersion;
use provender_mirror::MirrorDownloads;
use provender_packages::gate::{Purpose, ReleasePolicy};
use provender_packages::module::{CatalogSource, GitModule};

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

/// What the mirror's rules say about one release.
#[derive(Clone)]
pub(super) enum Verdict {
    Admitted,
    /// The release is denied, or the rules cannot be read.
    Refused(Diagnostic),
    /// A commit may be a denied release whose tag is missing. The unit's comment or project file can
    /// tell, which only the shim reads.
    LeftToShim,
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

        self.read_catalog(downloads, catalog, version).await?;

        let denial = if let CatalogSource::Repository(git) = catalog
            && git.reference.is_none()
        {
            // A clone may name its ref only afterwards, so this stands for the whole repository.
            let gate = resolver.repository_gate(git, Purpose::Keep).await;
            gate.and_then(|gate| Ok(gate.check(&Release::repository(&git.url))?)).err()
        } else {
            match judge(&mut verdicts, downloads, source, version, None).await {
                Verdict::Refused(denial) => Some(denial),
                Verdict::Admitted | Verdict::LeftToShim => None,
            }
        };
        drop(verdicts);

        match denial {
            Some(denial) => Err(Refusal::Denied(denial)),
            None => read(downloads).await.map_err(classify),
        }
    }

    /// The gate soon gives up on a slow mirror, but an air gap has no origin to turn to. So this reads
    /// the catalog first. The client retries a transient error.
    async fn read_catalog(
        &self,
        downloads: &MirrorDownloads,
        catalog: CatalogSource<'_>,
        version: Option<&ModuleVersion>,
    ) -> Result<(), Refusal> {
        let Err(error) = downloads.modules().denials(catalog, version).await else { return Ok(()) };
        if !ReleasePolicy::is_outage(&error) {
            return Err(Refusal::Denied(error));
        }

        if error.kind() == ErrorKind::Remote && !error.is_permanent() {
            let policy = &downloads.resolver.policy;
            policy.set_mirror_unreachable();
            self.server.served.share_outage(policy);
        }
        Err(classify(error))
    }

    /// Answers the shim of a unit with this `source`; `None` if that cannot be judged here.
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

        let git = GitModule::from_call(&UnresolvedCall::from_command_line(0, source.clone(), None));
        let catalog = match &source {
            ModuleSource::Registry(module) => Some(CatalogSource::Registry(&module.addr)),
            ModuleSource::Remote(_) | ModuleSource::Local(_) => {
                git.as_ref().map(|git| CatalogSource::Repository(git.source()))
            }
        };

        // The first question comes before Terragrunt's download.
        if let Some(catalog) = catalog
            && !verdicts.contains_key(&verdict_key(&source, version.as_ref(), commit.as_ref()))
            && !policy.is_mirror_unreachable()
            && let Err(Refusal::Missing(error)) =
                self.read_catalog(downloads, catalog, version.as_ref()).await
        {
            self.misses.borrow_mut().push(error);
        }

        let verdict =
            judge(&mut verdicts, downloads, &source, version.as_ref(), commit.as_ref()).await;
        self.server.served.share_outage(policy);

        match verdict {
            Verdict::Admitted => Some(Route::Mirror),
            Verdict::Refused(denial) => Some(self.route_without_mirror(Refusal::Denied(denial))),
            Verdict::LeftToShim => None,
        }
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
}

/// Asks the gate about the release of `source`, once in a run.
async fn judge(
    verdicts: &mut Verdicts,
    downloads: &MirrorDownloads,
    source: &ModuleSource,
    version: Option<&ModuleVersion>,
    commit: Option<&CommitId>,
) -> Verdict {
    let key = verdict_key(source, version, commit);
    if let Some(known) = verdicts.get(&key) {
        return known.clone();
    }

    let mut call = UnresolvedCall::from_command_line(0, source.clone(), None);
    call.key = CallKey::unit_source();

    let verdict = match downloads.resolver.admit_call(&call, version, commit, Purpose::Keep).await {
        Ok(Some(Ok(_)) | None) => Verdict::Admitted,
        Ok(Some(Err(denied))) => Verdict::Refused(denied.into()),
        Err(doubt) if doubt.kind() == ErrorKind::Denied => Verdict::LeftToShim,
        Err(error) => Verdict::Refused(error),
    };
    verdicts.insert(key, verdict.clone());
    verdict
}

fn verdict_key(
    source: &ModuleSource,
    version: Option<&ModuleVersion>,
    commit: Option<&CommitId>,
) -> String {
    format!("{} {version:?} {commit:?}", source.id())
}

fn classify(error: Diagnostic) -> Refusal {
    // A server that pulls through may deny a release only when it is asked for it.
    if error.kind() == ErrorKind::Denied {
        return Refusal::Denied(error);
    }

    // A mirror need not have a source, but its operator has to learn that it is damaged or down.
    if error.kind() != ErrorKind::NotFound {
        tracing::warn!("cannot take a source from the mirror: {}", with_causes(&error));
    }
    Refusal::Missing(error)
}
