//! Links to directories, created atomically.

use std::path::Path;

use crate::fs::atomic::move_into_place::{Durability, move_into_place};
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::tree::directory::TempDir;

/// Creates the symbolic link `link` to the directory `target`, and replaces any existing entry.
/// Creates missing parents of `link`.
///
/// Fails if a parent below the root is a symlink, or the link cannot be created or moved into
/// place.
pub fn link_dir(target: &Path, link: &ConfinedPath) -> Result<(), DiskError> {
    // If the process is killed, the link in our temporary directory is found and removed later.
    let staging = TempDir::create_beside(link)?;
    let staged = staging.path().join("link");
    staged
        .symlink_to_dir(target)
        .map_err(|error| DiskError { path: link.unchecked().to_owned(), ..error })?;

    move_into_place(&staged, link, Durability::Unsynced)
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn link_dir_replaces_a_directory_or_link_without_leftovers() {
        let root = tempfile::tempdir().unwrap();
        let [old, new, link] =
            ["old", "new", "in/link"].map(|name| ConfinedPath::new(root.path()).join(name));
        for dir in [&old, &new, &link] {
            fs::create_dir_all(dir.unchecked()).unwrap();
            fs::write(dir.join("file").unchecked(), "theirs").unwrap();
        }

        for target in [&old, &new] {
            link_dir(target.unchecked(), &link).unwrap();
            assert_eq!(fs::read_link(link.unchecked()).unwrap(), target.unchecked());
            assert_eq!(
                fs::read_dir(ConfinedPath::new(root.path()).join("in").unchecked())
                    .unwrap()
                    .count(),
                1
            );
        }

        assert!(old.join("file").unchecked().is_file() && new.join("file").unchecked().is_file());
    }

    #[test]
    fn failed_link_keeps_the_existing_directory() {
        let root = tempfile::tempdir().unwrap();
        let link = ConfinedPath::new(root.path()).join("link");
        fs::create_dir(link.unchecked()).unwrap();

        // No system accepts a NUL byte in a path.
        link_dir(Path::new("a\0b"), &link).unwrap_err();

        assert!(link.unchecked().is_dir());
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }
}
