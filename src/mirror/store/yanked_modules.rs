//! The versions of modules that a mirror has denied. Like those of
//! [providers](crate::mirror::store::yanked_versions), each has a note, so that every later run hides it.
//!
//! The directory of such a version moves below `yanked`, and back once the version is allowed.
//!
//! Others may be able to write to the mirror. Attacks and answers:
//! - *Another package beside a note*, for `mirror` to publish it: an archive comes back only if it has
//!   the recorded digest, and the file `download` is written anew.
//! - *A link in place of a version's directory*: it is removed, not moved;
//! - *A program or a link in such a directory*: only the files of a module come back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::address::ModuleAddr;
use crate::mirror::format::Yanked;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::layout::YANKED_DIR;
use crate::mirror::store::mirror_store::{MirrorLock, PresentCheck};
use crate::mirror::store::module_inventory::{parse_version_dir, parse_yank_marker_name};
use crate::mirror::store::module_mirror::{ARCHIVE_NAME, CATALOG_ENTRY_NAME, ModuleMirror};
use crate::version::ModuleVersion;

/// The reasons by version.
pub(crate) type YankedModules = BTreeMap<ModuleVersion, Yanked>;

impl ModuleMirror {
    fn yanked_dir(&self, addr: &ModuleAddr) -> PathBuf {
        self.module_dir(addr).join(YANKED_DIR)
    }

    fn yank_marker(&self, addr: &ModuleAddr, version: &ModuleVersion) -> PathBuf {
        self.yanked_dir(addr).join(format!("{version}.json"))
    }

    /// Whether there may be notes about a module. Blocks.
    pub fn has_yank_markers(&self, addr: &ModuleAddr) -> bool {
        !self.tree().entries(&self.yanked_dir(addr)).is_ok_and(|notes| notes.is_empty())
    }

    /// Why a version is denied, if it is. `prune` keeps modules, so other notes do not count. Blocks.
    pub fn denial(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Yanked>, MirrorError> {
        let note = self.document(&self.yank_marker(addr, version), Yanked::parse)?;
        Ok(note.filter(Yanked::is_denied))
    }

    /// The denied versions of a module. Blocks.
    pub fn yanked(&self, addr: &ModuleAddr) -> Result<YankedModules, MirrorError> {
        let mut yanked = YankedModules::new();
        let notes = self.tree().entries(&self.yanked_dir(addr))?;
        for version in notes.iter().filter_map(|it| parse_yank_marker_name(&it.name)) {
            let denial = self.denial(addr, &version)?;
            yanked.extend(denial.map(|reason| (version, reason)));
        }
        Ok(yanked)
    }

    /// The versions that clients can get. Blocks.
    pub fn versions(&self, addr: &ModuleAddr) -> Result<BTreeSet<ModuleVersion>, MirrorError> {
        let mut stored = self.stored_versions(addr)?;
        // A download that failed leaves an empty directory.
        stored.retain(|it| self.has_files_in(&self.version_dir(addr, it)));
        Ok(stored.into_iter().chain(self.listed_versions(addr)?).collect())
    }

    /// The versions that are in the list and have all their files. Blocks.
    pub fn complete_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeSet<ModuleVersion>, MirrorError> {
        let is_there =
            |it: &_| matches!(self.present_module(addr, it, PresentCheck::Size), Ok(Some(_)));
        Ok(self.listed_versions(addr)?.into_iter().filter(is_there).collect())
    }

    /// Other spellings of `version` that clients can get in its place, such as `1.0.0+x`. Blocks.
    pub fn equivalent_versions(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Vec<ModuleVersion>, MirrorError> {
        Ok(self.versions(addr)?.into_iter().filter(|it| it.is_alias_of(version)).collect())
    }

    /// The versions with a directory of their own.
    pub(crate) fn stored_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Vec<ModuleVersion>, MirrorError> {
        let entries = self.tree().entries(&self.module_dir(addr))?;
        Ok(entries.iter().filter_map(|entry| parse_version_dir(&entry.name)).collect())
    }

    /// Notes that a version is denied. Clients see that after [`Self::quarantine`]. Blocks.
    pub fn yank(
        &self,
        _: &MirrorLock,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        reason: &Yanked,
    ) -> Result<(), MirrorError> {
        let note = self.yank_marker(addr, version);
        Ok(self.tree().write(&note, reason.render().as_bytes())?)
    }

    /// Removes the denied versions of a module from its list, and their directories from the registry.
    /// Blocks.
    pub fn quarantine(&self, _: &MirrorLock, addr: &ModuleAddr) -> Result<(), MirrorError> {
        let yanked = self.yanked(addr)?;
        let mut listed = self.listed_versions(addr)?;
        let before = listed.len();
        listed.retain(|version| !yanked.contains_key(version));
        if listed.len() < before {
            self.write_list(addr, listed)?;
        }
        for version in yanked.keys() {
            let (usual, away) = (self.version_dir(addr, version), self.away(addr, version));
            // What was put away first is what the mirror knew.
            if self.has_files_in(&usual) && !self.has_files_in(&away) {
                self.tree().rename(&usual, &away)?;
            } else {
                self.tree().remove(&usual)?;
            }
        }
        Ok(())
    }

    /// Makes a denied version available again. Returns whether clients can get it. Blocks.
    pub fn restore(
        &self,
        lock: &MirrorLock,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<bool, MirrorError> {
        let (usual, away) = (self.version_dir(addr, version), self.away(addr, version));
        let (catalog_entry, archive) = (away.join(CATALOG_ENTRY_NAME), away.join(ARCHIVE_NAME));
        if self.present(&catalog_entry, &archive, PresentCheck::Bytes)?.is_none() {
            self.tree().remove(&archive)?;
        }
        for name in [ARCHIVE_NAME, CATALOG_ENTRY_NAME] {
            if self.tree().size(&away.join(name))?.is_some() {
                self.tree().rename(&away.join(name), &usual.join(name))?;
            }
        }
        let (catalog_entry, archive) = (usual.join(CATALOG_ENTRY_NAME), usual.join(ARCHIVE_NAME));
        let is_verified = self.present(&catalog_entry, &archive, PresentCheck::Bytes)?.is_some();
        if is_verified {
            self.regenerate(lock, &usual)?;
        }
        self.tree().remove(&away)?;
        self.tree().remove(&self.yank_marker(addr, version))?;
        if is_verified {
            self.add_to_version_list(lock, addr, version)?;
        }
        Ok(is_verified)
    }

    /// Where the directory of a version is while the version is denied.
    fn away(&self, addr: &ModuleAddr, version: &ModuleVersion) -> PathBuf {
        self.yanked_dir(addr).join(version.to_string())
    }

    /// Whether there is a directory with files, not a link. Blocks.
    pub fn has_files_in(&self, dir: &Path) -> bool {
        self.tree().entries(dir).is_ok_and(|files| !files.is_empty())
    }
}
