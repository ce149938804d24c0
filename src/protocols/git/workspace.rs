//! [`GitWorkspace`]: the private directory in which git works on one repository.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use provender_foundation::fs::{ConfinedPath, DiskError, Durability, TempDir, WalkLimits, walk};
use provender_foundation::secret::Secret;
use provender_foundation::task::run_blocking;

use crate::git::remote::GitCredentials;
use crate::git::trace::Trace;

/// The directory that git clones into, relative to the workspace.
pub(super) const CLONE_DIR: &str = "clone";

/// A private directory for one repository, with everything that git needs to fetch it.
#[derive(Debug)]
pub struct GitWorkspace {
    pub(super) dir: TempDir,
    /// The current directory of git while it talks to a server.
    pub(super) working_dir: PathBuf,
    pub(super) access: ServerAccess,
    pub(super) stall_timeout: Duration,
    pub(super) max_repository_size: u64,
    /// The settings that turn the user's filters off.
    pub(super) disabled_filters: Vec<String>,
    /// The settings that turn git-lfs on again. Empty if it must not run.
    pub(crate) lfs_config: Vec<String>,
}

/// How git accesses the server of a source.
#[derive(Debug, Default)]
pub(super) struct ServerAccess {
    /// The address to fetch from. For a repository on the local disk, this is the address of its
    /// sanitized view (see `local_repository`).
    pub(super) address: Option<Secret>,
    /// The credentials that git may use; `None` if the workspace has no remote.
    pub(super) credentials: Option<GitCredentials>,
    /// A git configuration file.
    pub(super) config_file: Option<PathBuf>,
    pub(super) environment: Vec<(&'static str, OsString)>,
    /// The secrets to redact from git's messages.
    pub(super) secrets: Vec<Secret>,
    /// Whether git may send a secret in a header that its trace does not mask.
    pub(super) has_custom_headers: bool,
    /// The directory with the configuration file, the ssh key and the traces, unless the workspace has
    /// them.
    pub(super) secrets_dir: Option<TempDir>,
}

pub(super) fn write_private(path: &ConfinedPath, text: &str) -> Result<(), DiskError> {
    provender_foundation::fs::write_atomically_private(path, text.as_bytes(), Durability::Unsynced)
}

impl GitWorkspace {
    pub(crate) fn clone_dir(&self) -> ConfinedPath {
        self.dir.path().join(CLONE_DIR)
    }

    pub(crate) fn git_dir(&self) -> ConfinedPath {
        self.clone_dir().join(".git")
    }

    /// The address that git fetches from. It can contain a password.
    pub(crate) fn address(&self) -> &str {
        self.access.address.as_ref().map_or("", Secret::expose)
    }

    /// The traces of the command that is talking to a server.
    pub(super) fn trace(&self) -> Trace {
        Trace::new(self.access.secrets_dir.as_ref().unwrap_or(&self.dir).path())
    }

    /// The disk space of the repository's objects and refs, in bytes. Each file and directory below
    /// `refs` counts as an extra block, since long ref names create many directories.
    pub(super) async fn size(&self) -> u64 {
        const BLOCK: u64 = 4 << 10;

        let refs = self.git_dir().join("refs");
        self.objects_size().await + run_blocking(move || dir_size(refs.unchecked(), BLOCK)).await
    }

    pub(super) async fn objects_size(&self) -> u64 {
        let objects = self.git_dir().join("objects");
        run_blocking(move || dir_size(objects.unchecked(), 0)).await
    }
}

impl Drop for GitWorkspace {
    fn drop(&mut self) {
        // A helper that was just killed may still finish a write, so the first attempts may find
        // the directory not empty.
        for _ in 0..10 {
            if provender_foundation::fs::remove_dir_all(self.dir.path()).is_ok() {
                return;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// The total size of all readable files below a directory, plus `extra` for each entry.
pub(super) fn dir_size(dir: &Path, extra: u64) -> u64 {
    let entries = walk(dir, WalkLimits::default()).flatten();
    let metadata = entries.filter_map(|entry| entry.metadata().ok());
    metadata.map(|metadata| if metadata.is_dir() { extra } else { extra + metadata.len() }).sum()
}
