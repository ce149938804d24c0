//! The lock files of a commit, or of the working tree.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use provender_configuration::{STACK_LOCKS_DIR, is_configuration_file};
use provender_foundation::address::clean_path;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ReadRoot};
use provender_foundation::hash::CommitId;
use provender_foundation::hcl::MAX_HCL_BYTES;
use provender_foundation::task::parallel_map;
use provender_protocols::git::{BlobId, History};

/// Linux follows this many symlinks in one path.
const MAX_LINKS: usize = 40;

/// Directories with downloads, which git would list if no `.gitignore` names them.
const DOWNLOAD_DIRS: [&str; 2] = [".terraform/", ".terragrunt-cache/"];

/// The files that variables, `jsondecode` and `yamldecode` usually read.
const VALUE_SUFFIXES: [&str; 4] = [".tfvars", ".json", ".yaml", ".yml"];

/// Where the content of a file is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Blob(BlobId),
    /// In the working tree, at this path from the top of the repository.
    File(PathBuf),
}

/// The content of a file, or why it cannot be read.
pub(super) type FileBytes = Result<Arc<[u8]>, Diagnostic>;

/// The lock files of one revision. A symlink stands for its target, and is left out
/// if that is not in the repository.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    /// The lock files of each directory that has any file, by name. A directory is named by its path
    /// from the top of the repository, which itself is `.`.
    pub(super) dirs: BTreeMap<String, BTreeMap<String, Content>>,
    /// The directories with a configuration file, or with one that Terragrunt may read.
    pub(super) configured: BTreeSet<String>,
    /// Those files, by their paths.
    pub(super) configuration: BTreeMap<String, Content>,
    /// The files with values from which a source or a version may be computed, by their paths.
    pub(super) values: BTreeMap<String, Content>,
    /// Whether the revision has git submodules, whose files are not listed.
    pub(super) has_submodules: bool,
    module_dirs: BTreeSet<String>,
}

/// Reads snapshots and their files.
pub(super) struct Repository {
    pub(super) history: History,
    pub(super) root: ReadRoot,
}

impl Snapshot {
    pub(super) fn file(&self, dir: &str, name: &str) -> Option<&Content> {
        self.dirs.get(dir)?.get(name)
    }

    /// Whether `dir` has a file that Terraform or OpenTofu reads.
    pub(super) fn has_module_files(&self, dir: &str) -> bool {
        self.module_dirs.contains(dir)
    }

    /// Adds the directory of the file `path`, and the file itself if `diff` may read its `content`.
    fn insert(&mut self, path: &str, content: Option<Content>) {
        let (dir, name) = split_path(path);
        if is_configuration_file(name) || (name.contains(".hcl") && !is_relevant(name)) {
            self.configured.insert(dir.to_owned());
            self.configuration.extend(content.clone().map(|content| (path.to_owned(), content)));
        } else if VALUE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) {
            self.values.extend(content.clone().map(|content| (path.to_owned(), content)));
        }

        if is_configuration_file(name) && !self.has_module_files(dir) {
            self.module_dirs.insert(dir.to_owned());
        }

        self.has_submodules |= path == ".gitmodules";

        let files = self.dirs.entry(dir.to_owned()).or_default();
        if let Some(content) = content
            && is_relevant(name)
        {
            files.insert(name.to_owned(), content);
        }
    }
}

impl Repository {
    pub(super) async fn commit(&self, commit: &CommitId) -> Result<Snapshot, Diagnostic> {
        let files = self.history.files(commit).await?;

        // Most repositories have no such symlink, and need neither of these maps.
        let mut links = BTreeMap::new();
        let mut blobs = BTreeMap::new();
        if files.iter().any(|file| file.is_symlink && is_relevant(&file.path)) {
            let symlinks = files.iter().filter(|file| file.is_symlink);
            let ids = symlinks.clone().map(|file| &file.blob).collect();
            let targets = self.history.read_blobs(&ids, MAX_HCL_BYTES).await?;

            for file in symlinks {
                let target = targets.get(&file.blob).and_then(|target| target.as_deref().ok());
                let target = target.map(String::from_utf8_lossy);
                links.extend(target.map(|target| (file.path.as_str(), target.into_owned())));
            }
            blobs.extend(files.iter().map(|file| (file.path.as_str(), &file.blob)));
        }

        let mut snapshot = Snapshot::default();
        for file in &files {
            let blob = if file.is_symlink && is_relevant(&file.path) {
                follow_links(&file.path, &links).and_then(|path| blobs.get(path.as_str()).copied())
            } else {
                Some(&file.blob)
            };
            snapshot.insert(&file.path, blob.cloned().map(Content::Blob));
        }
        Ok(snapshot)
    }

    /// The files that `git add --all` would commit. As in the search for root modules, a hidden
    /// directory below `scope` counts only as far as git tracks it.
    pub(super) async fn working_tree(&self, scope: &str) -> Result<Snapshot, Diagnostic> {
        let (work_tree, root) = (self.history.work_tree(), self.root.dir());
        let (tracked, untracked) = tokio::try_join!(
            work_tree.tracked_files(root),
            work_tree.untracked_files(root, &DOWNLOAD_DIRS)
        )?;

        let mut snapshot = Snapshot::default();
        let mut paths = Vec::new();
        for file in tracked {
            if file.is_skipped && !root.join(&file.path).exists() {
                // A sparse checkout has left the file out, which does not remove it.
                snapshot.insert(&fs::to_slash_string(&file.path), Some(Content::Blob(file.blob)));
            } else {
                paths.push(file.path);
            }
        }

        let is_visible =
            |path: &PathBuf| !is_hidden(scope, split_path(&fs::to_slash_string(path)).0);
        paths.extend(untracked.into_iter().filter(is_visible));

        let mut dir_exists = BTreeMap::new();
        for path in &paths {
            // Git still lists the files of a directory that was deleted.
            let dir = path.parent().unwrap_or(path);
            if *dir_exists.entry(dir).or_insert_with(|| root.join(dir).try_exists().unwrap_or(true))
            {
                let name = fs::to_slash_string(path);
                let may_exist = !is_relevant(&name) || self.has_file(path);
                snapshot.insert(&name, may_exist.then(|| Content::File(path.clone())));
            }
        }
        Ok(snapshot)
    }

    /// Reads all `contents`, in order. One git process reads the blobs, each of them once.
    pub(super) async fn read(
        &self,
        contents: &[&Content],
        max_size: u64,
    ) -> Result<Vec<FileBytes>, Diagnostic> {
        let mut ids = BTreeSet::new();
        for content in contents {
            if let Content::Blob(id) = content {
                ids.insert(id);
            }
        }

        let blobs = self.history.read_blobs(&ids, max_size).await?;

        let root = &self.root;
        Ok(parallel_map(contents, |content| match content {
            Content::Blob(id) => blobs[id].clone(),
            Content::File(path) => {
                let bytes = root.read_capped(&root.dir().join(path), max_size);
                bytes.map(Arc::from).map_err(|error| ErrorKind::Local.error(error.to_string()))
            }
        }))
    }

    /// The paths of the configuration files and files with values that may differ. Blocks the thread.
    pub(super) fn touched_paths<'s>(&self, old: &'s Snapshot, new: &'s Snapshot) -> Vec<&'s str> {
        let mut files = Vec::new();
        for (old, new) in [(&old.configuration, &new.configuration), (&old.values, &new.values)] {
            let paths: BTreeSet<_> = old.keys().chain(new.keys()).collect();
            files.extend(
                paths.into_iter().map(|path| (path.as_str(), old.get(path), new.get(path))),
            );
        }

        let root = &self.root;
        let unchanged = parallel_map(&files, |(_, old, new)| is_unchanged(root, *old, *new));
        let touched = files.iter().zip(unchanged).filter(|(_, is_same)| !is_same);
        touched.map(|((path, ..), _)| *path).collect()
    }

    /// Whether the working tree has a file at `path`. If that cannot be told, reading it says why.
    fn has_file(&self, path: &Path) -> bool {
        let path = self.root.dir().join(path);
        match path.symlink_metadata() {
            Ok(found) if found.is_symlink() => {
                self.root.resolve(&path).is_ok_and(|target| target.is_file())
            }
            Ok(found) => found.is_file(),
            Err(error) => error.kind() == std::io::ErrorKind::PermissionDenied,
        }
    }
}

/// Whether both are known to have the same bytes. `root` is the working tree. Runs no git, but blocks
/// the thread.
pub(super) fn is_unchanged(root: &ReadRoot, old: Option<&Content>, new: Option<&Content>) -> bool {
    let (Some(Content::Blob(id)), Some(Content::File(path))) = (old, new) else {
        return old == new;
    };
    root.read_capped(&root.dir().join(path), MAX_HCL_BYTES).is_ok_and(|bytes| id.matches(&bytes))
}

/// The name of the directory `dir` as seen from `scope`; `None` if it is not in or below `scope`.
pub(super) fn name_in<'d>(scope: &str, dir: &'d str) -> Option<&'d str> {
    match scope {
        "." => Some(dir),
        _ if dir == scope => Some("."),
        _ => dir.strip_prefix(scope)?.strip_prefix('/'),
    }
}

/// Whether `dir` is in a hidden directory below `scope`, other than that for the locks of a stack.
fn is_hidden(scope: &str, dir: &str) -> bool {
    let mut names = name_in(scope, dir).unwrap_or(dir).split('/');
    names.any(|name| name.starts_with('.') && name != "." && name != STACK_LOCKS_DIR)
}

pub(super) fn split_path(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or((".", path))
}

fn is_relevant(path: &str) -> bool {
    let (_, name) = split_path(path);
    name == LOCK_FILE_NAME || name == MODULE_LOCK_NAME
}

/// Replaces the symlinks in `path` by their targets. `None` for a cycle or an absolute target.
fn follow_links(path: &str, links: &BTreeMap<&str, String>) -> Option<String> {
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        let ends = path.match_indices('/').map(|(end, _)| end).chain([path.len()]);
        let mut parts = ends.map(|end| path.split_at(end));
        let Some((link, rest)) = parts.find(|(start, _)| links.contains_key(start)) else {
            return Some(path);
        };

        let target = links.get(link).filter(|target| !Path::new(target).has_root())?;
        path = clean_path(&format!("{}/{target}{rest}", split_path(link).0));
    }
    None
}
