//! Packages that a filesystem mirror stores unpacked, as a directory instead of an archive
//! (facts/providers 6.6).
//!
//! Only a lock file can vouch for one, and only by its `h1:`, since no other hash of a directory
//! can be computed (facts 3.12, 4.2).
//!
//! Attacks and answers:
//! - a directory that lacks the plugin or contains anything but files: refused;
//! - another user who changes the files after they were hashed: such a package is marked, so that it is
//!   copied and not linked;
//! - links of such a user, which would put this user's private files into the copy: refused.

use std::path::PathBuf;

use crate::disk::{self, DiskError, InnerLinks, RootedPath};
use crate::document::PackageId;
use crate::failure::{Advice, ExitCode, Failure};
use crate::hash::{HashScheme, PackageHash};

use super::h1::{DirectoryHashError, h1_of_directory};
use super::plugin_name::is_plugin_name;
use super::verified::LockMatch;

/// An unpacked package that contains its plugin and whose hash is known. Only
/// [`UnpackedPackage::examine`] creates one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnpackedPackage {
    id: PackageId,
    /// If it is shared, no link on the way is trusted.
    path: RootedPath,
    h1: PackageHash,
    is_shared: bool,
}

/// Why a directory is not a package.
#[derive(Debug, thiserror::Error)]
pub enum UnpackedPackageError {
    #[error("`{}` has no executable named `terraform-provider-{ty}`", path.display())]
    NoExecutable { path: PathBuf, ty: String },
    #[error("other users can change `{}`, so links are not followed there", path.display())]
    SharedLink { path: PathBuf, source: DiskError },
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Hash(#[from] DirectoryHashError),
}

impl Failure for UnpackedPackageError {
    fn advice(&self) -> Advice {
        match self {
            Self::NoExecutable { path, .. } => ExitCode::Verification.hint(format!(
                "put the package's files directly into `{}`, or remove that directory",
                path.display()
            )),
            Self::SharedLink { .. } => ExitCode::Verification
                .hint("replace the link with a copy, or keep the package as an archive"),
            Self::Disk(source) => source.advice(),
            Self::Hash(source) => source.advice(),
        }
    }
}

impl UnpackedPackage {
    /// Accepts the directory `path` for package `id` if it contains the plugin. Blocks, and reads
    /// all files.
    pub fn examine(id: PackageId, path: PathBuf) -> Result<Self, UnpackedPackageError> {
        let is_shared = disk::refuse_foreign_way(&path)
            .and_then(|()| disk::refuse_foreign_below(&path, InnerLinks::Followed))
            .is_err();
        let root = path.ancestors().last().filter(|_| is_shared).unwrap_or(&path);
        let dir = RootedPath::new(root).at(&path);
        if is_shared
            && let Err(source) = dir.refuse_all_links().and_then(|()| disk::stamps_below(&dir))
        {
            return Err(UnpackedPackageError::SharedLink { path, source });
        }
        let names = disk::file_names(&path)?;
        let is_plugin =
            |name: &String| is_plugin_name(name, id.addr.ty()) && path.join(name).is_file();
        if !names.iter().any(is_plugin) {
            let ty = id.addr.ty().to_owned();
            return Err(UnpackedPackageError::NoExecutable { path, ty });
        }
        let h1 = h1_of_directory(&path)?;
        Ok(Self { id, path: dir, h1, is_shared })
    }

    /// Whether other users can change or exchange its files.
    pub fn is_shared(&self) -> bool {
        self.is_shared
    }

    pub fn id(&self) -> &PackageId {
        &self.id
    }

    pub fn path(&self) -> &RootedPath {
        &self.path
    }

    pub fn h1(&self) -> &PackageHash {
        &self.h1
    }

    /// Compares the directory with the hashes that a lock file holds for this version. `zh:` hashes
    /// are hashes of archives. They are ignored, unless others can change the directory.
    pub fn matches_any(&self, locked: &[PackageHash]) -> LockMatch {
        if locked.contains(&self.h1) {
            return LockMatch::Fits;
        }
        let has = |scheme| locked.iter().any(|hash| hash.scheme() == scheme);
        if has(HashScheme::H1) || (self.is_shared && has(HashScheme::Zh)) {
            return LockMatch::Differs { got: vec![self.h1.clone()] };
        }
        LockMatch::NothingToCompare
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id() -> PackageId {
        PackageId {
            addr: "example.com/acme/net".parse().unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        }
    }

    #[test]
    fn directory_without_plugin_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let examine = || UnpackedPackage::examine(id(), root.path().to_owned());
        for name in ["README", "terraform-provider-network", "x_terraform-provider-net"] {
            std::fs::write(root.path().join(name), "").unwrap();
        }
        std::fs::create_dir(root.path().join("terraform-provider-net")).unwrap();
        let refused = examine().unwrap_err();
        assert!(matches!(refused, UnpackedPackageError::NoExecutable { .. }));
        std::fs::write(root.path().join("terraform-provider-net_v1.0.0"), "").unwrap();
        assert!(examine().is_ok());
    }

    #[test]
    fn directory_of_others_does_not_pass_for_a_locked_archive() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("terraform-provider-net"), "").unwrap();
        let package = UnpackedPackage::examine(id(), root.path().to_owned()).unwrap();
        let locked = [PackageHash::zh(crate::hash::Sha256Digest::of(b""))];
        for is_shared in [false, true] {
            let found = UnpackedPackage { is_shared, ..package.clone() }.matches_any(&locked);
            assert_eq!(matches!(found, LockMatch::Differs { .. }), is_shared);
        }
    }

    #[cfg(unix)]
    #[test]
    fn link_to_a_directory_inside_is_refused() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("terraform-provider-net"), "").unwrap();
        std::os::unix::fs::symlink("/", root.path().join("link")).unwrap();
        let refused = UnpackedPackage::examine(id(), root.path().to_owned());
        assert!(matches!(refused, Err(UnpackedPackageError::Hash(_))));
    }

    #[cfg(unix)]
    #[test]
    fn links_are_followed_only_if_others_cannot_have_made_them() {
        use std::os::unix::fs::{PermissionsExt as _, lchown, symlink};

        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().canonicalize().unwrap();
        for dir in ["private", "mirror/files"] {
            std::fs::create_dir_all(root.join(dir)).unwrap();
        }
        std::fs::write(root.join("private/terraform-provider-net"), "").unwrap();
        symlink("../private", root.join("mirror/link")).unwrap();
        let plugin = root.join("mirror/files/terraform-provider-net");
        symlink("../../private/terraform-provider-net", plugin).unwrap();
        let examine = |name| UnpackedPackage::examine(id(), root.join("mirror").join(name));
        assert!(["link", "files"].iter().all(|name| !examine(name).unwrap().is_shared()));
        for dir in ["mirror", "private"] {
            let set = |mode| {
                std::fs::set_permissions(root.join(dir), std::fs::Permissions::from_mode(mode))
            };
            set(0o777).unwrap();
            let is_refused =
                |name| matches!(examine(name), Err(UnpackedPackageError::SharedLink { .. }));
            assert!(["link", "files"].iter().all(is_refused), "{dir}");
            set(0o755).unwrap();
        }
        // Only the administrator can give files away.
        let is_given = lchown(root.join("mirror/link"), Some(65534), None).is_ok();
        assert_eq!(examine(&"link").is_err(), is_given);
    }

    #[test]
    fn only_h1_hashes_tell_about_a_directory() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("terraform-provider-net"), "").unwrap();
        let package = UnpackedPackage::examine(id(), root.path().to_owned()).unwrap();
        let hash = |text: &str| text.parse::<PackageHash>().unwrap();
        let own = package.h1().clone();
        let differs = LockMatch::Differs { got: vec![own.clone()] };
        for (locked, expected) in [
            (vec![], LockMatch::NothingToCompare),
            (vec![hash("zh:00"), hash("h7:x")], LockMatch::NothingToCompare),
            (vec![hash("h1:x"), hash("zh:00")], differs),
            (vec![hash("h1:x"), own], LockMatch::Fits),
        ] {
            assert_eq!(package.matches_any(&locked), expected, "{locked:?}");
        }
    }
}
