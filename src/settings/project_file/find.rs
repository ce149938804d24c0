//! Finds and reads the project file, `provender.hcl`.
//!
//! Unless the user names it, it comes from a repository that may be untrusted. Attacks and their
//! defences:
//! - *A link to a file of this machine*, so that messages quote it: problems of a file outside the
//!   repository are not shown.
//! - *A file in a directory that all users share*, such as `/tmp`: outside of a repository, no
//!   directory above the one where the user has started is searched.
//! - *Thousands of rules or patterns*, each of which takes memory, and time for every version: the
//!   size of the file is limited.
//! - *A `tool` that makes other rules apply*: it is trusted no more than other tool hints in the
//!   repository (`ToolChoiceOrigin::ProjectFile`).

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_foundation::diagnostic::{Diagnostic, UserDisplay};

use crate::checkout::{find_repository_root, is_beside_non_git_dir};
use crate::project_file::file::PROJECT_FILE_NAME;
use crate::project_file::loaded::LoadedProjectFile;
use crate::project_file::nested::{ProjectSettings, canonical};

/// Where the user has started a run. A directory that is in no repository, and has no project file
/// of its own, takes the project files from here. All paths are absolute.
#[derive(Debug, Clone)]
pub struct RunStart {
    /// The user's directory, before any `--chdir`. Its files apply only below it.
    pub user_dir: PathBuf,
    /// For a shim, the directory of the command that has called it. Its files also apply elsewhere,
    /// because wrappers run the tool in temporary directories.
    pub command_dir: Option<PathBuf>,
}

impl RunStart {
    /// The start of a run that is not a shim.
    pub fn new(user_dir: &Path) -> Self {
        Self { user_dir: user_dir.to_owned(), command_dir: None }
    }
}

/// Finds and caches the project files of a run.
///
/// [`Self::discover_from`] creates it by a search, and [`Self::named`] for `--config`. Commands
/// then ask for the settings of each root module's directory. Clones share the cache, so each file
/// is read once. The default value has no files.
#[derive(Debug, Clone, Default)]
pub struct ProjectFiles {
    run: ProjectSettings,
    /// The highest directory that is searched; `None` if no other file is read.
    top: Option<PathBuf>,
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

    /// The files of the repository around `dir`. Outside of a repository, those in `dir` and below.
    ///
    /// Fails if a file that applies to `dir` is unreadable, too large or invalid.
    pub fn discover(dir: &Path, home: Option<&Path>) -> Result<Self, Diagnostic> {
        let top = find_repository_root(dir, home).unwrap_or_else(|| canonical(dir));
        Self { top: Some(top), ..Self::default() }.with_run_in(dir)
    }

    /// Like [`Self::discover`], but if `dir` is in no repository and has no project file, takes the
    /// files of `start`. Below the start, the files on the way to `dir` apply, too. A start without
    /// a project file changes nothing, since it may be a directory that all users share.
    ///
    /// Fails if a file that applies to `dir` is unreadable, too large or invalid.
    pub fn discover_from(
        start: &RunStart,
        dir: &Path,
        home: Option<&Path>,
    ) -> Result<Self, Diagnostic> {
        let own = Self::discover(dir, home)?;
        if own.run.path().is_some() || find_repository_root(dir, home).is_some() {
            return Ok(own);
        }
        let real = canonical(dir);

        // Without `.git`, the command may run in one unit of a larger tree. The file of that unit
        // must not apply to a `dependency` beside it.
        if let Some(command_dir) = &start.command_dir
            && !is_beside_non_git_dir(&real, &canonical(command_dir), home)
        {
            let files = Self::discover_from(&RunStart::new(&start.user_dir), command_dir, home)?;
            if files.run.path().is_some() {
                return files.with_run_in(dir);
            }
        }

        if real.starts_with(canonical(&start.user_dir)) {
            let files = Self::discover(&start.user_dir, home)?;
            if files.run.path().is_some() {
                return files.with_run_in(dir);
            }
        }

        Ok(own)
    }

    /// The same files, for a command that runs in `dir`.
    fn with_run_in(self, dir: &Path) -> Result<Self, Diagnostic> {
        Ok(Self { run: self.for_dir(dir)?, ..self })
    }

    /// Whether the files came with the checkout, so that a pull request can change them.
    pub fn is_in_checkout(&self) -> bool {
        self.top.is_some()
    }

    /// The settings of the directory in which the command runs.
    pub fn for_run(&self) -> &ProjectSettings {
        &self.run
    }

    /// The settings of `dir`, or those of the run if `dir` is outside of the searched directories.
    /// Blocks the thread.
    ///
    /// Fails if a file in `dir` or above is unreadable, too large or invalid.
    pub fn for_dir(&self, dir: &Path) -> Result<ProjectSettings, Diagnostic> {
        let dir = canonical(dir);
        let Some(top) = self.top.as_ref().filter(|top| dir.starts_with(top)) else {
            return Ok(self.run.clone());
        };
        let ancestors: Vec<_> = dir.ancestors().take_while(|dir| dir.starts_with(top)).collect();

        let mut known = self.known.lock();
        let mut settings = ProjectSettings::default();
        for dir in ancestors.into_iter().rev() {
            if let Some(found) = known.get(dir) {
                settings = found.clone();
                continue;
            }

            let path = dir.join(PROJECT_FILE_NAME);
            if path.symlink_metadata().is_ok() {
                let loaded = LoadedProjectFile::read_in_repository(&path, top)?;
                warn_about_ignored_settings(&settings, &loaded);
                settings.push(loaded);
            }
            known.insert(dir.to_owned(), settings.clone());
        }

        Ok(settings)
    }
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
        tracing::warn!(
            "ignoring `direct` in `{}`; move it to the top project file, `{}`",
            nested.path.user_display(),
            top.path.user_display()
        );
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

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

        let loaded = ProjectFiles::discover(&root.join(dir), Some(&root.join("home"))).unwrap();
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
            ("a/b", &["a/provender.hcl"], None),
            ("a/b", &["a/b/provender.hcl"], Some("a/b/provender.hcl")),
            // Some users keep their home directory in git.
            ("home/b", &["home/.git/HEAD", "home/provender.hcl"], None),
        ] {
            assert_eq!(discovered_path(dir, files).as_deref(), expected, "{dir} {files:?}");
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
        let files = ProjectFiles::discover_from(&start, &path(dir), Some(&home)).unwrap();

        let dirs = files.for_run().files().iter().map(|loaded| loaded.path.parent().unwrap());
        dirs.map(|dir| provender_foundation::fs::to_slash_string(dir.strip_prefix(&home).unwrap()))
            .collect()
    }

    #[test]
    fn chdir_takes_the_files_of_the_start_only_below_it() {
        for (start, dir, expected) in [
            ("copy", "copy/app", &["copy"][..]),
            ("copy", "copy/envs/prod", &["copy", "copy/envs"]),
            ("copy", "temp", &[]),
            ("clone", "temp", &[]),
            // A directory with its own file and another repository stay as they are.
            ("copy", "copy/envs", &["copy/envs"]),
            ("copy", "copy/nested/app", &[]),
            // A start without a file changes nothing, and its parents are not read.
            ("bare", "bare/envs/prod", &[]),
            ("copy/live", "copy/live/app", &[]),
        ] {
            assert_eq!(applied_dirs(&[start], dir), expected, "{start} {dir}");
        }
    }

    #[test]
    fn shim_takes_the_files_of_its_command_except_beside_a_start_without_git() {
        for (user_dir, command_dir, dir, expected) in [
            ("copy", "copy", "copy/envs/prod", &["copy", "copy/envs"][..]),
            ("copy", "copy", "temp", &["copy"]),
            ("clone/test", "clone/test", "temp", &["clone"]),
            ("copy", "copy", "clone/app", &["clone"]),
            ("copy", "copy", "copy/nested", &[]),
            ("bare", "bare", "temp", &[]),
            ("copy/live/legacy", "copy/live/legacy", "copy/live/network", &[]),
            // The user has passed `--chdir` to `exec`.
            ("copy", "copy/app", "copy/app", &["copy"]),
            ("copy", "copy/app", "temp", &["copy"]),
            ("copy", "copy/envs", "copy/envs/prod", &["copy/envs"]),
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
            assert_eq!(ProjectFiles::discover(root.path(), None).is_ok(), is_read, "{count}");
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

        let error = ProjectFiles::discover(&repository, None).unwrap_err();
        assert!(error.to_string().ends_with("is invalid"), "{error}");
        assert!(!format!("{error:?}").contains("password"), "{error:?}");

        fs::write(root.path().join("secret"), "tool = \"tofu\"\n").unwrap();
        assert!(ProjectFiles::discover(&repository, None).unwrap().for_run().tool().is_some());
    }
}
