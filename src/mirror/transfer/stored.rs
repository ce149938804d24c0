//! Which packages of a catalog exist in a mirror's storage.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;

use crate::{Catalog, EntryId, IndexScope, Mirror, PackageFile};

/// The packages of one catalog whose files exist and have the right size.
#[derive(Default)]
pub(super) struct StoredPackages(BTreeSet<(EntryId, Option<Platform>, Sha256Digest)>);

impl StoredPackages {
    pub(super) async fn observe(
        mirror: &Mirror,
        catalog: &Arc<Catalog>,
    ) -> Result<Self, Diagnostic> {
        if catalog.is_empty() {
            return Ok(Self::default());
        }

        let plan = mirror.backend().plan(catalog, &IndexScope::Entries(BTreeSet::new())).await?;
        let damaged = plan.damaged.iter().map(|(file, _)| file);
        let absent: BTreeSet<_> =
            plan.missing.iter().chain(damaged).map(|file| file.path.clone()).collect();

        let mut stored = BTreeSet::new();
        for entry in catalog.entries() {
            for file in entry.files(&catalog.id) {
                // The plan reports missing packages only for listed entries.
                let exists = !absent.contains(&file.path)
                    && (entry.status.is_listed() || mirror.locate(&file).await?.is_some());
                if exists {
                    stored.insert((file.entry, file.platform, file.sha256));
                }
            }
        }

        Ok(Self(stored))
    }

    /// Whether the mirror has the package of `file`, under any name and with any status.
    pub(super) fn has(&self, file: &PackageFile) -> bool {
        self.0.contains(&(file.entry.clone(), file.platform.clone(), file.sha256))
    }
}
