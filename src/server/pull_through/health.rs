//! [`UpstreamHealth`]: which upstreams respond, as this server has seen them.
//!
//! One package can fail on a host that works. So requests for other packages stop waiting for a
//! host only after a timeout, or after a second package has failed.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use parking_lot::Mutex;

use provender_foundation::address::Hostname;
use provender_mirror::{Catalog, CatalogId};

/// The result of the last request to an upstream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UpstreamState {
    /// No request was sent yet.
    Unknown,
    Up,
    Down {
        since: Timestamp,
    },
}

/// The kinds of upstream request for a package. Their failures are tracked separately, since they
/// can go to different hosts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RequestKind {
    /// The package's versions or refs.
    List,
    /// Additional metadata of a stored version, such as the hashes of other platforms.
    Details,
    /// The files of a version that is not stored.
    Download,
}

/// How a request to a host has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HostFailure {
    Error,
    Timeout,
}

#[derive(Default)]
pub(crate) struct UpstreamHealth {
    /// The current outage of each upstream, or `None` if it is up. Only allowed hosts are recorded.
    hosts: Mutex<BTreeMap<Hostname, Option<Outage>>>,
    /// When each kind of request last failed. Only stored packages are recorded.
    packages: Mutex<HashMap<(CatalogId, RequestKind), Instant>>,
}

struct Outage {
    since: Timestamp,
    /// The package that failed first.
    first: CatalogId,
    affects_all: bool,
}

impl RequestKind {
    /// How long this kind of request counts as failing after a failure, unless a success follows.
    fn failure_period(self) -> Duration {
        match self {
            Self::List | Self::Details => Duration::from_mins(1),
            Self::Download => Duration::from_mins(5),
        }
    }
}

impl UpstreamHealth {
    pub(crate) fn state(&self, host: &Hostname) -> UpstreamState {
        match self.hosts.lock().get(host) {
            None => UpstreamState::Unknown,
            Some(None) => UpstreamState::Up,
            Some(Some(outage)) => UpstreamState::Down { since: outage.since },
        }
    }

    pub(crate) fn is_down(&self, host: &Hostname) -> bool {
        matches!(self.state(host), UpstreamState::Down { .. })
    }

    /// Whether a request for the list of the package `id` is likely to fail.
    pub(super) fn expects_failure(&self, host: &Hostname, id: &CatalogId) -> bool {
        let affects_all =
            matches!(self.hosts.lock().get(host), Some(Some(Outage { affects_all: true, .. })));

        affects_all || self.has_failed(id, RequestKind::List)
    }

    pub(super) fn has_failed(&self, id: &CatalogId, kind: RequestKind) -> bool {
        self.failure_age(id, kind).is_some_and(|age| age < kind.failure_period())
    }

    /// The time since the last request failed; `None` if it has succeeded.
    pub(super) fn failure_age(&self, id: &CatalogId, kind: RequestKind) -> Option<Duration> {
        let packages = self.packages.lock();
        if packages.is_empty() {
            return None;
        }

        packages.get(&(id.clone(), kind)).map(Instant::elapsed)
    }

    pub(super) fn record_failure(&self, catalog: &Catalog, kind: RequestKind) {
        if !catalog.is_empty() {
            self.packages.lock().insert((catalog.id.clone(), kind), Instant::now());
        }
    }

    pub(super) fn record_success(&self, id: &CatalogId, kind: RequestKind) {
        self.packages.lock().remove(&(id.clone(), kind));
    }

    pub(super) fn record_up(&self, host: &Hostname) {
        if let Some(Some(_)) = self.hosts.lock().insert(host.clone(), None) {
            tracing::info!("the upstream `{host}` is up again");

            // Forget the failures from the outage, which would block the eviction of these packages
            // for minutes.
            self.packages.lock().retain(|(id, _), _| id.registry() != Some(host));
        }
    }

    /// Records a failed request to `host`. Returns whether this begins an outage.
    pub(super) fn record_down(
        &self,
        host: &Hostname,
        catalog: &Catalog,
        failure: HostFailure,
    ) -> bool {
        let mut hosts = self.hosts.lock();
        let slot = hosts.entry(host.clone()).or_default();
        let is_new = slot.is_none();

        let outage = slot.get_or_insert_with(|| {
            tracing::warn!("the upstream `{host}` is down; serving what is stored");
            Outage { since: Timestamp::now(), first: catalog.id.clone(), affects_all: false }
        });

        // A client can invent names that a host rejects, so only stored packages count.
        let is_second = outage.first != catalog.id && !catalog.is_empty();
        outage.affects_all |= is_second || failure == HostFailure::Timeout;
        is_new
    }
}

#[cfg(test)]
mod tests {
    use provender_mirror::catalog::ProviderRelease;
    use provender_mirror::{EntryContents, Overwrite};

    use super::*;

    /// Only names that start with `stored` have an entry.
    fn catalog(name: &str) -> Catalog {
        let mut catalog =
            Catalog::new(format!("providers/example.com/acme/{name}").parse().unwrap());
        if name.starts_with("stored") {
            let release = ProviderRelease::new("1.0.0".parse().unwrap());
            catalog.merge(EntryContents::Provider(release), Overwrite::Refuse).unwrap();
        }
        catalog
    }

    #[test]
    fn outage_affects_other_packages_after_a_timeout_or_a_second_package() {
        let host: Hostname = "example.com".parse().unwrap();
        let other = catalog("other").id;

        for (names, failure, expected) in [
            ("stored1 stored1", HostFailure::Error, false),
            ("unknown1 unknown2", HostFailure::Error, false),
            ("stored1 stored2", HostFailure::Error, true),
            ("stored1", HostFailure::Timeout, true),
        ] {
            let health = UpstreamHealth::default();
            for name in names.split(' ') {
                health.record_down(&host, &catalog(name), failure);
            }

            assert!(health.is_down(&host));
            assert_eq!(health.expects_failure(&host, &other), expected, "{names}");

            health.record_up(&host);
            assert_eq!(health.state(&host), UpstreamState::Up);
            assert!(!health.expects_failure(&host, &other));
        }
    }
}
