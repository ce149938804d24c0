//! Finds the data directory in which a wrapper has let the tool install its modules. The shim cannot
//! see a `TF_DATA_DIR` that the wrapper sets.
//!
//! `init` and `get` always write `modules.json` anew. So the shim appends some white space to each
//! such file before the wrapper starts, and looks afterwards for the one that has lost it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use tempfile::{NamedTempFile, TempPath};

use provender_configuration::{RootModule, has_configuration};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability};
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_packages::module::ModulesDir;

/// The file in the shim's own data directory that lists where wrappers have let the tool install: one
/// path in each line, relative to the root module.
const RECORD_FILE: &str = "provender-wrapper";

/// The line of the record that stands for a directory which the last `init` has not found.
const NOT_FOUND: &str = "?";

pub(super) const DATA_DIR_HINT: &str =
    "if the wrapper sets `TF_DATA_DIR`, set that variable before `exec`";

/// The `modules.json` files of a root module before a wrapper starts.
pub(super) struct WrapperWatch {
    /// The content of each file, by its data directory.
    manifests: BTreeMap<ConfinedPath, Vec<u8>>,
    /// A file that another shim removes. If the wrapper calls one, that checks the modules itself.
    pub(super) unused_marker: TempPath,
}

/// Where the tool has installed the modules.
pub(super) enum UsedDataDir {
    /// In the shim's own directory, or in one that another shim has checked.
    Known,
    /// In the data directory of this root module.
    Other(Box<RootModule>),
    NotFound,
}

impl WrapperWatch {
    /// Marks the manifests of `root`. Blocks the thread.
    pub(super) fn start(root: &RootModule, temp_dir: &Path) -> Result<Self, DiskError> {
        // Each process has its own mark, so that it does not restore the mark of another `init`.
        let mark = format!("\n{:b}\n", std::process::id()).replace('0', " ").replace('1', "\t");
        let recorded = WrapperRecord::read(root).dirs;

        let mut manifests = BTreeMap::new();
        for dir in candidates(root) {
            let Some(mut content) = read_manifest(&dir) else { continue };

            // Any other file of that name, such as a test's fixture, is not ours to change.
            let is_ours =
                dir == root.data_dir || recorded.contains(&dir) || spelling(root, &dir).is_some();
            if is_ours && append(&manifest_path(&dir), &mark).is_ok() {
                content.extend(mark.as_bytes());
            }
            manifests.insert(dir, content);
        }

        let marker = NamedTempFile::with_prefix_in("provender-", temp_dir);
        let marker = marker.map_err(DiskError::wrap("write", temp_dir))?;
        Ok(Self { manifests, unused_marker: marker.into_temp_path() })
    }

    /// Finds the directory whose manifest is new. Blocks the thread.
    pub(super) fn finish(self, root: &RootModule) -> UsedDataDir {
        let has_called_shim = self.unused_marker.close().is_err();
        let is_written = |dir: &ConfinedPath| {
            let before = self.manifests.get(dir);
            read_manifest(dir).is_some_and(|now| before.is_none_or(|old| !now.starts_with(old)))
        };

        match candidates(root).into_iter().find(is_written) {
            Some(dir) if dir == root.data_dir => UsedDataDir::Known,
            Some(dir) => UsedDataDir::Other(Box::new(with_data_dir(root, dir))),
            None if has_called_shim => UsedDataDir::Known,
            None => UsedDataDir::NotFound,
        }
    }
}

/// The data directories that wrappers have used for a root module, for the check before a plan. A
/// wrapper may have one for each environment.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct WrapperRecord {
    /// Those that still exist.
    pub(super) dirs: BTreeSet<ConfinedPath>,
    /// Whether the last `init` has failed, because its directory was not found.
    pub(super) has_unknown_dir: bool,
}

impl WrapperRecord {
    /// Blocks the thread.
    pub(super) fn read(root: &RootModule) -> Self {
        let record = fs::read_capped(root.data_dir.join(RECORD_FILE).unchecked(), MAX_HCL_BYTES);
        let record = record.unwrap_or_default();

        let text = String::from_utf8_lossy(&record);
        let dirs = text.lines().map(|line| ConfinedPath::new(&root.dir).join(line));
        Self {
            dirs: dirs.filter(|dir| dir.checked().is_ok_and(Path::is_dir)).collect(),
            has_unknown_dir: text.lines().any(|line| line == NOT_FOUND),
        }
    }

    /// Adds the result of an `init` to the record of `root`. Blocks the thread.
    pub(super) fn update(root: &RootModule, used: &UsedDataDir) -> Result<(), DiskError> {
        let old = Self::read(root);
        let mut new =
            Self { has_unknown_dir: matches!(used, UsedDataDir::NotFound), ..old.clone() };
        if let UsedDataDir::Other(other) = used {
            new.dirs.insert(other.data_dir.clone());
        }
        if new == old {
            return Ok(());
        }

        let paths = new.dirs.iter().filter_map(|dir| dir.unchecked().strip_prefix(&root.dir).ok());
        let mut lines: Vec<_> = paths.map(fs::to_slash_string).collect();
        lines.extend(new.has_unknown_dir.then(|| NOT_FOUND.to_owned()));

        let record = root.data_dir.join(RECORD_FILE);
        fs::write_atomically(&record, lines.join("\n").as_bytes(), Durability::Unsynced)
    }
}

/// The error for [`UsedDataDir::NotFound`].
pub(super) fn not_found_error() -> Diagnostic {
    ErrorKind::Local
        .error("cannot find the modules that the wrapper has installed, so they cannot be checked")
        .hint(format!("{DATA_DIR_HINT}, and run `init` again"))
}

/// `root` as the tool sees it if a wrapper gives it the data directory `dir`. Blocks the thread.
pub(super) fn with_data_dir(root: &RootModule, dir: ConfinedPath) -> RootModule {
    let mut other = root.clone();
    other.data_dir_name =
        spelling(root, &dir).unwrap_or_else(|| fs::relative_path(&root.dir, dir.unchecked()));
    other.data_dir = dir;
    other
}

/// How the manifest in `dir` spells that directory; `None` if it has no package of `root` there.
fn spelling(root: &RootModule, dir: &ConfinedPath) -> Option<PathBuf> {
    let mut other = root.clone();
    other.data_dir = dir.clone();
    let manifest = ModulesDir::for_root(&other).read_manifest(root.tool).ok()?;
    let real = fs::canonicalize(dir.unchecked()).ok()?;

    let is_dir =
        |path: &&Path| fs::canonicalize(root.dir.join(path)).is_ok_and(|path| path == real);
    let mut parents =
        manifest.records.values().flat_map(|record| Path::new(&record.dir).ancestors());
    parents.find(is_dir).map(Path::to_owned)
}

/// The shim's own data directory, and the directories up to two levels below the root module.
fn candidates(root: &RootModule) -> Vec<ConfinedPath> {
    // A directory with configuration is another root module, which may run at the same time.
    let below = |dir: &ConfinedPath| -> Vec<ConfinedPath> {
        let names = fs::file_names(dir.unchecked()).unwrap_or_default();
        let dirs = names.iter().map(|name| dir.join(name));
        dirs.filter(|dir| !has_configuration(dir.unchecked())).collect()
    };

    let children = below(&ConfinedPath::new(&root.dir));
    let mut others: Vec<_> = children.iter().flat_map(below).chain(children.clone()).collect();
    others
        .retain(|dir| manifest_path(dir).unchecked().exists() && !is_same_dir(dir, &root.data_dir));
    others.insert(0, root.data_dir.clone());
    others
}

fn is_same_dir(a: &ConfinedPath, b: &ConfinedPath) -> bool {
    fs::canonicalize(a.unchecked()).ok() == fs::canonicalize(b.unchecked()).ok()
}

fn manifest_path(data_dir: &ConfinedPath) -> ConfinedPath {
    data_dir.join("modules").join("modules.json")
}

fn read_manifest(data_dir: &ConfinedPath) -> Option<Vec<u8>> {
    fs::read_capped(manifest_path(data_dir).checked().ok()?, MAX_HCL_BYTES).ok()
}

/// Appends, because a rename could replace what the tool of another environment has just written.
fn append(path: &ConfinedPath, text: &str) -> Result<(), DiskError> {
    let path = path.checked()?;
    let file = OpenOptions::new().append(true).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(DiskError::wrap("write", path))
}
