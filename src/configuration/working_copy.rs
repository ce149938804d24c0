//! Finds the Terragrunt unit that a working copy belongs to.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha1::{Digest as _, Sha1};

use provender_foundation::fs::{self, WalkLimits};
use provender_foundation::settings::find_repository_root;

use crate::root_kind::DOWNLOAD_DIR;
use crate::terragrunt::{GENERATED_UNITS_DIR, unit_file};

/// Finds the directory of the unit that owns the working copy at the canonical path `copy`. If the
/// copy is not inside a unit, searches the repository that contains `near`. Blocks.
pub fn unit_of_working_copy(copy: &Path, near: Option<&Path>) -> Option<PathBuf> {
    let downloads = copy.ancestors().filter(|dir| dir.ends_with(DOWNLOAD_DIR));
    let owners = downloads.filter_map(Path::parent).filter(|dir| unit_file(dir).is_some());
    // Take the outermost unit: a nested unit would be part of a downloaded source.
    owners.last().map(Path::to_owned).or_else(|| find_by_hash(copy, near?))
}

/// With Terragrunt's `--download-dir`, one name in `copy` is the SHA-1 of the unit's path.
fn find_by_hash(copy: &Path, near: &Path) -> Option<PathBuf> {
    let is_unit = |dir: &Path| {
        let hash = URL_SAFE_NO_PAD.encode(Sha1::digest(dir.as_os_str().as_encoded_bytes()));
        copy.iter().any(|name| name == hash.as_str())
    };

    let top = find_repository_root(near, None).or_else(|| fs::canonicalize(near).ok())?;
    if is_unit(&top) {
        return Some(top);
    }

    let mut entries = fs::walk_unsorted(&top, WalkLimits::default());
    while let Some(entry) = entries.next() {
        // Skip unreadable directories, since Terragrunt cannot read them either.
        let Ok(entry) = entry else { continue };
        let name = entry.file_name().to_string_lossy();
        if name.starts_with('.') && name != GENERATED_UNITS_DIR {
            entries.exclude(&entry);
        } else if entry.file_type().is_dir() && is_unit(entry.path()) {
            return Some(entry.path().to_owned());
        }
    }

    None
}
