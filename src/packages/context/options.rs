//! The command-line options of a run, before variables and project files are considered.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use provender_configuration::VariableArg;
use provender_foundation::address::{DirPattern, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_protocols::http::AllowedHost;
use provender_protocols::signature::ExpiredKeyPolicy;
use provender_settings::RunStart;

use crate::cache::LinkMode;

/// The options of a run. `chdir` is relative to `working_dir`, and all other paths to `chdir`.
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub struct RunOptions<'a> {
    /// The absolute path of the directory in which the process runs.
    pub working_dir: &'a Path,
    /// Where the user has started. That is `working_dir`, unless a shim runs under `exec`.
    pub start: RunStart,
    pub chdir: Option<&'a Path>,
    pub config: Option<&'a Path>,
    pub ignores_project_file: bool,
    /// The tools that `--tool` names: none without the option, and two for `--tool both`.
    pub tools: &'a [Tool],

    /// The root module that decides the tool, unless it is the one in `chdir`.
    pub root_module: Option<&'a Path>,
    pub roots: &'a [PathBuf],
    pub recursion: Recursion,
    pub excluded: &'a [DirPattern],
    pub variables: &'a [VariableArg],
    pub allowed_env: &'a [String],
    pub test_dir: Option<&'a str>,

    pub source: SourceArg<'a>,
    pub platforms: &'a [String],
    pub min_age: Option<Duration>,
    pub expired_keys: Option<ExpiredKeyPolicy>,
    pub trust_filenames: bool,

    pub cache_dir: Option<&'a Path>,
    pub no_cache: bool,
    pub link_mode: Option<LinkMode>,

    pub is_offline: bool,
    pub jobs: Option<NonZeroUsize>,
    pub ca_files: &'a [PathBuf],
    pub client_cert: Option<&'a Path>,
    pub client_key: Option<&'a Path>,
    pub allowed_hosts: &'a [AllowedHost],
}

impl RunOptions<'_> {
    /// The absolute path of `--chdir`, or else the working directory.
    pub fn dir(&self) -> PathBuf {
        self.chdir.map_or_else(|| self.working_dir.to_owned(), |dir| self.working_dir.join(dir))
    }

    /// The directory of the command's root module. `dir` is [`Self::dir`].
    pub(super) fn root_dir(&self, dir: &Path) -> PathBuf {
        self.root_module.map_or_else(|| dir.to_owned(), |root| dir.join(root))
    }
}

/// Where the command line says that packages come from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum SourceArg<'a> {
    /// Variables and project files decide.
    #[default]
    Configured,
    /// The directory or URL of the mirror to read from.
    Mirror(&'a str),
    /// A configured mirror is ignored.
    NoMirror,
}

impl<'a> SourceArg<'a> {
    /// From `--mirror` and `--no-mirror`.
    pub fn new(mirror: Option<&'a str>, no_mirror: bool) -> Self {
        match mirror {
            Some(location) => Self::Mirror(location),
            None if no_mirror => Self::NoMirror,
            None => Self::Configured,
        }
    }
}

/// Whether a command works on all root modules in `--chdir` and below.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Recursion {
    #[default]
    Off,
    On,
    /// `recursive` in the project file decides, unless `--root` is given.
    IfConfigured,
}

impl Recursion {
    /// Converts the `--recursive` flag.
    pub fn on_if(is_recursive: bool) -> Self {
        if is_recursive { Self::On } else { Self::Off }
    }
}

/// The error for an argument that has to name a directory.
pub fn not_a_directory(path: &Path) -> Diagnostic {
    ErrorKind::Local.error(format!("`{}` is not a directory", path.user_display()))
}
