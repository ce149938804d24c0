//! Downloads a package again if its catalog lists it, but its file is missing.

use std::sync::Arc;

use provender_mirror::{CatalogId, EntryId, PackageFile};

use crate::error::RequestError;
use crate::pull_through::modules::UpstreamModule;
use crate::pull_through::providers::Provider;
use crate::pull_through::{git, packages};
use crate::state::ServerState;

/// Pulls a missing package, which has to match its catalog. Does nothing unless its host is an
/// upstream, so that clients cannot make the server contact other hosts (promise 9). A repository
/// gets a new bundle, which may have another name.
pub(crate) async fn pull_again(
    state: &Arc<ServerState>,
    file: &PackageFile,
) -> Result<(), RequestError> {
    let catalog = state.catalog_or_empty(&file.catalog).await?;
    if catalog.get(&file.entry).is_some() {
        tracing::warn!("`{}` is missing from the mirror", file.path);
    }

    if let Some(id) = file.package_id()
        && let Some(provider) = Provider::new(state, &id.addr, &catalog).await
    {
        return packages::store(&provider, &id).await;
    }

    if let (CatalogId::Module(addr), EntryId::Module(version)) = (&file.catalog, &file.entry)
        && let Some(module) = UpstreamModule::new(state, addr, &catalog).await
    {
        return module.download(version.clone()).await;
    }

    if matches!(file.catalog, CatalogId::Repository(_)) {
        git::update(state, &catalog.name(), None).await?;
    }

    Ok(())
}
