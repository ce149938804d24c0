//! The files of a download, and the record of its last check. All functions block.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use provender_configuration::lockfile::{LOCK_FILE_NAME, LockedModule};
use provender_configuration::{
    COPY_MANIFEST_FILE, GenerateEffect, SOURCE_VERSION_FILE, STATE_FILE, UnitDownload,
    has_configuration, is_configuration_file,
};
use provender_foundation::address::PackageSubdir;
use provender_foundation::archive::{FileChanges, FileList, HiddenFiles, ModuleHashError};
use provender_foundation::fs::{self, ConfinedPath, Durability};

use crate::exec::unit_source::decision::{FileChange, FileKind};
use crate::exec::unit_source::loaded::LoadedModules;

/// The file with the [`VerificationRecord`]. It is inside the download, so that `--source-update`
/// removes both.
const RECORD_FILE: &str = ".provender-source.json";
const MAX_RECORD_BYTES: u64 = 64 << 20;

/// The files of Terragrunt and of this program that the tool does not read.
const MARKER_FILES: [&str; 5] = [
    SOURCE_VERSION_FILE,
    COPY_MANIFEST_FILE,
    ".terragrunt-init-required",
    ".tgmanifest",
    RECORD_FILE,
];
/// Terragrunt passes the inputs that are `null` in this file.
const NULL_INPUTS_FILE: &str = ".terragrunt-null-vars.auto.tfvars.json";

/// The result of the last successful check of a download, which saves hashing it again. A forged
/// record is harmless: its file list must match the locked hash, and the fingerprint cannot be
/// predicted.
pub(super) struct VerificationRecord {
    /// The files of the package that was locked.
    pub(super) package: FileList,
    /// From [`UnitDownloadDiffer::fingerprint`], if the download had all of these files.
    pub(super) fingerprint: Option<String>,
}

/// A file that differs from the locked package, other than a known copy or output of Terragrunt.
pub(super) struct FileDifference {
    pub(super) name: String,
    pub(super) change: FileChange,
    pub(super) kind: FileKind,
}

/// Compares Terragrunt's download of a unit's source with the locked package, allowing for the
/// files that Terragrunt and the tool write there.
pub(super) struct UnitDownloadDiffer<'d> {
    pub(super) dir: &'d Path,
    /// The module's directory in `dir`, as the source names it.
    pub(super) subdir: PackageSubdir,
    /// The same directory as a canonical path.
    pub(super) module_dir: PathBuf,
    pub(super) data_dir: PathBuf,
    pub(super) unit_dir: &'d Path,
    pub(super) download: &'d UnitDownload,
    pub(super) locked: &'d LockedModule,
    /// The modules that the tool loads; `None` if every module in the download counts as loaded.
    pub(super) loaded: Option<&'d LoadedModules>,
}

impl UnitDownloadDiffer<'_> {
    pub(super) fn read_record(&self) -> Option<VerificationRecord> {
        let bytes = fs::read_capped(self.record_path().checked().ok()?, MAX_RECORD_BYTES).ok()?;
        let (package, fingerprint): (Value, _) = serde_json::from_slice(&bytes).ok()?;

        Some(VerificationRecord {
            package: FileList::from_json(package.to_string().as_bytes())?,
            fingerprint,
        })
    }

    /// Later checks can do without the record, so a failure is only logged.
    pub(super) fn write_record(&self, record: &VerificationRecord) {
        let text = json!([record.package.to_json(), record.fingerprint]).to_string();
        let path = self.record_path();

        if let Err(error) = fs::write_atomically(&path, text.as_bytes(), Durability::Unsynced) {
            tracing::info!("{error}: {}", error.source);
        }
    }

    fn record_path(&self) -> ConfinedPath {
        ConfinedPath::new(self.dir).join(RECORD_FILE)
    }

    /// The files of the locked package, if the download has exactly these besides known additions.
    pub(super) fn read_package(&self) -> Option<FileList> {
        let is_downloaded = |name: &Path, _is_dir: bool| {
            let path = self.dir.join(name);
            let is_generated = self.effect(&path).is_some();
            !(is_generated || self.is_explained(&path) || self.is_tool_file(&path))
        };

        let files = FileList::read_matching(self.dir, &self.locked.identity, &is_downloaded);
        files.ok().filter(|files| files.matches(&self.locked.hash.all))
    }

    /// The files of `package` that the download should have. If a registry names a subdirectory,
    /// Terragrunt downloads only that.
    pub(super) fn downloaded_part(&self, package: &FileList) -> FileList {
        let parts: Vec<_> = self.locked.directory.parts().collect();
        let depth = parts.len().saturating_sub(self.subdir.parts().count());

        package.below(&parts[..depth].join("/"))
    }

    /// A fingerprint of the `expected` files, except those that Terragrunt or the tool writes. It
    /// changes with each new download and each edit. `None` if a file is missing.
    pub(super) fn fingerprint(&self, expected: &FileList) -> Option<String> {
        let paths = expected.names().map(|name| self.dir.join(name));
        let paths = paths.filter(|path| !(self.is_explained(path) || self.is_tool_file(path)));

        let fingerprint = fs::fingerprint_paths(paths.chain([self.dir.join(SOURCE_VERSION_FILE)]));
        Some(format!("{} {}", self.locked.hash.all, fingerprint.ok()?))
    }

    /// Hashes the `expected` files, and lists the others.
    pub(super) fn compare(
        &self,
        expected: &FileList,
    ) -> Result<Vec<FileDifference>, ModuleHashError> {
        let changes = expected.compare(self.dir, &self.locked.identity, HiddenFiles::Required)?;
        Ok(self.classify(changes, expected))
    }

    /// Lists the files that are not `expected`.
    pub(super) fn find_added(&self, expected: &FileList) -> Vec<FileDifference> {
        let added = expected.find_added(self.dir);
        self.classify(FileChanges { added, ..FileChanges::default() }, expected)
    }

    fn classify(&self, changes: FileChanges, expected: &FileList) -> Vec<FileDifference> {
        let modules = self.module_dirs(expected.names());
        let mut all_modules = self.module_dirs(changes.added.iter().cloned());
        all_modules.extend(modules.iter().cloned());

        let FileChanges { changed, removed, added } = changes;
        let all = [
            (FileChange::Changed, changed),
            (FileChange::Removed, removed),
            (FileChange::Added, added),
        ];

        let mut differences = Vec::new();
        for (change, names) in all {
            for name in names {
                let path = self.dir.join(&name);
                if self.is_explained(&path) {
                    continue;
                }

                let kind = if change != FileChange::Changed
                    && self.is_in_other_module(&path, &all_modules)
                {
                    FileKind::OtherModule
                } else {
                    self.kind(&path, change, &modules)
                };
                differences.push(FileDifference { name, change, kind });
            }
        }

        differences
    }

    /// The directories of the configuration files among `names`.
    fn module_dirs(&self, names: impl Iterator<Item = String>) -> BTreeSet<PathBuf> {
        let configuration = names.filter(|name| is_configuration_file(name));
        configuration.filter_map(|name| Some(self.dir.join(name).parent()?.into())).collect()
    }

    /// Whether the nearest of the `modules` above `path` is one that the run does not load.
    fn is_in_other_module(&self, path: &Path, modules: &BTreeSet<PathBuf>) -> bool {
        let Some(loaded) = self.loaded else { return false };
        if self.is_tool_file(path) || loaded.files.contains(path) {
            return false;
        }

        let mut dirs = path.ancestors().take_while(|dir| !loaded.dirs.contains(*dir));
        dirs.any(|dir| modules.contains(dir))
    }

    fn kind(&self, path: &Path, change: FileChange, modules: &BTreeSet<PathBuf>) -> FileKind {
        let may_be_generated = match self.effect(path) {
            Some(GenerateEffect::AddsIfMissing) => change == FileChange::Added,
            Some(GenerateEffect::Replaces | GenerateEffect::Unknown) => true,
            None => false,
        };
        let is_loaded = |dir: &Path| match self.loaded {
            Some(loaded) => loaded.dirs.contains(dir) || loaded.files.contains(path),
            None => {
                modules.contains(dir)
                    || self.in_unit(dir).is_some_and(|own| has_configuration(&own))
            }
        };

        if self.is_tool_file(path) {
            FileKind::Tool
        } else if may_be_generated {
            FileKind::Generated
        } else if !is_configuration_file(&path.to_string_lossy()) {
            FileKind::Data
        } else if !self.download.has_other_edits && path.parent().is_some_and(is_loaded) {
            FileKind::Configuration
        } else {
            FileKind::EditableConfiguration
        }
    }

    /// Whether the file at `path` comes from Terragrunt and not from the download: a marker file, a
    /// generated file, or an exact copy of a file in the unit.
    fn is_explained(&self, path: &Path) -> bool {
        let is_marker = MARKER_FILES.iter().any(|name| path.ends_with(name));
        if is_marker || self.effect(path) == Some(GenerateEffect::Replaces) {
            return !path.is_symlink();
        }

        // Compare the contents and not just the name, because Terragrunt does not copy all files of
        // the unit.
        let digest = |file: &Path| fs::sha256_file(&fs::real_path(file).ok()?).ok();
        let own = self
            .in_unit(path)
            .filter(|own| !self.is_in_data_dir(path) && own.is_file() && path.is_file());
        own.and_then(|own| digest(&own)).is_some_and(|own| digest(path) == Some(own))
    }

    fn is_tool_file(&self, path: &Path) -> bool {
        let Ok(name) = path.strip_prefix(&self.module_dir) else { return false };
        let name = name.to_string_lossy();

        let is_state = name.starts_with(STATE_FILE) && !is_configuration_file(&name);
        is_state || name == LOCK_FILE_NAME || self.is_in_data_dir(path)
    }

    fn is_in_data_dir(&self, path: &Path) -> bool {
        path.starts_with(&self.data_dir) && !self.module_dir.starts_with(&self.data_dir)
    }

    fn effect(&self, path: &Path) -> Option<GenerateEffect> {
        if path == self.module_dir.join(NULL_INPUTS_FILE) {
            return Some(GenerateEffect::Unknown);
        }

        let mut generated = self.download.generated.iter();
        let is_at_path = |name: &str| fs::normalize_path(&self.module_dir.join(name)) == path;
        generated.find(|(name, _)| is_at_path(name)).map(|(_, effect)| *effect)
    }

    /// Whether the unit has a file of its own in the place of the download's file `name`.
    pub(super) fn is_in_unit(&self, name: &str) -> bool {
        self.in_unit(&self.dir.join(name)).is_some_and(|own| own.is_file())
    }

    /// The path in the unit that Terragrunt copies to `path`.
    fn in_unit(&self, path: &Path) -> Option<PathBuf> {
        Some(self.unit_dir.join(path.strip_prefix(&self.module_dir).ok()?))
    }
}
