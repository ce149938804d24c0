//! Lists every path in a providers directory from which `terraform` and `tofu` may load a package
//! (facts/providers 6.1 to 6.4).
//!
//! Only names are read, and symlinks are not followed. Several names can mean the same package,
//! e.g. `1.0` and `1.0.0`, or `LOCALHOST` and `localhost`; each of them is listed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_foundation::address::{
    Hostname, PackageId, Platform, ProviderAddr, parse_packed_name,
};
use provender_foundation::fs::{ConfinedPath, DiskError, unless_missing};
use provender_foundation::version::Version;

use crate::provider::tree_entry::{TreeEntry, dir_entries};

/// The directories that a mirror has beside its hosts. They hold no providers.
const MIRROR_DIRS: [&str; 4] = ["archives", "catalogs", "git", "modules"];

/// The contents of a providers directory. Paths are relative to it.
#[derive(Debug, Default)]
pub(crate) struct ProvidersDirScan {
    /// The providers that have a directory, even an empty one.
    pub(crate) providers: BTreeSet<ProviderAddr>,
    /// Package directories, symlinks in their place, and archives.
    pub(crate) packages: Vec<(PackageId, PathBuf)>,
    /// Directories of hosts and providers whose names are not valid.
    pub(crate) invalid_dirs: Vec<PathBuf>,
}

impl ProvidersDirScan {
    /// Scans the existing directory `root`. Blocks the thread.
    pub(crate) fn read(root: &ConfinedPath) -> Result<Self, DiskError> {
        let mut scan = Self::default();
        for dir in dir_entries(root, Path::new(""))? {
            if !dir.file_type.is_dir() || MIRROR_DIRS.contains(&dir.name.as_str()) {
                continue;
            }

            match Hostname::lenient_display(&dir.name).parse::<Hostname>() {
                Ok(host) => scan.add_host(root, &host, &dir)?,
                Err(_) => scan.invalid_dirs.push(dir.path),
            }
        }

        Ok(scan)
    }

    fn add_host(
        &mut self,
        root: &ConfinedPath,
        host: &Hostname,
        dir: &TreeEntry,
    ) -> Result<(), DiskError> {
        for namespace in children(root, dir)? {
            for ty in children(root, &namespace)?.into_iter().filter(|ty| ty.file_type.is_dir()) {
                match ProviderAddr::from_parts(host.for_display(), &namespace.name, &ty.name) {
                    Ok(addr) => self.add_provider(root, addr, &ty)?,
                    Err(_) => self.invalid_dirs.push(ty.path),
                }
            }
        }
        Ok(())
    }

    fn add_provider(
        &mut self,
        root: &ConfinedPath,
        addr: ProviderAddr,
        dir: &TreeEntry,
    ) -> Result<(), DiskError> {
        let id = |version, platform| PackageId { addr: addr.clone(), version, platform };
        for entry in children(root, dir)? {
            if let Ok(version) = entry.name.parse::<Version>() {
                for package in children(root, &entry)? {
                    if let Some(platform) = package_platform(&package, &version, addr.ty()) {
                        self.packages.push((id(version.clone(), platform), package.path));
                    }
                }
            } else if let Some((version, platform)) = parse_packed_name(&entry.name, addr.ty())
                && root.unchecked().join(&entry.path).is_file()
            {
                self.packages.push((id(version, platform), entry.path));
            }
        }

        self.providers.insert(addr);
        Ok(())
    }
}

/// The platform of an entry in the directory of `version`, if it is a package. A mirror keeps an
/// archive there if its version has upper-case letters.
fn package_platform(entry: &TreeEntry, version: &Version, ty: &str) -> Option<Platform> {
    if !entry.file_type.is_file() {
        return entry.name.parse().ok();
    }

    let (_, platform) = parse_packed_name(&entry.name, ty)?;
    // `parse_packed_name` lower-cases the version, as the tools do.
    let archive_version: Version = entry.name.split('_').nth(1)?.parse().ok()?;
    let has_upper_case = version.to_string().chars().any(char::is_uppercase);
    (archive_version == *version && has_upper_case).then_some(platform)
}

/// The entries of `dir`; none if it is not a real directory, or if another process has moved it.
fn children(root: &ConfinedPath, dir: &TreeEntry) -> Result<Vec<TreeEntry>, DiskError> {
    if !dir.file_type.is_dir() {
        return Ok(Vec::new());
    }

    Ok(unless_missing(dir_entries(root, &dir.path))?.unwrap_or_default())
}
