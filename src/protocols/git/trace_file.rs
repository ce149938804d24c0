//! A file that git writes a trace to.
//!
//! Traces have passwords in headers, addresses and the arguments of helpers, which must not stay on
//! disk (promise 5). On Linux, the file has no name, so that not even a killed run leaves it
//! behind. Its path is then a symlink to a descriptor of this process.

use std::fs::{self, File};

use provender_foundation::fs::{ConfinedPath, DiskError};

use crate::git::command::write_private;

/// A temporary file for one of git's traces. It is removed when this value is dropped.
pub(super) struct TraceFile {
    path: ConfinedPath,
    unnamed: Option<File>,
}

impl TraceFile {
    /// Creates an empty file at `path`, which is in a private directory.
    pub(super) fn create(path: &ConfinedPath) -> Result<Self, DiskError> {
        let unnamed = link_to_unnamed_file(path);
        if unnamed.is_none() {
            write_private(path, "")?;
        }
        Ok(Self { path: path.clone(), unnamed })
    }

    pub(super) fn is_unnamed(&self) -> bool {
        self.unnamed.is_some()
    }
}

impl Drop for TraceFile {
    // Removes the path before the descriptor is closed. Otherwise the symlink could lead to the
    // next file that gets the same descriptor number.
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(self.path.unchecked()) {
            tracing::debug!("cannot remove `{}`: {error}", self.path.display());
        }
    }
}

/// Creates an unlinked file, and makes `link` a symlink to its descriptor in `/proc`. `None` if a
/// child process could not write through that symlink.
#[cfg(unix)]
fn link_to_unnamed_file(link: &ConfinedPath) -> Option<File> {
    use std::os::fd::AsRawFd as _;
    use std::os::unix::fs::{MetadataExt as _, symlink};
    use std::path::Path;

    let descriptors = provender_foundation::fs::canonicalize(Path::new("/proc/self/fd")).ok()?;
    let file = link.create_new().ok()?;
    fs::remove_file(link.unchecked()).ok()?;

    // The descriptors of a program with extra privileges belong to root.
    if descriptors.metadata().ok()?.uid() != file.metadata().ok()?.uid() {
        return None;
    }

    // Some file systems cannot open a removed file again.
    let target = descriptors.join(file.as_raw_fd().to_string());
    File::options().append(true).open(&target).ok()?;

    symlink(target, link.unchecked()).ok()?;
    Some(file)
}

#[cfg(not(unix))]
fn link_to_unnamed_file(_link: &ConfinedPath) -> Option<File> {
    None
}
