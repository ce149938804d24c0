//! The problems that verification collects for `--fix`.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::hash::PackageHash;

use crate::catalog::{CatalogId, EntryId};
use crate::layout::{MirrorPath, PackageFile};

/// The problems in a mirror that `mirror verify --fix` will try to repair.
#[derive(Debug, Default)]
pub struct Repairs {
    pub(super) catalogs: BTreeMap<CatalogId, Repair>,
    /// The partial downloads that an interrupted `providers mirror` of the tools has left.
    pub(super) partial_downloads: Vec<MirrorPath>,
    /// The packages at our own paths that no catalog, index file or marker explains.
    pub(super) unexplained: Vec<(CatalogId, MirrorPath)>,
}

/// The problems of one catalog. Wrong index files are not recorded, since `--fix` plans them again.
#[derive(Debug, Default)]
pub(super) struct Repair {
    pub(super) missing: Vec<PackageFile>,
    pub(super) damaged: Vec<PackageFile>,
    /// Provider versions whose signature does not verify.
    pub(super) untrusted: BTreeSet<EntryId>,
    /// The computed `h1:` hashes of intact packages whose hash in the catalog is wrong.
    pub(super) hashes: Vec<(PackageFile, PackageHash)>,
}
