//! [`UpstreamMonitor`]: records the outages, withdrawals and changes that upstream requests reveal.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use provender_foundation::address::{Hostname, ModuleAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell, with_causes};
use provender_mirror::catalog::{ModuleRelease, UpstreamChanges};
use provender_mirror::modules::is_release_unchanged;
use provender_mirror::{Catalog, CatalogId, EntryId};

use crate::error::RequestError;
use crate::monitoring::notices::{Notice, replace_remedy, subject};
use crate::pull_through::health::{HostFailure, RequestKind, UpstreamHealth};
use crate::pull_through::modules::UpstreamModule;
use crate::pull_through::providers::Provider;
use crate::pull_through::{PullThrough, git, upstream_error};
use crate::state::ServerState;

/// An upstream request counts as failed after this time, until it succeeds. Clients wait a little
/// longer for it.
const SLOW_RESPONSE: Duration = Duration::from_secs(6);
/// How often the server checks in the background whether an upstream that is down has recovered.
const PROBE_INTERVAL: Duration = Duration::from_secs(15);

/// How long the page shows a failed download.
const FAILURE_PERIOD: Duration = Duration::from_hours(1);
/// How long the page shows a refused package.
const REFUSAL_PERIOD: Duration = Duration::from_hours(7 * 24);

const OPEN_PACKAGE_HINT: &str = "`--allow-host` and `--upstream` do not apply to open packages; add one from a private location with `provender mirror`";

/// Observes the upstream requests for one package. It owns its data, so that a task can keep it
/// after the client's request has ended.
#[derive(Clone)]
pub(super) struct UpstreamMonitor {
    pub(super) state: Arc<ServerState>,
    pub(super) host: Hostname,
    /// The catalog from before the request. Empty if the mirror lacks the package.
    pub(super) catalog: Arc<Catalog>,
}

impl UpstreamMonitor {
    pub(super) fn new(state: &Arc<ServerState>, host: &Hostname, catalog: &Arc<Catalog>) -> Self {
        Self { state: Arc::clone(state), host: host.clone(), catalog: Arc::clone(catalog) }
    }

    pub(super) fn pull(&self) -> &PullThrough {
        self.state.pull_through.as_ref().expect("only a pull-through server has upstreams")
    }

    pub(super) fn health(&self) -> &UpstreamHealth {
        &self.pull().health
    }

    /// Runs a request for a list, and records whether the host responds.
    pub(super) async fn watch_host<T>(
        &self,
        request: impl Future<Output = Result<T, Diagnostic>>,
    ) -> Result<T, Diagnostic> {
        let result = on_delay(request, || self.record_down(HostFailure::Timeout)).await;

        let kind = result.as_ref().err().map(Diagnostic::kind);
        if kind == Some(ErrorKind::Remote) {
            self.record_down(HostFailure::Error);
        } else if kind != Some(ErrorKind::Local) {
            self.health().record_up(&self.host);
        }

        result
    }

    /// Runs a request, and records whether the package is available.
    pub(super) async fn watch_package<T>(
        &self,
        kind: RequestKind,
        request: impl Future<Output = Result<T, Diagnostic>>,
    ) -> Result<T, Diagnostic> {
        let record_failure = || self.health().record_failure(&self.catalog, kind);
        let result = on_delay(request, record_failure).await;

        if result.as_ref().is_err_and(is_unavailable) {
            record_failure();
        } else {
            self.health().record_success(&self.catalog.id, kind);
        }

        result
    }

    fn record_down(&self, failure: HostFailure) {
        if self.health().record_down(&self.host, &self.catalog, failure) {
            tokio::spawn(self.clone().probe());
        }
    }

    /// Repeats the failed request until this outage has ended.
    async fn probe(self) {
        let outage = self.health().state(&self.host);
        loop {
            tokio::time::sleep(PROBE_INTERVAL).await;
            if !self.health().is_down(&self.host) || self.health().state(&self.host) != outage {
                return;
            }

            if let Ok(catalog) = self.state.catalog_or_empty(&self.catalog.id).await {
                Box::pin(check_upstream(&self.state, &catalog)).await;
            }
        }
    }

    /// Logs why a version cannot be pulled, and tells the operator what to do.
    pub(super) fn pull_failed(&self, entry: &EntryId, error: &Diagnostic) -> RequestError {
        let mut error = error.clone();
        if self.state.access.current().is_open(&self.host) && error.kind() != ErrorKind::Local {
            error = error.hint(OPEN_PACKAGE_HINT);
        }

        let error = &error;
        let response = upstream_error(&self.state.metrics, &subject(&self.catalog, entry), error);

        if error.kind() == ErrorKind::Verification {
            let version = entry.version().unwrap_or_default();
            let is_known =
                self.catalog.get(entry).is_some() || self.catalog.removed(entry).is_some();
            let remedy = if is_known {
                replace_remedy(shell::value(format!("{}@{version}", self.catalog.name())))
            } else {
                "tell the publisher the cause, which is in the log".to_owned()
            };
            self.report_refusal(entry, "the upstream's package failed verification".into(), remedy);
        } else if is_unavailable(error) {
            self.health().record_failure(&self.catalog, RequestKind::Download);

            let problem = "the download has failed".to_owned();
            let remedy = "the log has the cause, and the next request tries again".to_owned();
            let notice = Notice::new(&self.catalog, entry, problem, remedy);
            self.state.notices.add_failure(&self.catalog, entry, notice, FAILURE_PERIOD);
        }

        response
    }

    /// Logs why a package was refused, and shows that on the web pages for [`REFUSAL_PERIOD`].
    pub(super) fn report_refusal(&self, entry: &EntryId, problem: String, remedy: String) {
        let notice = Notice::new(&self.catalog, entry, problem, remedy);

        self.state.notices.log(notice.log_line());
        self.state.notices.add_failure(&self.catalog, entry, notice, REFUSAL_PERIOD);
    }

    /// Marks the entries that the origin lacks as withdrawn, and clears the mark on the others.
    pub(super) async fn record_withdrawn(&self, is_offered: impl Fn(&EntryId) -> bool + Sync) {
        let now = Timestamp::now();

        self.record_changes(|entry, changes| {
            changes.withdrawn = (!is_offered(entry)).then(|| changes.withdrawn.unwrap_or(now));
        })
        .await;
    }

    /// Records in the catalog that the origin now serves other content for the entry `replaced`.
    pub(super) async fn record_replaced(&self, replaced: &EntryId) {
        self.record_changes(|entry, changes| changes.replaced |= entry == replaced).await;
    }

    /// Downloads a stored module version, and returns whether it has the same files. If not, records that.
    pub(super) async fn compare_module(
        &self,
        addr: &ModuleAddr,
        release: &ModuleRelease,
    ) -> Result<bool, Diagnostic> {
        let ModuleRelease { version, package: Some(package), .. } = release else {
            return Ok(false);
        };

        let origins = self.pull().module_origins(addr);
        let is_unchanged = Box::pin(is_release_unchanged(&origins, addr, version, package)).await?;
        if !is_unchanged {
            self.record_replaced(&EntryId::Module(version.clone())).await;
        }
        Ok(is_unchanged)
    }

    /// Applies `update` to the entries, and stores the changes. Only entries that had packages
    /// before the request are updated, since an entry added later may be newer than the response.
    pub(super) async fn record_changes(
        &self,
        update: impl Fn(&EntryId, &mut UpstreamChanges) + Sync,
    ) {
        let mut changed = Vec::new();
        for entry in self.catalog.entries() {
            let mut changes = entry.upstream().clone();
            update(&entry.id(), &mut changes);

            if changes != *entry.upstream() && !entry.files(&self.catalog.id).is_empty() {
                changed.push(entry.id());
            }
        }
        if changed.is_empty() {
            return;
        }

        let apply = |catalog: &mut Catalog| {
            for id in &changed {
                catalog.record_upstream(id, |changes| update(id, changes));
            }
            Ok(())
        };
        let mirror = &self.state.mirror;
        let write = async { mirror.update(&mut mirror.read(&self.catalog.id).await?, apply).await };

        if let Err(error) = Box::pin(write).await {
            let name = self.catalog.name();
            let cause = with_causes(&error);
            tracing::warn!("cannot record that the origin of {name} has changed: {cause}");
        }

        // Reading the new revision logs the changes.
        let _logged = self.state.catalogs.get(&self.catalog.id).await;
    }
}

/// Compares a catalog with its upstream, and records the differences. Returns whether the upstream
/// has responded. A list within its time to live counts as a response.
pub(super) async fn check_upstream(state: &Arc<ServerState>, catalog: &Arc<Catalog>) -> bool {
    match &catalog.id {
        CatalogId::Provider(addr) => match Provider::new(state, addr, catalog).await {
            Some(provider) => provider.versions(None).await.is_ok(),
            None => false,
        },
        CatalogId::Module(addr) => match UpstreamModule::new(state, addr, catalog).await {
            Some(module) => module.versions(None).await.is_ok(),
            None => false,
        },
        CatalogId::Repository(_) => git::check_origin(state, catalog).await,
        CatalogId::Archive(_) => false,
    }
}

/// Whether the upstream gave no usable response. "Not found" and a wrong package are responses.
fn is_unavailable(error: &Diagnostic) -> bool {
    matches!(error.kind(), ErrorKind::Remote | ErrorKind::Authentication)
}

/// Awaits `request`, and calls `notify` meanwhile if that takes too long.
async fn on_delay<T>(request: impl Future<Output = T>, notify: impl FnOnce()) -> T {
    let mut request = pin!(request);
    if let Ok(result) = tokio::time::timeout(SLOW_RESPONSE, &mut request).await {
        return result;
    }

    notify();
    request.await
}
