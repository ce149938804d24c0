//! The names of all files that a mirror has of one provider. One listing answers several questions.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::fs::FileTree;
use crate::hash::Sha256Digest;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::index_files::IndexFileSubject;
use crate::mirror::store::layout::MirrorLayout;
use crate::version::Version;

/// A record's version, platform and digest.
pub(crate) type CatalogEntryKey = (Version, Platform, Sha256Digest);

pub(crate) struct ProviderFiles<'a> {
    addr: &'a ProviderAddr,
    /// Relative to the mirror's root, sorted.
    paths: Vec<PathBuf>,
}

impl<'a> ProviderFiles<'a> {
    pub(crate) fn list(tree: &dyn FileTree, addr: &'a ProviderAddr) -> Result<Self, MirrorError> {
        let layout = MirrorLayout::new("");
        let dirs = BTreeSet::from(
            [layout.provider_dir(addr), layout.network_dir(addr)]
                .map(|dir| dir.unchecked().to_owned()),
        );
        let mut paths = Vec::new();
        for dir in dirs {
            paths.extend(tree.files(&dir)?);
        }
        // Comparing the components of paths takes much longer.
        paths.sort_unstable_by(|a, b| a.as_os_str().cmp(b.as_os_str()));
        Ok(Self { addr, paths })
    }

    /// Only what is known of one version.
    pub(crate) fn list_version(
        tree: &dyn FileTree,
        addr: &'a ProviderAddr,
        version: &Version,
    ) -> Result<Self, MirrorError> {
        let paths =
            tree.files(MirrorLayout::new("").version_catalog_dir(addr, version).unchecked())?;
        Ok(Self { addr, paths })
    }

    pub(crate) fn catalog_entries(&self) -> impl Iterator<Item = (&Path, CatalogEntryKey)> {
        let dir = MirrorLayout::new("").catalog_dir(self.addr);
        self.paths.iter().filter_map(move |path| {
            let below = path.strip_prefix(dir.unchecked()).ok()?;
            Some((path.as_path(), MirrorLayout::parse_catalog_entry_path(below)?))
        })
    }

    /// The archives in their usual places.
    pub(crate) fn archives(&self) -> impl Iterator<Item = PackageId> {
        let layout = MirrorLayout::new("");
        self.names().filter_map(move |(path, name)| {
            let (version, platform) = MirrorLayout::parse_archive_name(self.addr, name)?;
            let id = PackageId { addr: self.addr.clone(), version, platform };
            (*layout.archive(&id).unchecked() == *path).then_some(id)
        })
    }

    /// The views that exist, current or not.
    pub(crate) fn index_files(&self) -> HashSet<&Path> {
        let paths = self.paths.iter().map(PathBuf::as_path);
        paths.filter(|path| IndexFileSubject::from_path(self.addr, path).is_some()).collect()
    }

    fn names(&self) -> impl Iterator<Item = (&Path, &str)> {
        self.paths.iter().filter_map(|path| Some((path.as_path(), path.file_name()?.to_str()?)))
    }
}
