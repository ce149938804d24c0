//! Reads the lock file of a root module, and writes or compares it.

use std::path::Path;

use crate::address::Tool;
use crate::config::RootModule;
use crate::disk::{self, Boundary, DiskError, RootedPath};
use crate::document::lock_file::{OddConstraints, OtherBlocks};
use crate::document::{LOCK_FILE_NAME, Locks};
use crate::failure::Diagnostic;
use crate::ops::lock_text::{LockFileError, LockText};
use crate::ops::{Effect, Warnings};

/// Reads the lock file of a root module. A missing file means no locks.
pub(in crate::ops) fn read_locks(root: &RootModule) -> Result<Locks, Diagnostic> {
    read_locks_with(root, OddConstraints::Refuse)
}

/// Like [`read_locks`], with a choice about `constraints`.
pub(in crate::ops) fn read_locks_with(
    root: &RootModule,
    odd: OddConstraints,
) -> Result<Locks, Diagnostic> {
    Ok(read(&root.dir.join(LOCK_FILE_NAME), Some(&root.repository), root.tool, odd)?)
}

pub(in crate::ops) fn read_lock_file(
    path: &Path,
    within: Option<&Boundary>,
    tool: Tool,
) -> Result<Locks, LockFileError> {
    read(path, within, tool, OddConstraints::Refuse)
}

fn read(
    path: &Path,
    within: Option<&Boundary>,
    tool: Tool,
    odd: OddConstraints,
) -> Result<Locks, LockFileError> {
    let Some(file) = LockText::read(path, within)? else {
        return Ok(Locks::default());
    };
    let mut locks = match Locks::parse_with(&file.text, tool, odd) {
        Ok(locks) => locks,
        Err(error) => return Err(file.invalid("lock file", path, error)),
    };
    if file.outside.is_some() {
        // They would be copied into the repository (promise 5).
        locks.other_blocks = OtherBlocks::default();
    }
    if locks.other_blocks != OtherBlocks::default() {
        tracing::info!("{}: skipped unknown blocks", path.display());
    }
    Ok(locks)
}

/// The locks that `tool` uses. OpenTofu adopts locks for `registry.terraform.io/hashicorp` for its
/// own registry, without hashes (facts/providers 5.12).
pub(in crate::ops) fn adopted(mut locks: Locks, tool: Tool, warnings: Warnings) -> Locks {
    if tool == Tool::Tofu {
        for lock in locks.adopt_terraform_locks() {
            warnings.log(&format!(
                "the version locked for `{}` is also used for `{}`",
                lock.from, lock.to
            ));
        }
    }
    locks
}

/// What happened to a lock file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::ops) enum Settled {
    Same,
    Written,
    Differs,
}

/// Writes `text`, or compares the file with it. Line ends make no difference. Blocks.
pub(in crate::ops) fn settle(
    path: &Path,
    text: &str,
    effect: Effect,
) -> Result<Settled, DiskError> {
    let on_disk = LockText::read(path, None);
    let is_same = on_disk.is_ok_and(|file| file.is_some_and(|file| file.text == text));
    match (is_same, effect) {
        (true, _) => Ok(Settled::Same),
        (false, Effect::Preview) => Ok(Settled::Differs),
        (false, Effect::Write) => {
            disk::write_atomically(&RootedPath::of_file(path), text.as_bytes())?;
            Ok(Settled::Written)
        }
    }
}
