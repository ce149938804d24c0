//! Wraps a source with the release policy.
//!
//! The signed document of each package has to meet the minimum age. That stops two attacks:
//! - a package for one more platform, signed later than the others of its version;
//! - an old document for the package that dates the version, and a new one for the others.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;

use provender_foundation::address::{Hostname, PackageId, ProviderAddr, Release, Tool};
use provender_foundation::diagnostic::with_causes;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::Version;
use provender_protocols::registry::AvailableVersions;
use provender_settings::{BlockedRelease, ReleaseRules};

use crate::gate::{ReleaseDate, ReleasePolicy};
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::PackageMeta;
use crate::provider::source::package_source::{MirrorUse, PackageSource};

/// How long to wait for a registry behind a mirror, since the firewall of an air gap may drop packets.
const REGISTRY_TIMEOUT: Duration = Duration::from_secs(5);

/// A source with a release policy. Version selection applies the policy to versions, since it knows
/// which are locked. This type checks the age of each package.
#[derive(Debug)]
pub struct PolicySource {
    source: Arc<dyn PackageSource>,
    policy: Arc<ReleasePolicy>,
    /// The registries, which are only asked, without credentials, for what a mirror cannot show.
    registries: Option<Box<Self>>,
    /// Keeps failures, too, so that an air gap costs one attempt for each provider.
    listings: SingleFlightCache<ProviderAddr, Result<Arc<AvailableVersions>, ReleaseDate>>,
    /// Whether each registry has responded in time. All sources of a run share this, so that an air gap
    /// costs one timeout.
    responding_hosts: Arc<SingleFlightCache<Hostname, bool>>,
}

impl PolicySource {
    pub fn new(source: Arc<dyn PackageSource>, policy: Arc<ReleasePolicy>) -> Self {
        Self {
            source,
            policy,
            registries: None,
            listings: SingleFlightCache::default(),
            responding_hosts: Arc::default(),
        }
    }

    /// The same source with the `registries` behind it. No rule applies to what they show.
    pub(crate) fn with_registries(
        self,
        registries: Box<dyn PackageSource>,
        responding_hosts: Arc<SingleFlightCache<Hostname, bool>>,
    ) -> Self {
        let policy = Arc::new(ReleasePolicy::new(ReleaseRules::default()));
        Self {
            registries: Some(Box::new(Self::new(registries.into(), policy))),
            responding_hosts,
            ..self
        }
    }

    /// Asks a public registry for the date that [`PackageSource::release_date`] does not know.
    pub(crate) async fn registry_date(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> ReleaseDate {
        let is_public =
            Tool::ALL.map(Tool::default_host).contains(&addr.hostname().for_comparison());
        let is_mirrored = is_public && self.source.mirror_use(addr).await != MirrorUse::Never;
        let (Some(registries), true) = (self.registries.as_deref(), is_mirrored) else {
            return ReleaseDate::Undated;
        };

        let listing = self.listings.get_or_init(addr.clone(), || registries.list(addr)).await;
        match &*listing {
            Ok(available) if available.get(version).is_some() => {}
            Ok(_) => return ReleaseDate::Unavailable,
            Err(result) => return *result,
        }

        match registries.release_date(addr, version).await {
            Ok(date) => date.map_or(ReleaseDate::Undated, ReleaseDate::Known),
            Err(error) => {
                tracing::info!("cannot ask the registry for a date: {}", with_causes(&error));
                ReleaseDate::Unavailable
            }
        }
    }

    /// Why the age rules hold back the locked package `id`, as far as its source states a date.
    pub async fn check_locked_age(&self, id: &PackageId) -> Option<Box<BlockedRelease>> {
        // The comparison of hashes reports a source that fails.
        let dates = async {
            let signed = self.source.package_meta(id).await.ok().and_then(|meta| meta.signed_at());
            [signed, self.source.release_date(&id.addr, &id.version).await.unwrap_or_default()]
        };
        self.policy.check_locked_age(&Release::provider(&id.addr, &id.version), dates).await
    }

    /// The registries behind a mirror, if that of `addr` can be asked and lists `version`.
    pub async fn registry_with(&self, addr: &ProviderAddr, version: &Version) -> Option<&Self> {
        let registries = self.registries.as_deref()?;
        let list = || {
            let listing = self.listings.get_or_init(addr.clone(), || registries.list(addr));
            tokio::time::timeout(REGISTRY_TIMEOUT, listing)
        };

        let responds = || async { list().await.is_ok() };
        if !*self.responding_hosts.get_or_init(addr.hostname().clone(), responds).await {
            return None;
        }

        let listing = list().await.ok()?;
        let is_listed = matches!(&*listing, Ok(available) if available.get(version).is_some());
        is_listed.then_some(registries)
    }

    pub fn policy(&self) -> &ReleasePolicy {
        &self.policy
    }

    /// The versions in the registry, or else the result for all of them.
    async fn list(&self, addr: &ProviderAddr) -> Result<Arc<AvailableVersions>, ReleaseDate> {
        self.source.available_versions(addr).await.map_err(|error| {
            // In-house providers often have an address on a public host.
            if error.is_unknown_provider() {
                return ReleaseDate::Undated;
            }

            tracing::info!("cannot ask the registry: {}", with_causes(&error));
            ReleaseDate::Unavailable
        })
    }
}

#[async_trait]
impl PackageSource for PolicySource {
    async fn available_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Arc<AvailableVersions>, SourceError> {
        self.source.available_versions(addr).await
    }

    async fn package_meta(&self, id: &PackageId) -> Result<PackageMeta, SourceError> {
        let meta = self.source.package_meta(id).await?;
        self.policy.check_package(&meta, &[]).map(|()| meta)
    }

    fn wrapped(&self, addr: &ProviderAddr) -> Option<(&dyn PackageSource, ProviderAddr)> {
        Some((&*self.source, addr.clone()))
    }
}
