//! The platforms that a mirror already has.

use std::collections::BTreeSet;

use crate::address::Platform;
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::mirror::store::MirrorStore;

/// The platforms of all packages in a mirror, which need not exist yet.
pub(crate) async fn mirrored_platforms(
    store: &MirrorStore,
) -> Result<BTreeSet<Platform>, Diagnostic> {
    if !store.exists() {
        return Ok(BTreeSet::new());
    }
    let store = store.clone();
    let inventory = run_blocking(move || store.inventory()).await?;
    let providers = inventory.providers.values();
    let packages = providers.flat_map(|it| it.archives.keys().chain(it.unpacked.keys()));
    Ok(packages.map(|(_, platform)| platform.clone()).collect())
}
