//! The modules in a mirror, found by name: versions in the static registry, repositories,
//! archives and redirects.
//!
//! Hostile input: the mirror may be shared. Links are not followed. Only names that parse count;
//! everything else is reported as stray.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{Hostname, ModuleAddr, Tool};
use crate::fs::{DiskError, FileTree, TargetKind, TreeEntry, TreeEntryKind};
use crate::hash::Sha256Digest;
use crate::mirror::package_path::{ARCHIVE_SUFFIX, MirrorPackagePath};
use crate::mirror::store::layout::YANKED_DIR;
use crate::mirror::store::module_mirror::{
    ARCHIVE_NAME, CATALOG_ENTRY_NAME, CATALOG_ENTRY_SUFFIX, DIRECTORIES, DOWNLOAD_NAME,
    ModuleMirror, VERSIONS_NAME,
};
use crate::version::ModuleVersion;

/// The maximum depth of paths to repositories and archives.
const MAX_DEPTH: usize = 64;

/// All paths are relative to the mirror's root.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ModuleInventory {
    /// The versions of modules with their directories.
    pub modules: Vec<(ModuleAddr, ModuleVersion, PathBuf)>,
    /// The modules with their lists of versions. A module may have no version.
    pub lists: Vec<(ModuleAddr, PathBuf)>,
    /// The modules with notes about versions that clients do not see.
    pub yanked: BTreeSet<ModuleAddr>,
    pub repositories: Vec<(MirrorPackagePath, PathBuf)>,
    /// Archives and redirects. A place may have only evidence or only a file.
    pub archives: Vec<(MirrorPackagePath, PathBuf)>,
    /// Unexpected files and directories.
    pub stray: Vec<PathBuf>,
}

impl ModuleInventory {
    /// Lists the modules in `mirror`. Blocks.
    pub fn read(mirror: &ModuleMirror) -> Result<Self, DiskError> {
        let mut inventory = Self::default();
        let tree = &**mirror.tree();
        for dir in directories(tree)? {
            if !dir.is_directory() {
                inventory.stray.push(dir.path);
            } else if dir.path == mirror.registry_dir() {
                inventory.take_registry(tree, &dir)?;
            } else if dir.path == mirror.repositories_dir() {
                inventory.take_repositories(tree, &dir, &mut Vec::new())?;
            } else {
                inventory.take_archives(tree, &dir)?;
            }
        }
        Ok(inventory)
    }

    /// Lists only which modules of registries are in `mirror`. Blocks.
    pub fn addresses(mirror: &ModuleMirror) -> Result<BTreeSet<ModuleAddr>, DiskError> {
        let (mut addresses, tree) = (BTreeSet::new(), &**mirror.tree());
        let mut registry = directories(tree)?;
        registry.retain(|dir| dir.is_directory() && dir.path == mirror.registry_dir());
        for dir in registry {
            each_module(tree, &dir, &mut Vec::new(), &mut |addr, _| {
                addresses.extend(addr);
                Ok(())
            })?;
        }
        Ok(addresses)
    }

    pub fn is_empty(&self) -> bool {
        self.modules.is_empty() && self.repositories.is_empty() && self.archives.is_empty()
    }

    fn take_registry(&mut self, tree: &dyn FileTree, dir: &TreeEntry) -> Result<(), DiskError> {
        each_module(tree, dir, &mut Vec::new(), &mut |addr, entry| {
            if let Some(addr) = addr {
                return self.take_module(tree, &addr, &entry);
            }
            self.stray.push(entry.path);
            Ok(())
        })
    }

    fn take_module(
        &mut self,
        tree: &dyn FileTree,
        addr: &ModuleAddr,
        dir: &TreeEntry,
    ) -> Result<(), DiskError> {
        self.lists.push((addr.clone(), dir.path.join(VERSIONS_NAME)));
        for entry in entries(tree, dir)? {
            match parse_version_dir(&entry.name).filter(|_| entry.is_directory()) {
                Some(version) => {
                    self.take_version(tree, &entry)?;
                    self.modules.push((addr.clone(), version, entry.path));
                }
                None if entry.name == VERSIONS_NAME => {}
                None if entry.name == YANKED_DIR && entry.is_directory() => {
                    self.add_yanked(tree, addr, &entry)?;
                }
                None => self.stray.push(entry.path),
            }
        }
        Ok(())
    }

    fn take_version(&mut self, tree: &dyn FileTree, dir: &TreeEntry) -> Result<(), DiskError> {
        let names = [ARCHIVE_NAME, DOWNLOAD_NAME, CATALOG_ENTRY_NAME];
        let files = entries(tree, dir)?.into_iter();
        let others = files.filter(|file| !names.contains(&file.name.as_str()));
        self.stray.extend(others.map(|file| file.path));
        Ok(())
    }

    /// Lists `VERSION.json`, which says why a version is hidden, and the directories `VERSION`.
    fn add_yanked(
        &mut self,
        tree: &dyn FileTree,
        addr: &ModuleAddr,
        dir: &TreeEntry,
    ) -> Result<(), DiskError> {
        let entries = entries(tree, dir)?;
        let notes = entries.iter().filter(|it| it.is_file());
        let notes: BTreeSet<_> = notes.filter_map(|it| parse_yank_marker_name(&it.name)).collect();
        for entry in &entries {
            let version = parse_version_dir(&entry.name).filter(|_| entry.is_directory());
            if version.is_some_and(|version| notes.contains(&version)) {
                self.take_version(tree, entry)?;
            } else if entry.is_file() && parse_yank_marker_name(&entry.name).is_some() {
                self.yanked.insert(addr.clone());
            } else {
                self.stray.push(entry.path.clone());
            }
        }
        Ok(())
    }

    fn take_repositories(
        &mut self,
        tree: &dyn FileTree,
        dir: &TreeEntry,
        above: &mut Vec<String>,
    ) -> Result<(), DiskError> {
        for entry in entries(tree, dir)? {
            let is_repository = !above.is_empty()
                && Path::new(&entry.name).extension().is_some_and(|it| it == "git");
            above.push(entry.name.clone());
            if !entry.is_directory() || above.len() > MAX_DEPTH {
                self.stray.push(entry.path);
            } else if is_repository {
                let path = MirrorPackagePath::from_parts(above.clone());
                self.repositories.push((path, entry.path));
            } else {
                self.take_repositories(tree, &entry, above)?;
            }
            above.pop();
        }
        Ok(())
    }

    /// Lists `HOST/DIGEST.bin` and `HOST/DIGEST.bin.evidence.json`. Either may be missing.
    fn take_archives(&mut self, tree: &dyn FileTree, dir: &TreeEntry) -> Result<(), DiskError> {
        for host in entries(tree, dir)? {
            if !host.is_directory() {
                self.stray.push(host.path);
                continue;
            }
            let mut paths = BTreeSet::new();
            for entry in entries(tree, &host)? {
                let archive = entry.name.strip_suffix(CATALOG_ENTRY_SUFFIX).unwrap_or(&entry.name);
                let digest = archive.strip_suffix(ARCHIVE_SUFFIX).unwrap_or_default();
                if digest.parse::<Sha256Digest>().is_ok() && !is_link(&entry) {
                    paths.insert(archive.to_owned());
                } else {
                    self.stray.push(entry.path);
                }
            }
            self.archives.extend(paths.into_iter().map(|name| {
                let path = host.path.join(&name);
                (MirrorPackagePath::from_parts(vec![host.name.clone(), name]), path)
            }));
        }
        Ok(())
    }
}

/// The directories with modules, and links in their places. In a bucket, a missing one is like an empty one.
fn directories(tree: &dyn FileTree) -> Result<Vec<TreeEntry>, DiskError> {
    let mut found = Vec::new();
    for name in DIRECTORIES {
        let on_disk = tree.local_dir().map(|root| root.join(name).unchecked().symlink_metadata());
        let kind = match on_disk {
            Some(Ok(it)) if it.is_symlink() => {
                TreeEntryKind::Other { target_kind: TargetKind::Missing }
            }
            Some(Ok(it)) if !it.is_dir() => continue,
            Some(Err(_)) => continue,
            Some(Ok(_)) | None => TreeEntryKind::Directory,
        };
        if kind == TreeEntryKind::Directory {
            tree.prefetch(Path::new(name))?;
        }
        found.push(TreeEntry { name: name.to_owned(), path: name.into(), kind });
    }
    Ok(found)
}

/// Calls `take` for each directory `HOST/NAMESPACE/NAME/SYSTEM` below `dir`, and without an address for
/// everything that is not on the way to one.
fn each_module(
    tree: &dyn FileTree,
    dir: &TreeEntry,
    above: &mut Vec<String>,
    take: &mut dyn FnMut(Option<ModuleAddr>, TreeEntry) -> Result<(), DiskError>,
) -> Result<(), DiskError> {
    for entry in entries(tree, dir)? {
        if !entry.is_directory() {
            take(None, entry)?;
            continue;
        }
        above.push(entry.name.clone());
        if let [host, names @ ..] = &above[..]
            && names.len() == 3
        {
            let text = format!("{}/{}", Hostname::lenient_display(host), names.join("/"));
            take(ModuleAddr::parse(&text, Tool::Terraform).ok(), entry)?;
        } else {
            each_module(tree, &entry, above, take)?;
        }
        above.pop();
    }
    Ok(())
}

/// The version whose directory has this name.
pub(crate) fn parse_version_dir(name: &str) -> Option<ModuleVersion> {
    let version = name.parse::<ModuleVersion>().ok();
    version.filter(|version| version.to_string() == name)
}

/// The version that the note with this name is about.
pub(crate) fn parse_yank_marker_name(name: &str) -> Option<ModuleVersion> {
    parse_version_dir(name.strip_suffix(".json")?)
}

/// The sorted entries of a directory without our own temporary files.
fn entries(tree: &dyn FileTree, dir: &TreeEntry) -> Result<Vec<TreeEntry>, DiskError> {
    let mut entries = tree.entries(&dir.path)?;
    entries.retain(|entry| !entry.is_temp_file());
    Ok(entries)
}

fn is_link(entry: &TreeEntry) -> bool {
    !entry.is_file() && !entry.is_directory()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fs::RootedPath;
    use std::fs;
    use std::sync::Arc;

    #[test]
    fn every_file_is_classified_or_stray() {
        let root = tempfile::tempdir().unwrap();
        for file in [
            "modules/h.example/acme/vpc/aws/versions",
            "modules/h.example/acme/vpc/aws/1.0.0/module.zip",
            "modules/h.example/acme/vpc/aws/1.0.0/download",
            "modules/h.example/acme/vpc/aws/1.0.0/evidence.json",
            "modules/h.example/acme/vpc/aws/1.0.0/.provender-x.tmp",
            "modules/h.example/acme/vpc/aws/1.0.0/notes",
            "modules/h.example/acme/vpc/.provender-x.tmp/x.html",
            "modules/h.example/acme/vpc/aws/v1/module.zip",
            "modules/h.example/acme/vpc/aws/withheld/1.1.0.json",
            "modules/h.example/acme/vpc/aws/withheld/1.1.0/module.zip",
            "modules/h.example/acme/vpc/aws/withheld/1.1.0/x.html",
            "modules/h.example/acme/vpc/aws/withheld/1.2.0/module.zip",
            "modules/h.example/acme/vpc/aws/withheld/notes",
            "modules/h.example/acme/vpc/AWS/versions",
            "modules/notes",
            "git/h.example/acme/net.git/HEAD",
            "git/h.example/notes",
            "archives/h.example/DIGEST01.bin",
            "archives/h.example/DIGEST01.bin.evidence.json",
            "archives/h.example/DIGEST02.bin.evidence.json",
            "archives/h.example/x.html",
            "archives/notes",
        ] {
            let path = root.path().join(file.replace("DIGEST", &"0a".repeat(31)));
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        let inventory =
            ModuleInventory::read(&ModuleMirror::new(Arc::new(RootedPath::new(root.path()))))
                .unwrap();
        let stray: Vec<_> = inventory.stray.iter().map(|path| path.to_str().unwrap()).collect();
        assert_eq!(
            stray,
            [
                "modules/h.example/acme/vpc/.provender-x.tmp",
                "modules/h.example/acme/vpc/AWS",
                "modules/h.example/acme/vpc/aws/1.0.0/notes",
                "modules/h.example/acme/vpc/aws/v1",
                "modules/h.example/acme/vpc/aws/withheld/1.1.0/x.html",
                "modules/h.example/acme/vpc/aws/withheld/1.2.0",
                "modules/h.example/acme/vpc/aws/withheld/notes",
                "modules/notes",
                "git/h.example/notes",
                "archives/h.example/x.html",
                "archives/notes",
            ]
        );
        assert_eq!(inventory.modules.len(), 1);
        assert_eq!(inventory.lists.len(), 1);
        let paths = |all: &[(MirrorPackagePath, PathBuf)]| {
            let paths = all.iter().map(|(path, _)| path.to_string());
            paths.collect::<Vec<_>>()
        };
        assert_eq!(paths(&inventory.repositories), ["h.example/acme/net.git"]);
        assert_eq!(inventory.archives.len(), 2);
    }

    #[cfg(unix)]
    #[test]
    fn links_are_stray_and_not_followed() {
        let root = tempfile::tempdir().unwrap();
        for dir in ["modules", "git/h.example", "archives/h.example"] {
            fs::create_dir_all(root.path().join(dir)).unwrap();
            std::os::unix::fs::symlink("/", root.path().join(dir).join("away")).unwrap();
        }
        let inventory =
            ModuleInventory::read(&ModuleMirror::new(Arc::new(RootedPath::new(root.path()))))
                .unwrap();
        assert_eq!(inventory.stray.len(), 3);
        assert!(inventory.is_empty());
        let root = tempfile::tempdir().unwrap();
        for name in ["modules", "git", "archives"] {
            std::os::unix::fs::symlink("/", root.path().join(name)).unwrap();
        }
        let inventory =
            ModuleInventory::read(&ModuleMirror::new(Arc::new(RootedPath::new(root.path()))))
                .unwrap();
        assert_eq!(inventory.stray.len(), 3);
    }
}
