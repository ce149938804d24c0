//! Packages that a filesystem mirror stores unpacked, as a directory instead of an archive
//! (facts/providers 6.6).
//!
//! Only a lock file can verify one, and only by its `h1:`, since no other hash of a directory
//! can be computed (facts/providers 3.12, 4.2).

use std::path::{Path, PathBuf};

use provender_foundation::address::PackageId;
use provender_foundation::archive::{hash_directory, is_plugin_name};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{self, DiskError};
use provender_foundation::hash::{HashScheme, PackageHash};

use crate::provider::verify::verified::LockMatch;

/// An unpacked package that contains its plugin and whose hash is known. Only
/// [`UnpackedPackage::open`] creates one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnpackedPackage {
    id: PackageId,
    path: PathBuf,
    h1: PackageHash,
}

impl UnpackedPackage {
    /// Accepts the directory `path` for package `id` if it contains the plugin. Blocks, and reads
    /// all files.
    ///
    /// Fails if the plugin is missing, or the directory cannot be read or hashed.
    pub fn open(id: PackageId, path: PathBuf) -> Result<Self, Diagnostic> {
        if find_plugin(&path, id.addr.ty())?.is_none() {
            let dir = path.user_display();
            let ty = id.addr.ty();
            return Err(ErrorKind::Verification
                .error(format!("`{dir}` has no executable named `terraform-provider-{ty}`"))
                .hint(format!(
                    "put the package's files directly into `{dir}`, or remove that directory"
                )));
        }

        let h1 = hash_directory(&path)?;
        Ok(Self { id, path, h1 })
    }

    pub(crate) fn id(&self) -> &PackageId {
        &self.id
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The `h1:` hash that the directory had when it was opened.
    pub fn h1(&self) -> &PackageHash {
        &self.h1
    }

    /// Compares the directory with the hashes that a lock file holds for this version. `zh:` hashes
    /// are hashes of archives, and never match. The tools accept any directory for an entry that has
    /// only those, but a mirror could then replace the locked package (promise 3).
    pub fn matches_any(&self, locked: &[PackageHash]) -> LockMatch {
        if locked.contains(&self.h1) {
            return LockMatch::Matches;
        }
        if locked.iter().any(|hash| hash.scheme() != HashScheme::Other) {
            return LockMatch::Mismatch { got: vec![self.h1.clone()] };
        }
        LockMatch::NothingToCompare
    }
}

/// The plugin that the tools start from `dir`, the unpacked package of a provider of type `ty`: the
/// first file with a matching name (facts/providers 3.13). Blocks the thread.
pub(crate) fn find_plugin(dir: &Path, ty: &str) -> Result<Option<PathBuf>, DiskError> {
    let names = fs::file_names(dir)?.into_iter().filter(|name| is_plugin_name(name, ty));
    Ok(names.map(|name| dir.join(name)).filter(|path| path.is_file()).min())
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
        let open = || UnpackedPackage::open(id(), root.path().to_owned());
        for name in ["README", "terraform-provider-network", "x_terraform-provider-net"] {
            std::fs::write(root.path().join(name), "").unwrap();
        }
        std::fs::create_dir(root.path().join("terraform-provider-net")).unwrap();

        let error = open().unwrap_err();
        assert!(error.to_string().contains("has no executable"));

        std::fs::write(root.path().join("terraform-provider-net_v1.0.0"), "").unwrap();
        assert!(open().is_ok());
    }

    #[cfg(unix)]
    #[test]
    fn link_to_a_directory_inside_is_refused() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("terraform-provider-net"), "").unwrap();
        std::os::unix::fs::symlink("/", root.path().join("link")).unwrap();

        let error = UnpackedPackage::open(id(), root.path().to_owned());
        assert!(error.unwrap_err().to_string().ends_with("is not a regular file"));
    }

    #[test]
    fn only_h1_hashes_are_compared_for_a_directory() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("terraform-provider-net"), "").unwrap();
        let package = UnpackedPackage::open(id(), root.path().to_owned()).unwrap();
        let hash = |text: &str| text.parse::<PackageHash>().unwrap();
        let h1 = package.h1().clone();
        let differs = LockMatch::Mismatch { got: vec![h1.clone()] };

        for (locked, expected) in [
            (vec![], LockMatch::NothingToCompare),
            (vec![hash("h7:x")], LockMatch::NothingToCompare),
            (vec![hash("zh:00")], LockMatch::Mismatch { got: vec![h1.clone()] }),
            (vec![hash("h1:x"), hash("zh:00")], differs),
            (vec![hash("h1:x"), h1], LockMatch::Matches),
        ] {
            assert_eq!(package.matches_any(&locked), expected, "{locked:?}");
        }
    }
}
