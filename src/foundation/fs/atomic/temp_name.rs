//! The names of temporary files, temporary directories and partial downloads.

use std::path::Path;

/// The prefix of all temporary files and directories. `terraform` and `tofu` ignore such names.
pub(crate) const TEMP_PREFIX: &str = ".provender-";

/// The suffix of temporary files, which distinguishes them from our other hidden files.
pub(crate) const TEMP_SUFFIX: &str = ".tmp";

/// The suffix of partial downloads.
pub(crate) const PART_SUFFIX: &str = ".part";

/// The naming scheme of temporary files and directories.
pub(crate) fn temp_builder() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(TEMP_PREFIX).suffix(TEMP_SUFFIX).rand_bytes(10);
    builder
}

/// Whether a path is one of our temporary files or partial downloads. The name alone is not enough,
/// since a directory with such a name could hide files.
pub fn is_temp_file(path: &Path) -> bool {
    is_temp_name(&path.file_name().unwrap_or_default().to_string_lossy())
        && path.symlink_metadata().is_ok_and(|metadata| metadata.is_file())
}

/// Whether `name` follows the naming scheme of temporary files or partial downloads.
pub fn is_temp_name(name: &str) -> bool {
    let Some(rest) = name.strip_prefix(TEMP_PREFIX) else {
        return false;
    };

    let stem = rest.strip_suffix(PART_SUFFIX).or_else(|| rest.strip_suffix(TEMP_SUFFIX));
    stem.is_some_and(|stem| stem.chars().all(|c| c.is_ascii_alphanumeric()))
}
