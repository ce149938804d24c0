//! Checks for arguments that name a directory or a mirror.

use std::path::Path;

use crate::bucket::{BucketLocation, BucketLocationError};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::mirror::backend::OciMirrorLocation;

/// Whether `location` is a directory, a bucket or an OCI registry. Any other URL can only be a
/// network mirror, whose files cannot be listed or written.
pub(crate) fn has_file_access(location: &str) -> bool {
    !location.contains("://")
        || OciMirrorLocation::has_oci_scheme(location)
        || !matches!(
            location.parse::<BucketLocation>(),
            Err(BucketLocationError::UnsupportedScheme(_))
        )
}

/// The first 200 characters of a URL, for a message.
pub(crate) fn truncate_url(url: &str) -> String {
    url.chars().take(200).collect()
}

/// The error for an argument that has to name a directory.
pub(crate) fn not_a_directory(path: &Path) -> Diagnostic {
    ExitCode::Local.error(format!("`{}` is not a directory", path.display()))
}
