//! Reads the commit that a work tree has checked out, without running git in it (promise 1).

use std::path::Path;

use provender_foundation::fs;
use provender_foundation::hash::CommitId;

use crate::git::refs::{BRANCH_PREFIX, Head, parse_head};

/// The maximum size of a file with one reference.
const MAX_REF_BYTES: u64 = 4096;

/// The commit in a fresh clone; `None` if `work_tree` has no `.git`, or its branch is packed.
/// Blocks.
pub fn checked_out_commit(work_tree: &Path) -> Option<CommitId> {
    let read = |name: &str| {
        let bytes = fs::read_capped(&work_tree.join(".git").join(name), MAX_REF_BYTES).ok()?;
        parse_head(&String::from_utf8(bytes).ok()?)
    };

    let head = match read("HEAD")? {
        Head::Branch(name) => read(&format!("{BRANCH_PREFIX}{name}"))?,
        head @ Head::Commit(_) => head,
    };
    match head {
        Head::Commit(commit) => Some(commit),
        Head::Branch(_) => None,
    }
}
