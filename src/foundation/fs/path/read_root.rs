//! Confines reads to an untrusted directory, so that its symlinks cannot expose other files.

use std::collections::BTreeMap;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use serde_json::Value;

use crate::diagnostic::UserDisplay;
use crate::fs::file::{read, read_without_links};
use crate::fs::path::resolved::ResolvedPath;
use crate::fs::system::canonicalize;

/// The directory that an untrusted configuration may read: its downloaded package, or the user's
/// repository.
///
/// File contents can end up in module sources and error messages, so reading other files could leak
/// secrets (promise 5). A root module gets its value from [`Self::for_checkout`], and a downloaded
/// module from [`Self::for_package`]. Every path that [`Self::resolve`] returns is inside the
/// directory, with all symlinks resolved.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReadRoot {
    /// The directory that reads are confined to, with all symlinks resolved.
    dir: PathBuf,
    /// Directories with internal data besides [`DENIED_DIRS`]: absolute paths, or relative names
    /// that match at any depth. They need not exist yet.
    denied: Vec<PathBuf>,
    /// The package of a module, with all links resolved. The tools may use a copy of it at another
    /// path.
    package: Option<PathBuf>,
    /// Whether [`Self::read_following_links`] follows links that lead outside.
    is_checkout: bool,
    /// Whether a configuration chose this directory outside its repository.
    is_external: bool,
    /// Texts that are read in place of files, by their paths without links.
    overlay: Option<Arc<BTreeMap<PathBuf, String>>>,
}

/// The content of a file that was read through symlinks, which may lead outside the root.
#[derive(Debug)]
pub struct LinkedFile {
    pub bytes: Vec<u8>,
    /// Set if a symlink has led out of the checkout or to a denied file. The content may then be
    /// secret, and must not appear in requests or messages.
    pub outside: Option<ReadRootError>,
}

/// Directories in which other programs and this one keep internal data, such as the packages of
/// private repositories and CI's token for git.
const DENIED_DIRS: [&str; 2] = [".git", ".terraform"];

/// The prefix of the tools' data directories, such as `.terraform-prod` of another job.
const DATA_PREFIX: &str = ".terraform";

/// Marks a cache directory, of this program or another.
const CACHE_TAG: &str = "CACHEDIR.TAG";

/// Lists the modules in a directory of installed modules, which can be anywhere (`TF_DATA_DIR`).
const MANIFEST: &str = "modules.json";

/// The maximum size of a `modules.json` that is read, far above any real manifest.
const MAX_MANIFEST_BYTES: u64 = 64 << 20;

/// Why a [`ReadRoot`] does not read a path.
#[derive(Debug, thiserror::Error)]
pub enum ReadRootError {
    #[error("it points to `{}`, outside `{}`", target.user_display(), read_root.user_display())]
    Outside { target: PathBuf, read_root: PathBuf },
    #[error("it points to `{}`, which may contain secrets", target.user_display())]
    Denied { target: PathBuf },
    #[error("it leads out of its package `{}`", package.user_display())]
    LeavesPackage { package: PathBuf },
    #[error(transparent)]
    Unreadable(#[from] io::Error),
}

impl ReadRoot {
    /// A root at the directory `dir`, which may itself be a link.
    pub fn new(dir: &Path) -> Self {
        // A missing directory has no contents to protect.
        let dir = crate::fs::canonicalize(dir).unwrap_or_else(|_| dir.to_owned());
        Self {
            dir,
            denied: Vec::new(),
            package: None,
            is_checkout: false,
            is_external: false,
            overlay: None,
        }
    }

    /// A root for the user's own files. [`Self::read_following_links`] follows its symlinks
    /// anywhere.
    pub fn for_checkout(dir: &Path) -> Self {
        Self { is_checkout: true, ..Self::new(dir) }
    }

    /// Marks the root as a directory outside the repository that a configuration refers to.
    #[must_use]
    pub fn external(self) -> Self {
        Self { is_external: true, ..self }
    }

    /// The same root, but reading a path in `texts` returns its text instead of the file. The paths
    /// must come from [`Self::resolve`].
    #[must_use]
    pub fn with_overlay(self, texts: BTreeMap<PathBuf, String>) -> Self {
        Self { overlay: (!texts.is_empty()).then(|| Arc::new(texts)), ..self }
    }

    /// Whether errors may quote lines of the files in the root.
    pub fn may_quote(&self) -> bool {
        !self.is_external
    }

    /// The same root for downloaded files in it, whose symlinks must not lead outside.
    #[must_use]
    pub fn into_confined(self) -> Self {
        Self { is_checkout: false, ..self }
    }

    /// A root for a module's package. Its symlinks must not leave it, even to come back.
    pub fn for_package(dir: &Path) -> Self {
        let plain = Self::new(dir);
        Self { package: Some(plain.dir.clone()), ..plain }
    }

    /// This root for a module in the downloaded package of `other`, whose symlinks must not leave
    /// that package. Unchanged for `None`.
    #[must_use]
    pub fn with_package_from(self, other: Option<&Self>) -> Self {
        match other {
            Some(other) => Self { package: other.package.clone(), ..self.into_confined() },
            None => self,
        }
    }

    /// Whether resolving `path` passes through a hidden name in the package. The tools leave these
    /// out of copies.
    pub fn has_hidden_component(&self, path: &Path) -> bool {
        let Some(package) = &self.package else {
            return false;
        };

        ResolvedPath::resolve(path).map_or(true, |ResolvedPath { target, intermediate, links }| {
            let steps = intermediate.iter().chain(&links).chain([&target]);
            let mut names = steps.filter_map(|step| step.strip_prefix(package).ok()).flatten();
            names.any(|name| name.as_encoded_bytes().starts_with(b"."))
        })
    }

    /// Fails if a link in the package leaves it, even to come back. In a copy, it would lead
    /// elsewhere.
    fn check_links_stay_in_package(&self, links: &[PathBuf]) -> Result<(), ReadRootError> {
        let Some(package) = &self.package else {
            return Ok(());
        };

        for link in links.iter().filter(|link| link.starts_with(package)) {
            let ResolvedPath { target, intermediate, .. } = ResolvedPath::resolve(link)?;
            let is_below = |step: &PathBuf| step != package && step.starts_with(package);
            if !(target.starts_with(package) && intermediate.iter().all(is_below)) {
                return Err(ReadRootError::LeavesPackage { package: package.clone() });
            }
        }

        Ok(())
    }

    /// The directory, with all symlinks resolved.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Denies access to more directories. A relative path matches at any depth.
    #[must_use]
    pub fn with_denied(mut self, denied: impl IntoIterator<Item = PathBuf>) -> Self {
        self.denied.extend(denied);
        self
    }

    /// Replaces the denied directories with those of `other`.
    #[must_use]
    pub fn with_denied_from(self, other: Self) -> Self {
        Self { denied: other.denied, ..self }
    }

    /// Whether a path from [`Self::resolve`] is in a directory with internal data.
    pub fn is_denied(&self, target: &Path) -> bool {
        !self.denied_ancestors(target).is_empty()
    }

    /// The directories with internal data that contain `target`, each with the depth at which it
    /// keeps packages. Returns all of them: an attacker can make any directory look like a data
    /// directory, and that must not hide a real one.
    fn denied_ancestors<'t>(&self, target: &'t Path) -> Vec<(&'t Path, usize)> {
        let is_denied_path = self.denied_path_matcher();

        let ancestors: Vec<&Path> = self.ancestors_inside(target).collect();

        let mut denied = Vec::new();
        let mut is_parent_data_dir = false;
        for dir in ancestors.into_iter().rev() {
            let is_data_dir = is_denied_path(dir) || is_data_or_cache_dir(dir);
            if is_data_dir {
                denied.push((dir, 2));
            } else if !is_parent_data_dir && has_manifest(dir) {
                // A data directory already protects the same packages. Its manifest would
                // otherwise be parsed for each file of each module.
                denied.push((dir, 1));
            }
            is_parent_data_dir = is_data_dir;
        }
        denied
    }

    /// Whether a path from [`Self::resolve`] is in a directory whose packages `install` may
    /// replace.
    pub fn is_replaceable(&self, target: &Path) -> bool {
        let is_denied_path = self.denied_path_matcher();
        self.ancestors_inside(target).any(is_denied_path)
    }

    /// `target` and its parents, as far as they are below the root.
    fn ancestors_inside<'t>(&self, target: &'t Path) -> impl Iterator<Item = &'t Path> {
        target.ancestors().take_while(|dir| *dir != self.dir && dir.starts_with(&self.dir))
    }

    /// Recognises denied directories by their paths.
    fn denied_path_matcher(&self) -> impl Fn(&Path) -> bool {
        let denied_paths = self.denied.iter().filter(|denied| denied.is_absolute());
        let denied_paths: Vec<PathBuf> = denied_paths
            .filter_map(|path| Some(ResolvedPath::resolve(path).ok()?.target))
            .collect();

        let names = self.denied.iter().filter(|denied| denied.is_relative());
        let names = DENIED_DIRS.iter().map(Path::new).chain(names.map(|name| &**name));
        let names: Vec<PathBuf> = names.map(to_lowercase).collect();

        move |dir| {
            let text = to_lowercase(dir);
            denied_paths.iter().any(|resolved_path| resolved_path == dir)
                || names.iter().any(|name| text.ends_with(name))
        }
    }

    /// Whether the text of `path`, relative to `base`, stays inside. If so, only a link can lead
    /// outside.
    pub fn contains_lexically(&self, base: &Path, path: &str) -> bool {
        let mut resolved_path = Self::new(base).dir;
        for part in Path::new(path).components() {
            match part {
                Component::CurDir => {}
                Component::ParentDir => {
                    resolved_path.pop();
                }
                Component::Normal(_) | Component::RootDir | Component::Prefix(_) => {
                    resolved_path.push(part);
                }
            }
        }

        resolved_path.starts_with(&self.dir)
    }

    /// The part of `path` below the root. `path` must come from [`Self::resolve`].
    pub fn relative_path<'p>(&self, path: &'p Path) -> &'p Path {
        path.strip_prefix(&self.dir).unwrap_or(path)
    }

    /// Follows all links in `path`.
    ///
    /// Fails if the target is missing or outside the root, or if a link leaves its package or leads
    /// to a state file or to a directory with internal data.
    pub fn resolve(&self, path: &Path) -> Result<PathBuf, ReadRootError> {
        let ResolvedPath { target, links, .. } = ResolvedPath::resolve(path)?;

        // Only a link or `..` can lead into a package that the path does not name.
        if target != path {
            let mut denied = self.denied_ancestors(&target).into_iter();
            if !denied.all(|(dir, depth)| Self::is_in_same_package(path, &target, dir, depth)) {
                return Err(ReadRootError::Denied { target: target.clone() });
            }
        }

        if !target.starts_with(&self.dir) {
            let read_root = self.dir.clone();
            return Err(ReadRootError::Outside { target, read_root });
        }
        self.check_links_stay_in_package(&links)?;
        if is_state_file(&target) && !is_state_file(path) && path.is_symlink() {
            return Err(ReadRootError::Denied { target });
        }

        path.metadata()?;
        Ok(target)
    }

    /// Whether `path` itself names a package in the directory `denied`, at this depth, and
    /// `resolved_path` is in that package.
    fn is_in_same_package(path: &Path, resolved_path: &Path, denied: &Path, depth: usize) -> bool {
        let Ok(path) = std::path::absolute(path) else {
            return false;
        };

        let is_denied = |dir: &&Path| {
            let parent = dir.parent().and_then(|parent| canonicalize(parent).ok());
            parent.is_some_and(|parent| parent.join(dir.file_name().unwrap_or_default()) == denied)
        };
        let Some(denied_dir) = path.ancestors().find(is_denied) else {
            return false;
        };

        let relative = path.strip_prefix(denied_dir).unwrap_or(denied_dir);
        let package = denied.join(relative.components().take(depth).collect::<PathBuf>());
        resolved_path.starts_with(package)
    }

    /// Reads a file of at most `max_size` bytes.
    ///
    /// Fails if [`Self::resolve`] refuses `path`, or the file is unreadable or too large.
    pub fn read_capped(&self, path: &Path, max_size: u64) -> Result<Vec<u8>, ReadRootError> {
        if let Some(bytes) = self.read_plain(path, max_size) {
            return Ok(bytes?);
        }

        let path = self.resolve(path)?;
        match self.overlay.as_ref().and_then(|texts| texts.get(&path)) {
            Some(text) => Ok(text.clone().into_bytes()),
            None => Ok(read(&path, max_size)?),
        }
    }

    /// Reads a file inside the root whose path has no symlink and no `..`, so that [`Self::resolve`]
    /// has nothing to check. `None` for any other path, and if the system cannot tell at once.
    pub fn read_plain(&self, path: &Path, max_size: u64) -> Option<io::Result<Vec<u8>>> {
        if self.overlay.is_some() {
            return None;
        }

        let below = path.strip_prefix(&self.dir).ok()?;
        let is_plain = below.components().all(|part| matches!(part, Component::Normal(_)));
        is_plain.then(|| read_without_links(path, max_size))?
    }

    /// Like [`Self::read_capped`], but follows the links of a checkout to any file, as the tools
    /// do.
    pub fn read_following_links(
        &self,
        path: &Path,
        max_size: u64,
    ) -> Result<LinkedFile, ReadRootError> {
        match self.read_capped(path, max_size) {
            Err(reason @ (ReadRootError::Outside { .. } | ReadRootError::Denied { .. }))
                if self.is_checkout =>
            {
                Ok(LinkedFile { bytes: read(path, max_size)?, outside: Some(reason) })
            }
            inside => inside.map(|bytes| LinkedFile { bytes, outside: None }),
        }
    }
}

/// Whether `dir` looks like a data directory of the tools, a cache directory or a git directory.
fn is_data_or_cache_dir(dir: &Path) -> bool {
    let name = dir.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    let is_git_dir = || dir.join("HEAD").is_file() && dir.join("objects").is_dir();
    dir.is_dir() && (name.starts_with(DATA_PREFIX) || dir.join(CACHE_TAG).exists() || is_git_dir())
}

/// Whether `dir` has a manifest of installed modules (facts/modules 3.2). Users give that name to
/// files of their own, too.
fn has_manifest(dir: &Path) -> bool {
    let path = dir.join(MANIFEST);
    if !path.is_file() {
        return false;
    }

    // A file that cannot be read may be a manifest.
    let Ok(bytes) = read(&path, MAX_MANIFEST_BYTES) else {
        return true;
    };

    let document = serde_json::from_slice::<Value>(&bytes).unwrap_or_default();
    let is_record = |record: &Value| record["Key"].is_string() && record["Dir"].is_string();
    document["Modules"].as_array().is_some_and(|records| records.iter().any(is_record))
}

fn is_state_file(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.to_string_lossy().contains(".tfstate"))
}

fn to_lowercase(path: &Path) -> PathBuf {
    path.to_string_lossy().to_lowercase().into()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    const MANIFEST_TEXT: &str = r#"{"Modules":[{"Key":"","Source":"","Dir":"."}]}"#;

    #[test]
    fn manifest_is_recognised_by_its_structure() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        fs::create_dir(root.join("live")).unwrap();
        let read_root = ReadRoot::new(&root);

        for (text, is_manifest) in [
            (MANIFEST_TEXT, true),
            (r#"{"vpc": "v1"}"#, false),
            (r#"["vpc"]"#, false),
            (r#"{"Modules": ["vpc", {"Key": "dns", "Version": "1.0.0"}]}"#, false),
            (r#"{"modules": [{"key": "vpc", "dir": "network"}]}"#, false),
            ("", false),
        ] {
            fs::write(root.join("live").join(MANIFEST), text).unwrap();
            assert_eq!(read_root.is_denied(&root.join("live/prod/a")), is_manifest, "{text}");
        }
    }

    #[test]
    fn link_in_a_package_must_lead_to_the_same_file_in_a_copy() {
        let dir = tempfile::tempdir().unwrap();
        let package = dir.path().join("package");
        fs::create_dir_all(package.join("a")).unwrap();
        for file in ["beside", "package/file"] {
            fs::write(dir.path().join(file), "").unwrap();
        }

        let repository = ReadRoot::new(dir.path());
        let module_root =
            repository.clone().with_package_from(Some(&ReadRoot::for_package(&package)));

        for (name, text, stays) in [
            ("in", "../file", true),
            ("out", "../../beside", false),
            ("back", "../../package/file", false),
            ("twice", "back", false),
        ] {
            let link = package.join("a").join(name);
            symlink(text, &link).unwrap();
            assert!(repository.resolve(&link).is_ok(), "{name}");
            assert_eq!(module_root.resolve(&link).is_ok(), stays, "{name}");
        }
    }

    #[test]
    fn links_are_followed_as_long_as_they_stay_inside() {
        let dir = tempfile::tempdir().unwrap();
        let inside = dir.path().join("inside");
        fs::create_dir_all(inside.join("a")).unwrap();
        fs::write(inside.join("a/file"), "in").unwrap();
        fs::write(dir.path().join("secret"), "out").unwrap();
        symlink("a/file", inside.join("near")).unwrap();
        symlink("../secret", inside.join("far")).unwrap();
        symlink("..", inside.join("up")).unwrap();
        // The name of this sibling starts with the name of the root.
        fs::create_dir(dir.path().join("inside-out")).unwrap();
        symlink("../inside-out", inside.join("beside")).unwrap();

        let read_root = ReadRoot::new(&inside);
        assert_eq!(read_root.read_capped(&inside.join("near"), 9).unwrap(), b"in");
        for name in ["far", "up", "up/secret", "beside"] {
            let error = read_root.read_capped(&inside.join(name), 9).unwrap_err();
            assert!(matches!(error, ReadRootError::Outside { .. }), "{name}: {error}");
        }

        assert!(read_root.read_following_links(&inside.join("far"), 9).is_err());
        let outside_file =
            ReadRoot::for_checkout(&inside).read_following_links(&inside.join("far"), 9).unwrap();
        assert!(outside_file.bytes == b"out" && outside_file.outside.is_some());
    }

    #[test]
    fn links_lead_to_no_internal_data() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        let other = "a/.terraform-dev/modules/p";
        for module in
            ["a/.terraform/modules/p", "b/.terraform/modules/q", "a/data/modules/p", other]
        {
            fs::create_dir_all(root.join(module)).unwrap();
            fs::write(root.join(module).join("x.tf"), "").unwrap();
        }

        let read_root =
            ReadRoot::new(&root).with_denied([PathBuf::from("data"), root.join("cache")]);
        fs::create_dir_all(root.join("cache/x")).unwrap();
        fs::create_dir_all(root.join("other-cache/x")).unwrap();
        fs::write(root.join("other-cache").join(CACHE_TAG), "").unwrap();

        for (link, target) in [
            ("b/l1", "../a/.terraform/modules/p/x.tf"),
            ("b/l2", "../a/data/modules/p/x.tf"),
            ("b/l10", "../a/.terraform/modules/later"),
            ("b/l11", "../terraform.tfstate"),
            ("b/l3", "../cache/x"),
            ("b/l7", "../other-cache/x"),
            ("b/l8", "../a/.terraform-dev/modules/p/x.tf"),
            ("b/.terraform/l4", "../../a/.terraform/modules/p/x.tf"),
            ("b/.terraform/modules/q/l5", "../r/x.tf"),
            ("b/l6", "../a/.terraform"),
        ] {
            fs::create_dir_all(root.join("b/.terraform/modules/r")).unwrap();
            fs::write(root.join("b/.terraform/modules/r/x.tf"), "").unwrap();
            symlink(target, root.join(link)).unwrap();
            let error = read_root.resolve(&root.join(link)).unwrap_err();
            assert!(matches!(error, ReadRootError::Denied { .. }), "{link}: {error}");
        }

        assert!(read_root.resolve(&root.join("b/l6/modules/p/x.tf")).is_err());
        read_root.resolve(&root.join("b/.terraform/modules/q/x.tf")).unwrap();
    }

    #[test]
    fn denied_directory_does_not_grant_access_to_another_one() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        for package in ["x/a/b/one/.terraform/modules/m", "x/a/b/one/data/modules/m", "x/a/b/two"] {
            fs::create_dir_all(root.join(package)).unwrap();
            fs::write(root.join(package).join("x.tf"), "").unwrap();
        }
        fs::write(root.join("x/a/b/one/data/modules").join(MANIFEST), MANIFEST_TEXT).unwrap();
        let read_root = ReadRoot::new(&root);

        for tag in [None, Some(CACHE_TAG), Some(MANIFEST)] {
            for (number, data) in [".terraform", "data"].into_iter().enumerate() {
                if let Some(tag) = tag {
                    fs::write(root.join("x").join(tag), MANIFEST_TEXT).unwrap();
                }
                let link = root.join(format!("x/a/b/two/{tag:?}{number}"));
                symlink(format!("../one/{data}/modules/m/x.tf"), &link).unwrap();
                let error = read_root.resolve(&link).unwrap_err();
                assert!(matches!(error, ReadRootError::Denied { .. }), "{link:?}: {error}");
            }
        }
    }
}
