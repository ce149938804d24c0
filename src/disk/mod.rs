//! Files and directories: errors that name the path, and writes that leave either the old or the
//! new state.
//!
//! Floor 1. Everything here blocks; async callers use the blocking pool.
//!
//! Names from outside (archive entries, registry answers, lock files) are hostile:
//!
//! | attack | answer |
//! |---|---|
//! | a name escapes the root with `..` | [`SafePath`] refuses any `..` component, separated by `/` or `\` |
//! | an absolute name, a drive letter, a UNC path | [`SafePath`] refuses them, or keeps them below the root if an archive has them |
//! | a NUL byte truncates the name | [`SafePath`] refuses it |
//! | an empty name makes the root itself the target | [`SafePath`] refuses it |
//! | the name of a Windows device or stream | [`SafePath`] refuses it on Windows |
//! | a planted symbolic link below a directory that the user specified redirects writes | everything that writes, deletes or locks takes a [`RootedPath`], which refuses links on the way |
//! | a symbolic link in place of a directory to delete | [`remove_dir_all`] removes the link, never its target |
//! | endlessly nested directories exhaust the stack | [`walk()`] does not recurse, and limits the depth |
//! | a link in a downloaded tree points outside | [`detach`] refuses it, and [`ReadRoot`] does not read it |
//! | a file too large for memory | [`read_capped`] stops at its cap |
//! | a symbolic link with the name of a partial download | [`TempFile::resume_beside`] compares file and name after opening, and writes to its own file instead |
//! | a pipe with the name of a temporary file blocks the clean-up | [`remove_stale_temps`] opens only regular files and directories |

mod blocking;
mod boundary;
mod case;
mod copy;
mod copy_tree;
mod detach;
mod digest;
mod directory;
mod error;
mod executable;
mod file_tree;
mod fill;
mod link;
mod list;
mod lock;
mod partial;
mod private_dir;
mod read;
mod read_buffer;
mod record_lock;
mod rooted_path;
mod safe_path;
mod space;
mod stale;
mod stamp;
mod system;
mod temp;
mod tree;
mod wait;
mod walk;
mod way;
mod write;

pub use blocking::run_blocking;
pub use boundary::{LinkedFile, ReadRoot, ReadRootError};
pub use case::is_case_insensitive;
pub use copy::{copy_hashed, copy_into};
pub use copy_tree::{CopyMethod, CopyOptions, copy_tree, copy_tree_hashed};
pub use detach::{detach_subtree, lookup_cost};
pub use digest::{sha256_file, sha256_path_text};
pub use directory::{
    TempDir, create_dir_all, is_incomplete, move_creating_parents, move_dir, remove_dir_all,
    rename_dir,
};
pub use error::{DiskError, RemoteIoError, io_error_hint};
pub use executable::{create_new_file, is_executable, make_executable};
pub use file_tree::{
    FileTree, LocalCopy, MirrorProtocol, TargetKind, TreeEntry, TreeEntryKind, TreeFile,
    join_for_display,
};
pub use fill::{create_staging_dir, fill_dir, is_empty_or_missing};
pub use link::link_dir;
pub use list::{file_names, sorted_entries};
pub use lock::{FileLock, cancel_lock_waits};
pub use partial::{parse_partial_name, partial_name};
pub use private_dir::{create_private_dir_all, is_world_writable};
pub use read::{open_file, read_capped};
pub use read_buffer::{AlignedReader, ReadBuffer};
pub use record_lock::FcntlLock;
pub use rooted_path::RootedPath;
pub use safe_path::{SafePath, SafePathError, UnsafePathReason};
pub use space::require_space;
pub use stale::{has_temps_in_use, remove_stale_temps, remove_stale_temps_below};
pub use stamp::{
    FileFingerprint, backdate_and_fingerprint, fingerprint_files, list_dirs_recursively, touch,
    wait_for_clock_tick,
};
pub use temp::{TempFile, is_temp_file};
pub use tree::{TreeDigest, hash_tree};
pub use wait::poll_until_ready;
pub use walk::{DirWalk, WalkLimits, walk};
pub use way::{ResolvedPath, real_path, resolve_links, to_slash_string};
pub use write::{write_all_atomically, write_atomically, write_atomically_private};
