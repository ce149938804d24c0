//! `.terraform/modules` of a root module, with the module packages and the module manifest.

use std::path::{Path, PathBuf};

use crate::address::{CallKey, ModuleSource, PackageDir, Tool, clean_path};
use crate::config::{OpenCall, RootModule};
use crate::disk::{self, Boundary, DiskError, FileLock, RootedPath};
use crate::document::{MODULES_MANIFEST_NAME, ModuleRecord, ModulesManifest};
use crate::failure::{Diagnostic, ResultExt};
use crate::ops::Reporter;
use crate::ops::blocking::on_blocking_pool;
use crate::source::local_directory;

/// The manifest of several thousand modules has a few hundred kilobytes.
const MANIFEST_CAP: u64 = 64 << 20;

/// How many characters of a digest are in the name of a lock file: enough that unrelated runs
/// rarely wait, and few enough to limit the number of files.
const LOCK_NAME_CHARS: usize = 3;

/// The directory with the installed modules of a root module.
pub(in crate::ops) struct ModulesPlace {
    root: PathBuf,
    dir: RootedPath,
    /// Its name in the manifest: relative to the root module, or absolute.
    name: String,
    repository: Boundary,
    tool: Tool,
    /// The directory of this user's lock files.
    locks: Option<PathBuf>,
}

impl ModulesPlace {
    pub(in crate::ops) fn of(root: &RootModule) -> Self {
        let dir = root.data_dir.join("modules");
        let name = dir.unchecked().strip_prefix(&root.dir).unwrap_or(dir.unchecked());
        Self {
            name: clean_path(&disk::with_slashes(name)),
            root: root.dir.clone(),
            tool: root.tool,
            repository: root.repository.clone(),
            dir,
            locks: root.locks_dir.clone(),
        }
    }

    /// Waits until no other process of this user installs modules for this root module, because one
    /// process would copy files that the other replaces. Then removes leftovers of killed runs.
    ///
    /// Processes of different users do not wait for each other, since the lock files are in each
    /// user's data directory. Each package and the manifest are still replaced
    /// atomically, and the last writer wins.
    pub(in crate::ops) async fn lock(&self, reporter: &dyn Reporter) -> Option<FileLock> {
        let locked = self.wait(reporter).await;
        self.remove_leftovers();
        locked
    }

    async fn wait(&self, reporter: &dyn Reporter) -> Option<FileLock> {
        let locks = self.locks.as_ref()?;
        let look = || {
            let (locks, root) = (locks.clone(), self.root.clone());
            move || try_lock(&locks, &root)
        };
        let tell = || reporter.note("waiting for another process that is installing modules here");
        // Writes are atomic even without the lock.
        let locked = disk::when_free(look, tell).await;
        let log = |error: &DiskError| tracing::info!("{error}: {}", error.source);
        locked.inspect_err(log).ok()
    }

    fn remove_leftovers(&self) {
        if self.dir.unchecked().is_dir()
            && let Err(error) = disk::remove_stale_temps(&self.dir)
        {
            tracing::info!("{error}: {}", error.source);
        }
    }

    /// Where the package of a call is installed.
    pub(in crate::ops) fn dir_of(&self, key: &CallKey) -> RootedPath {
        self.dir.join(key.as_str())
    }

    /// The name in the manifest for the directory `subdir` in the package of a call.
    pub(in crate::ops) fn name_of(&self, key: &CallKey, subdir: &PackageDir) -> String {
        clean_path(&format!("{}/{key}/{subdir}", self.name))
    }

    /// The package that contains `dir`, a directory in the manifest, if `dir` is the package's
    /// `subdir`. This is the call's own package, or one that another program put elsewhere.
    pub(in crate::ops) fn package_of(
        &self,
        key: &CallKey,
        dir: &str,
        subdir: &PackageDir,
    ) -> Option<PathBuf> {
        if self.is_own(key, dir) {
            return (dir == self.name_of(key, subdir))
                .then(|| self.dir_of(key).unchecked().to_owned());
        }
        let package = if subdir.is_whole() {
            dir
        } else {
            dir.strip_suffix(subdir.as_str())?.strip_suffix('/')?
        };
        self.repository.resolve(&self.root.join(package)).ok()
    }

    /// Whether `dir`, a directory in the manifest, can belong to a call that is not locked.
    pub(in crate::ops) fn may_be(&self, key: &CallKey, dir: &str, source: &ModuleSource) -> bool {
        let Some(below) = self.below_own(key, dir) else {
            return source.directory().is_ok();
        };
        below.parse().is_ok_and(|it| source.may_be_in(&it) && dir == self.name_of(key, &it))
    }

    /// Whether `dir`, a directory in the manifest, is in the call's own package.
    pub(in crate::ops) fn is_own(&self, key: &CallKey, dir: &str) -> bool {
        self.below_own(key, dir).is_some()
    }

    fn below_own<'d>(&self, key: &CallKey, dir: &'d str) -> Option<&'d str> {
        let below = dir.strip_prefix(&self.name_of(key, &PackageDir::whole()));
        below.filter(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// The call's own package, if it contains `dir`, a directory in the manifest.
    pub(in crate::ops) fn own_package(&self, key: &CallKey, dir: &str) -> Option<PathBuf> {
        self.is_own(key, dir).then(|| self.dir_of(key).unchecked().to_owned())
    }

    /// Whether the manifest's directory for a module from `source` exists. The manifest may be
    /// hostile, so outside the repository and the data directory only the directory that the source
    /// itself names is accepted.
    ///
    /// Only the call's own package may be where `install` puts packages, and only a directory on this disk
    /// may be linked there.
    pub(in crate::ops) fn is_dir(&self, key: &CallKey, dir: &str, source: &str) -> bool {
        let (path, package) = (self.root.join(dir), self.dir_of(key));
        let is_below = |top: &Path| Boundary::of(top).resolve(&path).is_ok();
        let is_in_repository = || {
            let real = self.repository.resolve(&path);
            let way = Boundary::of(&self.root).dir().join(dir);
            real.is_ok_and(|real| [real, way].iter().all(|it| !self.repository.is_replaceable(it)))
        };
        path.is_dir()
            && ((package.exists_without_links()
                && self.is_own(key, dir)
                && is_below(package.unchecked()))
                || (!self.is_own(key, dir) && is_in_repository())
                || local_directory(source, self.tool).is_some_and(|named| is_below(&named)))
    }

    /// Whether a directory in the manifest exists, wherever it is.
    pub(in crate::ops) fn exists(&self, dir: &str) -> bool {
        self.root.join(dir).is_dir()
    }

    /// The record of a call in the manifest, if it matches the call and its directory exists.
    pub(in crate::ops) fn installed<'m>(
        &self,
        manifest: &'m ModulesManifest,
        call: &OpenCall,
    ) -> Option<&'m ModuleRecord> {
        let record = manifest.records.get(&call.key)?;
        let is_served = record.serves(&call.source, call.constraints.as_ref());
        let is_whole = !disk::is_incomplete(self.dir_of(&call.key).unchecked());
        (is_served && is_whole && self.is_dir(&call.key, &record.dir, &record.source))
            .then_some(record)
    }

    fn path(&self) -> RootedPath {
        self.dir.join(MODULES_MANIFEST_NAME)
    }

    /// Reads the module manifest. A missing one is empty.
    pub(in crate::ops) fn read(&self, tool: Tool) -> Result<ModulesManifest, Diagnostic> {
        let path = self.path();
        if !path.is_there()? {
            return Ok(ModulesManifest::default());
        }
        let bytes = disk::read_capped(path.unchecked(), MANIFEST_CAP)?;
        ModulesManifest::parse(&bytes, tool)
            .with_context(|| format!("cannot parse the module manifest `{}`", path.display()))
    }

    /// Creates an empty manifest if only `TF_DATA_DIR` shows that the directory is for packages. Later runs
    /// then recognise it without that variable, even if this one fails.
    pub(in crate::ops) fn mark(&self) -> Result<(), DiskError> {
        if self.name.starts_with(".terraform") || self.path().is_there()? {
            return Ok(());
        }
        disk::write_atomically(&self.path(), ModulesManifest::default().render().as_bytes())
    }

    /// Writes the module manifest if it has changed. A root module without calls gets none, as with
    /// `init`.
    pub(in crate::ops) async fn write(
        &self,
        before: &ModulesManifest,
        after: &ModulesManifest,
    ) -> Result<(), Diagnostic> {
        let is_bare = before.records.is_empty() && after.records.len() <= 1;
        let (path, text) = (self.path(), after.render());
        if is_bare || (before == after && path.unchecked().is_file()) {
            return Ok(());
        }
        on_blocking_pool(move || disk::write_atomically(&path, text.as_bytes())).await?;
        Ok(())
    }
}

/// Locks a file that stands for the directory `root`.
fn try_lock(locks: &Path, root: &Path) -> Result<Option<FileLock>, DiskError> {
    let root = root.canonicalize().map_err(DiskError::on("read", root))?;
    let mut name = disk::sha256_of_path(&root).to_string();
    name.truncate(LOCK_NAME_CHARS);
    disk::create_private_dir_all(locks)?;
    FileLock::try_exclusive(&RootedPath::new(locks).join(name + ".lock"))
}
