//! The versions of modules that a mirror has denied. Like those of
//! [providers](super::withheld_versions), each has a note, so that every later run hides it.
//!
//! The directory of such a version moves below `withheld`, and back once the version is allowed.
//!
//! Others may be able to write to the mirror. Attacks and answers:
//! - *Another package beside a note*, for `mirror` to publish it: an archive comes back only if it has
//!   the recorded digest, and the file `download` is written anew.
//! - *A link in place of a version's directory*: it is removed, not moved;
//! - *A program or a link in such a directory*: only the files of a module come back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::address::ModuleAddr;
use crate::document::Withheld;
use crate::store::mirror_layout::WITHHELD_DIR;
use crate::store::module_inventory::{version_named, withheld_version};
use crate::store::module_mirror::{ARCHIVE_NAME, EVIDENCE_NAME};
use crate::store::{MirrorError, MirrorLock, ModuleMirror, PresentCheck};
use crate::version::ModuleVersion;

/// The reasons by version.
pub type WithheldModules = BTreeMap<ModuleVersion, Withheld>;

impl ModuleMirror {
    fn withheld_dir(&self, addr: &ModuleAddr) -> PathBuf {
        self.module_dir(addr).join(WITHHELD_DIR)
    }

    fn withheld_note(&self, addr: &ModuleAddr, version: &ModuleVersion) -> PathBuf {
        self.withheld_dir(addr).join(format!("{version}.json"))
    }

    /// Whether there may be notes about a module. Blocks.
    pub fn has_notes(&self, addr: &ModuleAddr) -> bool {
        !self.tree().entries(&self.withheld_dir(addr)).is_ok_and(|notes| notes.is_empty())
    }

    /// Why a version is denied, if it is. `prune` keeps modules, so other notes do not count. Blocks.
    pub fn denial(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Option<Withheld>, MirrorError> {
        let note = self.document(&self.withheld_note(addr, version), Withheld::parse)?;
        Ok(note.filter(Withheld::is_denied))
    }

    /// The denied versions of a module. Blocks.
    pub fn withheld(&self, addr: &ModuleAddr) -> Result<WithheldModules, MirrorError> {
        let mut withheld = WithheldModules::new();
        let notes = self.tree().entries(&self.withheld_dir(addr))?;
        for version in notes.iter().filter_map(|it| withheld_version(&it.name)) {
            let denial = self.denial(addr, &version)?;
            withheld.extend(denial.map(|reason| (version, reason)));
        }
        Ok(withheld)
    }

    /// The versions that clients can get. Blocks.
    pub fn versions(&self, addr: &ModuleAddr) -> Result<BTreeSet<ModuleVersion>, MirrorError> {
        let mut stored = self.stored_versions(addr)?;
        // A download that failed leaves an empty directory.
        stored.retain(|it| self.has_files_in(&self.version_dir(addr, it)));
        Ok(stored.into_iter().chain(self.listed(addr)?).collect())
    }

    /// The versions that are in the list and have all their files. Blocks.
    pub fn complete_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<BTreeSet<ModuleVersion>, MirrorError> {
        let is_there =
            |it: &_| matches!(self.present_module(addr, it, PresentCheck::Size), Ok(Some(_)));
        Ok(self.listed(addr)?.into_iter().filter(is_there).collect())
    }

    /// Other spellings of `version` that clients can get in its place, such as `1.0.0+x`. Blocks.
    pub fn twins(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<Vec<ModuleVersion>, MirrorError> {
        Ok(self.versions(addr)?.into_iter().filter(|it| it.is_twin_of(version)).collect())
    }

    /// The versions with a directory of their own.
    pub(super) fn stored_versions(
        &self,
        addr: &ModuleAddr,
    ) -> Result<Vec<ModuleVersion>, MirrorError> {
        let entries = self.tree().entries(&self.module_dir(addr))?;
        Ok(entries.iter().filter_map(|entry| version_named(&entry.name)).collect())
    }

    /// Notes that a version is denied. Clients see that after [`Self::put_away`]. Blocks.
    pub fn withhold(
        &self,
        _: &MirrorLock,
        addr: &ModuleAddr,
        version: &ModuleVersion,
        reason: &Withheld,
    ) -> Result<(), MirrorError> {
        let note = self.withheld_note(addr, version);
        Ok(self.tree().write(&note, reason.render().as_bytes())?)
    }

    /// Removes the denied versions of a module from its list, and their directories from the registry.
    /// Blocks.
    pub fn put_away(&self, _: &MirrorLock, addr: &ModuleAddr) -> Result<(), MirrorError> {
        let withheld = self.withheld(addr)?;
        let mut listed = self.listed(addr)?;
        let before = listed.len();
        listed.retain(|version| !withheld.contains_key(version));
        if listed.len() < before {
            self.write_list(addr, listed)?;
        }
        for version in withheld.keys() {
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
    pub fn release(
        &self,
        lock: &MirrorLock,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<bool, MirrorError> {
        let (usual, away) = (self.version_dir(addr, version), self.away(addr, version));
        let (evidence, archive) = (away.join(EVIDENCE_NAME), away.join(ARCHIVE_NAME));
        if self.present(&evidence, &archive, PresentCheck::Bytes)?.is_none() {
            self.tree().remove(&archive)?;
        }
        for name in [ARCHIVE_NAME, EVIDENCE_NAME] {
            if self.tree().size(&away.join(name))?.is_some() {
                self.tree().rename(&away.join(name), &usual.join(name))?;
            }
        }
        let (evidence, archive) = (usual.join(EVIDENCE_NAME), usual.join(ARCHIVE_NAME));
        let is_proved = self.present(&evidence, &archive, PresentCheck::Bytes)?.is_some();
        if is_proved {
            self.restate(lock, &usual)?;
        }
        self.tree().remove(&away)?;
        self.tree().remove(&self.withheld_note(addr, version))?;
        if is_proved {
            self.list_module(lock, addr, version)?;
        }
        Ok(is_proved)
    }

    /// Where the directory of a version is while the version is denied.
    fn away(&self, addr: &ModuleAddr, version: &ModuleVersion) -> PathBuf {
        self.withheld_dir(addr).join(version.to_string())
    }

    /// Whether there is a directory with files, not a link. Blocks.
    pub fn has_files_in(&self, dir: &Path) -> bool {
        self.tree().entries(dir).is_ok_and(|files| !files.is_empty())
    }
}
