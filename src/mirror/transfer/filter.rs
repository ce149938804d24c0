//! Selects the packages of the source mirror that a copy or import transfers.

use std::collections::BTreeSet;

use jiff::Timestamp;

use provender_foundation::address::Platform;

use crate::catalog::transfer::outgoing;
use crate::{Catalog, CatalogId, PackageFile};

/// Limits `mirror copy` to some platforms, or to providers.
#[derive(Debug, Clone, Default)]
pub(crate) struct CopyFilter {
    /// The platforms to copy; `None` for all platforms.
    pub(crate) platforms: Option<BTreeSet<Platform>>,
    pub(crate) providers_only: bool,
}

impl CopyFilter {
    pub(super) fn excludes_catalog(&self, id: &CatalogId) -> bool {
        self.providers_only && !matches!(id, CatalogId::Provider(_))
    }

    pub(super) fn excludes(&self, file: &PackageFile) -> bool {
        match (&file.platform, &self.platforms) {
            (Some(platform), Some(platforms)) => !platforms.contains(platform),
            (Some(_), None) => false,
            (None, _) => self.providers_only,
        }
    }

    /// The part of `catalog` that passes the filter, and whose packages are available. A release
    /// from `provender publish` that is left out keeps its version number reserved.
    pub(super) fn select(
        &self,
        catalog: &Catalog,
        is_available: impl Fn(&PackageFile) -> bool,
    ) -> Catalog {
        let is_excluded = self.excludes_catalog(&catalog.id);
        let is_taken = |file: &PackageFile| !self.excludes(file) && is_available(file);

        let mut selected = outgoing(catalog, Timestamp::now(), |entry| {
            !is_excluded && entry.retain_packages(&catalog.id, is_taken)
        });

        for entry in catalog.entries().filter(|entry| entry.is_own_release(&catalog.id)) {
            selected.reserve(entry);
        }
        selected
    }
}
