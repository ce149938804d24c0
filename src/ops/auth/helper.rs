//! `auth install-helper`: installs this program where the tools look for credentials helpers.

use std::io;
use std::path::{Path, PathBuf};

use crate::auth::Storage;
use crate::config::cli_config::HelperPlace;
use crate::disk::{self, DiskError};
use crate::failure::{Diagnostic, ExitCode};

/// The file name under which the tools look for this helper, without the suffix for Windows.
pub const HELPER_PROGRAM: &str = "terraform-credentials-provender";

/// Installs `program` as a symbolic link on Unix and as a copy elsewhere, and returns the path.
pub fn install_helper(program: &Path, place: Option<HelperPlace>) -> Result<PathBuf, Diagnostic> {
    let HelperPlace { dir, hides } = place.ok_or_else(Storage::no_home)?;
    if let Some(hidden) = hides {
        let (dir, hidden) = (dir.display(), hidden.display());
        let error = format!(
            "if the directory `{dir}` existed, `tofu` would no longer read its tokens and settings in `{hidden}`"
        );
        let error = ExitCode::Local.error(error).hint(
            "set `XDG_DATA_HOME` wherever `tofu` runs, and install the helper with `--tool tofu`",
        );
        return Err(error.hint(format!("or move the `*.tfrc` and `*.tfrc.json` files from `{hidden}` to `~/.terraform.d`, which both tools read")));
    }
    disk::create_private_dir_all(&dir)?;
    let place = dir.join(format!("{HELPER_PROGRAM}{}", std::env::consts::EXE_SUFFIX));
    if place.symlink_metadata().is_ok() && !is_ours(&place, program) {
        let place = place.display();
        let error = format!("`{place}` already exists and is not this program");
        return Err(ExitCode::Local.error(error).hint(format!("move `{place}` away")));
    }
    put(program, &place).map_err(|source| DiskError {
        action: "install the helper as",
        path: place.clone(),
        source,
    })?;
    Ok(place)
}

/// Whether `place` is a link from an earlier run, even if it is broken now, or a copy of `program`.
fn is_ours(place: &Path, program: &Path) -> bool {
    if place.is_symlink() {
        let target = std::fs::read_link(place).unwrap_or_default();
        return target.file_stem() == program.file_stem();
    }
    let digest = |path: &Path| disk::sha256(path).ok();
    digest(place).is_some() && digest(place) == digest(program)
}

#[cfg(unix)]
fn put(program: &Path, place: &Path) -> io::Result<()> {
    match std::fs::remove_file(place) {
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    std::os::unix::fs::symlink(program, place)
}

#[cfg(not(unix))]
fn put(program: &Path, place: &Path) -> io::Result<()> {
    std::fs::copy(program, place).map(drop)
}
