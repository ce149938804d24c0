//! The digest of each file of a module package, used to find the files in which a copy differs.

use std::collections::BTreeMap;
use std::path::Path;

use crate::archive::h1::{hash_lines, relative_name};
use crate::archive::module::hash::{ModuleHashError, is_hidden, read_lines};
use crate::fs::{ResolvedPath, real_path};
use crate::hash::{ModuleHash, PackageIdentity, Sha256Digest};

/// The digests of a package's files, by relative path with `/`.
#[derive(Debug)]
pub struct FileList(BTreeMap<Vec<u8>, Sha256Digest>);

/// The paths in which a directory differs from a package, sorted.
#[derive(Debug, Default)]
pub struct FileChanges {
    pub changed: Vec<String>,
    pub removed: Vec<String>,
    pub added: Vec<String>,
}

impl FileList {
    /// Hashes the files in `dir` as for a lock entry with this `identity`. Blocks.
    pub fn read(dir: &Path, identity: &PackageIdentity) -> Result<Self, ModuleHashError> {
        let files = read_lines(dir)?.into_iter().map(|line| match identity {
            PackageIdentity::Archive(_) => (line.name, line.exact),
            PackageIdentity::Commit(_) | PackageIdentity::Directory => (line.name, line.with_lf),
        });

        Ok(Self(files.collect()))
    }

    /// Whether these are all files of the package with this hash.
    pub fn matches(&self, hash: &ModuleHash) -> bool {
        // A line feed in a name would forge lines of the hashed text.
        let has_valid_names = self.0.keys().all(|name| !name.contains(&b'\n'));
        has_valid_names && hash_lines(self.0.clone().into_iter().collect()) == hash.all
    }

    /// A JSON object with the digest for each path.
    pub fn to_json(&self) -> serde_json::Value {
        self.0.iter().map(|(name, digest)| (to_text(name), digest.to_string())).collect()
    }

    /// The inverse of [`Self::to_json`]; `None` for anything else.
    pub fn from_json(bytes: &[u8]) -> Option<Self> {
        let files: BTreeMap<String, String> = serde_json::from_slice(bytes).ok()?;
        let files =
            files.into_iter().map(|(name, digest)| Some((name.into_bytes(), digest.parse().ok()?)));

        files.collect::<Option<_>>().map(Self)
    }

    /// How the files `installed` differ from these.
    pub fn changes(&self, installed: &Self) -> FileChanges {
        let mut changes = FileChanges::default();
        for (name, digest) in &self.0 {
            match installed.0.get(name) {
                None => changes.removed.push(to_text(name)),
                Some(other) if other != digest => changes.changed.push(to_text(name)),
                Some(_) => {}
            }
        }

        let added = installed.0.keys().filter(|name| !self.0.contains_key(*name));
        changes.added = added.map(|name| to_text(name)).collect();
        changes
    }

    /// Adds the entries that the tools leave out when they copy `package` for a second use
    /// (facts/modules 3.3): hidden files, and the content of symlinks to them. `dir` is the
    /// directory of this list. Does nothing if the list has any of the hidden files. Blocks.
    pub fn complete_visible_copy(&mut self, dir: &Path, package: &Self) {
        if package.0.keys().any(|name| is_hidden(name) && self.0.contains_key(name)) {
            return;
        }

        let Ok(dir) = real_path(dir) else { return };
        for (name, digest) in &package.0 {
            let resolved = ResolvedPath::resolve(&dir.join(to_text(name)));

            if let Ok(ResolvedPath { target, .. }) = resolved
                && target.starts_with(&dir)
                && !target.exists()
                && let Some(target) = relative_name(&dir, &target)
                && is_hidden(&target)
                && package.0.get(&target) == Some(digest)
            {
                self.0.insert(name.clone(), *digest);
            }
        }
    }
}

fn to_text(name: &[u8]) -> String {
    String::from_utf8_lossy(name).into_owned()
}
