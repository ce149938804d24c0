//! Finds the packages of one provider in a filesystem mirror (facts/providers 6.1 to 6.5).
//!
//! Hostile input: the mirror may be shared with others. Names are normalised before they are
//! compared, and only names that parse as a version and a platform count. Links are not followed,
//! so that a search cannot leave the mirror or loop. As in `terraform` and `tofu`, the mirror's
//! root and the packages themselves may be links.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use crate::address::{Hostname, Platform, ProviderAddr, parse_packed_name};
use crate::fs::{DiskError, FileTree, MirrorProtocol, RootedPath, TargetKind, TreeEntry, TreeFile};
use crate::version::Version;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LocalPackage {
    pub(crate) version: Version,
    pub(crate) platform: Platform,
    pub(crate) layout: LocalLayout,
}

/// The layout in which a package is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LocalLayout {
    Packed(TreeFile),
    /// A directory with the package's files.
    Unpacked(PathBuf),
}

/// All packages of `addr` in a mirror, in the order in which `terraform` and `tofu` find them.
/// Blocks.
pub(crate) fn find_packages(
    tree: &Arc<dyn FileTree>,
    addr: &ProviderAddr,
) -> Result<Vec<LocalPackage>, DiskError> {
    if tree.protocol() == MirrorProtocol::Oci {
        // Each provider has a repository, and nothing lists those that others have made.
        let host = addr.hostname().for_display();
        let dir = Path::new(host).join(addr.namespace()).join(addr.ty());
        return list_provider_packages(tree, &dir, addr.ty());
    }
    let tree = resolve_root(tree)?;
    let host = |name: &str| name.parse::<Hostname>().is_ok_and(|host| host == *addr.hostname());
    let namespace = |host: &str, name: &str| {
        ProviderAddr::from_parts(host, name, addr.ty()).is_ok_and(|parsed| parsed == *addr)
    };
    let mut packages = Vec::new();
    for host in matching_dirs(&*tree, Path::new(""), host)? {
        for dir in matching_dirs(&*tree, &host.path, |name| namespace(&host.name, name))? {
            let is_type = |name: &str| {
                ProviderAddr::from_parts(&host.name, &dir.name, name)
                    .is_ok_and(|parsed| parsed == *addr)
            };
            for dir in matching_dirs(&*tree, &dir.path, is_type)? {
                tree.prefetch(&dir.path)?;
                packages.extend(list_provider_packages(&tree, &dir.path, addr.ty())?);
            }
        }
    }
    Ok(packages)
}

/// Resolves the root of a directory, which may be a link.
fn resolve_root(tree: &Arc<dyn FileTree>) -> Result<Arc<dyn FileTree>, DiskError> {
    let Some(root) = tree.local_dir() else {
        return Ok(Arc::clone(tree));
    };
    let resolved = real_path(root.unchecked())
        .map_err(DiskError::wrap("search the filesystem mirror", root.unchecked()))?;
    Ok(Arc::new(RootedPath::new(resolved)))
}

fn real_path(root: &Path) -> io::Result<PathBuf> {
    if cfg!(windows) {
        // Many programs do not understand the canonical form of Windows paths.
        return fs::metadata(root).map(|_| root.to_owned());
    }
    fs::canonicalize(root)
}

/// The packages in a provider's directory, in both layouts.
fn list_provider_packages(
    tree: &Arc<dyn FileTree>,
    dir: &Path,
    ty: &str,
) -> Result<Vec<LocalPackage>, DiskError> {
    let mut packages = Vec::new();
    for entry in tree.entries(dir)? {
        if entry.is_directory() {
            if let Ok(version) = entry.name.parse::<Version>() {
                packages.extend(list_version_packages(tree, &entry.path, &version, ty)?);
            }
        } else if let Some((version, platform)) = parse_packed_name(&entry.name, ty)
            && entry.target() == TargetKind::File
        {
            let layout = LocalLayout::Packed(TreeFile::new(Arc::clone(tree), entry.path));
            packages.push(LocalPackage { version, platform, layout });
        }
    }
    Ok(packages)
}

/// The `OS_ARCH` directories of a version. Links to directories count, too. In a bucket, where no
/// tool finds them, these are the archives that our own mirrors keep there.
fn list_version_packages(
    tree: &Arc<dyn FileTree>,
    dir: &Path,
    version: &Version,
    ty: &str,
) -> Result<Vec<LocalPackage>, DiskError> {
    let unpacked = |root: &RootedPath, entry: &TreeEntry| {
        let is_package = entry.target() == TargetKind::Directory;
        let platform = entry.name.parse().ok().filter(|_| is_package)?;
        Some((platform, LocalLayout::Unpacked(root.join(&entry.path).unchecked().to_owned())))
    };
    let packed = |entry: &TreeEntry| {
        let (_, platform) = parse_packed_name(&entry.name, ty).filter(|_| entry.is_file())?;
        Some((platform, LocalLayout::Packed(TreeFile::new(Arc::clone(tree), &entry.path))))
    };
    let package = |entry: TreeEntry| {
        let candidate = match tree.local_dir() {
            Some(root) => unpacked(root, &entry),
            None => packed(&entry),
        };
        let (platform, layout) = candidate?;
        Some(LocalPackage { version: version.clone(), platform, layout })
    };
    Ok(tree.entries(dir)?.into_iter().filter_map(package).collect())
}

/// The real directories in `dir` whose names match.
fn matching_dirs(
    tree: &dyn FileTree,
    dir: &Path,
    is_match: impl Fn(&str) -> bool,
) -> Result<Vec<TreeEntry>, DiskError> {
    let mut entries = tree.entries(dir)?;
    entries.retain(|entry| is_match(&entry.name) && entry.is_directory());
    Ok(entries)
}
