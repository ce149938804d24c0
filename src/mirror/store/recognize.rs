//! Recognizes mirrors among the directories that a command line names.

use std::path::Path;
use std::slice;

use provender_configuration::has_configuration;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, shell,
};
use provender_foundation::fs::{self, WalkLimits};
use provender_packages::context::{MirrorAccess, RunContext};

use crate::Mirror;
use crate::backend::has_writers_lock;
use crate::layout::is_os_metadata;

/// Picks the destination of `provender mirror`: the one path among its positional arguments
/// (`paths`), or else the value of `--to`.
///
/// Fails if a path could mean something else: there are several, a mirror is named elsewhere, or it
/// is neither new, nor empty, nor a mirror.
pub async fn destination_from_paths<'a>(
    context: &RunContext<'_>,
    paths: &[&'a str],
    to: Option<&'a str>,
) -> Result<Option<&'a str>, Diagnostic> {
    let Some(&path) = paths.first() else { return Ok(to) };
    let dir = context.resolve_path(Path::new(path));

    let reason = if paths.len() > 1 {
        "there are several paths".to_owned()
    } else if let Some(mirror) = context.mirror_location(to, MirrorAccess::Read)? {
        format!("`{mirror}` is already named as the mirror")
    } else if is_new(&dir) || is_empty(&dir) || is_mirror(&dir).await? {
        return Ok(Some(path));
    } else {
        "it is neither an empty directory nor a mirror".to_owned()
    };

    let [lock, root, to] = ["--lock", "--root", "--to"].map(|name| shell::option(name, path));
    let hint = if dir.is_file() {
        hint!("use {lock} for a lock file, or `--root DIR` for a root module")
    } else {
        hint!("use {root} for a root module, or {to} for the mirror")
    };
    Err(ErrorKind::Usage.error(format!("`{path}` is not an address, and {reason}")).hint(hint))
}

/// Detects that the user has passed a mirror to `provender verify` in place of a root module. `fix`
/// says whether `--fix` was given.
///
/// Fails with a usage error that suggests `mirror verify` if there is one.
pub async fn reject_mirrors_as_roots(
    context: &RunContext<'_>,
    fix: bool,
) -> Result<(), Diagnostic> {
    let settings = &context.settings;
    let dirs =
        if settings.has_many_roots() { &settings.roots[..] } else { slice::from_ref(&context.dir) };

    for dir in dirs {
        // Ignore errors here, because `verify` itself reports a directory that cannot be read.
        if matches!(is_mirror(dir).await, Ok(true)) {
            let dir = dir.user_display().to_string();
            let verify = Suggestion::VerifyMirror { mirror: dir.clone(), fix };

            return Err(ErrorKind::Usage
                .error(format!("`{dir}` is a mirror, not a root module"))
                .hint(hint!("run ").command(verify)));
        }
    }

    Ok(())
}

/// Whether `dir` is a mirror of any program, and not also a root module.
async fn is_mirror(dir: &Path) -> Result<bool, Diagnostic> {
    if !dir.is_dir() || has_configuration(dir) {
        return Ok(false);
    }

    Ok(has_writers_lock(dir) || Mirror::in_directory(dir).has_packages().await?)
}

/// Whether `dir` does not exist yet. Also checks the normalized path, because `missing/..` names an
/// existing directory.
fn is_new(dir: &Path) -> bool {
    !dir.exists() && !fs::normalize_path(dir).exists()
}

/// Whether `dir` has no files, except the operating system's and the temporary ones of a failed
/// run.
fn is_empty(dir: &Path) -> bool {
    fs::walk_unsorted(dir, WalkLimits::default()).all(|entry| {
        entry.is_ok_and(|entry| {
            entry.file_type().is_dir()
                || fs::is_temp_file(entry.path())
                || is_os_metadata(entry.path())
        })
    })
}
