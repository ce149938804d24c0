//! The command-line options of a run, before variables and project files are considered.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::address::{DirPattern, Tool};
use crate::cache::LinkMode;
use crate::configuration::VariableArg;
use crate::diagnostic::{Diagnostic, ExitCode, UserDisplay};
use crate::http::AllowedHost;
use crate::signature::ExpiredKeyPolicy;

/// The options of a run. `chdir` is relative to `working_dir`, and all other paths to `chdir`.
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub(crate) struct RunOptions<'a> {
    /// The absolute path of the directory in which the process runs.
    pub(crate) working_dir: &'a Path,
    pub(crate) chdir: Option<&'a Path>,
    pub(crate) config: Option<&'a Path>,
    pub(crate) ignores_project_file: bool,
    /// Empty without `--tool`, and two for `--tool both`.
    pub(crate) tools: &'a [Tool],

    /// The root module that decides the tool, unless it is the one in `chdir`.
    pub(crate) root_module: Option<&'a Path>,
    pub(crate) roots: &'a [PathBuf],
    pub(crate) recursion: Recursion,
    pub(crate) excluded: &'a [DirPattern],
    pub(crate) variables: &'a [VariableArg],
    pub(crate) allowed_env: &'a [String],

    pub(crate) source: SourceArg<'a>,
    pub(crate) platforms: &'a [String],
    pub(crate) min_age: Option<Duration>,
    pub(crate) expired_keys: Option<ExpiredKeyPolicy>,
    pub(crate) trust_filenames: bool,

    pub(crate) cache_dir: Option<&'a Path>,
    pub(crate) no_cache: bool,
    pub(crate) link_mode: Option<LinkMode>,

    pub(crate) is_offline: bool,
    pub(crate) jobs: Option<NonZeroUsize>,
    pub(crate) ca_files: &'a [PathBuf],
    pub(crate) client_cert: Option<&'a Path>,
    pub(crate) client_key: Option<&'a Path>,
    pub(crate) allowed_hosts: &'a [AllowedHost],
}

impl RunOptions<'_> {
    /// The absolute path of `--chdir`, or else the working directory.
    pub(crate) fn dir(&self) -> PathBuf {
        self.chdir.map_or_else(|| self.working_dir.to_owned(), |dir| self.working_dir.join(dir))
    }

    /// The directory of the command's root module. `dir` is [`Self::dir`].
    pub(super) fn root_dir(&self, dir: &Path) -> PathBuf {
        self.root_module.map_or_else(|| dir.to_owned(), |root| dir.join(root))
    }
}

/// Where the command line says that packages come from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum SourceArg<'a> {
    /// Variables and project files decide.
    #[default]
    Configured,
    /// A directory or URL.
    Mirror(&'a str),
    /// A configured mirror is ignored.
    NoMirror,
}

impl<'a> SourceArg<'a> {
    /// From `--mirror` and `--no-mirror`.
    pub(crate) fn new(mirror: Option<&'a str>, no_mirror: bool) -> Self {
        match mirror {
            Some(location) => Self::Mirror(location),
            None if no_mirror => Self::NoMirror,
            None => Self::Configured,
        }
    }
}

/// Whether a command works on all root modules in `--chdir` and below.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Recursion {
    #[default]
    Off,
    On,
    /// `recursive` in the project file decides, unless `--root` is given.
    IfConfigured,
}

impl Recursion {
    pub(crate) fn on_if(is_recursive: bool) -> Self {
        if is_recursive { Self::On } else { Self::Off }
    }
}

/// The error for an argument that has to name a directory.
pub(crate) fn not_a_directory(path: &Path) -> Diagnostic {
    ExitCode::Local.error(format!("`{}` is not a directory", path.user_display()))
}
