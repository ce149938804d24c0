//! Reads the commit that a work tree has checked out. Git is not run there, because the
//! repository's settings could make it run commands (promise 1).

use std::path::Path;

use provender_foundation::fs;
use provender_foundation::hash::CommitId;

use crate::git::refs::{BRANCH_PREFIX, Head, Refs, parse_head};

/// The maximum size of a file with one reference.
const MAX_REF_BYTES: u64 = 4096;
/// The maximum size of the file into which `git gc` moves all references.
const MAX_PACKED_REFS_BYTES: u64 = 16 << 20;

/// The commit in a clone; `None` if `work_tree` has no `.git`, or its branch is in a reftable.
/// Blocks the thread.
pub fn checked_out_commit(work_tree: &Path) -> Option<CommitId> {
    let read = |name: &str, limit| {
        let bytes = fs::read_capped(&work_tree.join(".git").join(name), limit).ok()?;
        String::from_utf8(bytes).ok()
    };

    let branch = match parse_head(&read("HEAD", MAX_REF_BYTES)?)? {
        Head::Commit(commit) => return Some(commit),
        Head::Branch(name) => format!("{BRANCH_PREFIX}{name}"),
    };
    if let Some(text) = read(&branch, MAX_REF_BYTES) {
        return text.trim().parse().ok();
    }

    let packed = Refs::parse(&read("packed-refs", MAX_PACKED_REFS_BYTES)?);
    packed.objects().find(|(name, _)| *name == branch).map(|(_, commit)| commit.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn branch_is_read_from_its_file_or_else_from_the_packed_references() {
        let dir = tempfile::tempdir().unwrap();
        let git = dir.path().join(".git");
        let [packed, loose] = ["a", "b"].map(|digit| digit.repeat(40));
        std::fs::create_dir_all(git.join("refs/heads")).unwrap();
        std::fs::write(git.join("HEAD"), "ref: refs/heads/main\n").unwrap();

        let references = format!("# pack-refs with: sorted\n{packed} refs/heads/main\n");
        std::fs::write(git.join("packed-refs"), references).unwrap();
        assert_eq!(checked_out_commit(dir.path()).unwrap().to_string(), packed);

        std::fs::write(git.join("refs/heads/main"), format!("{loose}\n")).unwrap();
        assert_eq!(checked_out_commit(dir.path()).unwrap().to_string(), loose);
    }
}
