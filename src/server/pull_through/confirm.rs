//! Confirms that an entry could be pulled again, before the size limit evicts it. A version list is no
//! evidence of that, because a registry may go on listing a version whose download is gone.

use std::sync::Arc;

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_mirror::catalog::ProviderRelease;
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents, EntryId};
use provender_packages::provider::PackageSource;
use provender_packages::report::SilentReporter;

use crate::pull_through::monitor::{UpstreamMonitor, check_upstream};
use crate::pull_through::{PullThrough, git};
use crate::state::ServerState;

/// Whether the upstream has all that the mirror has of `entry`, and is not known to have changed it.
pub(crate) async fn confirm_offered(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    entry: &EntryId,
) -> bool {
    let catalog = Arc::new(catalog.clone());

    let is_offered = Box::pin(ask_upstream(state, &catalog, entry)).await.unwrap_or_else(|error| {
        let name = catalog.name();
        tracing::info!("cannot confirm that {name} is offered: {}", with_causes(&error));
        false
    });

    let Ok(current) = state.catalog_or_empty(&catalog.id).await else { return false };
    is_offered && current.get(entry).is_some_and(|entry| entry.upstream().is_empty())
}

async fn ask_upstream(
    state: &Arc<ServerState>,
    catalog: &Arc<Catalog>,
    entry: &EntryId,
) -> Result<bool, Diagnostic> {
    let Some(pull) = &state.pull_through else { return Ok(false) };
    if matches!(catalog.id, CatalogId::Repository(_)) {
        return git::has_stored_commits(state, catalog).await;
    }

    // A cached list may be older than an outage or a withdrawal.
    pull.provider_versions.expire(&catalog.id);
    pull.module_versions.expire(&catalog.id);
    if !check_upstream(state, catalog).await {
        return Ok(false);
    }

    match (&catalog.id, catalog.get(entry).map(Entry::contents)) {
        (CatalogId::Provider(addr), Some(EntryContents::Provider(release))) => {
            has_archives(state, pull, catalog, addr, release).await
        }
        (CatalogId::Module(addr), Some(EntryContents::Module(release))) => {
            UpstreamMonitor::new(state, addr.hostname(), catalog)
                .compare_module(addr, release)
                .await
        }
        _ => Ok(false),
    }
}

/// Whether the upstream offers each stored archive of `release`. Fails if its signer is not trusted.
async fn has_archives(
    state: &ServerState,
    pull: &PullThrough,
    catalog: &Catalog,
    addr: &ProviderAddr,
    release: &ProviderRelease,
) -> Result<bool, Diagnostic> {
    let origins = pull.origins(addr.hostname());

    let trust = state.policy.current().trust.for_adding_to(catalog);

    for (platform, package) in &release.packages {
        let meta = origins.source.package_meta(&release.package_id(addr, platform)).await?;
        trust.check_signer(addr, meta.shasums().and_then(|sums| sums.verified.signer()))?;

        if meta.announced_digest() != Some(package.sha256)
            || !origins.downloader(&SilentReporter).is_offered(&meta).await?
        {
            return Ok(false);
        }
    }

    Ok(true)
}
