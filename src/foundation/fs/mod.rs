//! File system access: atomic writes, locks, safe paths, and errors that name the path.
//!
//! Write through a [`RootedPath`] (`write`, `temp`, `move_into_place`), and read untrusted
//! directories through a [`ReadRoot`]. `walk` and `copy_tree` are the directory walk and the tree copy.
//! `unix` and `windows` have the code that differs between operating systems. `system` is an alias
//! for the one that is compiled.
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
//! | a planted symbolic link below a directory that the user specified redirects writes | everything that writes, deletes or locks takes a [`RootedPath`], which refuses symlinks below its root |
//! | a symbolic link in place of a directory to delete | `remove_dir_all` removes the link, never its target |
//! | endlessly nested directories exhaust the stack | `walk` does not recurse, and limits the depth |
//! | a link in a downloaded tree points outside | [`ReadRoot`] does not read it |
//! | a file too large for memory | `read_capped` stops at its size limit |
//! | a symbolic link with the name of a partial download | `TempFile::resume_beside` compares file and name after opening, and writes to its own file instead |
//! | a pipe with the name of a temporary file blocks the clean-up | `remove_stale_temps` opens only regular files and directories |

mod case;
mod copy;
mod copy_tree;
mod digest;
mod directory;
mod error;
mod executable;
mod fcntl_lock;
mod fill;
mod fingerprint;
mod link;
mod link_program;
mod list;
mod lock;
mod move_into_place;
mod normalize;
mod partial;
mod partial_guard;
mod private_dir;
mod read;
mod read_buffer;
mod read_root;
mod resolved_path;
mod retry;
mod rooted_path;
mod safe_path;
mod space;
mod stale;
mod system_types;
mod temp;
mod temp_name;
mod tree_digest;
#[cfg(unix)]
mod unix;
mod unshare;
mod walk;
#[cfg(windows)]
mod windows;
mod write;

#[cfg(unix)]
use unix as system;
#[cfg(windows)]
use windows as system;

pub use case::is_case_insensitive;
pub use copy::{copy_hashed_to, copy_into};
pub use copy_tree::{CopyMethod, CopyOptions, copy_tree, copy_tree_hashed};
pub use digest::{sha256_file, sha256_path_text};
pub use directory::{TempDir, create_dir_all, remove_dir_all};
pub(crate) use error::io_error_hint;
pub use error::{DiskError, RemoteIoError};
pub use executable::{create_new_file, is_executable, make_executable};
pub use fcntl_lock::FcntlLock;
pub use fill::{create_staging_dir, fill_dir, is_empty_or_missing};
pub use fingerprint::{
    FileFingerprint, backdate_and_fingerprint, backdate_files, fingerprint_files, fingerprint_tree,
    list_dirs_recursively, touch, wait_for_clock_tick,
};
pub use link::link_dir;
pub use link_program::link_program;
pub use list::{file_names, sorted_entries};
pub use lock::{FileLock, cancel_lock_waits};
pub use move_into_place::{Durability, is_incomplete, move_entries, move_into_place, sync_file};
pub use normalize::{normalize_path, relative_path};
pub use partial::{parse_partial_name, partial_name};
pub use private_dir::{create_private_dir_all, is_world_writable};
pub use read::{open_file, read_capped};
pub(crate) use read_buffer::AlignedReader;
pub use read_buffer::ReadBuffer;
pub use read_root::{LinkedFile, ReadRoot, ReadRootError};
pub use resolved_path::{ResolvedPath, real_path, resolve_links, to_slash_string};
pub use rooted_path::RootedPath;
pub use safe_path::{SafePath, UnsafePathReason};
pub use space::{is_disk_full, is_mount_point};
pub use stale::{remove_stale_temps, remove_stale_temps_below};
pub use system::{available_space, canonicalize, read_cached};
pub(crate) use system::{is_owner_executable, name_to_bytes, read_at};
pub use temp::TempFile;
pub use temp_name::{is_temp_file, is_temp_name};
pub use tree_digest::{TreeDigest, hash_tree};
pub use unshare::break_hard_links;
pub use walk::{DirWalk, WalkLimits, walk, walk_unsorted};
pub use write::{write_all_atomically, write_atomically, write_atomically_private};
