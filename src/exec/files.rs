//! Directories of shims, and the search for the real tools.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};

use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_foundation::fs::{self, ConfinedPath, Durability};
use provender_foundation::process::current_program;
use provender_packages::context::RunContext;
use provender_settings::{Environment, environment, user_data_dir};

use crate::program::{ToolProgram, file_name};

/// Marks a directory that holds nothing but shims.
const MARKER: &str = ".provender-shims";

/// The file in [`MARKER`] with the path of the real tool, if that is not the one on `PATH`.
const TARGET_FILE: &str = "target";
const MAX_PATH_BYTES: u64 = 32 * 1024;

/// Where `exec` creates its directories of shims.
#[derive(Debug, Clone, Deserialize, Serialize)]
pub(super) struct ShimLocation {
    /// The parent of the directories that later runs reuse.
    pub(super) shared: Option<PathBuf>,
    /// The parent to fall back to if `shared` is not writable, as in many containers.
    pub(super) temp: PathBuf,
}

impl ShimLocation {
    pub(super) fn new(context: &RunContext<'_>) -> Self {
        // In the checkout, a pull request could put its own programs on `PATH` (promise 1).
        let shared = user_data_dir(context.environment).map(|dir| dir.join("shims"));
        let shared =
            shared.filter(|dir| dir.is_absolute() && !context.settings.checkout.contains(dir));

        Self { shared, temp: context.temp_dir() }
    }

    /// A directory with shims of these file `names`. They start `target`, or else the program of
    /// their name on `PATH`.
    pub(super) fn create(
        &self,
        names: &[String],
        target: Option<&Path>,
    ) -> Result<PathBuf, Diagnostic> {
        let program = current_program()?;
        let fill = |dir: &Path| -> Result<(), Diagnostic> {
            write_shims(&program, dir, names)?;
            let Some(target) = target else { return Ok(()) };

            let file = ConfinedPath::new(dir).join(MARKER).join(TARGET_FILE);
            let text = target.as_os_str().as_encoded_bytes();
            Ok(fs::write_atomically(&file, text, Durability::Unsynced)?)
        };

        if let Some(shared) = &self.shared {
            // One directory for each program, set of names and target.
            let mut key = names.iter().fold(program.clone(), |key, name| key.join(name));
            key.extend(target.map(|target| fs::sha256_path_text(target).to_string()));

            let dir = shared.join(fs::sha256_path_text(&key).to_string());
            match fill(&dir) {
                Ok(()) => return Ok(dir),
                Err(error) => tracing::info!("{error}"),
            }
        }

        let dir = tempfile::TempDir::with_prefix_in("provender-", &self.temp).map_err(|error| {
            let hint = "set `HOME` or `TMPDIR` to a writable directory";
            ErrorKind::Local.error("cannot create the shims").caused_by(&error).hint(hint)
        })?;
        fill(dir.path())?;
        Ok(dir.keep())
    }
}

/// The program that the shim at `path` stands for, unless that is the one on `PATH`.
///
/// Fails if the shim has such a program, but its path cannot be read.
pub(super) fn shim_target(path: &Path) -> Result<Option<PathBuf>, Diagnostic> {
    let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty());
    let file = dir.map(|dir| dir.join(MARKER).join(TARGET_FILE));
    let Some(file) = file.filter(|file| file.exists()) else { return Ok(None) };

    let text = fs::read_capped(&file, MAX_PATH_BYTES)?;
    Ok(Some(String::from_utf8_lossy(&text).into_owned().into()))
}

/// Makes `program` the shim for each of the file `names` in `dir`, and returns the files.
///
/// Fails if `dir` holds anything else, which could be a real tool.
pub(super) fn write_shims(
    program: &Path,
    dir: &Path,
    names: &[String],
) -> Result<Vec<PathBuf>, Diagnostic> {
    // Check for the marker last, since another run may be filling the directory.
    if !fs::is_empty_or_missing(dir)? && !has_shims(dir) {
        let message = format!("`{}` is not empty", dir.user_display());
        return Err(ErrorKind::Local.error(message).hint("choose a new directory for the shims"));
    }

    fs::create_dir_all(&ConfinedPath::new(dir).join(MARKER))?;

    let write = |name: &String| {
        let file = dir.join(name);
        fs::link_program(program, &file)?;
        Ok(file)
    };
    names.iter().map(write).collect()
}

fn has_shims(dir: &Path) -> bool {
    dir.join(MARKER).exists()
}

/// Whether `file` is this program, or a link to it.
fn is_own_program(file: &Path) -> bool {
    let own = std::env::current_exe().and_then(|path| fs::canonicalize(&path));
    own.is_ok_and(|own| fs::canonicalize(file).is_ok_and(|file| file == own))
}

pub(super) fn is_program(file: &Path) -> bool {
    file.is_file() && fs::is_executable(file).unwrap_or(false)
}

/// The directories of `PATH`, except shim directories.
pub(super) struct ToolSearchPath(Vec<PathBuf>);

impl ToolSearchPath {
    pub(super) fn new(environment: &Environment) -> Self {
        Self::without(environment, has_shims)
    }

    /// The directories of `PATH` with the other shims, but not that with the file `name`.
    pub(super) fn without_shim(name: &str, environment: &Environment) -> Self {
        Self::without(environment, |dir| has_shims(dir) && dir.join(name).exists())
    }

    fn without(environment: &Environment, is_skipped: impl Fn(&Path) -> bool) -> Self {
        let dirs = environment.get(environment::PATH).into_iter().flat_map(std::env::split_paths);
        Self(dirs.filter(|dir| !is_skipped(dir)).collect())
    }

    /// The real program with the file `name`. Skips links to this program that the user has made.
    ///
    /// Fails if there is none.
    pub(super) fn require(&self, name: &str) -> Result<PathBuf, Diagnostic> {
        self.find(name).ok_or_else(|| {
            let message = format!("this `{name}` is a shim, and the real one is not on `PATH`");
            ErrorKind::Local.error(message).hint(format!("add the directory of `{name}` to `PATH`"))
        })
    }

    /// Like [`Self::require`], but `None` if there is no such program.
    pub(super) fn find(&self, name: impl AsRef<Path>) -> Option<PathBuf> {
        let mut files = self.0.iter().map(|dir| Path::new(".").join(dir).join(&name));
        files.find(|file| is_program(file) && !is_own_program(file))
    }

    /// The real tools under all of their names, sorted.
    pub(super) fn programs(&self) -> BTreeSet<ToolProgram> {
        // A directory that cannot be listed may still be searched.
        let mut programs = BTreeSet::from(Tool::ALL.map(ToolProgram::from));
        for dir in &self.0 {
            let names = fs::file_names(&Path::new(".").join(dir)).unwrap_or_default();
            programs.extend(names.iter().filter_map(|name| ToolProgram::parse(Path::new(name))));
        }

        programs.retain(|program| self.find(file_name(program)).is_some());
        programs
    }

    /// The value for `PATH`, starting with `first`.
    pub(super) fn join(&self, first: &[PathBuf]) -> Result<OsString, Diagnostic> {
        join_dirs(environment::PATH, first.iter().chain(&self.0))
    }
}

/// The value for `variable` that lists `dirs`.
pub(super) fn join_dirs(
    variable: &str,
    dirs: impl IntoIterator<Item: AsRef<OsStr>>,
) -> Result<OsString, Diagnostic> {
    std::env::join_paths(dirs).map_err(|error| {
        ErrorKind::Local.error(format!("cannot add a directory to `{variable}`")).caused_by(&error)
    })
}

pub(super) fn put_first_on_path(
    command: &mut Command,
    dir: PathBuf,
    environment: &Environment,
) -> Result<(), Diagnostic> {
    let changed = command.get_envs().find(|(name, _)| *name == environment::PATH);
    let path = changed.and_then(|(_, value)| value);
    let path = path.or(environment.get(environment::PATH).map(AsRef::as_ref));

    let others = path.into_iter().flat_map(std::env::split_paths);
    let path = join_dirs(environment::PATH, [dir].into_iter().chain(others))?;
    command.env(environment::PATH, path);
    Ok(())
}

/// What a name or a path in place of the tool leads to.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum NamedProgram {
    /// A shim, or a script that may call one. Also a name that leads nowhere, which its caller
    /// reports.
    Covered,
    /// A real tool at this path, as its name or that of its link target shows.
    Tool(ToolProgram, PathBuf),
    /// A compiled program at this path, which may be a tool under another name.
    Binary(PathBuf),
}

impl NamedProgram {
    /// Finds `name` as a caller in `dir` would. Runs nothing. Blocks the thread.
    pub(super) fn find(name: &Path, dir: &Path, environment: &Environment) -> Self {
        let tool = ToolProgram::parse(name);
        let path = match name.parent() {
            Some(parent) if !parent.as_os_str().is_empty() => name.to_owned(),
            _ if tool.is_some() => return Self::Covered,
            _ => match ToolSearchPath::new(environment).find(name) {
                Some(path) => path,
                None => return Self::Covered,
            },
        };

        let file = dir.join(&path);
        if file.parent().is_some_and(has_shims) || is_own_program(&file) {
            return Self::Covered;
        }

        // A missing file counts by its name, because the command may download the tool first.
        match tool.or_else(|| ToolProgram::parse(&fs::canonicalize(&file).ok()?)) {
            Some(tool) => Self::Tool(tool, path),
            None if is_program(&file) && !is_script(&file) => Self::Binary(path),
            None => Self::Covered,
        }
    }
}

/// Whether `file` is as large as each release of the tools. The proxies of version managers are not.
pub(super) fn is_large_binary(file: &Path) -> bool {
    file.metadata().is_ok_and(|file| file.len() >= 50_000_000) && !is_script(file)
}

pub(super) fn is_script(file: &Path) -> bool {
    let is_batch = |extension: &OsStr| {
        ["bat", "cmd"].iter().any(|known| extension.eq_ignore_ascii_case(known))
    };

    let mut start = [0; 2];
    let read = std::fs::File::open(file).and_then(|mut file| file.read_exact(&mut start));
    file.extension().is_some_and(is_batch) || (read.is_ok() && start == *b"#!")
}
