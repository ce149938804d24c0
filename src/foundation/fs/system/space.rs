//! The disk that a directory is on.

use std::io::{self, Read};
use std::path::Path;

use crate::fs::atomic::move_into_place::sync_file;
use crate::fs::atomic::temp::TempFile;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::system;

/// A disk counts as full if it cannot take this many bytes.
const PROBE_LEN: u64 = 16 << 20;

/// Whether the disk of `dir` is full. Writes a file, since the free space says nothing about quotas
/// and inodes.
pub fn is_disk_full(dir: &Path) -> bool {
    write_probe(dir).is_err_and(|error| error.is_disk_full())
}

fn write_probe(dir: &Path) -> Result<(), DiskError> {
    let mut probe = TempFile::create_beside(&ConfinedPath::new(dir).join("probe"))?;

    let written = io::copy(&mut io::repeat(1).take(PROBE_LEN), &mut probe);
    written.and_then(|_| sync_file(probe.file())).map_err(DiskError::wrap("write to", dir))
}

/// Whether `dir`, which is absolute, is the root of a file system.
pub fn is_mount_point(dir: &Path) -> bool {
    dir.is_dir() && system::mount_point(dir) == dir
}
