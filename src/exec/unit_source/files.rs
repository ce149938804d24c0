//! Finds and classifies the files in which a download differs. All functions block.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::LOCK_FILE_NAME;
use provender_configuration::{
    COPY_MANIFEST_FILE, GenerateEffect, ModuleWalk, SOURCE_VERSION_FILE, STATE_FILE, data_dir,
    has_configuration, is_configuration_file,
};
use provender_foundation::address::PackageSubdir;
use provender_foundation::archive::{FileChanges, FileList, HiddenFiles, ModuleHashError};
use provender_foundation::fs;
use provender_packages::context::RunContext;

use crate::unit_source::decision::{FileChange, FileDifference, FileKind, FileOrigin};
use crate::unit_source::expected::ExpectedSource;
use crate::unit_source::repair::DEFAULT_DATA_DIR;
use crate::working_dir::plain_root;

/// The files of Terragrunt and of this program that the tool does not read.
const MARKER_FILES: [&str; 5] = [
    SOURCE_VERSION_FILE,
    COPY_MANIFEST_FILE,
    ".terragrunt-init-required",
    ".tgmanifest",
    ".provender-source.json",
];

/// The ends of the names of variable files that the tool loads from the module's directory.
const VARIABLE_SUFFIXES: [&str; 2] = [".auto.tfvars", "/terraform.tfvars"];
/// The same for tests, which may also be in a subdirectory.
const TEST_SUFFIXES: [&str; 2] = [".tftest", ".tofutest"];

/// Compares Terragrunt's download of a unit's source with the locked package, allowing for the
/// files that Terragrunt and the tool write there.
pub(super) struct UnitDownloadDiffer<'d> {
    pub(super) dir: &'d Path,
    /// The module's directory in `dir`, as the source names it.
    subdir: PackageSubdir,
    /// The same directory as a canonical path.
    pub(super) module_dir: PathBuf,
    pub(super) data_dir: PathBuf,
    source: &'d ExpectedSource<'d>,
    /// The modules that the tool loads; `None` if every module in the download counts as loaded.
    loaded: Option<LoadedModules>,
}

impl<'d> UnitDownloadDiffer<'d> {
    /// The tool runs in `working_dir`, or else in the module's directory.
    pub(super) fn new(expected: &'d ExpectedSource<'d>, working_dir: Option<&Path>) -> Self {
        let ExpectedSource { context, call, .. } = expected;
        let dir = &expected.downloaded.dir;

        let subdir = call.source.directory().unwrap_or_else(|_| PackageSubdir::root());
        let module_dir = expected.module_dir();

        Self {
            dir,
            subdir,
            data_dir: fs::normalize_path(&module_dir.join(data_dir(context.environment))),
            source: expected,
            loaded: LoadedModules::read(context, working_dir.unwrap_or(&module_dir)),
            module_dir,
        }
    }

    /// The files of the locked package, if the download has exactly these besides known additions.
    pub(super) fn read_package(&self) -> Option<FileList> {
        let is_downloaded = |name: &Path, _is_dir: bool| {
            let path = self.dir.join(name);
            let is_generated = self.effect(&path).is_some();
            !(is_generated || self.is_explained(&path) || self.is_tool_file(&path))
        };

        let locked = self.source.pin.locked()?;
        let files = FileList::read_matching(self.dir, &locked.identity, &is_downloaded);
        files.ok().filter(|files| files.matches(&locked.hash.all))
    }

    /// The directory of the package that Terragrunt downloads, which a registry may name.
    pub(super) fn downloaded_part(&self) -> String {
        let directory = self.source.pin.locked().map_or(&self.subdir, |locked| &locked.directory);
        let parts: Vec<_> = directory.parts().collect();
        let depth = parts.len().saturating_sub(self.subdir.parts().count());
        parts[..depth].join("/")
    }

    /// A fingerprint of the `expected` files, except those that Terragrunt or the tool writes. It
    /// changes with each new download and each edit. `None` if a file is missing.
    pub(super) fn fingerprint(&self, expected: &FileList) -> Option<String> {
        let paths = expected.names().map(|name| self.dir.join(name));
        let paths = paths.filter(|path| !(self.is_explained(path) || self.is_tool_file(path)));

        let fingerprint = fs::fingerprint_paths(paths.chain([self.dir.join(SOURCE_VERSION_FILE)]));
        Some(fingerprint.ok()?.to_string())
    }

    /// Hashes the `expected` files, and lists the others.
    pub(super) fn compare(
        &self,
        expected: &FileList,
    ) -> Result<Vec<FileDifference>, ModuleHashError> {
        let identity = self.source.pin.identity();
        let changes = expected.compare(self.dir, &identity, HiddenFiles::Required)?;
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
                let origin = FileOrigin::Unknown;
                differences.push(FileDifference { name, change, kind, origin });
            }
        }
        differences
    }

    /// The digest of the file `name`; `None` if it is missing or unreadable.
    pub(super) fn digest(&self, name: &str) -> Option<String> {
        Some(fs::sha256_file(&fs::real_path(&self.dir.join(name)).ok()?).ok()?.to_string())
    }

    /// The directories of the configuration files among `names`.
    fn module_dirs(&self, names: impl Iterator<Item = String>) -> BTreeSet<PathBuf> {
        let configuration = names.filter(|name| is_configuration_file(name));
        configuration.filter_map(|name| Some(self.dir.join(name).parent()?.into())).collect()
    }

    /// Whether the nearest of the `modules` above `path` is one that the run does not load.
    fn is_in_other_module(&self, path: &Path, modules: &BTreeSet<PathBuf>) -> bool {
        let Some(loaded) = &self.loaded else { return false };
        if self.is_tool_file(path) || loaded.files.contains(path) {
            return false;
        }

        let mut dirs = path.ancestors().take_while(|dir| !loaded.dirs.contains(*dir));
        dirs.any(|dir| modules.contains(dir))
    }

    fn kind(&self, path: &Path, change: FileChange, modules: &BTreeSet<PathBuf>) -> FileKind {
        let may_be_generated = match self.effect(path) {
            // Terragrunt does not overwrite such a file, so it cannot explain a change to the
            // package.
            Some(GenerateEffect::AddsIfMissing) => change == FileChange::Added,
            Some(GenerateEffect::Replaces | GenerateEffect::Unknown) => true,
            None => false,
        };
        let is_loaded = |dir: &Path| match &self.loaded {
            Some(loaded) => loaded.dirs.contains(dir) || loaded.files.contains(path),
            // If the loaded modules are not known, every module of the package counts, and so does
            // each directory to which the unit adds configuration.
            None => {
                modules.contains(dir)
                    || self.in_unit(dir).is_some_and(|own| has_configuration(&own))
            }
        };
        let is_ascii = || path.strip_prefix(self.dir).is_ok_and(|name| name.as_os_str().is_ascii());

        // The first match wins. A generated file is usually configuration too, but has to be judged
        // as generated.
        if self.is_tool_file(path) {
            FileKind::Tool
        } else if may_be_generated {
            FileKind::Generated
        } else if is_configuration_file(&path.to_string_lossy())
            && path.parent().is_some_and(is_loaded)
        {
            FileKind::Configuration
        } else if self.is_input(path) {
            FileKind::Input
        } else if change == FileChange::Removed && !is_ascii() {
            FileKind::Misspelled
        } else {
            FileKind::Data
        }
    }

    fn is_input(&self, path: &Path) -> bool {
        let text = fs::to_slash_string(path);
        let stem = [".json", ".hcl"].iter().find_map(|end| text.strip_suffix(end)).unwrap_or(&text);
        let has_any = |suffixes: [&str; 2]| suffixes.iter().any(|suffix| stem.ends_with(suffix));

        (has_any(VARIABLE_SUFFIXES) && path.parent() == Some(&self.module_dir))
            || (has_any(TEST_SUFFIXES) && path.starts_with(&self.module_dir))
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
        (path.starts_with(&self.data_dir) && !self.module_dir.starts_with(&self.data_dir))
            || path.starts_with(self.module_dir.join(DEFAULT_DATA_DIR))
    }

    fn effect(&self, path: &Path) -> Option<GenerateEffect> {
        let mut generated = self.source.download.generated.iter();
        let is_at_path = |name: &str| fs::normalize_path(&self.module_dir.join(name)) == path;
        generated.find(|(name, _)| is_at_path(name)).map(|(_, effect)| *effect)
    }

    /// Whether the unit has a file of its own in the place of the download's file `name`.
    pub(super) fn is_in_unit(&self, name: &str) -> bool {
        self.in_unit(&self.dir.join(name)).is_some_and(|own| own.is_file())
    }

    /// The path in the unit that Terragrunt copies to `path`.
    fn in_unit(&self, path: &Path) -> Option<PathBuf> {
        Some(self.source.unit.dir.join(path.strip_prefix(&self.module_dir).ok()?))
    }
}

/// The module in which the tool runs, and the modules that it calls by a local path. All paths are
/// canonical.
#[derive(Default)]
struct LoadedModules {
    dirs: BTreeSet<PathBuf>,
    /// The configuration files of these modules. A symlink may lead to a file outside of `dirs`.
    files: BTreeSet<PathBuf>,
}

impl LoadedModules {
    /// Follows the local calls from `working_dir`. `None` if a call cannot be read, since the tool
    /// may then load any directory. Blocks the thread.
    fn read(context: &RunContext<'_>, working_dir: &Path) -> Option<Self> {
        let root = plain_root(context, working_dir, context.tool_choice());
        let mut walk = ModuleWalk::start(&root, &root.inputs()).ok()?;
        walk.advance();
        if !walk.failures.is_empty() || !walk.unresolved_parts().is_empty() {
            return None;
        }

        let mut loaded = Self::default();
        for module in walk.modules.values() {
            let dir = fs::canonicalize(working_dir.join(&module.dir)).ok()?;
            for file in &module.scan.declarations.files {
                loaded.files.extend(fs::canonicalize(dir.join(file.file_name()?)));
            }
            loaded.dirs.insert(dir);
        }

        Some(loaded)
    }
}
