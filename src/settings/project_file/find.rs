//! Finds and reads the project file, `provender.hcl`.
//!
//! Unless the user names it, it comes from a repository that may be untrusted. Attacks and their
//! defences:
//! - *A link to a file of this machine*, so that messages quote it: problems of a file outside the
//!   repository are not shown.
//! - *A file in a directory that all users share*, such as `/tmp`: outside of a repository, system
//!   directories are not searched, and a file above the start without the start's owner is an error.
//! - *A download with its own `.git` or project file*, to replace the rules or the mirror: neither
//!   counts.
//! - *Thousands of rules or patterns*, each of which takes memory, and time for every version: the
//!   size of the file is limited.
//! - *A `tool` that makes other rules apply*: it is trusted no more than other tool hints in the
//!   repository (`ToolChoiceOrigin::ProjectFile`).

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell, warning};
use provender_foundation::fs::to_slash_string;

use crate::checkout::{find_repository_root, is_worktree_of, may_be_sparse};
use crate::project_file::file::{LoadedProjectFile, PROJECT_FILE_NAME};
use crate::project_file::nested::{ProjectSettings, canonical};
use crate::project_file::scope::{SearchScope, is_downloaded, shared_dir};

/// Where the user has started a run. All paths are absolute.
#[derive(Debug, Clone)]
pub struct RunStart {
    /// The user's directory, before any `--chdir`.
    pub user_dir: PathBuf,
    /// For a shim, the directory of the command that has called it. Its files also apply outside of
    /// its project, because wrappers run the tool in temporary directories.
    pub command_dir: Option<PathBuf>,
}

/// Lists the project files that git tracks in the work tree at a path, but has not checked out.
type FindLeftOutFiles<'f> = &'f dyn Fn(&Path) -> Vec<PathBuf>;

impl RunStart {
    /// The start of a run that is not a shim.
    pub fn new(user_dir: &Path) -> Self {
        Self { user_dir: user_dir.to_owned(), command_dir: None }
    }
}

/// Finds and caches the project files of a run.
///
/// [`Self::discover`] creates it by a search, and [`Self::named`] for `--config`. Commands
/// then ask for the settings of each root module's directory. Clones share the cache, so each file
/// is read once. The default value has no files.
#[derive(Debug, Clone, Default)]
pub struct ProjectFiles {
    run: ProjectSettings,
    /// The directories that are searched; `None` if no other file is read.
    scope: Option<SearchScope>,
    /// For a shim in another worktree than its command, the top of the command's. Its files apply, too.
    /// Terragrunt makes such worktrees for a git filter, and they lack what is not committed.
    original: Option<PathBuf>,
    /// The project files that a sparse checkout has left out.
    left_out: Vec<PathBuf>,
    /// The settings read so far, by canonical directory.
    known: Arc<Mutex<HashMap<PathBuf, ProjectSettings>>>,
}

impl ProjectFiles {
    /// Reads the file that the user named, which then applies to every directory. No other file is
    /// searched for. `home` is the user's home directory.
    ///
    /// Fails if the file is missing, unreadable, too large or invalid.
    pub fn named(path: PathBuf, home: Option<&Path>) -> Result<Self, Diagnostic> {
        let mut files = Self::default();
        files.run.push(LoadedProjectFile::read(path, home)?);
        Ok(files)
    }

    /// The files of the repository around `dir`, or of the copy without `.git`. If a shim runs in a
    /// directory that belongs to no project, the files of its command apply.
    ///
    /// Fails if a file that applies to `dir` is unreadable, too large, invalid or not checked out.
    pub fn discover(
        start: &RunStart,
        dir: &Path,
        home: Option<&Path>,
        find_left_out: FindLeftOutFiles<'_>,
    ) -> Result<Self, Diagnostic> {
        let search = |dir: &Path| {
            let scope = SearchScope::around(dir, &start.user_dir, home);
            let left_out = match &scope {
                SearchScope::Repository { top } if may_be_sparse(top) => find_left_out(top),
                SearchScope::Repository { .. } | SearchScope::Copy { .. } => Vec::new(),
            };
            let original =
                start.command_dir.as_ref().and_then(|dir| find_repository_root(dir, home));
            let original = original.filter(|top| is_worktree_of(scope.top(), top));
            Self { scope: Some(scope), original, left_out, ..Self::default() }.with_run_in(dir)
        };

        let own = search(dir)?;
        let is_project =
            own.run.path().is_some() || matches!(own.scope, Some(SearchScope::Repository { .. }));

        match &start.command_dir {
            Some(command_dir) if !is_project => {
                search(&shared_dir(command_dir, dir, home))?.with_run_in(dir)
            }
            Some(_) | None => Ok(own),
        }
    }

    /// The same files, for a command that runs in `dir`.
    fn with_run_in(self, dir: &Path) -> Result<Self, Diagnostic> {
        Ok(Self { run: self.for_dir(dir)?, ..self })
    }

    /// Whether the files came with the checkout, so that a pull request can change them.
    pub fn is_in_checkout(&self) -> bool {
        self.scope.is_some()
    }

    /// The place of `path` in the work tree of the command, if a shim runs in another one.
    pub fn original_of(&self, path: &Path) -> Option<PathBuf> {
        let below = path.strip_prefix(self.scope.as_ref()?.top()).ok()?;
        Some(self.original.as_ref()?.join(below))
    }

    /// The settings of the directory in which the command runs.
    pub fn for_run(&self) -> &ProjectSettings {
        &self.run
    }

    /// The settings of `dir`, or those of the run if `dir` is outside of the searched directories.
    /// Blocks the thread.
    ///
    /// Fails if a file in `dir` or above is unreadable, too large, invalid or not checked out.
    pub fn for_dir(&self, dir: &Path) -> Result<ProjectSettings, Diagnostic> {
        let dir = canonical(dir);
        let Some(scope) = self.scope.as_ref().filter(|scope| dir.starts_with(scope.top())) else {
            return Ok(self.run.clone());
        };
        let ancestors: Vec<_> =
            dir.ancestors().take_while(|dir| dir.starts_with(scope.top())).collect();

        let mut known = self.known.lock();
        let mut settings = ProjectSettings::default();
        for dir in ancestors.into_iter().rev() {
            if let Some(found) = known.get(dir) {
                settings = found.clone();
                continue;
            }

            let outer = settings.clone();
            if let Some((top, dir)) = self.original.clone().zip(self.original_of(dir))
                && let Some(loaded) =
                    self.read_file_in(&dir, &SearchScope::Repository { top }, &outer)?
            {
                settings.push(loaded);
            }
            if let Some(loaded) = self.read_file_in(dir, scope, &outer)? {
                warn_about_ignored_settings(&outer, &loaded);
                settings.push(loaded);
            }
            known.insert(dir.to_owned(), settings.clone());
        }

        Ok(settings)
    }

    /// The project file in `dir`, if it has one that counts. `outer` has the files above it.
    fn read_file_in(
        &self,
        dir: &Path,
        scope: &SearchScope,
        outer: &ProjectSettings,
    ) -> Result<Option<LoadedProjectFile>, Diagnostic> {
        let path = dir.join(PROJECT_FILE_NAME);
        if path.symlink_metadata().is_err() {
            if self.left_out.contains(&path) {
                return Err(not_checked_out(&path, scope.top()));
            }
            return Ok(None);
        }

        if is_downloaded(dir) {
            tracing::info!("ignoring `{}`, which is part of a download", path.user_display());
            return Ok(None);
        }
        if scope.is_foreign(&path) {
            return Err(foreign_file(&path));
        }

        // Without `.git`, the outermost file is the highest that is known to be part of the copy.
        let root = match scope {
            SearchScope::Repository { top } => top,
            SearchScope::Copy { .. } => {
                outer.files().first().and_then(|outermost| outermost.path.parent()).unwrap_or(dir)
            }
        };
        LoadedProjectFile::read_in_repository(&path, root).map(Some)
    }
}

/// The file may be untrusted, or hold the rules of this project. Neither may be guessed.
fn foreign_file(file: &Path) -> Diagnostic {
    let apply = shell::option("--config", file.display());

    ErrorKind::Usage
        .error(format!("the project file `{}` belongs to another user", file.user_display()))
        .hint(format!("to apply it, pass {apply}, or set `PROVENDER_CONFIG`"))
        .hint("if it is not part of your project, name your own file that way; it may be empty")
}

fn not_checked_out(file: &Path, top: &Path) -> Diagnostic {
    let pattern = format!("/{}", to_slash_string(file.strip_prefix(top).unwrap_or(file)));
    let add = shell::literal("git -C").value(top.display()).literal("sparse-checkout add");

    ErrorKind::Local
        .error(format!("a sparse checkout has left out the project file `{}`", file.user_display()))
        .hint(format!("add it to the patterns of the checkout, as with {}", add.value(pattern)))
}

fn warn_about_ignored_settings(outer: &ProjectSettings, nested: &LoadedProjectFile) {
    if let Some((_, file)) = outer.mirror()
        && nested.file.mirror.is_some()
    {
        tracing::warn!(
            "ignoring `mirror` in `{}`, because `{}` sets it",
            nested.path.user_display(),
            file.user_display()
        );
    }

    if let Some(top) = outer.files().first()
        && !nested.file.rules.direct.is_empty()
    {
        warning!("ignoring `direct` in `{}`", nested.path.user_display())
            .hint(format!("move it to the top project file, `{}`", top.path.user_display()))
            .warn();
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn discover(dir: &Path, home: Option<&Path>) -> Result<ProjectFiles, Diagnostic> {
        ProjectFiles::discover(&RunStart::new(dir), dir, home, &|_| Vec::new())
    }

    /// The project file that is found from `dir`, relative to a directory with these files.
    fn discovered_path(dir: &str, files: &[&str]) -> Option<String> {
        let root = tempfile::tempdir().unwrap();
        let root = provender_foundation::fs::canonicalize(root.path()).unwrap();
        fs::create_dir_all(root.join(dir)).unwrap();
        for name in files {
            let file = root.join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }

        let loaded = discover(&root.join(dir), Some(&root.join("home"))).unwrap();
        Some(provender_foundation::fs::to_slash_string(
            loaded.for_run().path()?.strip_prefix(&root).unwrap(),
        ))
    }

    #[test]
    fn nearest_file_up_to_the_repository_root_is_used() {
        for (dir, files, expected) in [
            ("a/b", &["a/.git/HEAD", "a/provender.hcl"][..], Some("a/provender.hcl")),
            (
                "a/b",
                &["a/.git/HEAD", "a/provender.hcl", "a/b/provender.hcl"],
                Some("a/b/provender.hcl"),
            ),
            ("a/b", &["a/.git/HEAD", "provender.hcl"], None),
            ("a/b", &["a/provender.hcl"], Some("a/provender.hcl")),
            ("a/b", &["provender.hcl"], None),
            ("a/b", &["a/b/provender.hcl"], Some("a/b/provender.hcl")),
            // Some users keep their home directory in git.
            ("home/b", &["home/.git/HEAD", "home/provender.hcl"], None),
        ] {
            assert_eq!(discovered_path(dir, files).as_deref(), expected, "{dir} {files:?}");
        }
    }

    #[test]
    fn download_neither_ends_the_search_nor_adds_a_file() {
        const UNIT: &str = "a/.terragrunt-stack/u";
        const NESTED: &str = "a/.terragrunt-stack/u/.terragrunt-stack/v";
        const MANIFEST: &str = ".terragrunt-stack-manifest";

        for (dir, own_files, is_used) in [
            (UNIT, &[".git/HEAD"][..], false),
            (UNIT, &[".git/HEAD", PROJECT_FILE_NAME], false),
            ("a/.terragrunt-cache/x/y", &[".git/HEAD", PROJECT_FILE_NAME], false),
            ("a/beside-the-stack", &[".git/HEAD", "terragrunt.hcl"], false),
            (NESTED, &[MANIFEST, PROJECT_FILE_NAME], false),
            // A local template is the user's own code.
            (UNIT, &[MANIFEST, PROJECT_FILE_NAME], true),
        ] {
            for top in ["a/.git/HEAD", "a/README.md"] {
                let own: Vec<_> = own_files.iter().map(|name| format!("{dir}/{name}")).collect();
                let mut files = vec![top, "a/provender.hcl", "a/terragrunt.stack.hcl"];
                files.extend(own.iter().map(String::as_str));

                let expected = format!("{}/provender.hcl", if is_used { dir } else { "a" });
                assert_eq!(discovered_path(dir, &files), Some(expected), "{files:?}");
            }
        }
    }

    /// The directories whose project files apply to a run in `dir`, outermost first. `start` is the
    /// user's directory, and for a shim also that of the command.
    fn applied_dirs(start: &[&str], dir: &str) -> Vec<String> {
        let root = tempfile::tempdir().unwrap();
        let root = provender_foundation::fs::canonicalize(root.path()).unwrap();
        let home = root.join("home");
        let path = |dir: &str| home.join(dir);

        for dir in start.iter().chain(&[dir, "clone/.git", "copy/nested/.git"]) {
            fs::create_dir_all(path(dir)).unwrap();
        }
        for dir in ["..", "clone", "copy", "copy/envs", "copy/live/legacy", "bare/envs"] {
            fs::create_dir_all(path(dir)).unwrap();
            fs::write(path(dir).join(PROJECT_FILE_NAME), "").unwrap();
        }

        let start =
            RunStart { user_dir: path(start[0]), command_dir: start.get(1).copied().map(path) };
        let files =
            ProjectFiles::discover(&start, &path(dir), Some(&home), &|_| Vec::new()).unwrap();

        let dirs = files.for_run().files().iter().map(|loaded| loaded.path.parent().unwrap());
        dirs.map(|dir| provender_foundation::fs::to_slash_string(dir.strip_prefix(&home).unwrap()))
            .collect()
    }

    #[test]
    fn copy_without_git_has_the_same_files_from_every_start() {
        for (start, dir, expected) in [
            ("copy", "copy/app", &["copy"][..]),
            ("copy", "copy/envs/prod", &["copy", "copy/envs"]),
            ("copy", "copy/envs", &["copy", "copy/envs"]),
            ("copy/live/app", "copy/live/app", &["copy"]),
            ("temp", "copy/app", &["copy"]),
            ("bare", "bare/envs/prod", &["bare/envs"]),
            // `--chdir` takes nothing along, and another repository has its own settings.
            ("copy", "temp", &[]),
            ("clone", "temp", &[]),
            ("copy", "copy/nested/app", &[]),
        ] {
            assert_eq!(applied_dirs(&[start], dir), expected, "{start} {dir}");
        }
    }

    #[test]
    fn shim_takes_the_files_of_its_command_outside_of_every_project() {
        for (user_dir, command_dir, dir, expected) in [
            ("copy", "copy", "copy/envs/prod", &["copy", "copy/envs"][..]),
            ("copy", "copy", "temp", &["copy"]),
            ("clone/test", "clone/test", "temp", &["clone"]),
            ("copy", "copy", "clone/app", &["clone"]),
            ("copy", "copy", "copy/nested", &[]),
            ("bare", "bare", "temp", &[]),
            ("copy/live/legacy", "copy/live/legacy", "copy/live/network", &["copy"]),
            ("bare/envs", "bare/envs", "bare/network", &[]),
            // The user has passed `--chdir` to `exec`.
            ("copy", "copy/app", "copy/app", &["copy"]),
            ("copy", "copy/app", "temp", &["copy"]),
            ("copy", "copy/envs", "copy/envs/prod", &["copy", "copy/envs"]),
            ("copy", "copy/live/legacy", "copy/live/network", &["copy"]),
            ("temp", "copy", "copy/app", &["copy"]),
            ("copy", "temp", "temp", &[]),
        ] {
            let applied = applied_dirs(&[user_dir, command_dir], dir);
            assert_eq!(applied, expected, "{user_dir} {command_dir} {dir}");
        }
    }

    #[test]
    fn oversized_file_is_rejected() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join(PROJECT_FILE_NAME);
        for (count, is_read) in [(1000, true), (100_000, false)] {
            fs::write(&path, format!("exclude = [{}]", "\"a/**\",".repeat(count))).unwrap();
            assert_eq!(discover(root.path(), None).is_ok(), is_read, "{count}");
            assert_eq!(LoadedProjectFile::read(path.clone(), None).is_ok(), is_read, "{count}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_file_outside_the_repository_is_read_but_not_quoted() {
        let root = tempfile::tempdir().unwrap();
        let repository = root.path().join("repository");
        fs::create_dir_all(repository.join(".git")).unwrap();
        fs::write(root.path().join("secret"), "password = 1\n").unwrap();
        std::os::unix::fs::symlink("../secret", repository.join("provender.hcl")).unwrap();

        let error = discover(&repository, None).unwrap_err();
        assert!(error.to_string().ends_with("is invalid"), "{error}");
        assert!(!format!("{error:?}").contains("password"), "{error:?}");

        fs::write(root.path().join("secret"), "tool = \"tofu\"\n").unwrap();
        assert!(discover(&repository, None).unwrap().for_run().tool().is_some());
    }
}
