//! `.terraform/modules` of a root module, with the module packages, the module manifest, and the
//! saved lists of the packages' files.

use std::collections::BTreeSet;
use std::io::{ErrorKind, Write};
use std::path::{Component, Path, PathBuf};
use std::sync::{Arc, OnceLock};

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{RootModule, UnresolvedCall};
use provender_foundation::address::{CallKey, ModuleSource, PackageSubdir, Tool, clean_path};
use provender_foundation::archive::FileList;
use provender_foundation::diagnostic::{Diagnostic, ResultExt, UserDisplay};
use provender_foundation::fs::{
    self, ConfinedPath, DiskError, Durability, FileLock, ReadRoot, TempFile,
};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_foundation::task::poll_until_ready;

use crate::module::download::local_directory;
use crate::module::install::manifest_format::{
    MODULES_MANIFEST_NAME, ModuleRecord, ModulesManifest,
};
use crate::report::Reporter;

/// The size limit for `modules.json`. The manifest of several thousand modules has a few hundred
/// kilobytes.
const MAX_MANIFEST_BYTES: u64 = 64 << 20;

/// How many characters of a digest are in the name of a lock file: enough that unrelated runs
/// rarely wait, and few enough to limit the number of files.
const LOCK_NAME_CHARS: usize = 4;

/// The directory for our own files among the packages. No [`CallKey`] starts with a dot.
const PRIVATE_DIR_NAME: &str = ".provender";

/// The directory with the installed modules of a root module.
#[derive(Clone)]
pub struct ModulesDir {
    root: PathBuf,
    dir: ConfinedPath,
    /// The path of this directory in `modules.json`, as `TF_DATA_DIR` spells it. OpenTofu confines a
    /// module's file functions to its package only if the text of its directory begins with this.
    manifest_prefix: String,
    repository: ReadRoot,
    tool: Tool,
    /// The directory for the file locks that keep this user's processes from installing at once.
    locks_dir: Option<PathBuf>,
}

impl ModulesDir {
    /// The directory `modules` in the root module's data directory. Creates nothing.
    pub fn for_root(root: &RootModule) -> Self {
        let dir = root.data_dir.join("modules");
        Self {
            manifest_prefix: root.modules_dir_name(),
            root: root.dir.clone(),
            tool: root.tool,
            repository: root.repository.clone(),
            dir,
            locks_dir: root.user_data_dir.as_ref().map(|dir| dir.join("locks")),
        }
    }

    /// Waits until no other process of this user installs modules in any of `dirs`, because one
    /// process would copy files that the other replaces. Then removes leftovers of killed runs.
    ///
    /// Processes of different users do not wait for each other, since the lock files are in each
    /// user's data directory. Each package and the manifest are still replaced
    /// atomically, and the last writer wins.
    pub(crate) async fn lock_all(dirs: &[&Self], reporter: &dyn Reporter) -> Vec<FileLock> {
        // Root modules may share a lock file. All processes lock in one order, to avoid a deadlock.
        let files: BTreeSet<_> = dirs.iter().filter_map(|dir| dir.lock_file()).collect();

        let mut locks = Vec::new();
        for (locks_dir, name) in files {
            locks.extend(wait_for_lock(locks_dir, &name, reporter).await);
        }

        for dir in dirs {
            fs::try_remove_stale_temps(&dir.dir);
        }
        locks
    }

    /// The directory and the name of the file that is locked while this root module's modules are
    /// installed.
    fn lock_file(&self) -> Option<(&Path, String)> {
        let root = fs::canonicalize(&self.root).unwrap_or_else(|_| self.root.clone());
        let mut name = fs::sha256_path_text(&root).to_string();
        name.truncate(LOCK_NAME_CHARS);

        Some((self.locks_dir.as_ref()?, name + ".lock"))
    }

    /// The directory in which the package of a call is installed.
    pub fn package_dir(&self, key: &CallKey) -> ConfinedPath {
        self.dir.join(key.as_str())
    }

    /// The top directory of the root module's checkout, as a canonical path.
    pub(crate) fn checkout_dir(&self) -> &Path {
        self.repository.dir()
    }

    /// The path of a file in `.terraform/modules/.provender`. It is saved and restored together
    /// with the packages.
    fn private_path(&self, name: &str) -> ConfinedPath {
        self.dir.join(PRIVATE_DIR_NAME).join(name)
    }

    /// Reads a file in `.terraform/modules/.provender`. It is untrusted, since it may have come
    /// with the checkout.
    pub(crate) fn read_private(&self, name: &str) -> Option<Vec<u8>> {
        let path = Some(self.private_path(name)).filter(|path| path.unchecked().exists())?;
        fs::read_capped(path.checked().ok()?, MAX_MANIFEST_BYTES).ok()
    }

    /// Writes a file in `.terraform/modules/.provender`. Later runs can do without it, so it is not
    /// synced, and a failure is only logged.
    pub(crate) fn write_private(&self, name: &str, content: &str) {
        let path = self.private_path(name);
        let written = TempFile::create_beside(&self.manifest_path()).and_then(|mut file| {
            file.write_all(content.as_bytes())
                .map_err(DiskError::wrap("write", path.unchecked()))?;
            file.persist(&path, Durability::Unsynced)
        });

        if let Err(error) = written {
            tracing::info!("{error}: {}", error.source);
        }
    }

    /// Saves the package of a call in a new directory before it is replaced, and returns that
    /// directory. Blocks the thread.
    pub(crate) fn move_aside(&self, key: &CallKey) -> Result<ConfinedPath, DiskError> {
        let backups = self.dir.with_file_name("provender").join("changed").join(key.as_str());
        let mut number = 1_u64;
        while backups.join(number.to_string()).checked_exists()? {
            number += 1;
        }

        let backup = backups.join(number.to_string());
        let package = self.package_dir(key);
        match fs::move_into_place(&package, &backup, Durability::Synced) {
            // Overlayfs cannot rename a directory in a layer of a container image.
            Err(error) if error.source.kind() == ErrorKind::CrossesDevices => {
                fs::create_dir_all(&backup)?;
                fs::copy_tree(package.checked()?, &backup, fs::CopyOptions::WHOLE)?;
            }
            moved => moved?,
        }

        Ok(backup)
    }

    /// The name in the manifest for the directory `subdir` in the package of a call.
    pub(crate) fn manifest_dir(&self, key: &CallKey, subdir: &PackageSubdir) -> String {
        clean_path(&format!("{}/{key}/{subdir}", self.manifest_prefix))
    }

    /// The package that contains `dir`, a directory in the manifest, if `dir` is the package's
    /// `subdir`. This is the call's own package, or a package that another program put elsewhere.
    pub fn find_package(
        &self,
        key: &CallKey,
        dir: &str,
        subdir: &PackageSubdir,
    ) -> Option<PathBuf> {
        if let Some(package) = self.own_package(key, dir) {
            return (dir == self.manifest_dir(key, subdir)).then_some(package);
        }

        let package = if subdir.is_root() {
            dir
        } else {
            dir.strip_suffix(subdir.as_str())?.strip_suffix('/')?
        };
        self.repository.resolve(&self.root.join(package)).ok()
    }

    /// Whether `dir`, a directory in the manifest, can belong to a call that is not locked.
    pub fn is_plausible_dir(&self, key: &CallKey, dir: &str, source: &ModuleSource) -> bool {
        let Some(relative) = self.strip_own_package(key, dir) else {
            return source.directory().is_ok();
        };

        relative.parse().is_ok_and(|subdir| {
            source.matches_dir(&subdir) && dir == self.manifest_dir(key, &subdir)
        })
    }

    /// Whether `dir`, a directory in the manifest, is in the call's own package.
    pub(crate) fn is_in_own_package(&self, key: &CallKey, dir: &str) -> bool {
        self.strip_own_package(key, dir).is_some()
    }

    fn strip_own_package<'d>(&self, key: &CallKey, dir: &'d str) -> Option<&'d str> {
        let relative = dir.strip_prefix(&self.manifest_dir(key, &PackageSubdir::root()));
        relative.filter(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// The call's own package, if it contains `dir`, a directory in the manifest.
    pub fn own_package(&self, key: &CallKey, dir: &str) -> Option<PathBuf> {
        self.is_in_own_package(key, dir).then(|| self.package_dir(key).unchecked().to_owned())
    }

    /// Whether the manifest's directory for a module from `source` exists. The manifest may be
    /// hostile, so outside the repository and the data directory only the directory that the source
    /// itself names is accepted.
    ///
    /// In directories where `install` puts packages, only the call's own package is accepted, and
    /// only a directory on this disk may be linked there.
    pub(crate) fn is_trusted_dir(&self, key: &CallKey, dir: &str, source: &str) -> bool {
        let path = self.root.join(dir);
        if !path.is_dir() {
            return false;
        }

        // The usual case takes one look: no symlink at all leads to the directory.
        if self.is_own_dir_without_links(key, dir) {
            return true;
        }

        let is_below = |top: &Path| ReadRoot::new(top).resolve(&path).is_ok();
        let is_in_repository = || {
            let resolved = self.repository.resolve(&path);
            let unresolved = ReadRoot::new(&self.root).dir().join(dir);
            resolved.is_ok_and(|resolved| {
                [resolved, unresolved]
                    .iter()
                    .all(|candidate| !self.repository.is_replaceable(candidate))
            })
        };

        let is_in_allowed_dir = if self.is_in_own_package(key, dir) {
            let package = self.package_dir(key);
            package.exists_without_links() && is_below(package.unchecked())
        } else {
            is_in_repository()
        };

        is_in_allowed_dir
            || local_directory(source, self.tool).is_some_and(|source_dir| is_below(&source_dir))
    }

    fn is_own_dir_without_links(&self, key: &CallKey, dir: &str) -> bool {
        let Some(subdir) = self.strip_own_package(key, dir) else { return false };

        // Join each name, because a final `/` or `.` would make the system follow the last one.
        let names = Path::new(subdir).components().filter(|part| *part != Component::RootDir);
        names.fold(self.package_dir(key), |path, name| path.join(name)).exists_without_links()
    }

    /// The record of a call in the manifest, if it matches the call and its directory exists.
    pub fn installed_record<'m>(
        &self,
        manifest: &'m ModulesManifest,
        call: &UnresolvedCall,
    ) -> Option<&'m ModuleRecord> {
        let record = manifest.records.get(&call.key)?;
        let matches_call = record.satisfies(&call.written_source(), call.constraints.as_ref());
        let is_complete = !fs::is_incomplete(self.package_dir(&call.key).unchecked());
        (matches_call && is_complete && self.is_trusted_dir(&call.key, &record.dir, &record.source))
            .then_some(record)
    }

    fn manifest_path(&self) -> ConfinedPath {
        self.dir.join(MODULES_MANIFEST_NAME)
    }

    /// Reads the module manifest. A missing one is empty.
    ///
    /// Fails if the file is unreadable, too large or malformed.
    pub fn read_manifest(&self, tool: Tool) -> Result<ModulesManifest, Diagnostic> {
        let path = self.manifest_path();
        if !path.checked_exists()? {
            return Ok(ModulesManifest::default());
        }

        let bytes = fs::read_capped(path.unchecked(), MAX_MANIFEST_BYTES)?;
        ModulesManifest::parse(&bytes, tool)
            .with_context(|| format!("cannot parse the module manifest `{}`", path.user_display()))
    }

    /// Removes the record `key`, and the package that the tools install under that name. The
    /// directory in the record is ignored, since a forged record could otherwise have any directory
    /// deleted (promise 2). Blocks the thread.
    ///
    /// Fails if the manifest cannot be read or written, or the package cannot be deleted.
    pub fn uninstall(&self, key: &str) -> Result<(), Diagnostic> {
        let mut manifest = self.read_manifest(self.tool)?;
        manifest.remove(key);
        self.write_manifest(&manifest)?;

        if Path::new(key).file_name().is_some_and(|name| name == key)
            && key != MODULES_MANIFEST_NAME
        {
            fs::remove_dir_all(&self.dir.join(key))?;
        }
        Ok(())
    }

    /// Creates an empty manifest in a data directory with a custom name. Later runs then recognise
    /// the directory without `TF_DATA_DIR`, even if this one fails.
    pub(crate) fn ensure_manifest(&self) -> Result<(), DiskError> {
        if self.manifest_prefix.starts_with(".terraform")
            || self.manifest_path().checked_exists()?
        {
            return Ok(());
        }
        self.write_manifest(&ModulesManifest::default())
    }

    /// Whether the module manifest has to be written. A root module without calls gets none, as
    /// with `init`.
    pub(crate) fn is_outdated(&self, before: &ModulesManifest, after: &ModulesManifest) -> bool {
        let has_calls = !before.records.is_empty() || after.records.len() > 1;
        has_calls && (before != after || !self.manifest_path().unchecked().is_file())
    }

    /// Blocks the thread.
    pub(crate) fn write_manifest(&self, manifest: &ModulesManifest) -> Result<(), DiskError> {
        let text = manifest.render();
        fs::write_atomically(&self.manifest_path(), text.as_bytes(), Durability::Synced)
    }
}

async fn wait_for_lock(locks_dir: &Path, name: &str, reporter: &dyn Reporter) -> Option<FileLock> {
    let attempt = || {
        let file = ConfinedPath::new(locks_dir).join(name);
        let locks_dir = locks_dir.to_owned();
        move || {
            fs::create_private_dir_all(&locks_dir)?;
            FileLock::try_exclusive(&file)
        }
    };
    let on_wait = || reporter.note("waiting for another process that is installing modules here");

    // Continue if locking fails, because each write is atomic even without the lock.
    let locked = poll_until_ready(attempt, on_wait).await;
    locked.inspect_err(|error: &DiskError| tracing::info!("{error}: {}", error.source)).ok()
}

/// The hash of a package, and the list of its files as JSON. Clones share them, so that the files
/// are read once for all copies.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedFileList(Arc<OnceLock<(PackageHash, String)>>);

impl SharedFileList {
    /// Saves the list, if the files in `dir` or those of an earlier copy are exactly the package
    /// `locked`. Blocks the thread.
    pub(crate) fn save(&self, modules_dir: &ModulesDir, dir: &Path, locked: &LockedModule) {
        let hash = &locked.hash.all;
        if saved_file_list(modules_dir, hash).is_some() {
            return;
        }

        if self.0.get().is_none()
            && let Ok(files) = FileList::read(dir, &locked.identity)
            && files.matches(hash)
        {
            self.0.get_or_init(|| (hash.clone(), files.to_json().to_string()));
        }
        if let Some((_, json)) = self.0.get().filter(|(listed, _)| listed == hash) {
            modules_dir.write_private(&file_list_name(hash), json);
        }
    }
}

/// The saved list of the files that have this `hash`.
pub(crate) fn saved_file_list(modules_dir: &ModulesDir, hash: &PackageHash) -> Option<FileList> {
    let bytes = modules_dir.read_private(&file_list_name(hash))?;
    FileList::from_json(&bytes).filter(|files| files.matches(hash))
}

fn file_list_name(hash: &PackageHash) -> String {
    format!("files/{}.json", Sha256Digest::compute(hash.to_string().as_bytes()))
}
