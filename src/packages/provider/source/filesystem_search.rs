//! Finds the packages of one provider in a filesystem mirror (facts/providers 6.1 to 6.5).
//!
//! Hostile input: the mirror may be shared with others. Names are normalised before they are
//! compared, and only names that parse as a version and a platform count. Links are not followed,
//! so that a search cannot leave the mirror or loop. As in `terraform` and `tofu`, the mirror's
//! root and the packages themselves may be links.

use std::path::{Path, PathBuf};

use provender_foundation::address::{Hostname, Platform, ProviderAddr, parse_packed_name};
use provender_foundation::fs::{ConfinedPath, DiskError};
use provender_foundation::version::Version;

use crate::provider::tree_entry::{TreeEntry, dir_entries};

/// An archive or an unpacked directory of a provider in a filesystem mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalPackage {
    pub version: Version,
    pub platform: Platform,
    pub(crate) layout: LocalLayout,
}

/// The layout in which a package is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LocalLayout {
    Packed(PathBuf),
    /// A directory with the package's files.
    Unpacked(PathBuf),
}

/// All packages of `addr` in a mirror, in the order in which `terraform` and `tofu` find them.
/// Blocks the thread.
pub fn find_packages(root: &Path, addr: &ProviderAddr) -> Result<Vec<LocalPackage>, DiskError> {
    let root = provender_foundation::fs::canonicalize(root)
        .map_err(DiskError::wrap("search the filesystem mirror", root))?;
    let root = &ConfinedPath::new(root);

    let is_host = |name: &str| name.parse::<Hostname>().is_ok_and(|host| host == *addr.hostname());
    let is_namespace = |host: &str, name: &str| {
        ProviderAddr::from_parts(host, name, addr.ty()).is_ok_and(|parsed| parsed == *addr)
    };

    let mut packages = Vec::new();
    for host in matching_dirs(root, Path::new(""), is_host)? {
        for dir in matching_dirs(root, &host.path, |name| is_namespace(&host.name, name))? {
            let is_type = |name: &str| {
                ProviderAddr::from_parts(&host.name, &dir.name, name)
                    .is_ok_and(|parsed| parsed == *addr)
            };
            for dir in matching_dirs(root, &dir.path, is_type)? {
                packages.extend(list_provider_packages(root, &dir.path, addr.ty())?);
            }
        }
    }

    Ok(packages)
}

/// The packages in a provider's directory, in both layouts.
fn list_provider_packages(
    root: &ConfinedPath,
    dir: &Path,
    ty: &str,
) -> Result<Vec<LocalPackage>, DiskError> {
    let mut packages = Vec::new();
    for entry in dir_entries(root, dir)? {
        if entry.is_directory() {
            if let Ok(version) = entry.name.parse::<Version>() {
                packages.extend(list_version_packages(root, &entry.path, &version)?);
            }
        } else if let Some((version, platform)) = parse_packed_name(&entry.name, ty)
            && root.unchecked().join(&entry.path).is_file()
        {
            let layout = LocalLayout::Packed(root.unchecked().join(&entry.path));
            packages.push(LocalPackage { version, platform, layout });
        }
    }

    Ok(packages)
}

/// The `OS_ARCH` directories of a version. Links to directories count, too.
fn list_version_packages(
    root: &ConfinedPath,
    dir: &Path,
    version: &Version,
) -> Result<Vec<LocalPackage>, DiskError> {
    let package = |entry: TreeEntry| {
        let platform = entry.name.parse().ok()?;
        if !root.unchecked().join(&entry.path).is_dir() {
            return None;
        }

        let layout = LocalLayout::Unpacked(root.unchecked().join(&entry.path));
        Some(LocalPackage { version: version.clone(), platform, layout })
    };

    Ok(dir_entries(root, dir)?.into_iter().filter_map(package).collect())
}

/// The real directories in `dir` whose names match.
fn matching_dirs(
    root: &ConfinedPath,
    dir: &Path,
    is_match: impl Fn(&str) -> bool,
) -> Result<Vec<TreeEntry>, DiskError> {
    let mut entries = dir_entries(root, dir)?;
    entries.retain(|entry| is_match(&entry.name) && entry.is_directory());
    Ok(entries)
}
