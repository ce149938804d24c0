//! Makes a program available under a second name, as shims need.

use std::io;
use std::path::Path;

use crate::fs::error::DiskError;

/// Makes `link` a symbolic link to `program` on Unix, and a copy elsewhere. Replaces another file
/// of that name. Several processes may do the same at once.
///
/// Fails if the directory of `link` is missing or not writable, or the old file cannot be replaced.
pub fn link_program(program: &Path, link: &Path) -> Result<(), DiskError> {
    if is_current(program, link) {
        return Ok(());
    }

    match replace(program, link) {
        // Another process has created the same link in the meantime.
        Err(_) if is_current(program, link) => Ok(()),
        result => result.map_err(DiskError::wrap("create", link)),
    }
}

#[cfg(unix)]
fn is_current(program: &Path, link: &Path) -> bool {
    link.read_link().is_ok_and(|target| target == program)
}

#[cfg(unix)]
fn replace(program: &Path, link: &Path) -> io::Result<()> {
    match std::os::unix::fs::symlink(program, link) {
        Err(error)
            if error.kind() == io::ErrorKind::AlreadyExists && !is_current(program, link) =>
        {
            std::fs::remove_file(link)?;
            std::os::unix::fs::symlink(program, link)
        }
        result => result,
    }
}

#[cfg(not(unix))]
fn is_current(program: &Path, link: &Path) -> bool {
    let digest = |path: &Path| crate::fs::sha256_file(path).ok();
    digest(link).is_some_and(|link_digest| Some(link_digest) == digest(program))
}

#[cfg(not(unix))]
fn replace(program: &Path, link: &Path) -> io::Result<()> {
    std::fs::copy(program, link).map(drop)
}
