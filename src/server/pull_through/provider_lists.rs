//! The version list of a provider: the upstream versions that the rules allow, and the stored
//! versions.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::Instant;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::{Catalog, EntryId, Status, index};
use provender_packages::provider::PackageSource;
use provender_protocols::registry::{
    AvailableVersion, AvailableVersions, Deprecation, ListedVersion, MirrorIndex, VersionsResponse,
};

use crate::error::RequestError;
use crate::policy::Rules;
use crate::protocol::reply::to_json;
use crate::pull_through::providers::Provider;
use crate::pull_through::version_lists::{OUTAGE_WARNING, has_packages};
use crate::routing::routes::ProviderList;

/// How long a request for a version list waits for the release dates that the minimum age needs.
const DATES_TIMEOUT: Duration = Duration::from_secs(7);

/// How long a rendered list is reused. A version that reaches the minimum age can appear this much
/// later.
const REUSE_PERIOD: Duration = Duration::from_secs(1);

/// Caches rendered lists briefly, since rendering a long list is slow.
#[derive(Default)]
pub(super) struct RecentLists(Mutex<HashMap<(ProviderAddr, ProviderList), RecentList>>);

/// A rendered version list with its inputs, apart from the current time and the release dates.
struct RecentList {
    upstream: Arc<AvailableVersions>,
    catalog: Arc<Catalog>,
    rules: Arc<Rules>,
    expires: Instant,
    body: Bytes,
}

impl RecentLists {
    /// Returns the `versions` or `index.json` document, depending on `format`.
    pub(super) async fn get(
        &self,
        provider: &Provider<'_>,
        format: ProviderList,
    ) -> Result<Bytes, RequestError> {
        let deadline = Instant::now() + DATES_TIMEOUT;
        let upstream = match provider.versions(None).await {
            Err(_) if has_packages(&provider.catalog) => return render_stored(provider, format),
            upstream => upstream?,
        };

        let catalog = Arc::clone(&provider.catalog);
        let rules = provider.state.policy.current();
        let is_valid = |list: &&RecentList| {
            Arc::ptr_eq(&list.upstream, &upstream)
                && Arc::ptr_eq(&list.catalog, &catalog)
                && Arc::ptr_eq(&list.rules, &rules)
                && Instant::now() < list.expires
        };

        let key = (provider.addr.clone(), format);
        if let Some(list) = self.0.lock().get(&key).filter(is_valid) {
            return Ok(list.body.clone());
        }

        // The request to the upstream may have marked versions as withdrawn.
        let current = provider.state.catalog_or_empty(&catalog.id).await?;
        let provider = &Provider { catalog: current, ..*provider };

        fetch_release_dates(provider, &upstream, deadline).await;
        let body = render(provider, &upstream, format)?;

        let mut lists = self.0.lock();
        let now = Instant::now();
        lists.retain(|_, list| now < list.expires);
        let expires = now + REUSE_PERIOD;
        lists.insert(key, RecentList { upstream, catalog, rules, expires, body: body.clone() });

        Ok(body)
    }
}

/// Renders only the stored versions, for when the upstream is down. A warning explains why the
/// client may select an older version.
fn render_stored(provider: &Provider<'_>, format: ProviderList) -> Result<Bytes, RequestError> {
    let warnings = vec![OUTAGE_WARNING.to_owned()];
    let upstream = AvailableVersions { warnings, ..AvailableVersions::default() };

    render(provider, &upstream, format)
}

/// The warning if a client without a constraint would select a withdrawn version. The tools print
/// warnings whichever version they select, so older versions get none.
fn withdrawal_warning(allowed: &[&AvailableVersion], catalog: &Catalog) -> Option<String> {
    let stored = index::listed_releases(catalog).map(|release| &release.version);
    let versions = stored.chain(allowed.iter().map(|offered| &offered.version));
    let newest = versions.max_by_key(|&version| (!version.is_prerelease(), version))?;

    let entry = catalog.get(&EntryId::Provider(newest.clone()))?;
    entry.upstream().withdrawn.is_some().then(|| {
        format!("{newest} was withdrawn from its registry; this mirror keeps it for lock files")
    })
}

fn render(
    provider: &Provider<'_>,
    upstream: &AvailableVersions,
    format: ProviderList,
) -> Result<Bytes, RequestError> {
    let (allowed, catalog) = apply_rules(provider, upstream);
    if format == ProviderList::NetworkMirror {
        return Ok(mirror_index(&allowed, &catalog).render().into());
    }

    if allowed.is_empty() {
        RequestError::unless_any_listed(&catalog)?;
    }

    let mut warnings = upstream.warnings.clone();
    warnings.extend(index::status_warnings(&catalog));
    warnings.extend(withdrawal_warning(&allowed, &catalog));

    Ok(to_json(&VersionsResponse { versions: listed_versions(&allowed, &catalog), warnings }))
}

async fn fetch_release_dates(
    provider: &Provider<'_>,
    upstream: &AvailableVersions,
    deadline: Instant,
) {
    let source = &provider.pull.origins(provider.addr.hostname()).source;
    let date = |id| async move {
        let EntryId::Provider(version) = id else { return Ok(None) };
        source.release_date(provider.addr, &version).await.map_err(Diagnostic::from)
    };

    let ids: Vec<_> = supported_versions(upstream)
        .map(|offered| EntryId::Provider(offered.version.clone()))
        .collect();
    provider.state.policy.fetch_release_dates(&provider.catalog, ids, deadline, date).await;
}

/// Leaves out the releases that neither tool can run, as `mirror` does. The server cannot pull
/// them.
fn supported_versions(upstream: &AvailableVersions) -> impl Iterator<Item = &AvailableVersion> {
    upstream.versions.iter().filter(|offered| !offered.is_unsupported())
}

/// Returns the allowed versions, and a copy of the catalog with an entry for each blocked or
/// deprecated version.
fn apply_rules<'v>(
    provider: &Provider<'_>,
    upstream: &'v AvailableVersions,
) -> (Vec<&'v AvailableVersion>, Catalog) {
    let mut allowed = Vec::new();
    let mut catalog = Catalog::clone(&provider.catalog);

    let policy = &provider.state.policy;
    let rules = policy.current();

    for offered in supported_versions(upstream) {
        // Clients would take a later twin for the version that the mirror has, or had.
        let id = EntryId::Provider(offered.version.clone());
        if provider.catalog.is_later_twin(&id) {
            continue;
        }

        match policy.status(&provider.catalog, &id, None) {
            Status::Listed | Status::Pruned { .. } => allowed.push(offered),
            status @ (Status::Denied { .. } | Status::HeldBack { .. }) => {
                catalog.apply_status(&id, status);
            }
        }

        let deprecation = rules.deprecation(&catalog, &id).or(offered.deprecation.clone());
        if deprecation.is_some() {
            // The upstream offers a pruned version again, so its deprecation has to show.
            if catalog.get(&id).is_some_and(|entry| entry.status().is_pruned()) {
                catalog.leave_out(&id);
            }
            catalog.deprecate(&id, deprecation);
        }
    }

    (allowed, catalog)
}

fn mirror_index(allowed: &[&AvailableVersion], catalog: &Catalog) -> MirrorIndex {
    let stored = index::listed_releases(catalog).filter(|release| release.has_archives());
    let offered = allowed.iter().map(|offered| &offered.version);
    let versions = stored.map(|release| &release.version).chain(offered);

    MirrorIndex { versions: versions.cloned().collect(), ..MirrorIndex::default() }
}

fn listed_versions(allowed: &[&AvailableVersion], catalog: &Catalog) -> Vec<ListedVersion> {
    let stored = index::listed_releases(catalog);
    let mut versions: BTreeMap<_, _> = stored
        .filter_map(|release| Some((&release.version, index::listed_version(catalog, release)?)))
        .collect();

    for offered in allowed {
        let entry = catalog.get(&EntryId::Provider(offered.version.clone()));
        let listed = ListedVersion {
            version: offered.version.to_string(),
            protocols: offered.protocols.clone(),
            platforms: offered.platforms.iter().map(Into::into).collect(),
            discovered: offered.discovered,
            deprecation: entry.and_then(|entry| entry.deprecation()).map(Deprecation::new),
        };
        versions.insert(&offered.version, listed);
    }

    versions.into_values().collect()
}
