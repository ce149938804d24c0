//! Turns errors of a registry into those of files, with their hints.

use std::io;
use std::path::Path;

use crate::address::OciNameError;
use crate::diagnostic::{Classify, with_causes};
use crate::fs::{DiskError, RemoteIoError};
use crate::oci::OciError;

/// Returns a closure that adds the `action` and the `location` of a file to a registry's error.
pub(super) fn registry_error<'p>(
    action: &'static str,
    location: &'p Path,
) -> impl Fn(OciError) -> DiskError + 'p {
    move |error| to_disk_error(action, location, &error)
}

/// Like [`registry_error`], for names that a registry cannot have.
pub(super) fn name_error<'p>(
    action: &'static str,
    location: &'p Path,
) -> impl Fn(OciNameError) -> DiskError + 'p {
    move |error| to_disk_error(action, location, &error)
}

fn to_disk_error(action: &'static str, location: &Path, error: &impl Classify) -> DiskError {
    let (message, classification) = (with_causes(error), error.classify());
    DiskError::wrap(action, location)(io::Error::other(RemoteIoError { message, classification }))
}
