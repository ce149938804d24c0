//! The digest of each file of a module package, used to find the files in which a copy differs.

use std::collections::BTreeMap;
use std::path::Path;

use crate::archive::h1::{hash_lines, relative_name};
use crate::archive::module::files::GIT_DIR_NAME;
use crate::archive::module::hash::{HashLine, ModuleHashError, is_hidden, read_lines};
use crate::fs::{ResolvedPath, WalkLimits, real_path, to_slash_string, walk};
use crate::hash::{PackageHash, PackageIdentity, Sha256Digest};

/// The digests of a package's files, by relative path with `/`.
#[derive(Debug, Clone)]
pub struct FileList(BTreeMap<Vec<u8>, Sha256Digest>);

/// The paths in which a directory differs from a package, sorted.
#[derive(Debug, Default)]
pub struct FileChanges {
    pub changed: Vec<String>,
    pub removed: Vec<String>,
    pub added: Vec<String>,
}

/// Whether an installed module must have the hidden files of its package. The tools omit them when
/// they copy a package for a second module call (facts/modules 3.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HiddenFiles {
    Required,
    Optional,
}

impl FileList {
    /// Hashes the files in `dir` as for a lock entry with this `identity`. Blocks the thread.
    pub fn read(dir: &Path, identity: &PackageIdentity) -> Result<Self, ModuleHashError> {
        Ok(Self::from_lines(read_lines(dir, None)?, identity))
    }

    /// Like [`Self::read`], for the entries that `filter` accepts. The filter gets a relative path,
    /// and whether that path is a directory.
    ///
    /// Fails if an accepted file cannot be hashed.
    pub fn read_matching(
        dir: &Path,
        identity: &PackageIdentity,
        filter: &dyn Fn(&Path, bool) -> bool,
    ) -> Result<Self, ModuleHashError> {
        Ok(Self::from_lines(read_lines(dir, Some(filter))?, identity))
    }

    /// The files in the directory `dir` of the package, relative to it. All files if `dir` is
    /// empty.
    #[must_use]
    pub fn below(&self, dir: &str) -> Self {
        let prefix = if dir.is_empty() { String::new() } else { format!("{dir}/") };
        let files = self.0.iter().filter_map(|(name, digest)| {
            Some((name.strip_prefix(prefix.as_bytes())?.to_vec(), *digest))
        });

        Self(files.collect())
    }

    fn from_lines(lines: Vec<HashLine>, identity: &PackageIdentity) -> Self {
        let files = lines.into_iter().map(|line| match identity {
            PackageIdentity::Archive(_) => (line.name, line.exact),
            PackageIdentity::Commit(_) | PackageIdentity::Directory => (line.name, line.with_lf),
        });

        Self(files.collect())
    }

    /// The paths of the files, sorted.
    pub fn names(&self) -> impl Iterator<Item = String> {
        self.0.keys().map(|name| to_text(name))
    }

    /// Whether `hash`, which includes the hidden files, is the hash of these files.
    pub fn matches(&self, hash: &PackageHash) -> bool {
        // A line feed in a name would forge lines of the hashed text.
        let has_valid_names = self.0.keys().all(|name| !name.contains(&b'\n'));
        has_valid_names && hash_lines(self.0.clone().into_iter().collect()) == *hash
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

    /// How the directory `dir` differs from these files. Blocks the thread.
    ///
    /// Added files are listed but not read, because `plan` may write files there that are huge or
    /// cannot be hashed.
    pub fn compare(
        &self,
        dir: &Path,
        identity: &PackageIdentity,
        hidden_files: HiddenFiles,
    ) -> Result<FileChanges, ModuleHashError> {
        let filter = |path: &Path, _is_dir: bool| self.contains(path);
        let mut installed = Self::from_lines(read_lines(dir, Some(&filter))?, identity);
        if hidden_files == HiddenFiles::Optional {
            installed.complete_visible_copy(dir, self);
        }

        let mut changes = self.changes(&installed);
        let added = self.find_added(dir);
        changes.changed.extend(self.find_links_to(dir, &added));
        changes.added.extend(added);

        changes.changed.sort();
        changes.changed.dedup();
        changes.added.sort();
        Ok(changes)
    }

    /// Whether the relative `path` is one of the files, or a directory above one.
    fn contains(&self, path: &Path) -> bool {
        let Some(name) = relative_name(Path::new(""), path) else { return false };
        let prefix = [name.as_slice(), b"/"].concat();

        let next = self.0.range(prefix.clone()..).next();
        self.0.contains_key(&name) || next.is_some_and(|(other, _)| other.starts_with(&prefix))
    }

    /// The files and links below `dir` that the list lacks. Skips unreadable directories.
    pub fn find_added(&self, dir: &Path) -> Vec<String> {
        let mut added = Vec::new();
        let mut entries = walk(dir, WalkLimits::default());
        while let Some(entry) = entries.next() {
            let Ok(entry) = entry else { continue };

            if entry.file_name() == GIT_DIR_NAME {
                entries.exclude(&entry);
            } else if !entry.file_type().is_dir() && !self.contains(entry.relative_path()) {
                added.push(to_slash_string(entry.relative_path()));
            }
        }

        added
    }

    /// The files of the list that are now links to `added` files, or to new directories with such
    /// files. A link that was broken in the package has content then.
    fn find_links_to(&self, dir: &Path, added: &[String]) -> Vec<String> {
        let Ok(dir) = real_path(dir) else { return Vec::new() };

        let leads_to_added = |name: &String| {
            let link = dir.join(name);
            if link.is_symlink()
                && let Ok(target) = real_path(&link)
                && let Ok(target) = target.strip_prefix(&dir)
                && !(target.as_os_str().is_empty() || self.contains(target))
            {
                return added.iter().any(|file| Path::new(file).starts_with(target));
            }
            false
        };
        self.names().filter(leads_to_added).collect()
    }

    fn changes(&self, installed: &Self) -> FileChanges {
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
    /// directory of this list. Does nothing if the list has any of the hidden files. Blocks the
    /// thread.
    fn complete_visible_copy(&mut self, dir: &Path, package: &Self) {
        // The tools leave out all hidden files. If one is there, this is not such a copy, and the
        // others count as removed.
        if package.0.keys().any(|name| is_hidden(name) && self.0.contains_key(name)) {
            return;
        }

        let Ok(dir) = real_path(dir) else { return };
        for (name, digest) in &package.0 {
            let resolved = ResolvedPath::resolve(&dir.join(to_text(name)));

            // Excuse a name only if it leads to a missing hidden file in the package, and that file
            // has the expected content. A link that was redirected to other content still differs.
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

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn comparison_follows_links_and_reads_no_added_file() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        fs::create_dir(path("d")).unwrap();
        for name in ["d/a", "d.txt", "gone"] {
            fs::write(path(name), "shipped").unwrap();
        }
        symlink("d/a", path("main.tf")).unwrap();
        symlink("d", path("e")).unwrap();
        symlink("later", path("broken.tf")).unwrap();

        let identity = PackageIdentity::Directory;
        let list = FileList::read(root.path(), &identity).unwrap();
        let compare = || list.compare(root.path(), &identity, HiddenFiles::Required).unwrap();

        let FileChanges { changed, removed, added } = compare();
        assert_eq!([changed, removed, added].concat(), [""; 0]);

        fs::write(path("d/a"), "edited").unwrap();
        fs::remove_file(path("gone")).unwrap();
        fs::write(path("a\nb"), "").unwrap();
        fs::write(path("later"), "").unwrap();
        let _listener = UnixListener::bind(path("d/socket")).unwrap();

        let changes = compare();
        assert_eq!(changes.changed, ["broken.tf", "d/a", "e/a", "main.tf"]);
        assert_eq!(changes.removed, ["gone"]);
        assert_eq!(changes.added, ["a\nb", "d/socket", "later"]);
    }
}
