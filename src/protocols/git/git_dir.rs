//! The files of a git directory, read and written without running git.

use std::path::Path;

use provender_foundation::fs;
use provender_foundation::fs::DiskError;

/// The content of the file `config` of a bare repository.
pub(crate) fn bare_config(is_sha256: bool) -> &'static str {
    if is_sha256 {
        "[core]\n\trepositoryformatversion = 1\n\tbare = true\n[extensions]\n\tobjectformat = sha256\n"
    } else {
        "[core]\n\trepositoryformatversion = 0\n\tbare = true\n"
    }
}

/// The sorted names of the packs in `dir`, which may be missing.
pub(crate) fn pack_names(dir: &Path) -> Result<Vec<String>, DiskError> {
    if !is_dir(dir) {
        return Ok(Vec::new());
    }

    let mut names = fs::file_names(dir)?;
    names.retain(|name| is_pack(name));
    names.sort_unstable();
    Ok(names)
}

/// Whether a file name is `pack-HEX.pack`.
pub(crate) fn is_pack(name: &str) -> bool {
    let digits = name.strip_prefix("pack-").and_then(|name| name.strip_suffix(".pack"));
    digits.is_some_and(|digits| {
        !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
    })
}

/// Like `Path::is_dir`, but `false` for a symlink.
pub(crate) fn is_dir(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_dir())
}

/// Like `Path::is_file`, but `false` for a symlink.
pub(crate) fn is_file(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_file())
}
