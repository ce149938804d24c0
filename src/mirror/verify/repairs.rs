//! The problems that verification collects for `--fix`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_foundation::hash::PackageHash;

use crate::catalog::{CatalogId, EntryId};
use crate::layout::{MirrorPath, PackageFile};

/// The problems in a mirror that `mirror verify --fix` will try to repair.
#[derive(Debug, Default)]
pub struct Repairs {
    pub(super) catalogs: BTreeMap<CatalogId, Repair>,
    /// The files to delete outside of the catalogs' directories.
    pub(super) leftovers: Vec<PathBuf>,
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
    pub(super) leftovers: Vec<MirrorPath>,
}
