//! Which packages of a catalog exist in a mirror's storage.

use std::collections::BTreeSet;
use std::sync::Arc;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;

use crate::{Catalog, EntryId, IndexScope, Mirror, MirrorPath, PackageFile};

/// The packages of one catalog whose files exist and have the right size.
pub(super) struct StoredPackages {
    cataloged: BTreeSet<(EntryId, Option<Platform>, Sha256Digest)>,
    /// The files beside them that the catalog lacks.
    strays: BTreeSet<MirrorPath>,
}

impl StoredPackages {
    pub(super) async fn observe(
        mirror: &Mirror,
        catalog: &Arc<Catalog>,
    ) -> Result<Self, Diagnostic> {
        let plan = mirror.backend().plan(catalog, &IndexScope::Entries(BTreeSet::new())).await?;
        let damaged = plan.damaged.iter().map(|(file, _)| file);
        let absent: BTreeSet<_> =
            plan.missing.iter().chain(damaged).map(|file| file.path.clone()).collect();

        let mut stored = BTreeSet::new();
        for entry in catalog.entries() {
            for file in entry.files(&catalog.id) {
                // The plan reports missing packages only for listed entries.
                let exists = !absent.contains(&file.path)
                    && (entry.status().is_listed() || mirror.locate(&file).await?.is_some());
                if exists {
                    stored.insert((file.entry, file.platform, file.sha256));
                }
            }
        }

        Ok(Self { cataloged: stored, strays: plan.strays.into_iter().collect() })
    }

    /// Whether the mirror has the package of `file`, under any name and with any status.
    pub(super) fn has(&self, file: &PackageFile) -> bool {
        self.cataloged.contains(&(file.entry.clone(), file.platform.clone(), file.sha256))
    }

    /// Whether a file that the catalog lacks is where `file` belongs. Nobody has read it yet.
    pub(super) fn has_stray(&self, file: &PackageFile) -> bool {
        self.strays.contains(&file.path) || self.strays.contains(&file.other_path())
    }
}
