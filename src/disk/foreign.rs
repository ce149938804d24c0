//! Whether other users of the machine can change a directory, now or after it was checked.
//!
//! A file is foreign unless it belongs to this user or the administrator, and others cannot write to it.
//! Attacks and answers:
//! - *Exchanging a directory above it, or a link that leads to it*: [`refuse_foreign_way`].
//! - *Changing a file in it, also through a link*: [`refuse_foreign_below`].
//! - *A user namespace, in which all outside users have this user's id*: all files with that id are foreign.
//! - *A link to a private file of this user, to read its copy*: [`resolve_source`].

use std::fs::Metadata;
use std::io;
use std::path::{Path, PathBuf};

use crate::disk::stamp::{not_regular, visit};
use crate::disk::{DiskError, StickyBit, Way, system};

/// How to treat links in a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InnerLinks {
    /// They count as foreign, and so do files with a second name.
    Refused,
    /// They count as what they lead to.
    Followed,
}

/// Fails if others could make `path` lead to another file.
pub fn refuse_foreign_way(path: &Path) -> Result<(), DiskError> {
    let access = || DiskError::on("access", path);
    let written = std::path::absolute(path).map_err(access())?;
    let way = Way::of(path).map_err(access())?;
    let ends = [&written, &way.target].into_iter().chain(&way.turns);
    ends.flat_map(|end| end.ancestors()).try_for_each(|step| {
        let found = step.symlink_metadata();
        let judged = found.and_then(|found| refuse_foreign(step, &found, StickyBit::Suffices));
        judged.map_err(DiskError::on("trust", step))
    })
}

/// Fails if others could change `dir` or anything in it.
pub fn refuse_foreign_below(dir: &Path, links: InnerLinks) -> Result<(), DiskError> {
    let refuse = |path: &Path, found: &Metadata| {
        refuse_foreign(path, found, StickyBit::Ignored)?;
        match links {
            InnerLinks::Followed if found.is_symlink() => {
                refuse_foreign_way(path).map_err(|error| error.source)?;
                refuse_foreign(path, &path.metadata()?, StickyBit::Ignored)
            }
            InnerLinks::Refused if !found.is_dir() && !found.is_file() => Err(not_regular()),
            InnerLinks::Refused if system::has_other_names(found) => Err(changeable()),
            InnerLinks::Followed | InnerLinks::Refused => Ok(()),
        }
    };
    let itself = dir.symlink_metadata().and_then(|found| refuse(dir, &found));
    itself.map_err(DiskError::on("trust", dir))?;
    visit(dir, &mut |name, found| refuse(&dir.join(name), found))
}

/// A link of another user to something that they cannot read.
#[derive(Debug, thiserror::Error)]
#[error("the link `{}` belongs to another user, and leads to a private file", .0.display())]
pub(super) struct ForeignLink(PathBuf);

/// The real path of a file or directory that is going to be copied. Fails if a link of another user
/// leads to something that they cannot read themselves.
pub fn resolve_source(path: &Path) -> io::Result<PathBuf> {
    let Way { target, links, .. } = Way::of(path)?;
    for link in links {
        let found = link.symlink_metadata()?;
        let is_own = found.is_symlink() && !system::is_anothers(&found);
        // They have passed the directories above their link.
        let mut steps = target.ancestors().take_while(|step| !link.starts_with(step));
        let is_readable = |step| system::is_readable_by_owner_of(step, &found);
        if !is_own && target.exists() && !steps.all(is_readable) {
            return Err(io::Error::other(ForeignLink(link)));
        }
    }
    Ok(target)
}

fn refuse_foreign(path: &Path, found: &Metadata, sticky: StickyBit) -> io::Result<()> {
    // The mode of a link has no meaning.
    let is_open = !found.is_symlink() && system::is_open_to_others(path, found, sticky);
    if is_open || system::is_anothers(found) { Err(changeable()) } else { Ok(()) }
}

fn changeable() -> io::Error {
    io::Error::other("others could change it")
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{PermissionsExt as _, lchown, symlink};

    use super::*;

    #[test]
    fn only_this_users_group_is_private() {
        let dir = tempfile::tempdir().unwrap();
        fs::set_permissions(&dir, Permissions::from_mode(0o775)).unwrap();
        // Only the administrator can give it away.
        if lchown(&dir, Some(4321), Some(4321)).is_ok() {
            let found = dir.path().metadata().unwrap();
            assert!(system::is_open_to_others(dir.path(), &found, StickyBit::Ignored));
        }
    }

    #[test]
    fn way_through_an_open_directory_is_foreign() {
        let root = tempfile::tempdir().unwrap();
        let at = |name: &str| root.path().join(name);
        for dir in ["own", "open"] {
            fs::create_dir(at(dir)).unwrap();
        }
        symlink("../own", at("open/link")).unwrap();
        symlink("open/link", at("first")).unwrap();
        for (mode, is_own) in [(0o755, true), (0o1777, true), (0o757, false)] {
            fs::set_permissions(at("open"), Permissions::from_mode(mode)).unwrap();
            for name in ["open/link", "first"] {
                assert_eq!(refuse_foreign_way(&at(name)).is_ok(), is_own, "{mode:o} {name}");
            }
            refuse_foreign_way(&at("own")).unwrap();
        }
    }

    #[test]
    fn link_of_another_user_leads_to_nothing_private() {
        let root = tempfile::tempdir().unwrap();
        let at = |name: &str| root.path().join(name);
        fs::create_dir(at("dir")).unwrap();
        fs::write(at("dir/file"), "").unwrap();
        symlink("dir", at("theirs")).unwrap();
        symlink("theirs/file", at("own")).unwrap();
        // Only the administrator can give files away.
        let is_given = lchown(at("theirs"), Some(65534), Some(65534)).is_ok();
        for (dir, file, is_public) in [
            (0o711, 0o644, true),
            (0o700, 0o644, false),
            (0o705, 0o644, false),
            (0o755, 0o640, false),
        ] {
            fs::set_permissions(at("dir"), Permissions::from_mode(dir)).unwrap();
            fs::set_permissions(at("dir/file"), Permissions::from_mode(file)).unwrap();
            for name in ["theirs/file", "own"] {
                assert_eq!(resolve_source(&at(name)).is_ok(), is_public || !is_given, "{name}");
            }
            resolve_source(&at("dir/file")).unwrap();
        }
    }

    #[test]
    fn links_and_second_names_are_refused_on_request() {
        for link in [symlink, fs::hard_link] {
            let root = tempfile::tempdir().unwrap();
            let (file, dir) = (root.path().join("file"), root.path().join("dir"));
            fs::create_dir(&dir).unwrap();
            fs::write(&file, "").unwrap();
            link(file.clone(), dir.join("link")).unwrap();
            refuse_foreign_below(&dir, InnerLinks::Followed).unwrap();
            refuse_foreign_below(&dir, InnerLinks::Refused).unwrap_err();
            fs::set_permissions(&file, Permissions::from_mode(0o646)).unwrap();
            refuse_foreign_below(&dir, InnerLinks::Followed).unwrap_err();
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn file_that_an_access_list_opens_is_foreign() {
        use rustix::fs::{XattrFlags, setxattr};

        let root = tempfile::tempdir().unwrap();
        system::close_dir(root.path()).unwrap();
        let path = root.path().join("file");
        fs::write(&path, "").unwrap();
        refuse_foreign_below(root.path(), InnerLinks::Refused).unwrap();
        // The version, then the rights of the owner, user 2002, the group, the mask and others.
        let mut list = 2_u32.to_le_bytes().to_vec();
        for (kind, rights) in [(1, 6), (2, 6), (4, 4), (16, 6), (32, 4)] {
            list.extend([kind, 0, rights, 0].into_iter().chain(2002_u32.to_le_bytes()));
        }
        // Not every file system has such lists.
        let is_set = setxattr(&path, "system.posix_acl_access", &list, XattrFlags::empty()).is_ok();
        assert_eq!(refuse_foreign_below(root.path(), InnerLinks::Refused).is_err(), is_set);
    }
}
