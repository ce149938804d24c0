//! `auth install-helper`: installs this program where the tools look for credentials helpers.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_settings::HelperInstallDir;

use crate::credentials::token_storage::TokenStorage;

/// The file name under which the tools look for this helper, without the suffix for Windows.
pub const HELPER_PROGRAM: &str = "terraform-credentials-provender";

/// Installs `program` as a symbolic link on Unix and as a copy elsewhere, and returns the path.
/// Fails if another file has that name, or if creating the directory would hide files from `tofu`.
pub(crate) fn install_helper(
    program: &Path,
    location: Option<HelperInstallDir>,
) -> Result<PathBuf, Diagnostic> {
    let HelperInstallDir { dir, shadowed_dir } = location.ok_or_else(TokenStorage::no_home)?;
    if let Some(shadowed) = shadowed_dir {
        let dir = dir.user_display();
        let shadowed = shadowed.user_display();
        let error = format!(
            "if the directory `{dir}` existed, `tofu` would no longer read its tokens and settings in `{shadowed}`"
        );
        let error = ErrorKind::Local.error(error).hint(
            "set `XDG_DATA_HOME` wherever `tofu` runs, and install the helper with `--tool tofu`",
        );
        return Err(error.hint(format!("or move the `*.tfrc` and `*.tfrc.json` files from `{shadowed}` to `~/.terraform.d`, which both tools read")));
    }

    fs::create_private_dir_all(&dir)?;
    let helper_path = dir.join(format!("{HELPER_PROGRAM}{}", std::env::consts::EXE_SUFFIX));
    if helper_path.symlink_metadata().is_ok() && !is_this_program(&helper_path, program) {
        let helper_path = helper_path.user_display();
        let error = format!("`{helper_path}` already exists and is not this program");
        return Err(ErrorKind::Local.error(error).hint(format!("move `{helper_path}` away")));
    }

    fs::link_program(program, &helper_path)?;
    Ok(helper_path)
}

/// Whether an earlier run has installed `helper_path`. A link may be broken by now, and a copy may
/// be that of another version.
fn is_this_program(helper_path: &Path, program: &Path) -> bool {
    if let Ok(target) = std::fs::read_link(helper_path) {
        return target.file_stem() == program.file_stem();
    }
    if cfg!(windows) {
        return helper_path.is_file();
    }

    let digest = |path: &Path| fs::sha256_file(path).ok();
    digest(helper_path).is_some() && digest(helper_path) == digest(program)
}
