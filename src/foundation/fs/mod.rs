//! File system access: atomic writes, locks, safe paths, and errors that name the path.
//!
//! - `path` confines access. Write through a [`ConfinedPath`], and read untrusted directories
//!   through a [`ReadRoot`].
//! - `atomic` writes files beside their target, and renames them.
//! - `file` reads, hashes and copies one file. `tree` walks, copies, hashes and removes directories.
//! - `lock` has the locks between processes.
//! - `system` has the code that differs between operating systems.
//!
//! File operations block; async callers use `run_blocking`.
//!
//! Names from outside (archive entries, registry responses, lock files) are hostile:
//!
//! | attack | defence |
//! |---|---|
//! | a name escapes the root with `..` | [`SafePath`] refuses any `..` component, separated by `/` or `\` |
//! | an absolute name, a drive letter, a UNC path | [`SafePath`] refuses them, or keeps them below the root if an archive has them |
//! | a NUL byte truncates the name | [`SafePath`] refuses it |
//! | an empty name makes the root itself the target | [`SafePath`] refuses it |
//! | the name of a Windows device or stream | [`SafePath`] refuses it on Windows |
//! | a planted symbolic link below a directory that the user specified redirects writes | everything that writes, deletes or locks takes a [`ConfinedPath`], which refuses symlinks below its root |
//! | a symbolic link in place of a directory to delete | `remove_dir_all` removes the link, never its target |
//! | endlessly nested directories exhaust the stack | `walk` does not recurse, and limits the depth |
//! | a link in a downloaded tree points outside | [`ReadRoot`] does not read it |
//! | a file too large for memory | `read_capped` stops at its size limit |
//! | a symbolic link with the name of a partial download | `TempFile::resume_beside` compares file and name after opening, and writes to its own file instead |
//! | a pipe with the name of a temporary file blocks the clean-up | `remove_stale_temps` opens only regular files and directories |

mod atomic;
mod error;
mod file;
mod lock;
mod path;
mod system;
mod tree;

pub use atomic::move_into_place::{
    Durability, is_incomplete, move_entries, move_into_place, sync_file,
};
pub use atomic::partial::{parse_partial_name, partial_name};
pub use atomic::stale::{remove_stale_temps, remove_stale_temps_below, try_remove_stale_temps};
pub use atomic::temp::{TempFile, is_temp_file, is_temp_name};
pub use atomic::{
    create_staging_dir, fill_dir, is_empty_or_missing, link_dir, write_all_atomically,
    write_atomically, write_atomically_private,
};
pub(crate) use error::io_error_hint;
pub use error::{DiskError, RemoteIoError, unless_missing};
pub(crate) use file::AlignedReader;
pub use file::{
    ReadBuffer, copy_hashed_to, copy_into, is_stream, modified_time, open_file, read_capped,
    sha256_file, sha256_path_text,
};
pub use lock::{FcntlLock, FileLock, cancel_lock_waits};
pub use path::confined::ConfinedPath;
pub use path::read_root::{LinkedFile, ReadRoot, ReadRootError};
pub use path::resolved::{
    ResolvedPath, is_case_insensitive, normalize_path, real_path, relative_path, resolve_links,
    to_slash_string,
};
pub use path::safe::{SafePath, UnsafePathReason};
pub use system::permissions::{
    create_new_file, create_private_dir_all, is_executable, is_world_writable, make_executable,
};
pub use system::{
    available_space, canonicalize, has_same_owner, is_disk_full, is_mount_point, link_program,
    read_cached,
};
pub(crate) use system::{is_owner_executable, name_to_bytes, read_at};
pub use tree::copy::{CopyMethod, CopyOptions, break_hard_links, copy_tree, copy_tree_hashed};
pub use tree::digest::{TreeDigest, hash_tree};
pub use tree::directory::{TempDir, create_dir_all, remove_dir_all};
pub use tree::fingerprint::{
    FileFingerprint, PortableFingerprint, backdate_and_fingerprint, backdate_and_fingerprint_tree,
    fingerprint_files, fingerprint_paths, fingerprint_tree, list_dirs_recursively,
    restore_fingerprints, touch, wait_for_clock_tick,
};
pub use tree::modes::{FileModes, set_default_modes};
pub(crate) use tree::modes::{permission_bits, set_permission_bits};
pub use tree::repeated_copy::RepeatedCopy;
pub use tree::walk::{DirWalk, WalkLimits, file_names, sorted_entries, walk, walk_unsorted};
