//! Placing copies of existing files. They share blocks where the file system supports it, and are
//! copied otherwise. Only files of one owner that change together may be hard links. Symbolic links
//! are never used.

use std::fmt;
use std::fs;
use std::io;
use std::path::Path;

use crate::disk::copy::copy_file;
use crate::disk::{DiskError, TempFile, open_file, system};

/// How files were placed, from the cheapest and most independent method to the most expensive one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Placement {
    /// The files share blocks until one of them is written to.
    Reflink,
    /// The files are two names of the same file.
    HardLink,
    /// The files are independent.
    Copy,
}

impl fmt::Display for Placement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Reflink => "reflink",
            Self::HardLink => "hard link",
            Self::Copy => "copy",
        })
    }
}

/// Places all files and directories below `from` in the empty directory `to`. The files are
/// independent: writing to one does not change the other. Returns the most expensive method that
/// was needed. A method that fails for one file is not tried for the next.
pub fn place_tree(from: &Path, to: &Path) -> Result<Placement, DiskError> {
    let mut placement = Placement::Reflink;
    place_into(from, to, &mut |from, to| {
        if placement == Placement::Reflink && is_reflinked(from, to)? {
            return Ok(());
        }
        placement = Placement::Copy;
        copy_file(from, to)
    })?;
    Ok(placement)
}

/// Creates hard links in the empty directory `to` for all files below `from`.
pub fn link_tree(from: &Path, to: &Path) -> Result<(), DiskError> {
    place_into(from, to, &mut |from, to| {
        fs::hard_link(from, to).map_err(DiskError::on("create a hard link at", to))
    })
}

fn is_reflinked(from: &Path, to: &Path) -> Result<bool, DiskError> {
    system::reflink(from, to).map_err(DiskError::on("copy to", to))
}

/// Fills the new file `to` with the content of `from`. Shares blocks if the file system supports
/// it.
pub fn copy_into(from: &Path, to: &TempFile) -> Result<(), DiskError> {
    let mut source = open_file(from).map_err(DiskError::on("read", from))?;
    if system::share_blocks(source.get_ref(), to.file()) {
        return Ok(());
    }
    let copied = io::copy(&mut source, &mut to.file());
    copied.map_err(DiskError::on("copy to", to.path()))?;
    Ok(())
}

fn place_into(
    from: &Path,
    to: &Path,
    place_file: &mut dyn FnMut(&Path, &Path) -> Result<(), DiskError>,
) -> Result<(), DiskError> {
    let unreadable = || DiskError::on("read the directory", from);
    for entry in fs::read_dir(from).map_err(unreadable())? {
        let entry = entry.map_err(unreadable())?;
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        let kind = entry.file_type().map_err(unreadable())?;
        if kind.is_dir() {
            fs::create_dir(&target).map_err(DiskError::on("create the directory", &target))?;
            place_into(&source, &target, place_file)?;
        } else if kind.is_file() {
            place_file(&source, &target)?;
        } else {
            let error = io::Error::new(io::ErrorKind::InvalidData, "it is not a regular file");
            return Err(DiskError::on("copy", &source)(error));
        }
    }
    Ok(())
}

/// Places one file with the cheapest method that works, starting with `placement`, and stores that
/// method. Also uses hard links.
pub(super) fn place_file(
    from: &Path,
    to: &Path,
    placement: &mut Placement,
) -> Result<(), DiskError> {
    if *placement == Placement::Reflink {
        if is_reflinked(from, to)? {
            return Ok(());
        }
        *placement = Placement::HardLink;
    }
    // Whatever the reason (another file system, too many links, links forbidden), copying works.
    if *placement == Placement::HardLink && fs::hard_link(from, to).is_err() {
        *placement = Placement::Copy;
    }
    if *placement == Placement::Copy {
        copy_file(from, to)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::RootedPath;

    #[test]
    fn every_way_places_the_whole_tree() {
        for start in [Placement::Reflink, Placement::HardLink, Placement::Copy] {
            let root = tempfile::tempdir().unwrap();
            let (from, to) = (
                RootedPath::new(root.path()).join("from"),
                RootedPath::new(root.path()).join("to"),
            );
            fs::create_dir_all(from.join("d/empty")).unwrap();
            fs::write(from.join("d/file"), "bytes").unwrap();
            fs::create_dir(&to).unwrap();
            let mut placement = start;
            place_into(&from, &to, &mut |from, to| place_file(from, to, &mut placement)).unwrap();
            assert!(placement >= start);
            assert_eq!(fs::read(to.join("d/file")).unwrap(), b"bytes", "{start}");
            assert!(to.join("d/empty").is_dir());
        }
    }

    #[cfg(unix)]
    #[test]
    fn executables_stay_executable_and_links_are_refused() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let from = RootedPath::new(root.path()).join("from");
        fs::create_dir(&from).unwrap();
        fs::write(from.join("file"), "").unwrap();
        fs::set_permissions(from.join("file"), fs::Permissions::from_mode(0o755)).unwrap();
        for way in [Placement::Reflink, Placement::HardLink, Placement::Copy] {
            let to = RootedPath::new(root.path()).join(way.to_string());
            place_file(&from.join("file"), &to, &mut { way }).unwrap();
            assert_eq!(to.metadata().unwrap().permissions().mode() & 0o777, 0o755);
        }
        std::os::unix::fs::symlink("file", from.join("link")).unwrap();
        let to = RootedPath::new(root.path()).join("to");
        fs::create_dir(&to).unwrap();
        assert!(place_tree(&from, &to).is_err());
    }

    #[test]
    fn edit_of_a_placed_tree_does_not_reach_its_origin() {
        let root = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| root.path().join(name));
        for dir in [&from, &to] {
            fs::create_dir(dir).unwrap();
        }
        fs::write(from.join("file"), "good").unwrap();
        place_tree(&from, &to).unwrap();
        fs::write(to.join("file"), "evil").unwrap();
        assert_eq!(fs::read(from.join("file")).unwrap(), b"good");
    }

    #[test]
    fn temporary_gets_the_content() {
        let root = tempfile::tempdir().unwrap();
        let from = RootedPath::new(root.path()).join("from");
        fs::write(&from, "bytes").unwrap();
        let temp = TempFile::create_beside(&RootedPath::new(root.path()).join("to")).unwrap();
        copy_into(&from, &temp).unwrap();
        assert_eq!(fs::read(temp.path()).unwrap(), b"bytes");
    }
}
